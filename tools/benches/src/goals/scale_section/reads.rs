//! GETs and listings of the filled store, and again after nine of ten objects were deleted, compared
//! with those of a store that an earlier binary has filled.

use std::time::Duration;

use super::{Fill, OBJECT_BYTES, TIMEOUT};
use crate::goals::growth_section::puts;
use crate::goals::object_section::{clean_run, cpu_us};
use crate::goals::rounds::{median, spread, turns};
use crate::goals::{Reading, Report, wait};
use crate::load::{Kind, ListPlan, Operation, Plan};

pub(super) const NAMES: [&str; 4] =
    ["scale-read-get", "scale-read-list", "scale-read-get-sparse", "scale-read-list-sparse"];

struct Side<'a> {
    fill: &'a Fill<'a>,
    cpu_us: Vec<f64>,
}

pub(super) fn measure(now: &Fill<'_>, report: &mut Report) -> anyhow::Result<()> {
    let mut before = now.bench.before.as_ref().map(|it| Fill::begin(now.bench, it)).transpose()?;
    before.iter_mut().try_for_each(|fill| fill.write_up_to(now.objects))?;
    let fills: Vec<_> = [now].into_iter().chain(&before).collect();
    let (all, sparse) = NAMES.split_at(2);
    compare(&fills, all, 0, report)?;
    if now.bench.wants_any(sparse) {
        let deleted = now.objects / 10 * 9;
        for fill in &fills {
            let plan = Plan { objects: deleted, duration: None, ..plan(fill, Kind::Delete) };
            let rate = clean_run(&fill.server, &plan)?.all.per_second;
            eprintln!("{}: {rate:.0} deletes a second", fill.binary.display());
        }
        compare(&fills, sparse, deleted, report)?;
    }
    Ok(())
}

fn compare(
    fills: &[&Fill<'_>],
    names: &[&'static str],
    deleted: u64,
    report: &mut Report,
) -> anyhow::Result<()> {
    for fill in fills {
        wait::until_idle(&fill.server.pids(), Duration::from_secs(3), TIMEOUT)?;
    }
    for (&name, kind) in names.iter().zip([Kind::Get, Kind::List]) {
        let mut sides: Vec<_> =
            fills.iter().map(|fill| Side { fill, cpu_us: Vec::new() }).collect();
        for round in 0..3 {
            for side in turns(&mut sides, round) {
                let mut plan = plan(side.fill, kind);
                plan.sending.deleted = deleted;
                side.cpu_us.push(cpu_us(&clean_run(&side.fill.server, &plan)?));
            }
        }
        let now = format!("server CPU {} us", spread(&sides[0].cpu_us, 1));
        match &sides[..] {
            [new, old] => report.add(Reading {
                name,
                value: median(&new.cpu_us) / median(&old.cpu_us),
                scale: 1.0,
                detail: format!("{now}, before {} us", spread(&old.cpu_us, 1)),
            }),
            _ => report.skip(&[name], &format!("{now}; name an earlier binary with --before")),
        }
    }
    Ok(())
}

fn plan(fill: &Fill<'_>, kind: Kind) -> Plan {
    // In a mix, each listing begins at a random key.
    let list = || Operation::Mixed("list=1".parse().expect("a valid mix"));
    Plan {
        operation: if kind == Kind::List { list() } else { Operation::One(kind) },
        size: OBJECT_BYTES,
        objects: fill.objects,
        count: None,
        duration: Some(fill.bench.window()),
        timeout: TIMEOUT,
        list: ListPlan { page: 1_000, ..ListPlan::default() },
        ..puts(fill.bench, &fill.server, 0..0)
    }
}

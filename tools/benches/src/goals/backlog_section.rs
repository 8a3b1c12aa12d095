//! What a notification rule or a standby costs while it is down, compared with a store without
//! either that gets the same writes.

use std::time::Duration;

use anyhow::ensure;
use serde_json::json;

use super::object_section::{clean_run, megabytes, plan};
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::webhook::{Webhook, manage};
use super::{Bench, Reading, Report, wait};
use crate::load::{Kind, Plan, prepare};

pub(super) const NAMES: &[&str] =
    &["delivery-put-other", "delivery-put-down", "delivery-memory", STANDBY];

const STANDBY: &str = "delivery-put-standby";
const OTHER: &str = "other";
const WATCHED: &str = "watched";

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    for &name in NAMES.iter().filter(|name| bench.wants(name)) {
        let drives = [Drive::new(&bench.dir)?, Drive::new(&bench.dir)?];
        let servers = [drives[0].start(&bench.binary)?, drives[1].start(&bench.binary)?];
        for server in &servers {
            for bucket in [OTHER, WATCHED] {
                prepare(server.endpoint(), &plan(bench, server, Kind::Put, bucket))?;
            }
        }
        if name == STANDBY {
            pair_and_stop_the_standby(bench, &drives[1], &servers[1])?;
        } else {
            // The webhook is dropped at once.
            Webhook::start()?.subscribe(&servers[1], WATCHED)?;
        }
        report.add(if name == NAMES[2] {
            memory(bench, &servers)?
        } else {
            cpu(bench, &servers, name)?
        });
    }
    Ok(())
}

fn pair_and_stop_the_standby(bench: &Bench, own: &Drive, primary: &Server) -> anyhow::Result<()> {
    // Two sites cannot have different secrets for one access key.
    let drive = own.sibling(&bench.dir)?;
    let standby = drive.start(&bench.binary)?;
    pair(bench, primary, &format!("http://{}", standby.endpoint().address), &drive, "1m")?;
    standby.stop()
}

/// Makes the store on this drive the standby, and waits until it is current.
pub(super) fn pair(
    bench: &Bench,
    primary: &Server,
    url: &str,
    standby: &Drive,
    timeout: &str,
) -> anyhow::Result<()> {
    let key = standby.credentials();
    let settings = json!({"url": url, "accessKey": key.access_key, "secret": key.secret_key});
    let target = json!({"name": "second", "kind": "s3", "settings": settings});
    manage(primary, "POST", "targets", Some(target))?;
    let pair = json!({"target": "second", "allowPlaintext": true});
    manage(primary, "POST", "site/pair", Some(pair))?;
    primary.command(&bench.binary, &["site", "status", "--wait", "--timeout", timeout]).map(drop)
}

/// A fixed number of PUTs.
pub(super) fn puts(bench: &Bench, server: &Server, bucket: &str, count: u64) -> Plan {
    Plan {
        count: Some(count),
        duration: None,
        warmup: Duration::ZERO,
        ..plan(bench, server, Kind::Put, bucket)
    }
}

fn cpu(bench: &Bench, servers: &[Server; 2], name: &'static str) -> anyhow::Result<Reading> {
    let bucket = if name == NAMES[0] { OTHER } else { WATCHED };
    let (rounds, count) = if bench.quick { (3, 2_000) } else { (9, 30_000) };
    let mut ratios = Vec::new();
    for round in 0..rounds {
        let mut costs = [0.0; 2];
        for turn in if round % 2 == 0 { [0, 1] } else { [1, 0] } {
            let server = &servers[turn];
            let before = server.usage()?.cpu;
            clean_run(
                server,
                &Plan { first: round * count, ..puts(bench, server, bucket, count) },
            )?;
            // The checkpoint that follows is part of the cost.
            wait::until_idle(&server.pids(), Duration::from_millis(200), Duration::from_secs(3))?;
            costs[turn] = server.usage()?.cpu.saturating_sub(before).as_secs_f64();
        }
        ratios.push(costs[1] / costs[0]);
    }
    require_backlog(&servers[1], name, if bucket == WATCHED { rounds * count } else { 0 })?;
    let detail = format!("{rounds} rounds in turn, {} times", spread(&ratios, 2));
    Ok(Reading { name, value: median(&ratios), scale: 1.0, detail })
}

fn memory(bench: &Bench, servers: &[Server; 2]) -> anyhow::Result<Reading> {
    let count = if bench.quick { 10_000 } else { 1_000_000 };
    let peak = |server: &Server| {
        clean_run(server, &Plan { size: 16, ..puts(bench, server, WATCHED, count) })?;
        anyhow::Ok(megabytes(server.usage()?.resident_peak))
    };
    let (without, with) = (peak(&servers[0])?, peak(&servers[1])?);
    require_backlog(&servers[1], NAMES[2], count)?;
    let detail =
        format!("peak {with:.0} MB with {count} events waiting, {without:.0} MB without a rule");
    Ok(Reading { name: NAMES[2], value: with - without, scale: 1.0, detail })
}

fn require_backlog(server: &Server, goal: &str, events: u64) -> anyhow::Result<()> {
    let backlog = if goal == STANDBY {
        // The primary counts it twice a second.
        std::thread::sleep(Duration::from_secs(2));
        manage(server, "GET", "site", None)?["pair"]["backlog"].take()
    } else {
        manage(server, "GET", "deliveries", None)?["destinations"][0]["backlog"].take()
    };
    ensure!(backlog == events, "the backlog is {backlog}, not {events}");
    Ok(())
}

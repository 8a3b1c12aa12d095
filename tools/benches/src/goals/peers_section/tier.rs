//! Large objects move to a tier in MinIO, against `rclone copy` of the same objects from the same
//! store. They are then read through Coffer, against reading rclone's copies from MinIO.

#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

use std::fs::File;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::ensure;
use serde_json::json;

use super::import::{BUCKET, create_target, rclone_copy};
use super::single_minio;
use crate::goals::object_section::{clean_run, plan};
use crate::goals::policies_section::call;
use crate::goals::rounds::{median, spread, turns};
use crate::goals::server::{Drive, Server};
use crate::goals::webhook::manage;
use crate::goals::{Bench, Reading, Report, wait};
use crate::load::{Client, Contents, Kind, PayloadSigning, Plan, Request, prepare};

pub(in crate::goals) const NAMES: &[&str] = &["tier-move", "tier-read-1", "tier-read-8"];
/// The bucket whose objects move, and the tier's bucket in MinIO.
const TIERED: &str = "tiered";
const CLASS: &str = "GLACIER_IR";
const SIZE: usize = 64 << 20;
const TIMEOUT: Duration = Duration::from_mins(10);

/// MiB per second, for each goal and round.
#[derive(Default)]
struct Side {
    uses_tier: bool,
    rates: [Vec<f64>; 3],
}

pub(in crate::goals) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let (Some(minio), Some(rclone)) = (&bench.minio, &bench.rclone) else {
        report.skip(NAMES, "not measured: name the binaries with --minio and --rclone");
        return Ok(());
    };
    let (rounds, objects) = if bench.quick { (3, 8) } else { (5, 32) };
    let mut sides = [Side { uses_tier: true, ..Side::default() }, Side::default()];
    for round in 0..rounds {
        measure_round(bench, [minio, rclone], objects, &mut turns(&mut sides, round))?;
    }
    for (goal, name) in NAMES.iter().enumerate() {
        let [ours, theirs] = sides.each_ref().map(|side| &side.rates[goal]);
        let other = if goal == 0 { "rclone" } else { "MinIO" };
        let detail = format!(
            "{rounds} interleaved rounds, MiB a second: tier {}, {other} {}",
            spread(ours, 0),
            spread(theirs, 0)
        );
        report.add(Reading { name, value: median(ours) / median(theirs), scale: 1.0, detail });
    }
    Ok(())
}

fn measure_round(
    bench: &Bench,
    [minio, rclone]: [&Path; 2],
    objects: u64,
    sides: &mut [&mut Side],
) -> anyhow::Result<()> {
    let (minio, drive) = (single_minio(minio, bench, &[])?, Drive::new(&bench.dir)?);
    let (remote, coffer) = (&minio.server, drive.start(&bench.binary)?);
    let reads = |server: &Server, bucket: &str| Plan {
        size: SIZE,
        objects,
        count: Some(objects),
        concurrency: 8,
        duration: None,
        warmup: Duration::ZERO,
        ..plan(bench, server, Kind::Get, bucket)
    };
    let rate = |work: &dyn Fn() -> anyhow::Result<()>| {
        // Neither side may pay for the dirty pages or the garbage collection of the other.
        rustix::fs::syncfs(File::open(&bench.dir)?)?;
        let pids = [coffer.pids(), remote.pids()].concat();
        wait::until_idle(&pids, Duration::from_millis(200), Duration::from_secs(20))?;
        let began = Instant::now();
        work()?;
        anyhow::Ok(objects as f64 * (SIZE >> 20) as f64 / began.elapsed().as_secs_f64())
    };

    prepare(coffer.endpoint(), &reads(&coffer, BUCKET))?;
    put_labelled(&coffer, &reads(&coffer, TIERED))?;
    prepare(remote.endpoint(), &plan(bench, remote, Kind::Put, TIERED))?;
    create_target(bench, &drive, &coffer, "cold", remote)?;
    let tier = json!({"class": CLASS, "target": "cold", "bucket": TIERED});
    manage(&coffer, "POST", "tiers", Some(tier))?;

    for side in &mut *sides {
        side.rates[0].push(if side.uses_tier {
            rate(&|| move_to_tier(&coffer, objects * SIZE as u64))?
        } else {
            rate(&|| rclone_copy(rclone, &coffer, remote))?
        });
    }
    for side in sides {
        let (server, bucket) = if side.uses_tier { (&coffer, TIERED) } else { (remote, BUCKET) };
        // Bytes are compared only in this warm-up, because that takes time from the servers.
        clean_run(server, &reads(server, bucket))?;
        for (rates, concurrency) in side.rates[1..].iter_mut().zip([1, 8]) {
            let timed = Plan { concurrency, verify: false, ..reads(server, bucket) };
            rates.push(rate(&|| clean_run(server, &timed).map(drop))?);
        }
    }
    coffer.stop()
}

/// Writes the objects of a plan with the class. They precede the tier, so they wait for a
/// confirmation.
fn put_labelled(coffer: &Server, plan: &Plan) -> anyhow::Result<()> {
    prepare(coffer.endpoint(), &Plan { objects: 0, ..plan.clone() })?;
    let (contents, headers) = (Contents::new(plan.size), &[("x-amz-storage-class", CLASS)]);
    for number in 0..plan.objects {
        let (mut path, body) = (format!("/{}/", plan.bucket), contents.of(number));
        plan.keys.write_key(number, &mut path);
        let put = Request { method: "PUT", path: &path, body, headers, ..Request::default() };
        call(&Client::new(coffer.endpoint(), PayloadSigning::Unsigned), put)?;
    }
    Ok(())
}

fn move_to_tier(coffer: &Server, bytes: u64) -> anyhow::Result<()> {
    manage(coffer, "PUT", &format!("tiers/{CLASS}"), Some(json!({"confirm": true})))?;
    wait::retry(coffer, TIMEOUT, || {
        let tiers = manage(coffer, "GET", "tiers", None)?;
        ensure!(tiers["tiers"][0]["bytes"] == bytes, "not everything has moved: {tiers}");
        Ok(())
    })
}

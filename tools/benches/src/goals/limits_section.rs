//! What limits cost: PUT of 4 KiB with a quota and a rate limit that are never reached, compared
//! with a store that has neither.

use std::time::Duration;

use super::object_section::{clean_run, cpu_us, plan};
use super::policies_section::call;
use super::rounds::{median, spread};
use super::server::Drive;
use super::{Bench, Reading, Report};
use crate::load::{Client, Kind, PayloadSigning, Request, prepare};

pub(super) const NAMES: &[&str] = &["limits-put"];

const BUCKET: &str = "limited";
const RATE: &str =
    r#"{"subject": "key:*", "requestsPerSecond": 100000000, "bytesPerSecond": 1000000000000}"#;

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let drives = [Drive::new(&bench.dir)?, Drive::new(&bench.dir)?];
    let servers = [drives[0].start(&bench.binary)?, drives[1].start(&bench.binary)?];
    for server in &servers {
        prepare(server.endpoint(), &plan(bench, server, Kind::Put, BUCKET))?;
    }
    let client = Client::of_service(servers[1].management(), PayloadSigning::Signed, "coffer");
    let put = |path: &str, body: &str| {
        call(&client, Request { method: "PUT", path, body: body.as_bytes(), ..Request::default() })
    };
    put(&format!("/api/v1/buckets/{BUCKET}/quota"), r#"{"bytes": 1000000000000000}"#)?;
    put("/api/v1/limits/rates", RATE)?;
    let mut ratios = Vec::new();
    for round in 0..if bench.quick { 3 } else { 7 } {
        let mut costs = [0.0; 2];
        for turn in if round % 2 == 0 { [0, 1] } else { [1, 0] } {
            let mut requests = plan(bench, &servers[turn], Kind::Put, BUCKET);
            requests.keys.prefix = format!("{round}/");
            requests.warmup = Duration::from_millis(500);
            requests.duration = Some(Duration::from_secs(if bench.quick { 1 } else { 3 }));
            costs[turn] = cpu_us(&clean_run(&servers[turn], &requests)?);
        }
        ratios.push(costs[1] / costs[0]);
    }
    let detail = format!("{} rounds in turn, {} times", ratios.len(), spread(&ratios, 2));
    report.add(Reading { name: NAMES[0], value: median(&ratios), scale: 1.0, detail });
    let [without, with] = servers;
    without.stop()?;
    with.stop()
}

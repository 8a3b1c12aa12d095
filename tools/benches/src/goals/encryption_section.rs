//! What encryption at rest costs: PUT and GET in a bucket with default encryption, compared with
//! the same requests in a bucket without.

use std::time::Duration;

use super::object_section::{clean_run, cpu_us, plan};
use super::policies_section::call;
use super::rounds::{median, spread};
use super::server::Drive;
use super::{Bench, Reading, Report};
use crate::load::{Client, Kind, Operation, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] =
    &["encrypted-put-4k", "encrypted-get-4k", "encrypted-put-8m", "encrypted-get-8m"];

const BUCKET: &str = "encryption";
const DEFAULT_ENCRYPTION: &str = "<ServerSideEncryptionConfiguration><Rule>\
    <ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>\
    </ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";

/// One object size, and the goals that it measures.
struct Workload {
    /// The goals for PUT and GET.
    names: &'static [&'static str],
    size: usize,
    concurrency: usize,
    /// A fixed number on a new drive, so that the index's background work is equal in each round.
    objects: u64,
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let (small, large) = NAMES.split_at(2);
    let workloads = [
        Workload { names: small, size: 4 << 10, concurrency: 64, objects: 60_000 },
        Workload { names: large, size: 8 << 20, concurrency: 8, objects: 128 },
    ];
    let rounds = if bench.quick { 3 } else { 7 };
    for workload in workloads.iter().filter(|workload| bench.wants_any(workload.names)) {
        let (mut plain, mut encrypted) = (Vec::new(), Vec::new());
        for round in 0..rounds {
            for encrypts in [round % 2 == 0, round % 2 != 0] {
                let side = if encrypts { &mut encrypted } else { &mut plain };
                side.push(costs(bench, workload, encrypts)?);
            }
        }
        for (operation, name) in workload.names.iter().enumerate() {
            let [plain, encrypted] = [&plain, &encrypted]
                .map(|side| side.iter().map(|costs| costs[operation]).collect::<Vec<_>>());
            let detail = format!(
                "{rounds} interleaved rounds, server CPU: {} us encrypted, {} us plain",
                spread(&encrypted, 1),
                spread(&plain, 1)
            );
            let value = median(&encrypted) / median(&plain);
            report.add(Reading { name, value, scale: 1.0, detail });
        }
    }
    Ok(())
}

/// Server CPU of one PUT and of one GET, in microseconds.
fn costs(bench: &Bench, workload: &Workload, encrypts: bool) -> anyhow::Result<[f64; 2]> {
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    let puts = Plan {
        size: workload.size,
        concurrency: workload.concurrency,
        warmup: Duration::ZERO,
        duration: None,
        count: Some(workload.objects),
        ..plan(bench, &server, Kind::Put, BUCKET)
    };
    prepare(server.endpoint(), &puts)?;
    if encrypts {
        let (path, body) = (format!("/{BUCKET}"), DEFAULT_ENCRYPTION.as_bytes());
        let put = Request {
            method: "PUT",
            path: &path,
            query: "encryption=",
            body,
            ..Request::default()
        };
        call(&Client::new(server.endpoint(), PayloadSigning::Signed), put)?;
    }
    let put = clean_run(&server, &puts)?;
    let gets = Plan {
        operation: Operation::One(Kind::Get),
        objects: workload.objects,
        count: Some(2 * workload.objects),
        ..puts
    };
    let get = clean_run(&server, &gets)?;
    server.stop()?;
    Ok([cpu_us(&put), cpu_us(&get)])
}

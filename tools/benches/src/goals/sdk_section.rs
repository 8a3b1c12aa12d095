//! The forms of requests that SDKs and browsers send by default, against the plain request.

use std::time::Duration;

use super::object_section::{clean_run, cpu_us, plan};
use super::rounds::{median, spread, turns};
use super::server::Drive;
use super::{Bench, Reading, Report};
use crate::load::{Checksum, Kind, PayloadSigning, Plan, prepare};

pub(super) const NAMES: &[&str] =
    &["sdk-put-checksum", "sdk-put-trailer", "sdk-put-presigned", "sdk-get-presigned"];

/// Fewer than a checkpoint needs, whose cost would hide the difference.
const REQUESTS: u64 = 15_000;

/// How a request is signed and checksummed.
#[derive(Clone, Copy)]
pub(super) struct Form {
    signing: PayloadSigning,
    checksum: Option<Checksum>,
}

impl Form {
    pub(super) const PLAIN: Self = Self { signing: PayloadSigning::Unsigned, checksum: None };
    pub(super) const CHECKSUM: Self = Self { checksum: Some(Checksum::Crc32), ..Self::PLAIN };
    pub(super) const TRAILER: Self = Self { checksum: Some(Checksum::Crc32Trailer), ..Self::PLAIN };
    pub(super) const PRESIGNED: Self = Self { signing: PayloadSigning::Presigned, ..Self::PLAIN };

    pub(super) fn apply(self, mut plan: Plan) -> Plan {
        plan.sending.checksum = self.checksum;
        Plan { signing: self.signing, ..plan }
    }
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let rows = [
        (Kind::Put, Form::CHECKSUM),
        (Kind::Put, Form::TRAILER),
        (Kind::Put, Form::PRESIGNED),
        (Kind::Get, Form::PRESIGNED),
    ];
    for (name, (kind, form)) in NAMES.iter().zip(rows).filter(|(name, _)| bench.wants(name)) {
        let mut sides = [(form, Vec::new()), (Form::PLAIN, Vec::new())];
        for round in 0..if bench.quick { 3 } else { 7 } {
            for (form, costs) in turns(&mut sides, round) {
                costs.push(cost(bench, kind, *form)?);
            }
        }
        let [own, plain] = sides.map(|(_, costs)| costs);
        let detail = format!("{} us against {}", spread(&own, 1), spread(&plain, 1));
        report.add(Reading { name, value: median(&own) / median(&plain), scale: 1.0, detail });
    }
    Ok(())
}

/// Server CPU of one request in microseconds, on a new drive.
fn cost(bench: &Bench, kind: Kind, form: Form) -> anyhow::Result<f64> {
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    let requests = Plan {
        objects: 1_000,
        first: 1_000,
        warmup: Duration::ZERO,
        duration: None,
        count: Some(REQUESTS),
        ..plan(bench, &server, kind, "forms")
    };
    prepare(server.endpoint(), &requests)?;
    Ok(cpu_us(&clean_run(&server, &form.apply(requests))?))
}

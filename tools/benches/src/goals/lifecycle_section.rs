//! A million objects expire under ten rules, compared with deleting them by `DeleteObjects`. Each
//! side includes the collection of their bytes.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use crc_fast::CrcAlgorithm;

use super::object_section::plan;
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::load::{Client, KeySpace, Kind, Order, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] = &["lifecycle-1m", "lifecycle-1m-scan", "lifecycle-1m-memory"];

const BUCKET: &str = "lifecycle";
/// Rules, each for a folder of its own.
const RULES: u64 = 10;
/// Keys of one `DeleteObjects`.
const BATCH: usize = 1_000;
/// The lifecycle day of the servers.
const DAY: Duration = Duration::from_secs(2);
/// How long the removal of all objects may take.
const REMOVAL_MAX: Duration = Duration::from_mins(20);
/// The pause between two looks at the server.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// A server that has used less CPU between two looks has no background work left.
const IDLE_CPU: Duration = Duration::from_millis(30);

/// What removing all objects has cost.
struct Cost {
    cpu_s: f64,
    /// How much resident memory has grown at most.
    growth_mb: f64,
}

/// A new store with an empty bucket.
struct Trial {
    server: Server,
    client: Client,
    objects: Plan,
    /// Dropped after the server.
    _drive: Drive,
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let trial = Trial::new(bench)?;
    let filling = trial.fill()?;
    let deleted = trial.cost_of(Trial::delete_all)?;

    // The rules come first, so that writes leave hints. Nothing may be due before all are written.
    let trial = Trial::new(bench)?;
    let lifetime = 2 * filling + 5 * DAY;
    trial.set_rules(lifetime.as_secs() / DAY.as_secs())?;
    let refilling = trial.fill()?;
    anyhow::ensure!(refilling < lifetime, "objects expired while others were still being written");
    let hinted = trial.cost_of(|_| Ok(()))?;

    let trial = Trial::new(bench)?;
    trial.fill()?;
    std::thread::sleep(2 * DAY);
    let scanned = trial.cost_of(|trial| trial.set_rules(1))?;

    for (name, cost) in NAMES.iter().zip([&hinted, &scanned]) {
        let detail = format!("{:.1} CPU-s, DeleteObjects {:.1} CPU-s", cost.cpu_s, deleted.cpu_s);
        report.add(Reading { name, value: cost.cpu_s / deleted.cpu_s, scale: 1.0, detail });
    }
    report.add(Reading {
        name: NAMES[2],
        value: hinted.growth_mb.max(scanned.growth_mb),
        scale: 1.0,
        detail: format!(
            "by hints {:.0} MB, by the scan {:.0} MB",
            hinted.growth_mb, scanned.growth_mb
        ),
    });
    Ok(())
}

impl Trial {
    fn new(bench: &Bench) -> anyhow::Result<Self> {
        let day = format!("{} s", DAY.as_secs());
        let drive = Drive::new(&bench.dir)?.with_setting("COFFER_LIFECYCLE_DAY", day);
        let server = drive.start(&bench.binary)?;
        let keys = KeySpace { prefix: String::new(), order: Order::Asc, seed: 5, folders: RULES };
        let empty = Plan { keys, size: 64, ..plan(bench, &server, Kind::Put, BUCKET) };
        prepare(server.endpoint(), &empty)?;
        let objects = Plan { objects: if bench.quick { 100_000 } else { 1_000_000 }, ..empty };
        let client = Client::new(server.endpoint(), PayloadSigning::Signed);
        Ok(Self { server, client, objects, _drive: drive })
    }

    /// Writes all objects. Returns how long it took until the server was idle again.
    fn fill(&self) -> anyhow::Result<Duration> {
        let began = Instant::now();
        prepare(self.server.endpoint(), &self.objects)?;
        self.watch(|| Ok(true))?;
        Ok(began.elapsed())
    }

    /// Runs `begin`, waits until the bucket is empty, and stops the server.
    fn cost_of(self, begin: impl FnOnce(&Self) -> anyhow::Result<()>) -> anyhow::Result<Cost> {
        let before = self.server.usage()?;
        begin(&self)?;
        let resident = self.watch(|| self.is_empty())?;
        let cpu_s = self.server.usage()?.cpu.saturating_sub(before.cpu).as_secs_f64();
        self.server.stop()?;
        #[expect(clippy::cast_precision_loss, reason = "memory stays far below 2^52 bytes")]
        let growth_mb = resident.saturating_sub(before.resident) as f64 / 1e6;
        Ok(Cost { cpu_s, growth_mb })
    }

    /// Waits until the server is idle and `is_done`. Returns the most resident bytes meanwhile.
    fn watch(&self, is_done: impl Fn() -> anyhow::Result<bool>) -> anyhow::Result<u64> {
        let (began, mut last) = (Instant::now(), self.server.usage()?);
        let (mut resident, mut idle_looks) = (last.resident, 0);
        // Collection pauses for a second when it finds nothing, so one idle look is not enough.
        while idle_looks < 2 || !is_done()? {
            anyhow::ensure!(began.elapsed() < REMOVAL_MAX, "not done after {REMOVAL_MAX:?}");
            std::thread::sleep(LOOK_AGAIN);
            let usage = self.server.usage()?;
            let is_idle = usage.cpu.saturating_sub(last.cpu) < IDLE_CPU;
            idle_looks = if is_idle { idle_looks + 1 } else { 0 };
            (resident, last) = (resident.max(usage.resident), usage);
        }
        Ok(resident)
    }

    fn is_empty(&self) -> anyhow::Result<bool> {
        Ok(!self.call("GET", "list-type=2&max-keys=1", "")?.contains("<Contents>"))
    }

    fn set_rules(&self, days: u64) -> anyhow::Result<()> {
        let mut body = "<LifecycleConfiguration>".to_owned();
        for folder in 0..RULES {
            write!(
                body,
                "<Rule><Filter><Prefix>d{folder:06}/</Prefix></Filter><Status>Enabled</Status>\
                 <Expiration><Days>{days}</Days></Expiration></Rule>"
            )?;
        }
        self.call("PUT", "lifecycle=", &(body + "</LifecycleConfiguration>")).map(drop)
    }

    /// Deletes in the order of keys, as a client does that deletes what it lists.
    fn delete_all(&self) -> anyhow::Result<()> {
        let count = self.objects.objects;
        let in_order =
            (0..RULES).flat_map(|folder| (folder..count).filter(move |n| n % RULES == folder));
        for batch in in_order.collect::<Vec<_>>().chunks(BATCH) {
            let mut body = "<Delete><Quiet>true</Quiet>".to_owned();
            for &number in batch {
                body.push_str("<Object><Key>");
                self.objects.keys.write_key(number, &mut body);
                body.push_str("</Key></Object>");
            }
            self.call("POST", "delete=", &(body + "</Delete>"))?;
        }
        Ok(())
    }

    fn call(&self, method: &str, query: &str, body: &str) -> anyhow::Result<String> {
        let (path, body) = (format!("/{BUCKET}"), body.as_bytes());
        let sum = crc_fast::checksum(CrcAlgorithm::Crc64Nvme, body).to_be_bytes();
        let sum = base64_simd::STANDARD.encode_to_string(sum);
        let checksum = [("x-amz-checksum-crc64nvme", &*sum)];
        let headers = if body.is_empty() { &[][..] } else { &checksum };
        let request = Request { method, path: &path, query, body, headers, chunked: false };
        let response = block(async { Ok(self.client.call(request, REMOVAL_MAX).await?) })?;
        Ok(String::from_utf8_lossy(&response).into_owned())
    }
}

//! Notifications and replication against MinIO's, on new stores for each round. The time runs from
//! the first PUT until everything has arrived, because both deliver while they are written to.

use std::fs::File;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde_json::json;

use super::minio;
use super::node::{Node, Topology};
use crate::goals::backlog_section::puts;
use crate::goals::object_section::clean_run;
use crate::goals::policies_section::call;
use crate::goals::rounds::{median, spread, turns};
use crate::goals::server::{Drive, Server};
use crate::goals::webhook::{Webhook, manage};
use crate::goals::{Bench, Reading, Report, block};
use crate::load::{Client, Kind, Operation, PayloadSigning, Plan, Request, prepare};

pub(in crate::goals) const NAMES: &[&str] =
    &["delivery-webhook", "delivery-replicate-4k", "delivery-replicate-large"];
const BUCKET: &str = "sent";
const TIMEOUT: Duration = Duration::from_mins(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const VERSIONING: &[u8] =
    b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

/// The rounds of one product.
struct Side<'a> {
    bench: &'a Bench,
    /// The binaries of MinIO and mc; `None` for Coffer.
    minio: Option<(&'a Path, &'a Path)>,
    size: usize,
    objects: u64,
    /// Seconds until the last PUT was acknowledged.
    written: Vec<f64>,
    /// Seconds until everything had arrived.
    delivered: Vec<f64>,
}

pub(in crate::goals) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let Some(binaries) = bench.minio.as_deref().zip(bench.mc.as_deref()) else {
        report.skip(NAMES, "not measured: name the binaries with --minio and --mc");
        return Ok(());
    };
    let rows = [(NAMES[0], 4 << 10, 5_000), (NAMES[1], 4 << 10, 20_000), (NAMES[2], 32 << 20, 64)];
    for (name, size, objects) in rows.into_iter().filter(|row| bench.wants(row.0)) {
        let (rounds, objects) = if bench.quick { (1, objects / 16) } else { (3, objects) };
        let mut sides = [None, Some(binaries)].map(|minio| Side {
            bench,
            minio,
            size,
            objects,
            written: Vec::new(),
            delivered: Vec::new(),
        });
        for round in 0..rounds {
            for side in turns(&mut sides, round) {
                if name == NAMES[0] { side.notify() } else { side.replicate() }?;
            }
        }
        let share = median(&sides[0].delivered) / median(&sides[1].delivered);
        let [ours, theirs] = sides.map(|side| {
            format!(
                "{} s, written after {:.1} s",
                spread(&side.delivered, 1),
                median(&side.written)
            )
        });
        let value = if name == NAMES[0] { share.recip() } else { share };
        let detail = format!("{objects} objects, coffer: {ours}; minio: {theirs}");
        report.add(Reading { name, value, scale: 1.0, detail });
    }
    Ok(())
}

impl Side<'_> {
    fn notify(&mut self) -> anyhow::Result<()> {
        let (hook, queue) = (Webhook::start()?, tempfile::tempdir_in(&self.bench.dir)?);
        let node = self.start(&[
            ("MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK", "on"),
            ("MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK", &hook.url),
            ("MINIO_NOTIFY_WEBHOOK_QUEUE_DIR_HOOK", &queue.path().to_string_lossy()),
        ])?;
        match self.minio {
            Some((_, mc)) => {
                add_rule(mc, &node, "event", &["arn:minio:sqs::HOOK:webhook", "--event=put"])?;
            }
            None => hook.subscribe(&node.server, BUCKET)?,
        }
        let objects = self.objects;
        self.time(&node.server, || {
            let began = Instant::now();
            while hook.events() < objects {
                ensure!(began.elapsed() < TIMEOUT, "only {} events have arrived", hook.events());
                std::thread::sleep(POLL_INTERVAL);
            }
            Ok(Instant::now())
        })
    }

    fn replicate(&mut self) -> anyhow::Result<()> {
        let (source, replica) = (self.start(&[])?, self.start(&[])?);
        let (from, to, path) = (&source.server, &replica.server, &format!("/{BUCKET}"));
        for server in [from, to] {
            let enable = Request {
                method: "PUT",
                path,
                query: "versioning=",
                body: VERSIONING,
                ..Request::default()
            };
            call(&Client::new(server.endpoint(), PayloadSigning::Signed), enable)?;
        }
        if let Some((_, mc)) = self.minio {
            let remote = format!("--remote-bucket={}{path}", url_with_key(&replica));
            add_rule(mc, &source, "replicate", &[&remote])?;
        } else {
            let (url, key) =
                (format!("http://{}", to.endpoint().address), replica.drive.credentials());
            let settings =
                json!({"url": url, "accessKey": key.access_key, "secret": key.secret_key});
            manage(
                from,
                "POST",
                "targets",
                Some(json!({"name": "other", "kind": "s3", "settings": settings})),
            )?;
            let rules = json!({"rules": [{"target": "other", "toBucket": BUCKET}]});
            manage(from, "PUT", &format!("buckets{path}/replication"), Some(rules))?;
        }
        let plan =
            Plan { operation: Operation::One(Kind::Get), objects: self.objects, ..self.plan(to) };
        self.time(from, || block(last_arrival(to, &plan)))?;
        clean_run(to, &Plan { count: Some(self.objects.div_ceil(10)), ..plan }).map(drop)
    }

    /// Starts a store with an empty bucket.
    fn start(&self, minio_settings: &[(&str, &str)]) -> anyhow::Result<Node> {
        let Bench { dir, binary, .. } = self.bench;
        let node = if let Some((minio, _)) = self.minio {
            minio::start(minio, dir, Topology::OneDrive, minio_settings)?
                .pop()
                .context("no node")?
        } else {
            let drive = Drive::new(dir)?;
            Node { server: drive.start(binary)?, drive }
        };
        node.retry(|| Ok(prepare(node.server.endpoint(), &self.plan(&node.server))?))?;
        Ok(node)
    }

    fn plan(&self, server: &Server) -> Plan {
        let concurrency = if self.size > 1 << 20 { 4 } else { 32 };
        Plan { size: self.size, concurrency, ..puts(self.bench, server, BUCKET, self.objects) }
    }

    /// Writes the objects, and waits for `arrival` to say when the last one arrived.
    fn time(
        &mut self,
        server: &Server,
        arrival: impl FnOnce() -> anyhow::Result<Instant>,
    ) -> anyhow::Result<()> {
        rustix::fs::syncfs(File::open(&self.bench.dir)?)?;
        let began = Instant::now();
        clean_run(server, &self.plan(server))?;
        self.written.push(began.elapsed().as_secs_f64());
        self.delivered.push(arrival()?.duration_since(began).as_secs_f64());
        Ok(())
    }
}

/// Waits for each object, newest first. Confirming those that are there already does not count.
async fn last_arrival(server: &Server, plan: &Plan) -> anyhow::Result<Instant> {
    let client = Client::new(server.endpoint(), PayloadSigning::Unsigned);
    let (mut connection, began) = (client.connection(0), Instant::now());
    let mut last = began;
    for number in (0..plan.objects).rev() {
        let mut path = format!("/{BUCKET}/");
        plan.keys.write_key(number, &mut path);
        let head = Request { method: "HEAD", path: &path, ..Request::default() };
        while let Err(error) = client.call_on(&mut connection, head, TIMEOUT).await {
            ensure!(began.elapsed() < TIMEOUT, "{path} has not arrived: {error}");
            tokio::time::sleep(POLL_INTERVAL).await;
            last = Instant::now();
        }
    }
    Ok(last)
}

fn url_with_key(node: &Node) -> String {
    let key = node.drive.credentials();
    format!("http://{}:{}@{}", key.access_key, key.secret_key, node.server.endpoint().address)
}

/// Runs `mc KIND add` on the bucket.
fn add_rule(mc: &Path, node: &Node, kind: &str, arguments: &[&str]) -> anyhow::Result<()> {
    let output = Command::new(mc)
        .env_clear()
        .env("HOME", node.drive.store().with_file_name("home"))
        .env("MC_HOST_store", url_with_key(node))
        .args([kind, "add", &format!("store/{BUCKET}")])
        .args(arguments)
        .output()?;
    ensure!(output.status.success(), "mc: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

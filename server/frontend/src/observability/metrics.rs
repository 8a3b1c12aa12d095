//! Metrics for Prometheus: requests by operation, connections, and the engine's own.

mod alerts;
mod audit_file;
mod buckets;
mod cluster;
mod declarative;
mod deliveries;
mod imports;
mod integrations;
mod providers;
mod registries;
mod reports;
mod site;

use std::fmt::{self, Debug};
use std::sync::Arc;
use std::time::Duration;

use coffer_control_plane::job::JobStats;
use coffer_mgmt_api::{DriveInfo, Drives};
use coffer_storage_engine::engine::EngineStatus;
use hyper::{Response, StatusCode};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{
    DescriptorEncoder, EncodeLabelSet, EncodeMetric, NoLabelSet, text,
};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::http::body::ResponseBody;
use crate::http::connection_metrics::ConnectionMetrics;
use crate::http::response;
use crate::observability::health::Lifecycle;
use crate::observability::live_requests::LiveRequests;
use crate::observability::traffic::{Counters, Totals};

/// Upper bounds of the latency classes in microseconds: 0.1 ms to 25 s.
const LATENCY_CLASSES: [u64; 14] = [
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 1_000_000,
    5_000_000, 25_000_000,
];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OperationLabels {
    op: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StatusLabels {
    op: &'static str,
    status: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ErrorLabels {
    op: &'static str,
    code: &'static str,
}

/// All metrics of the process.
pub struct Metrics {
    registry: Registry,
    requests: Arc<Counters>,
    pub(crate) live_requests: Arc<LiveRequests>,
    s3_connections: ConnectionMetrics,
    management_connections: ConnectionMetrics,
    registry_errors: Family<ErrorLabels, Counter>,
    share_errors: Family<ErrorLabels, Counter>,
}

impl Metrics {
    /// Metrics that begin at zero; the engine's are read from `lifecycle` at each scrape.
    pub fn new(lifecycle: Arc<Lifecycle>) -> Self {
        let mut registry = Registry::with_prefix("coffer");
        let requests = Arc::default();
        registry.register_collector(Box::new(RequestCollector(Arc::clone(&requests))));
        let (s3_connections, management_connections) =
            <(ConnectionMetrics, ConnectionMetrics)>::default();
        s3_connections.register(&mut registry, "s3");
        management_connections.register(&mut registry, "management");
        let live_requests = Arc::clone(&lifecycle.live_requests);
        let help =
            "Requests left out of `coffer trace` or Live requests because the client was too slow";
        registry.register("live_requests_dropped", help, live_requests.dropped.clone());
        registry.register_collector(Box::new(EngineCollector(lifecycle)));
        let registry_errors = Family::<ErrorLabels, Counter>::default();
        let help = "Error responses of the package registries, by operation and error code";
        registry.register("registry_errors", help, registry_errors.clone());
        let share_errors = Family::<ErrorLabels, Counter>::default();
        let help = "Rejected requests to share links, by operation and error code";
        registry.register("share_errors", help, share_errors.clone());
        Self {
            registry,
            requests,
            live_requests,
            s3_connections,
            management_connections,
            registry_errors,
            share_errors,
        }
    }

    pub(crate) fn count_share_error(&self, op: &'static str, code: &'static str) {
        self.share_errors.get_or_create(&ErrorLabels { op, code }).inc();
    }

    pub(crate) fn count_registry_error(&self, op: &'static str, code: &'static str) {
        self.registry_errors.get_or_create(&ErrorLabels { op, code }).inc();
    }

    /// Adds the number of log lines that were dropped because they were not read.
    #[must_use]
    pub fn counting_dropped(mut self, lines: Counter) -> Self {
        let help = "Log lines dropped because the consumer of standard error was too slow";
        self.registry.register("log_dropped_lines", help, lines);
        self
    }

    /// Counts S3 requests.
    pub fn requests(&self) -> &Arc<Counters> {
        &self.requests
    }

    /// The connections to the S3 port, for its listener.
    pub fn s3_connections(&self) -> ConnectionMetrics {
        self.s3_connections.clone()
    }

    /// The connections to the management port, for its listener.
    pub fn management_connections(&self) -> ConnectionMetrics {
        self.management_connections.clone()
    }

    /// The response to a scrape.
    pub(crate) fn response(&self) -> Response<ResponseBody> {
        let mut out = String::new();
        match text::encode(&mut out, &self.registry) {
            Ok(()) => response::with_type(
                StatusCode::OK,
                "application/openmetrics-text; version=1.0.0; charset=utf-8",
                out,
            ),
            Err(fmt::Error) => {
                response::text(StatusCode::INTERNAL_SERVER_ERROR, "the metrics cannot be written\n")
            }
        }
    }
}

/// Reads the counters of requests at each scrape.
#[derive(Debug)]
struct RequestCollector(Arc<Counters>);

impl Collector for RequestCollector {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let (totals, mut writer) = (self.0.totals(), MetricWriter { encoder: &mut encoder });
        writer.statuses(&totals)?;
        writer.latencies(&totals)?;
        let received = totals.values().map(|total| total.received).sum();
        writer.counter(
            "s3_received_bytes",
            "Request body bytes received by the S3 API and the registries",
            received,
        )?;
        let sent = totals.values().map(|total| total.sent).sum();
        writer.counter(
            "s3_sent_bytes",
            "Response body bytes sent by the S3 API and the registries",
            sent,
        )
    }
}

/// Reads the engine's statistics at each scrape.
struct EngineCollector(Arc<Lifecycle>);

impl Debug for EngineCollector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("EngineCollector")
    }
}

impl Collector for EngineCollector {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let mut writer = MetricWriter { encoder: &mut encoder };
        writer.gauge(
            "ready",
            "1 if the server is ready to serve requests (readiness probe)",
            u64::from(self.0.is_ready()),
        )?;
        writer.gauge(
            "uptime_seconds",
            "Time since the process started, in seconds",
            self.0.uptime().as_secs(),
        )?;
        let (status, damaged) = self.0.engine_status();
        let damaged = u64::try_from(damaged).unwrap_or(u64::MAX);
        writer.gauge(
            "damaged",
            "Reports of corruption or other damage, found at startup or since",
            damaged,
        )?;
        writer.alerts(self.0.alerts())?;
        writer.background_jobs(&self.0.background_jobs())?;
        writer.integrations(&self.0)?;
        if let Some(node) = self.0.node() {
            writer.cluster(&cluster::ClusterMetrics::of(&node))?;
        }
        writer.jobs(self.0.jobs())?;
        if let Some(activity) = self.0.bucket_activity() {
            writer.lifecycle(&activity.lifecycle)?;
            writer.encryption(&activity.encryption)?;
            writer.key_service(&activity.key_service)?;
            writer.tiers(&activity.tiers)?;
            let help = "1 from a rotation of the store key until the previous key is retired";
            writer.gauge("store_key_overlap", help, activity.store_key_overlaps.into())?;
            let help = "Requests that the limit of a key, user, account or address rejected";
            writer.counter("throttled_requests", help, activity.throttled_requests)?;
        }
        writer.reports(self.0.reports())?;
        writer.deliveries(self.0.deliveries())?;
        writer.imports(self.0.imports())?;
        writer.site(self.0.site().as_ref())?;
        writer.providers(self.0.providers())?;
        if let Some(values) = self.0.registries() {
            writer.registries(&values)?;
        }
        if let Some(stats) = self.0.declarative() {
            writer.declarative(&stats)?;
        }
        writer.audit_file(self.0.audit_file())?;
        if let Some(backup) = self.0.backup() {
            let help = "1 if at least one intact backup exists";
            writer.gauge("backup_exists", help, backup.good.is_some().into())?;
            let help = "1 if the last backup failed, is corrupt or is overdue";
            writer.gauge("backup_failing", help, backup.failing.into())?;
            if let Some(age) = backup.age_seconds {
                writer.gauge(
                    "backup_age_seconds",
                    "Age of the last intact backup, in seconds; absent if there is none",
                    age,
                )?;
            }
        }
        match status {
            Some(status) => writer.engine(&status),
            None => Ok(()),
        }
    }
}

struct MetricWriter<'a, 'e> {
    encoder: &'a mut DescriptorEncoder<'e>,
}

impl MetricWriter<'_, '_> {
    fn statuses(&mut self, totals: &Totals) -> Result<(), fmt::Error> {
        let (name, help) = (
            "s3_requests",
            "S3 and registry requests, by operation and HTTP status; 499 means the client disconnected",
        );
        let mut family = self.encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
        for (op, total) in totals {
            for (&status, &count) in &total.statuses {
                ConstCounter::new(count)
                    .encode(family.encode_family(&StatusLabels { op, status })?)?;
            }
        }
        Ok(())
    }

    fn latencies(&mut self, totals: &Totals) -> Result<(), fmt::Error> {
        let (name, kind) = ("s3_request_seconds", MetricType::Histogram);
        let help =
            "Request latency in seconds, from the request headers to the last byte of the response";
        let mut family = self.encoder.encode_descriptor(name, help, None, kind)?;
        let bounds =
            LATENCY_CLASSES.map(|micros| (Duration::from_micros(micros).as_secs_f64(), micros));
        for (op, total) in totals {
            let (mut classes, mut count) = (Vec::new(), 0);
            for (seconds, micros) in bounds.into_iter().chain([(f64::INFINITY, u64::MAX)]) {
                let within = total.latency.within(micros);
                classes.push((seconds, within - count));
                count = within;
            }
            let (labels, sum) = (OperationLabels { op }, total.took.as_secs_f64());
            family
                .encode_family(&labels)?
                .encode_histogram::<NoLabelSet>(sum, count, &classes, None)?;
        }
        Ok(())
    }

    fn engine(&mut self, status: &EngineStatus) -> Result<(), fmt::Error> {
        self.space(status)?;
        self.contents(status)?;
        self.activity(status)?;
        let drives = coffer_mgmt_server::shown_drives(status);
        self.protection(&drives)?;
        self.drives(&drives)
    }

    fn space(&mut self, status: &EngineStatus) -> Result<(), fmt::Error> {
        let rejected = u64::from(status.write_refusal.is_some());
        for (name, help, value) in [
            (
                "writes_refused",
                "1 if writes are rejected or stalled, for example because the drives are full",
                rejected,
            ),
            (
                "drive_total_bytes",
                "Total capacity of the drives' file systems, each counted once",
                status.drive_total,
            ),
            (
                "drive_available_bytes",
                "Free space on the drives' file systems",
                status.drive_available,
            ),
            (
                "drive_reusable_bytes",
                "Free space in allocated segment files, which the file system counts as used",
                status.drive_reusable,
            ),
            (
                "drive_reserved_bytes",
                "Free space reserved for deletes and index snapshots, unavailable to uploads",
                status.drive_reserved,
            ),
            (
                "overhead_bytes",
                "Space of indexes, their snapshots, the WAL, and deleted data until it is reclaimed",
                status.overhead_bytes,
            ),
            ("segments_log", "Segment files of the write-ahead log (WAL)", status.segments_log),
            (
                "segments_bulk",
                "Segment files that hold the data of large objects",
                status.segments_bulk,
            ),
            ("segments_free", "Empty segment files, ready for reuse", status.segments_free),
            (
                "live_bytes",
                "Bytes in segment files that are still referenced, excluding garbage",
                status.live_bytes,
            ),
        ] {
            self.gauge(name, help, value)?;
        }
        Ok(())
    }

    fn contents(&mut self, status: &EngineStatus) -> Result<(), fmt::Error> {
        let scrubbed = status.scrub.last.map_or(0, |pass| pass.began.as_secs());
        for (name, help, value) in [
            (
                "scrub_running",
                "1 while a scrub (background checksum verification) is running",
                status.scrub.running.is_some().into(),
            ),
            (
                "scrub_last_timestamp_seconds",
                "Start of the last completed scrub as Unix time; 0 if there was none",
                scrubbed,
            ),
            (
                "clock_jump_seconds",
                "Length of the last jump of the clock, for 24 hours of operation; otherwise 0",
                status.clock_jump.map_or(0, |jump| jump.length().as_secs()),
            ),
            ("buckets", "Number of buckets", status.buckets),
            ("objects", "Number of objects (keys with a current version)", status.totals.objects),
            (
                "versions",
                "Number of object versions, including current ones",
                status.totals.versions,
            ),
            ("delete_markers", "Number of delete markers", status.totals.delete_markers),
            (
                "object_bytes",
                "Logical size of all object versions, before replication or erasure coding",
                status.totals.bytes,
            ),
            (
                "compression_saved_bytes",
                "Space that compression saves in all object versions, before replication or \
                 erasure coding",
                status.compression_saved_bytes,
            ),
        ] {
            self.gauge(name, help, value)?;
        }
        Ok(())
    }

    fn activity(&mut self, status: &EngineStatus) -> Result<(), fmt::Error> {
        for (name, help, value) in [
            ("commands_applied", "Metadata changes applied since startup", status.commands_applied),
            (
                "log_flushes",
                "Flushes (fsync) of the write-ahead log (WAL) since startup",
                status.log_flushes,
            ),
            ("checkpoints", "Index checkpoints since startup", status.checkpoints),
            (
                "delayed_writes",
                "Writes that were slowed down since startup, because index checkpoints were behind",
                status.delayed_commands,
            ),
            (
                "space_waits",
                "Writes to a nearly full drive that waited for compaction since startup",
                status.space_waits,
            ),
            (
                "packed_objects",
                "Small objects and parts that this node has moved into erasure-coded packs since startup",
                status.packed_extents,
            ),
            ("dumps", "Index snapshots written since startup", status.dumps),
            (
                "returned_bytes",
                "Bytes of free segment files returned to the file system since startup",
                status.returned_bytes,
            ),
            (
                "moved_bytes",
                "Shard bytes written by rebuilds, drains and rebalancing since startup",
                status.safety.moved,
            ),
        ] {
            self.counter(name, help, value)?;
        }
        Ok(())
    }

    fn protection(&mut self, all: &Drives) -> Result<(), fmt::Error> {
        self.gauge(
            "parity",
            "Number of drive failures that the store is configured to survive",
            all.parity.into(),
        )?;
        self.gauge(
            "safe",
            "1 if the store can lose `parity` drives without data loss; 0 while it is degraded",
            all.safe.into(),
        )?;
        self.gauge(
            "index_verification_percent",
            "Estimated progress of the index verification after startup; 100 once it has ended",
            all.index_verification_percent.unwrap_or(100).into(),
        )?;
        self.gauge(
            "write_tolerance",
            "Number of further drive failures before writes stop",
            all.write_tolerance.into(),
        )?;
        self.gauge(
            "drives_on_shared_devices",
            "Number of drives that share a physical disk with another drive",
            all.shared_devices.iter().flatten().count() as u64,
        )?;
        self.gauge(
            "pace_percent",
            "Throttle for rebuilds, drains and rebalancing, in percent of time; 0 if paused",
            all.pace.into(),
        )?;
        self.gauge(
            "usable_bytes",
            "Remaining capacity for large objects at the current parity",
            all.usable,
        )
    }

    fn drives(&mut self, all: &Drives) -> Result<(), fmt::Error> {
        type Reading = fn(&DriveInfo) -> u64;
        let readings: [(_, _, Reading); _] = [
            ("member_in_service", "1 if the drive is online", |it| it.state.serves().into()),
            ("member_total_bytes", "Capacity of the drive", |it| it.total),
            (
                "member_available_bytes",
                "Free space of the drive, including empty segment files",
                |it| it.available,
            ),
            ("member_stored_bytes", "Bytes of live data on the drive", |it| it.stored),
            ("member_damaged", "Known corrupt fragments on the drive, capped at 1000", |it| {
                it.damaged
            }),
            (
                "member_flush_microseconds",
                "Recent flush (fsync) latency of the drive, or the length of a current stall",
                |it| it.latency_micros,
            ),
        ];
        for (name, help, reading) in readings {
            self.gauges(
                name,
                help,
                "slot",
                all.drives.iter().map(|it| (it.slot.to_string(), reading(it))),
            )?;
        }
        let Some(it) = all.redundancy else { return Ok(()) };
        let levels = [
            ("full", it.full),
            ("reduced", it.reduced),
            ("last_copy", it.last_copy),
            ("unreadable", it.unreadable),
        ];
        let objects = levels.map(|(level, tally)| (level.to_owned(), tally.objects));
        self.gauges(
            "redundancy_objects",
            "Object versions and open uploads by redundancy level; absent with one drive",
            "level",
            objects,
        )?;
        let extents = levels.map(|(level, tally)| (level.to_owned(), tally.extents));
        self.gauges(
            "redundancy_extents",
            "Extents (units of data placement) by redundancy level; absent with one drive",
            "level",
            extents,
        )?;
        let bytes = levels.map(|(level, tally)| (level.to_owned(), tally.bytes));
        self.gauges(
            "redundancy_bytes",
            "Object bytes by redundancy level; absent with one drive",
            "level",
            bytes,
        )
    }

    fn gauges(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        values: impl IntoIterator<Item = (String, u64)>,
    ) -> Result<(), fmt::Error> {
        let mut family = self.encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
        values.into_iter().try_for_each(|(which, value)| {
            let value = ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX));
            value.encode(family.encode_family(&[(label, which)])?)
        })
    }

    fn jobs(&mut self, totals: Option<JobStats>) -> Result<(), fmt::Error> {
        let Some(jobs) = totals else { return Ok(()) };
        self.gauge(
            "jobs_running",
            "Object jobs, imports and inventories that are running",
            jobs.running,
        )?;
        self.counter("job_objects", "Objects that jobs processed successfully", jobs.done)?;
        self.counter("job_failures", "Objects that jobs failed to process", jobs.failed)
    }

    fn counters(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        values: &[(&str, u64)],
    ) -> Result<(), fmt::Error> {
        let mut family = self.encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
        values.iter().try_for_each(|&(which, value)| {
            ConstCounter::new(value).encode(family.encode_family(&[(label, which)])?)
        })
    }

    fn gauge(&mut self, name: &str, help: &str, value: u64) -> Result<(), fmt::Error> {
        let value = ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX));
        let encoder = self.encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
        value.encode(encoder)
    }

    fn counter(&mut self, name: &str, help: &str, value: u64) -> Result<(), fmt::Error> {
        let encoder = self.encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
        ConstCounter::new(value).encode(encoder)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use http_body_util::BodyExt;

    use super::*;
    use crate::observability::health::tests::vitals;
    use crate::observability::traffic::FinishedRequest;

    async fn scrape(metrics: &Metrics) -> String {
        let response = metrics.response();
        assert_eq!(response.status(), StatusCode::OK);
        let bytes = response.into_body().collect().await.expect("read").to_bytes();
        String::from_utf8(bytes.to_vec()).expect("text")
    }

    #[tokio::test]
    async fn a_scrape_shows_requests_and_the_engine() {
        let lifecycle = Arc::new(Lifecycle::begin());
        let metrics = Metrics::new(Arc::clone(&lifecycle));
        let early = scrape(&metrics).await;
        assert!(early.contains("coffer_ready 0\n") && !early.contains("coffer_objects"));

        let mut status = EngineStatus { log_flushes: 9, ..EngineStatus::default() };
        status.totals.objects = 3;
        status.safety.checked_percent = Some(40);
        lifecycle.serving(vitals(status, &[]));
        let (operation, took) = ("PutObject", Duration::from_millis(2));
        metrics.requests().count(FinishedRequest {
            operation,
            status: 200,
            took,
            received: 4_096,
            sent: 0,
        });
        let text = scrape(&metrics).await;
        for line in [
            "coffer_ready 1\n",
            "coffer_objects 3\n",
            "coffer_index_verification_percent 40\n",
            "coffer_log_flushes_total 9\n",
            "coffer_s3_requests_total{op=\"PutObject\",status=\"200\"} 1\n",
            "coffer_s3_request_seconds_bucket{le=\"0.0025\",op=\"PutObject\"} 1\n",
            "coffer_s3_request_seconds_bucket{le=\"0.001\",op=\"PutObject\"} 0\n",
            "coffer_s3_request_seconds_bucket{le=\"+Inf\",op=\"PutObject\"} 1\n",
            "coffer_s3_received_bytes_total 4096\n",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
        assert!(text.ends_with("# EOF\n"));
    }

    #[tokio::test]
    async fn a_scrape_reads_the_engine_once_and_counts_all_damage() {
        let lifecycle = Arc::new(Lifecycle::begin());
        let metrics = Metrics::new(Arc::clone(&lifecycle));
        let readings = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&readings);
        let mut vitals = vitals(EngineStatus::default(), &["found by the start"]);
        vitals.status = Box::new(move || {
            counted.fetch_add(1, Ordering::Relaxed);
            let damage = vec!["found by a read".to_owned()];
            Ok(EngineStatus { damage, ..EngineStatus::default() })
        });
        lifecycle.serving(vitals);
        assert!(scrape(&metrics).await.contains("coffer_damaged 2\n"));
        assert_eq!(readings.load(Ordering::Relaxed), 1);
    }
}

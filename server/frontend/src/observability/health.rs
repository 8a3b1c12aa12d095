//! The state of the process, and the probes that report it.
//!
//! ```text
//! Starting ──engine open──► Serving ◄──► Degraded ──► Failed     live: all but Failed
//!     │                        │            │            │       ready: Serving or Degraded
//!     └────────────────────────┴────────────┴────────────┴──► Stopping
//! ```
//! Degraded means that something was damaged or that the drive is full; reads and deletes continue,
//! so it stays ready. Failed means that nothing is written until the next start, which reads what
//! is really on the drive. A drive whose directory was moved, deleted or unmounted has failed, too,
//! but then the process still reports that it is alive, because a restart would create a new store
//! in that place. The health response says why the drive failed.
//!
//! A background job that has panicked or is stalled degrades the state too.
//!
//! With several drives the store is degraded while some are away or anything lacks shards or copies.
//! It has failed, but is alive, for as long as more are away than its parity covers.
//!
//! A node of a cluster is degraded while the cluster is not healthy. It has failed, but is alive,
//! while it has no leader or is behind.
//!
//! The probes for `live` and `ready` read no file, and wait for no lock that is held during file
//! access, so a slow drive does not look like a dead process.

mod certificate;
mod checks;
mod cluster;
mod site;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use arc_swap::ArcSwapOption;
use coffer_access::ProviderStatus;
use coffer_alerts::Latest;
use coffer_cluster::Node;
use coffer_control_plane::job::JobStats;
use coffer_mgmt_api::{Alert, DeliveryStatus, Drives, StopCheck};
use coffer_package_registries::{DeclarativeStats, RegistryMetrics};
use coffer_storage_engine::engine::{EngineFailure, EngineStatus};
use coffer_storage_engine::jobs::JobStatus;
use coffer_storage_engine::keys::{EncryptionCounters, KeyServiceState, KeyServiceStatus};
use coffer_storage_engine::lifecycle::LifecycleCounters;
use coffer_storage_engine::tier::TierStatus;
use coffer_storage_engine::{StartProgress, StartReport};
use coffer_transfer::{DeliveryStats, ImportStats};
use coffer_types::Timestamp;
use hyper::header::{CONNECTION, HeaderValue};
use hyper::{Response, StatusCode};
use serde::{Serialize, Serializer};

use self::certificate::CertificateHealth;
use self::checks::Check;
use self::cluster::ClusterHealth;
pub use self::cluster::ClusterVitals;
pub(crate) use self::site::primary;
use crate::http::body::{BoxError, ResponseBody};
use crate::http::response;
use crate::http::tls::managed::ManagedCertificate;
use crate::observability::audit_file::{AuditFileHealth, AuditFileStatus};
use crate::observability::live_requests::LiveRequests;
use crate::observability::traces::Traces;
use crate::reports::ReportCounters;

/// Storage is reported as nearly full above this percentage.
const NEARLY_FULL_PERCENT: u8 = 85;

/// Reads the engine's exact figures.
pub(crate) type ReadStatus = Box<dyn Fn() -> Result<EngineStatus, BoxError> + Send + Sync>;

/// Returns the reason if nothing is written until the next start.
pub(crate) type ReadFailure = Box<dyn Fn() -> Option<EngineFailure> + Send + Sync>;

/// What is known once the engine is open.
pub struct Vitals {
    /// The engine's statistics, read again for each response.
    pub status: ReadStatus,
    /// Why nothing is written until the next start, if that is so.
    pub failure: ReadFailure,
    /// How backups stand.
    pub backup: Box<dyn Fn() -> BackupHealth + Send + Sync>,
    /// `None` without `audit.file`.
    pub audit_file: Option<AuditFileStatus>,
    /// The state of each background job.
    pub background_jobs: Box<dyn Fn() -> Vec<JobStatus> + Send + Sync>,
    /// The list of alerts as it was last made.
    pub alerts: Box<dyn Fn() -> Option<Latest> + Send + Sync>,
    /// Totals of the jobs on objects.
    pub jobs: Box<dyn Fn() -> JobStats + Send + Sync>,
    /// Totals of access logs and inventories.
    pub reports: ReportCounters,
    /// The pair of sites, if there is one and this node is the leader.
    pub site: Box<dyn Fn() -> Option<coffer_mgmt_api::SitePair> + Send + Sync>,
    /// This site's record of its pair, as far as this node has applied the log.
    pub site_record: site::ReadRecord,
    /// Totals of the imports.
    pub imports: Box<dyn Fn() -> ImportStats + Send + Sync>,
    /// The state of notifications and replication.
    pub deliveries: Box<dyn Fn() -> DeliveryActivity + Send + Sync>,
    /// The state of each identity provider.
    pub providers: Box<dyn Fn() -> Vec<ProviderStatus> + Send + Sync>,
    /// What bucket settings have done.
    pub bucket_activity: Box<dyn Fn() -> BucketActivity + Send + Sync>,
    /// The activity of all repositories.
    pub registries: Box<dyn Fn() -> RegistryMetrics + Send + Sync>,
    /// What declarative repositories have done.
    pub declarative: Box<dyn Fn() -> DeclarativeStats + Send + Sync>,
    /// This node's part in its cluster; `None` without peers.
    pub cluster: Option<ClusterVitals>,
    /// What the start found.
    pub report: StartReport,
    /// How long the start took.
    pub start_took: Duration,
}

/// What lifecycle rules and encryption have done since the start.
#[derive(Default)]
pub struct BucketActivity {
    /// What lifecycle rules have removed.
    pub lifecycle: LifecycleCounters,
    /// Encrypted operations and their failures.
    pub encryption: EncryptionCounters,
    /// Whether the previous store key is still in use.
    pub store_key_overlaps: bool,
    /// Vault or OpenBao, as this node last saw it.
    pub key_service: KeyServiceStatus,
    /// The tiers.
    pub tiers: Vec<TierStatus>,
    /// The checks of those two whose state could not be read.
    pub unknown: Vec<&'static str>,
    /// Requests that a rate limit has rejected.
    pub throttled_requests: u64,
}

/// What notifications and replication have done since the start, and what waits.
pub struct DeliveryActivity {
    /// The counters of all destinations.
    pub totals: DeliveryStats,
    /// As of the last list of alerts; `None` if the metadata cannot be read.
    pub destinations: Option<Arc<[DeliveryStatus]>>,
}

/// The state of this process, from its start to its end.
pub struct Lifecycle {
    begun: Instant,
    vitals: ArcSwapOption<Vitals>,
    has_reopened: AtomicBool,
    stopping: AtomicBool,
    /// How many requests ended in a panic.
    panics: AtomicUsize,
    /// Whether the store is deleted when the process exits.
    pub is_ephemeral: bool,
    /// The certificate of the ports, if ACME issues it.
    pub certificate: Option<Arc<ManagedCertificate>>,
    /// `None` without a collector.
    pub traces: Option<Traces>,
    pub(crate) live_requests: Arc<LiveRequests>,
    /// The phase of the engine's start.
    pub start_progress: StartProgress,
}

/// The current state of the process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    /// The engine is not open yet.
    Starting,
    /// Everything works.
    Serving,
    /// It serves, but data is damaged or writes are rejected.
    Degraded,
    /// Nothing is written until the next start.
    Failed,
    /// No new work.
    Stopping,
}

impl State {
    /// The status of a health response.
    pub(crate) fn status(self) -> StatusCode {
        match self {
            Self::Serving | Self::Degraded => StatusCode::OK,
            Self::Starting | Self::Failed | Self::Stopping => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}

/// Everything that the health endpoint, the status page and the console report.
#[derive(Debug, Serialize)]
pub(crate) struct Health {
    /// The current state of the process.
    pub(crate) state: State,
    /// What the start is doing, in words, while the engine opens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) start_phase: Option<String>,
    /// The names of the checks that fail.
    pub(crate) failing_checks: Vec<&'static str>,
    /// The result of each check.
    pub(crate) checks: Vec<Check>,
    /// The version of the program.
    pub(crate) version: &'static str,
    /// Seconds since the process began.
    pub(crate) uptime_seconds: u64,
    /// Why writes are rejected, if they are.
    pub(crate) write_refusal: Option<String>,
    /// Whether the store accepts writes, although the latest uploads may not have fit.
    #[serde(skip)]
    pub(crate) is_writable: bool,
    /// Number of damages that were found at startup or since then.
    pub(crate) damaged: usize,
    /// Those damages in words. They may name keys, so only signed-in users get them.
    #[serde(serialize_with = "without_names")]
    pub(crate) damage: Vec<String>,
    /// What the start did.
    pub(crate) start: Option<StartHealth>,
    /// The drive and its contents.
    pub(crate) store: Option<StoreHealth>,
    /// Each drive, and how well they protect what is stored.
    pub(crate) protection: Option<Drives>,
    /// How backups stand.
    pub(crate) backup: Option<BackupHealth>,
    /// How far the audit file is; absent without one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) audit_file: Option<AuditFileHealth>,
    /// The background jobs. Their errors may name anything, so they are not public.
    #[serde(skip)]
    pub(crate) jobs: Vec<JobStatus>,
    /// A recent jump of the clock, in words.
    #[serde(skip)]
    pub(crate) clock_jump: Option<String>,
    /// The identity providers. Their problems name internal servers, so they are not public.
    #[serde(skip)]
    pub(crate) providers: Vec<ProviderStatus>,
    /// The key service. Its problems name keys and an internal server, so they are not public.
    #[serde(skip)]
    pub(crate) key_service: KeyServiceStatus,
    /// The tiers. Their problems name other servers, so they are not public.
    #[serde(skip)]
    pub(crate) tiers: Vec<TierStatus>,
    /// See [`BucketActivity::unknown`].
    #[serde(skip)]
    pub(crate) unknown: Vec<&'static str>,
    /// The cluster as this node sees it; absent without peers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cluster: Option<ClusterHealth>,
    /// The certificate; absent without ACME.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) certificate: Option<CertificateHealth>,
}

/// One entry for each damage, so that scripts can count them. The real texts may name keys.
fn without_names<S: Serializer>(damage: &[String], out: S) -> Result<S::Ok, S::Error> {
    out.collect_seq(damage.iter().map(|_| "corruption was found: run `coffer status` for details"))
}

/// How backups stand.
#[derive(Debug, Default, Serialize)]
pub struct BackupHealth {
    /// The moment that the last good backup shows; `None` if there is none.
    #[serde(skip)]
    pub good: Option<Timestamp>,
    /// Whether a good backup is somewhere else than on a disk of the store.
    #[serde(skip)]
    pub is_elsewhere: bool,
    /// How long ago that was.
    pub age_seconds: Option<u64>,
    /// Whether the last backup has failed, is damaged, or is overdue.
    pub failing: bool,
    /// The same in words. They name the target, so only signed-in users get them.
    #[serde(skip)]
    pub problem: Option<String>,
    /// The alerts that the last backup lacks the store key, or the data in tiers.
    #[serde(skip)]
    pub omissions: Vec<Alert>,
}

/// What the start did.
#[derive(Debug, Serialize)]
pub(crate) struct StartHealth {
    /// Whether this start made the store.
    pub(crate) formatted: bool,
    /// Commands replayed from the log.
    pub(crate) replayed_commands: u64,
    /// Bytes of the log that were read.
    pub(crate) replayed_bytes: u64,
    /// Indexes that were rebuilt.
    pub(crate) rebuilt_indexes: Vec<String>,
    /// Other files that were missing or damaged and were written again.
    pub(crate) mended: Vec<String>,
    /// How long it took.
    pub(crate) milliseconds: u64,
    /// Why the clock seemed to be wrong at startup, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) clock: Option<String>,
}

/// The drive and its contents.
#[derive(Debug, Serialize)]
pub(crate) struct StoreHealth {
    /// Bytes of the drive's file system.
    pub(crate) drive_total: u64,
    /// Bytes still available there, and in the free segments of the store.
    pub(crate) drive_available: u64,
    /// Bytes that something refers to.
    pub(crate) live_bytes: u64,
    /// Bytes of indexes, their snapshots, the log, and deleted data that is not reclaimed yet.
    pub(crate) overhead_bytes: u64,
    /// Buckets.
    pub(crate) buckets: u64,
    /// Keys with a current version.
    pub(crate) objects: u64,
    /// Logical bytes of all versions.
    pub(crate) bytes: u64,
    /// How many fewer are stored because of compression.
    pub(crate) compression_saved_bytes: u64,
    /// When the last pass of the scrub began that has read everything.
    pub(crate) scrubbed: Option<Timestamp>,
}

impl Lifecycle {
    /// A process that begins now.
    pub fn begin() -> Self {
        Self {
            begun: Instant::now(),
            vitals: ArcSwapOption::empty(),
            has_reopened: AtomicBool::new(false),
            stopping: AtomicBool::new(false),
            panics: AtomicUsize::new(0),
            is_ephemeral: false,
            certificate: None,
            traces: None,
            live_requests: Arc::default(),
            start_progress: StartProgress::default(),
        }
    }

    /// Sets whether the store is deleted when the process exits.
    #[must_use]
    pub fn ephemeral(self, is_ephemeral: bool) -> Self {
        Self { is_ephemeral, ..self }
    }

    /// The engine is open.
    pub fn serving(&self, vitals: Vitals) {
        self.vitals.store(Some(Arc::new(vitals)));
    }

    /// The engine closes to install a snapshot, so the process is starting again.
    pub fn reopening(&self) {
        self.has_reopened.store(true, Ordering::Relaxed);
        self.vitals.store(None);
    }

    /// Whether this process has had another engine before.
    pub fn has_reopened(&self) -> bool {
        self.has_reopened.load(Ordering::Relaxed)
    }

    /// This node, with its status and counters, while its engine is open; `None` without peers.
    pub(crate) fn node(&self) -> Option<Node> {
        Some(self.vitals.load_full()?.cluster.as_ref()?.node.clone())
    }

    /// No new work from now on.
    pub fn stop(&self) {
        self.stopping.store(true, Ordering::Relaxed);
    }

    /// A request ended in a panic.
    pub(crate) fn note_panic(&self) {
        self.panics.fetch_add(1, Ordering::Relaxed);
    }

    /// A sentence about the requests that ended in a panic, if there were any.
    fn panics(&self) -> Option<String> {
        let count = self.panics.load(Ordering::Relaxed);
        (count > 0).then(|| {
            format!(
                "{count} requests failed with a panic, which the server's log describes: restart \
                 the server, it then checks its indexes and rebuilds damaged ones"
            )
        })
    }

    /// Whether requests can be served.
    pub fn is_ready(&self) -> bool {
        self.vitals.load_full().is_some_and(|vitals| {
            (vitals.failure)().is_none()
                && vitals.cluster.as_ref().is_none_or(ClusterVitals::is_ready)
        }) && !self.stopping.load(Ordering::Relaxed)
    }

    /// Ends the connection of a response if this is a node of a cluster that is not ready. A TCP
    /// balancer moves only new connections, so the client and its retries would stay here.
    pub(crate) fn close_if_unready<B>(&self, response: &mut Response<B>) {
        let is_unready = match self.vitals.load().as_deref() {
            Some(vitals) => vitals.cluster.as_ref().is_some_and(|cluster| !cluster.is_ready()),
            None => self.has_reopened(),
        };
        if is_unready {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
    }

    /// Whether the engine has failed and a restart would help.
    pub(crate) fn needs_restart(&self) -> bool {
        let failure = self.vitals.load_full().and_then(|vitals| (vitals.failure)());
        failure.is_some_and(|failure| failure.restart_mends)
            && !self.stopping.load(Ordering::Relaxed)
    }

    /// Time since the process began.
    pub fn uptime(&self) -> Duration {
        self.begun.elapsed()
    }

    /// The engine's statistics, if it is open and they can be read, and the number of damages. Both
    /// come from one reading, because a reading takes a lock that writes need.
    pub(crate) fn engine_status(&self) -> (Option<EngineStatus>, usize) {
        let Some(vitals) = self.vitals.load_full() else { return (None, 0) };
        let status = (vitals.status)();
        let damaged = self.damage(&vitals, &status).len();
        (status.ok(), damaged)
    }

    /// Describes each damage: those that the start found, those found since then, and figures that
    /// cannot be read.
    fn damage(&self, vitals: &Vitals, status: &Result<EngineStatus, BoxError>) -> Vec<String> {
        let mut damage = vitals.report.damage.clone();
        match status {
            Ok(status) => damage.extend_from_slice(&status.damage),
            Err(error) => {
                damage.push(format!("the store's statistics cannot be read: {error}"));
            }
        }
        damage.extend(self.panics());
        damage
    }

    /// How far the audit file is, if there is one.
    pub(crate) fn audit_file(&self) -> Option<AuditFileHealth> {
        self.vitals.load_full()?.audit_file.as_ref().map(AuditFileStatus::health)
    }

    /// How backups stand, once the engine is open.
    pub(crate) fn backup(&self) -> Option<BackupHealth> {
        self.vitals.load_full().map(|vitals| (vitals.backup)())
    }

    /// Totals of access logs and inventories, once the engine is open.
    pub(crate) fn reports(&self) -> Option<ReportCounters> {
        self.vitals.load_full().map(|vitals| vitals.reports.clone())
    }

    /// Totals of the imports, once the engine is open.
    pub(crate) fn imports(&self) -> Option<ImportStats> {
        self.vitals.load_full().map(|vitals| (vitals.imports)())
    }

    /// The state of notifications and replication, once the engine is open.
    pub(crate) fn deliveries(&self) -> Option<DeliveryActivity> {
        self.vitals.load_full().map(|vitals| (vitals.deliveries)())
    }

    /// Totals of the jobs on objects, once the engine is open.
    pub(crate) fn jobs(&self) -> Option<JobStats> {
        self.vitals.load_full().map(|vitals| (vitals.jobs)())
    }

    /// The state of each background job, once the engine is open.
    pub(crate) fn background_jobs(&self) -> Vec<JobStatus> {
        self.vitals.load_full().map(|vitals| (vitals.background_jobs)()).unwrap_or_default()
    }

    /// The list of alerts as it was last made.
    pub(crate) fn alerts(&self) -> Option<Latest> {
        (self.vitals.load_full()?.alerts)()
    }

    /// The state of each identity provider, once the engine is open.
    pub(crate) fn providers(&self) -> Vec<ProviderStatus> {
        self.vitals.load_full().map(|vitals| (vitals.providers)()).unwrap_or_default()
    }

    /// What bucket settings have done, once the engine is open.
    pub(crate) fn bucket_activity(&self) -> Option<BucketActivity> {
        self.vitals.load_full().map(|vitals| (vitals.bucket_activity)())
    }

    /// The activity of all repositories, once the engine is open.
    pub(crate) fn registries(&self) -> Option<RegistryMetrics> {
        self.vitals.load_full().map(|vitals| (vitals.registries)())
    }

    /// What declarative repositories have done, once the engine is open.
    pub(crate) fn declarative(&self) -> Option<DeclarativeStats> {
        self.vitals.load_full().map(|vitals| (vitals.declarative)())
    }

    /// The state of the certificate, if ACME issues it.
    pub(crate) fn certificate_health(&self) -> Option<CertificateHealth> {
        self.certificate.as_ref().map(|managed| CertificateHealth::of(managed.status()))
    }

    /// Collects everything.
    pub(crate) fn health(&self) -> Health {
        let vitals = self.vitals.load_full();
        let vitals = vitals.as_deref();
        let cluster = vitals.and_then(|vitals| vitals.cluster.as_ref()).map(ClusterVitals::health);
        let status = vitals.map(|vitals| (vitals.status)());
        let damage = vitals.zip(status.as_ref());
        let damage = damage.map(|(vitals, status)| self.damage(vitals, status)).unwrap_or_default();
        let status = status.and_then(Result::ok);
        let failure = vitals.and_then(|vitals| (vitals.failure)());
        let has_failed = failure.is_some();
        let is_writable =
            !has_failed && status.as_ref().is_some_and(|it| it.write_refusal.is_none());
        let refusal = || status.as_ref().and_then(write_refusal_of);
        let write_refusal = failure.map(|failure| failure.why).or_else(refusal);
        let protection = status.as_ref().map(coffer_mgmt_server::shown_drives);
        let is_exposed = protection.as_ref().is_some_and(|it| it.redundancy.is_some() && !it.safe);
        let certificate = self.certificate_health();
        let audit_file = self.audit_file();
        let jobs = self.background_jobs();
        let activity = self.bucket_activity().unwrap_or_default();
        let state = if self.stopping.load(Ordering::Relaxed) {
            State::Stopping
        } else if vitals.is_none() {
            State::Starting
        } else if has_failed || cluster.as_ref().is_some_and(|cluster| !cluster.ready) {
            State::Failed
        } else if write_refusal.is_some()
            || !damage.is_empty()
            || is_exposed
            || jobs.iter().any(coffer_alerts::jobs::is_broken)
            || protection.as_ref().is_some_and(Drives::need_scrub)
            || audit_file.as_ref().is_some_and(|file| file.problem.is_some())
            || certificate.as_ref().is_some_and(|certificate| !certificate.valid)
            || activity.fails_a_check()
            || cluster.as_ref().is_some_and(|cluster| !cluster.healthy)
        {
            State::Degraded
        } else {
            State::Serving
        };
        let mut health = Health {
            state,
            start_phase: self.start_progress.phase().map(|phase| phase.to_string()),
            failing_checks: Vec::new(),
            checks: Vec::new(),
            version: env!("CARGO_PKG_VERSION"),
            uptime_seconds: self.uptime().as_secs(),
            write_refusal,
            is_writable,
            damaged: damage.len(),
            damage,
            start: vitals.map(StartHealth::of),
            store: status.as_ref().map(StoreHealth::of),
            protection,
            backup: self.backup(),
            audit_file,
            jobs,
            clock_jump: status.as_ref().and_then(|it| it.clock_jump).map(|it| it.to_string()),
            providers: self.providers(),
            key_service: activity.key_service,
            tiers: activity.tiers,
            unknown: activity.unknown,
            certificate,
            cluster,
        };
        health.checks = checks::run(&health);
        let failing = health.checks.iter().filter(|check| check.status == checks::Status::Fail);
        health.failing_checks = failing.map(|check| check.name).collect();
        health
    }
}

/// What the report says about writes if only the latest uploads show a lack of space.
const MOST_UPLOADS_REJECTED: &str = "most of the latest uploads were rejected because a drive is full: delete something or add space";

fn write_refusal_of(status: &EngineStatus) -> Option<String> {
    let recent = || status.rejects_most_uploads.then(|| MOST_UPLOADS_REJECTED.to_owned());
    status.write_refusal.clone().or_else(recent)
}

/// Whether objects cannot be read because the key service is out of reach. A revocation is deliberate.
fn lacks_keys(status: &KeyServiceStatus) -> bool {
    status.unusable_keys > 0 && status.state != KeyServiceState::Available
}

impl StartHealth {
    fn of(vitals: &Vitals) -> Self {
        Self {
            formatted: vitals.report.formatted,
            replayed_commands: vitals.report.replayed_commands,
            replayed_bytes: vitals.report.replayed_bytes,
            rebuilt_indexes: vitals.report.rebuilt_indexes.clone(),
            mended: vitals.report.mended.clone(),
            milliseconds: u64::try_from(vitals.start_took.as_millis()).unwrap_or(u64::MAX),
            clock: vitals.report.clock.clone(),
        }
    }
}

impl StoreHealth {
    /// The percentage of raw capacity in use, if the health check warns about it.
    pub(crate) fn nearly_full(&self) -> Option<u8> {
        self.full_above(NEARLY_FULL_PERCENT)
    }

    /// The percentage of raw capacity in use, if it is above `threshold`.
    pub(crate) fn full_above(&self, threshold: u8) -> Option<u8> {
        let (total, available) = (u128::from(self.drive_total), u128::from(self.drive_available));
        let used = total.saturating_sub(available) * 100;
        let percent = u8::try_from(used.checked_div(total)?).ok()?;
        (used > total * u128::from(threshold)).then_some(percent)
    }

    fn of(status: &EngineStatus) -> Self {
        Self {
            drive_total: status.drive_total,
            drive_available: status.drive_available + status.drive_reusable,
            live_bytes: status.live_bytes,
            overhead_bytes: status.overhead_bytes,
            buckets: status.buckets,
            objects: status.totals.objects,
            bytes: status.totals.bytes,
            compression_saved_bytes: status.compression_saved_bytes,
            scrubbed: status.scrub.last.map(|pass| pass.began),
        }
    }
}

/// The probe for `live`: it fails if a restart would help.
pub(crate) fn live(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    if lifecycle.needs_restart() {
        let text = "no writes until the server is restarted; the health endpoint says why\n";
        response::text(StatusCode::SERVICE_UNAVAILABLE, text)
    } else {
        response::text(StatusCode::OK, "alive\n")
    }
}

/// The probe for `ready`: it succeeds while the store is open and has not failed, until the process
/// is stopping.
pub(crate) fn ready(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    if lifecycle.is_ready() {
        response::text(StatusCode::OK, "ready\n")
    } else {
        response::text(StatusCode::SERVICE_UNAVAILABLE, "not ready\n")
    }
}

/// Like [`ready`], but it also fails while writes are rejected.
pub(crate) fn writable(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    if lifecycle.engine_status().0.is_some_and(|status| status.write_refusal.is_some()) {
        let text = "writes are rejected; the health endpoint says why\n";
        response::text(StatusCode::SERVICE_UNAVAILABLE, text)
    } else {
        ready(lifecycle)
    }
}

/// The probe for `can-stop`: it succeeds if reads and writes would go on without this node.
pub(crate) fn can_stop(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    let reason = match lifecycle.node() {
        Some(node) => {
            let own = node.status().nodes.into_iter().find(|other| other.id == node.id());
            own.and_then(|own| own.stop_blocker).map(|blocker| blocker.to_string())
        }
        None if lifecycle.vitals.load().is_none() => Some("the server is starting".to_owned()),
        None => Some(StopCheck::ONLY_NODE.to_owned()),
    };
    match reason {
        None => response::text(StatusCode::OK, "can stop\n"),
        Some(reason) => {
            response::text(StatusCode::SERVICE_UNAVAILABLE, format!("cannot stop: {reason}\n"))
        }
    }
}

/// Everything as JSON, with status 503 while the process is starting, failed or stopping. Nobody
/// has to sign in for it, so it has no names of what is stored.
pub(crate) fn health(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    let mut health = lifecycle.health();
    for drive in health.protection.iter_mut().flat_map(|all| &mut all.drives) {
        (drive.path, drive.why) = Default::default();
    }
    let json = serde_json::to_vec(&health).expect("plain fields always become JSON");
    response::with_type(health.state.status(), "application/json", json)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Vitals of an engine that reports `status`.
    pub(crate) fn vitals(status: EngineStatus, damage: &[&str]) -> Vitals {
        let damage = damage.iter().map(ToString::to_string).collect();
        Vitals {
            status: Box::new(move || Ok(status.clone())),
            failure: Box::new(|| None),
            backup: Box::new(BackupHealth::default),
            audit_file: None,
            background_jobs: Box::new(Vec::new),
            alerts: Box::new(|| None),
            jobs: Box::new(JobStats::default),
            reports: ReportCounters::default(),
            imports: Box::new(ImportStats::default),
            site: Box::new(|| None),
            site_record: Box::new(|| Ok(None)),
            deliveries: Box::new(|| DeliveryActivity {
                totals: DeliveryStats::default(),
                destinations: Some(Arc::default()),
            }),
            bucket_activity: Box::new(BucketActivity::default),
            providers: Box::new(Vec::new),
            registries: Box::new(RegistryMetrics::default),
            declarative: Box::new(DeclarativeStats::default),
            cluster: None,
            report: StartReport { replayed_commands: 42, damage, ..StartReport::default() },
            start_took: Duration::from_millis(7),
        }
    }

    #[test]
    fn states_follow_the_life_of_the_process() {
        let lifecycle = Lifecycle::begin();
        assert_eq!(lifecycle.health().state, State::Starting);
        assert_eq!(ready(&lifecycle).status(), StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(health(&lifecycle).status(), StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(live(&lifecycle).status(), StatusCode::OK);

        lifecycle.serving(vitals(EngineStatus::default(), &[]));
        assert_eq!(lifecycle.health().state, State::Serving);
        assert_eq!(lifecycle.health().start.expect("started").replayed_commands, 42);
        assert_eq!(ready(&lifecycle).status(), StatusCode::OK);

        lifecycle.stop();
        assert_eq!(lifecycle.health().state, State::Stopping);
        assert_eq!(ready(&lifecycle).status(), StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(live(&lifecycle).status(), StatusCode::OK);
    }

    #[test]
    fn an_engine_that_needs_another_start_is_neither_ready_nor_alive() {
        let lifecycle = Lifecycle::begin();
        let mut failed = vitals(EngineStatus::default(), &[]);
        let failure = EngineFailure { why: "a flush failed".to_owned(), restart_mends: true };
        failed.failure = Box::new(move || Some(failure.clone()));
        lifecycle.serving(failed);
        let told = lifecycle.health();
        assert_eq!(
            (told.state, told.write_refusal.as_deref()),
            (State::Failed, Some("a flush failed"))
        );
        for answer in [live(&lifecycle), ready(&lifecycle), health(&lifecycle)] {
            assert_eq!(answer.status(), StatusCode::SERVICE_UNAVAILABLE);
        }
        lifecycle.stop();
        assert_eq!(live(&lifecycle).status(), StatusCode::OK, "it ends anyway");
    }

    #[test]
    fn damage_and_refusals_are_told_but_do_not_stop_reads() {
        let full = EngineStatus {
            write_refusal: Some("the drive is full".to_owned()),
            ..EngineStatus::default()
        };
        let cases = [vitals(full, &[]), vitals(EngineStatus::default(), &["bucket/key: rot"])];
        for vitals in cases {
            let lifecycle = Lifecycle::begin();
            lifecycle.serving(vitals);
            assert_eq!(lifecycle.health().state, State::Degraded);
            assert_eq!(ready(&lifecycle).status(), StatusCode::OK);
            assert_eq!(health(&lifecycle).status(), StatusCode::OK);
        }
    }

    #[test]
    fn names_of_keys_are_not_told_to_everybody() {
        let lifecycle = Lifecycle::begin();
        lifecycle.serving(vitals(EngineStatus::default(), &["bucket/secret-plan: rot"]));
        let public = serde_json::to_string(&lifecycle.health()).expect("JSON");
        assert!(!public.contains("secret-plan") && public.contains("\"damaged\":1"), "{public}");
        assert_eq!(lifecycle.health().damage, ["bucket/secret-plan: rot"]);
    }

    #[test]
    fn figures_that_cannot_be_read_are_a_damage() {
        let lifecycle = Lifecycle::begin();
        let mut broken = vitals(EngineStatus::default(), &[]);
        broken.status = Box::new(|| Err("the index is gone".into()));
        lifecycle.serving(broken);
        let health = lifecycle.health();
        assert_eq!(health.state, State::Degraded);
        assert!(health.damage[0].contains("the index is gone"));
    }
}

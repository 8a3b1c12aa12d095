//! What the handlers work with.

use std::sync::Arc;

use coffer_access::{Access, Authorized, Server, Store, action};
use coffer_alerts::AlertService;
use coffer_control_plane::job::Jobs;
use coffer_control_plane::share::Shares;
use coffer_control_plane::targets::Targets;
use coffer_control_plane::{Audit, BucketSettings, Iam, RedirectProvider};
use coffer_mgmt_api::{
    BackupBuckets, BackupJob, BackupState, Backups, CreateBackup, ListBackupBuckets, ListBackups,
    ListMetrics, Metrics, Overview, Place, RestoreBucket, ServerDefaults, SetBackupRemote,
    Settings, Speed, Trace, TraceRequests, VerifyBackups,
};
use coffer_package_registries::Registries;
use coffer_transfer::{Deliveries, Imports};
use coffer_types::Clock;
use futures::future::BoxFuture;

use crate::cluster::ClusterService;
use crate::objects::BrowserState;

/// What only the process knows. The server implements it.
pub trait Process: Send + Sync + 'static {
    /// The figures and alerts of this node alone.
    fn local_overview(&self) -> Overview;

    /// S3 requests over time.
    fn metrics(
        &self,
        allowed: &Authorized<action::ListMetrics, Server>,
        list: &ListMetrics,
    ) -> Metrics;

    /// This node's requests for a watcher; `None` if there are too many watchers.
    fn trace(
        &self,
        allowed: &Authorized<action::TraceRequests, Server>,
        request: &TraceRequests,
    ) -> Option<Trace>;

    /// Measures this node's drives, and then runs `links`; `None` while another test runs.
    fn speed_test<'a>(
        &'a self,
        allowed: &Authorized<action::RunDiagnostics, Server>,
        links: Option<BoxFuture<'a, Vec<Speed>>>,
    ) -> BoxFuture<'a, Option<Vec<Speed>>>;

    /// The settings in effect.
    fn settings(&self, allowed: &Authorized<action::ListSettings, Server>) -> Settings;

    /// The settings that affect every bucket.
    fn server_defaults(&self) -> ServerDefaults {
        ServerDefaults::default()
    }

    /// Whether the store is in a temporary directory that is deleted at exit.
    fn is_ephemeral(&self) -> bool {
        false
    }
}

/// What the API works with.
pub struct Api {
    /// Buckets and their contents.
    pub store: Store,
    /// Background jobs on objects.
    pub jobs: Jobs,
    /// Other servers.
    pub targets: Targets,
    /// The storage classes whose data is on them.
    pub tiers: coffer_control_plane::tiers::Tiers,
    /// Imports from them.
    pub imports: Imports,
    /// Notifications and replication.
    pub deliveries: Deliveries,
    /// The pair of a primary and its standby.
    pub sites: coffer_transfer::SiteService,
    /// The list of alerts.
    pub alerts: Arc<AlertService>,
    /// Prepared downloads, and limits on concurrent work.
    pub browser: BrowserState,
    /// Accounts and access keys.
    pub access: Arc<Access>,
    /// Users and sessions.
    pub iam: Iam,
    /// Creates buckets, and changes the settings that the engine does not enforce.
    pub bucket_settings: BucketSettings,
    /// The providers of the sign-in page.
    pub sign_in_providers: Vec<Arc<dyn RedirectProvider>>,
    /// Share links.
    pub shares: Shares,
    /// Who did what.
    pub audit: Arc<Audit>,
    /// Says when a request was received.
    pub clock: Arc<dyn Clock>,
    /// The process as a whole.
    pub process: Arc<dyn Process>,
    /// `None` in a store without peers.
    pub cluster: Option<Arc<dyn ClusterService>>,
    /// Makes and reads backups.
    pub backups: Arc<dyn BackupService>,
    /// Repositories and their packages.
    pub registries: Registries,
    /// Where this is, for people who connect to it.
    pub place: Place,
    /// The URL of the management port, where the console is.
    pub console: String,
}

impl Api {
    /// The figures and alerts of all nodes. This also renews what metrics and notifications show.
    pub(crate) async fn overview(&self) -> Overview {
        let mut overview = self.process.local_overview();
        let missing_nodes = match &self.cluster {
            Some(cluster) => cluster.add_to_overview(&mut overview).await,
            None => Vec::new(),
        };
        self.alerts.finish(&mut overview, self.node_address().as_deref(), missing_nodes);
        overview
    }

    /// Where other nodes reach this one, in a cluster.
    pub(crate) fn node_address(&self) -> Option<String> {
        self.cluster.as_ref()?.address()
    }
}

/// Why nothing was done about backups: a sentence that says what to do.
#[derive(Debug, thiserror::Error)]
pub enum BackupRequestError {
    /// This field of the request is wrong.
    #[error("{1}")]
    InvalidField(&'static str, String),
    /// Another job runs, or the target or the store cannot be used.
    #[error("{0}")]
    Unavailable(String),
    /// The caller may not use the target.
    #[error(transparent)]
    Denied(#[from] coffer_access::ActionDenied),
}

type BackupFuture<'a, T> = BoxFuture<'a, Result<T, BackupRequestError>>;

/// Backups need files, sockets and threads, which only the process has. There is a method for each
/// endpoint.
#[allow(missing_docs)] // the requests are documented
pub trait BackupService: Send + Sync + 'static {
    fn state(&self, allowed: &Authorized<action::ListBackups, Server>) -> BackupState;
    fn list(
        &self,
        allowed: Authorized<action::ListBackups, Server>,
        list: ListBackups,
    ) -> BackupFuture<'_, Backups>;
    fn list_buckets(
        &self,
        allowed: Authorized<action::RestoreBucket, Server>,
        list: ListBackupBuckets,
    ) -> BackupFuture<'_, BackupBuckets>;
    fn create(
        &self,
        allowed: Authorized<action::CreateBackup, Server>,
        create: CreateBackup,
    ) -> Result<BackupJob, BackupRequestError>;
    fn verify(
        &self,
        allowed: Authorized<action::VerifyBackups, Server>,
        verify: VerifyBackups,
    ) -> Result<BackupJob, BackupRequestError>;
    fn restore(
        &self,
        allowed: Authorized<action::RestoreBucket, Server>,
        restore: RestoreBucket,
    ) -> Result<BackupJob, BackupRequestError>;
    fn resume(&self, allowed: Authorized<action::RestoreBucket, Server>) -> BackupFuture<'_, ()>;
    fn cancel(&self, allowed: Authorized<action::CancelBackupJob, Server>) -> BoxFuture<'_, ()>;
    fn set_remote(
        &self,
        allowed: Authorized<action::SetBackupRemote, Server>,
        set: SetBackupRemote,
    ) -> BackupFuture<'_, ()>;
}

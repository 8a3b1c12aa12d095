//! What the handlers work with.

use std::sync::Arc;

use coffer_access::{
    Access, Audit, Authorized, Denied, People, Principal, Server, Store, Visit, action,
};
use coffer_mgmt_api::{
    BackupJob, BackupState, Backups, ChangeRepository, CreateBackup, CreateRepository,
    DeletePackage, DeleteRepository, Endpoint, GetPackage, ListBackups, ListMetrics, ListPackages,
    ListRepositories, Metrics, Overview, Place, PurgeRepository, ReindexRepository, RestoreBucket,
    RestorePackage, SetBackupRemote, Settings, VerifyBackups, VerifyRepository, YankPackage,
};
use coffer_types::Clock;
use futures::future::BoxFuture;
use hyper::StatusCode;

/// What only the process knows. The server implements it.
pub trait Process: Send + Sync + 'static {
    /// The state in figures; the handler adds `NotEncrypted` and `KeysUnused`.
    fn overview(&self, allowed: &Authorized<action::GetOverview, Server>) -> Overview;

    /// S3 requests over time.
    fn metrics(
        &self,
        allowed: &Authorized<action::ListMetrics, Server>,
        list: &ListMetrics,
    ) -> Metrics;

    /// The settings in effect.
    fn settings(&self, allowed: &Authorized<action::ListSettings, Server>) -> Settings;
}

/// What the API works with.
pub struct Api {
    /// Buckets and their contents.
    pub store: Store,
    /// Accounts and access keys.
    pub access: Arc<Access>,
    /// Users and sessions.
    pub people: People,
    /// Who did what.
    pub audit: Arc<Audit>,
    /// Says when a request was received.
    pub clock: Arc<dyn Clock>,
    /// The process as a whole.
    pub process: Arc<dyn Process>,
    /// Makes and reads backups.
    pub backups: Arc<dyn BackupDesk>,
    /// Repositories and their packages.
    pub packages: Arc<dyn PackageDesk>,
    /// Where this is, for people who connect to it.
    pub place: Place,
    /// The URL of the management port, where the console is.
    pub console: String,
}

/// Why nothing was done about backups: a sentence that says what to do.
#[derive(Debug, thiserror::Error)]
pub enum BackupRefusal {
    /// This field of the request is wrong.
    #[error("{1}")]
    Field(&'static str, String),
    /// Another job runs, or the target or the store cannot be used.
    #[error("{0}")]
    NotNow(String),
}

type Later<'a, T> = BoxFuture<'a, Result<T, BackupRefusal>>;

/// Backups need files, sockets and threads, which only the process has. There is a method for each
/// endpoint.
#[allow(missing_docs)] // the requests are documented
pub trait BackupDesk: Send + Sync + 'static {
    fn state(&self, allowed: &Authorized<action::ListBackups, Server>) -> BackupState;
    fn list(
        &self,
        allowed: Authorized<action::ListBackups, Server>,
        list: ListBackups,
    ) -> Later<'_, Backups>;
    fn create(
        &self,
        allowed: Authorized<action::CreateBackup, Server>,
        create: CreateBackup,
    ) -> Result<BackupJob, BackupRefusal>;
    fn verify(
        &self,
        allowed: Authorized<action::VerifyBackups, Server>,
        verify: VerifyBackups,
    ) -> Result<BackupJob, BackupRefusal>;
    fn restore(
        &self,
        allowed: Authorized<action::RestoreBucket, Server>,
        restore: RestoreBucket,
    ) -> Result<BackupJob, BackupRefusal>;
    fn cancel(&self, allowed: Authorized<action::CancelBackupJob, Server>) -> BoxFuture<'_, ()>;
    fn set_remote(
        &self,
        allowed: Authorized<action::SetBackupRemote, Server>,
        set: SetBackupRemote,
    ) -> Later<'_, ()>;
}

/// A request about packages that is not authorized yet.
pub struct PackageCall<E: Endpoint> {
    /// Who sent it.
    pub principal: Principal,
    /// Where it comes from.
    pub visit: Visit,
    /// What the placeholder in its path stands for.
    pub at: E::At,
    /// Its fields.
    pub what: E,
}

/// Why it was not carried out.
#[derive(Debug)]
pub struct PackageRefusal {
    /// The status of the answer.
    pub status: StatusCode,
    /// The kind of the problem.
    pub kind: &'static str,
    /// What is wrong, and what to do.
    pub detail: String,
    /// Why it was denied, if it was.
    pub denied: Option<Denied>,
    /// For the log.
    pub cause: Option<axum::BoxError>,
}

/// Carries out the requests of one endpoint.
pub trait Serves<E: Endpoint> {
    /// Decides, and does.
    fn serve(&self, call: PackageCall<E>) -> BoxFuture<'_, Result<E::Answer, PackageRefusal>>;
}

/// What the API asks of the registries. The server implements it.
pub trait PackageDesk:
    Serves<ListRepositories>
    + Serves<CreateRepository>
    + Serves<ChangeRepository>
    + Serves<DeleteRepository>
    + Serves<VerifyRepository>
    + Serves<ReindexRepository>
    + Serves<PurgeRepository>
    + Serves<ListPackages>
    + Serves<GetPackage>
    + Serves<YankPackage>
    + Serves<DeletePackage>
    + Serves<RestorePackage>
    + Send
    + Sync
    + 'static
{
}

//! What the handlers work with.

use std::sync::Arc;

use coffer_access::{Access, Audit, Authorized, People, Server, Store, action};
use coffer_mgmt_api::{ListMetrics, Metrics, Overview, Place, Settings};
use coffer_types::Clock;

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
    /// Where this is, for people who connect to it.
    pub place: Place,
    /// The URL of the management port, where the console is.
    pub console: String,
}

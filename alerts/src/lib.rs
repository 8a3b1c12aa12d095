//! The one list of alerts that every page, command, metric and notification shows.
//!
//! ```text
//! health, features ─► local ─► merge: the lists of all nodes ─► finish: silences, order
//!                                                                  ├─► overview, API, metrics
//!                                                                  └─► Notifier ─► webhook, mail
//! ```
//!
//! An alert is derived from the present state each time the list is made, so it ends by itself.
//! A feature raises one in `sources`, and needs no code anywhere else.

pub mod jobs;
mod ledger;
mod merge;
mod message;
mod notifier;
mod onsets;
mod recipient;
mod settings;
mod silences;
mod sources;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_access::Access;
use coffer_connectors::mail::Mailer;
use coffer_control_plane::Iam;
use coffer_control_plane::alerts::AlertRecords;
use coffer_control_plane::reports::Reports;
use coffer_control_plane::targets::TargetError;
use coffer_mgmt_api::{Alert, AlertSettings, BackgroundJob, DeliveryStatus, Overview};
use coffer_package_registries::Registries;
use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::ports::World;
use coffer_transfer::{Deliveries, TargetHealth};
use coffer_types::Timestamp;

pub use self::merge::{NodeAlerts, merge};
pub use self::notifier::{DELIVERY_JOB, LIST_JOB, Notifier};
use self::onsets::Onsets;
use self::recipient::{Outage, Recipient};
use self::sources::AccessAlerts;

/// Why a change of settings or silences was rejected.
#[derive(Debug, thiserror::Error)]
pub enum AlertError {
    /// A field of the request is wrong.
    #[error("{message}")]
    Invalid {
        /// Its name in JSON.
        field: &'static str,
        /// What is wrong.
        message: String,
    },
    /// Nothing is silenced under this name.
    #[error("{0} is not silenced: see `coffer alert list`")]
    NotSilenced(String),
    /// An alert has no silence of its own, but its kind has one.
    #[error("{alert} is silenced with its whole kind: run `coffer alert unsilence {kind}`")]
    KindSilenced {
        /// Its ID.
        alert: String,
        /// Its kind.
        kind: String,
    },
    /// The target cannot be read.
    #[error(transparent)]
    Target(#[from] TargetError),
    /// The store failed, or another change came first.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

impl AlertError {
    fn invalid(field: &'static str, message: impl Into<String>) -> Self {
        Self::Invalid { field, message: message.into() }
    }
}

/// What alerts are derived from, and sent through.
pub struct Services {
    /// For background jobs and leadership.
    pub engine: Engine,
    /// For stored policies.
    pub access: Arc<Access>,
    /// For unused keys.
    pub iam: Iam,
    /// For the standby site.
    pub sites: coffer_transfer::SiteService,
    /// For notifications and replication.
    pub deliveries: Deliveries,
    /// For the tests and uses of targets.
    pub targets: TargetHealth,
    /// For access logs and inventories.
    pub reports: Reports,
    /// For upstreams.
    pub registries: Registries,
    /// Returns the alerts about this node's configuration.
    pub configuration: Box<dyn Fn() -> Vec<Alert> + Send + Sync>,
    /// `None` without a relay.
    pub mailer: Option<Arc<Mailer>>,
    /// The URL of this node's console, for links in messages.
    pub console: String,
    /// Clocks and timers.
    pub world: World,
}

/// The list as it was last made on this node.
#[derive(Clone, Debug, Default)]
pub struct Latest {
    /// The alerts of all nodes.
    pub alerts: Vec<Alert>,
    /// The addresses of the nodes whose alerts are not among them.
    pub missing_nodes: Vec<String>,
    /// The address of this node, in a cluster.
    pub this_node: Option<String>,
    /// When it was made.
    pub time: Timestamp,
}

/// The alerts of a store.
pub struct AlertService {
    services: Services,
    records: AlertRecords,
    local_onsets: Mutex<Onsets>,
    cluster_onsets: Mutex<Onsets>,
    access_alerts: Mutex<AccessAlerts>,
    /// The recipients that the last attempt did not reach.
    outages: Mutex<BTreeMap<Recipient, Outage>>,
    latest: Mutex<Option<Latest>>,
    destinations: Mutex<Option<Arc<[DeliveryStatus]>>>,
}

impl AlertService {
    /// The alerts about this node's configuration.
    pub fn configuration(&self) -> Vec<Alert> {
        (self.services.configuration)()
    }

    /// Sends nothing by itself; a [`Notifier`] does.
    pub fn new(services: Services) -> Self {
        Self {
            records: AlertRecords::new(&services.engine, Arc::clone(&services.access)),
            services,
            local_onsets: Mutex::default(),
            cluster_onsets: Mutex::default(),
            access_alerts: Mutex::default(),
            outages: Mutex::default(),
            latest: Mutex::default(),
            destinations: Mutex::default(),
        }
    }

    /// The alerts of this node: those of its health, which the process knows, and of all features.
    pub fn local(&self, mut alerts: Vec<Alert>, settings: &AlertSettings) -> Vec<Alert> {
        alerts.extend(self.of_features(settings));
        lock(&self.local_onsets).date(&mut alerts, self.now());
        alerts
    }

    /// Completes the alerts of an overview that has those of all nodes, except `missing_nodes`.
    pub fn finish(
        &self,
        overview: &mut Overview,
        this_node: Option<&str>,
        missing_nodes: Vec<String>,
    ) {
        let (alerts, time) = (&mut overview.alerts, self.now());
        lock(&self.cluster_onsets).date(alerts, time);
        let (silences, sent) = (self.silences().unwrap_or_default(), self.sent_onsets());
        for alert in alerts.iter_mut() {
            alert.silenced_until = silences::end_for(&silences, alert);
            // What was sent remembers its start across restarts and elections.
            alert.since = alert.since.into_iter().chain(sent.get(&alert.id).copied()).min();
        }
        sort(alerts);
        *lock(&self.latest) = Some(Latest {
            alerts: alerts.clone(),
            missing_nodes,
            this_node: this_node.map(str::to_owned),
            time,
        });
    }

    /// Adds an alert that concerns only the caller to a finished overview.
    pub fn add_for_caller(&self, overview: &mut Overview, alert: Alert) {
        let silenced_until = silences::end_for(&self.silences().unwrap_or_default(), &alert);
        overview.alerts.push(Alert { since: Some(overview.began), silenced_until, ..alert });
        sort(&mut overview.alerts);
    }

    /// The background jobs of this node.
    pub fn background_jobs(&self) -> Vec<BackgroundJob> {
        jobs::shown(&self.services.engine)
    }

    /// The result of the last [`Self::finish`].
    pub fn latest(&self) -> Option<Latest> {
        lock(&self.latest).clone()
    }

    /// The destinations of all buckets as the last [`Self::local`] saw them, since reading them
    /// takes long with many rules. `None` if the metadata cannot be read.
    pub fn destinations(&self) -> Option<Arc<[DeliveryStatus]>> {
        let known = lock(&self.destinations).clone();
        known.or_else(|| self.read_destinations())
    }

    fn read_destinations(&self) -> Option<Arc<[DeliveryStatus]>> {
        let all = self.services.deliveries.all().ok().map(Arc::from);
        lock(&self.destinations).clone_from(&all);
        all
    }

    fn now(&self) -> Timestamp {
        self.services.world.clock.wall()
    }
}

/// The most urgent first, in an order that is the same on every node.
fn sort(alerts: &mut [Alert]) {
    alerts.sort_by_cached_key(|it| (Reverse(it.severity), it.known_kind(), it.id.clone()));
}

/// What these locks protect is rebuilt from the present state, so a panic cannot corrupt it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

//! The background jobs of a cluster member.
//!
//! | Job | Runs on | Does |
//! |---|---|---|
//! | [`gc`] | the leader | commits `Collected` for garbage that no node reads any more |
//! | [`rebalancer`] | the leader | counts, heals, drains and balances shards |
//! | [`monitor`] | the leader | polls the nodes, and sends them the last count |
//! | [`server`] | each node | responds to these three |
//! | [`release`] | each node | releases its shards of collected extents |
//! | [`orphans`] | each drive | proposes shards without a row for collection |
//! | [`local`] | each node | looks after its own drives and their roster |
//!
//! Shards of committed extents are deleted in two places only: [`release`] acts on a committed
//! command, and [`fence`] on a request of the current rebalancer. Both check this node's rows first.

mod client;
mod epochs;
mod fence;
pub(crate) mod fuzzing;
mod gc;
mod local;
mod monitor;
pub(super) mod orphans;
pub(crate) mod parity;
mod protocol;
mod rebalancer;
mod release;
pub(crate) mod safety;
mod server;
pub(crate) mod space;
pub(crate) mod throttle;
mod tolerance;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{Either, join, select};

use self::monitor::Monitor;
use self::protocol::GroupPosition;
use self::server::Server;
use super::{STALL_AFTER_WHOLE_INDEX, packer, packer_spec, rebalancer_spec};
use crate::jobs::JobSpec;
use crate::peers::ClusterView;
use crate::remote::ClusterDrives;
use crate::store::Store;

/// A store that is part of a cluster. Cheap to clone.
#[derive(Clone)]
pub(super) struct MemberStore {
    store: Store,
    cluster: Arc<ClusterView>,
    drives: Arc<ClusterDrives>,
}

impl MemberStore {
    /// `None` without peers.
    pub(super) fn of(store: &Store) -> Option<Self> {
        let cluster = Arc::clone(store.cluster()?);
        let drives = store.extents().cluster().expect("a member attaches its drives first");
        Some(Self { store: store.clone(), cluster, drives: Arc::clone(drives) })
    }

    fn now(&self) -> Duration {
        self.store.world().clock.monotonic()
    }

    /// The result of `work`, unless that takes longer than `timeout`.
    async fn within<T>(&self, timeout: Duration, work: impl Future<Output = T>) -> Option<T> {
        match select(pin!(work), pin!(self.store.sleep(timeout))).await {
            Either::Left((result, _)) => Some(result),
            Either::Right(_) => None,
        }
    }

    /// Waits until new views of a group show the command at this position.
    async fn until_visible(&self, position: GroupPosition) {
        loop {
            // Read first, so that an entry that is applied in between ends the wait.
            let applied = self.cluster.applied().index;
            if self.store.view(position.group).position().index >= position.index {
                return;
            }
            self.cluster.until_applied(applied + 1).await;
        }
    }
}

/// How many extents one command of these jobs may name.
fn extents_per_command(store: &Store) -> usize {
    // The longest entry is a move between two layouts of 16 shards.
    const ENTRY_MAX: usize = 256;
    (store.limits().ordered_command_max() / ENTRY_MAX).max(1)
}

/// Starts all jobs but the orphan search, which starts with each drive.
pub(super) fn start(member: &MemberStore) {
    let store = &member.store;
    let server = Server::new(member);
    let own = Arc::clone(&server);
    let listener = JobSpec::every_node("maintenance-listener").event_driven();
    store.spawn_job(listener, move |_| Arc::clone(&own).listen());
    // It changes which drives the node relies on.
    let roster = JobSpec::every_node("drive-membership").blocking().stops_server_on_panic();
    let own = member.clone();
    store.spawn_job(roster.stalls_after(STALL_AFTER_WHOLE_INDEX), move |_| local::run(own.clone()));
    if store.drives().set().is_read_only() {
        return;
    }
    let own = member.clone();
    let release = JobSpec::every_node("shard-release").event_driven();
    store.spawn_job(release, move |_| release::run(own.clone()));
    let own = Arc::clone(&server);
    store.spawn_job(JobSpec::leader("garbage-collection"), move |_| gc::run(Arc::clone(&own)));
    store.spawn_job(packer_spec(), |store| packer::run(store, true));
    store.spawn_job(rebalancer_spec(), move |_| rebalance(Arc::clone(&server)));
}

async fn rebalance(server: Arc<Server>) {
    let monitor = Monitor::of_current_term();
    join(monitor.run(&server), rebalancer::run(&server, &monitor)).await;
}

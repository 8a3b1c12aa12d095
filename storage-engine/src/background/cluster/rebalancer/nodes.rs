//! The drives of all nodes during one pass, reached through their fences.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId, NodeId};
use futures::future::join_all;

use super::PassError;
use crate::background::cluster::client::Client;
use crate::background::cluster::monitor::Monitor;
use crate::background::cluster::protocol::{
    DriveRequest, FencedRequest, GroupPosition, ListedShard, Operation, Request, Response,
};
use crate::background::cluster::server::Server;
use crate::background::mover::plan::{Balance, Shards};
use crate::extents::Extent;
use crate::format::roster::Slot;
use crate::model::topology::Topology;
use crate::remote::DriveView;
use crate::store::maintenance::NodeRevision;

/// How long a node that is up may take for a request.
const TIMEOUT: Duration = Duration::from_mins(1);

/// The fields describe the beginning of the pass, except for `responding`.
pub(super) struct Nodes<'a> {
    server: &'a Server,
    monitor: &'a Monitor,
    client: &'a Client,
    pub(super) topology: Arc<Topology>,
    pub(super) view: Arc<DriveView>,
    pub(super) revisions: BTreeMap<NodeId, NodeRevision>,
    /// A drive that fails to list its shards is not asked again in this pass.
    pub(super) responding: BTreeSet<Slot>,
    /// False in a pass that sees only some of the extents.
    pub(super) may_balance: bool,
}

impl<'a> Nodes<'a> {
    pub(super) fn new(server: &'a Server, monitor: &'a Monitor, client: &'a Client) -> Self {
        let revisions = monitor.revisions();
        let view = server.member.drives.view();
        let topology = Arc::clone(&view.topology);
        let responding = view
            .drives
            .iter()
            .filter(|(_, drive)| drive.is_serving && revisions.contains_key(&drive.node))
            .map(|(slot, _)| *slot)
            .collect();
        Self { server, monitor, client, topology, view, revisions, responding, may_balance: true }
    }

    /// Fails if plans for the drives of this pass may have become poor choices.
    pub(super) fn check_unchanged(&self) -> Result<(), PassError> {
        let member = &self.server.member;
        let is_unchanged = member.drives.view().stamp == self.view.stamp
            && self.monitor.revisions().keys().eq(self.revisions.keys());
        if is_unchanged { Ok(()) } else { Err(PassError::Interrupted) }
    }

    /// Whether every drive responds, and stays.
    pub(super) fn are_all_targets(&self) -> bool {
        let mut drives = self.view.drives.iter();
        drives.all(|(slot, drive)| self.responding.contains(slot) && !drive.is_draining)
    }

    /// Nothing, unless all drives are there and one has much less than its share.
    pub(super) fn balance(&self) -> Balance {
        if !self.may_balance || !self.are_all_targets() {
            return Balance::default();
        }
        let view = self.server.member.drives.view();
        let sizes =
            view.drives.iter().map(|(slot, drive)| (*slot, drive.live_bytes, drive.free_bytes));
        let is_full = self.server.member.store.extents().targets().is_ok_and(|it| it.is_full());
        let balance = if is_full { Balance::of_full } else { Balance::of };
        balance(&sizes.collect::<Vec<_>>(), self.server.member.store.limits().segment_len)
    }

    /// Asks all drives what they hold of some extents of one group.
    pub(super) async fn list(&mut self, extents: &[Extent]) -> Result<Listing, PassError> {
        self.check_unchanged()?;
        let mut listing = Listing::default();
        let Some(first) = extents.first() else { return Ok(listing) };
        let ids: Vec<_> = extents.iter().map(|extent| extent.id).collect();
        let lists = self.responding.iter().map(|slot| (*slot, ids.clone())).collect();
        let responses = self.send(first.group, lists, Operation::List).await;
        self.responding.retain(|slot| responses.contains_key(slot));
        for (slot, shards) in responses {
            for ListedShard { id, whole_len } in shards {
                listing.0.entry(id.extent).or_default().insert((slot, id.shard), whole_len);
            }
        }
        Ok(listing)
    }

    /// Has some drives execute an operation, with one request for each node. Returns the responses
    /// of those that have done it.
    pub(super) async fn send<T>(
        &self,
        group: GroupId,
        arguments: BTreeMap<Slot, T>,
        operation: fn(T) -> Operation,
    ) -> BTreeMap<Slot, Vec<ListedShard>> {
        let mut requests = BTreeMap::<NodeId, Vec<_>>::new();
        for (slot, argument) in arguments {
            if self.responding.contains(&slot) {
                let request = DriveRequest { slot, operation: operation(argument) };
                requests.entry(self.view.drives[&slot].node).or_default().push(request);
            }
        }
        let token = self.server.fence.issue(self.monitor.term);
        let index = self.server.member.store.view(group).position().index;
        let position = GroupPosition { group, index };
        let applied = self.server.member.cluster.applied().index;
        let mut calls = Vec::new();
        for (node, drives) in requests {
            let start = self.revisions[&node].start;
            let request =
                Request::Fenced(FencedRequest { token, start, applied, position, drives });
            calls.push(self.client.call(node, request, TIMEOUT));
        }
        let mut done = BTreeMap::new();
        for response in join_all(calls).await {
            if let Some(Response::Drives(drives)) = response {
                done.extend(drives.into_iter().map(|drive| (drive.slot, drive.shards)));
            }
        }
        done
    }
}

/// By drive and shard number: the length of the shard, if it is whole.
type HeldShards = BTreeMap<(Slot, u16), Option<u64>>;

/// What the drives that responded hold of some extents.
#[derive(Default)]
pub(super) struct Listing(BTreeMap<ExtentId, HeldShards>);

impl Listing {
    /// Compares it with the layout of an extent.
    pub(super) fn shards(&self, extent: &Extent) -> Shards {
        let mut held = self.0.get(&extent.id).cloned().unwrap_or_default();
        let is_whole = |shard: &_| held.remove(shard).flatten() == Some(extent.shard_len());
        let whole: Vec<_> = extent.layout.shards().filter(is_whole).collect();
        let spare = whole.len().checked_sub(extent.layout.geometry.data.into());
        Shards { whole, strays: held.into_keys().collect(), spare }
    }
}

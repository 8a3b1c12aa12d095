//! What any node can say about the redundancy of the cluster's shards.
//!
//! Only the leader counts. A node trusts that count as long as nothing that it sees itself has
//! changed, and otherwise assumes the worst about each node that it has lost since.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use coffer_types::NodeId;

use super::monitor::POLL_TIMEOUT;
use super::{MemberStore, space};
use crate::background::{damaged, keepers, scrub};
use crate::format::roster::Slot;
use crate::metadata::MetadataError;
use crate::remote::DriveView;
use crate::store::Store;
use crate::store::maintenance::{ClusterCount, NodeRevision, ReceivedSummary, Summary};
use crate::sync::lock;

/// How well the shards of a cluster are protected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShardSafety {
    /// Whether the last count holds for the nodes and drives as they are now.
    pub is_counted: bool,
    /// Whether all drives are in service, and everything has all its shards and copies.
    pub is_full: bool,
    /// How many more nodes may fail before something is unreadable. While a count is due, this is
    /// a cautious estimate.
    pub tolerates: usize,
    /// Whether shards have to move, and no drive has space for them.
    pub lacks_space: bool,
}

/// `None` without peers.
pub(crate) fn read(store: &Store) -> Option<ShardSafety> {
    let member = &MemberStore::of(store)?;
    let is_sound = is_node_sound(member);
    let received = lock(&store.maintenance().summary);
    let Some(received @ ReceivedSummary { summary, .. }) = &*received else {
        return Some(ShardSafety::default());
    };
    let is_counted = still_holds(member, received);
    let tolerates =
        summary.count.tolerates.saturating_sub(nodes_lost_since(member, &summary.count));
    Some(ShardSafety {
        is_counted,
        is_full: is_counted
            && is_sound
            && summary.are_nodes_sound
            && summary.count.redundancy.is_full(),
        // What was written since may be on fewer nodes, and is only sure to survive one.
        tolerates: if is_counted { tolerates } else { tolerates.min(1) },
        lacks_space: summary.count.lacks_space,
    })
}

/// How many objects cannot be read from the drives that serve now; `None` until a count shows it.
pub(crate) fn unreadable_objects(store: &Store) -> Option<u64> {
    let member = &MemberStore::of(store)?;
    let received = lock(&store.maintenance().summary);
    let received = received.as_ref()?;
    let count = &received.summary.count;
    let unreadable = count.redundancy.unreadable;
    let lost = nodes_lost_since(member, count);
    if unreadable.extents > 0 {
        return (lost == 0 && still_holds(member, received)).then_some(unreadable.objects.max(1));
    }
    // A large cluster counts for long, and the usual case of one dead node need not wait for that.
    let is_recent = received.summary.term == member.cluster.leadership().term
        && count.topology_epoch == member.cluster.topology().epoch;
    (is_recent && lost <= count.tolerates.min(1)).then_some(0)
}

/// Whether a current count has found no extent with a shard on this node.
pub(crate) fn holds_no_shards(store: &Store, node: NodeId) -> bool {
    let Some(member) = &MemberStore::of(store) else { return false };
    let topology = member.cluster.topology();
    lock(&store.maintenance().summary).as_ref().is_some_and(|received| {
        still_holds(member, received)
            && topology.slots_of(node).all(|slot| !received.summary.count.named.contains(&slot))
    })
}

/// How many more drives may fail before writes stop, if each takes its whole node with it. Writes
/// need a majority of the voters, and two nodes for their shards. `None` if they have stopped.
pub(crate) fn write_tolerance(view: &DriveView) -> Option<usize> {
    let serving = || view.drives.values().filter(|drive| drive.is_serving);
    let targets: BTreeSet<_> =
        serving().filter(|drive| !drive.is_draining).map(|drive| drive.domain).collect();
    let voting = view.topology.voters().filter(|node| serving().any(|drive| drive.node == *node));
    let majority = view.topology.voters().count() / 2 + 1;
    // Until three nodes vote, the founder keeps all shards.
    let needed = if view.topology.is_formed { 2 } else { 1 };
    let spare = voting.count().checked_sub(majority)?.min(targets.len().checked_sub(needed)?);
    // Full nodes still take deletes, but cannot stand in for a failed node in uploads.
    let with_space = serving().filter(|drive| !drive.is_draining && drive.accepts_shards);
    let with_space: BTreeSet<_> = with_space.map(|drive| drive.domain).collect();
    let can_lose_any =
        view.topology.nodes.keys().all(|node| space::accepts_uploads_without(view, &[*node]));
    Some(if can_lose_any { spare.min(with_space.len().saturating_sub(needed)) } else { 0 })
}

fn still_holds(member: &MemberStore, received: &ReceivedSummary) -> bool {
    let ReceivedSummary { summary, received_at } = received;
    let topology = member.cluster.topology();
    summary.is_current
        && summary.term == member.cluster.leadership().term
        && member.now() < *received_at + 2 * POLL_TIMEOUT
        && summary.count.topology_epoch == topology.epoch
        && summary.count.nodes.get(&member.cluster.node) == Some(&revision(member))
}

/// The number of nodes with a drive that was counted, and does not serve now.
fn nodes_lost_since(member: &MemberStore, count: &ClusterCount) -> usize {
    let view = member.drives.view();
    let is_lost = |slot: &&Slot| match view.drives.get(slot) {
        Some(drive) => !drive.is_serving,
        // A drive that has left after a drain held nothing.
        None => count.named.contains(slot),
    };
    let lost = count.serving.iter().filter(is_lost);
    let nodes = lost.map(|slot| view.topology.drives.get(slot).map(|drive| drive.node));
    nodes.collect::<BTreeSet<_>>().len()
}

/// Keeps the leader's summary, and copies it into the census, from which status reports are made.
pub(super) fn receive(member: &MemberStore, summary: Summary) {
    let store = &member.store;
    if summary.term != member.cluster.leadership().term {
        return;
    }
    let stamp = store.drives().members().stamp();
    let received = ReceivedSummary { summary, received_at: member.now() };
    let is_counted = still_holds(member, &received);
    let count = &received.summary.count;
    let view = member.drives.view();
    let is_leader = store.leader_term().is_some();
    let mut census = store.extents().census();
    census.stamp = is_counted.then_some(stamp);
    census.redundancy = count.redundancy;
    census.named = count.named.iter().filter_map(|slot| view.drives.get(slot)?.local).collect();
    census.lacks_room = count.lacks_space;
    census.needs_rescue = count.needs_rescue;
    census.moving = received.summary.moving;
    // The leader may have recorded another pass since it made this summary.
    if !is_leader {
        census.history.clone_from(&received.summary.history);
    }
    drop(census);
    *lock(&store.maintenance().summary) = Some(received);
}

pub(super) fn revision(member: &MemberStore) -> NodeRevision {
    let store = &member.store;
    let new = u64::from(store.extents().take_count_request());
    NodeRevision {
        start: store.epoch().0,
        drives: member.drives.view().stamp,
        findings: store.maintenance().findings.fetch_add(new, Ordering::SeqCst) + new,
    }
}

/// Whether this node reaches all drives of the cluster, and its own are registered, need no scrub,
/// and hold all copies of its metadata.
pub(super) fn is_node_sound(member: &MemberStore) -> bool {
    let view = member.drives.view();
    let members = member.store.drives().members();
    let roster = &members.roster;
    let is_settled = |slot| {
        roster.is_draining(slot) || (roster.counts(slot) && view.cluster_slot(slot).is_some())
    };
    view.drives.values().all(|drive| drive.is_serving)
        && roster.slots().all(|slot| members.serves(slot) && is_settled(slot))
        && !scrub::is_needed(&member.store)
        && (!roster.is_many()
            || (roster.parity >= members.parity_for(roster) && keepers::have_all(&member.store)))
}

/// Takes back this node's reports of damaged objects once everything can be read. Blocks.
pub(super) fn forget_healed(member: &MemberStore) -> Result<(), MetadataError> {
    let is_counted = read(&member.store).is_some_and(|safety| safety.is_counted);
    if is_counted && unreadable_objects(&member.store) == Some(0) {
        damaged::name_only(&member.store, &BTreeMap::new())?;
    }
    Ok(())
}

//! Watches for what ends a run of a node: its removal, a level that it lacks, peers that are too old,
//! its need for a snapshot, or space on drives that were full at its start.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_storage_engine::engine::membership::SnapshotSink;
use coffer_storage_engine::jobs::Step;
use coffer_storage_engine::ports::network::NetworkError;
use coffer_storage_engine::replica::PREVIOUS_LEVEL;
use coffer_types::{ClusterId, WriterEpoch};

use super::rival::{is_rival, is_successor};
use crate::consensus::Need;
use crate::error::{Exit, StartError};
use crate::membership::catch_up::CatchUp;
use crate::membership::client::{check_versions, members};
use crate::membership::member::Member;
use crate::membership::protocol::{Condition, Introduction, Standing};
use crate::tasks::lock;

const CHECK_EVERY: Duration = Duration::from_millis(250);
const SEARCH_EVERY: Duration = Duration::from_secs(3);
const SPACE_CHECK_EVERY: Duration = Duration::from_secs(10);
/// A node may have shards of writer epochs whose opening it has not applied. A recovery skips far more.
const UNAPPLIED_EPOCHS_MAX: u32 = 1 << 16;

pub(super) async fn run(member: Arc<Member>) {
    let exit = match until_snapshot(&member).await {
        Ok(sink) => {
            member.raft.stop().await;
            if let Err(error) = sink.commit().await {
                tracing::info!(%error, "the snapshot is discarded");
            }
            Exit::Reopen
        }
        Err(error @ StartError::Removed) => {
            if let Err(error) = member.engine.mark_removed().await {
                tracing::warn!(%error, "the removal of this node could not be recorded");
            }
            // A node that learns of it when it returns has failed to start.
            let has_served = member.has_been_ready.load(Ordering::Relaxed);
            if has_served { Exit::Removed } else { Exit::Failed(error.to_string()) }
        }
        Err(error) => Exit::Failed(error.to_string()),
    };
    member.request_exit(exit);
}

/// A node that started with no byte free only reads. It returns unaided once there is space.
pub(super) async fn reopen_with_space(member: Arc<Member>) {
    loop {
        member.sleep(SPACE_CHECK_EVERY).await;
        let step = Step::begin();
        if member.engine.has_regained_space().await {
            tracing::info!("the drives have space again, so this node reopens its store");
            member.raft.stop().await;
            return member.request_exit(Exit::Reopen);
        }
        step.succeed();
    }
}

fn check_membership(member: &Member) -> Result<(), StartError> {
    if member.is_removed() {
        return Err(StartError::Removed);
    }
    StartError::check_level(member.topology().level, member.config.max_level)
}

async fn until_snapshot(member: &Member) -> Result<SnapshotSink, StartError> {
    loop {
        check_membership(member)?;
        if member.topology().level < PREVIOUS_LEVEL {
            // Under an older leader, the level would never rise.
            check_versions(&member.client.survey(member.known_addresses(), None).await)?;
        }
        if member.condition() == Condition::AwaitingSnapshot
            && let Some(sink) = fetch_snapshot(member).await?
        {
            return Ok(sink);
        }
        member.sleep(CHECK_EVERY).await;
    }
}

/// The cluster that must give this node a new raft id, if it needs one.
fn needs_admission(member: &Member) -> Option<ClusterId> {
    let has_lost_log = matches!(member.raft.state().need, Some(Need::NewRaftId { .. }));
    lock(&member.findings).superseded_in.or(has_lost_log.then_some(member.id.cluster))
}

/// Returns `None` if the need passes: another leader may have a longer log.
async fn fetch_snapshot(member: &Member) -> Result<Option<SnapshotSink>, StartError> {
    if let Some(Need::NewRaftId { reason }) = &member.raft.state().need {
        tracing::warn!(
            reason,
            "this node may have lost log; it only serves its shards until the others have given it \
             a new raft id and a snapshot"
        );
    } else {
        tracing::info!("this node cannot catch up from the log, and fetches a snapshot");
    }
    let store = member.engine.store_id();
    let mut catch_up = CatchUp::new(&member.client, &member.config, member.id.node, store);
    catch_up.cluster = Some(member.id.cluster);
    catch_up.raft_id = Some(member.raft_id);
    catch_up.applied = member.replica.applied().index;
    while member.condition() == Condition::AwaitingSnapshot {
        check_membership(member)?;
        if let Some(cluster) = needs_admission(member)
            && (catch_up.raft_id == Some(member.raft_id) || catch_up.cluster != Some(cluster))
        {
            if cluster != member.id.cluster {
                keep_unnamed_shards(member).await?;
            }
            catch_up.cluster = Some(cluster);
            catch_up.raft_id = None;
        }
        if let Some(source) = catch_up.find_source(member.known_addresses()).await?
            && let Some(sink) = catch_up.fetch(source, member.engine.import_snapshot()).await
        {
            return Ok(Some(sink));
        }
    }
    Ok(None)
}

/// The survivor of a recovery may lack rows that this node had, and their shards are all that is left.
async fn keep_unnamed_shards(member: &Member) -> Result<(), StartError> {
    let last = member.topology().next_epoch.0.saturating_add(UNAPPLIED_EPOCHS_MAX);
    Ok(member.engine.keep_orphans(WriterEpoch(last)).await?)
}

/// Greets whoever responds in the place of a member, even while there is a leader. The nodes that a
/// recovery gave up may return together, and would then serve beside the recovered cluster.
pub(super) async fn search_successor(member: Arc<Member>) {
    loop {
        member.sleep(CHECK_EVERY).await;
        let step = Step::begin();
        let addresses = replaced_addresses(&member);
        if addresses.is_empty() {
            step.succeed();
            continue;
        }
        let survey = member.client.survey(addresses, Some(member.id.node)).await;
        // A node that is serving has writes that rejoining would discard. Stopping loses none.
        let has_served = member.has_been_ready.load(Ordering::Relaxed);
        for (address, other) in members(&survey) {
            if other.id.cluster != member.id.cluster
                && (other.standing == Standing::Removed || !has_served)
            {
                learn_from(&member, address, other);
            }
        }
        step.succeed();
        member.sleep(SEARCH_EVERY).await;
    }
}

fn replaced_addresses(member: &Member) -> BTreeSet<String> {
    let nodes: Vec<_> = lock(&member.peers)
        .iter()
        .filter(|(_, peer)| peer.error == Some(NetworkError::WrongNode))
        .map(|(node, _)| *node)
        .collect();
    nodes.into_iter().filter_map(|node| Some(member.peer(node)?.address)).collect()
}

/// While there is no leader, looks for news that pings cannot bring: all nodes have new addresses,
/// `recover` has replaced the cluster, or this node was removed and so were all that it knows.
pub(super) async fn search_peers(member: Arc<Member>) {
    loop {
        member.sleep(SEARCH_EVERY).await;
        let step = Step::begin();
        if member.raft.state().caught_up_at.is_none_or(|at| member.now() >= at + SEARCH_EVERY) {
            let survey = member.client.survey(member.known_addresses(), Some(member.id.node)).await;
            members(&survey).for_each(|(address, other)| learn_from(&member, address, other));
        }
        step.succeed();
    }
}

fn learn_from(member: &Member, address: &str, other: &Introduction) {
    let is_same_cluster = other.id.cluster == member.id.cluster;
    match other.standing {
        _ if !is_same_cluster && (!is_successor(member, other) || is_rival(member, other)) => {}
        // It has not applied the readmission of this node yet.
        Standing::Removed if other.applied < member.replica.applied().index => {}
        Standing::Member { raft_id } if raft_id > member.raft_id => {
            lock(&member.findings).superseded_in = Some(other.id.cluster);
        }
        Standing::Removed if is_same_cluster => lock(&member.findings).is_removed = true,
        // Not recorded on the drives: the operator may yet prefer the old cluster.
        Standing::Removed => {
            let error = StartError::given_up(address, member.id.node, &member.config.advertise);
            member.request_exit(Exit::Failed(error.to_string()));
        }
        _ if is_same_cluster && !member.is_up(other.id.node) => {
            if let Some(peer) = lock(&member.peers).get_mut(&other.id.node) {
                peer.moved_to = Some(other.advertise.clone());
                member.raft.set_address(other.id.node, other.advertise.clone());
            }
        }
        _ => {}
    }
}

//! What a start adds for a member of a cluster.

use std::sync::Arc;
use std::time::Duration;

use coffer_types::GroupId;
use tokio::sync::{Notify, RwLock};

use super::{EngineConfig, Loaded, finish_buckets, refused};
use crate::commit::{DocumentChanges, MemberState};
use crate::drive::layout;
use crate::error::OpenError;
use crate::format::identity::{CLUSTER, ROTATED_KEY};
use crate::jobs::{JobSpec, Step};
use crate::metadata::Command;
use crate::metadata::cluster::{last_entry, topology};
use crate::peers::{ClusterView, ViewSources};
use crate::replica::{
    ClusterLinks, DriveQuorum, LEVEL, PREVIOUS_LEVEL, RaftPosition, Topology, epochs,
};
use crate::store::Store;
use crate::tasks::Tasks;

/// The delay before the leader tries again to remove unfinished buckets.
const RETRY_DELAY: Duration = Duration::from_secs(5);

fn stored_topology(loaded: &Loaded) -> Result<Option<Topology>, OpenError> {
    let Some((_, system)) = loaded.states.views().next() else { return Ok(None) };
    topology(&system).map_err(|error| refused(&error))
}

/// Fails unless the store is what the caller opens it as. A member that served alone would diverge
/// from its cluster.
pub(super) fn check_membership(
    loaded: &Loaded,
    links: Option<&ClusterLinks>,
) -> Result<(), OpenError> {
    let has_peers = links.is_some();
    let max_level = links.map_or(LEVEL, |links| links.max_level);
    let is_marked = loaded.identity.incompatible & CLUSTER != 0;
    match stored_topology(loaded)? {
        None if has_peers => Err(OpenError::NotMember),
        None if !is_marked => Ok(()),
        Some(Topology { level, .. }) if level > max_level => Err(OpenError::Refused(format!(
            "the cluster is at level {level}, and this version supports only level {max_level}; \
             run the same version as the other nodes"
        ))),
        Some(_) if has_peers => Ok(()),
        _ => Err(OpenError::Member),
    }
}

/// Fails if a member's identity was rebuilt from its segments. These lack the ids of the store and
/// the node, so its cluster would not know it.
pub(super) fn check_identity(loaded: &Loaded) -> Result<(), OpenError> {
    let node = &loaded.identity.node;
    let knows_it =
        |topology: Topology| topology.nodes.contains_key(node) || topology.removed.contains(node);
    if stored_topology(loaded)?.is_none_or(knows_it) {
        return Ok(());
    }
    Err(OpenError::Refused(
        "drive.id cannot be rebuilt for a member of a cluster. Restore that file from a copy of this \
         drive. Or, if the other nodes are intact, start this one with empty directories"
            .to_owned(),
    ))
}

/// Adapts a loaded store to its cluster, before its log is opened, and decides whether it may write
/// without some drives. Does nothing without peers. Blocks.
pub(super) fn prepare(
    loaded: &mut Loaded,
    config: &mut EngineConfig,
    links: Option<ClusterLinks>,
    tasks: &Tasks,
) -> Result<Option<Arc<MemberState>>, OpenError> {
    let Some(links) = links else { return Ok(None) };
    let topology = stored_topology(loaded)?.ok_or(OpenError::NotMember)?;
    loaded.limits.fragment_max = topology.fragment_len as usize;
    loaded.limits.check().map_err(|error| refused(&error))?;
    mark_as_member(loaded)?;
    if topology.level < PREVIOUS_LEVEL {
        tracing::info!(
            "upgrading a cluster of an older release, which can no longer open these drives"
        );
    }
    let mut applied = RaftPosition::default();
    for (_, view) in loaded.states.views() {
        let last = last_entry(&view).map_err(|error| refused(&error))?;
        applied = applied.max(last.position);
        loaded.end.time = loaded.end.time.max(Some(last.log_time));
    }
    let present = DriveQuorum::of(&loaded.segments.set().members()).present;
    let degraded = links.degraded.filter(|it| it.drives == present);
    config.protection.accept_degraded = degraded.is_some();
    if degraded.is_some_and(|it| !it.keeps_vote) {
        super::install::note_loss(loaded)?;
    }
    tracing::debug!(?applied, epoch = topology.epoch, "opening as a member");
    let view = ClusterView::new(ViewSources {
        node: loaded.identity.node,
        network: links.network,
        runtime: Arc::clone(&loaded.world.runtime),
        barriers: Box::new(Arc::clone(&links.consensus)),
        topology,
        applied,
        leadership: links.consensus.leadership(),
        liveness: links.liveness,
    });
    Ok(Some(Arc::new(MemberState {
        view: Arc::new(view),
        consensus: links.consensus,
        max_level: links.max_level,
        appended: applied.index.into(),
        stamping_term: 0.into(),
        bucket_creation: RwLock::new(()),
        bucket_interrupted: Notify::new(),
        documents: DocumentChanges::default(),
        tasks: tasks.clone(),
    })))
}

/// Keeps the store from being served alone. Any other node may rotate the store key.
fn mark_as_member(loaded: &mut Loaded) -> Result<(), OpenError> {
    let bits = CLUSTER | ROTATED_KEY;
    let was_set = loaded.identity.has_marks(bits);
    loaded.identity.incompatible |= bits;
    loaded.members.iter().for_each(|member| member.pool.add_marks(bits));
    // Several drives get it with the roster of this start.
    if was_set || loaded.segments.set().is_many() {
        return Ok(());
    }
    let pool = &loaded.members[0].pool;
    layout::keep(&*pool.world().file_system, pool.paths(), &loaded.identity)
        .map_err(|error| refused(&error))
}

/// Starts the jobs for what a store without peers does during its start.
pub(super) fn start_jobs(store: &Store, member: &Arc<MemberState>) {
    // Which epochs this node holds is known only in memory.
    let spec = JobSpec::every_node("writer-epochs").stops_server_on_panic();
    let view = Arc::clone(&member.view);
    store.spawn_job(spec, move |store| epochs::maintain(store, Arc::clone(&view)));
    let view = Arc::clone(&member.view);
    let close = move |store| epochs::close_abandoned(store, Arc::clone(&view));
    store.spawn_job(JobSpec::leader("abandoned-epochs"), close);
    // A new loop in the same term would not know whether a request was interrupted.
    let spec = JobSpec::leader("unfinished-buckets").stops_server_on_panic();
    let member = Arc::clone(member);
    store.spawn_job(spec, move |store| clean_up_buckets(store, Arc::clone(&member)));
}

/// Removes the unfinished buckets of earlier terms, and then those of interrupted requests.
async fn clean_up_buckets(store: Store, member: Arc<MemberState>) {
    let mut was_interrupted = false;
    loop {
        let step = Step::begin();
        if let Err(error) = remove_unfinished_buckets(&store, &member, was_interrupted).await {
            tracing::debug!(%error, "unfinished buckets are left for another attempt");
            step.fail(&error.to_string());
            store.sleep(RETRY_DELAY).await;
            continue;
        }
        step.succeed();
        member.bucket_interrupted.notified().await;
        was_interrupted = true;
        // One attempt serves a whole series of failing requests.
        store.sleep(RETRY_DELAY).await;
    }
}

/// Only the leader creates buckets. So while this one creates none, those without a name are
/// abandoned.
async fn remove_unfinished_buckets(
    store: &Store,
    member: &MemberState,
    was_interrupted: bool,
) -> Result<usize, OpenError> {
    let _exclusive = member.bucket_creation.write().await;
    if was_interrupted {
        // The last command of a cancelled request may still be on its way, and name its bucket.
        // It is applied before this one.
        store.propose(GroupId::SYSTEM, Command::Noop).await.map_err(|error| refused(&error))?;
    }
    finish_buckets(store, false).await
}

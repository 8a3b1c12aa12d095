//! The consensus log's part in the recovery from a lost majority.

use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::consensus_log::{ConsensusLogError, LogWrite};
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::replica::RaftPosition;

use super::restore::{self, Contents, Expected};
use super::task::{committed_entry, members_of};

/// Why the entries could not be applied.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RecoverError {
    #[error("this store is not a member of a cluster")]
    NotMember,
    #[error(transparent)]
    Log(#[from] ConsensusLogError),
    #[error(transparent)]
    Apply(#[from] MetadataError),
}

/// The last entry that this node has, applied or not. The driver must not be running.
pub(crate) async fn last_entry(engine: &Engine) -> Result<RaftPosition, RecoverError> {
    let applied = engine.replica().ok_or(RecoverError::NotMember)?.applied();
    let found = restore::read(&mut engine.consensus_log().await?, applied.index).await?;
    let log = found.contents.map(|contents| contents.log).filter(|log| log.contains(applied));
    let last = log.as_ref().and_then(|log| log.cached_from(applied.index + 1).last());
    Ok(last.map_or(applied, |entry| committed_entry(entry).position))
}

/// Applies all entries that this node has, since any of them may have been acknowledged. Returns the
/// highest term that it has seen. The driver must not be running.
pub(crate) async fn apply_all_entries(engine: &Engine) -> Result<u64, RecoverError> {
    let replica = engine.replica().ok_or(RecoverError::NotMember)?;
    let topology = replica.topology();
    let applied = replica.applied();
    let mut file = engine.consensus_log().await?;
    let found = restore::read(&mut file, applied.index).await?;
    let expected = Expected {
        cluster: topology.cluster,
        raft_id: topology.nodes.get(&replica.node()).ok_or(RecoverError::NotMember)?.raft_id,
        members: &members_of(&topology),
        applied,
        may_have_lost_log: false,
    };
    let Contents { mut state, log } = restore::reconcile(found, &expected);

    // Some of the entries may never be committed. If the recovery is interrupted, the node must not
    // return to the old cluster with them.
    state.retired = Some("`coffer node recover` did not finish".to_owned());
    state.base_term = log.base().term;
    let write = LogWrite {
        state: state.encode(),
        keep_from: log.base().index + 1,
        append_at: log.last() + 1,
        entries: Arc::default(),
    };
    file.write(&write).await?;
    file.rebalance().await?;

    let entries: Vec<_> = log.cached_from(applied.index + 1).map(committed_entry).collect();
    if !entries.is_empty() {
        replica.append(entries).await?.await?;
    }
    Ok(state.term)
}

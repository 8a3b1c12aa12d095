//! The port through which a member gets its commands ordered.

use std::fmt::Debug;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::Applied;
use crate::peers::{Barrier, BarrierSource, Leadership, NoLeader};
use crate::watch;

/// Puts the commands of all nodes into one order.
pub trait Consensus: Send + Sync + Debug + 'static {
    /// Gets a command committed at most once, and returns when this node has applied it.
    ///
    /// With a `term`, the command is accepted only in that term, and the call has no timeout while
    /// the term lasts.
    fn submit(
        &self,
        command: Bytes,
        term: Option<u64>,
    ) -> BoxFuture<'_, Result<Applied, SubmitError>>;

    /// Returns when this node has applied everything that was committed before the call.
    fn barrier(&self) -> BoxFuture<'_, Result<Barrier, NoLeader>>;

    /// The current term and its leader.
    fn leadership(&self) -> watch::Receiver<Leadership>;
}

impl BarrierSource for Arc<dyn Consensus> {
    fn pass(&self) -> BoxFuture<'_, Result<Barrier, NoLeader>> {
        self.barrier()
    }
}

/// Why a command has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The leader did not admit it.
    #[error(transparent)]
    Rejected(#[from] Rejection),
    /// It will never be committed: there was no leader, its term has ended, or a queue was full.
    #[error("the command was not committed")]
    NotCommitted,
    /// It may have been committed, or may still be.
    #[error("it is unknown whether the command was committed")]
    Unknown,
}

/// Why the leader did not admit a command. The order of the variants is part of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Rejection {
    /// It names new extents whose shards may have been collected as orphans.
    #[error("the command's writer epoch is closed")]
    ClosedEpoch,
    /// A node has no space for log, and the command frees none.
    #[error("a node has no space for its log")]
    Full,
    /// Not every node could log and apply it safely.
    #[error("the command is malformed, too large, or not supported by all nodes")]
    Unsupported,
}

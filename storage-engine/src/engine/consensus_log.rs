//! The consensus log of a cluster member.

use std::sync::Arc;

use futures::future::BoxFuture;

use super::Engine;
use crate::consensus_log::{ConsensusLog, ConsensusLogError};

impl Engine {
    /// Opens the log in which this node keeps its vote and the entries that are being ordered.
    pub fn consensus_log(&self) -> BoxFuture<'_, Result<ConsensusLog, ConsensusLogError>> {
        Box::pin(async move {
            let locations = self.store.local().consensus_copies.clone();
            ConsensusLog::open(Arc::clone(self.store.drives().set()), locations).await
        })
    }
}

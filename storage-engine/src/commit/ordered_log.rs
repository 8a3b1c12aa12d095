//! The metadata log of a member: consensus orders a command, and then every node logs it locally.

use std::sync::Arc;

use coffer_types::{GroupId, WriterEpoch};
use futures::future::BoxFuture;

use super::{LocalLog, MemberState};
use crate::format::consensus_entry::ConsensusEntry;
use crate::metadata::consensus::{Rejection, SubmitError};
use crate::metadata::{Applied, Command, MetadataError, MetadataLog};
use crate::model::topology::{PREVIOUS_LEVEL, TopologyChange};
use crate::model::{CommandActor, all_groups};
use crate::peers::{LeaderTerm, WriterEpochs};
use crate::planted::{Planted, PlantedBug};
use crate::ports::SmallShard;

/// The implementation of [`MetadataLog`] in a cluster.
#[derive(Debug)]
pub(crate) struct OrderedLog {
    pub(crate) member: Arc<MemberState>,
    local: Arc<LocalLog>,
    planted: Planted,
}

/// Replaces an epoch whose extents may be left without a row, so that the orphan search finds them.
/// It acts when dropped, because the caller may stop waiting.
struct RotateOnDrop<'a> {
    epochs: &'a WriterEpochs,
    epoch: Option<WriterEpoch>,
}

impl RotateOnDrop<'_> {
    fn disarm(&mut self) {
        self.epoch = None;
    }
}

impl Drop for RotateOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(epoch) = self.epoch {
            self.epochs.rotate_from(epoch);
        }
    }
}

impl OrderedLog {
    pub(crate) fn new(
        member: Arc<MemberState>,
        local: &Arc<LocalLog>,
        planted: Planted,
    ) -> Arc<Self> {
        Arc::new(Self { member, local: Arc::clone(local), planted })
    }

    /// Submits a command, bound to the term of the caller's scope, and waits until it is applied.
    pub(crate) async fn submit(
        &self,
        group: GroupId,
        mut command: Command,
        asker: CommandActor,
        is_urgent: bool,
    ) -> Result<Applied, MetadataError> {
        if all_groups().all(|known| known != group) {
            return Err(MetadataError::NoGroup { group: group.0 });
        }
        let term = LeaderTerm::current().map(|term| term.0);
        if term.is_none() && command.needs_leader() {
            tracing::warn!("rejected a change that only the leader may make");
            return Err(MetadataError::Unavailable);
        }
        let term = term.filter(|_| !self.planted.is(PlantedBug::LockedWriteInLaterTerm));
        let mut epoch = None;
        command.each_new_extent(&mut |new| epoch = epoch.max(Some(new.id.epoch)));
        let mut rotation = RotateOnDrop { epochs: &self.member.view.epochs, epoch };
        // Until the level has risen, an older node may lead, or apply what it cannot read.
        if self.member.view.topology().level < PREVIOUS_LEVEL
            && !matches!(command, Command::ChangeTopology(TopologyChange::RaiseLevel(_)))
        {
            return Err(MetadataError::Unavailable);
        }
        self.local.wait_for_turn(group).await;
        let header = self.local.header(asker);
        let entry =
            ConsensusEntry { group, is_urgent, level: 0, header, command: &command.encode() }
                .encode();
        match self.member.consensus.submit(entry.into(), term).await {
            Ok(applied) => {
                rotation.disarm();
                Ok(applied)
            }
            Err(SubmitError::Rejected(Rejection::Full)) => {
                // The caller releases the shards.
                rotation.disarm();
                Err(MetadataError::DriveFull)
            }
            Err(error) => {
                tracing::debug!(%error, ?term, ?epoch, "a command has no outcome");
                Err(MetadataError::Unavailable)
            }
        }
    }
}

impl MetadataLog for OrderedLog {
    fn propose(
        &self,
        group: GroupId,
        command: Command,
        small: Vec<SmallShard>,
        asker: CommandActor,
    ) -> BoxFuture<'_, Result<Applied, MetadataError>> {
        assert!(small.is_empty(), "a member writes all shards before their command");
        Box::pin(self.submit(group, command, asker, false))
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        self.local.close()
    }
}

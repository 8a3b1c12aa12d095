//! Executes the rebalancer's requests on this node's drives, and rejects late ones.
//!
//! The danger is a release that arrives late, when a newer move has put the same shard on the same
//! drive again. Three rules exclude it:
//!
//! 1. A move names a shard only after its node has listed it as whole, through this fence.
//! 2. Requests run one at a time, and only with a higher token than all before. So an older release
//!    has either run before that list, or never runs.
//! 3. A newer release is decided on rows that show the move, if it ever commits: a rebalancer waits
//!    for the outcome of its command, and a new leader has applied those of earlier terms.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use coffer_types::{ExtentId, GroupId, WriterEpoch};
use futures::future::join_all;

use super::MemberStore;
use super::protocol::{
    DriveRequest, DriveResponse, FencedRequest, FencingToken, ListedShard, Operation, Rejected,
    ShardId, WireFragment,
};
use super::server::WAIT_MAX;
use crate::background::JobError;
use crate::drive::LocalDrive;
use crate::extents::Extent;
use crate::format::roster::Slot;
use crate::planted::PlantedBug;
use crate::ports::{Drive, DriveError, ShardRange};
use crate::store::Store;

#[derive(Default)]
pub(super) struct Fence {
    /// The token of the last request. Locked while that runs.
    last: tokio::sync::Mutex<FencingToken>,
    issued: AtomicU64,
}

impl Fence {
    /// A token for a request of this node's own rebalancer. A node never leads one term in two
    /// starts, so the numbers of a term ascend.
    pub(super) fn issue(&self, term: u64) -> FencingToken {
        FencingToken { term, number: self.issued.fetch_add(1, Ordering::Relaxed) }
    }

    /// The future must be polled to its end, unless the store closes.
    pub(super) async fn execute(
        &self,
        member: &MemberStore,
        request: FencedRequest,
    ) -> Result<Vec<DriveResponse>, Rejected> {
        let FencedRequest { token, start, applied, position, drives } = request;
        if !position.is_valid() {
            return Err(Rejected::Malformed);
        }
        let turn = async {
            member.cluster.until_applied(applied).await;
            member.until_visible(position).await;
            // So that no stray of a closed epoch appears after that epoch was counted.
            member.drives.settle_closed_epochs().await;
            self.last.lock().await
        };
        let mut last = member.within(WAIT_MAX, turn).await.ok_or(Rejected::Busy)?;
        let is_current = token > *last
            && token.term == member.cluster.leadership().term
            && start == member.store.epoch().0;
        if !is_current && !member.store.limits().planted.is(PlantedBug::DeposedMoverObeyed) {
            return Err(Rejected::Outdated);
        }
        *last = token;
        let work = drives.into_iter().map(|request| execute_on(member, position.group, request));
        Ok(join_all(work).await.into_iter().flatten().collect())
    }
}

/// `None` if the drive is not in service here, or has failed to do it.
async fn execute_on(
    member: &MemberStore,
    group: GroupId,
    request: DriveRequest,
) -> Option<DriveResponse> {
    let DriveRequest { slot, operation } = request;
    let view = member.drives.view();
    let local = view.drives.get(&slot)?.local?;
    let drive = member.store.drives().get(local).filter(|drive| drive.fault().is_none())?;
    let fenced = FencedDrive { store: &member.store, drive, slot, group, stamp: view.stamp };
    match fenced.execute(operation).await {
        Ok(shards) => Some(DriveResponse { slot, shards }),
        Err(error) => {
            tracing::debug!(slot, %error, "a drive has failed a request of the rebalancer");
            None
        }
    }
}

/// A drive during a request that has passed the fence.
struct FencedDrive<'a> {
    store: &'a Store,
    drive: Arc<LocalDrive>,
    /// Its cluster slot.
    slot: Slot,
    group: GroupId,
    /// Of the drives that this node reaches.
    stamp: u64,
}

#[derive(Debug, thiserror::Error)]
#[error("the redundancy mark is no longer valid")]
struct StaleMark;

impl FencedDrive<'_> {
    async fn execute(&self, operation: Operation) -> Result<Vec<ListedShard>, JobError> {
        let (index, runtime) = (self.drive.shards(), &self.store.world().runtime);
        match operation {
            Operation::List(extents) => return Ok(self.list(extents).await?),
            Operation::Verify(shards) => self.verify(&shards).await?,
            Operation::Write(fragments) => self.write(fragments).await?,
            Operation::Checkpoint => self.drive.checkpoint().await?,
            Operation::Release(shards) => self.release(&shards).await?,
            Operation::CheckMark(mark) if index.cluster_mark() == Some(mark) => {}
            Operation::CheckMark(_) => return Err(StaleMark.into()),
            Operation::ResetMark(mark) => {
                index.unmark(WriterEpoch(0), runtime).await?;
                index.set_cluster_mark(None, mark)?;
            }
            Operation::AdvanceMark { from, to, drives } => {
                if drives != self.stamp || !index.set_cluster_mark(Some(from), to)? {
                    return Err(StaleMark.into());
                }
                index.checkpoint(runtime).await?;
            }
            Operation::Unmark(epoch) => index.unmark(epoch, runtime).await?,
        }
        Ok(Vec::new())
    }

    async fn list(&self, extents: Vec<ExtentId>) -> Result<Vec<ListedShard>, DriveError> {
        let drive = Arc::clone(&self.drive);
        let listed = self.drive.pool().run("list-shards", move |_| {
            let mut listed = Vec::new();
            for extent in extents {
                let held = drive.shards().held(extent).map_err(|why| drive.index_failed(&why))?;
                listed.extend(held.into_iter().map(|held| ListedShard::new(extent, held)));
            }
            Ok(listed)
        });
        listed.await.unwrap_or(Err(DriveError::Closing))
    }

    async fn verify(&self, shards: &[ShardId]) -> Result<(), JobError> {
        // Any range stands for its whole shard. The drive index records what is found.
        let range =
            |id: &ShardId| ShardRange { extent: id.extent, shard: id.shard, offset: 0, len: 1 };
        self.drive.verify_shards(shards.iter().map(range).collect()).await?;
        Ok(())
    }

    async fn write(&self, fragments: Vec<WireFragment>) -> Result<(), JobError> {
        let shards: BTreeSet<_> = fragments.iter().map(|fragment| fragment.id).collect();
        let fragments = fragments.into_iter().map(|wire| wire.into_fragment(self.group)).collect();
        let written = self.drive.write_together(fragments).await;
        // This node has applied the rows that the leader read, so an extent without one was deleted
        // since. It may be collected already, and then nothing else would release the new shard.
        for id in shards {
            if self.row(id.extent)?.is_none() {
                self.drive.release_shard(id.extent, id.shard).await?;
            }
        }
        Ok(written?)
    }

    async fn release(&self, shards: &[ShardId]) -> Result<(), JobError> {
        let is_planted = self.store.limits().planted.is(PlantedBug::DeposedMoverObeyed);
        for id in shards {
            // An extent without a row is left to gc, which waits for its readers.
            let is_stray = self.row(id.extent)?.is_some_and(|extent| {
                extent.layout.shards().all(|named| named != (self.slot, id.shard))
            });
            if is_stray || is_planted {
                tracing::debug!(slot = self.slot, ?id, "a stray shard is released");
                self.drive.release_shard(id.extent, id.shard).await?;
            }
        }
        Ok(())
    }

    fn row(&self, extent: ExtentId) -> Result<Option<Extent>, JobError> {
        Ok(Extent::get(&self.store.view(self.group), self.group, extent)?)
    }
}

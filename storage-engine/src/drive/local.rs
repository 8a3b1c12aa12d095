//! The local implementation of [`Drive`], with the parts that only a local drive has.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::Arc;

use bytes::Bytes;
use coffer_types::ExtentId;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use tokio::sync::Semaphore;

use super::buffers::Buffers;
use super::bulk::Bulk;
use super::compaction::Compactor;
use super::layout::DrivePaths;
use super::log::LogSegments;
use super::pool::SegmentPool;
use super::read::{PIECE, Reader, THREADS_MAX};
use super::shards::{ShardIndex, ShardIndexError};
use crate::error::chain;
use crate::format::batch::BatchBuilder;
use crate::format::roster::Slot;
use crate::limits::Limits;
use crate::ports::{
    DamagedFragment, Drive, DriveError, DriveStatus, Fault, Flaw, Fragment, HeldShard, LaneNumber,
    ReadError, Receipt, ShardKey, ShardRange, World, WriteClass,
};

/// A drive that is open. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct LocalDrive {
    pub(super) world: World,
    limits: Limits,
    pool: Arc<SegmentPool>,
    shards: Arc<ShardIndex>,
    bulk: Arc<Bulk>,
    log: Arc<LogSegments>,
    reader: Reader,
}

impl LocalDrive {
    /// Starts the writers of an opened drive.
    pub(crate) fn start(
        limits: &Limits,
        pool: &Arc<SegmentPool>,
        shards: &Arc<ShardIndex>,
        log: &Arc<LogSegments>,
        term: u64,
    ) -> Self {
        let world = pool.world();
        Self {
            world: world.clone(),
            limits: limits.clone(),
            pool: Arc::clone(pool),
            shards: Arc::clone(shards),
            bulk: Arc::new(Bulk::start(world, limits, pool, shards, term)),
            log: Arc::clone(log),
            reader: Reader {
                pool: Arc::clone(pool),
                shards: Arc::clone(shards),
                runtime: Arc::clone(&world.runtime),
                streams: Arc::default(),
                threads: Arc::new(Semaphore::new(THREADS_MAX)),
                buffers: Buffers::new(PIECE),
            },
        }
    }

    pub(crate) fn slot(&self) -> Slot {
        self.pool.slot()
    }

    /// Waits for work on the drive. One of several is not waited for after it has failed.
    async fn wait<T>(
        &self,
        work: impl Future<Output = Result<T, DriveError>>,
    ) -> Result<T, DriveError> {
        if !self.pool.is_one_of_many() {
            return work.await;
        }
        let done = self.pool.health().unless_failed(work).await;
        match (done, self.pool.health().failure()) {
            (Some(done), None) => done,
            (_, why) => Err(DriveError::NotNow(why.unwrap_or_default().to_owned())),
        }
    }

    /// What an error of the drive index means: one of several drives fails alone.
    pub(crate) fn index_failed(&self, error: &ShardIndexError) -> DriveError {
        if error.is_full() {
            return DriveError::Full;
        }
        if self.pool.is_one_of_many() && !matches!(error, ShardIndexError::Stopped) {
            self.pool.health().fail(chain(error));
        }
        DriveError::Failed(chain(error))
    }

    /// Why the drive has failed. Whichever job first reads a damaged index fails the drive with its
    /// own error, which would not tell the operator that the drive returns by itself.
    pub(crate) fn failure(&self) -> Option<&str> {
        self.pool.health().failure().map(|why| self.index_rebuild().unwrap_or(why))
    }

    /// What to tell the operator if its index will be rebuilt without a restart.
    pub(crate) fn index_rebuild(&self) -> Option<&'static str> {
        (self.pool.is_one_of_many() && self.shards.index().mirror().is_set_aside())
            .then_some("its drive index is damaged, and will be rebuilt")
    }

    pub(crate) fn paths(&self) -> &DrivePaths {
        self.pool.paths()
    }

    pub(crate) fn pool(&self) -> &Arc<SegmentPool> {
        &self.pool
    }

    pub(crate) fn shards(&self) -> &Arc<ShardIndex> {
        &self.shards
    }

    /// The background job that frees dead space.
    pub(crate) fn compactor(&self) -> Compactor {
        Compactor {
            world: self.world.clone(),
            limits: self.limits.clone(),
            pool: Arc::clone(&self.pool),
            shards: Arc::clone(&self.shards),
            bulk: Arc::clone(&self.bulk),
            log: Arc::clone(&self.log),
            skip: Vec::new(),
        }
    }

    /// Whether its writers run.
    pub(crate) fn is_running(&self) -> bool {
        self.bulk.is_running()
    }

    /// Whether it has no room for fragments, but still some for small objects.
    pub(crate) fn refuses_uploads(&self) -> bool {
        self.bulk.refuses_uploads()
    }

    /// Ends the writers without a last flush. Closing again does nothing.
    pub(crate) async fn close(&self) {
        self.bulk.close().await;
    }

    fn list_damaged(&self, limit: usize) -> Result<Vec<DamagedFragment>, ShardIndexError> {
        let keys = self.shards.damaged(limit)?.into_iter().map(|(key, _)| key);
        keys.map(|key| Ok(DamagedFragment { key, exists: self.shards.get(key)?.is_some() }))
            .collect()
    }

    fn forget(&self, extents: &[ExtentId]) -> Result<(), DriveError> {
        let removed = self.shards.remove_extents(extents);
        removed.map(drop).map_err(|error| self.index_failed(&error))
    }
}

impl Drive for LocalDrive {
    fn slot(&self) -> Slot {
        self.pool.slot()
    }

    fn is_one_of_many(&self) -> bool {
        self.pool.is_one_of_many()
    }

    fn choose_lane(&self) -> LaneNumber {
        self.bulk.choose()
    }

    fn append(
        &self,
        lane: LaneNumber,
        fragment: Fragment,
        is_urgent: bool,
    ) -> BoxFuture<'_, Result<Receipt, DriveError>> {
        Box::pin(self.wait(self.bulk.append(lane, fragment, is_urgent)))
    }

    fn flush(&self, receipts: Vec<Receipt>) -> BoxFuture<'_, Result<(), DriveError>> {
        Box::pin(self.wait(self.bulk.flush(receipts)))
    }

    fn write_together(&self, fragments: Vec<Fragment>) -> BoxFuture<'_, Result<(), DriveError>> {
        Box::pin(async move {
            let mut receipts = Vec::new();
            let mut appended = Ok(());
            let mut fragments = fragments.into_iter().peekable();
            while appended.is_ok()
                && let Some(first) = fragments.next()
            {
                let mut cost = BatchBuilder::cost(first.len());
                let mut batch = vec![first];
                while let Some(next) = fragments.next_if(|next| {
                    cost += BatchBuilder::cost(next.len());
                    cost <= self.limits.copy_batch_max()
                }) {
                    batch.push(next);
                }
                appended = self.wait(self.bulk.append_all(batch)).await.map(|it| receipts.push(it));
            }
            appended.and(self.wait(self.bulk.flush(receipts)).await)
        })
    }

    fn read(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>> {
        Box::pin(self.reader.read(range))
    }

    fn read_unverified(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>> {
        Box::pin(self.reader.read_unverified(range))
    }

    fn stream(&self, ranges: Vec<ShardRange>) -> BoxStream<'static, Result<Bytes, ReadError>> {
        self.reader.stream(ranges).boxed()
    }

    fn held(&self, extent: ExtentId) -> BoxFuture<'_, Result<Vec<HeldShard>, ReadError>> {
        Box::pin(async move { Ok(self.shards.held(extent)?) })
    }

    fn held_or_fail(&self, extent: ExtentId) -> BoxFuture<'_, Result<Vec<HeldShard>, DriveError>> {
        Box::pin(async move { self.shards.held(extent).map_err(|error| self.index_failed(&error)) })
    }

    fn verify_shards(
        &self,
        ranges: Vec<ShardRange>,
    ) -> BoxFuture<'_, Result<BTreeMap<ExtentId, Flaw>, ReadError>> {
        Box::pin(async move {
            let Some(&ShardRange { extent, .. }) = ranges.first() else {
                return Ok(BTreeMap::new());
            };
            let drive = self.clone();
            let flaws = self.pool.run("verify", move |_| drive.verify(ranges)).await;
            flaws
                .ok_or_else(|| ReadError::NotNow { extent, why: "a drive has failed".to_owned() })?
        })
    }

    fn damaged(&self, limit: usize) -> BoxFuture<'_, Result<Vec<DamagedFragment>, DriveError>> {
        Box::pin(async move { self.list_damaged(limit).map_err(|error| self.index_failed(&error)) })
    }

    fn recheck(&self, key: ShardKey) -> BoxFuture<'_, Result<bool, ReadError>> {
        Box::pin(async move { self.is_damaged(key) })
    }

    fn forget_damaged(&self, key: ShardKey) -> BoxFuture<'_, Result<(), DriveError>> {
        Box::pin(async move {
            self.shards.forget_damaged(key).map_err(|error| self.index_failed(&error))
        })
    }

    fn release<'a>(&'a self, extents: &'a [ExtentId]) -> BoxFuture<'a, Result<(), DriveError>> {
        Box::pin(async { self.forget(extents) })
    }

    fn release_shard(&self, extent: ExtentId, shard: u16) -> BoxFuture<'_, Result<(), DriveError>> {
        Box::pin(async move {
            self.shards.remove_shard(extent, shard).map_err(|error| self.index_failed(&error))
        })
    }

    fn checkpoint(&self) -> BoxFuture<'_, Result<(), DriveError>> {
        Box::pin(self.wait(async {
            let done = self.shards.checkpoint(&self.world.runtime).await;
            done.map_err(|error| self.index_failed(&error))
        }))
    }

    /// Drops the unflushed fragments first, so that no later flush makes them visible.
    fn abandon(&self, extents: Vec<ExtentId>) {
        let drive = self.clone();
        let forget = async move {
            drive.bulk.forget(&extents).await;
            if let Err(error) = drive.forget(&extents) {
                // The next start finds them as orphans.
                tracing::warn!(
                    error = chain(&error),
                    "the shards of an interrupted upload could not be removed"
                );
            }
        };
        self.world.runtime.spawn("abandon", Box::pin(forget));
    }

    fn admit(&self, class: WriteClass) -> Result<(), DriveError> {
        self.bulk.admit(class)
    }

    fn accepts_shards(&self) -> bool {
        self.admit(WriteClass::Normal).is_ok() && !self.refuses_uploads()
    }

    fn free_bytes(&self) -> u64 {
        self.pool.room()
    }

    fn live_bytes(&self) -> u64 {
        self.shards.live_bytes()
    }

    fn fault(&self) -> Option<Fault> {
        self.pool.health().fault()
    }

    fn until_failed(&self) -> BoxFuture<'_, ()> {
        Box::pin(async { self.pool.health().unless_failed(pending()).await.unwrap_or(()) })
    }

    fn status(&self) -> DriveStatus {
        DriveStatus {
            failure: self.failure().map(str::to_owned),
            space: self.world.file_system.space(self.pool.paths().root()).ok(),
            live_bytes: self.shards.live_bytes(),
        }
    }
}

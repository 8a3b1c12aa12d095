//! Executes requests on this node's drives, whether they come from this node or from another.
//!
//! Writes run in tasks of their own, so what they append is flushed even if the caller goes away.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use coffer_types::{DriveId, ExtentId};
use tokio::sync::{mpsc, oneshot};

use super::Context;
use super::link::first;
use super::protocol::{Destination, LocatedShard};
use super::report::has_headroom;
use super::writes::{ActiveWrites, WriteGuard};
use crate::drive::LocalDrive;
use crate::planted::PlantedBug;
use crate::ports::{Drive, DriveError, Fault, Fragment, ReadError, ShardRange};
use crate::sync::lock;

/// The most small objects that wait for a drive, and that share a flush.
const SMALL_QUEUE_LEN: usize = 512;
/// The longest read: the largest unit that a geometry can have.
const READ_MAX: u64 = 2 << 20;
/// The longest unverified read: a member of a pack, rounded up for decoding.
const UNVERIFIED_MAX: u64 = 2 * crate::limits::BLOCK_LEN as u64;

pub(super) struct Host {
    pub(super) context: Arc<Context>,
    writes: Arc<ActiveWrites>,
    small_queues: Mutex<BTreeMap<DriveId, mpsc::Sender<SmallWrite>>>,
}

/// Says whether a write has become durable.
pub(super) struct Confirmation(pub(super) oneshot::Receiver<Result<(), DriveError>>);

impl Confirmation {
    pub(super) async fn wait(self) -> Result<(), DriveError> {
        self.0.await.unwrap_or(Err(DriveError::Closing))
    }
}

struct SmallWrite {
    fragment: Fragment,
    caller: SmallCaller,
}

struct SmallCaller {
    done: oneshot::Sender<Result<(), DriveError>>,
    _guard: WriteGuard,
}

impl Host {
    pub(super) fn new(context: &Arc<Context>) -> Arc<Self> {
        Arc::new(Self {
            context: Arc::clone(context),
            writes: Arc::default(),
            small_queues: Mutex::default(),
        })
    }

    pub(super) async fn read(
        &self,
        drive: DriveId,
        range: ShardRange,
        is_verified: bool,
    ) -> Result<Bytes, ReadError> {
        let unavailable =
            |why: &str| ReadError::NotNow { extent: range.extent, why: why.to_owned() };
        let most = if is_verified { READ_MAX } else { UNVERIFIED_MAX };
        if !(1..=most).contains(&range.len) || range.offset > u32::MAX.into() {
            return Err(unavailable("the range is invalid"));
        }
        let drive = self.context.drives.by_id(drive).filter(|drive| is_readable(drive));
        let drive = drive.ok_or_else(|| unavailable("its drive is out of service"))?;
        let read = if is_verified { drive.read(range) } else { drive.read_unverified(range) };
        if drive.fault().is_some() {
            // It may still have the last copy, but its errors say nothing about the bytes.
            return read.await.map_err(|_| unavailable("its drive has failed"));
        }
        let failure = async {
            drive.until_failed().await;
            Err(unavailable("its drive has failed"))
        };
        let sends_zeros = self.context.limits.planted.is(PlantedBug::DamagedBlockSent);
        match first(read, failure).await {
            Err(ReadError::Corrupt { .. }) if sends_zeros => {
                Ok((0..range.len).map(|_| 0).collect())
            }
            result => result,
        }
    }

    pub(super) async fn locate(&self, extent: ExtentId) -> Vec<LocatedShard> {
        let ids = self.context.drives.members().roster.drives.clone();
        let mut found = Vec::new();
        for id in ids {
            let drive = self.context.drives.by_id(id).filter(|drive| is_readable(drive));
            let Some(drive) = drive else { continue };
            for held in drive.held(extent).await.unwrap_or_default() {
                found.extend(held.len.map(|len| LocatedShard {
                    drive: id,
                    shard: held.shard,
                    len,
                }));
            }
        }
        found
    }

    /// Registers a write, unless the writer epoch of its extent is closed.
    pub(super) fn begin_write(
        &self,
        extent: ExtentId,
        interrupt: Option<oneshot::Sender<()>>,
    ) -> Result<WriteGuard, DriveError> {
        // In this order, a write either sees the closing, or `settle_closed_epochs` sees the write.
        let guard = self.writes.begin(extent, interrupt);
        if self.context.cluster.topology().is_closed(extent.epoch) {
            return Err(DriveError::NotNow("the upload's writer epoch is closed".to_owned()));
        }
        Ok(guard)
    }

    /// Fails if the drive may not take this fragment.
    pub(super) fn admit(
        &self,
        drive: &LocalDrive,
        to: Destination,
        fragment: &Fragment,
    ) -> Result<(), DriveError> {
        let limits = &self.context.limits;
        if fragment.len() >= limits.queue_bytes {
            return Err(DriveError::NotNow("a fragment is too large for a node".to_owned()));
        }
        if to.is_urgent || has_headroom(drive, limits) { Ok(()) } else { Err(DriveError::Full) }
    }

    /// Queues a fragment of a small object.
    pub(super) async fn store(
        &self,
        to: Destination,
        fragment: Fragment,
    ) -> Result<Confirmation, DriveError> {
        self.admit(&*self.context.writable(to.drive)?, to, &fragment)?;
        let (done, confirmation) = oneshot::channel();
        let caller = SmallCaller { done, _guard: self.begin_write(fragment.key.extent, None)? };
        let queued = self.small_queue(to.drive).send(SmallWrite { fragment, caller }).await;
        queued.map(|()| Confirmation(confirmation)).map_err(|_| DriveError::Closing)
    }

    fn small_queue(&self, drive: DriveId) -> mpsc::Sender<SmallWrite> {
        let start = || {
            let (sender, queue) = mpsc::channel(SMALL_QUEUE_LEN);
            self.context
                .spawn("small-shards", write_small(Arc::clone(&self.context), drive, queue));
            sender
        };
        lock(&self.small_queues).entry(drive).or_insert_with(start).clone()
    }

    /// Removes what this node has of extents that no command will name.
    pub(super) async fn abandon(&self, extents: &[ExtentId]) -> Result<(), DriveError> {
        let affected: BTreeSet<_> = extents.iter().copied().collect();
        self.writes.end(|extent| affected.contains(&extent)).await;
        for drive in self.context.drives.serving() {
            drive.release(extents).await?;
        }
        Ok(())
    }

    pub(super) async fn settle_closed_epochs(&self) {
        let topology = self.context.cluster.topology();
        self.writes.end(|extent| topology.is_closed(extent.epoch)).await;
    }
}

fn is_readable(drive: &LocalDrive) -> bool {
    !matches!(drive.fault(), Some(Fault::Gone | Fault::Hung))
}

/// Group commit for one drive: the small objects that arrive during a flush share the next one.
async fn write_small(context: Arc<Context>, drive: DriveId, mut queue: mpsc::Receiver<SmallWrite>) {
    let mut waiting = Vec::new();
    while queue.recv_many(&mut waiting, SMALL_QUEUE_LEN).await > 0 {
        let (fragments, callers): (Vec<_>, Vec<_>) =
            waiting.drain(..).map(|write| (write.fragment, write.caller)).unzip();
        let result = match context.writable(drive) {
            Ok(drive) => drive.write_together(fragments).await,
            Err(error) => Err(error),
        };
        for caller in callers {
            // The caller may have stopped waiting.
            let _ = caller.done.send(result.clone());
        }
    }
}

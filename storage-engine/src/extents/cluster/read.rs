//! Reads a run of an extent from the nodes that have its shards, a few stripes ahead of the caller.
//!
//! If the drives that the row names do not suffice, all nodes are asked what they have, because the
//! extent may have moved or may have no row. Bytes count as lost only if every drive of the current
//! row has responded; anything less is a temporary error.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::FutureExt;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::sources::{Fetch, Source, Sources};
use crate::extents::{Extent, Extents, Pieces};
use crate::format::geometry::Geometry;
use crate::limits::BLOCK_LEN;
use crate::metadata::rows::ExtentRun;
use crate::ports::ReadError;
use crate::remote::{ClusterDrives, DriveAddress, first};
use crate::sync::lock;

/// The most stripes that a download reads at once.
const READ_AHEAD: usize = 4;
/// The pauses between the searches of a client's read. They cover the moment in which a node that
/// has just started has not heard from all others yet.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_millis(250), Duration::from_millis(750)];

/// Reads one run.
pub(crate) struct ClusterReader {
    locator: Arc<Locator>,
    /// What has not been requested yet.
    left: ExtentRun,
    steps: VecDeque<Step>,
    ready: VecDeque<Bytes>,
    /// Held for the bytes in `ready`.
    memory: Option<OwnedSemaphorePermit>,
}

/// Part of the run that a task is reading. A future that only the client polls would hold places in
/// shared queues for as long as the client stalls.
struct Step {
    result: oneshot::Receiver<Result<Pieces, ReadError>>,
    memory: Option<OwnedSemaphorePermit>,
}

impl ClusterReader {
    /// Begins with the layout of `known`, or else with that of the row. A read for a client is
    /// retried briefly if nodes are missing.
    pub(crate) fn new(
        extents: &Arc<Extents>,
        cluster: &Arc<ClusterDrives>,
        group: GroupId,
        run: ExtentRun,
        known: Option<&Extent>,
        is_for_client: bool,
    ) -> Self {
        let sources = match known.cloned().or_else(|| extents.row(group, run.extent)) {
            Some(extent) => Sources::of_layout(&extent, &cluster.view()),
            None => Sources::new(Geometry::new(1, 0, 0), 0, Vec::new()),
        };
        let locator = Arc::new(Locator {
            extents: Arc::clone(extents),
            cluster: Arc::clone(cluster),
            group,
            sources: Mutex::new(Arc::new(sources)),
            is_for_client,
        });
        Self { locator, left: run, steps: VecDeque::new(), ready: VecDeque::new(), memory: None }
    }

    /// The next piece. Nothing may be asked after an error.
    pub(crate) async fn next(&mut self) -> Option<Result<Bytes, ReadError>> {
        if self.ready.is_empty() {
            self.memory = None;
            match self.next_step().await? {
                Ok(pieces) => self.ready = pieces.list.into(),
                Err(error) => return Some(Err(error)),
            }
        }
        self.ready.pop_front().map(Ok)
    }

    async fn next_step(&mut self) -> Option<Result<Pieces, ReadError>> {
        self.request_more();
        let Step { result, memory } = self.steps.pop_front()?;
        self.memory = memory;
        let extent = self.left.extent;
        Some(result.await.unwrap_or_else(|_| Err(unavailable(extent, "the store is closing"))))
    }

    /// The whole of a run that is no longer than a block, without a task.
    pub(crate) async fn read_small(self) -> Result<Bytes, ReadError> {
        debug_assert!(self.left.len <= BLOCK_LEN as u64);
        self.locator.read(self.left).await.map(Pieces::join)
    }

    /// Requests whole stripes while there is memory to read ahead, and otherwise one unit at a time.
    pub(crate) fn request_more(&mut self) {
        let sources = self.locator.sources();
        while self.left.len > 0 && self.steps.len() < READ_AHEAD {
            let up_to = |boundary: u64| self.left.len.min(boundary - self.left.offset % boundary);
            let memory = self.locator.cluster.reserve_read_ahead(up_to(sources.stripe_len()));
            let len = match memory {
                Some(_) => up_to(sources.stripe_len()),
                None if self.steps.is_empty() => up_to(sources.unit_len()),
                None => return,
            };
            let run = ExtentRun { len, ..self.left };
            self.left.offset += len;
            self.left.len -= len;
            let locator = Arc::clone(&self.locator);
            let (mut done, result) = oneshot::channel();
            self.locator.cluster.spawn("read-ahead", async move {
                let cancelled = done.closed().map(|()| None);
                if let Some(result) = first(cancelled, locator.read(run).map(Some)).await {
                    // The reader may have gone since.
                    let _ = done.send(result);
                }
            });
            self.steps.push_back(Step { result, memory });
        }
    }
}

/// Knows where the shards of an extent are, and finds them again when they are not there.
struct Locator {
    extents: Arc<Extents>,
    cluster: Arc<ClusterDrives>,
    group: GroupId,
    sources: Mutex<Arc<Sources>>,
    is_for_client: bool,
}

impl Locator {
    fn sources(&self) -> Arc<Sources> {
        Arc::clone(&lock(&self.sources))
    }

    /// Exactly the bytes of a short run.
    async fn read(&self, mut run: ExtentRun) -> Result<Pieces, ReadError> {
        let mut all = Pieces::default();
        while run.len > 0 {
            let pieces = match self.fetch(&self.sources(), &mut Vec::new()).read(run).await {
                Some(pieces) => pieces,
                None => self.read_elsewhere(run).boxed().await?,
            };
            run.offset += pieces.len as u64;
            run.len -= pieces.len as u64;
            pieces.list.into_iter().for_each(|piece| all.push(piece));
        }
        Ok(all)
    }

    fn fetch<'a>(&'a self, sources: &'a Sources, errors: &'a mut Vec<ReadError>) -> Fetch<'a> {
        Fetch { cluster: &self.cluster, runtime: &*self.extents.runtime, sources, errors }
    }

    async fn read_elsewhere(&self, run: ExtentRun) -> Result<Pieces, ReadError> {
        let mut pauses =
            RETRY_PAUSES[..if self.is_for_client { RETRY_PAUSES.len() } else { 0 }].iter();
        loop {
            let result = match self.search(run).await {
                Some(pieces) => Ok(pieces),
                None => self.read_by_current_row(run).await,
            };
            match (&result, pauses.next()) {
                (Err(ReadError::NotNow { .. }), Some(pause)) => self.extents.runtime.sleep(*pause),
                _ => return result,
            }
            .await;
        }
    }

    /// Reads from any set of shards that the nodes have, and keeps that set for the next reads.
    async fn search(&self, run: ExtentRun) -> Option<Pieces> {
        let mut sets = BTreeMap::<_, Vec<_>>::new();
        for (node, shards) in self.cluster.locate(run.extent).await {
            for found in shards {
                let (geometry, index) = Geometry::of_shard(found.shard);
                let address = DriveAddress { node, drive: found.drive };
                if index < geometry.width() {
                    sets.entry((geometry, found.len)).or_default().push(Source { index, address });
                }
            }
        }
        for ((geometry, shard_len), shards) in sets {
            let sources = Sources::new(geometry, shard_len, shards);
            if let Some(pieces) = self.fetch(&sources, &mut Vec::new()).read(run).await {
                *lock(&self.sources) = Arc::new(sources);
                return Some(pieces);
            }
        }
        None
    }

    /// The last attempt, which also decides whether a failure is temporary.
    async fn read_by_current_row(&self, run: ExtentRun) -> Result<Pieces, ReadError> {
        let row = || self.extents.row(self.group, run.extent);
        let out_of_reach = || unavailable(run.extent, "too few of its drives can be reached");
        let before = row().ok_or_else(out_of_reach)?;
        let view = self.cluster.view();
        let mut errors = Vec::new();
        if let Some(pieces) =
            self.fetch(&Sources::of_layout(&before, &view), &mut errors).read(run).await
        {
            return Ok(pieces);
        }
        // A drive that has left the cluster will not return.
        let is_away = |slot| view.drives.get(slot).is_some_and(|drive| !drive.is_serving);
        if before.layout.drives.iter().any(is_away)
            || errors.iter().any(|error| matches!(error, ReadError::NotNow { .. }))
        {
            return Err(out_of_reach());
        }
        // This node may lag behind a move or a deletion that the others have already carried out.
        let is_current = self.cluster.peers().barrier().await.is_ok()
            && row().is_some_and(|now| now.layout == before.layout);
        if !is_current {
            return Err(unavailable(run.extent, "it was moved or deleted during the read"));
        }
        Err(errors.pop().unwrap_or(ReadError::Absent { extent: run.extent, offset: run.offset }))
    }
}

fn unavailable(extent: ExtentId, why: &str) -> ReadError {
    ReadError::NotNow { extent, why: why.to_owned() }
}

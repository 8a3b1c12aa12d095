//! Reading runs of extents.
//!
//! Bytes come straight from the shard that holds them, on the drive that the row names. If that
//! fails or is slow, whole stripes are read from any shards, and decoded. If those do not suffice,
//! all drives are asked what they have: the extent may have been moved, or deleted, since its row
//! was read. So the mover waits for no reader.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::future::{BoxFuture, Either, join_all, select};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

use super::cluster::ClusterReader;
use super::code::Decoder;
use super::tiered::PieceReader;
use super::{Extent, Extents, Layout, Pieces, UNIT_MAX};
use crate::format::geometry::{COPY, Geometry, Stripe, UnitRange};
use crate::limits::BLOCK_LEN;
use crate::metadata::rows::ExtentRun;
use crate::model::PieceId;
use crate::planted::PlantedBug;
use crate::ports::{Drive, Fault, ReadError, ShardRange};
use crate::remote::ClusterDrives;

/// How long one drive is waited for while others may answer.
pub(super) const SLOW_AFTER: Duration = Duration::from_millis(250);
/// How often all drives are asked for one stripe: it may move while they are.
const SEARCHES: usize = 2;

type Stream = BoxStream<'static, Result<Bytes, ReadError>>;

/// Verified bytes.
pub(crate) enum Opened {
    /// They are few, and read already.
    Whole(Bytes),
    /// They are read while this is polled. Their extents are leased until it is dropped.
    Pieces(Stream),
}

/// Shards of one geometry, each with its index, the most promising first. Copies have index 0.
struct Sources {
    geometry: Geometry,
    shard_len: u64,
    /// Weak, so that a slow download does not keep a drive that has failed from being opened again.
    shards: Vec<(usize, Weak<dyn Drive>)>,
}

impl Extents {
    /// Opens the bytes of runs, in order.
    pub(crate) async fn open(
        self: &Arc<Self>,
        group: GroupId,
        runs: &[ExtentRun],
    ) -> Result<Opened, ReadError> {
        self.note_request();
        if let &[run @ ExtentRun { extent, offset, len }] = runs
            && len <= BLOCK_LEN as u64
            && !PieceId::matches(extent)
        {
            if self.is_one_drive() {
                let read =
                    self.drives.first().read(ShardRange { extent, shard: COPY, offset, len }).await;
                if read.is_ok() || self.is_one_drive() {
                    return read.map(Opened::Whole);
                }
            }
            return Box::pin(self.read_small(group, run, true)).await.map(Opened::Whole);
        }
        let has_tiered = runs.iter().any(|run| PieceId::matches(run.extent));
        let mut pieces = self.stream(group, runs, has_tiered);
        if has_tiered {
            // An outage of the tier must be an error of the request, and not a broken response.
            let head = pieces.try_next().await?;
            pieces = stream::iter(head.map(Ok)).chain(pieces).boxed();
        }
        Ok(Opened::Pieces(pieces))
    }

    /// Reads runs one after the other, wherever they are.
    fn stream(self: &Arc<Self>, group: GroupId, runs: &[ExtentRun], has_tiered: bool) -> Stream {
        let leases: Vec<_> = runs.iter().map(|run| self.leases.hold(run.extent)).collect();
        let extents = Arc::clone(self);
        let readers = Vec::from(runs).into_iter().map(move |run| {
            if PieceId::matches(run.extent) {
                extents.reader_of_piece(group, run)
            } else {
                Ok(extents.reader_for_client(group, run))
            }
        });
        // The state moves with every item, so its large parts are boxed.
        let state = (Box::new(None::<RunReader>), Box::new(readers.peekable()), leases);
        let pieces = stream::try_unfold(state, move |(mut current, mut rest, leases)| async move {
            loop {
                if let Some(reader) = &mut *current
                    && let Some(bytes) = reader.next().await
                {
                    return Ok(Some((bytes?, (current, rest, leases))));
                }
                *current = rest.next().transpose()?;
                if current.is_none() {
                    return Ok(None);
                }
                // This hides the latency of the next request.
                if has_tiered && let Some(Ok(RunReader::Tiered(next))) = rest.peek_mut() {
                    next.request();
                }
            }
        });
        pieces.boxed()
    }

    fn is_one_drive(&self) -> bool {
        self.cluster().is_none() && !self.drives.is_many()
    }

    pub(super) fn reader_for_client(self: &Arc<Self>, group: GroupId, run: ExtentRun) -> RunReader {
        if run.len > BLOCK_LEN as u64 || self.is_one_drive() {
            return self.reader_for(group, run, true);
        }
        let extents = Arc::clone(self);
        RunReader::Small(Some(Box::pin(async move { extents.read_small(group, run, true).await })))
    }

    /// Reads a run of at most one block from the shards of its extent, whose row may be `known`.
    pub(super) async fn read_whole(
        self: &Arc<Self>,
        group: GroupId,
        run: ExtentRun,
        known: Option<&Extent>,
        is_client: bool,
    ) -> Result<Bytes, ReadError> {
        match self.cluster() {
            Some(cluster) => {
                ClusterReader::new(self, cluster, group, run, known, is_client).read_small().await
            }
            None => self.local_reader(run, known).all().await,
        }
    }

    /// A reader of an extent's own shards, without a lease.
    pub(crate) fn reader(self: &Arc<Self>, group: GroupId, run: ExtentRun) -> RunReader {
        self.reader_for(group, run, false)
    }

    /// A reader for the rebalancer, which also gets the bytes that a restore has supplied.
    pub(crate) fn reader_for_move(self: &Arc<Self>, extent: &Extent) -> RunReader {
        match self.supplied_bytes(extent.id) {
            Some(bytes) => RunReader::Supplied(Some(bytes)),
            None => self.reader(extent.group, extent.whole()),
        }
    }

    fn reader_for(self: &Arc<Self>, group: GroupId, run: ExtentRun, is_client: bool) -> RunReader {
        match self.cluster() {
            Some(cluster) => {
                RunReader::Cluster(ClusterReader::new(self, cluster, group, run, None, is_client))
            }
            None => {
                let row = self.drives.is_many().then(|| self.row(group, run.extent)).flatten();
                RunReader::Local(self.local_reader(run, row.as_ref()))
            }
        }
    }

    /// A reader of an upload's extent, which has no row yet.
    pub(super) fn reader_of(
        self: &Arc<Self>,
        cluster: &Arc<ClusterDrives>,
        extent: &Extent,
    ) -> RunReader {
        let run = extent.whole();
        RunReader::Cluster(ClusterReader::new(self, cluster, extent.group, run, Some(extent), true))
    }

    fn local_reader(self: &Arc<Self>, run: ExtentRun, row: Option<&Extent>) -> LocalReader {
        let layout = row.map_or_else(|| Cow::Owned(Layout::only()), |it| Cow::Borrowed(&it.layout));
        let shard_len = row.map_or(0, Extent::shard_len);
        let shards = layout.shards().filter_map(|(slot, shard)| {
            let serves = |drive: &Arc<dyn Drive>| drive.fault().is_none() || !self.drives.is_many();
            let drive = self.drives.get(slot).filter(serves)?;
            Some((Geometry::of_shard(shard).1, Arc::downgrade(&drive)))
        });
        let sources = Sources { geometry: layout.geometry, shard_len, shards: shards.collect() };
        LocalReader { extents: Arc::clone(self), left: run, sources, way: Way::Straight(None) }
    }

    /// What all drives have of an extent, even those that take no more writes.
    async fn search(&self, extent: ExtentId) -> Vec<Sources> {
        let mut found = BTreeMap::<_, Vec<_>>::new();
        let mut drives = self.drives.all();
        drives.retain(|drive| !matches!(drive.fault(), Some(Fault::Gone | Fault::Hung)));
        for drive in drives {
            for held in drive.held(extent).await.unwrap_or_default() {
                let (geometry, index) = Geometry::of_shard(held.shard);
                if let Some(len) = held.len.filter(|_| index < geometry.width()) {
                    found.entry((geometry, len)).or_default().push((index, Arc::clone(&drive)));
                }
            }
        }
        let sources = |((geometry, shard_len), mut shards): (_, Vec<(usize, Arc<dyn Drive>)>)| {
            shards.sort_by_cached_key(|(index, drive)| (drive.fault().is_some(), *index));
            let shards = shards.iter().map(|(index, drive)| (*index, Arc::downgrade(drive)));
            Sources { geometry, shard_len, shards: shards.collect() }
        };
        found.into_iter().map(sources).collect()
    }

    /// Waits for a drive: briefly, or else until it fails.
    async fn wait<T>(
        &self,
        drive: &dyn Drive,
        is_brief: bool,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        if !drive.is_one_of_many() || (drive.fault().is_some() && !is_brief) {
            return Some(work.await);
        }
        // Polled after the work, so it allocates nothing if the bytes are in memory.
        let give_up = async {
            if is_brief { self.runtime.sleep(SLOW_AFTER) } else { drive.until_failed() }.await;
        };
        match select(pin!(work), pin!(give_up)).await {
            Either::Left((done, _)) => Some(done),
            Either::Right(_) => None,
        }
    }
}

/// Reads one run.
pub(crate) enum RunReader {
    Local(LocalReader),
    Cluster(ClusterReader),
    Supplied(Option<Bytes>),
    /// Of a run that may be inside a pack.
    Small(Option<BoxFuture<'static, Result<Bytes, ReadError>>>),
    Tiered(Box<PieceReader>),
}

impl RunReader {
    /// In a cluster, requests the first pieces without waiting for them.
    pub(crate) fn prefetch(&mut self) {
        if let Self::Cluster(reader) = self {
            reader.request_more();
        }
    }

    /// The next piece. Nothing may be asked after an error.
    pub(crate) async fn next(&mut self) -> Option<Result<Bytes, ReadError>> {
        match self {
            Self::Local(reader) => reader.next().await,
            Self::Cluster(reader) => reader.next().await,
            Self::Supplied(bytes) => bytes.take().map(Ok),
            Self::Small(read) => Some(read.take()?.await),
            Self::Tiered(reader) => Box::pin(reader.next()).await,
        }
    }
}

/// Reads one run in a store without peers.
pub(crate) struct LocalReader {
    extents: Arc<Extents>,
    left: ExtentRun,
    sources: Sources,
    way: Way,
}

enum Way {
    /// With the place in the sources of the shard that is being read.
    Straight(Option<(usize, Stream)>),
    /// With what is left of the last stripe.
    Decoding(Box<Decoder>, VecDeque<Bytes>),
}

impl LocalReader {
    async fn next(&mut self) -> Option<Result<Bytes, ReadError>> {
        while self.left.len > 0 {
            let piece = match &mut self.way {
                Way::Straight(_) => self.straight().await,
                Way::Decoding(_, ready) => ready.pop_front().map(Ok),
            };
            match piece {
                Some(Ok(piece)) => {
                    self.left.offset += piece.len() as u64;
                    self.left.len -= piece.len() as u64;
                    return Some(Ok(piece));
                }
                Some(Err(error)) if !self.extents.drives.is_many() => return Some(Err(error)),
                _ => {}
            }
            if let Err(error) = Box::pin(self.decode()).await {
                return Some(Err(error));
            }
        }
        None
    }

    async fn all(mut self) -> Result<Bytes, ReadError> {
        let mut pieces = Pieces::default();
        while let Some(piece) = self.next().await {
            pieces.push(piece?);
        }
        Ok(pieces.join())
    }

    /// `None` if the shard that holds the next byte is away or slow.
    async fn straight(&mut self) -> Option<Result<Bytes, ReadError>> {
        let Way::Straight(open) = &mut self.way else { return None };
        loop {
            if let Some((at, stream)) = open {
                let drive = self.sources.shards[*at].1.upgrade()?;
                match self.extents.wait(&*drive, true, stream.next()).await {
                    Some(Some(piece)) => return Some(piece),
                    Some(None) => {}
                    None => {
                        self.sources.shards[*at..].rotate_left(1);
                        return None;
                    }
                }
            }
            let (at, range) = self.sources.holder(self.left)?;
            *open = Some((at, self.sources.shards[at].1.upgrade()?.stream(vec![range])));
        }
    }

    /// Reads the stripe that holds the next byte.
    async fn decode(&mut self) -> Result<(), ReadError> {
        let (stripe, units) = self.gather().await?;
        let mut decoder = match std::mem::replace(&mut self.way, Way::Straight(None)) {
            Way::Decoding(decoder, _) => decoder,
            Way::Straight(_) => Box::default(),
        };
        let mut bytes = Pieces::default();
        decoder.decode(self.sources.geometry, units).into_iter().for_each(|unit| bytes.push(unit));
        let within = |len| usize::try_from(len).expect("an extent is bounded");
        bytes.take(within(self.left.offset - stripe.start));
        self.way = Way::Decoding(decoder, bytes.take(within(self.left.len)).list.into());
        Ok(())
    }

    async fn gather(&mut self) -> Result<(Stripe, Units), ReadError> {
        let (run, mut errors) = (self.left, Vec::new());
        if let Some(found) = self.sources.gather(&self.extents, run, true, &mut errors).await {
            return Ok(found);
        }
        for _ in 0..SEARCHES {
            errors.clear();
            for mut sources in self.extents.search(run.extent).await {
                if let Some(found) = sources.gather(&self.extents, run, false, &mut errors).await {
                    self.sources = sources;
                    return Ok(found);
                }
            }
        }
        let worst = errors.into_iter().max_by_key(|it| matches!(it, ReadError::NotNow { .. }));
        Err(worst.unwrap_or(ReadError::Absent { extent: run.extent, offset: run.offset }))
    }
}

/// Verified units of one stripe, by index.
type Units = BTreeMap<usize, Bytes>;

impl Sources {
    /// Which source holds the first byte of a run, and how much of the run follows it there.
    fn holder(&self, ExtentRun { extent, offset, len }: ExtentRun) -> Option<(usize, ShardRange)> {
        let UnitRange { index, offset, len } = if self.geometry.is_coded() {
            self.geometry.unit_range(offset, len, self.shard_len)?
        } else {
            UnitRange { index: 0, offset, len }
        };
        let at = self.shards.iter().position(|(own, _)| *own == index)?;
        Some((at, ShardRange { extent, shard: self.geometry.shard(index), offset, len }))
    }

    /// Enough units of the stripe in which a run begins. Sources that fail are asked last from then on.
    async fn gather(
        &mut self,
        extents: &Extents,
        ExtentRun { extent, offset, len }: ExtentRun,
        is_brief: bool,
        errors: &mut Vec<ReadError>,
    ) -> Option<(Stripe, Units)> {
        let (geometry, needed) = (self.geometry, usize::from(self.geometry.data));
        let stripe = if geometry.is_coded() {
            geometry.stripe(offset, self.shard_len)?
        } else {
            let most = UNIT_MAX as u64;
            Stripe { start: offset, shard_offset: offset, unit: len.min(most - offset % most) }
        };
        let open = self.shards.iter().filter_map(|(index, drive)| Some((*index, drive.upgrade()?)));
        let (mut units, mut untried, mut failed) =
            (Units::new(), open.collect::<Vec<_>>(), Vec::new());
        while units.len() < needed {
            untried.retain(|(index, _)| !units.contains_key(index));
            let lacking = needed - units.len();
            let mut reads = Vec::new();
            for (index, drive) in (untried.len() >= lacking).then(|| untried.drain(..lacking))? {
                let (shard, offset) = (geometry.shard(index), stripe.shard_offset);
                let range = ShardRange { extent, shard, offset, len: stripe.unit };
                reads.push(async move {
                    (index, extents.wait(&*drive, is_brief, drive.read(range)).await, drive)
                });
            }
            for (index, read, drive) in join_all(reads).await {
                match read {
                    Some(Ok(unit)) => drop(units.insert(index, unit)),
                    Some(Err(ReadError::Corrupt { .. }))
                        if extents.limits.planted.is(PlantedBug::DamagedBlockDecoded) =>
                    {
                        units.insert(index, (0..stripe.unit).map(|_| 0).collect());
                    }
                    _ => {
                        errors.extend(read.and_then(Result::err));
                        failed.push(drive.slot());
                    }
                }
            }
        }
        self.shards
            .sort_by_key(|(_, drive)| drive.upgrade().is_none_or(|it| failed.contains(&it.slot())));
        Some((stripe, units))
    }
}

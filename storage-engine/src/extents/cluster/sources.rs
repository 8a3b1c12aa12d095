//! Reads part of one stripe from the shards that are cheapest to reach, and from others when those
//! fail or are slow.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};

use crate::extents::code::{Decoder, decode_single_parity};
use crate::extents::{Extent, Pieces, UNIT_MAX};
use crate::format::geometry::{Geometry, Stripe};
use crate::metadata::rows::ExtentRun;
use crate::ports::{ReadError, Runtime, ShardRange};
use crate::remote::{ClusterDrives, DriveAddress, DriveView, first};
use crate::sync::lock;

/// How often a read checks whether it waits for a slow node.
const CHECK_EVERY: Duration = Duration::from_millis(250);
/// After this many checks it asks another drive anyway. A short fixed timeout would multiply the
/// reads of a cluster that is merely busy.
const CHECKS_MAX: u32 = 8;

/// Verified bytes of one stripe, by the indexes of their shards.
type Units = BTreeMap<usize, Bytes>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Source {
    /// 0 for every copy.
    pub(super) index: usize,
    pub(super) address: DriveAddress,
}

/// The shards of an extent in one geometry.
pub(super) struct Sources {
    geometry: Geometry,
    shard_len: u64,
    shards: Vec<Source>,
    /// The shards that are asked last from now on.
    failed: Mutex<Vec<Source>>,
    decoder: Mutex<Option<Box<Decoder>>>,
}

impl Sources {
    pub(super) fn new(geometry: Geometry, shard_len: u64, shards: Vec<Source>) -> Self {
        Self { geometry, shard_len, shards, failed: Mutex::default(), decoder: Mutex::default() }
    }

    /// The shards of a layout whose drives are in service.
    pub(super) fn of_layout(extent: &Extent, view: &DriveView) -> Self {
        let shards = extent.layout.shards().filter_map(|(slot, shard)| {
            let address = view.drives.get(&slot).filter(|drive| drive.is_serving)?.address();
            Some(Source { index: Geometry::of_shard(shard).1, address })
        });
        Self::new(extent.layout.geometry, extent.shard_len(), shards.collect())
    }

    pub(super) fn unit_len(&self) -> u64 {
        if self.geometry.is_coded() { self.geometry.unit() } else { UNIT_MAX as u64 }
    }

    pub(super) fn stripe_len(&self) -> u64 {
        self.unit_len() * u64::from(self.geometry.data)
    }
}

/// One attempt to read from a set of sources.
pub(super) struct Fetch<'a> {
    pub(super) cluster: &'a ClusterDrives,
    pub(super) runtime: &'a dyn Runtime,
    pub(super) sources: &'a Sources,
    pub(super) errors: &'a mut Vec<ReadError>,
}

impl Fetch<'_> {
    /// The first bytes of a run, at most to the end of their stripe. `None` if too few shards could
    /// be read.
    pub(super) async fn read(mut self, run: ExtentRun) -> Option<Pieces> {
        let ExtentRun { extent, offset, len } = run;
        let geometry = self.sources.geometry;
        let range = |offset, len| ShardRange { extent, shard: 0, offset, len };
        if !geometry.is_coded() {
            let range = range(offset, len.min(self.sources.unit_len()));
            return Some(pieces(self.gather(self.ranked(), 1, range, true).await?.into_values()));
        }
        let Stripe { start, shard_offset, unit } =
            geometry.stripe(offset, self.sources.shard_len)?;
        let skipped = offset - start;
        // Less than half a stripe is cheaper to read unit by unit.
        let stripe_len = unit * u64::from(geometry.data);
        if len.min(stripe_len - skipped) <= stripe_len / 2 {
            let (index, within) = (usize::try_from(skipped / unit).ok()?, skipped % unit);
            let slow = self.cluster.slow_nodes();
            let mut holders = self.ranked();
            holders.retain(|it| it.index == index && !slow.contains(&it.address.node));
            let range = range(shard_offset + within, len.min(unit - within));
            if let Some(units) = self.gather(holders, 1, range, false).await {
                return Some(pieces(units.into_values()));
            }
        }
        let needed = geometry.data.into();
        let units = self.gather(self.ranked(), needed, range(shard_offset, unit), true).await?;
        let mut bytes = pieces(self.decode(units));
        bytes.take(usize::try_from(skipped).ok()?);
        Some(bytes.take(usize::try_from(len).ok()?))
    }

    fn decode(&self, units: Units) -> Vec<Bytes> {
        let geometry = self.sources.geometry;
        if geometry.parity == 1 {
            return decode_single_parity(geometry, units);
        }
        // Not locked while it works, because stripes are decoded in parallel.
        let mut decoder = lock(&self.sources.decoder).take().unwrap_or_default();
        let data = decoder.decode(geometry, units);
        *lock(&self.sources.decoder) = Some(decoder);
        data
    }

    /// The shards in the order in which to ask for them.
    fn ranked(&self) -> Vec<Source> {
        let Geometry { data, parity, .. } = self.sources.geometry;
        let slow = self.cluster.slow_nodes();
        let failed = lock(&self.sources.failed);
        let mut shards = self.sources.shards.clone();
        shards.sort_by_key(|source| {
            let is_doubtful = failed.contains(source) || slow.contains(&source.address.node);
            let is_remote = source.address.node != self.cluster.node();
            // A single parity shard is a plain XOR, which costs less than a transfer.
            let is_costly = source.index >= data.into() && (is_remote || parity > 1);
            (is_doubtful, is_costly, is_remote)
        });
        shards
    }

    /// Reads a range from `needed` different shards. A slow read goes on beside its replacement. If
    /// there is no replacement, it is waited for only as a last resort.
    async fn gather(
        &mut self,
        mut untried: Vec<Source>,
        needed: usize,
        range: ShardRange,
        is_last_resort: bool,
    ) -> Option<Units> {
        let (cluster, runtime, sources) = (self.cluster, self.runtime, self.sources);
        let mut units = Units::new();
        let mut reads = FuturesUnordered::new();
        // The reads that are expected to complete soon.
        let mut awaited = Vec::<Source>::new();
        let mut checks = 0;
        while units.len() < needed {
            while units.len() + awaited.len() < needed
                && let Some(at) = untried.iter().position(|Source { index, .. }| {
                    !units.contains_key(index) && awaited.iter().all(|it| it.index != *index)
                })
            {
                let source = untried.remove(at);
                let range = ShardRange { shard: sources.geometry.shard(source.index), ..range };
                reads.push(async move { (source, cluster.read(source.address, range).await) });
                awaited.push(source);
            }
            if reads.is_empty() || (awaited.is_empty() && !is_last_resort) {
                return None;
            }
            // In a block, so that no timer is set if the bytes are in memory.
            let check = async { runtime.sleep(CHECK_EVERY).await }.map(|()| None);
            let Some((source, result)) = first(reads.next(), check).await else {
                checks += 1;
                let slow = cluster.slow_nodes();
                awaited.retain(|it| checks % CHECKS_MAX != 0 && !slow.contains(&it.address.node));
                continue;
            };
            awaited.retain(|other| *other != source);
            match result {
                Ok(bytes) => drop(units.insert(source.index, bytes)),
                Err(error) => self.note_failure(source, error),
            }
        }
        Some(units)
    }

    fn note_failure(&mut self, source: Source, error: ReadError) {
        self.errors.push(error);
        let mut failed = lock(&self.sources.failed);
        if !failed.contains(&source) {
            failed.push(source);
        }
    }
}

fn pieces(units: impl IntoIterator<Item = Bytes>) -> Pieces {
    let mut pieces = Pieces::default();
    units.into_iter().for_each(|unit| pieces.push(unit));
    pieces
}

//! What must hold between the tables of a group, as named checks over all its rows.
//!
//! Run by the offline check, by the tests after every few commands and by the simulator after
//! every crash. Each finding is one sentence for a person.

mod aliases;
mod attributes;
mod extents;
mod lifecycle;
mod names;
mod packs;
mod parts;
mod rehearsal;
mod tiers;
mod versions;

use std::collections::BTreeMap;

use coffer_types::{BucketId, ExtentId, ObjectKey};

use super::MetadataError;
use super::query;
use super::rows::{
    BucketRow, ExtentRun, Owner, PartsSweep, PrefixSweep, Row, StatsRow, SweepRow, Transform,
};
use super::tables::parse_sweep_key;
use crate::index::IndexView;
use crate::model::{BucketStats, PartLayout};

pub(crate) use names::check_names;

/// Sentences about what does not hold.
pub(crate) type Findings = Vec<String>;

/// The holder of an extent, as a sortable tuple: bucket, position, part.
type Holder = (BucketId, u64, u16);

/// What a version's row says about its parts.
struct VersionParts {
    layout: PartLayout,
    stored_size: u64,
}

/// What a walk over the rows of a group collects.
struct Walk<'v> {
    view: &'v IndexView,
    settings: BTreeMap<BucketId, BucketRow>,
    sweeps: Vec<PartsSweep>,
    /// Sweeps of prefixes by the positions of their drops.
    dropped: BTreeMap<u64, PrefixSweep>,
    counts: BTreeMap<BucketId, BucketStats>,
    upload_bytes: BTreeMap<BucketId, u64>,
    saved_bytes: BTreeMap<BucketId, u64>,
    /// The parts of versions by where they are kept.
    layouts: BTreeMap<(BucketId, u64), VersionParts>,
    /// Bytes that each holder covers of each extent.
    held: BTreeMap<ExtentId, BTreeMap<Holder, u64>>,
    findings: Findings,
}

/// Checks all tables of a data group.
pub(crate) fn check_group(view: &IndexView) -> Result<Findings, MetadataError> {
    let (mut sweeps, mut dropped) = (Vec::new(), BTreeMap::new());
    for (key, row) in rows::<SweepRow>(view)? {
        match row {
            SweepRow::Parts(sweep) => sweeps.push(sweep),
            SweepRow::Prefix(sweep) => {
                let at = parse_sweep_key(&key).ok_or(MetadataError::Row { table: "sweeps" })?;
                dropped.insert(at, sweep);
            }
        }
    }
    let mut walk = Walk {
        view,
        settings: BTreeMap::new(),
        sweeps,
        dropped,
        counts: BTreeMap::new(),
        upload_bytes: BTreeMap::new(),
        saved_bytes: BTreeMap::new(),
        layouts: BTreeMap::new(),
        held: BTreeMap::new(),
        findings: Findings::new(),
    };
    for (key, row) in rows::<BucketRow>(view)? {
        walk.settings.insert(bucket_of(&key)?, row);
    }
    versions::check(&mut walk)?;
    rehearsal::check(&mut walk)?;
    aliases::check(&mut walk)?;
    attributes::check(&mut walk)?;
    lifecycle::check(&mut walk)?;
    parts::check(&mut walk)?;
    check_counters(&mut walk)?;
    extents::check(&mut walk)?;
    packs::check(&mut walk)?;
    tiers::check(&mut walk)?;
    Ok(walk.findings)
}

/// All rows of a table. They are held in memory, so the table should be small.
fn rows<R: Row>(view: &IndexView) -> Result<Vec<(Vec<u8>, R)>, MetadataError> {
    let row = |row: Result<(crate::index::Key<'_>, crate::index::Value<'_>), _>| {
        let (key, value) = row?;
        Ok((key.to_vec(), R::decode(&value)?))
    };
    query::with_prefix(view, R::TABLE, &[]).map(row).collect()
}

/// The stored size of a body of `size` plain bytes; `None` if its index does not fit it.
fn expected_stored_size(size: u64, transform: &Transform, is_encrypted: bool) -> Option<u64> {
    let size = match transform.compressed() {
        None => size,
        Some(_) => transform.frames().filter(|index| index.fits(size))?.compressed_size(),
    };
    Some(if is_encrypted { crate::encryption::frames::stored_size(size) } else { size })
}

fn bucket_of(key: &[u8]) -> Result<BucketId, MetadataError> {
    let id = key.first_chunk::<12>().ok_or(MetadataError::Row { table: "buckets" })?;
    Ok(BucketId::from_bytes(*id))
}

impl Walk<'_> {
    fn hold(&mut self, runs: &[ExtentRun], holder: Owner) {
        let holder = (holder.bucket, holder.version.0, holder.part);
        for run in runs {
            *self.held.entry(run.extent).or_default().entry(holder).or_default() += run.len;
        }
    }

    /// The sweep that will remove what was written at a position, and the position of its drop. If
    /// several drops cover it, this is the first one.
    fn hidden_by(
        &self,
        bucket: BucketId,
        key: &ObjectKey,
        position: u64,
    ) -> Option<(u64, &PrefixSweep)> {
        let hides = |sweep: &PrefixSweep| {
            sweep.bucket == bucket
                && sweep.before > position
                && key.as_str().starts_with(&sweep.prefix)
        };
        self.dropped.iter().find(|(_, sweep)| hides(sweep)).map(|(at, sweep)| (*at, sweep))
    }
}

fn check_counters(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    for (key, row) in rows::<StatsRow>(walk.view)? {
        let bucket = bucket_of(&key)?;
        let counted = StatsRow {
            written: row.written,
            saved_bytes: walk.saved_bytes.get(&bucket).copied().unwrap_or_default(),
            counts: walk.counts.get(&bucket).copied().unwrap_or_default(),
            multipart_bytes: walk.upload_bytes.get(&bucket).copied().unwrap_or_default(),
        };
        if row != counted {
            walk.findings
                .push(format!("bucket {bucket:?}: its counters say {row:?}, its rows {counted:?}"));
        }
    }
    Ok(())
}

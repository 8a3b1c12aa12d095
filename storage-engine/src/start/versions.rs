//! Reads and verifies the bytes of the versions in a loaded store, for the offline check and to
//! report what a loss would leave.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;

use coffer_types::{ExtentId, GroupId, VersionSeq};

use super::{Loaded, Member};
use crate::damage::DamagedVersion;
use crate::drive::shards::Location;
use crate::error::chain;
use crate::extents::{Extent, Layout, Place};
use crate::format::geometry::UnitRange;
use crate::format::roster::Slot;
use crate::format::{Crc64, crc64};
use crate::index::IndexView;
use crate::limits::BLOCK_LEN;
use crate::metadata::rows::{self, ExtentRun, Row, VersionRow};
use crate::metadata::tier::StoredPiece;
use crate::metadata::{MetadataError, cluster, query};
use crate::model::topology::{DrivePhase, Topology};

/// What a check looked at and found.
#[derive(Clone, Debug, Default)]
pub struct CheckReport {
    /// Versions whose bytes were read.
    pub versions: u64,
    /// Bytes that were read and verified.
    pub bytes: u64,
    /// Bytes that are in tiers, and were not read.
    pub tiered_bytes: u64,
    /// Commands of the log that were not in an index yet.
    pub replayed_commands: u64,
    /// Versions with damaged or missing bytes; `problems` has a sentence for each of them, too.
    pub damaged: Vec<DamagedVersion>,
    /// Shards that are damaged or missing on drives that are there, and that others make up for.
    pub healable: u64,
    /// Drives that are not there; `notes` names them.
    pub missing_drives: usize,
    /// Bytes of shards that no row names. A running store releases them.
    pub unnamed_bytes: u64,
    /// What is wrong, one sentence each; nothing is wrong if it is empty.
    pub problems: Vec<String>,
    /// Remarks that are needed to interpret the rest, one sentence each.
    pub notes: Vec<String>,
}

/// The drives of a loaded store, by the slots that the rows of extents give them.
pub(crate) struct DrivesBySlot<'a> {
    loaded: &'a Loaded,
    /// `None` without peers.
    pub(crate) topology: Option<Topology>,
    checked_packs: RefCell<BTreeMap<ExtentId, Result<(), String>>>,
}

impl<'a> DrivesBySlot<'a> {
    pub(crate) fn of(loaded: &'a Loaded) -> Result<Self, MetadataError> {
        let topology = loaded.states.views().next().map(|(_, system)| cluster::topology(&system));
        Ok(Self {
            loaded,
            topology: topology.transpose()?.flatten(),
            checked_packs: RefCell::default(),
        })
    }

    /// `None` if it is missing, or on another node.
    pub(crate) fn get(&self, slot: Slot) -> Option<&'a Member> {
        self.loaded.members.iter().find(|member| match &self.topology {
            Some(topology) => {
                topology.drives.get(&slot).is_some_and(|known| known.drive == member.pool.drive())
            }
            None => member.pool.slot() == slot,
        })
    }

    /// Whether the drive has left the cluster, with its shards.
    fn is_removed(&self, slot: Slot) -> bool {
        let drive = self.topology.as_ref().and_then(|topology| topology.drives.get(&slot));
        drive.is_some_and(|drive| drive.phase == DrivePhase::Removed)
    }

    /// The name of one of this node's drives; `None` if it is on another node.
    fn name(&self, slot: Slot) -> Option<String> {
        let roster = &self.loaded.identity.roster;
        let local = match &self.topology {
            Some(topology) => roster.slot(topology.drives.get(&slot)?.drive)?,
            None => slot,
        };
        Some(roster.names([local]))
    }
}

/// Reads and verifies the bytes of the versions that `which` selects.
pub(crate) fn check_bytes(
    loaded: &Loaded,
    report: &mut CheckReport,
    which: &dyn Fn(GroupId, VersionSeq, &[ExtentRun]) -> bool,
) -> Result<(), MetadataError> {
    let mut views = loaded.states.views();
    let Some((_, system)) = views.next() else { return Ok(()) };
    let names = query::bucket_names(&system)?;
    let drives = DrivesBySlot::of(loaded)?;
    for (group, view) in views {
        for row in query::with_prefix(&view, VersionRow::TABLE, &[]) {
            let (key, value) = row?;
            let version = VersionRow::decode(&value)?;
            let (bucket, named) = query::named_version(&names, &key, &version)?;
            let runs = query::stored_runs(&view, bucket, &version)?;
            if !which(group, named.seq, &runs) {
                continue;
            }
            report.versions += 1;
            let whys: Vec<_> = runs
                .iter()
                .filter_map(|run| check_run(&drives, (group, &view), run, report).err())
                .collect();
            if whys.is_empty() {
                continue;
            }
            report.problems.push(format!("{named}: {}", whys.join("; ")));
            report.damaged.push(named);
        }
    }
    Ok(())
}

/// Reads and verifies the parts of open uploads, and the versions that a rehearsal has set aside.
pub(crate) fn check_uploads(
    loaded: &Loaded,
    report: &mut CheckReport,
) -> Result<(), MetadataError> {
    let mut views = loaded.states.views();
    let Some((_, system)) = views.next() else { return Ok(()) };
    let names = query::bucket_names(&system)?;
    let drives = DrivesBySlot::of(loaded)?;
    views.try_for_each(|(group, view)| {
        let mut check = |name: &str, runs: &[ExtentRun]| {
            if let Err(why) =
                runs.iter().try_for_each(|run| check_run(&drives, (group, &view), run, report))
            {
                report.problems.push(format!("{name}: {why}"));
            }
        };
        query::open_parts(&names, &view, &mut check)?;
        query::rehearsal_removals(&names, &view, check)
    })
}

/// Reads all shards of a run's extent. Fails if too few of them are intact at some offset. Those
/// on other members of the cluster count as intact.
pub(super) fn check_run(
    drives: &DrivesBySlot<'_>,
    (group, view): (GroupId, &IndexView),
    run: &ExtentRun,
    report: &mut CheckReport,
) -> Result<(), String> {
    let row = match Place::get(view, group, run.extent).map_err(|error| chain(&error))? {
        Some(Place::InPack(member)) => return check_member(drives, (group, view), member, report),
        Some(Place::InTier(_)) => {
            // A deleted piece can be read only until its file is removed.
            let live = StoredPiece::live(view, run.extent).map_err(|error| chain(&error))?;
            live.ok_or("its file in a tier is marked as deleted")?;
            report.tiered_bytes += run.len;
            return Ok(());
        }
        Some(Place::Shards(extent)) => Some(extent),
        None => None,
    };
    let (len, layout) = row
        .map_or_else(|| (run.offset + run.len, Layout::only()), |it| (it.shard_len(), it.layout));
    let (mut flaws, mut flawed) = (Vec::new(), 0);
    for (slot, shard) in layout.shards() {
        let Some(member) = drives.get(slot) else {
            let missing = drives.name(slot).map(|name| format!("{name} is missing"));
            let removed = || drives.is_removed(slot).then(|| "a shard is on a removed node".into());
            flaws.extend(missing.or_else(removed).map(|why| (0..len, why)));
            continue;
        };
        let own = check_shard(member, (run.extent, shard), len, report)?;
        flawed += u64::from(!own.is_empty());
        flaws.extend(own);
    }
    for (range, _) in &flaws {
        let whys = flaws.iter().filter(|(other, _)| other.contains(&range.start));
        let whys: Vec<_> = whys.map(|(_, why)| why.as_str()).collect();
        if whys.len() > layout.geometry.parity.into() {
            return Err(whys.join(", "));
        }
    }
    report.healable += flawed;
    Ok(())
}

/// A member can be read if its pack can, or if its own bytes are intact.
fn check_member(
    drives: &DrivesBySlot<'_>,
    (group, view): (GroupId, &IndexView),
    member: rows::Member,
    report: &mut CheckReport,
) -> Result<(), String> {
    let pack = Extent::get(view, group, member.pack).map_err(|error| chain(&error))?;
    let pack = pack.ok_or("its pack has no row")?;
    // Each pack is read once, and counts once in the report.
    let known = drives.checked_packs.borrow().get(&pack.id).cloned();
    let verdict = known.unwrap_or_else(|| check_run(drives, (group, view), &pack.whole(), report));
    drives.checked_packs.borrow_mut().insert(pack.id, verdict.clone());
    let Err(why) = verdict else { return Ok(()) };
    let (geometry, mut crc) = (pack.layout.geometry, Crc64::new());
    let mut read = |range: &UnitRange| {
        let drive = drives.get(*pack.layout.drives.get(range.index)?)?;
        let shard = geometry.shard(range.index);
        let (_, location) = drive.shards.locate(pack.id, shard, range.offset).ok()??;
        let mut bytes = vec![0; range.len.try_into().ok()?];
        let at = location.offset + range.offset - u64::from(location.shard_offset);
        drive.pool.file(location.segment).ok()?.read_exact_at(&mut bytes, at).ok()?;
        crc.update(&bytes);
        Some(())
    };
    let ranges = geometry.unit_ranges(member.offset, member.len, pack.shard_len());
    let is_read =
        geometry.is_coded() && ranges.is_some_and(|it| it.iter().all(|it| read(it).is_some()));
    if is_read && crc.finalize() == member.crc64 { Ok(()) } else { Err(why) }
}

/// The ranges of a shard that cannot be read, and why.
fn check_shard(
    member: &Member,
    (extent, shard): (ExtentId, u16),
    len: u64,
    report: &mut CheckReport,
) -> Result<Vec<(Range<u64>, String)>, String> {
    let missing =
        |from, to| (from < to).then(|| (from..to, format!("bytes from {from} on are missing")));
    let (mut flaws, mut at) = (Vec::new(), 0);
    for (_, location) in member.shards.fragments(extent, shard).map_err(|error| chain(&error))? {
        let start = u64::from(location.shard_offset);
        flaws.extend(missing(at, start));
        at = start + u64::from(location.len);
        match check_fragment(member, &location) {
            Ok(()) => report.bytes += u64::from(location.len),
            Err(why) => flaws.push((start..at, why)),
        }
    }
    flaws.extend(missing(at, len));
    Ok(flaws)
}

fn check_fragment(member: &Member, location: &Location) -> Result<(), String> {
    let file = member.pool.file(location.segment).map_err(|error| error.to_string())?;
    let mut bytes = vec![0; usize::try_from(location.len).map_err(|error| error.to_string())?];
    let place = format!("segment {:08x} at {}", location.segment, location.offset);
    file.read_exact_at(&mut bytes, location.offset)
        .map_err(|error| format!("{place} cannot be read: {error}"))?;
    let blocks = bytes.chunks(BLOCK_LEN).zip(&location.checksums);
    for (number, (block, checksum)) in blocks.enumerate() {
        if crc64(block) != *checksum {
            return Err(format!("block {number} of {place} is damaged"));
        }
    }
    Ok(())
}

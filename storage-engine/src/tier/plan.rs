//! Which ranges of which versions have to move.

use coffer_types::{BucketId, GroupId, VersionSeq};

use crate::index::IndexView;
use crate::metadata::command::{Direction, StoredRange, VersionKey};
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::{ExtentRun, PartRow, Row, VersionRow};
use crate::metadata::tables::{VERSIONS, parse_version_key, part_key};
use crate::metadata::tier::{RestoreRow, StoredPiece};
use crate::metadata::{MetadataError, query};
use crate::store::Store;
use crate::store::resident::Residents;
use crate::tasks::blocking;

/// The most bytes of a piece, in fragments: 16 MiB. It is in memory while it moves.
pub(super) const PIECE_FRAGMENTS: u64 = 16;
/// The most runs of a range, which bounds the rows that a swap changes.
const RUNS_MAX: usize = 32;
/// A page of a scan reads this many times more rows than a sweep changes.
const SCAN_STEPS: u32 = 10;

/// Which bytes have to move.
#[derive(Clone)]
pub(super) struct Goal {
    pub(super) class: u8,
    pub(super) direction: Direction,
    pub(super) piece_max: u64,
    pub(super) residents: Residents,
    /// Whether only resident versions come back.
    pub(super) is_for_residents: bool,
}

/// A range that becomes one extent.
pub(super) struct Unit {
    pub(super) range: StoredRange,
    /// Whether the version begins with it.
    pub(super) is_first: bool,
}

/// A version that exists, and that the goal applies to.
struct Candidate {
    bucket: BucketId,
    row: VersionRow,
}

impl Goal {
    pub(super) fn new(
        store: &Store,
        class: u8,
        direction: Direction,
    ) -> Result<Self, MetadataError> {
        let piece_max = PIECE_FRAGMENTS * store.limits().fragment_max as u64;
        let residents = store.residents()?;
        Ok(Self { class, direction, piece_max, residents, is_for_residents: false })
    }

    fn candidate(
        &self,
        view: &IndexView,
        version: &[u8],
    ) -> Result<Option<Candidate>, MetadataError> {
        let Some(row) = view.row::<VersionRow>(version)? else { return Ok(None) };
        let parsed = version.first_chunk().zip(parse_version_key(version));
        let (bucket, (key, VersionSeq(seq))) =
            parsed.ok_or(MetadataError::Row { table: "versions" })?;
        let bucket = BucketId::from_bytes(*bucket);
        let exists = query::bucket(view, bucket)?.is_some_and(|it| seq > it.floor(&key));
        let is_resident = self.residents.has(bucket, &key, &row);
        let applies = self.may_apply(&row)
            && match self.direction {
                Direction::Back => is_resident || !self.is_for_residents,
                Direction::Out => {
                    !is_resident && view.row::<RestoreRow>(&RestoreRow::key(version))?.is_none()
                }
            };
        Ok((exists && applies).then_some(Candidate { bucket, row }))
    }

    /// A version can be in the tier of an earlier class, but never if it has the standard one.
    fn may_apply(&self, row: &VersionRow) -> bool {
        match self.direction {
            Direction::Out => row.class == self.class,
            Direction::Back => row.class != 0,
        }
    }

    /// The units of the first part from this number on that has any, and the number to go on from.
    pub(super) fn next_units(
        &self,
        view: &IndexView,
        version: &[u8],
        from_part: u16,
    ) -> Result<Option<(Vec<Unit>, u16)>, MetadataError> {
        let Some(Candidate { bucket, row }) = self.candidate(view, version)? else {
            return Ok(None);
        };
        let Some(parts) = &row.parts else {
            let units = self.units(view, version, 0, &row.extents, true)?;
            return Ok((from_part == 0 && !units.is_empty()).then_some((units, 1)));
        };
        for place in parts.layout.iter().filter(|place| place.number.get() >= from_part) {
            let number = place.number.get();
            let part = view.row::<PartRow>(&part_key(bucket, parts.holder, number))?;
            let part = part.ok_or(MetadataError::Row { table: "parts" })?;
            let is_first = place.offset == 0 && place.size > 0;
            let units = self.units(view, version, number, &part.extents, is_first)?;
            if !units.is_empty() {
                return Ok(Some((units, number + 1)));
            }
        }
        Ok(None)
    }

    pub(super) fn has_work(&self, view: &IndexView, version: &[u8]) -> Result<bool, MetadataError> {
        Ok(self.next_units(view, version, 0)?.is_some())
    }

    /// Joins and splits local runs into units of a piece's size. A piece always moves as a whole.
    fn units(
        &self,
        view: &IndexView,
        version: &[u8],
        part: u16,
        runs: &[ExtentRun],
        is_first_part: bool,
    ) -> Result<Vec<Unit>, MetadataError> {
        let begin = |offset, runs| Unit {
            range: StoredRange { version: version.to_vec(), part, offset, runs },
            is_first: is_first_part && offset == 0,
        };
        let (mut units, mut offset, mut room) = (Vec::new(), 0, 0);
        for &run in runs {
            let tier = StoredPiece::live(view, run.extent)?.map(|stored| stored.piece.class);
            let is_wanted = (tier == Some(self.class)) == (self.direction == Direction::Back);
            if tier.is_some() || !is_wanted {
                units.extend(is_wanted.then(|| begin(offset, vec![run])));
                (offset, room) = (offset + run.len, 0);
                continue;
            }
            let mut rest = run;
            while rest.len > 0 {
                if room == 0 || units.last().is_some_and(|it| it.range.runs.len() == RUNS_MAX) {
                    units.push(begin(offset, Vec::new()));
                    room = self.piece_max;
                }
                let len = rest.len.min(room);
                let unit = units.last_mut().expect("one was begun");
                unit.range.runs.push(ExtentRun { len, ..rest });
                rest = ExtentRun { offset: rest.offset + len, len: rest.len - len, ..rest };
                (offset, room) = (offset + len, room - len);
            }
        }
        Ok(units)
    }

    /// The next versions of a group that have work, among the rows that begin with `prefix`.
    pub(super) async fn scan(
        &self,
        store: &Store,
        group: GroupId,
        prefix: &[u8],
        after: VersionKey,
    ) -> Result<ScanPage, MetadataError> {
        let (own, goal, prefix) = (store.clone(), self.clone(), prefix.to_vec());
        let read = move || {
            let (view, mut page) = (own.view(group), ScanPage::default());
            let mut rows = view.below(VERSIONS, &prefix, Some(&after));
            for _ in 0..SCAN_STEPS * own.limits().sweep_rows {
                let Some((key, value)) = rows.next().transpose()? else {
                    return Ok(ScanPage { next: None, ..page });
                };
                let row = VersionRow::decode(&value)?;
                if goal.may_apply(&row) && goal.has_work(&view, &key)? {
                    page.versions.push(ScannedVersion { key: key.to_vec(), size: row.stored_size });
                }
                (*key).clone_into(page.next.get_or_insert_default());
            }
            Ok(page)
        };
        blocking(store.world(), read).await.map_err(|_| MetadataError::Unavailable)?
    }
}

pub(super) struct ScannedVersion {
    pub(super) key: VersionKey,
    pub(super) size: u64,
}

/// A page of a scan. It can be empty although more follow.
#[derive(Default)]
pub(super) struct ScanPage {
    pub(super) versions: Vec<ScannedVersion>,
    /// After which key the next page begins, unless this is the last.
    pub(super) next: Option<VersionKey>,
}

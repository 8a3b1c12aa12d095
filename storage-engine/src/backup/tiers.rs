//! What backups and restores do about the data in tiers.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId, Timestamp};

use super::chunks::Table;
use super::prune::{self, Retention};
use super::repository::{Listed, PLACES};
use super::restore::put_document;
use super::writer::Writer;
use super::{Backup, BackupError, Snapshot};
use crate::documents::DocumentError;
use crate::error::chain;
use crate::extents::Pieces;
use crate::format::backup::{Blob, Chunk, Manifest, Rows};
use crate::index::Transaction;
use crate::metadata::MetadataError;
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::{ExtentRow, ExtentRun, Packing, Row};
use crate::metadata::state_machine::Group;
use crate::metadata::tables::{document_key, parse_extent_key};
use crate::metadata::tier::{
    DamagedRow, DeletedPieceRow, StoredPiece, StoredTier, TIER, TierRow, decode_document,
};
use crate::model::{PieceId, TIER_CLASSES, Tier, TierCounts, TierProblem, all_groups};
use crate::store::Store;
use crate::tier::backups::{self, Pin, TargetContents};
use crate::tier::check::Listing;

/// Whether this row of `extents` is that of a piece.
pub(super) fn is_tiered(key: &[u8], row: &[u8]) -> bool {
    key.starts_with(&PieceId::PREFIX) && ExtentRow::decode(row).is_ok_and(|it| it.piece().is_some())
}

/// The pieces in a chunk of `extents`.
fn pieces_of(table: &Table) -> Result<Vec<StoredPiece>, MetadataError> {
    let mut pieces = Vec::new();
    for (key, value) in table.rows() {
        pieces.extend(StoredPiece::of(parse_extent_key(key)?, &ExtentRow::decode(value)?));
    }
    Ok(pieces)
}

fn unavailable(tier: &str, problem: &TierProblem) -> BackupError {
    BackupError::Store(format!(
        "the tier {tier} cannot be read ({problem}): try again when it works"
    ))
}

/// What the tiers have of the pieces that a backup refers to.
#[derive(Default)]
pub(super) struct TierCheck {
    pub(super) damaged: u64,
    /// Pieces whose tiers are unavailable.
    pub(super) unchecked: u64,
    /// The name of such a tier, and its problem.
    pub(super) problem: Option<String>,
}

impl Snapshot {
    /// Looks for the pieces in the rows that were copied. The store may have deleted some of them by
    /// now, but the hold keeps their files.
    pub(super) async fn check_tiers(
        &self,
        writer: &mut Writer<'_>,
        groups: &[Rows],
    ) -> Result<TierCheck, BackupError> {
        let tiers = StoredTier::all(&self.store.view(GroupId::SYSTEM))?;
        let (mut check, mut failed) = (TierCheck::default(), BTreeSet::<u8>::new());
        for (group, rows) in all_groups().zip(groups) {
            let mut listings = BTreeMap::new();
            for StoredTier { tier, .. } in &tiers {
                listings.insert(tier.class, (&tier.name, Listing::new(&self.store, tier, group)));
            }
            for chunk in &rows.chunks {
                if chunk.packed.is_none() || !chunk.first.starts_with(&PieceId::PREFIX) {
                    continue;
                }
                writer.lock().await?;
                let pieces = pieces_of(&writer.table(chunk).await?)?;
                for piece in pieces {
                    let class = piece.piece.class;
                    match listings.get_mut(&class) {
                        None => check.damaged += 1,
                        Some(_) if failed.contains(&class) => check.unchecked += 1,
                        Some((name, listing)) => match listing.is_damaged(piece).await {
                            Ok(is_damaged) => check.damaged += u64::from(is_damaged),
                            Err(error) => {
                                failed.insert(class);
                                check.unchecked += 1;
                                check.problem = Some(format!("{name}: {}", chain(&error)));
                            }
                        },
                    }
                }
            }
        }
        Ok(check)
    }

    pub(super) fn tier_counts(&self) -> Result<TierCounts, BackupError> {
        let mut counts = TierCounts::default();
        for group in self.store.data_groups() {
            for class in TIER_CLASSES {
                counts += TierRow::read(&self.view(group)?, class)?.counts;
            }
        }
        Ok(counts)
    }

    /// Keeps the pieces of a backup in their tiers. This precedes its commit.
    pub(super) async fn pin(&self, manifest: &Manifest) -> Result<(), BackupError> {
        let Some(pin) = Pin::needed_by(manifest) else { return Ok(()) };
        match backups::pin(&self.store, Blob::of(&manifest.encode()).name(), &pin).await {
            // A store that cannot write needs its backup most. The next one to this target adds the pin.
            Err(DocumentError::Metadata(
                error @ (MetadataError::DriveFailed(_) | MetadataError::TooFewDrives(_)),
            )) => {
                tracing::warn!(%error, "the store cannot record that this backup needs its tiers");
                Ok(())
            }
            result => result.map_err(BackupError::store),
        }
    }

    /// Prunes the target, and then releases the pieces that only the removed backups needed.
    pub(super) async fn prune(
        &self,
        writer: &mut Writer<'_>,
        known: &[Listed],
        retention: Retention,
        has_finished: bool,
    ) -> Result<usize, BackupError> {
        let mut contents = TargetContents::default();
        let protected = prune::prune(writer, known, retention, has_finished, &mut contents).await?;
        backups::follow(&self.store, contents).await.map_err(BackupError::store)?;
        Ok(protected)
    }
}

impl Backup {
    /// Makes a restore of the whole store refer to the data in tiers, even if the backup includes it.
    pub fn leave_data_in_tiers(&mut self) {
        self.leaves_tiered = true;
    }

    /// The bytes in tiers that such a restore does not write to the drives.
    pub fn bytes_left_in_tiers(&self) -> u64 {
        let tiered = self.manifest.summary.tiered;
        if self.leaves_tiered { tiered.bytes } else { tiered.left_out() }
    }

    /// The extents of a chunk that the backup may include, and that the restore leaves out.
    pub(super) fn left_in_tiers(&self, table: &Table) -> Result<BTreeSet<ExtentId>, BackupError> {
        if !self.leaves_tiered {
            return Ok(BTreeSet::new());
        }
        let tiered = table.rows().filter(|(key, row)| is_tiered(key, row));
        Ok(tiered.map(|(key, _)| parse_extent_key(key)).collect::<Result<_, _>>()?)
    }
}

/// Pins the backup that a store was restored from, whose own pin is newer than its rows. Later backups
/// of the original may refer to the same pieces.
pub(super) fn pin_origin(system: &mut Group, origin: &Manifest) -> Result<(), MetadataError> {
    if !StoredTier::all(&system.index.view())?.is_empty() {
        let key = document_key(backups::KIND, &Blob::of(&origin.encode()).name());
        put_document(system, &key, Pin::of(origin).encode());
    }
    Ok(())
}

/// Takes a piece whose bytes were restored to the drives out of its tier. Its file counts as deleted
/// at this position and log time, so it stays while a backup or another copy of the store may need it.
pub(super) fn make_local(
    transaction: &mut Transaction<'_>,
    id: &[u8],
    row: &mut ExtentRow,
    (position, time): (u64, Timestamp),
) -> Result<(), MetadataError> {
    let Packing::Tiered(piece) = std::mem::take(&mut row.packing) else { return Ok(()) };
    let mut state = TierRow::read(transaction, piece.class)?;
    state.counts.remove_piece(&piece, row.len);
    if transaction.row::<DamagedRow>(&DamagedRow::key(id))?.is_some() {
        transaction.remove(DamagedRow::TABLE, &DamagedRow::key(id));
        state.counts.damaged = state.counts.damaged.saturating_sub(1);
    }
    state.counts.deleted_pieces += 1;
    state.counts.deleted_bytes += row.len;
    transaction.put(TierRow::TABLE, &TierRow::key(piece.class), &state.encode());
    let key = DeletedPieceRow::key(piece.class, id);
    let deleted = DeletedPieceRow { piece: *piece, len: row.len, position, time };
    transaction.put(DeletedPieceRow::TABLE, &key, &deleted.encode());
    Ok(())
}

/// Pieces that a backup refers to. A running store reads them from the tiers that the backup names.
pub(super) struct SavedPieces<'a> {
    store: &'a Store,
    pieces: BTreeMap<ExtentId, StoredPiece>,
    tiers: BTreeMap<u8, Tier>,
}

impl<'a> SavedPieces<'a> {
    pub(super) fn new(store: &'a Store) -> Self {
        Self { store, pieces: BTreeMap::new(), tiers: BTreeMap::new() }
    }

    /// Adds the wanted pieces of a chunk of `extents`.
    pub(super) async fn add(
        &mut self,
        backup: &Backup,
        chunk: &Chunk,
        wanted: &BTreeSet<Vec<u8>>,
    ) -> Result<(), BackupError> {
        if !chunk.first.starts_with(&PieceId::PREFIX) {
            return Ok(());
        }
        let table = backup.repository.table(chunk).await?;
        let rows: Vec<_> = table.rows().filter(|(key, _)| wanted.contains(*key)).collect();
        for (key, value) in rows {
            let id = parse_extent_key(key)?;
            let Some(stored) = StoredPiece::of(id, &ExtentRow::decode(value)?) else { continue };
            let class = stored.piece.class;
            if !self.tiers.contains_key(&class)
                && let Some(bytes) = backup.document(TIER, &class.to_string()).await?
            {
                self.tiers.insert(class, decode_document(&bytes)?);
            }
            self.pieces.insert(id, stored);
        }
        Ok(())
    }

    pub(super) fn has(&self, id: ExtentId) -> bool {
        self.pieces.contains_key(&id)
    }

    pub(super) async fn read(&self, run: ExtentRun) -> Result<Bytes, BackupError> {
        let stored = self.pieces.get(&run.extent);
        let found = stored.and_then(|it| Some((it, self.tiers.get(&it.piece.class)?)));
        let (stored, tier) = found.ok_or_else(|| BackupError::Damaged(PLACES.to_owned()))?;
        let range = run.offset..run.offset + run.len;
        let mut reader = self.store.extents().piece_reader(tier, stored.clone(), range);
        let mut body = Pieces::default();
        loop {
            match reader.try_next().await {
                Ok(Some(bytes)) => body.push(bytes),
                Ok(None) => return Ok(body.join()),
                Err(problem) if problem.is_damage() => {
                    return Err(BackupError::Damaged(
                        tier.piece_name(stored.id, stored.piece.nonce),
                    ));
                }
                Err(problem) => return Err(unavailable(&tier.name, &problem)),
            }
        }
    }
}

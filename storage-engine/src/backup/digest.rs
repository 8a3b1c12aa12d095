//! A hash of all rows, with which the simulator compares a backup with a full scan of its snapshot.

use coffer_types::GroupId;
use futures::future::BoxFuture;

use super::{Backup, BackupError, Snapshot, chunks};
use crate::index::TableId;
use crate::metadata::MetadataError;
use crate::metadata::tables::TABLES;
use crate::model::all_groups;

impl Snapshot {
    /// Hashes all rows that a backup of it must have.
    pub fn rows_digest(&self) -> Result<[u8; 32], BackupError> {
        let mut hasher = blake3::Hasher::new();
        for group in all_groups() {
            let view = self.view(group)?;
            for (table, name) in (0..).map(TableId).zip(TABLES) {
                for row in chunks::rows_after(&view, table, None) {
                    let (key, value) = row.map_err(MetadataError::from)?;
                    add_row(&mut hasher, group, name, &key, &value);
                }
            }
        }
        Ok(hasher.finalize().into())
    }
}

impl Backup {
    /// Hashes all rows as a restore reads them. Equal to [`Snapshot::rows_digest`].
    pub fn rows_digest(&self) -> BoxFuture<'_, Result<[u8; 32], BackupError>> {
        Box::pin(async move {
            let mut hasher = blake3::Hasher::new();
            for (group, rows) in all_groups().zip(&self.manifest.groups) {
                for chunk in &rows.chunks {
                    for (key, value) in self.repository.table(chunk).await?.rows() {
                        add_row(&mut hasher, group, &chunk.table, key, value);
                    }
                }
            }
            Ok(hasher.finalize().into())
        })
    }
}

fn add_row(hasher: &mut blake3::Hasher, group: GroupId, table: &str, key: &[u8], value: &[u8]) {
    hasher.update(&group.0.to_be_bytes());
    for field in [table.as_bytes(), key, value] {
        hasher.update(&(field.len() as u64).to_be_bytes()).update(field);
    }
}

//! Copies one table, and reads from the index only what has changed since the previous backup.
//!
//! A chunk has all rows after the last key of its predecessor, up to its own last key. The copy
//! walks the table in key order. Where it stands at the start of a chunk of the previous backup, it
//! reuses that chunk, with a delta if a few of its keys have changed. Everywhere else, and whenever
//! something is in doubt, it cuts a new chunk from the index. So without a previous backup it is a
//! full scan.

use std::collections::BTreeSet;

use coffer_types::GroupId;

use super::repository::{ROWS, if_whole, row_files_of};
use super::writer::Writer;
use super::{BackupError, Progress, Snapshot, chunks};
use crate::format::backup::{Blob, Chunk, Delta};
use crate::index::TableId;
use crate::metadata::MetadataError;
use crate::metadata::tables::{ALIASES, ATTRIBUTES, NULLS, OBJECTS, VERSIONS, table_name};

/// The tables in the order of object keys, where a few changes can touch every chunk. Never add
/// `extents`, whose packs follow its chunk files, or `documents`: a replaced secret would stay in
/// later backups.
const TABLES_WITH_DELTAS: [TableId; 5] = [OBJECTS, VERSIONS, NULLS, ALIASES, ATTRIBUTES];
/// Times `Limits::chunk_rows`: a shorter chunk file is cheap to write again, so it gets no delta.
const CHUNK_BYTES_MIN: u64 = 4;
/// Times `Limits::chunk_rows`: the bytes of changes that end a delta file. Chunks share a file
/// because each costs a flush or a request, but a restore reads it once for each of them.
const DELTA_FILE_BYTES: u64 = 64;

/// A chunk of the previous backup.
pub(super) struct Candidate<'a> {
    chunk: &'a Chunk,
    /// The last key of its predecessor.
    after: Option<&'a [u8]>,
    /// All keys in its range that may have changed, in ascending order.
    changed: &'a [&'a [u8]],
}

/// Divides the sorted keys that have changed in a table among its chunks in the previous backup.
pub(super) fn candidates<'a>(
    previous: &'a [Chunk],
    table: TableId,
    mut changed: &'a [&'a [u8]],
) -> Vec<Candidate<'a>> {
    let (mut all, mut after) = (Vec::new(), None);
    for chunk in previous.iter().filter(|chunk| chunk.table == table_name(table)) {
        let last = chunk.last.as_slice();
        let (own, later) = changed.split_at(changed.partition_point(|key| *key <= last));
        all.push(Candidate { chunk, after, changed: own });
        after = Some(last);
        changed = later;
    }
    // Otherwise each backup of a growing table would add a small chunk.
    if !changed.is_empty() {
        all.pop();
    }
    all
}

/// Changes whose delta file is not written yet.
#[derive(Default)]
struct Pending {
    delta: Delta,
    bytes: u64,
    /// The indexes of the chunks that will refer to the file.
    chunks: Vec<usize>,
}

/// The delta file that was read last. Its chunks are mostly adjacent.
#[derive(Default)]
struct CachedDelta {
    file: Option<Blob>,
    delta: Delta,
}

/// The copy of one table of one group.
pub(super) struct TableCopy<'a, 'w> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) writer: &'a mut Writer<'w>,
    pub(super) progress: &'a Progress,
    pub(super) group: GroupId,
    pub(super) table: TableId,
}

impl TableCopy<'_, '_> {
    /// Returns the chunks of the table, once the target has all their rows.
    pub(super) async fn run(
        mut self,
        candidates: &[Candidate<'_>],
    ) -> Result<Vec<Chunk>, BackupError> {
        // A delta file is replaced for all its chunks at once, so that it can be pruned.
        let changed = candidates.iter().filter(|old| !old.changed.is_empty());
        let outdated: BTreeSet<Blob> = changed.filter_map(|old| old.chunk.delta).collect();
        let mut all = Vec::<Chunk>::new();
        let mut pending = Pending::default();
        let mut cache = CachedDelta::default();
        loop {
            let after = all.last().map(|chunk| chunk.last.as_slice());
            let old = self.reusable(candidates, after);
            if let Some(old) = old
                && old.changed.is_empty()
                && old.chunk.delta.is_none_or(|file| !outdated.contains(&file))
            {
                all.push(old.chunk.clone());
            } else if let Some(old) = old
                && let Some(delta) = self.next_delta(old, &mut cache).await?
            {
                // A new key may lie between this chunk and its predecessor.
                let first = delta.0.keys().take(1).fold(&old.chunk.first, Ord::min).clone();
                pending.chunks.push(all.len());
                pending.bytes += delta.bytes();
                pending.delta.0.extend(delta.0);
                all.push(Chunk { first, ..old.chunk.clone() });
            } else if let Some(chunk) = self.cut(after).await? {
                all.push(chunk);
            } else {
                self.write_delta(pending, &mut all).await?;
                return Ok(all);
            }
            if pending.bytes >= DELTA_FILE_BYTES * self.chunk_rows() {
                self.write_delta(std::mem::take(&mut pending), &mut all).await?;
            }
        }
    }

    fn chunk_rows(&self) -> u64 {
        self.snapshot.store.limits().chunk_rows
    }

    /// The previous chunk that begins exactly after this key, if the target still has its files.
    fn reusable<'c>(
        &self,
        candidates: &'c [Candidate<'c>],
        after: Option<&[u8]>,
    ) -> Option<&'c Candidate<'c>> {
        let old = &candidates[candidates.binary_search_by(|old| old.after.cmp(&after)).ok()?];
        row_files_of(old.chunk).all(|file| self.writer.has(file)).then_some(old)
    }

    /// All changes since the chunk's file was written; `None` if the chunk has to be cut again.
    async fn next_delta(
        &mut self,
        old: &Candidate<'_>,
        cache: &mut CachedDelta,
    ) -> Result<Option<Delta>, BackupError> {
        let Candidate { chunk, changed, .. } = *old;
        // The file is compressed and the delta is measured before that, so this is far less than
        // half of the rows. Beyond it, a scan is cheaper than the lookups.
        let bytes_max = chunk.rows.len / 2;
        if !TABLES_WITH_DELTAS.contains(&self.table)
            || chunk.rows.len < CHUNK_BYTES_MIN * self.chunk_rows()
            || changed.iter().map(|key| key.len() as u64).sum::<u64>() > bytes_max
        {
            return Ok(None);
        }
        let Some(mut delta) = self.previous_delta(chunk, cache).await? else { return Ok(None) };
        let view = self.snapshot.view(self.group)?;
        let mut bytes_read = 0;
        for key in changed {
            let value = view.get(self.table, key).map_err(MetadataError::from)?;
            let value = value.map(|value| value.to_vec());
            bytes_read += (key.len() + value.as_ref().map_or(0, Vec::len)) as u64;
            if bytes_read > bytes_max {
                return Ok(None);
            }
            delta.0.insert(key.to_vec(), value);
        }
        Ok((delta.bytes() <= bytes_max).then_some(delta))
    }

    /// The changes that a chunk had in the previous backup; `None` if their file is damaged.
    async fn previous_delta(
        &mut self,
        chunk: &Chunk,
        cache: &mut CachedDelta,
    ) -> Result<Option<Delta>, BackupError> {
        let Some(file) = chunk.delta else { return Ok(Some(Delta::default())) };
        if cache.file != Some(file) {
            let read = self.writer.repository.delta(&chunk.table, file).await;
            let Some(delta) = if_whole(read)? else {
                self.writer.distrust((ROWS, file)).await?;
                return Ok(None);
            };
            *cache = CachedDelta { file: Some(file), delta };
        }
        Ok(Some(cache.delta.between(&chunk.first, &chunk.last)))
    }

    /// Reads the next chunk from the index and writes it; `None` at the end of the table.
    async fn cut(&mut self, after: Option<&[u8]>) -> Result<Option<Chunk>, BackupError> {
        let rows = self.chunk_rows();
        let cut = chunks::cut(&self.snapshot.view(self.group)?, self.table, after, rows)?;
        let Some((chunk, file)) = cut else { return Ok(None) };
        self.writer.put_as((ROWS, chunk.rows), file).await?;
        self.progress.advance(chunk.rows.len);
        Ok(Some(chunk))
    }

    async fn write_delta(
        &mut self,
        pending: Pending,
        all: &mut [Chunk],
    ) -> Result<(), BackupError> {
        if pending.chunks.is_empty() {
            return Ok(());
        }
        let bytes = pending.delta.encode(table_name(self.table)).map_err(BackupError::store)?;
        let file = self.writer.put(ROWS, bytes.into()).await?;
        self.progress.advance(file.len);
        for at in pending.chunks {
            all[at].delta = Some(file);
        }
        Ok(())
    }
}

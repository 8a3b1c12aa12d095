//! Tables in chunks. A chunk ends after a key with a certain hash, wherever it began. So a change
//! alters only the chunk that it is in, and the others are in the target already.

use std::ops::Bound;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};

use super::repository::{ROWS, Repository, path};
use super::{Backup, BackupError};
use crate::format::backup::{Blob, Chunk, Delta, Extent};
use crate::format::dump::{Block, DumpError, DumpHeader, DumpReader, DumpWriter};
use crate::format::{Position, crc64};
use crate::index::{IndexError, IndexView, Key, TableId, Value};
use crate::metadata::MetadataError;
use crate::metadata::cluster::is_cluster_row;
use crate::metadata::rows::{ExtentRow, GcReason, GcRow, Packing, Row};
use crate::metadata::tables::{DOCUMENTS, EXTENTS, GC, PACKS, document_key, table_name};
use crate::store::store_keys::{HANDOVER, KIND};

/// A chunk also ends after so many bytes of rows.
const BYTES_MAX: usize = 4 << 20;

/// The rows of a table that belong in a backup.
pub(super) fn rows_after<'v>(
    view: &'v IndexView,
    table: TableId,
    after: Option<&[u8]>,
) -> impl Iterator<Item = Result<(Key<'v>, Value<'v>), IndexError>> {
    let from = after.map_or(Bound::Unbounded, Bound::Excluded);
    // A restore gives a store without peers. And with the handover, a store key that has leaked
    // would open this backup and reveal its successor.
    let handover = document_key(KIND, HANDOVER);
    let is_left_out =
        move |key: &[u8]| is_cluster_row(table, key) || (table == DOCUMENTS && *key == *handover);
    // A backup has each extent by itself, so that packing changes none of its bytes.
    let to = if table == PACKS { Bound::Excluded(&[][..]) } else { Bound::Unbounded };
    view.range(table, from, to).filter_map(move |row| match row {
        Ok((key, _)) if is_left_out(&key) => None,
        Ok((key, value)) => without_packing(table, value).map(|value| Ok((key, value))),
        Err(error) => Some(Err(error)),
    })
}

/// A row as it would be in a store without packs; `None` if that would not have it.
fn without_packing(table: TableId, value: Value<'_>) -> Option<Value<'_>> {
    // In a restored store, such a row would have the only shards of its extent deleted.
    if table == GC && GcRow::decode(&value).is_ok_and(|row| row.reason == GcReason::Packed) {
        return None;
    }
    match (table == EXTENTS).then(|| ExtentRow::decode(&value)) {
        Some(Ok(row)) if row.packing == Packing::Pack => None,
        Some(Ok(row)) if row.member().is_some() => {
            let row = ExtentRow { drives: vec![0], packing: Packing::None, ..row };
            Some(Value::owned(row.encode()))
        }
        _ => Some(value),
    }
}

/// The next chunk of a table, of about `rows` rows, and its file; `None` at the end.
pub(super) fn cut(
    view: &IndexView,
    table: TableId,
    after: Option<&[u8]>,
    rows: u64,
) -> Result<Option<(Chunk, Bytes)>, BackupError> {
    let mut range = rows_after(view, table, after).peekable();
    if range.peek().is_none() {
        return Ok(None);
    }
    // These rows are short, and a pack ends with its chunk.
    let rows = if table == EXTENTS { 4 * rows } else { rows };
    let table = table_name(table).to_owned();
    let header = DumpHeader {
        name: String::new(),
        position: Position::default(),
        tables: vec![table.clone()],
    };
    let mut dump = DumpWriter::new(Vec::new(), &header).map_err(BackupError::store)?;
    let (mut first, mut last, mut bytes) = (None, Vec::new(), 0);
    for row in range {
        let (key, value) = row.map_err(MetadataError::from)?;
        dump.push(0, &key, &value).map_err(BackupError::store)?;
        first.get_or_insert_with(|| key.to_vec());
        (*key).clone_into(&mut last);
        bytes += key.len() + value.len();
        // A CRC is linear, and many keys are counters: the product mixes its bits.
        if bytes >= BYTES_MAX || crc64(&key).wrapping_mul(0x9e37_79b9_7f4a_7c15) <= u64::MAX / rows
        {
            break;
        }
    }
    let file = dump.finish().map_err(BackupError::store)?.0;
    let first = first.unwrap_or_default();
    let chunk = Chunk { table, first, last, rows: Blob::of(&file), packed: None, delta: None };
    Ok(Some((chunk, file.into())))
}

/// An extent, from its row.
pub(super) fn extent(key: &[u8], value: &[u8]) -> Result<Extent, MetadataError> {
    let id = key.try_into().map_err(|_| MetadataError::Row { table: "extents" })?;
    let ExtentRow { len, crc64, .. } = ExtentRow::decode(value)?;
    Ok(Extent { id: ExtentId::from_bytes(id), len, crc64 })
}

/// The rows of a chunk.
pub(super) struct Table {
    blocks: Vec<Block>,
    delta: Delta,
}

impl Table {
    /// In the order of their keys, with the delta applied.
    pub(super) fn rows(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        let changes = &self.delta.0;
        let saved = self.blocks.iter().flat_map(Block::rows);
        let mut rows: Vec<_> = saved.filter(|(key, _)| !changes.contains_key(*key)).collect();
        if !changes.is_empty() {
            for (key, value) in changes {
                rows.extend(value.as_deref().map(|value| (key.as_slice(), value)));
            }
            // The stable sort merges two sorted runs in linear time.
            rows.sort_by_key(|(key, _)| *key);
        }
        rows.into_iter()
    }
}

impl Repository {
    /// The only reader of chunks, so that no caller can overlook a delta.
    pub(super) async fn table(&self, chunk: &Chunk) -> Result<Table, BackupError> {
        let delta = match chunk.delta {
            Some(file) => self.delta(&chunk.table, file).await?.between(&chunk.first, &chunk.last),
            None => Delta::default(),
        };
        let file = self.read((ROWS, chunk.rows)).await?;
        let blocks = DumpReader::open(&file[..])
            .and_then(|mut dump| std::iter::from_fn(|| dump.next_block().transpose()).collect())
            .map_err(|error| unreadable(chunk.rows, &error))?;
        Ok(Table { blocks, delta })
    }

    pub(super) async fn delta(&self, table: &str, file: Blob) -> Result<Delta, BackupError> {
        let bytes = self.read((ROWS, file)).await?;
        Delta::parse(table, &bytes).map_err(|error| unreadable(file, &error))
    }
}

fn unreadable(file: Blob, error: &DumpError) -> BackupError {
    match error {
        DumpError::NewerVersion { .. } => BackupError::Newer,
        _ => BackupError::Damaged(path((ROWS, file))),
    }
}

impl Backup {
    /// The chunks of a table that may have keys with this prefix.
    pub(super) fn chunks(&self, group: GroupId, table: TableId, prefix: &[u8]) -> Vec<&Chunk> {
        let all = self.manifest.groups.get(usize::from(group.0)).map_or(&[][..], |it| &it.chunks);
        let may_have = |chunk: &&Chunk| {
            let begins_before = *chunk.first <= *prefix || chunk.first.starts_with(prefix);
            chunk.table == table_name(table) && begins_before && *prefix <= *chunk.last
        };
        all.iter().filter(may_have).collect()
    }

    /// The row with this key.
    pub(super) async fn row<R: Row>(
        &self,
        group: GroupId,
        key: &[u8],
    ) -> Result<Option<R>, BackupError> {
        let Some(chunk) = self.chunks(group, R::TABLE, key).first().copied() else {
            return Ok(None);
        };
        let table = self.repository.table(chunk).await?;
        let found = table.rows().find(|(found, _)| *found == key);
        Ok(found.map(|(_, value)| R::decode(value)).transpose()?)
    }
}

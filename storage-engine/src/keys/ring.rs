//! Loading and storing the keys of group 0.
//!
//! Each key is a sealed document. Every change also rewrites one empty document, whose revision
//! tells whether the keys in memory are current, and orders concurrent changes.

use std::sync::Arc;

use coffer_types::GroupId;

use super::KEY_DOCUMENTS;
use crate::encryption::{CachedKeys, KeyRecord, KeySet, Sealer};
use crate::index::IndexView;
use crate::metadata::command::{Command, DocumentWrite, Write};
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::tables::document_key;
use crate::metadata::{MetadataError, query};
use crate::model::kinds::KEYRING;
use crate::store::Store;

const REVISION_NAME: &str = "revision";

/// How often to try a change while other keys keep changing.
pub(super) const TRIES: usize = 16;

/// The keys as they are now. While group 0 does not change, this reads no row.
pub(super) fn load(store: &Store) -> Result<Arc<KeySet>, MetadataError> {
    let (view, cached) = (store.view(GroupId::SYSTEM), store.keyring().cached.load());
    let position = view.position().index;
    if cached.position == position {
        return Ok(Arc::clone(&cached.keys));
    }
    let row = query::get::<DocumentRow>(&view, &document_key(KEYRING, REVISION_NAME))?;
    let revision = row.map_or(0, |row| row.revision);
    let keys = if cached.keys.revision == revision {
        Arc::clone(&cached.keys)
    } else {
        Arc::new(KeySet::new(
            revision,
            records(&view, &store.keys()?.sealer)?.into_iter().flatten(),
        ))
    };
    store.keyring().cached.store(Arc::new(CachedKeys { position, keys: Arc::clone(&keys) }));
    Ok(keys)
}

/// All stored keys; `None` for each that [`open`] cannot read.
pub(super) fn records(
    view: &IndexView,
    sealer: &Sealer,
) -> Result<Vec<Option<KeyRecord>>, MetadataError> {
    let mut rows = query::with_prefix(view, DocumentRow::TABLE, &document_key(KEY_DOCUMENTS, ""));
    let mut records = Vec::new();
    while let Some((key, row)) = query::next_row(&mut rows)? {
        records.push(open(sealer, &key, &row));
    }
    Ok(records)
}

/// `None` if another store key has sealed it. Such a key counts as missing, and does not keep the
/// others from working.
fn open(sealer: &Sealer, row_key: &[u8], row: &DocumentRow) -> Option<KeyRecord> {
    KeyRecord::decode(&sealer.open(row_key, &row.bytes).ok()?)
}

/// The command that stores a key, unless any key has changed since `seen` was loaded.
pub(super) fn put(store: &Store, seen: &KeySet, record: &KeyRecord) -> Command {
    let name = document_name(record);
    let row_key = document_key(KEY_DOCUMENTS, &name);
    let bytes = store.last_keys().sealer.seal(&row_key, &record.encode(), store.rand());
    // A new key must not replace one that cannot be read at the moment.
    let is_new = seen.named(record.owner, record.name.as_str()).is_none();
    command(seen, &name, is_new.then_some(0), Some(bytes))
}

/// The command that removes a key, on the same condition.
pub(super) fn remove(seen: &KeySet, record: &KeyRecord) -> Command {
    command(seen, &document_name(record), None, None)
}

fn document_name(record: &KeyRecord) -> String {
    format!("{}/{}", record.owner, record.name)
}

fn command(
    seen: &KeySet,
    name: &str,
    expected_revision: Option<u64>,
    bytes: Option<Vec<u8>>,
) -> Command {
    let revision =
        DocumentWrite::new(KEYRING, REVISION_NAME, Some(seen.revision), Some(Vec::new()));
    let key = DocumentWrite::new(KEY_DOCUMENTS, name, expected_revision, bytes);
    Command::WriteBatch(vec![Write::Document(revision), Write::Document(key)])
}

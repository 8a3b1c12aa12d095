//! Reading and writing documents.

use coffer_types::GroupId;
use zeroize::Zeroizing;

use super::{Document, DocumentError, DocumentKind, PutDocument};
use crate::encryption::Sealer;
use crate::index::IndexView;
use crate::metadata::MetadataError;
use crate::metadata::command::{Command, DocumentWrite, Outcome, Write};
use crate::metadata::query;
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::tables::document_key;
use crate::store::Store;

/// One document.
pub(crate) fn get(
    store: &Store,
    kind: DocumentKind,
    name: &str,
) -> Result<Option<Document>, DocumentError> {
    let row = query::get(&store.view(GroupId::SYSTEM), &document_key(kind, name))?;
    row.map(|row| open(store, kind, name.to_owned(), row)).transpose()
}

/// All documents of a kind, by name.
pub(crate) fn list(store: &Store, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
    let rows = rows(&store.view(GroupId::SYSTEM), kind)?;
    rows.into_iter().map(|(name, row)| open(store, kind, name, row)).collect()
}

/// The names of the documents of a kind that another store key has sealed.
pub(crate) fn unreadable(store: &Store, kind: DocumentKind) -> Result<Vec<String>, DocumentError> {
    let rows = rows(&store.view(GroupId::SYSTEM), kind)?;
    let mut names = Vec::new();
    for (name, row) in rows {
        match open(store, kind, name, row) {
            Ok(_) => {}
            Err(DocumentError::Sealed(name)) => names.push(name),
            Err(error) => return Err(error),
        }
    }
    Ok(names)
}

pub(super) fn rows(
    system: &IndexView,
    kind: DocumentKind,
) -> Result<Vec<(String, DocumentRow)>, MetadataError> {
    let prefix = document_key(kind, "");
    let mut rows = query::with_prefix(system, DocumentRow::TABLE, &prefix);
    let mut named = Vec::new();
    while let Some((key, row)) = query::next_row(&mut rows)? {
        named.push((String::from_utf8_lossy(&key[prefix.len()..]).into_owned(), row));
    }
    Ok(named)
}

pub(super) fn open(
    store: &Store,
    kind: DocumentKind,
    name: String,
    row: DocumentRow,
) -> Result<Document, DocumentError> {
    let bytes = if row.sealed {
        let key = document_key(kind, &name);
        let opened = store.keys()?.sealer.open(&key, &row.bytes);
        opened.map_err(|_| DocumentError::Sealed(name.clone()))?
    } else {
        Zeroizing::new(row.bytes)
    };
    Ok(Document { name, revision: row.revision, bytes })
}

/// Whether this key decrypts the sealed documents of a system index. Only the first one is tried.
pub(crate) fn open_with(system: &IndexView, sealer: &Sealer) -> Result<bool, MetadataError> {
    let mut rows = query::with_prefix(system, DocumentRow::TABLE, &[]);
    while let Some((key, row)) = query::next_row::<DocumentRow>(&mut rows)? {
        if row.sealed {
            return Ok(sealer.open(&key, &row.bytes).is_ok());
        }
    }
    Ok(true)
}

/// Writes and removes documents: all of them, or none if one has another revision than expected.
/// Returns the revision of those that were written; 0 if all were removed.
pub(crate) async fn put(store: &Store, puts: &[PutDocument]) -> Result<u64, DocumentError> {
    let writes = puts.iter().map(|put| Write::Document(sealed(store, put))).collect();
    let command = Command::WriteBatch(writes);
    if !can_fit(store, &command) {
        return Err(DocumentError::TooLarge(puts.len()));
    }
    match store.commit(GroupId::SYSTEM, command).await? {
        Outcome::Batch { revision } => Ok(revision),
        Outcome::DocumentConflict { write, actual } => {
            let put = &puts[write];
            let (name, expected) = (put.name.clone(), put.expected_revision.unwrap_or_default());
            Err(DocumentError::Conflict { name, expected, actual })
        }
        other => unreachable!("a batch of documents has no outcome {other:?}"),
    }
}

/// The log would report a longer command as a full drive, and a cluster as a passing overload.
fn can_fit(store: &Store, command: &Command) -> bool {
    let len = command.encode().len();
    match store.member() {
        Some(_) => len <= store.limits().ordered_command_max(),
        None => len as u64 <= store.limits().segment_len,
    }
}

/// The write of a document, sealed if its kind is.
pub(crate) fn sealed(store: &Store, put: &PutDocument) -> DocumentWrite {
    let key = document_key(put.kind, &put.name);
    let bytes = put.bytes.as_ref().map(|bytes| {
        if put.kind.is_sealed() {
            store.last_keys().sealer.seal(&key, bytes, store.rand())
        } else {
            bytes.to_vec()
        }
    });
    DocumentWrite::new(put.kind, &put.name, put.expected_revision, bytes)
}

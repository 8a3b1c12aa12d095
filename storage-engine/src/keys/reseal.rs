//! Encrypts documents with the current store key: those that an earlier key has sealed, and those
//! that an earlier release has stored in plaintext although their kind is sealed by now.
//!
//! Each write requires the revision that was read, so any node may do this at any time.

use coffer_types::GroupId;
use zeroize::Zeroizing;

use crate::encryption::Sealer;
use crate::metadata::command::{Command, DocumentWrite, Outcome, Write};
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::{MetadataError, query};
use crate::model::kinds::DocumentKind;
use crate::store::Store;

/// The bytes of one command, unless a single document is larger.
const BATCH_BYTES: usize = 32 << 10;

/// The row keys of the documents that only an earlier key opens, or that lack their encryption.
pub(super) fn outdated(store: &Store) -> Result<Vec<Vec<u8>>, MetadataError> {
    let system = store.view(GroupId::SYSTEM);
    let keys = store.keys()?;
    let current = Sealer::new(keys.current.as_bytes());
    let mut found = Vec::new();
    let mut rows = query::with_prefix(&system, DocumentRow::TABLE, &[]);
    while let Some((key, row)) = query::next_row::<DocumentRow>(&mut rows)? {
        let is_outdated = if row.sealed {
            !keys.earlier.is_empty()
                && current.open(&key, &row.bytes).is_err()
                && keys.sealer.open(&key, &row.bytes).is_ok()
        } else {
            has_sealed_kind(&key)
        };
        if is_outdated {
            found.push(key.to_vec());
        }
    }
    Ok(found)
}

fn has_sealed_kind(row_key: &[u8]) -> bool {
    let name = row_key.split(|byte| *byte == 0).next();
    DocumentKind::ALL.iter().any(|kind| kind.is_sealed() && Some(kind.name().as_bytes()) == name)
}

/// Returns once no document is outdated.
pub(super) async fn all(store: &Store) -> Result<(), MetadataError> {
    for _ in 0..super::ring::TRIES {
        let mut pending = outdated(store)?;
        if pending.is_empty() {
            return Ok(());
        }
        while let Some(batch) = next_batch(store, &mut pending)? {
            let outcome = store.unfenced().propose(GroupId::SYSTEM, batch).await?;
            // The next pass picks up the documents of a batch that has lost a race.
            let is_written = matches!(outcome, Outcome::Batch { .. });
            tracing::debug!(is_written, left = pending.len(), "re-encrypting secrets");
        }
    }
    Err(MetadataError::Unavailable)
}

fn next_batch(store: &Store, pending: &mut Vec<Vec<u8>>) -> Result<Option<Command>, MetadataError> {
    let system = store.view(GroupId::SYSTEM);
    let keys = store.keys()?;
    let mut writes = Vec::new();
    let mut bytes = 0;
    while let Some(key) = pending.pop() {
        let Some(row) = query::get::<DocumentRow>(&system, &key)? else { continue };
        bytes += key.len() + row.bytes.len();
        if bytes > BATCH_BYTES && !writes.is_empty() {
            pending.push(key);
            break;
        }
        let damaged = || MetadataError::Row { table: "documents" };
        let value = if row.sealed {
            keys.sealer.open(&key, &row.bytes).map_err(|_| damaged())?
        } else {
            Zeroizing::new(row.bytes)
        };
        let (kind, name) =
            str::from_utf8(&key).ok().and_then(|key| key.split_once('\0')).ok_or_else(damaged)?;
        writes.push(Write::Document(DocumentWrite {
            kind: kind.to_owned(),
            name: name.to_owned(),
            expected_revision: Some(row.revision),
            sealed: true,
            bytes: Some(keys.sealer.seal(&key, &value, store.rand())),
        }));
    }
    Ok((!writes.is_empty()).then_some(Command::WriteBatch(writes)))
}

//! Documents: compare-and-swap by revision. A revision is the log position of the write, so that it
//! is never reused, not even after a removal.

use super::{LogPoint, Tables};
use crate::metadata::MetadataError;
use crate::metadata::command::DocumentWrite;
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::logged_document_key;

/// The revision of the document, if it is not the one that the write expects.
pub(super) fn conflict(
    tables: &Tables<'_, '_>,
    write: &DocumentWrite,
) -> Result<Option<u64>, MetadataError> {
    let key = logged_document_key(&write.kind, &write.name);
    let actual = tables.get::<DocumentRow>(&key)?.map_or(0, |row| row.revision);
    Ok(write.expected_revision.is_some_and(|expected| expected != actual).then_some(actual))
}

/// Writes or removes a document, whatever its revision is.
pub(super) fn write(tables: &mut Tables<'_, '_>, at: LogPoint, write: &DocumentWrite) {
    let key = logged_document_key(&write.kind, &write.name);
    match write.bytes.clone() {
        None => tables.remove::<DocumentRow>(&key),
        Some(bytes) => {
            tables.put(&key, &DocumentRow { revision: at.index, sealed: write.sealed, bytes });
        }
    }
}

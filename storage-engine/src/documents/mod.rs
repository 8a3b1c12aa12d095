//! Small typed values that the upper crates keep in the metadata log: accounts, access keys,
//! settings. Each has a revision and is changed by compare-and-swap; secret ones are sealed by the
//! store key before they reach the log.

pub(crate) mod access;
mod view;

use crate::error::ErrorKind;
use crate::metadata::MetadataError;
use crate::metadata::tables::document_key;

pub use crate::model::kinds::{self, DocumentKind};
pub use view::DocumentView;

/// A stored document.
#[derive(Clone, PartialEq, Eq)]
pub struct Document {
    /// Its name within its kind.
    pub name: String,
    /// Changes with every write; 0 means absent.
    pub revision: u64,
    /// Its bytes, decrypted if they were sealed.
    pub bytes: zeroize::Zeroizing<Vec<u8>>,
}

/// What to write.
pub struct PutDocument {
    /// Its kind, which decides whether it is sealed.
    pub kind: DocumentKind,
    /// Its name within the kind.
    pub name: String,
    /// The revision it must have now; 0 for a new one, `None` for any.
    pub expected_revision: Option<u64>,
    /// Its new bytes; `None` removes it.
    pub bytes: Option<zeroize::Zeroizing<Vec<u8>>>,
}

impl PutDocument {
    /// Writes these bytes, or removes the document, whatever its revision.
    pub(crate) fn new(kind: DocumentKind, name: String, bytes: Option<Vec<u8>>) -> Self {
        Self { kind, name, expected_revision: None, bytes: bytes.map(Into::into) }
    }
}

/// Whether a restore keeps the document whose row has this key.
pub(crate) fn is_restored(key: &[u8]) -> bool {
    let mut dropped = DocumentKind::ALL.iter().filter(|kind| !kind.is_restored());
    !dropped.any(|kind| key.starts_with(&document_key(*kind, "")))
}

/// Why a document call failed.
#[derive(Debug, thiserror::Error)]
pub enum DocumentError {
    /// Another write came first.
    #[error("the document {name} has revision {actual}, not {expected}")]
    Conflict {
        /// Its name.
        name: String,
        /// The revision that the caller expected.
        expected: u64,
        /// The revision that it has.
        actual: u64,
    },
    /// A sealed document does not open with the store key.
    #[error(
        "the document {0} cannot be decrypted with the store key: if `coffer store reset-key` was \
         interrupted, run it again; if this node has missed a rotation, restart it with the new key"
    )]
    Sealed(String),
    /// The documents do not fit into one command. Nothing was written.
    #[error("this change rewrites {0} records, which is too much for one step")]
    TooLarge(usize),
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

impl DocumentError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Conflict { .. } => ErrorKind::Conflict,
            Self::Sealed(_) => ErrorKind::Internal,
            Self::TooLarge(_) => ErrorKind::Invalid,
            Self::Metadata(error) => error.kind(),
        }
    }
}

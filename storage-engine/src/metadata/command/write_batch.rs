//! The command that makes several writes to one group, or none of them.
//!
//! A position of the log identifies a version, a holder of extents and an event. So each write that
//! changes an object gets a position of its own, as if it were a command: the last one that of the
//! batch, the others those of the placeholders before it.

use coffer_types::{BucketId, ObjectKey};
use serde::{Deserialize, Serialize};

use super::{Completion, CopyVersion, ExtendedWrite, NewExtent, NewPart, PartBytes, PutVersion};
use crate::model::WriteCondition;
use crate::model::kinds::DocumentKind;

/// One write of a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Write {
    /// Group 0: a document.
    Document(DocumentWrite),
    /// A version is added.
    Put(PutVersion),
    /// A version is copied.
    Copy(CopyVersion),
    /// The object is deleted, or hidden by a delete marker.
    Delete(BucketId, ObjectKey, WriteCondition),
    /// A part of an upload is added or replaced.
    Part(NewPart),
    /// An upload becomes a version of this key, whichever key it was begun for.
    Complete(Completion, ObjectKey),
    /// Changes nothing; the condition has to hold for the current version.
    Require(BucketId, ObjectKey, WriteCondition),
    /// Changes nothing; no current object may have a key with this prefix.
    RequireEmpty(BucketId, String),
    /// A write with attributes or encrypted bytes; see [`Self::with_extras`].
    Extended(Box<ExtendedWrite>),
    /// As [`Self::Copy`], but the source may be in a tier. The class must not be the standard one.
    /// Since format 6.
    Move(CopyVersion),
}

/// A document is written, or removed if `bytes` is absent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DocumentWrite {
    /// Its kind.
    pub kind: String,
    /// Its name within the kind.
    pub name: String,
    /// The revision that it must have before the batch, 0 if it must not exist; `None` accepts any.
    pub expected_revision: Option<u64>,
    /// Whether the bytes are sealed by the store key.
    pub sealed: bool,
    /// Its contents.
    pub bytes: Option<Vec<u8>>,
}

impl DocumentWrite {
    /// The caller has sealed the bytes if the kind requires that.
    pub(crate) fn new(
        kind: DocumentKind,
        name: &str,
        expected_revision: Option<u64>,
        bytes: Option<Vec<u8>>,
    ) -> Self {
        let (kind, sealed) = (kind.name().to_owned(), kind.is_sealed());
        Self { kind, name: name.to_owned(), expected_revision, sealed, bytes }
    }
}

impl Write {
    /// Whether it only removes.
    pub fn frees_space(&self) -> bool {
        match self {
            Self::Document(document) => document.bytes.is_none(),
            Self::Delete(..) | Self::Require(..) | Self::RequireEmpty(..) => true,
            Self::Put(_)
            | Self::Copy(_)
            | Self::Move(_)
            | Self::Part(_)
            | Self::Complete(..)
            | Self::Extended(_) => false,
        }
    }

    /// Whether it needs a position of its own.
    pub(crate) fn takes_position(&self) -> bool {
        !matches!(self, Self::Document(_) | Self::Require(..) | Self::RequireEmpty(..))
    }

    /// How many of these do.
    pub(crate) fn positions(writes: &[Self]) -> usize {
        writes.iter().filter(|write| write.takes_position()).count()
    }

    /// The bucket to which it adds a version.
    pub(crate) fn adds_to(&self) -> Option<BucketId> {
        match self {
            Self::Put(PutVersion { bucket, .. })
            | Self::Copy(CopyVersion { bucket, .. })
            | Self::Move(CopyVersion { bucket, .. }) => Some(*bucket),
            Self::Extended(extended) => extended.write.command().writes_to(),
            _ => None,
        }
    }

    /// The extents to which it gives their first row.
    pub(crate) fn new_extents(&self) -> &[NewExtent] {
        match self {
            Self::Put(PutVersion { extents, .. })
            | Self::Part(NewPart { bytes: PartBytes::New(extents), .. }) => extents,
            Self::Extended(extended) => extended.write.new_extents(),
            _ => &[],
        }
    }

    pub(super) fn new_extents_mut(&mut self) -> &mut [NewExtent] {
        match self {
            Self::Put(PutVersion { extents, .. })
            | Self::Part(NewPart { bytes: PartBytes::New(extents), .. }) => extents,
            Self::Extended(extended) => extended.write.new_extents_mut(),
            _ => &mut [],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::command::Command;

    #[test]
    fn golden_bytes() {
        let document = |name: &str, expected_revision, sealed, bytes| {
            let (kind, name) = ("k".to_owned(), name.to_owned());
            Write::Document(DocumentWrite { kind, name, expected_revision, sealed, bytes })
        };
        let batch = Command::WriteBatch(vec![
            document("a", None, false, None),
            document("b", Some(300), true, Some(vec![7, 8])),
        ]);
        let first = [0, 1, b'k', 1, b'a', 0, 0, 0];
        let second = [0, 1, b'k', 1, b'b', 1, 0xac, 2, 1, 1, 2, 7, 8];
        let golden = [&[2, 22, 2][..], &first, &second].concat();
        assert_eq!(batch.encode(), golden);
        assert_eq!(Command::decode(&golden).expect("decodes"), batch);
        assert!(!batch.frees_space());
        assert!(Command::WriteBatch(vec![document("a", None, false, None)]).frees_space());
    }

    #[test]
    fn golden_bytes_of_writes_to_objects() {
        let bucket = BucketId { epoch: coffer_types::WriterEpoch(1), counter: 2 };
        let key = || ObjectKey::parse("k").expect("a key");
        let absent = WriteCondition {
            if_none_match: Some(crate::model::TagCondition::Any),
            ..WriteCondition::default()
        };
        let put = PutVersion {
            bucket,
            key: key(),
            size: 0,
            etag: crate::model::TagRow::Text(String::new()),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            checksums: Vec::new(),
            extents: Vec::new(),
            condition: WriteCondition::default(),
            class: 0,
        };
        let batch = Command::WriteBatch(vec![
            Write::Put(put),
            Write::Delete(bucket, key(), WriteCondition::default()),
            Write::Require(bucket, key(), absent),
            Write::RequireEmpty(bucket, "p/".to_owned()),
        ]);
        let golden = [
            &[2, 22, 4][..],
            &[1, 1, 2, 1, b'k', 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
            &[3, 1, 2, 1, b'k', 0, 0, 0, 0],
            &[6, 1, 2, 1, b'k', 0, 1, 0, 0, 0],
            &[7, 1, 2, 2, b'p', b'/'],
        ]
        .concat();
        assert_eq!(batch.encode(), golden);
        assert_eq!(Command::decode(&golden).expect("decodes"), batch);
        assert_eq!(batch.placeholders(), 1);
    }
}

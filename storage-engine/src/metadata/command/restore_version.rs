//! The command that brings a version back from a backup.

use coffer_types::{BucketId, ObjectKey, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use super::{Command, Completion, PutVersion};
use crate::model::WriteCondition;

/// A new version with an old date. It is refused if a client has written to its key meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreVersion {
    /// The newest version or delete marker that the key must have; `None` if it must have none.
    pub after: Option<VersionSeq>,
    /// Its date in the backup.
    pub modified: Timestamp,
    /// What it is.
    pub version: Restored,
}

/// What a restored version is made of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Restored {
    /// One piece.
    Whole(PutVersion),
    /// The parts of an upload.
    Parts(Completion),
    /// Nothing: it is a delete marker.
    Marker(BucketId, ObjectKey),
}

impl Restored {
    /// Its bucket and its key.
    pub(crate) fn place(&self) -> (BucketId, &ObjectKey) {
        match self {
            Self::Whole(PutVersion { bucket, key, .. })
            | Self::Parts(Completion { bucket, key, .. })
            | Self::Marker(bucket, key) => (*bucket, key),
        }
    }

    /// The command by which a client would make it.
    pub(crate) fn command(&self) -> Command {
        match self.clone() {
            Self::Whole(put) => Command::PutVersion(put),
            Self::Parts(completion) => Command::CompleteUpload(completion),
            Self::Marker(bucket, key) => {
                let condition = WriteCondition::default();
                Command::DeleteVersion { bucket, key, version: None, condition }
            }
        }
    }
}

/// The key of the uploads that hold the parts of versions while they are imported. It tells those
/// that a crash has left from the uploads of clients.
pub const STAGING_KEY: &str = ".coffer-import";

pub(crate) fn staging_key() -> ObjectKey {
    ObjectKey::parse(STAGING_KEY).expect("a short key")
}

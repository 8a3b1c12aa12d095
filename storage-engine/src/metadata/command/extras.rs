//! Writes that carry attributes, or encrypted or compressed bytes. Other writes keep their own
//! commands, so they cost no byte more in the log.

use serde::{Deserialize, Serialize};

use coffer_types::ObjectKey;

use super::{
    Command, Completion, CopyVersion, NewExtent, NewPart, NewReplica, NewUpload, PartBytes,
    PutVersion, RestoreVersion, Restored, Write,
};
use crate::model::{Attributes, Compressed, VersionName};

/// What a write stores in addition to the fields of its command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteExtras {
    /// The attributes of the new version. An upload keeps them until it is completed.
    pub attributes: Option<Box<Attributes>>,
    /// How the bytes are encrypted or compressed, if they are. Ignored for a copy, which shares its
    /// source's.
    #[serde(with = "encoded")]
    pub encoded: Option<Encoded>,
}

/// Describes bytes that are encrypted, compressed or both. The size in the command itself is always
/// that of the plain bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Encoded {
    /// The bytes in the extents. Ignored when an upload begins.
    pub stored_size: u64,
    /// What is needed to decrypt them. The state machine only stores it.
    pub envelope: Option<Vec<u8>>,
    /// What is needed to decompress them.
    pub compressed: Option<Compressed>,
}

impl Encoded {
    /// `None` if the bytes are stored as they are.
    pub(crate) fn new(
        stored_size: u64,
        envelope: Option<Vec<u8>>,
        compressed: Option<Compressed>,
    ) -> Option<Self> {
        let is_encoded = envelope.is_some() || compressed.is_some();
        is_encoded.then_some(Self { stored_size, envelope, compressed })
    }

    /// For bytes that are only encrypted.
    pub(crate) fn encrypted(stored_size: u64, envelope: Vec<u8>) -> Self {
        Self { stored_size, envelope: Some(envelope), compressed: None }
    }
}

/// The bytes of [`WriteExtras::encoded`].
mod encoded {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Compressed, Encoded};

    /// The first two variants have the bytes of the `Option` that versions without compression
    /// read and write.
    #[derive(Serialize, Deserialize)]
    enum Stored {
        Plain,
        Encrypted { stored_size: u64, envelope: Vec<u8> },
        Compressed { stored_size: u64, envelope: Option<Vec<u8>>, compressed: Compressed },
    }

    #[allow(clippy::ref_option, reason = "serde passes a reference to the field")]
    pub(super) fn serialize<S: Serializer>(
        value: &Option<Encoded>,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        let stored = match value.clone() {
            Some(Encoded { stored_size, envelope, compressed: Some(compressed) }) => {
                Stored::Compressed { stored_size, envelope, compressed }
            }
            Some(Encoded { stored_size, envelope: Some(envelope), .. }) => {
                Stored::Encrypted { stored_size, envelope }
            }
            _ => Stored::Plain,
        };
        stored.serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<Encoded>, D::Error> {
        Ok(match Stored::deserialize(from)? {
            Stored::Plain => None,
            Stored::Encrypted { stored_size, envelope } => {
                Some(Encoded::encrypted(stored_size, envelope))
            }
            Stored::Compressed { stored_size, envelope, compressed } => {
                Encoded::new(stored_size, envelope, Some(compressed))
            }
        })
    }
}

/// A write with extras.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExtendedWrite {
    /// The write.
    pub write: ObjectWrite,
    /// What it stores in addition.
    pub extras: WriteExtras,
}

/// The writes that can have extras. This is not [`Command`] itself, so that damaged bytes cannot
/// nest commands without bound.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ObjectWrite {
    /// As [`Command::PutVersion`].
    Put(PutVersion),
    /// As [`Command::CopyVersion`].
    Copy(CopyVersion),
    /// As [`Command::BeginUpload`].
    Begin(NewUpload),
    /// As [`Command::PutPart`].
    Part(NewPart),
    /// As [`Command::CompleteUpload`].
    Complete(Completion),
    /// As [`Write::Complete`].
    CompleteAs(Completion, ObjectKey),
    /// As [`Command::RestoreVersion`].
    Restore(Box<RestoreVersion>),
    /// The same for a version of another store, which keeps this id.
    Import(Box<RestoreVersion>, VersionName),
    /// The same for a replica, whose place in the history `apply` decides.
    Replica(Box<RestoreVersion>, Box<NewReplica>),
    /// As [`Self::Put`], with the event of a copy. Only for a bucket that has a feed.
    Rewrite(PutVersion),
    /// As [`Self::Replica`], at a standby: it gets no default retention that its original lacks.
    ExactReplica(Box<RestoreVersion>, Box<NewReplica>),
    /// As [`Self::Restore`], whatever the bucket's quota. Since format 6.
    RestoreOverQuota(Box<RestoreVersion>),
    /// The same for [`Self::Part`].
    PartOverQuota(NewPart),
}

impl WriteExtras {
    /// Whether there is nothing to store.
    pub fn is_empty(&self) -> bool {
        self.encoded.is_none() && self.attributes.as_deref().is_none_or(Attributes::is_empty)
    }
}

impl ObjectWrite {
    /// The command without extras that has the same event, and writes to the same bucket.
    pub(crate) fn command(&self) -> Command {
        match self.clone() {
            Self::Put(put) | Self::Rewrite(put) => Command::PutVersion(put),
            Self::Copy(copy) => Command::CopyVersion(copy),
            Self::Begin(upload) => Command::BeginUpload(upload),
            Self::Part(part) | Self::PartOverQuota(part) => Command::PutPart(part),
            Self::Complete(completion) => Command::CompleteUpload(completion),
            Self::CompleteAs(completion, key) => {
                Command::CompleteUpload(Completion { key, ..completion })
            }
            Self::Restore(restore)
            | Self::RestoreOverQuota(restore)
            | Self::Import(restore, _)
            | Self::Replica(restore, _)
            | Self::ExactReplica(restore, _) => Command::RestoreVersion(restore),
        }
    }

    /// The extents to which it gives their first row.
    pub(super) fn new_extents(&self) -> &[NewExtent] {
        match self {
            Self::Put(PutVersion { extents, .. })
            | Self::Rewrite(PutVersion { extents, .. })
            | Self::Part(NewPart { bytes: PartBytes::New(extents), .. })
            | Self::PartOverQuota(NewPart { bytes: PartBytes::New(extents), .. }) => extents,
            Self::Restore(restore)
            | Self::RestoreOverQuota(restore)
            | Self::Import(restore, _)
            | Self::Replica(restore, _)
            | Self::ExactReplica(restore, _) => match &restore.version {
                Restored::Whole(put) => &put.extents,
                _ => &[],
            },
            _ => &[],
        }
    }

    pub(super) fn new_extents_mut(&mut self) -> &mut [NewExtent] {
        match self {
            Self::Put(PutVersion { extents, .. })
            | Self::Rewrite(PutVersion { extents, .. })
            | Self::Part(NewPart { bytes: PartBytes::New(extents), .. })
            | Self::PartOverQuota(NewPart { bytes: PartBytes::New(extents), .. }) => extents,
            Self::Restore(restore)
            | Self::RestoreOverQuota(restore)
            | Self::Import(restore, _)
            | Self::Replica(restore, _)
            | Self::ExactReplica(restore, _) => match &mut restore.version {
                Restored::Whole(put) => &mut put.extents,
                _ => &mut [],
            },
            _ => &mut [],
        }
    }
}

impl Command {
    /// The same write with these extras; the command itself if they are empty.
    ///
    /// # Panics
    /// If the extras are not empty and the command is not one of [`ObjectWrite`].
    #[must_use]
    pub fn with_extras(self, extras: WriteExtras) -> Self {
        if extras.is_empty() {
            return self;
        }
        let write = match self {
            Self::PutVersion(put) => ObjectWrite::Put(put),
            Self::CopyVersion(copy) => ObjectWrite::Copy(copy),
            Self::BeginUpload(upload) => ObjectWrite::Begin(upload),
            Self::PutPart(part) => ObjectWrite::Part(part),
            Self::CompleteUpload(completion) => ObjectWrite::Complete(completion),
            Self::RestoreVersion(restore) => ObjectWrite::Restore(restore),
            _ => unreachable!("only writes to objects and uploads have extras"),
        };
        Self::Extended(Box::new(ExtendedWrite { write, extras }))
    }

    /// The same, but a part or a restored version may exceed the bucket's quota.
    pub(crate) fn over_quota_with(self, extras: WriteExtras) -> Self {
        let write = match self {
            Self::PutPart(part) => ObjectWrite::PartOverQuota(part),
            Self::RestoreVersion(restore) => ObjectWrite::RestoreOverQuota(restore),
            other => return other.with_extras(extras),
        };
        Self::Extended(Box::new(ExtendedWrite { write, extras }))
    }
}

impl Write {
    /// As [`Command::with_extras`].
    #[must_use]
    pub fn with_extras(self, extras: WriteExtras) -> Self {
        if extras.is_empty() {
            return self;
        }
        let write = match self {
            Self::Put(put) => ObjectWrite::Put(put),
            Self::Copy(copy) => ObjectWrite::Copy(copy),
            Self::Part(part) => ObjectWrite::Part(part),
            Self::Complete(completion, key) => ObjectWrite::CompleteAs(completion, key),
            _ => unreachable!("only writes to objects and uploads have extras"),
        };
        Self::Extended(Box::new(ExtendedWrite { write, extras }))
    }
}

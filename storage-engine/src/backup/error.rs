//! Why a backup, a verification or a restore has ended early: a sentence each, with what to do.

use std::io;
use std::path::PathBuf;

use coffer_types::BucketName;

use crate::commit::Released;
use crate::error::{OpenError, chain};
use crate::keys::{EncryptionError, KeyAccessError};
use crate::metadata::MetadataError;

/// Why it has ended early.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The target has refused, or cannot be reached.
    #[error("the target cannot be used ({0}): {advice}", advice = advice(.0))]
    Target(io::Error),
    /// The target has other files.
    #[error(
        "the target has {0:?} and is not a Coffer backup: name an empty one; nothing was changed"
    )]
    NotOurs(String),
    /// The target has the backups of another store.
    #[error("the target has the backups of another store: name an empty one; nothing was changed")]
    OtherStore,
    /// The target is empty, although it had backups.
    #[error(
        "the backups that were made to the target are not there: mount it again, or begin anew \
         with `coffer backup create --take-over`"
    )]
    Emptied,
    /// Another copy of the store has made the last backup.
    #[error(
        "the last backup there is of another copy of this store, whose backups this one would \
         prune: give this copy a target of its own or, if it replaces the other, run \
         `coffer backup create --take-over`"
    )]
    OtherCopy,
    /// The drive from which the last backup was made is still at this path.
    #[error(
        "this store is a copy of the one at {0}, whose backups it would prune: give this copy a \
         target of its own or, if it replaces the other, run `coffer backup create --take-over`"
    )]
    Cloned(String),
    /// A drive of a restore has no space left.
    #[error("the drive {} is full: restore to larger drives, or to more of them", .0.display())]
    DriveFull(PathBuf),
    /// A manifest that is to be kept cannot be read.
    #[error("{0} is damaged, so it is not known what it needs: put it back, or remove that file")]
    Unknown(String),
    /// No backup is the one that was asked for.
    #[error("there is no such backup: check the target, and see `coffer backup list`")]
    NoBackup,
    /// The backup has no such bucket.
    #[error("backup {1} has no bucket {0}: check the name, or choose an older backup")]
    NoBucket(BucketName, u64),
    /// A file is missing or has changed.
    #[error(
        "the file {0} of the backup is missing or damaged: `coffer backup verify` tells which \
         backups are whole"
    )]
    Damaged(String),
    /// A pack is missing or has changed, and a whole store is being restored.
    #[error(
        "the file {0} of the backup is missing or damaged: `coffer backup verify` tells which \
         backups are whole, and --accept-loss restores all objects that are"
    )]
    DamagedPack(String),
    /// Files that this backup had written or counted on are gone.
    #[error(
        "{0} was removed from the target or changed while the backup ran: keep others from writing \
         there, and back up again"
    )]
    Changed(String),
    /// A newer version has written it.
    #[error(
        "a newer version of Coffer has written this backup: use that version or, after a rollback, \
         back up to a new target"
    )]
    Newer,
    /// This store makes a backup already.
    #[error("a backup of this store is running: wait for its end")]
    Running,
    /// A copy of this store writes to the target.
    #[error(
        "a copy of this store is writing to the target: if it was killed, wait 15 minutes or \
         remove {0} there"
    )]
    Locked(String),
    /// Too much was deleted meanwhile.
    #[error(
        "more was deleted or overwritten during the backup than backup.hold_max lets the store \
         keep for it: back up again, which goes on from here, or raise that setting"
    )]
    HeldTooMuch,
    /// The drive needs the space of what was deleted meanwhile.
    #[error(
        "the drive is nearly full, and needs the space of what was deleted during the backup: back \
         up again, which goes on from here"
    )]
    NoRoom,
    /// It was cancelled, or the store closes.
    #[error("it was stopped before its end; the next attempt goes on from here")]
    Stopped,
    /// This node does not lead its cluster, or has not led it all the time.
    #[error("the leader of the cluster has changed: back up again, which goes on from here")]
    LeaderChanged,
    /// The passphrase does not open the key.
    #[error("the passphrase does not open the store key of this backup")]
    Passphrase,
    /// The saved bucket has object lock, and this one does not.
    #[error(
        "the bucket in the backup has object lock, which the bucket {0} lacks: enable it there, or \
         restore under a new name"
    )]
    NoLock(BucketName),
    /// Neither the store nor the readable part of the backup has the encryption key of this name.
    #[error(
        "objects in the backup are encrypted with the key {0:?}, which this store lacks: if the \
         backup is of another store, give its passphrase or restore the whole store"
    )]
    KeyMissing(String),
    /// The view of an index is gone, as after a checkpoint that has failed.
    #[error("an index of the store cannot be read ({0}): see `coffer health`, and try again")]
    Index(String),
    /// The store has refused.
    #[error("{0}")]
    Store(String),
}

fn advice(error: &io::Error) -> &'static str {
    use io::ErrorKind::{
        NotFound, PermissionDenied, QuotaExceeded, ReadOnlyFilesystem, StorageFull,
    };
    match error.kind() {
        StorageFull | QuotaExceeded => "free some space there or lower backup.keep, then try again",
        PermissionDenied | ReadOnlyFilesystem => "let Coffer read and write there, then try again",
        NotFound => "see that it exists and is mounted, then try again",
        io::ErrorKind::InvalidInput | io::ErrorKind::InvalidData => "check its address and its key",
        _ => "try again when it works",
    }
}

impl BackupError {
    pub(super) fn store(error: impl std::error::Error) -> Self {
        Self::Store(chain(&error))
    }
}

impl From<io::Error> for BackupError {
    fn from(error: io::Error) -> Self {
        Self::Target(error)
    }
}

impl From<MetadataError> for BackupError {
    fn from(error: MetadataError) -> Self {
        match error {
            MetadataError::Index(error) => Self::Index(chain(&*error)),
            other => Self::store(other),
        }
    }
}

impl From<KeyAccessError> for BackupError {
    fn from(error: KeyAccessError) -> Self {
        match error {
            KeyAccessError::Encryption(EncryptionError::KeyMissing(name)) => Self::KeyMissing(name),
            KeyAccessError::Encryption(other) => Self::store(other),
            KeyAccessError::Metadata(error) => error.into(),
        }
    }
}

impl From<OpenError> for BackupError {
    fn from(error: OpenError) -> Self {
        Self::store(error)
    }
}

impl From<Released> for BackupError {
    fn from(why: Released) -> Self {
        match why {
            Released::TooMuch => Self::HeldTooMuch,
            Released::NoRoom => Self::NoRoom,
            Released::Closing => Self::Stopped,
        }
    }
}

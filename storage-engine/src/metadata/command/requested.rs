//! Commands whose events name their requester.
//!
//! Bytes: the version 5, the [`Requester`] in postcard, then the command with its own version byte.
//! Version 6 is the same for the upload of a form.

use coffer_types::BucketId;

use super::ordered::ORDERED;
use super::{Command, CommandError, ObjectWrite, Write};
use crate::model::Requester;

/// The version of [`Command::Requested`].
pub(super) const REQUESTED: u8 = 5;
/// Its version if [`Requester::is_form`].
pub(super) const BY_FORM: u8 = 6;

pub(super) fn encode(requester: &Requester, command: &Command) -> Vec<u8> {
    let version = if requester.is_form { BY_FORM } else { REQUESTED };
    let mut bytes =
        crate::encoding::append(requester, vec![version]).expect("text and numbers always encode");
    bytes.extend(command.encode());
    bytes
}

/// Decodes what follows the version.
pub(super) fn decode(version: u8, bytes: &[u8]) -> Result<Command, CommandError> {
    match postcard::take_from_bytes::<Requester>(bytes) {
        // Damaged bytes must not nest commands without bound.
        Ok((_, [ORDERED | REQUESTED | BY_FORM, ..])) | Err(_) => Err(CommandError::Malformed),
        Ok((requester, command)) => {
            let requester = Box::new(Requester { is_form: version == BY_FORM, ..requester });
            Ok(Command::Requested(requester, Box::new(Command::decode(command)?)))
        }
    }
}

impl Command {
    /// The bucket in whose feed it can append events for its requester.
    pub(crate) fn changes_objects_of(&self) -> Option<BucketId> {
        match self.innermost() {
            Self::PutVersion(put) => Some(put.bucket),
            Self::CopyVersion(copy) => Some(copy.bucket),
            Self::CompleteUpload(completion) => Some(completion.bucket),
            Self::RestoreVersion(restore) => Some(restore.version.place().0),
            Self::SetAttribute(set) | Self::ImportAttribute(set) => Some(set.bucket),
            Self::DeleteVersion { bucket, .. } | Self::DeleteGoverned { bucket, .. } => {
                Some(*bucket)
            }
            Self::Extended(extended) => changed_by(&extended.write),
            Self::WriteBatch(writes) => writes.iter().find_map(|write| match write {
                Write::Delete(bucket, ..) => Some(*bucket),
                Write::Complete(completion, _) => Some(completion.bucket),
                Write::Extended(extended) => changed_by(&extended.write),
                other => other.adds_to(),
            }),
            _ => None,
        }
    }
}

fn changed_by(write: &ObjectWrite) -> Option<BucketId> {
    match write {
        ObjectWrite::Put(put) | ObjectWrite::Rewrite(put) => Some(put.bucket),
        other => other.command().changes_objects_of(),
    }
}

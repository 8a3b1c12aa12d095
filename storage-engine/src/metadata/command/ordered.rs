//! Commands that a cluster has ordered, as a member logs them.
//!
//! Bytes: the version 4, the [`Order`] in postcard, then the command with its own version byte.

use serde::{Deserialize, Serialize};

use super::{Command, CommandError, DocumentWrite, Write};
use crate::model::topology::RaftPosition;

/// The version of [`Command::Ordered`].
pub(super) const ORDERED: u8 = 4;

/// What consensus has decided about a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// Its entry.
    pub position: RaftPosition,
    /// The level of the cluster at that entry. Groups are replayed independently, so `apply` cannot
    /// look it up in the topology.
    pub level: u32,
}

impl Order {
    /// The bytes of [`Command::Ordered`] for an encoded command.
    pub(crate) fn wrap(self, command: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(size_of::<Self>() + command.len());
        bytes.push(ORDERED);
        let mut bytes = crate::encoding::append(&self, bytes).expect("numbers always encode");
        bytes.extend_from_slice(command);
        bytes
    }
}

/// Decodes what follows the version.
pub(super) fn decode(bytes: &[u8]) -> Result<Command, CommandError> {
    match postcard::take_from_bytes(bytes) {
        Ok((_, [ORDERED, ..])) | Err(_) => Err(CommandError::Malformed),
        Ok((order, command)) => Ok(Command::Ordered(order, Box::new(Command::decode(command)?))),
    }
}

impl Command {
    /// The command without its order, its requester, its audit entry and the mark of a rehearsal.
    pub(crate) fn innermost(&self) -> &Self {
        match self {
            Self::Ordered(_, command)
            | Self::Audited(_, command)
            | Self::Requested(_, command)
            | Self::Rehearsed(command) => command.innermost(),
            command => command,
        }
    }

    /// The documents that it writes or removes.
    pub(crate) fn document_writes(&self) -> impl Iterator<Item = &DocumentWrite> {
        let writes = match self.innermost() {
            Self::WriteBatch(writes) => writes.as_slice(),
            _ => &[],
        };
        writes.iter().filter_map(|write| match write {
            Write::Document(document) => Some(document),
            _ => None,
        })
    }

    /// Whether it lacks conditions of its own, and relies on a lock in the leader's memory.
    pub(crate) fn needs_leader(&self) -> bool {
        matches!(
            self.innermost(),
            Self::OpenBucket { .. } | Self::SealBucket { .. } | Self::Rehearsal(_)
        ) || self.document_writes().any(|write| write.expected_revision.is_none())
    }
}

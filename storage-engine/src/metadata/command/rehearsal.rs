//! The commands that begin and discard a rehearsal, and the mark of those that are part of one.
//!
//! Bytes of [`Command::Rehearsed`]: the version 7, then the command with its own version byte.

use serde::{Deserialize, Serialize};

use super::{AUDITED, Command, CommandError, VERSION};

/// The version of [`Command::Rehearsed`].
pub(super) const REHEARSED: u8 = 7;

/// A step of a rehearsal in one group. Each can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RehearsalCommand {
    /// From now on the group takes only the changes of the rehearsal, and records how to undo them.
    Begin,
    /// It takes no changes until those are undone.
    Stop,
    /// Some changes of a stopped rehearsal are undone. When none is left, the rehearsal is over.
    Undo {
        /// About how many rows it may change.
        limit: u32,
    },
}

pub(super) fn encode(command: &Command) -> Vec<u8> {
    [&[REHEARSED][..], &command.encode()].concat()
}

/// Decodes what follows the version.
pub(super) fn decode(bytes: &[u8]) -> Result<Command, CommandError> {
    match bytes.first() {
        Some(&(VERSION | AUDITED)) => Ok(Command::Rehearsed(Box::new(Command::decode(bytes)?))),
        // Damaged bytes must not nest commands without bound.
        _ => Err(CommandError::Malformed),
    }
}

impl Command {
    /// Whether it was proposed as part of a rehearsal.
    pub(crate) fn is_rehearsed(&self) -> bool {
        match self {
            Self::Ordered(_, command) | Self::Requested(_, command) => command.is_rehearsed(),
            command => matches!(command, Self::Rehearsed(_)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        for (command, golden) in [
            (Command::Rehearsal(RehearsalCommand::Begin), &[2, 40, 0][..]),
            (Command::Rehearsal(RehearsalCommand::Stop), &[2, 40, 1]),
            (Command::Rehearsal(RehearsalCommand::Undo { limit: 300 }), &[2, 40, 2, 0xac, 2]),
            (Command::Rehearsed(Box::new(Command::WriteBatch(Vec::new()))), &[7, 2, 22, 0]),
        ] {
            assert_eq!(command.encode(), golden);
            assert_eq!(Command::decode(golden).expect("decodes"), command);
        }
        assert!(matches!(Command::decode(&[7, 7, 2, 22, 0]), Err(CommandError::Malformed)));
    }
}

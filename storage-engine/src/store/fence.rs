//! The write fence of a standby site: one document that makes the store reject changes.
//!
//! Every proposal checks it twice. The second check follows the command's own commit, so a change
//! that is ordered after the fence is never acknowledged, on any node. All acknowledged changes are
//! therefore in the feeds once the fence is applied.
//!
//! Bytes of the document: a version byte (1), then [`WriteFence`] (postcard), then the byte of its
//! [`Mode`] unless that is the ordinary one. Format 5 ignores that byte, and sees an ordinary fence.

use std::sync::atomic::Ordering;

use coffer_types::GroupId;
use serde::{Deserialize, Serialize};

use super::Store;
use crate::extents::large_extents;
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::{Command, MetadataError, Outcome, query};
use crate::model::kinds::{self, DocumentKind, Standby};
use crate::ports::SmallShard;

pub(crate) use crate::metadata::command::Changed;

const VERSION: u8 = 1;
const SWITCHING: u8 = 1;
const REHEARSAL: u8 = 2;

/// Why a change fails that has passed the fence before a rehearsal began or ended.
const ACROSS_REHEARSAL: &str = "this site is in a rehearsal, or has just discarded one";

/// Rejects changes of buckets and objects, and of some documents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteFence {
    /// What a rejected caller is told.
    pub reason: String,
    /// The kinds of document that it covers.
    pub kinds: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Ordinary,
    Switching,
    Rehearsal,
}

impl WriteFence {
    /// The kind of its document.
    pub const KIND: DocumentKind = kinds::SITE_FENCE;
    /// The name of its document.
    pub const NAME: &str = "writes";

    /// The bytes of its document.
    pub fn encode(&self) -> Vec<u8> {
        crate::encoding::append(self, vec![VERSION]).expect("it has only text")
    }

    /// The bytes of a fence whose rejections are temporary: [`MetadataError::Switching`].
    pub fn while_switching(reason: String, kinds: Vec<String>) -> Vec<u8> {
        [Self { reason, kinds }.encode(), vec![SWITCHING]].concat()
    }

    /// The bytes of a fence that lets clients make the changes which the end of a rehearsal undoes.
    /// It rejects these kinds of document, all changes of the primary, imports, restores, rules of
    /// feeds and expirations. Of a bucket from before the rehearsal, it also rejects the deletion,
    /// drops, other settings than it has, and the continuation of earlier uploads.
    pub fn for_rehearsal(reason: String, kinds: Vec<String>) -> Vec<u8> {
        [Self { reason, kinds }.encode(), vec![REHEARSAL]].concat()
    }

    fn decode(bytes: &[u8]) -> Option<(Self, Mode)> {
        match postcard::take_from_bytes(bytes.strip_prefix(&[VERSION])?).ok()? {
            (fence, []) => Some((fence, Mode::Ordinary)),
            (fence, [SWITCHING]) => Some((fence, Mode::Switching)),
            (fence, [REHEARSAL]) => Some((fence, Mode::Rehearsal)),
            _ => None,
        }
    }
}

/// What the fence means for the commands of a caller.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fencing {
    /// It rejects those of clients.
    Applies,
    /// The pair's own work passes it.
    Passes,
    /// The primary's changes need it, so that one still on its way fails after a promotion.
    IsRequired,
}

/// A command that has passed the first check.
pub(super) struct Admitted {
    changed: Changed,
    is_rehearsed: bool,
}

/// Whether documents of a kind stay as they are after a rehearsal.
fn is_local(name: &str) -> bool {
    DocumentKind::ALL.iter().all(|kind| kind.name() != name || kind.standby() == Standby::Local)
}

impl Store {
    /// The same store, for changes that the fence does not apply to.
    pub(crate) fn unfenced(&self) -> Self {
        Self { fencing: Fencing::Passes, ..self.clone() }
    }

    /// The same store, for the changes that a standby receives.
    pub(crate) fn for_primary(&self) -> Self {
        Self { fencing: Fencing::IsRequired, ..self.clone() }
    }

    /// Whether it acts for the pair of sites.
    pub(crate) fn is_unfenced(&self) -> bool {
        self.fencing != Fencing::Applies
    }

    /// Whether the store has a fence of any kind.
    pub(crate) fn has_fence(&self) -> Result<bool, MetadataError> {
        Ok(self.fence_document()?.is_some())
    }

    /// Fails if the store has a fence that covers this change.
    pub(crate) fn check_fence(&self, changed: &Changed) -> Result<(), MetadataError> {
        self.pass_fence(changed).map(drop)
    }

    /// The same, and returns whether the change is part of a rehearsal.
    fn pass_fence(&self, changed: &Changed) -> Result<bool, MetadataError> {
        if matches!(changed, Changed::Nothing) || self.fencing == Fencing::Passes {
            return Ok(false);
        }
        let Some((fence, mode)) = self.fence()? else { return Ok(false) };
        let is_rehearsal = mode == Mode::Rehearsal;
        let (is_rejected, is_rehearsed) = match changed {
            _ if self.fencing == Fencing::IsRequired => (is_rehearsal, false),
            Changed::Documents(kinds) => (
                kinds.iter().any(|kind| fence.kinds.contains(kind)),
                is_rehearsal && !kinds.iter().all(|kind| is_local(kind)),
            ),
            _ => (!is_rehearsal, is_rehearsal),
        };
        match mode {
            _ if !is_rejected => Ok(is_rehearsed),
            Mode::Switching => Err(MetadataError::Switching(fence.reason)),
            Mode::Ordinary | Mode::Rehearsal => Err(MetadataError::Fenced(fence.reason)),
        }
    }

    fn fence(&self) -> Result<Option<(WriteFence, Mode)>, MetadataError> {
        let Some(row) = self.fence_document()? else { return Ok(None) };
        WriteFence::decode(&row.bytes).map(Some).ok_or(MetadataError::Row { table: "documents" })
    }

    fn fence_document(&self) -> Result<Option<DocumentRow>, MetadataError> {
        // Every write asks, so the row is looked up again only after group 0 has changed.
        let view = self.view(GroupId::SYSTEM);
        let position = view.position().index;
        if self.shared.no_fence_at.load(Ordering::Relaxed) == position {
            return Ok(None);
        }
        let row = query::get(&view, &document_key(WriteFence::KIND, WriteFence::NAME))?;
        if row.is_none() {
            self.shared.no_fence_at.store(position, Ordering::Relaxed);
        }
        Ok(row)
    }

    /// The first check of a command, which marks it if it is part of a rehearsal. Pass the result to
    /// [`Self::confirm_past_fence`] after its commit.
    pub(super) fn admit_past_fence(
        &self,
        command: &mut Command,
        small: &[SmallShard],
    ) -> Result<Admitted, MetadataError> {
        let changed = Changed::by(command);
        let result = match (self.fencing, &changed) {
            (Fencing::IsRequired, Changed::Data) if !self.has_fence()? => {
                Err(MetadataError::Fenced("this site is no longer a standby".to_owned()))
            }
            _ => self.pass_fence(&changed),
        };
        let is_rehearsed = result.inspect_err(|_| {
            // The command is not logged, so nothing else would release its bytes.
            let large = large_extents(command, small);
            drop(self.extents().written(large.iter().map(|new| new.id).collect()));
        })?;
        if is_rehearsed {
            *command = Command::Rehearsed(Box::new(std::mem::replace(command, Command::Noop)));
        }
        Ok(Admitted { changed, is_rehearsed })
    }

    /// The second check.
    pub(super) fn confirm_past_fence(
        &self,
        admitted: &Admitted,
        outcome: &Outcome,
    ) -> Result<(), MetadataError> {
        let is_rehearsed = self.pass_fence(&admitted.changed)?;
        // After a promotion, the client would take a discarded write for a lasting one.
        let is_discarded = admitted.is_rehearsed && !is_rehearsed;
        if !is_discarded && !matches!(outcome, Outcome::Fenced) {
            return Ok(());
        }
        Err(MetadataError::Fenced(match self.fence()? {
            Some((fence, Mode::Rehearsal)) => fence.reason,
            _ => ACROSS_REHEARSAL.to_owned(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::{Mode, WriteFence};

    #[test]
    fn golden_bytes() {
        let (reason, kinds) = (|| "r".to_owned(), || vec!["user".to_owned()]);
        let fence = WriteFence { reason: reason(), kinds: kinds() };
        for (bytes, last, mode) in [
            (fence.encode(), &[][..], Mode::Ordinary),
            (WriteFence::while_switching(reason(), kinds()), &[1], Mode::Switching),
            (WriteFence::for_rehearsal(reason(), kinds()), &[2], Mode::Rehearsal),
        ] {
            assert_eq!(bytes, [&b"\x01\x01r\x01\x04user"[..], last].concat());
            assert_eq!(WriteFence::decode(&bytes), Some((fence.clone(), mode)));
            // As format 5 reads it.
            assert_eq!(postcard::from_bytes::<WriteFence>(&bytes[1..]).ok(), Some(fence.clone()));
        }
    }
}

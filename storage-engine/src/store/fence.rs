//! The write fence of a standby site: one document that makes the store reject changes.
//!
//! Every proposal checks it twice. The second check follows the command's own commit, so a change
//! that is ordered after the fence is never acknowledged, on any node. All acknowledged changes are
//! therefore in the feeds once the fence is applied.
//!
//! Bytes of the document: a version byte (1), then [`WriteFence`] (postcard).

use std::sync::atomic::Ordering;

use coffer_types::GroupId;
use serde::{Deserialize, Serialize};

use super::Store;
use crate::extents::large_extents;
use crate::metadata::command::{FeedCommand, LifecycleCommand, Write};
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::{Command, MetadataError, query};
use crate::model::kinds::{self, DocumentKind};
use crate::ports::SmallShard;

const VERSION: u8 = 1;

/// Rejects changes of buckets and objects, and of some documents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteFence {
    /// What a rejected caller is told.
    pub reason: String,
    /// The kinds of document that it covers.
    pub kinds: Vec<String>,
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

    fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes.strip_prefix(&[VERSION])?).ok()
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

/// What a command changes, as far as a fence is concerned.
pub(crate) enum Changed {
    /// Only the store's own bookkeeping.
    Nothing,
    /// A bucket or an object.
    Data,
    /// Documents of these kinds.
    Documents(Vec<String>),
}

impl Changed {
    fn by(command: &Command) -> Self {
        match command.innermost() {
            Command::PutDocument { kind, .. } => Self::Documents(vec![kind.clone()]),
            Command::WriteBatch(writes) => {
                let kind_of = |write: &Write| match write {
                    Write::Document(document) => Some(document.kind.clone()),
                    _ => None,
                };
                writes
                    .iter()
                    .map(kind_of)
                    .collect::<Option<_>>()
                    .map_or(Self::Data, Self::Documents)
            }
            Command::BucketFeed(_, command) => match **command {
                FeedCommand::Configure { .. }
                | FeedCommand::Follow { .. }
                | FeedCommand::FollowExactly { .. } => Self::Data,
                _ => Self::Nothing,
            },
            Command::Lifecycle(
                LifecycleCommand::Set { .. }
                | LifecycleCommand::Remove { .. }
                | LifecycleCommand::Expire(_),
            )
            | Command::OpenBucket { .. }
            | Command::SealBucket { .. }
            | Command::TakeName { .. }
            | Command::SetVersioning { .. }
            | Command::SetBucket { .. }
            | Command::PutVersion(_)
            | Command::CopyVersion(_)
            | Command::RestoreVersion(_)
            | Command::Extended(_)
            | Command::DeleteVersion { .. }
            | Command::DeleteGoverned { .. }
            | Command::BeginUpload(_)
            | Command::PutPart(_)
            | Command::CompleteUpload(_)
            | Command::DropPrefix { .. }
            | Command::DropUpTo(_)
            | Command::DropOnce(_)
            | Command::SetAttribute(_)
            | Command::ImportAttribute(_) => Self::Data,
            _ => Self::Nothing,
        }
    }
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

    /// Fails if the store has a fence that covers this change.
    pub(crate) fn check_fence(&self, changed: &Changed) -> Result<(), MetadataError> {
        if matches!(changed, Changed::Nothing) || self.is_unfenced() {
            return Ok(());
        }
        let Some(row) = self.fence_document()? else { return Ok(()) };
        let fence =
            WriteFence::decode(&row.bytes).ok_or(MetadataError::Row { table: "documents" })?;
        match changed {
            Changed::Documents(kinds) if kinds.iter().all(|it| !fence.kinds.contains(it)) => Ok(()),
            _ => Err(MetadataError::Fenced(fence.reason)),
        }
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

    /// The first check of a command. Pass the result to [`Self::check_fence`] after its commit.
    pub(super) fn admit_past_fence(
        &self,
        command: &mut Command,
        small: &[SmallShard],
    ) -> Result<Changed, MetadataError> {
        let changed = Changed::by(command);
        let result = match (self.fencing, &changed) {
            (Fencing::IsRequired, Changed::Data) if self.fence_document()?.is_none() => {
                Err(MetadataError::Fenced("this site is no longer a standby".to_owned()))
            }
            _ => self.check_fence(&changed),
        };
        result.inspect_err(|_| {
            // The command is not logged, so nothing else would release its bytes.
            let large = large_extents(command, small);
            drop(self.extents().written(large.iter().map(|new| new.id).collect()));
        })?;
        Ok(changed)
    }
}

#[cfg(test)]
mod tests {
    use super::WriteFence;

    #[test]
    fn golden_bytes() {
        let fence = WriteFence { reason: "r".into(), kinds: vec!["user".into()] };
        assert_eq!(fence.encode(), b"\x01\x01r\x01\x04user");
        assert_eq!(WriteFence::decode(&fence.encode()), Some(fence));
    }
}

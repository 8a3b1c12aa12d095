//! What a restored store leaves undone until an operator resumes it: everything that sends or deletes
//! by itself. The restore may be a rehearsal beside its original, or a rescue from one of those rules.
//!
//! Each paused part is an empty document. Only a restore writes them, so a part that runs stays so.

use coffer_types::GroupId;

use super::Store;
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::{MetadataError, query};
use crate::model::TIER_CLASSES;
use crate::model::kinds::{self, DocumentKind};

/// A part of the store that can be paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paused {
    /// Notifications, and the jobs that are [paused after a
    /// restore](crate::jobs::JobSpec::paused_after_restore).
    Jobs,
    /// Uploads to the tier of this class, and removals from it.
    Tier(u8),
}

impl Paused {
    pub(crate) const KIND: DocumentKind = kinds::RESTORE_PAUSE;

    pub(crate) fn name(self) -> String {
        match self {
            Self::Jobs => "jobs".to_owned(),
            Self::Tier(class) => format!("tier-{class}"),
        }
    }

    pub(crate) fn key(self) -> Vec<u8> {
        document_key(Self::KIND, &self.name())
    }
}

impl Store {
    pub(crate) fn is_paused(&self, part: Paused) -> Result<bool, MetadataError> {
        Ok(query::get::<DocumentRow>(&self.view(GroupId::SYSTEM), &part.key())?.is_some())
    }

    pub(crate) fn paused(&self) -> Result<Vec<Paused>, MetadataError> {
        let mut paused = Vec::new();
        for part in [Paused::Jobs].into_iter().chain(TIER_CLASSES.map(Paused::Tier)) {
            paused.extend(self.is_paused(part)?.then_some(part));
        }
        Ok(paused)
    }

    /// Returns once the part is known to run.
    pub(crate) async fn until_resumed(&self, part: Paused) {
        while !matches!(self.is_paused(part), Ok(false)) {
            self.sleep(self.limits().look_every).await;
        }
    }
}

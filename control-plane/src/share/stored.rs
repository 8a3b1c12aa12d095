//! Reads, updates and removes the documents of shares.

use coffer_access::documents;
use coffer_access::record::share::{self as record, SHARE};
use coffer_storage_engine::documents::{Document, DocumentError, PutDocument};

use super::{Inner, Share, ShareId, UPDATE_LOCKS, VisitError};

/// A share and the revision of its document.
pub(super) struct Stored {
    pub(super) share: Share,
    pub(super) revision: u64,
}

impl Inner {
    /// The fence of a standby that was paired by an earlier release does not list this kind.
    pub(super) fn check_primary(&self) -> Result<(), DocumentError> {
        Ok(self.engine.check_fence()?)
    }

    pub(super) fn load(&self, id: ShareId) -> Result<Option<Stored>, DocumentError> {
        let document = self.engine.document(SHARE, &id.to_string())?;
        Ok(document.as_ref().and_then(decode))
    }

    /// All shares of all accounts, including expired ones.
    pub(super) fn load_all(&self) -> Result<Vec<Share>, DocumentError> {
        let documents = self.engine.documents(SHARE)?;
        Ok(documents.iter().filter_map(decode).map(|stored| stored.share).collect())
    }

    /// Durably counts one download, or one upload of `bytes`, if `check` accepts the current state.
    pub(super) async fn count_use(
        &self,
        id: ShareId,
        bytes: u64,
        check: impl Fn(&Share) -> Result<(), VisitError>,
    ) -> Result<(), VisitError> {
        let lock = usize::from(id.0.to_le_bytes()[0]) % UPDATE_LOCKS;
        let _turn = self.update_locks[lock].lock().await;
        loop {
            let Stored { mut share, revision } = self.load(id)?.ok_or(VisitError::Unknown)?;
            check(&share)?;
            share.usage.count = share.usage.count.saturating_add(1);
            share.usage.bytes = share.usage.bytes.saturating_add(bytes);
            match self.engine.put_document(write(&share, revision)).await {
                Ok(_) => return Ok(()),
                // Another use was counted first, or the share was revoked.
                Err(DocumentError::Conflict { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
}

/// Writes a share if its document still has this revision; 0 means that it must be new.
pub(super) fn write(share: &Share, revision: u64) -> PutDocument {
    let put = documents::write(SHARE, share.id(), record::encode(share));
    PutDocument { expected_revision: Some(revision), ..put }
}

/// A share that does not decode, for example one from a newer release, opens nothing. It is skipped
/// so that the others keep working.
fn decode(document: &Document) -> Option<Stored> {
    let share = record::decode(&document.bytes).inspect_err(|error| {
        tracing::warn!(share = document.name, %error, "a stored share link cannot be read");
    });
    Some(Stored { share: share.ok()?, revision: document.revision })
}

//! Reads, updates and removes the documents of shares.

use std::time::Duration;

use coffer_storage_engine::documents::{Document, DocumentError, PutDocument};
use coffer_types::Timestamp;

use super::{Inner, Share, ShareId, UPDATE_LOCKS, VisitError};
use crate::documents::{self, DocumentStore};
use crate::record::share::{self as record, SHARE};

/// An expired share is kept this long, so that its visitors are told that it expired.
const KEEP_EXPIRED: Duration = Duration::from_hours(24);
/// The documents that one command removes.
const REMOVE_BATCH: usize = 100;

/// A share and the revision of its document.
pub(super) struct Stored {
    pub(super) share: Share,
    pub(super) revision: u64,
}

impl Inner {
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

/// Removes the shares that expired more than a day ago.
pub(crate) async fn remove_expired(
    store: &impl DocumentStore,
    now: Timestamp,
) -> Result<(), DocumentError> {
    let is_old = |stored: &Stored| stored.share.expires_at.plus(KEEP_EXPIRED) <= now;
    let old: Vec<_> = store.documents(SHARE)?.iter().filter_map(decode).filter(is_old).collect();
    for batch in old.chunks(REMOVE_BATCH) {
        store.put_documents(batch.iter().map(remove).collect()).await?;
    }
    Ok(())
}

/// Removes a share if it has not changed since it was read.
fn remove(stored: &Stored) -> PutDocument {
    let put = documents::remove(SHARE, stored.share.id());
    PutDocument { expected_revision: Some(stored.revision), ..put }
}

#[cfg(test)]
mod tests {
    use coffer_types::{AccessKeyId, AccountId, BucketId, BucketName};

    use super::*;
    use crate::ensure::tests::Memory;
    use crate::identity::Who;
    use crate::share::{Creator, Limits, Scope, Usage};

    fn expiring_at(millis: u8) -> Share {
        let account = AccountId::from_bytes([1; 32]);
        let who = Who::Key(AccessKeyId::parse("CFKEY").expect("valid"));
        Share {
            link_hash: [millis; 32],
            creator: Creator {
                who,
                name: String::new(),
                account,
                user: None,
                key_fingerprint: None,
            },
            bucket: BucketName::parse("photos").expect("valid"),
            bucket_id: BucketId::from_bytes([0; 12]),
            bucket_owner: account,
            scope: Scope::Folder { prefix: String::new() },
            created_at: Timestamp::default(),
            expires_at: Timestamp::from_millis(millis.into()),
            password_hash: None,
            limits: Limits::default(),
            usage: Usage::default(),
        }
    }

    #[tokio::test]
    async fn shares_are_removed_a_day_after_they_expire() {
        let (store, old, recent) = (Memory::default(), expiring_at(1), expiring_at(2));
        store.put_documents(vec![write(&old, 0), write(&recent, 0)]).await.expect("stored");
        remove_expired(&store, old.expires_at.plus(KEEP_EXPIRED)).await.expect("removed");
        assert_eq!(store.names(SHARE), [recent.id().to_string()]);
    }
}

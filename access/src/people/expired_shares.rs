//! Removes the documents of expired share links.

use std::time::Duration;

use coffer_storage_engine::documents::{Document, DocumentError, PutDocument};
use coffer_types::Timestamp;

use crate::documents::{self, DocumentStore};
use crate::record::share::{self as record, SHARE};

/// An expired share is kept this long, so that its visitors are told that it expired.
const KEEP_EXPIRED: Duration = Duration::from_hours(24);
/// The documents that one command removes.
const REMOVE_BATCH: usize = 100;

/// Removes the shares that expired more than a day ago. One that does not decode is kept.
pub(super) async fn remove_expired(
    store: &impl DocumentStore,
    now: Timestamp,
) -> Result<(), DocumentError> {
    let mut old = store.documents(SHARE)?;
    old.retain(|document| {
        record::decode(&document.bytes)
            .is_ok_and(|share| share.expires_at.plus(KEEP_EXPIRED) <= now)
    });
    for batch in old.chunks(REMOVE_BATCH) {
        store.put_documents(batch.iter().map(remove).collect()).await?;
    }
    Ok(())
}

/// Removes a share if it has not changed since it was read.
fn remove(document: &Document) -> PutDocument {
    let put = documents::remove(SHARE, &document.name);
    PutDocument { expected_revision: Some(document.revision), ..put }
}

#[cfg(test)]
mod tests {
    use coffer_types::{AccessKeyId, AccountId, BucketId, BucketName};

    use super::*;
    use crate::ensure::tests::Memory;
    use crate::identity::Who;
    use crate::share_state::{Creator, Limits, Scope, Share, Usage};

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
        let write = |share: &Share| documents::write(SHARE, share.id(), record::encode(share));
        store.put_documents(vec![write(&old), write(&recent)]).await.expect("stored");
        remove_expired(&store, old.expires_at.plus(KEEP_EXPIRED)).await.expect("removed");
        assert_eq!(store.names(SHARE), [recent.id().to_string()]);
    }
}

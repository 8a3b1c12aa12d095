//! Removes the documents of expired share links.

use std::sync::Weak;
use std::time::Duration;

use coffer_access::DocumentStore;
use coffer_access::documents;
use coffer_access::record::share::{self as record, SHARE};
use coffer_storage_engine::documents::{Document, DocumentError, PutDocument};
use coffer_storage_engine::engine::ClockHistory;
use coffer_storage_engine::jobs::Step;

use super::Inner;

/// An expired share is kept this long, so that its visitors are told that it expired.
const KEEP_EXPIRED: Duration = Duration::from_hours(24);
const INTERVAL: Duration = Duration::from_hours(1);
/// The documents that one command removes.
const REMOVE_BATCH: usize = 100;

/// Runs until all clones of `Shares` are gone. Between its rounds it keeps nothing alive.
pub(super) async fn remove_periodically(shares: Weak<Inner>) {
    while let Some(inner) = shares.upgrade() {
        let clock = inner.engine.clock_history();
        let step = Step::begin();
        let round = async {
            // A standby follows the primary's removals.
            if inner.access.is_standby() {
                return Ok(());
            }
            remove_expired(&inner.engine, &clock).await
        };
        match inner.access.if_leader(round).await {
            Some(Ok(())) => step.succeed(),
            Some(Err(error)) => {
                tracing::debug!(%error, "expired share links are removed later");
                step.fail_unless_transient(error.kind(), &error);
            }
            None => step.postpone(),
        }
        let pause = inner.world.runtime.sleep(INTERVAL);
        drop(inner);
        pause.await;
    }
}

/// Removes the shares that expired a day ago. One that does not decode is kept.
async fn remove_expired(
    store: &dyn DocumentStore,
    clock: &ClockHistory,
) -> Result<(), DocumentError> {
    let mut old = store.documents(SHARE)?;
    old.retain(|document| {
        record::decode(&document.bytes).is_ok_and(|share| {
            let end = share.expires_at.plus(KEEP_EXPIRED);
            end <= clock.confirmed() && clock.has_ended(share.created_at, end)
        })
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
    use coffer_storage_engine::engine::ClockJump;
    use coffer_types::{AccessKeyId, AccountId, BucketId, BucketName, Timestamp};

    use super::*;
    use crate::iam::ensure::tests::Memory;
    use coffer_access::model::identity::Who;
    use coffer_access::model::share_state::{Creator, Limits, Scope, Share, SharedFile, Usage};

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
            file: SharedFile::Unrecorded,
            created_at: Timestamp::default(),
            expires_at: Timestamp::from_millis(millis.into()),
            password_hash: None,
            limits: Limits::default(),
            usage: Usage::default(),
        }
    }

    #[tokio::test]
    async fn a_share_is_removed_a_day_after_its_end_however_the_clock_jumps() {
        let (store, old, recent) = (Memory::default(), expiring_at(1), expiring_at(2));
        let write = |share: &Share| documents::write(SHARE, share.id(), record::encode(share));
        store.put_documents(vec![write(&old), write(&recent)]).await.expect("stored");
        let (from, to) = (old.created_at, old.created_at.plus(365 * KEEP_EXPIRED));
        let jump = [ClockJump { from, to, was_running: true }];
        remove_expired(&store, &ClockHistory::new(&jump, to.plus(KEEP_EXPIRED)))
            .await
            .expect("read");
        assert_eq!(store.names(SHARE).len(), 2);
        let clock = ClockHistory::new(&[], old.expires_at.plus(KEEP_EXPIRED));
        remove_expired(&store, &clock).await.expect("removed");
        assert_eq!(store.names(SHARE), [recent.id().to_string()]);
    }
}

//! Removes the documents of expired share links.

use std::collections::VecDeque;
use std::sync::Weak;
use std::time::Duration;

use coffer_storage_engine::documents::{Document, DocumentError, PutDocument};
use coffer_types::Timestamp;

use super::Inner;
use crate::documents::{self, DocumentStore};
use crate::record::share::{self as record, SHARE};

/// An expired share is kept this long, so that its visitors are told that it expired.
const KEEP_EXPIRED: Duration = Duration::from_hours(24);
const INTERVAL: Duration = Duration::from_hours(1);
/// The documents that one command removes.
const REMOVE_BATCH: usize = 100;

/// Runs until all clones of `Shares` are gone. Between its rounds it keeps nothing alive.
pub(super) async fn remove_periodically(shares: Weak<Inner>) {
    let mut history = ClockHistory::default();
    while let Some(inner) = shares.upgrade() {
        if let Some(cutoff) = history.record(inner.now(), inner.world.clock.monotonic())
            && let Some(Err(error)) =
                inner.access.if_leader(remove_expired(&inner.engine, cutoff)).await
        {
            tracing::debug!(%error, "expired share links are removed later");
        }
        let pause = inner.world.runtime.sleep(INTERVAL);
        drop(inner);
        pause.await;
    }
}

/// The readings of the wall clock during the last day, with the monotonic time of each. A link cannot
/// be recreated, so a clock that is ahead for a while must not remove it.
#[derive(Default)]
struct ClockHistory(VecDeque<Reading>);

struct Reading {
    wall: Timestamp,
    uptime: Duration,
}

impl ClockHistory {
    /// Adds a reading, and returns a time that the clock has been past for a whole day, if any.
    fn record(&mut self, wall: Timestamp, uptime: Duration) -> Option<Timestamp> {
        self.0.push_back(Reading { wall, uptime });
        let is_old = |reading: &Reading| reading.uptime + KEEP_EXPIRED <= uptime;
        let newest_old = self.0.iter().rposition(is_old)?;
        self.0.drain(..newest_old);
        self.0.iter().map(|reading| reading.wall).min()
    }
}

/// Removes the shares that had expired by `cutoff`. One that does not decode is kept.
async fn remove_expired(store: &dyn DocumentStore, cutoff: Timestamp) -> Result<(), DocumentError> {
    let mut old = store.documents(SHARE)?;
    old.retain(|document| {
        record::decode(&document.bytes).is_ok_and(|share| share.expires_at <= cutoff)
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
    use crate::iam::ensure::tests::Memory;
    use crate::model::identity::Who;
    use crate::model::share_state::{Creator, Limits, Scope, Share, Usage};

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

    #[test]
    fn the_cutoff_trails_the_clock_by_a_day_even_if_it_jumps_ahead() {
        let at = |hours| Timestamp::default().plus(Duration::from_hours(hours));
        let mut history = ClockHistory::default();
        for hour in 0..100 {
            let is_wrong = hour < 2 || (50..60).contains(&hour);
            let wall = at(if is_wrong { hour + 10_000 } else { hour });
            let cutoff = history.record(wall, Duration::from_hours(hour));
            assert_eq!(cutoff.is_some(), hour >= 24);
            assert!(cutoff.is_none_or(|cutoff| cutoff <= at(hour)), "{hour}");
        }
        assert_eq!(history.record(at(100), Duration::from_hours(100)), Some(at(76)));
    }

    #[tokio::test]
    async fn shares_are_removed_up_to_the_cutoff() {
        let (store, old, recent) = (Memory::default(), expiring_at(1), expiring_at(2));
        let write = |share: &Share| documents::write(SHARE, share.id(), record::encode(share));
        store.put_documents(vec![write(&old), write(&recent)]).await.expect("stored");
        remove_expired(&store, old.expires_at).await.expect("removed");
        assert_eq!(store.names(SHARE), [recent.id().to_string()]);
    }
}

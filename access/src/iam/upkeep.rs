//! Periodic work: storing when keys and users were last used, and removing expired sessions,
//! sign-in links and share links.

use std::sync::{Arc, Weak};
use std::time::Duration;

use coffer_types::Timestamp;

use super::Inner;
use super::expired_shares::{ClockHistory, remove_expired};
use crate::record::{self, ACCESS_KEY, USER};
use crate::{DocumentStore, documents};

/// Short, so that a restart seldom turns a used key back into one that was never used. Each key and
/// user is still written at most once a day.
const PAUSE: Duration = Duration::from_mins(1);
/// Expired sessions are removed once an hour.
const ROUNDS_PER_CLEANUP: u32 = 60;

/// Runs until all clones of `People` are gone. Between its rounds it keeps nothing alive.
pub(super) async fn look_after<S: DocumentStore>(people: Weak<Inner<S>>) {
    let mut history = ClockHistory::default();
    for round in (0..ROUNDS_PER_CLEANUP).cycle() {
        let Some(inner) = people.upgrade() else { return };
        if round == 0 {
            let uptime = inner.world.clock.monotonic();
            let cutoff = history.record(inner.now(), uptime);
            inner.access.if_leader(inner.in_order(move |people| people.remove_past(cutoff))).await;
        }
        let pause = inner.world.runtime.sleep(PAUSE);
        drop(inner);
        pause.await;
        let Some(inner) = people.upgrade() else { return };
        inner.access.set_today(inner.today());
        if !inner.access.is_replicated() {
            inner.in_order(Inner::save_days).await;
        } else if let Err(error) = inner.merge_days().await {
            tracing::debug!(%error, "the last use of a key or user was not stored");
        }
    }
}

impl<S: DocumentStore> Inner<S> {
    /// Removes what is past. Where that fails, the next round tries again.
    async fn remove_past(self: Arc<Self>, share_cutoff: Option<Timestamp>) {
        for removed in [self.remove_past_sessions().await, self.remove_past_links().await] {
            if let Err(error) = removed {
                tracing::debug!(%error, "sessions and links that are past are removed later");
            }
        }
        if let Some(cutoff) = share_cutoff
            && let Err(error) = remove_expired(&self.store, cutoff).await
        {
            tracing::debug!(%error, "expired share links are removed later");
        }
    }

    /// Stores the days of last use that have changed. After an error, the next round continues.
    pub(super) async fn save_days(self: Arc<Self>) {
        let directory = self.access.snapshot();
        // The day is read before the record is encoded, so a later use is never marked as saved.
        let keys = directory.keys.values().filter(|key| key.used.is_unsaved()).map(|key| {
            let day = key.used.day();
            (&key.used, day, documents::write(ACCESS_KEY, key.id, record::encode_access_key(key)))
        });
        let users = directory.users.values().filter(|user| user.used.is_unsaved()).map(|user| {
            let day = user.used.day();
            (&user.used, day, documents::write(USER, &user.id, record::encode_user(user)))
        });
        let unsaved: Vec<_> = keys.chain(users).collect();
        for (used, day, put) in unsaved {
            if let Err(error) = self.store.put_document(put).await {
                tracing::debug!(%error, "the last use of a key or user was not stored");
                return;
            }
            used.saved(day);
        }
    }
}

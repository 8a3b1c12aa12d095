//! Which of an upstream's signed indexes a group uses, and for how long.
//!
//! A group gives its own index a new date and signature. So its clients cannot notice that a mirror
//! withholds updates or that a key has expired, and the group has to do that for them. Times are in
//! seconds since 1970.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::Inputs;
use crate::cache::{Cache, INDEX, Item, List, fingerprint};
use crate::failure::{Failure, if_readable};
use crate::openpgp::{self, Verified};
use crate::shared::lock;

/// The top of an upstream's index.
pub(crate) struct Signed {
    /// The position of its cache.
    pub(crate) member: usize,
    pub(crate) document: List,
    pub(crate) signature: Option<List>,
}

/// A verified index. A cache stores the newest one that a group has used.
#[derive(PartialEq, Serialize, Deserialize)]
struct Accepted {
    text: String,
    date: u64,
    expires: u64,
    /// The fingerprint of the keys that verified it.
    keys: String,
}

/// What the verification of its upstreams means for a generated index.
#[derive(Default)]
pub(super) struct Trust {
    expires: Option<u64>,
    /// The members whose upstream has an older index than the one in use.
    pub(super) outdated: Vec<(usize, Failure)>,
    /// The members that have a new index.
    unsaved: Vec<(usize, Accepted)>,
}

impl Signed {
    /// All that they consist of.
    pub(crate) fn lists(all: &[Self]) -> Vec<&List> {
        all.iter().flat_map(|it| std::iter::once(&it.document).chain(&it.signature)).collect()
    }
}

impl Trust {
    pub(super) fn holds_at(&self, now: Timestamp) -> bool {
        self.expires.is_none_or(|it| now.as_secs() < it)
    }

    fn limit(&mut self, expires: u64) {
        self.expires = Some(self.expires.map_or(expires, |it| it.min(expires)));
    }
}

impl Inputs<'_> {
    /// The text to use for an upstream's index: its own, or else a newer one that it had before.
    /// `date_of` reads the date in such a text.
    pub(crate) async fn verify(
        &self,
        signed: &Signed,
        date_of: fn(&[u8]) -> u64,
    ) -> Result<Vec<u8>, Failure> {
        let (cache, now) = (&self.caches[signed.member], self.call.shared.now().as_secs());
        if cache.sources().trust_unsigned {
            return Ok(cache.bytes(&signed.document).await?.into());
        }
        let name = &signed.document.fetch.item.name;
        let Verified { text, expires } =
            openpgp::verified(cache, &signed.document, signed.signature.as_ref()).await?;
        if expires <= now {
            let failure = cache.failure(format_args!(
                "the signature of {name}, or its key, has expired or is revoked: set the current \
                 keys with --upstream-keys"
            ));
            // apt and dnf print only the status.
            cache.note_unusable(&failure);
            return Err(failure);
        }
        let (date, keys) = (date_of(&text), fingerprint(cache.sources().upstream_keys.as_bytes()));
        let note = self.note_in(cache);
        match if_readable(cache.recall::<Accepted>(&note).await)?.flatten() {
            Some(newest) if date < newest.date => {
                let failure = cache.failure(format_args!(
                    "its {name} is older than an earlier one; if that is intended, create a \
                     new cache"
                ));
                if newest.keys != keys || newest.expires <= now {
                    return Err(failure);
                }
                let mut trust = lock(&self.trust);
                trust.limit(newest.expires);
                trust.outdated.push((signed.member, failure));
                Ok(newest.text.into_bytes())
            }
            newest => {
                let current =
                    Accepted { text: String::from_utf8_lossy(&text).into(), date, expires, keys };
                let mut trust = lock(&self.trust);
                trust.limit(expires);
                // One wrong date in the future must not block all later indexes.
                if date <= now && newest.as_ref() != Some(&current) {
                    trust.unsaved.push((signed.member, current));
                }
                Ok(text)
            }
        }
    }

    /// Stores the new indexes. Call it only once their lists have arrived too: an index is of no use
    /// without them, and would still displace the one before it.
    pub(super) async fn save_trust(&self) -> Trust {
        let mut trust = std::mem::take(&mut *lock(&self.trust));
        for (member, accepted) in std::mem::take(&mut trust.unsaved) {
            let cache = &self.caches[member];
            // A full drive or a standby cannot store it, and still serves the index.
            _ = cache.remember(&self.note_in(cache), &accepted).await;
        }
        trust
    }

    fn note_in(&self, cache: &Cache) -> Item {
        let upstream = fingerprint(cache.sources().upstream.as_bytes());
        Item::list(INDEX, &format!("{}newest-index-{upstream}", self.key.directory))
    }
}

//! A cache of signing keys. Deriving one takes four HMACs, and a client uses it for a whole day.
//!
//! A key is found by a hash of everything that it is derived from, including the secret, which the
//! caller looks up for each request. So nothing has to be invalidated when an access key is rotated
//! or deleted: its entry can no longer be found.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aws_lc_rs::hmac;
use coffer_access::Secret;

/// Keys that share a slot replace each other.
const SLOTS: usize = 1_024;

/// With its padding already hashed, which is a third of the work of a signature. aws-lc wipes it
/// when it is dropped.
type SigningKey = Arc<hmac::Key>;

/// Identifies a signing key.
#[derive(PartialEq, Eq)]
pub(super) struct Fingerprint([u8; 32]);

impl Fingerprint {
    pub(super) fn of(scope: &str, secret: &Secret) -> Self {
        // Every request pays for this, and without SHA instructions SHA-256 costs several times as much.
        let mut hash = blake3::Hasher::new();
        // A scope comes from a header, so it cannot contain the separator.
        for part in [scope, "\n", secret.expose()] {
            hash.update(part.as_bytes());
        }
        Self(hash.finalize().into())
    }
}

struct Entry {
    fingerprint: Fingerprint,
    key: SigningKey,
}

/// A direct-mapped cache of fixed size.
pub(super) struct SigningKeys(Box<[Mutex<Option<Entry>>]>);

impl SigningKeys {
    pub(super) fn new() -> Self {
        Self(std::iter::repeat_with(Mutex::default).take(SLOTS).collect())
    }

    pub(super) fn get(&self, fingerprint: &Fingerprint) -> Option<SigningKey> {
        let slot = self.slot(fingerprint);
        let entry = slot.as_ref().filter(|entry| entry.fingerprint == *fingerprint)?;
        Some(Arc::clone(&entry.key))
    }

    pub(super) fn insert(&self, fingerprint: Fingerprint, key: SigningKey) {
        let mut slot = self.slot(&fingerprint);
        *slot = Some(Entry { fingerprint, key });
    }

    fn slot(&self, Fingerprint(hash): &Fingerprint) -> MutexGuard<'_, Option<Entry>> {
        let index = usize::from(u16::from_le_bytes([hash[0], hash[1]])) % SLOTS;
        // An entry is replaced whole, so a panic cannot leave it inconsistent.
        self.0[index].lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_that_share_a_slot_are_not_confused() {
        let ending_in = |last| {
            let mut hash = [0; 32];
            hash[31] = last;
            Fingerprint(hash)
        };
        let keys = SigningKeys::new();
        let key = Arc::new(hmac::Key::new(hmac::HMAC_SHA256, &[7; 32]));
        keys.insert(ending_in(1), Arc::clone(&key));
        assert!(keys.get(&ending_in(1)).is_some_and(|found| Arc::ptr_eq(&found, &key)));
        assert!(keys.get(&ending_in(2)).is_none());
    }
}

//! Replaces the secret of a provisioned key when its declaration changes.
//!
//! A stored secret can also differ because the key was created again by hand, or because an earlier
//! release ignored a change. That must not bring an outdated declaration into effect. So a key's marker
//! records what the last run saw, and only a declaration that has changed since then is applied.
//!
//! Markers are not encrypted. They have the key's creation time, and for a mismatch a digest of both
//! secrets together, from which neither can be guessed by itself.

use coffer_access::model::entry::properties;
use coffer_access::record::{self, SETTINGS};
use coffer_access::{Access, AccessKey, DocumentStore, KeyOrigin, Properties};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use sha2::{Digest, Sha256};

use super::{Item, KEY_MARKER, Provision, ProvisionError, ProvisionedKey, Run};
use crate::ChangeQueue;

impl ProvisionedKey {
    /// The marker that records this declaration beside the stored key.
    pub(super) fn marker(&self, stored: &AccessKey) -> PutDocument {
        let bytes = Some(record::encode_settings(&self.observation(stored)));
        PutDocument { bytes, ..Item::Key(self).marker() }
    }

    fn observation(&self, stored: &AccessKey) -> Properties {
        let mismatch = (stored.secret != self.secret).then(|| {
            let both = Sha256::new().chain_update(stored.secret.expose()).chain_update([0]);
            let digest = both.chain_update(self.secret.expose()).finalize();
            base64_simd::STANDARD.encode_to_string(&digest[..])
        });
        properties([
            ("created", stored.created.as_millis().to_string()),
            ("mismatch", mismatch.unwrap_or_default()),
        ])
    }

    fn recorded(&self, store: &dyn DocumentStore) -> Result<Properties, DocumentError> {
        let marker = store.document(SETTINGS, &Item::Key(self).marker().name)?;
        Ok(marker.and_then(|it| record::decode_settings(&it.bytes).ok()).unwrap_or_default())
    }

    /// Whether the declaration has another secret than when it was recorded for this very key.
    pub(super) fn replaces(
        &self,
        stored: &AccessKey,
        store: &dyn DocumentStore,
    ) -> Result<bool, DocumentError> {
        let (recorded, current) = (self.recorded(store)?, self.observation(stored));
        Ok(stored.origin == KeyOrigin::Made
            && stored.secret != self.secret
            && recorded.first() == current.first()
            && recorded != current)
    }
}

impl Provision {
    /// One sentence for each active key whose secret is not the declared one.
    pub fn mismatches(&self, access: &Access) -> Vec<String> {
        let differs = |key: &&ProvisionedKey| {
            access.key(key.id.as_str()).is_some_and(|it| it.terms.active && it.secret != key.secret)
        };
        let describe =
            |key: &ProvisionedKey| format!("key {}: {}", key.id, ProvisionError::OtherSecret);
        self.keys.iter().filter(differs).map(describe).collect()
    }

    /// One sentence for each provisioned key that is still valid, although only other keys are declared
    /// for its user. To remove all of a user's declarations does not look like a rotation.
    pub fn superseded(&self, changes: &ChangeQueue) -> Vec<String> {
        let ChangeQueue { store, access, world, .. } = changes;
        // A standby has the primary's keys, whatever it declares.
        if access.is_standby() {
            return Vec::new();
        }
        let (directory, now) = (access.snapshot(), world.clock.wall());
        let owners = self.keys.iter().filter_map(|key| directory.user_named(key.user.as_str()));
        let owners: Vec<_> = owners.map(|user| &user.id).collect();
        let mut sentences = Vec::new();
        for key in directory.keys.values().filter(|key| key.works(now)) {
            let id = key.id;
            if key.user.as_ref().is_some_and(|user| owners.contains(&user))
                && self.keys.iter().all(|declared| declared.id != id)
            {
                let problem = match store.document(SETTINGS, &format!("{KEY_MARKER}{id}")) {
                    Ok(None) => continue,
                    Ok(Some(_)) => {
                        "it is no longer declared, but stays valid: delete or disable \
                                    it, or declare it again"
                    }
                    Err(_) => {
                        "it is valid and not declared, and the store cannot tell now \
                               whether it was provisioned"
                    }
                };
                sentences.push(format!("key {id}: {problem}"));
            }
        }
        sentences.sort();
        sentences
    }
}

impl Run<'_> {
    /// Applies a changed secret, or else records the declaration.
    pub(super) async fn settle_secret(&self, key: &ProvisionedKey) -> Result<(), ProvisionError> {
        let _changes = self.changes.lock().await;
        let (store, access) = (&self.changes.store, &self.changes.access);
        let Some(stored) = access.key(key.id.as_str()) else { return Ok(()) };
        // The declared secret must not open a key that now belongs to another user.
        let owner = self.find_user(&key.user).ok().flatten();
        let is_owned = owner.is_some_and(|user| stored.user.as_ref() == Some(&user.id));
        if is_owned && !access.is_standby() && key.replaces(&stored, &**store)? {
            return Ok(self.iam.replace_secret(&stored, &key.secret, |it| key.marker(it)).await?);
        }
        if key.recorded(&**store)? != key.observation(&stored) {
            store.urgent().put_document(key.marker(&stored)).await?;
        }
        if stored.secret == key.secret || access.is_standby() {
            Ok(())
        } else {
            Err(ProvisionError::OtherSecret)
        }
    }
}

//! Stores an access key that the configuration declares for a user.

use std::sync::Arc;

use coffer_access::model::entry::properties;
use coffer_access::{AccessKey, Credentials, Entry, KeyLineage, KeyOrigin, Secret, User, action};
use coffer_storage_engine::documents::PutDocument;
use coffer_types::AccessKeyId;

use crate::iam::draft::next;
use crate::iam::key::KEYS_MAX;
use crate::iam::{Iam, IamError};

impl Iam {
    /// Commits an ordinary key together with its `marker`, unless the user has a key with this ID. The
    /// caller holds the lock of the change queue.
    pub(crate) async fn ensure_user_key(
        &self,
        user: &User,
        id: AccessKeyId,
        secret: &Secret,
        marker: impl FnOnce(&AccessKey) -> PutDocument,
    ) -> Result<(), IamError> {
        let iam = &self.0;
        let is_own = |key: &AccessKey| key.user.as_ref() == Some(&user.id);
        if iam.access.key(id.as_str()).is_some_and(|stored| is_own(&stored)) {
            return Ok(());
        }
        let mut draft = iam.draft();
        let given = Credentials { access_key: id.to_string(), secret: secret.clone() };
        iam.check_given_key(&draft.directory, &given, Some(&user.id))?;
        if draft.directory.keys.values().filter(|key| is_own(key)).count() >= KEYS_MAX {
            return Err(IamError::TooMany("access keys per owner", KEYS_MAX));
        }
        let now = iam.now();
        let key = draft.put_key(AccessKey {
            user: Some(user.id.clone()),
            created: now,
            changed: now,
            ..AccessKey::new(id, given.secret, Arc::clone(&user.account), KeyOrigin::Made)
        });
        draft.put_document(marker(&key));
        let after = properties([("user", user.name.to_string())]);
        let entry = Entry { after, ..super::entry(action::CreateAccessKey, &key) };
        Ok(iam.commit_declared(draft, &entry).await?)
    }

    /// Gives a key another secret, and ends all that the old one has obtained. Its status and limits
    /// stay. The caller holds the lock of the change queue.
    pub(crate) async fn replace_secret(
        &self,
        old: &AccessKey,
        secret: &Secret,
        marker: impl FnOnce(&AccessKey) -> PutDocument,
    ) -> Result<(), IamError> {
        let (mut draft, now) = (self.0.draft(), self.0.now());
        draft.remove_key(old);
        // Temporary keys and share links end because their key is newer than they are.
        let key = draft.put_key(AccessKey {
            secret: secret.clone(),
            created: now,
            changed: next(old.changed, now),
            lineage: KeyLineage::default(),
            ..old.clone()
        });
        draft.put_document(marker(&key));
        draft.use_reserve();
        let after = properties([("secret", "replaced by the declared one".to_owned())]);
        let entry = Entry { after, ..super::entry(action::UpdateAccessKey, &key) };
        Ok(self.0.commit_declared(draft, &entry).await?)
    }
}

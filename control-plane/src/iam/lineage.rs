//! Access keys that were created with other access keys.
//!
//! Users need no Allow to create keys, so the holder of a leaked key could keep its access with a new
//! one. Such a key therefore ends, and is restricted, with its creator, unless it has replaced it. That
//! is applied in the commit that changes the creator, so requests look only at their own key.
//!
//! Invariant: a key is active only while the key that it ends with is, and expires no later.

use std::sync::Arc;

use coffer_access::model::identity::Who;
use coffer_access::{AccessKey, Authorized, KeyLineage, KeyOrigin, Principal, Subject, action};
use coffer_types::{AccessKeyId, Timestamp};

use super::draft::{Draft, next};
use super::key::outlives;
use super::{IamError, Inner};

impl Inner {
    /// The lineage of a key that `create` adds in place of the keys in `replaced`.
    pub(super) fn lineage_of_new<T: Subject>(
        &self,
        draft: &Draft,
        create: &Authorized<action::CreateAccessKey, T>,
        replaced: &[AccessKeyId],
    ) -> Result<KeyLineage, IamError> {
        let Some(signer) = self.creator(draft, create.principal())? else {
            return Ok(KeyLineage::default());
        };
        let has_allow = self.access.has_allow(
            create.principal(),
            (create.sent(), create.headers()),
            action::CreateAccessKey,
            create.input().resource(),
        );
        let ends_with = if has_allow {
            None
        } else if replaced.contains(&signer.id) {
            signer.lineage.ends_with
        } else {
            Some(signer.id)
        };
        Ok(KeyLineage { creator: Some(signer.id), ends_with })
    }

    /// The key to record as the creator of one that `caller` adds.
    pub(super) fn creator(
        &self,
        draft: &Draft,
        caller: &Principal,
    ) -> Result<Option<Arc<AccessKey>>, IamError> {
        let signer = match caller {
            // The keys in the configuration are administrators', and are never disabled.
            Principal::Holder(key) if key.origin == KeyOrigin::Made => key,
            _ => return Ok(None),
        };
        // The key may have been revoked while the request waited for its turn.
        let signer = draft
            .key(signer.id)
            .filter(|current| current.secret == signer.secret && current.terms == signer.terms)
            .ok_or(IamError::Changed)?;
        Ok((self.store.level() >= KeyLineage::LEVEL).then_some(signer))
    }
}

impl Draft {
    pub(super) fn key(&self, id: AccessKeyId) -> Option<Arc<AccessKey>> {
        self.directory.keys.get(id.as_str()).cloned()
    }

    /// Call it before `caller` ends `old`. A key that ends its own creator has replaced it, which is
    /// how AWS's tools rotate keys.
    pub(super) fn take_over(&mut self, caller: &Principal, old: AccessKeyId) {
        let Principal::Holder(signer) = caller else { return };
        let (Some(signer), Some(old)) = (self.key(signer.id), self.key(old)) else { return };
        let parent = |key: &Arc<AccessKey>| self.key(key.lineage.ends_with?);
        let mut ancestors = std::iter::successors(parent(&signer), parent);
        if ancestors.any(|key| key.id == old.id) {
            let lineage = KeyLineage { ends_with: old.lineage.ends_with, ..signer.lineage };
            self.put_key(AccessKey { lineage, ..AccessKey::clone(&signer) });
        }
    }

    /// Stores a changed key, and disables, expires or restricts the keys that end with it.
    pub(crate) fn update_key(&mut self, mut key: AccessKey, now: Timestamp) -> Arc<AccessKey> {
        // Only a caller with an Allow can lift a key above its parent, and so vouches for it.
        if key.lineage.ends_with.and_then(|id| self.key(id)).is_some_and(|it| exceeds(&key, &it)) {
            key.lineage.ends_with = None;
        }
        let has_new_policy = self.key(key.id).is_some_and(|it| it.terms.policy != key.terms.policy);
        key.changed = next(key.changed, now);
        let key = self.put_key(key);
        if !key.works(now) {
            self.end_sessions(&Who::Key(key.id), None);
        }
        let new_policy = key.terms.policy.as_ref().filter(|_| has_new_policy);
        let keys = self.directory.keys.values();
        let dependents: Vec<_> =
            keys.filter(|it| it.lineage.ends_with == Some(key.id)).cloned().collect();
        for dependent in dependents {
            let mut terms = dependent.terms.clone();
            terms.active &= key.terms.active;
            terms.ends = terms.ends.into_iter().chain(key.terms.ends).min();
            if let Some(new) = new_policy {
                // A key has one policy, and either of the two may allow more.
                terms.active &= terms.policy.as_ref().is_none_or(|own| own == new);
                terms.policy = terms.policy.or_else(|| Some(Arc::clone(new)));
            }
            if terms != dependent.terms {
                self.update_key(AccessKey { terms, ..AccessKey::clone(&dependent) }, now);
            }
        }
        key
    }

    /// Removes the keys that end with a removed key, and its ID from the others, since that ID can be
    /// used again.
    pub(super) fn remove_dependents(&mut self, removed: &AccessKey) {
        while let Some(dependent) = self.find_key(|it| it.lineage.ends_with == Some(removed.id)) {
            self.remove_key(&dependent);
        }
        let creator = removed.lineage.creator.filter(|id| self.key(*id).is_some());
        while let Some(key) = self.find_key(|it| it.lineage.creator == Some(removed.id)) {
            self.put_key(AccessKey { lineage: KeyLineage { creator, ..key.lineage }, ..key });
        }
    }

    fn find_key(&self, matches: impl Fn(&AccessKey) -> bool) -> Option<AccessKey> {
        self.directory.keys.values().find(|key| matches(key)).map(|key| AccessKey::clone(key))
    }
}

fn exceeds(key: &AccessKey, parent: &AccessKey) -> bool {
    (key.terms.active && !parent.terms.active) || outlives(&key.terms, &parent.terms)
}

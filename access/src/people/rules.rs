//! Changing what a bucket says about who may use it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::engine::Asker;
use coffer_types::{AuditTopic, BucketId};

use super::{Inner, People};
use crate::action::{Action, BucketSetting, DeleteBucket};
use crate::policy::PolicyError;
use crate::record::{self, BUCKET_RULES};
use crate::rules::{BucketPolicy, BucketRules, PublicAccessBlock};
use crate::{Authorized, DocumentStore, Entry, documents};

/// Why the rules of a bucket were not changed.
#[derive(Debug, thiserror::Error)]
pub enum RulesError {
    /// The text is not a policy for this bucket.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    /// The policy is public, and the bucket blocks such policies.
    #[error(
        "the policy would make the bucket public, which its block of public access prevents. \
         Name who may do what, or lift the block first: run `aws s3api delete-public-access-block \
         --bucket BUCKET`, or clear \"Block public access\" in the console"
    )]
    Public,
    /// The policy is not the one that the caller has read.
    #[error("the policy was modified after you loaded it")]
    Changed,
    /// The change could not be stored.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// Which policy a change of it expects to find.
#[derive(Clone, Debug)]
pub enum SeenPolicy {
    /// Any, or none.
    Any,
    /// The one with this [tag](BucketRules::policy_tag).
    Tagged(Option<String>),
}

impl SeenPolicy {
    fn check(&self, rules: &BucketRules) -> Result<(), RulesError> {
        match self {
            Self::Tagged(tag) if *tag != rules.policy_tag() => Err(RulesError::Changed),
            Self::Any | Self::Tagged(_) => Ok(()),
        }
    }
}

impl<S: DocumentStore> People<S> {
    /// Gives a bucket the rules that it had in a backup, unless it has a policy.
    pub(crate) async fn restore_rules(
        &self,
        bucket: BucketRef,
        saved: BucketRules,
        by: (Asker, Entry),
    ) -> Result<(), RulesError> {
        let change = |now: BucketRules| Ok(if now.policy.is_some() { now } else { saved });
        self.0.in_order(move |people| people.store_rules(bucket, by, change)).await
    }

    /// Replaces the policy of a bucket.
    pub async fn put_bucket_policy(
        &self,
        put: Authorized<BucketSetting, BucketRef>,
        text: &str,
        seen: SeenPolicy,
    ) -> Result<(), RulesError> {
        expect(&put, BucketSetting::PutBucketPolicy);
        let policy = Arc::new(BucketPolicy::parse(text, put.input())?);
        self.change_rules(put, move |rules| {
            seen.check(&rules)?;
            if policy.is_public && rules.block.is_some_and(|block| block.policy) {
                return Err(RulesError::Public);
            }
            Ok(BucketRules { policy: Some(policy), ..rules })
        })
        .await
    }

    /// Removes the policy of a bucket, if it has one.
    pub async fn delete_bucket_policy(
        &self,
        delete: Authorized<BucketSetting, BucketRef>,
        seen: SeenPolicy,
    ) -> Result<(), RulesError> {
        expect(&delete, BucketSetting::DeleteBucketPolicy);
        let change =
            move |rules| seen.check(&rules).map(|()| BucketRules { policy: None, ..rules });
        self.change_rules(delete, change).await
    }

    /// Says which kinds of public access a bucket blocks; with `None`, there is no such setting.
    pub async fn put_public_access_block(
        &self,
        put: Authorized<BucketSetting, BucketRef>,
        block: Option<PublicAccessBlock>,
    ) -> Result<(), RulesError> {
        expect(&put, BucketSetting::PutBucketPublicAccessBlock);
        let change = move |rules| Ok(BucketRules { block, ..rules });
        self.change_rules(put, change).await
    }

    /// Says whether new buckets block public access. They do until this is called.
    pub fn block_new_buckets(&self, block: bool) {
        self.0.blocks_new.store(block, Ordering::Relaxed);
    }

    /// Gives a new bucket the block of public access that new buckets shall have. If the server stops
    /// before, the bucket blocks everything.
    pub async fn set_up_bucket(
        &self,
        made: Authorized<BucketSetting, BucketRef>,
    ) -> Result<(), RulesError> {
        if self.0.blocks_new.load(Ordering::Relaxed) {
            return Ok(());
        }
        self.put_public_access_block(made, None).await
    }

    /// Removes what is known of a bucket that was deleted.
    pub async fn forget_bucket(
        &self,
        deleted: Authorized<DeleteBucket, BucketRef>,
    ) -> Result<(), DocumentError> {
        self.0.in_order(move |people| people.remove_rules(deleted)).await
    }

    async fn change_rules(
        &self,
        proof: Authorized<BucketSetting, BucketRef>,
        change: impl FnOnce(BucketRules) -> Result<BucketRules, RulesError> + Send + 'static,
    ) -> Result<(), RulesError> {
        let by = (proof.asker(), self.0.access.entry(AuditTopic::Buckets, &proof));
        self.0.in_order(move |people| people.store_rules(proof.into_input(), by, change)).await
    }
}

impl<S: DocumentStore> Inner<S> {
    async fn remove_rules(
        self: Arc<Self>,
        deleted: Authorized<DeleteBucket, BucketRef>,
    ) -> Result<(), DocumentError> {
        let known = |id: &BucketId| self.access.snapshot().rules.contains_key(id);
        let Some(id) = deleted.input().id().filter(known) else {
            return Ok(());
        };
        let remove = documents::remove(BUCKET_RULES, record::name_of(id));
        self.store.asked_by(deleted.asker()).put_document(remove).await?;
        self.access.change(|directory| {
            Arc::make_mut(&mut directory.rules).remove(&id);
        });
        Ok(())
    }

    async fn store_rules(
        self: Arc<Self>,
        bucket: BucketRef,
        (asker, mut entry): (Asker, Entry),
        change: impl FnOnce(BucketRules) -> Result<BucketRules, RulesError> + Send,
    ) -> Result<(), RulesError> {
        // Whoever is allowed something on a bucket has looked it up.
        let Some(id) = bucket.id() else {
            return Ok(());
        };
        let before = self.access.rules_of(id);
        let after = change(BucketRules::clone(&before))?;
        if after == *before && self.store.is_settled() {
            return Ok(());
        }
        let bytes = record::encode_rules(bucket.name(), &after);
        let put = documents::write(BUCKET_RULES, record::name_of(id), bytes);
        (entry.before, entry.after) = (before.properties(), after.properties());
        // A bucket has to be closed to the public on a full drive, too.
        let is_urgent = after.policy.is_none() || after.block != before.block;
        let store = self.store.asked_by(asker);
        let store = if is_urgent { store.urgent() } else { store };
        store.commit(vec![put], &entry).await?;
        self.access.change(|directory| {
            Arc::make_mut(&mut directory.rules).insert(id, Arc::new(after));
        });
        Ok(())
    }
}

/// All settings of buckets share one type of proof, so the action is compared here.
fn expect(proof: &Authorized<BucketSetting, BucketRef>, action: BucketSetting) {
    assert_eq!(proof.action().name(), action.name(), "the proof is for another setting");
}

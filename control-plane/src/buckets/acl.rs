//! Changing the access control list and object ownership of a bucket.

use std::sync::Arc;

use coffer_access::acl::{Acl, AclError, Ownership, SetBucketAcl};
use coffer_access::action::BucketSetting;
use coffer_access::{Authorized, BucketRules, RulesError};
use coffer_storage_engine::bucket::BucketRef;
use futures::future::BoxFuture;

use super::BucketSettings;

type Proof = Authorized<BucketSetting, BucketRef>;

impl BucketSettings {
    /// Replaces the access control list of a bucket. Where lists are disabled, a private one is
    /// accepted if the bucket is private anyway.
    pub fn put_bucket_acl(
        &self,
        put: Authorized<BucketSetting, SetBucketAcl>,
    ) -> BoxFuture<'_, Result<(), RulesError>> {
        Box::pin(async move {
            put.expect_action(BucketSetting::PutBucketAcl);
            let SetBucketAcl { bucket, acl: request } = put.input().clone();
            let owner = bucket.owner().expect("an authorized bucket was looked up");
            let access = Arc::clone(&self.changes.access);
            self.change_rules(put, move |mut rules| {
                if rules.has_acls() {
                    rules.set_acl(access.resolve_acl(&request, &rules, owner, owner)?);
                } else if !request.is_owner_only(owner) {
                    return Err(AclError::Disabled.into());
                } else if rules.is_public() {
                    return Err(AclError::PublicByPolicy.into());
                }
                Ok(rules)
            })
            .await
        })
    }

    /// Sets or removes the object ownership of a bucket. As on AWS, a bucket without one behaves
    /// like [`Ownership::ObjectWriter`].
    pub fn put_bucket_ownership(
        &self,
        put: Proof,
        ownership: Option<Ownership>,
    ) -> BoxFuture<'_, Result<(), RulesError>> {
        Box::pin(async move {
            put.expect_action(BucketSetting::PutBucketOwnershipControls);
            self.change_rules(put, move |mut rules| {
                if ownership == Some(Ownership::BucketOwnerEnforced)
                    && rules.acl.take().as_ref().is_some_and(Acl::is_shared)
                {
                    return Err(AclError::ConflictsWithOwnership.into());
                }
                let predates_acls = rules.predates_acls && ownership.is_none();
                Ok(BucketRules { ownership, predates_acls, ..rules })
            })
            .await
        })
    }
}

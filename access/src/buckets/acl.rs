//! Changing the tags, CORS rules, website, access control list and object ownership of a bucket.

use std::sync::Arc;

use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::bucket::BucketRef;

use super::BucketSettings;
use crate::Authorized;
use crate::acl::{Acl, AclError, Ownership, SetBucketAcl};
use crate::action::BucketSetting;
use crate::error::RulesError;
use crate::model::rules::BucketRules;
use crate::setting::cors::Cors;
use crate::setting::website::Website;

type Proof = Authorized<BucketSetting, BucketRef>;

impl BucketSettings {
    /// Replaces the tags of a bucket. `None` or an empty set removes them.
    pub async fn put_bucket_tags(&self, put: Proof, tags: Option<Tags>) -> Result<(), RulesError> {
        put.expect_action(BucketSetting::PutBucketTagging);
        let tags = tags.filter(|tags| !tags.is_empty());
        self.change_rules(put, move |rules| Ok(BucketRules { tags, ..rules })).await
    }

    /// Replaces or removes the CORS rules of a bucket.
    pub async fn put_bucket_cors(&self, put: Proof, cors: Option<Cors>) -> Result<(), RulesError> {
        put.expect_action(BucketSetting::PutBucketCors);
        let cors = cors.map(Arc::new);
        self.change_rules(put, move |rules| Ok(BucketRules { cors, ..rules })).await
    }

    /// Replaces or removes the website of a bucket. Removing it has an action of its own.
    pub async fn put_bucket_website(
        &self,
        put: Proof,
        website: Option<Website>,
    ) -> Result<(), RulesError> {
        put.expect_action(match website {
            Some(_) => BucketSetting::PutBucketWebsite,
            None => BucketSetting::DeleteBucketWebsite,
        });
        let website = website.map(Arc::new);
        self.change_rules(put, move |rules| Ok(BucketRules { website, ..rules })).await
    }

    /// Replaces the access control list of a bucket. Where lists are disabled, a private one is
    /// accepted and changes nothing.
    pub async fn put_bucket_acl(
        &self,
        put: Authorized<BucketSetting, SetBucketAcl>,
    ) -> Result<(), RulesError> {
        put.expect_action(BucketSetting::PutBucketAcl);
        let SetBucketAcl { bucket, acl: request } = put.input().clone();
        let owner = bucket.owner().expect("an authorized bucket was looked up");
        let access = Arc::clone(&self.changes.access);
        self.change_rules(put, move |mut rules| {
            if rules.has_acls() {
                rules.set_acl(access.resolve_acl(&request, &rules, owner, owner)?);
            } else if !request.is_owner_only(owner) {
                return Err(AclError::Disabled.into());
            }
            Ok(rules)
        })
        .await
    }

    /// Sets or removes the object ownership of a bucket. As on AWS, a bucket without one behaves
    /// like [`Ownership::ObjectWriter`].
    pub async fn put_bucket_ownership(
        &self,
        put: Proof,
        ownership: Option<Ownership>,
    ) -> Result<(), RulesError> {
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
    }
}

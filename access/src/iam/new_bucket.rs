//! Creating a bucket together with its rules.

use std::sync::atomic::Ordering;

use coffer_storage_engine::bucket::BucketInfo;
use coffer_types::AuditTopic;

use super::{People, RulesError};
use crate::acl::{Acl, AclError, Ownership};
use crate::action::{self, BucketSetting};
use crate::directory::Access;
use crate::model::entry::{Entry, properties};
use crate::model::rules::BucketRules;
use crate::{Authorized, Headers, NewBucket, record};

impl Access {
    /// Whether an existing bucket has everything that a request to create it asks for.
    pub fn has_settings_of(&self, existing: &BucketInfo, new: &NewBucket) -> bool {
        let (rules, owner) = (self.rules_of(existing.id), existing.owner);
        let acl = rules.acl.clone().unwrap_or_else(|| Acl::private(owner));
        (!new.bucket.object_lock || existing.lock.is_some())
            && new.ownership.is_none_or(|ownership| ownership == rules.effective_ownership())
            && new.acl.as_ref().is_none_or(|request| request.expand(owner, owner) == acl)
            && (new.tags.is_empty() || rules.tags.as_ref() == Some(&new.tags))
    }
}

impl People {
    /// Sets whether new buckets block public access. They do until this is called.
    pub fn block_new_buckets(&self, block: bool) {
        self.0.blocks_new.store(block, Ordering::Relaxed);
    }

    /// Sets the object ownership of buckets that are created without one, once at startup.
    pub fn set_default_ownership(&self, ownership: Ownership) {
        self.0.default_ownership.get_or_init(|| ownership);
    }

    /// Creates a bucket. Its rules are checked first and stored afterwards; if the server stops in
    /// between, the bucket has the strictest ones.
    pub async fn create_bucket(
        &self,
        create: Authorized<action::CreateBucket, NewBucket>,
        headers: &dyn Headers,
    ) -> Result<BucketInfo, RulesError> {
        let rules = self.initial_rules(&create, headers)?;
        let (access, actor) = (&self.0.access, create.asker());
        let entry = access.entry(AuditTopic::Buckets, &create);
        let new = create.into_input().bucket;
        let after = properties([
            ("location", new.location.clone().unwrap_or_default()),
            ("object lock", if new.object_lock { "enabled" } else { "" }.to_owned()),
        ]);
        let created = Entry { after, ..entry.clone() };
        let exclusive =
            if new.object_lock { Some(access.lock_or_repository.lock().await) } else { None };
        if new.object_lock {
            // A repository outlives its bucket, and would use a new one of the same name.
            access.check_no_repository(&new.name, new.owner)?;
        }
        let engine = self.0.store.asked_by(actor).audited(record::encode_entry(&created));
        let bucket = engine.create_bucket(new).await?;
        drop(exclusive);
        created.log();
        if rules != BucketRules::NEW {
            let entry = Entry { action: action_for(&rules).to_owned(), ..entry };
            self.initialize_rules((&bucket).into(), rules, (actor, entry)).await?;
        }
        Ok(bucket)
    }

    fn initial_rules(
        &self,
        create: &Authorized<action::CreateBucket, NewBucket>,
        headers: &dyn Headers,
    ) -> Result<BucketRules, AclError> {
        let (access, new) = (&self.0.access, create.input());
        let mut rules = BucketRules::NEW;
        // The bucket of somebody who may not lift the block keeps it.
        let (lift, from) = (BucketSetting::PutBucketPublicAccessBlock, (create.sent(), headers));
        if !self.0.blocks_new.load(Ordering::Relaxed)
            && access.if_allowed(create.principal(), from, lift, new).is_ok()
        {
            rules.block = None;
        }
        let default = self.0.default_ownership.get().copied().unwrap_or_default();
        rules.ownership = Some(new.ownership.unwrap_or(default));
        rules.tags = Some(new.tags.clone()).filter(|tags| !tags.is_empty());
        let owner = new.bucket.owner;
        if let Some(request) = new.acl.as_ref().filter(|acl| !acl.is_owner_only(owner)) {
            if !rules.has_acls() {
                return Err(AclError::ConflictsWithOwnership);
            }
            rules.set_acl(access.resolve_acl(request, &rules, owner, owner)?);
        }
        Ok(rules)
    }
}

/// The action under which the audit lists the initial rules: that of the most important one.
fn action_for(rules: &BucketRules) -> &'static str {
    use crate::action::Action as _;
    let action = if rules.block.is_none() {
        BucketSetting::PutBucketPublicAccessBlock
    } else if rules.has_acls() {
        BucketSetting::PutBucketOwnershipControls
    } else {
        BucketSetting::PutBucketTagging
    };
    action.name()
}

//! Who may save a replication rule, and what the rule may then read.

use coffer_access::acl::Acl;
use coffer_access::{Headers, Server, action};
use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::feed::{FeedRules, ReplicationRule, RuleOptions};
use coffer_storage_engine::object::VersionId;
use coffer_storage_engine::object::get::GetObject;
use coffer_types::{ObjectKey, Timestamp};

use super::{FeedError, Feeds, InvalidRule, Proof};

impl Feeds {
    /// Whether one of these rules may send what its creator could not read. Older releases did not
    /// record the creator, so this is true if any policy denies reads in the bucket.
    pub fn has_unchecked_rule(&self, bucket: &BucketRef, rules: &FeedRules) -> bool {
        rules.replication.iter().any(|rule| rule.is_enabled && !rule.options.is_checked)
            && self.store.access.has_read_denials(bucket)
    }

    /// Whether a rule must not send, because its author has lost the permissions for it.
    pub fn is_revoked(&self, bucket: &BucketRef, rule: &ReplicationRule, now: Timestamp) -> bool {
        if !rule.is_enabled || self.store.access.author_may_replicate(bucket, rule, now) {
            return false;
        }
        // A deleted bucket has only deletions left to send, and no rule that could be taken over.
        match self.store.bucket(bucket.name()) {
            Ok(current) => Some(current.id) == bucket.id(),
            Err(error) => !matches!(error, BucketError::NotFound(_)),
        }
    }

    /// Whether a version's access control list lets the rules of its bucket read it.
    pub fn may_replicate(&self, bucket: &BucketRef, attributes: &Attributes) -> bool {
        attributes.access.is_none() || self.store.access.is_readable_by_owner(bucket, attributes)
    }

    /// The access control list of a version, for a rule that sends those.
    pub fn acl(&self, bucket: &BucketRef, attributes: &Attributes) -> Acl {
        self.store.access.acl_of_version(bucket, attributes)
    }

    /// Checks a rule unless it is among the `old` ones, and sets what the store knows about it.
    pub(super) fn admit_replication(
        &self,
        put: &Proof,
        headers: &dyn Headers,
        rule: &mut ReplicationRule,
        old: &[ReplicationRule],
    ) -> Result<(), FeedError> {
        let with_destination =
            || old.iter().filter(|it| (&it.target, &it.bucket) == (&rule.target, &rule.bucket));
        let earlier = with_destination().find(|it| it.id == rule.id);
        let restored_from = with_destination().filter_map(|it| it.options.restored_from).max();
        rule.options = RuleOptions {
            // Clients send all rules to change one, which must not revive a revoked rule.
            author: earlier.and_then(|it| it.options.author.clone()),
            is_checked: earlier.is_some_and(|it| it.options.is_checked),
            awaits_review: !rule.is_enabled && earlier.is_some_and(|it| it.options.awaits_review),
            restored_from,
            ..std::mem::take(&mut rule.options)
        };
        let prefix = rule.filter.prefix.as_deref().unwrap_or_default();
        let from = (put.sent(), headers);
        let reads_all = self.store.access.may_read_all(put.principal(), from, put.input(), prefix);
        if old.contains(rule) {
            // Saving a rule of an older release again confirms it.
            rule.options.is_checked |=
                reads_all && self.check_permissions(put, headers, rule).is_ok();
            return Ok(());
        }
        self.check_permissions(put, headers, rule)?;
        // A disabled rule sends nothing, and is checked again when it is enabled.
        if rule.is_enabled && !reads_all {
            return Err(FeedError::Unreadable(prefix.to_owned()));
        }
        rule.options.is_checked = reads_all;
        rule.options.author = put.principal().as_rule_author(put.sent().client);
        Ok(())
    }

    fn check_permissions(
        &self,
        put: &Proof,
        headers: &dyn Headers,
        rule: &ReplicationRule,
    ) -> Result<(), FeedError> {
        let target = self.usable(put, headers, &rule.target)?;
        if target.s3().is_none() {
            return Err(InvalidRule::Kind {
                target: rule.target.clone(),
                kind: target.kind(),
                advice: "replicas go to an S3 store",
            }
            .into());
        }
        let (access, from) = (&self.store.access, (put.sent(), headers));
        // Its key can overwrite the backups of all accounts.
        if target.s3().is_some_and(|s3| s3.bucket.is_some()) {
            access.require(put.principal(), from, action::SetBackupRemote, Server)?;
        }
        // These two keys give the usual denial to a caller who lacks the permission altogether.
        let prefix = rule.filter.prefix.as_deref().unwrap_or_default();
        for (rest, version) in [("*", None), ("*/*", Some(VersionId::Null))] {
            let key = ObjectKey::parse([prefix, rest].concat()).map_err(|_| InvalidRule::Text)?;
            let (condition, options) = Default::default();
            let get = GetObject {
                bucket: put.input().clone(),
                key,
                version,
                range: None,
                part: None,
                condition,
                options,
            };
            access.require(put.principal(), from, action::GetObject, get)?;
        }
        Ok(())
    }
}

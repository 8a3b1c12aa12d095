//! The authors of notification and replication rules, what a replication rule may read, and the
//! access control lists of its replicas.

use std::borrow::Borrow;
use std::sync::Arc;

use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::feed::{NotificationRule, ReplicationRule};
use coffer_types::{AccessKeyId, AccountId, RequestId, TargetName, Timestamp, UserId};

use super::decision::Decision;
use super::facts::Facts;
use super::{ApiHeaders, Headers};
use crate::acl::{Acl, AclError, AclGrant, Grantee, ObjectAccess, Permission};
use crate::action::{BucketSetting, UseTarget};
use crate::directory::{Access, Directory};
use crate::model::client::{Client, Sent};
use crate::model::identity::{RoleSession, TemporaryKey, Who};
use crate::model::principal::Principal;
use crate::model::resource::{Details, Resource};
use crate::model::secret::Secret;
use crate::policy::{ActionName, Policy};
use crate::record::encode_access;

fn reads() -> [ActionName; 2] {
    ["s3:GetObject", "s3:GetObjectVersion"]
        .map(|name| ActionName::find(name).expect("it is in the table"))
}

impl Principal {
    /// The author of a rule that it saves: `ID,ADDRESS,SCHEME`, with the ID of its user or role,
    /// and its connection for the conditions of policies. `None` for an account itself.
    pub fn as_rule_author(&self, client: Client) -> Option<String> {
        Some(format!("{},{},{}", self.identity_id()?.as_str(), client.address, client.scheme()))
    }
}

impl Directory {
    /// The principal and the connection of a rule's author; `None` if it is gone or disabled.
    fn rule_author(&self, author: &str, now: Timestamp) -> Option<(Principal, Client)> {
        let mut fields = author.split(',');
        let id = UserId::parse(fields.next()?).ok()?;
        let address = fields.next()?.parse().ok()?;
        let client = Client { address, tls: fields.next()? == "https", ..Client::UNKNOWN };
        // A lease that has merely run out, because its user has not signed in, revokes nothing.
        let principal = self.principal(&Who::User(id.clone()), Timestamp::from_millis(0));
        Some((principal.or_else(|| self.stand_in_for_role(&id, now))?, client))
    }

    /// A session without credentials, for asking what a role may do.
    fn stand_in_for_role(&self, id: &UserId, now: Timestamp) -> Option<Principal> {
        let role = self.roles.values().find(|role| role.id == *id)?;
        let session = RoleSession {
            id: id.clone(),
            name: role.name.clone(),
            session_name: String::new(),
            generation: role.generation,
        };
        Some(Principal::Temporary(Arc::new(TemporaryKey {
            id: AccessKeyId::parse(id.as_str()).ok()?,
            secret: Secret::new(""),
            session_token: None,
            account: Arc::clone(self.accounts.get(&role.account)?),
            expires: now,
            issued: now,
            source: None,
            web_issuer: None,
            is_leased: false,
            source_user: None,
            roles: vec![session],
            policy: None,
            parent_policy: None,
            federated_user: None,
        })))
    }
}

impl Access {
    /// Whether a rule's author may still use its target and read all that it covers. True for a
    /// rule without an author.
    pub fn author_may_replicate(
        &self,
        bucket: &BucketRef,
        rule: &ReplicationRule,
        time: Timestamp,
    ) -> bool {
        let prefix = rule.filter.prefix.as_deref().unwrap_or_default();
        self.author_may(rule.options.author.as_deref(), &rule.target, time, |author, from| {
            self.may_read_all(author, from, bucket, prefix)
        })
    }

    /// Whether a rule's author may still use its target and set the bucket's notifications. True
    /// for a rule without an author.
    pub fn author_may_notify(
        &self,
        bucket: &BucketRef,
        rule: &NotificationRule,
        time: Timestamp,
    ) -> bool {
        self.author_may(rule.author.as_deref(), &rule.target, time, |author, from| {
            self.if_allowed(author, from, BucketSetting::PutBucketNotification, bucket).is_ok()
        })
    }

    fn author_may(
        &self,
        author: Option<&str>,
        target: &TargetName,
        time: Timestamp,
        may_send: impl FnOnce(&Principal, (&Sent, &dyn Headers)) -> bool,
    ) -> bool {
        let Some(author) = author else { return true };
        let current = self.refresh().ok().and_then(|()| self.glance().rule_author(author, time));
        let Some((principal, client)) = current else { return false };
        let sent = Sent { id: RequestId::default(), client, time, session: None };
        let headers = ApiHeaders::default().simulated(true);
        let from = (&sent, &headers as &dyn Headers);
        self.if_allowed(&principal, from, UseTarget, target.clone()).is_ok()
            && may_send(&principal, from)
    }

    /// Whether the policies let a caller read every version below a prefix, present or future.
    pub fn may_read_all(
        &self,
        principal: &Principal,
        (sent, headers): (&Sent, &dyn Headers),
        bucket: &BucketRef,
        prefix: &str,
    ) -> bool {
        let (directory, resource) = (self.glance(), Resource::Bucket(bucket));
        let decision = Decision::new(&directory, principal, resource, directory.rules_of(resource));
        let facts = Facts::new(sent, headers, Details::default());
        reads().into_iter().all(|action| decision.allows_all_reads(action, bucket, prefix, &facts))
    }

    /// Whether any policy of the store denies anyone reading something in a bucket.
    pub fn has_read_denials(&self, bucket: &BucketRef) -> bool {
        let (directory, actions) = (self.glance(), reads());
        let rules = directory.rules_of(Resource::Bucket(bucket));
        let of_bucket = rules.and_then(|rules| Some(&rules.policy.as_ref()?.compiled));
        let of_users = directory.grants.values().flat_map(|all| all.iter().map(Borrow::borrow));
        let of_keys = directory.keys.values().filter_map(|key| key.terms.policy.as_deref());
        let all = of_users.chain(of_keys.map(Borrow::borrow)).chain(of_bucket);
        all.flat_map(Policy::statements).any(|it| it.may_deny_in(&actions, bucket.name().as_str()))
    }

    /// The owner and the grants that count for a version.
    pub fn acl_of_version(&self, bucket: &BucketRef, attributes: &Attributes) -> Acl {
        self.effective_access(bucket, attributes).acl
    }

    /// Whether the bucket's owner can read a version, which another account may own.
    pub fn is_readable_by_owner(&self, bucket: &BucketRef, attributes: &Attributes) -> bool {
        let acl = self.acl_of_version(bucket, attributes);
        let is_owner = |id| bucket.owner() == Some(id);
        is_owner(acl.owner)
            || acl.holders(Permission::Read).any(|grantee| match grantee {
                Grantee::Account(id) => is_owner(id),
                Grantee::AllUsers | Grantee::AuthenticatedUsers => true,
                Grantee::LogDelivery => false,
            })
    }

    /// The value of `Attributes::access` for a replica whose version has this list. The owner of
    /// this bucket takes the place of the source bucket's, and of an owner who has no account here.
    /// Grants to other accounts that do not exist here are dropped.
    pub fn replica_acl(
        &self,
        bucket: &BucketInfo,
        acl: &Acl,
        source_bucket_owner: AccountId,
    ) -> Result<Option<Vec<u8>>, AclError> {
        let local = |id| {
            let is_known = id != source_bucket_owner && self.account(id).is_some();
            let is_owner = id == source_bucket_owner || id == acl.owner;
            if is_known { Some(id) } else { is_owner.then_some(bucket.owner) }
        };
        let grants = acl.grants.iter().filter_map(|&AclGrant { grantee, permission }| {
            let grantee = match grantee {
                Grantee::Account(id) => Grantee::Account(local(id)?),
                group => group,
            };
            Some(AclGrant { grantee, permission })
        });
        let acl = Acl { owner: local(acl.owner).unwrap_or(bucket.owner), grants: grants.collect() };
        if acl.owner == bucket.owner && !acl.is_shared() {
            return Ok(None);
        }
        // This applies the bucket's ownership setting and its public access block.
        // A standby stores what its primary has, also a list that is older than those settings.
        if !self.is_standby() {
            self.imported_acl(bucket, acl.clone())?;
        }
        Ok(Some(encode_access(&ObjectAccess { writer: Some(acl.owner), acl })))
    }
}

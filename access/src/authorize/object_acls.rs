//! The owner and the access control list that an object gets, and those that it shows.

use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::object::WriteOptions;
use coffer_types::{AccountId, ObjectKey};

use super::decision::Decision;
use super::facts::Facts;
use super::stored::Stored;
use crate::acl::{
    Acl, AclError, AclRequest, AclTarget, CannedAcl, Grantee, ObjectAccess, Ownership,
};
use crate::action::{self, Action};
use crate::directory::{Access, Directory};
use crate::model::client::Sent;
use crate::model::principal::Principal;
use crate::model::resource::{Details, Resource};
use crate::model::rules::BucketRules;
use crate::record::{access_of, encode_access};

impl Access {
    /// The value of `Attributes::access` for an object that is written with this list; `None` if
    /// the list changes nothing.
    pub fn acl_for_new_object(
        &self,
        principal: &Principal,
        sent: &Sent,
        bucket: &BucketInfo,
        key: &ObjectKey,
        request: &AclRequest,
    ) -> Result<Option<Vec<u8>>, AclError> {
        let rules = self.rules_of(bucket.id);
        if !rules.has_acls() {
            return self.check_no_op(sent, &bucket.into(), key, request).map(|()| None);
        }
        let writer = principal.account().map(|account| account.id);
        let default_owner = writer.unwrap_or(bucket.owner);
        let mut acl = self.resolve_acl(request, &rules, default_owner, bucket.owner)?;
        // Grants that mean the same count too: they satisfy a policy that requires the canned list.
        if rules.effective_ownership() == Ownership::BucketOwnerPreferred
            && CannedAcl::equal_to(&acl, bucket.owner)
                .any(|it| it == CannedAcl::BucketOwnerFullControl)
        {
            acl = Acl::private(bucket.owner);
        }
        Ok((acl != Acl::private(default_owner))
            .then(|| encode_access(&ObjectAccess { acl, writer })))
    }

    /// The value of `Attributes::access` for a new version by `writer` that keeps the grants of an
    /// earlier one; `None` if that shares nothing.
    pub fn kept_acl(
        &self,
        writer: AccountId,
        bucket: &BucketRef,
        earlier: &Attributes,
    ) -> Result<Option<Vec<u8>>, AclError> {
        let earlier = self.effective_access(bucket, earlier).acl;
        if !earlier.is_shared() {
            return Ok(None);
        }
        let directory = self.glance();
        let block = directory.rules_of(Resource::Bucket(bucket)).and_then(|rules| rules.block);
        if earlier.is_public() && block.is_some_and(|block| block.acls) {
            return Err(AclError::Blocked);
        }
        let acl = Acl { owner: writer, ..earlier };
        Ok(Some(encode_access(&ObjectAccess { acl, writer: Some(writer) })))
    }

    /// The value of `Attributes::access` for an imported version of the bucket's owner.
    pub fn imported_acl(&self, bucket: &BucketInfo, acl: Acl) -> Result<Vec<u8>, AclError> {
        let rules = self.rules_of(bucket.id);
        if !rules.has_acls() {
            return Err(AclError::Disabled);
        }
        if acl.is_public() && rules.block.is_some_and(|block| block.acls) {
            return Err(AclError::Blocked);
        }
        Ok(encode_access(&ObjectAccess { acl, writer: Some(bucket.owner) }))
    }

    /// Whether objects of this bucket can be public on their own.
    pub fn may_have_public_objects(&self, bucket: &BucketRef) -> bool {
        let directory = self.glance();
        let rules = directory.rules_of(Resource::Bucket(bucket));
        rules.is_some_and(|rules| rules.honors_public_acls() && rules.reaches_outsiders())
    }

    /// The list to store for a bucket or an object of `owner`, where lists are enabled.
    pub fn resolve_acl(
        &self,
        request: &AclRequest,
        rules: &BucketRules,
        owner: AccountId,
        bucket_owner: AccountId,
    ) -> Result<Acl, AclError> {
        let blocks_public = rules.block.is_some_and(|block| block.acls);
        let target = AclTarget { owner, bucket_owner, blocks_public };
        request.resolve(target, |id| self.account(id).is_some())
    }

    /// Where lists are disabled, accepts one that describes what is true of the object anyway.
    pub(crate) fn check_no_op(
        &self,
        sent: &Sent,
        bucket: &BucketRef,
        key: &ObjectKey,
        request: &AclRequest,
    ) -> Result<(), AclError> {
        let is_owner_only = bucket.owner().is_some_and(|owner| request.is_owner_only(owner));
        let is_true = is_owner_only
            || (*request == AclRequest::Canned(CannedAcl::PublicRead)
                && self.allows_plain_read(sent, Resource::Object(bucket, key, None)));
        if is_true { Ok(()) } else { Err(AclError::Disabled) }
    }

    /// Applications hide an object by making its list private, so that must not succeed while the
    /// object stays public.
    pub(crate) fn check_hides(
        &self,
        sent: &Sent,
        bucket: &BucketRef,
        (key, attributes): (&ObjectKey, &Attributes),
        request: &AclRequest,
    ) -> Result<(), AclError> {
        let owner = self.effective_access(bucket, attributes).acl.owner;
        // The bucket's policy does not open the objects of other accounts.
        if bucket.owner() == Some(owner)
            && !request.expand(owner, owner).is_shared()
            && self.is_public_by_policy(sent, Resource::Object(bucket, key, None))
        {
            return Err(AclError::PublicByPolicy);
        }
        Ok(())
    }

    /// Whether the bucket's policy lets anyone read an object, from any address. It does not matter
    /// if that takes TLS or a certain `Referer` or `User-Agent`.
    pub fn is_public_by_policy(&self, sent: &Sent, object: Resource<'_>) -> bool {
        let Resource::Object(bucket, key, _) = object else { return false };
        let (sent, stored) = (from_anywhere(sent), Stored::new(self.lookup(), object));
        let facts = Facts { stored: Some(&stored), ..Facts::new(&sent, &(), Details::default()) };
        let (directory, anyone) = (self.glance(), Principal::Anonymous);
        let rules = directory.rules_of(object).filter(|rules| rules.reaches_outsiders());
        let decision = Decision::new(&directory, &anyone, object, rules);
        decision.may_read(bucket, key, &facts)
    }

    /// Whether the bucket's policy allows an anonymous read, without regard to headers and tags.
    fn allows_plain_read(&self, sent: &Sent, object: Resource<'_>) -> bool {
        let sent = from_anywhere(sent);
        let facts = Facts::new(&sent, &(), Details::default());
        self.decide(&Principal::Anonymous, action::GetObject.name(), object, &facts).is_ok()
    }

    /// Records who writes a version: as the author of its legal hold, and as its owner where the
    /// bucket lets other accounts own objects.
    pub(crate) fn attribute_write(
        &self,
        principal: &Principal,
        bucket: &BucketRef,
        options: &mut WriteOptions,
    ) {
        if let Some(hold) = options.attributes.as_mut().and_then(|it| it.legal_hold.as_mut()) {
            hold.by = self.display_name(principal);
        }
        let writer = principal.account().map(|account| account.id);
        let Some(bucket_owner) = bucket.owner().filter(|owner| Some(*owner) != writer) else {
            return;
        };
        if self.has_acls(bucket) {
            let acl = Acl::private(writer.unwrap_or(bucket_owner));
            let attributes = options.attributes.get_or_insert_default();
            attributes.access.get_or_insert_with(|| encode_access(&ObjectAccess { acl, writer }));
        }
    }

    /// The user's name, or else the account's.
    pub(crate) fn display_name(&self, principal: &Principal) -> String {
        let user = self.glance().name_of(principal).map(|name| name.to_string());
        let account = || principal.account().map(|account| account.name.to_string());
        let role = || principal.role().map(|role| format!("role:{}", role.name));
        user.or_else(role).or_else(account).unwrap_or_else(|| "an anonymous user".to_owned())
    }

    /// Whether access control lists count in a bucket.
    pub fn has_acls(&self, bucket: &BucketRef) -> bool {
        self.glance().rules_of(Resource::Bucket(bucket)).is_some_and(BucketRules::has_acls)
    }

    /// The owner and the list that count for a version. Where lists are disabled, stored ones are
    /// kept but have no effect.
    pub(crate) fn effective_access(
        &self,
        bucket: &BucketRef,
        attributes: &Attributes,
    ) -> ObjectAccess {
        let owner = bucket.owner().expect("an authorized bucket was looked up");
        if self.has_acls(bucket) {
            self.glance().access_of(attributes, owner)
        } else {
            ObjectAccess::private(owner)
        }
    }
}

/// The caller's own address must not make a policy for some networks look public.
fn from_anywhere(sent: &Sent) -> Sent {
    Sent {
        client: crate::Client { address: crate::Client::UNKNOWN.address, ..sent.client },
        session: None,
        ..sent.clone()
    }
}

impl Directory {
    /// The owner and the list of a version in a bucket of `bucket_owner`. A version that was
    /// restored from another store can name an owner who has no account here. The bucket's owner
    /// takes that place, because otherwise nobody could read the version or change its list.
    pub(crate) fn access_of(
        &self,
        attributes: &Attributes,
        bucket_owner: AccountId,
    ) -> ObjectAccess {
        let mut access = access_of(attributes, bucket_owner);
        let stored = access.acl.owner;
        if stored != bucket_owner && !self.accounts.contains_key(&stored) {
            access.acl.owner = bucket_owner;
            for grant in &mut access.acl.grants {
                if grant.grantee == Grantee::Account(stored) {
                    grant.grantee = Grantee::Account(bucket_owner);
                }
            }
        }
        access
    }
}

//! How access control lists combine with policies, in a bucket where they are enabled.
//!
//! - A Deny in any policy wins.
//! - A grant stands in for an Allow in the bucket's policy. Users of other accounts, and users whose
//!   account is named, still need an Allow of their own.
//! - An Allow in the bucket's policy does not open an object that another account owns.
//!
//! See "Mapping of ACL permissions and access policy permissions" and "How Amazon S3 authorizes a
//! request for an object operation" in AWS's user guide.

use coffer_storage_engine::attributes::FoundAttributes;
use coffer_types::AccountId;

use super::facts::Facts;
use super::stored::Found;
use crate::acl::{Acl, Grantee, Permission};
use crate::directory::Directory;
use crate::model::rules::BucketRules;
use crate::policy::{ActionName, Verdict};
use crate::record::access_of;

/// The actions that each permission on a bucket stands for.
const ON_BUCKETS: [(Permission, &[&str]); 4] = [
    (
        Permission::Read,
        &["s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads"],
    ),
    (
        Permission::Write,
        &[
            "s3:PutObject",
            "s3:DeleteObject",
            "s3:AbortMultipartUpload",
            "s3:ListMultipartUploadParts",
        ],
    ),
    (Permission::ReadAcp, &["s3:GetBucketAcl"]),
    (Permission::WriteAcp, &["s3:PutBucketAcl"]),
];

/// The actions that each permission on an object stands for.
const ON_OBJECTS: [(Permission, &[&str]); 3] = [
    (
        Permission::Read,
        &[
            "s3:GetObject",
            "s3:GetObjectVersion",
            "s3:GetObjectAttributes",
            "s3:GetObjectVersionAttributes",
        ],
    ),
    (Permission::ReadAcp, &["s3:GetObjectAcl", "s3:GetObjectVersionAcl"]),
    (Permission::WriteAcp, &["s3:PutObjectAcl", "s3:PutObjectVersionAcl"]),
];

const NOT_GRANTED: Verdict<'_> = Verdict::Missing { identity: false, key: false, bucket: true };

/// The lists of one bucket, as they apply to one caller.
#[derive(Clone, Copy)]
pub(super) struct Grants<'a> {
    pub(super) directory: &'a Directory,
    pub(super) rules: &'a BucketRules,
    pub(super) bucket_owner: AccountId,
    /// `None` for an anonymous request.
    pub(super) caller: Option<AccountId>,
}

/// What a list gives the caller.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Granted {
    Nothing,
    /// The permission, if the caller's own policies allow the action.
    ToAccount,
    /// The permission, because the caller's own account has made the resource public.
    ToCaller,
}

impl Grants<'_> {
    /// The verdict with lists. `by_policies` is the one without them, and `by_own_policies` gives
    /// that of the caller's policies alone.
    pub(super) fn verdict<'v>(
        self,
        action: &str,
        facts: &Facts<'_>,
        by_policies: Verdict<'v>,
        by_own_policies: impl FnOnce() -> Verdict<'v>,
    ) -> Verdict<'v> {
        if matches!(by_policies, Verdict::Denied(_)) {
            return by_policies;
        }
        // The list and the tags that come with a new object are part of writing it.
        let is_write = facts.details.creates_object.is_some();
        let action = if is_write && matches!(action, "s3:PutObjectAcl" | "s3:PutObjectTagging") {
            "s3:PutObject"
        } else {
            action
        };
        let (granted, otherwise) = if let Some(permission) = permission_for(&ON_OBJECTS, action) {
            let Some(found) = facts.stored.and_then(|stored| stored.version().get()) else {
                return by_policies;
            };
            let acl = self.directory.access_of(&found.attributes, self.bucket_owner).acl;
            let otherwise = if acl.owner == self.bucket_owner { by_policies } else { NOT_GRANTED };
            (self.granted(&acl, permission), otherwise)
        } else if by_policies.is_allowed() {
            return by_policies;
        } else {
            (self.granted_on_bucket(action, facts), by_policies)
        };
        if otherwise.is_allowed() || granted == Granted::Nothing {
            return otherwise;
        }
        match by_own_policies() {
            Verdict::Missing { identity, key: false, .. }
                if !identity || granted == Granted::ToCaller =>
            {
                Verdict::Allowed(None)
            }
            verdict => verdict,
        }
    }

    /// The actions that the bucket's list adds to what its policy allows.
    pub(super) fn bucket_actions(self) -> Vec<ActionName> {
        let Some(acl) = &self.rules.acl else { return Vec::new() };
        let is_own = self.caller == Some(self.bucket_owner);
        let adds = |permission| match self.granted(acl, permission) {
            Granted::Nothing => false,
            Granted::ToAccount => !is_own,
            Granted::ToCaller => true,
        };
        let granted = ON_BUCKETS.iter().filter(|(permission, _)| adds(*permission));
        granted
            .flat_map(|(_, actions)| *actions)
            .filter_map(|name| ActionName::find(name))
            .collect()
    }

    fn granted_on_bucket(self, action: &str, facts: &Facts<'_>) -> Granted {
        let (Some(acl), Some(permission)) = (&self.rules.acl, permission_for(&ON_BUCKETS, action))
        else {
            return Granted::Nothing;
        };
        let granted = self.granted(acl, permission);
        let is_limited = permission == Permission::Write && self.caller != Some(self.bucket_owner);
        if granted != Granted::Nothing && is_limited && !self.touches_only_own(action, facts) {
            return Granted::Nothing;
        }
        granted
    }

    /// `WRITE` does not extend to the objects and uploads of others.
    fn touches_only_own(self, action: &str, facts: &Facts<'_>) -> bool {
        let Some(stored) = facts.stored else { return true };
        let is_own_upload = |upload| match stored.upload(upload) {
            Found::Yes(found) => {
                access_of(&found.attributes, self.bucket_owner).writer == self.caller
            }
            Found::Missing => true,
            Found::Unknown => false,
        };
        let is_own = |version: &Found<FoundAttributes>| match version {
            Found::Yes(found) => {
                Some(access_of(&found.attributes, self.bucket_owner).acl.owner) == self.caller
            }
            Found::Missing => true,
            Found::Unknown => false,
        };
        let is_own_object = || is_own(stored.version()) && is_own(&stored.replaced_null_version());
        let replaces = matches!(action, "s3:PutObject" | "s3:DeleteObject");
        facts.details.requested.upload().is_none_or(is_own_upload) && (!replaces || is_own_object())
    }

    fn granted(self, acl: &Acl, permission: Permission) -> Granted {
        let is_owner = self.caller == Some(acl.owner);
        let is_in_group = |grantee| match grantee {
            Grantee::AllUsers => true,
            Grantee::AuthenticatedUsers => self.caller.is_some(),
            Grantee::Account(_) | Grantee::LogDelivery => false,
        };
        let is_public = self.rules.honors_public_acls() && acl.holders(permission).any(is_in_group);
        let is_named = |id| acl.holders(permission).any(|grantee| grantee == Grantee::Account(id));
        if is_public && is_owner {
            Granted::ToCaller
        } else if is_public || is_owner || self.caller.is_some_and(is_named) {
            Granted::ToAccount
        } else {
            Granted::Nothing
        }
    }
}

fn permission_for(table: &[(Permission, &[&str])], action: &str) -> Option<Permission> {
    table.iter().find(|(_, actions)| actions.contains(&action)).map(|(permission, _)| *permission)
}

//! A list as a client requests it, and the checks before it is stored.

use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::VersionId;
use coffer_types::{AccountId, ObjectKey};

use super::{Acl, AclGrant, CannedAcl, GRANTS_MAX, Grantee};

/// A requested list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AclRequest {
    /// A predefined one.
    Canned(CannedAcl),
    /// Exactly these grants.
    Grants {
        /// The owner that the request names, which must be the actual one.
        owner: Option<AccountId>,
        /// The grants.
        grants: Vec<AclGrant>,
    },
}

/// Replaces the list of a bucket.
#[derive(Clone, Debug)]
pub struct SetBucketAcl {
    /// The bucket.
    pub bucket: BucketRef,
    /// The new list.
    pub acl: AclRequest,
}

/// Replaces the list of an object.
#[derive(Clone, Debug)]
pub struct SetObjectAcl {
    /// Its bucket.
    pub bucket: BucketRef,
    /// Its key.
    pub key: ObjectKey,
    /// The version; `None` for the current one.
    pub version: Option<VersionId>,
    /// The new list.
    pub acl: AclRequest,
}

/// Why a list or an ownership is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AclError {
    /// The bucket's ownership disables lists.
    #[error(
        "the bucket does not allow ACLs. Grant the access in its policy, or enable ACLs: `aws s3api \
         put-bucket-ownership-controls --bucket BUCKET --ownership-controls \
         'Rules=[{{ObjectOwnership=BucketOwnerPreferred}}]'`, and for public ACLs also `aws s3api \
         delete-public-access-block --bucket BUCKET`. The settings s3.object_ownership and \
         s3.block_public_access do the same for new buckets"
    )]
    Disabled,
    /// The bucket would have both grants to others and an ownership that disables them.
    #[error(
        "a bucket with the object ownership BucketOwnerEnforced cannot have an ACL that grants \
         access to others: make its ACL private, or choose BucketOwnerPreferred"
    )]
    ConflictsWithOwnership,
    /// The list is public, and the bucket blocks such lists.
    #[error(
        "the ACL is public, which the bucket's BlockPublicAcls setting prevents. To allow it, run \
         `aws s3api delete-public-access-block --bucket BUCKET`; new buckets follow the setting \
         s3.block_public_access"
    )]
    Blocked,
    /// The list is private, but would not make its bucket or object private.
    #[error(
        "a private ACL would have no effect, because the bucket's policy grants public access. \
         Change that policy first. To make single objects public or private, enable ACLs and remove \
         the public policy"
    )]
    PublicByPolicy,
    /// The request names another owner.
    #[error("an ACL cannot change the owner")]
    WrongOwner,
    /// A grantee does not exist.
    #[error("no account has the id {0}")]
    UnknownAccount(AccountId),
    /// There are too many grants.
    #[error("an ACL has at most {GRANTS_MAX} grants")]
    TooManyGrants,
}

/// The bucket or object that a list is requested for.
#[derive(Clone, Copy)]
pub(crate) struct AclTarget {
    pub(crate) owner: AccountId,
    pub(crate) bucket_owner: AccountId,
    pub(crate) blocks_public: bool,
}

impl AclRequest {
    /// The list that it stands for, unchecked.
    pub(crate) fn expand(&self, owner: AccountId, bucket_owner: AccountId) -> Acl {
        match self {
            Self::Canned(canned) => canned.expand(owner, bucket_owner),
            Self::Grants { grants, .. } => Acl { owner, grants: grants.clone() },
        }
    }

    /// Whether it requests what is the case anyway where lists are disabled.
    pub fn is_owner_only(&self, bucket_owner: AccountId) -> bool {
        match self {
            Self::Canned(canned) => {
                matches!(canned, CannedAcl::Private | CannedAcl::BucketOwnerFullControl)
            }
            Self::Grants { owner, grants } => {
                let private = Acl::private(bucket_owner).grants;
                owner.is_none_or(|owner| owner == bucket_owner)
                    && !grants.is_empty()
                    && grants.iter().all(|grant| private.contains(grant))
            }
        }
    }

    /// The list to store where lists are enabled.
    pub(crate) fn resolve(
        &self,
        target: AclTarget,
        account_exists: impl Fn(AccountId) -> bool,
    ) -> Result<Acl, AclError> {
        if matches!(self, Self::Grants { owner: Some(named), .. } if *named != target.owner) {
            return Err(AclError::WrongOwner);
        }
        let acl = self.expand(target.owner, target.bucket_owner);
        if acl.grants.len() > GRANTS_MAX {
            return Err(AclError::TooManyGrants);
        }
        for grant in &acl.grants {
            if let Grantee::Account(id) = grant.grantee
                && !account_exists(id)
            {
                return Err(AclError::UnknownAccount(id));
            }
        }
        if target.blocks_public && acl.is_public() {
            return Err(AclError::Blocked);
        }
        Ok(acl)
    }
}

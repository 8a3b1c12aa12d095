//! Object ownership, access control lists (ACLs) and the public access block.

use coffer_types::ObjectKey;
use serde::{Deserialize, Serialize};

/// Who owns the objects of a bucket, and whether ACLs apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum ObjectOwnership {
    /// ACLs are disabled, and the bucket's owner owns every object.
    BucketOwnerEnforced,
    /// ACLs are enabled. The bucket's owner owns objects written with `bucket-owner-full-control`.
    BucketOwnerPreferred,
    /// ACLs are enabled, and the account that writes an object owns it.
    ObjectWriter,
}

/// Sets the object ownership of the bucket in the path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetOwnership {
    /// The object ownership.
    pub ownership: ObjectOwnership,
}

/// Removes the ownership controls of the bucket in the path. As on AWS, this enables ACLs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteOwnership {}

/// The ACL of a bucket or an object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Acl {
    /// The ID of the account that owns the bucket or object.
    pub owner: String,
    /// The grants.
    pub grants: Vec<AclGrant>,
    /// Whether ACLs apply in the bucket. If not, only the owner's grant is listed.
    pub enabled: bool,
}

/// One permission for one grantee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AclGrant {
    /// `allUsers`, `authenticatedUsers`, `logDelivery`, or the ID of an account.
    pub grantee: String,
    /// What the grantee may do.
    pub permission: AclPermission,
}

impl AclGrant {
    /// The grantee that stands for anyone, including anonymous users.
    pub const ALL_USERS: &str = "allUsers";
    /// The grantee that stands for the users of all accounts.
    pub const AUTHENTICATED_USERS: &str = "authenticatedUsers";
    /// The grantee that stands for AWS's log delivery. It matches no request.
    pub const LOG_DELIVERY: &str = "logDelivery";
}

/// What a grant allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum AclPermission {
    /// Listing a bucket, or reading an object.
    Read,
    /// Writing objects to a bucket.
    Write,
    /// Reading the ACL.
    ReadAcl,
    /// Replacing the ACL.
    WriteAcl,
    /// All of the others.
    FullControl,
}

/// Replaces the ACL of the bucket in the path. Give either `canned` or `grants`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBucketAcl {
    /// A canned ACL by its S3 name, such as `private` or `public-read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canned: Option<String>,
    /// At most 100 grants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grants: Option<Vec<AclGrant>>,
}

/// Resets the ACL of the bucket in the path to `private`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteBucketAcl {}

/// Replaces the ACL of an object. Give either `canned` or `grants`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetObjectAcl {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
    /// A canned ACL by its S3 name, such as `private` or `public-read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canned: Option<String>,
    /// At most 100 grants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grants: Option<Vec<AclGrant>>,
}

/// The four switches that keep a bucket from becoming public.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools)] // S3's independent switches
pub struct PublicAccessBlock {
    /// Rejects public ACLs.
    pub block_public_acls: bool,
    /// Ignores the public grants of existing ACLs.
    pub ignore_public_acls: bool,
    /// Rejects public bucket policies.
    pub block_public_policy: bool,
    /// Limits an existing public bucket policy to the owner's account.
    pub restrict_public_buckets: bool,
}

/// Replaces the public access block of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetPublicAccessBlock {
    /// All four switches.
    pub block: PublicAccessBlock,
}

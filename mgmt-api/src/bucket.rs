//! Requests and responses of the bucket endpoints.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{DefaultRetention, Encryption};

/// Creates a bucket in the caller's account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateBucket {
    /// The bucket name.
    pub name: BucketName,
    /// Enables object lock, and with it versioning. Neither can be turned off again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub object_lock: bool,
    /// With `objectLock`: the retention of new versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_retention: Option<DefaultRetention>,
    /// The default encryption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,
    /// A bucket to copy settings from: versioning, tags, CORS, website, ownership, lifecycle and,
    /// unless `encryption` is given, default encryption. Nothing that grants access is copied, and
    /// neither is object lock; with `objectLock`, the default retention is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_settings_from: Option<BucketName>,
}

impl CreateBucket {
    /// A request for a bucket without settings.
    pub fn new(name: BucketName) -> Self {
        Self {
            name,
            object_lock: false,
            default_retention: None,
            encryption: None,
            copy_settings_from: None,
        }
    }
}

/// The versioning state of a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Versioning {
    /// Versioning was never enabled.
    Off,
    /// Overwritten and deleted objects are kept as noncurrent versions.
    Enabled,
    /// No new versions are created; existing ones are kept.
    Suspended,
}

/// A bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Bucket {
    /// The bucket name.
    pub name: BucketName,
    /// When it was created.
    pub created: Timestamp,
    /// The versioning state.
    pub versioning: Versioning,
    /// Object counts and size; `None` if the caller may not list the bucket.
    pub content: Option<Content>,
    /// If the caller may not list the bucket: a prefix that their policies let them list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// All such prefixes; `folder` is the first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub folders: Vec<String>,
    /// Those of the first `folders` in which the caller may not create share links.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unshareable_folders: Vec<String>,
    /// A prefix under which the caller may upload; empty for the whole bucket. Absent if none is
    /// known: only the root and the first prefixes that the caller may list are tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writable_prefix: Option<String>,
    /// The access status; `None` without `s3:GetBucketPolicyStatus`.
    pub access: Option<BucketAccess>,
    /// The actions that the caller may be allowed on the bucket or on some of its objects, such as
    /// `s3:PutObject`. Only actions that this API uses are listed.
    pub allowed_actions: Vec<String>,
    /// Whether object lock is enabled; false if the caller may not read that.
    pub object_lock: bool,
    /// The default encryption; null if there is none, or if the caller may not read it.
    pub encryption: Option<Encryption>,
}

/// Who has access to a bucket through its policy, its ACL or a public repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools)] // independent facts, each a JSON field
pub struct BucketAccess {
    /// Whether the bucket is private, shared or public.
    pub reach: Reach,
    /// The principals of the policy's `Allow` statements: users of the account by name, other
    /// accounts by ID, `*` for anyone. Empty if the caller may not read the policy.
    pub shared_with: Vec<String>,
    /// Whether the bucket has a policy, even one that only denies.
    pub has_policy: bool,
    /// Whether public bucket policies are rejected (`BlockPublicPolicy`).
    pub blocks_public: bool,
    /// Whether the bucket policy is public, and not restricted by the public access block.
    pub public_policy: bool,
    /// Whether the bucket's ACL grants access to everyone, and is not ignored.
    pub public_acl: bool,
    /// Whether ACLs are enabled, so that single objects may be public in a private bucket.
    pub acls_enabled: bool,
    /// Whether an object with a public ACL is public: ACLs are enabled, and public ones are not
    /// ignored. `reach` does not look at objects.
    pub objects_can_be_public: bool,
    /// Whether the bucket holds a public package repository.
    pub public_repository: bool,
    /// Whether the caller may read and replace the bucket policy.
    pub editable: bool,
    /// Warnings about the policy, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The access level of a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Reach {
    /// Only the owning account has access.
    Private,
    /// The bucket policy or ACL grants access to specific principals.
    Shared,
    /// Anonymous users have access, through the bucket policy, its ACL or a public repository.
    Public,
}

/// Exact object counts and size of a bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Content {
    /// Current objects.
    pub objects: u64,
    /// All versions, delete markers not counted.
    pub versions: u64,
    /// Delete markers.
    pub delete_markers: u64,
    /// Bytes of all versions.
    pub bytes: u64,
}

/// Lists the account's buckets in which the caller has any permission, ordered by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListBuckets {
    /// Only names that start with this.
    #[serde(default)]
    pub prefix: String,
    /// Only names that contain this, ignoring case.
    #[serde(default)]
    pub search: Option<String>,
    /// Only buckets in this versioning state.
    #[serde(default)]
    pub versioning: Option<Versioning>,
    /// Only buckets with this access level.
    #[serde(default)]
    pub reach: Option<Reach>,
    /// The page size, from 1 to 200. The default is 200.
    #[serde(default)]
    pub limit: Option<u16>,
    /// [`Buckets::next`] of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of buckets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Buckets {
    /// At most 200.
    pub buckets: Vec<Bucket>,
    /// The cursor of the next page, if there is one. A filtered request examines at most 10,000
    /// buckets, so even a short or empty page can have one.
    pub next: Option<String>,
}

/// Describes the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetBucket {}

/// Deletes the bucket in the path, which must be empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteBucket {}

/// Enables or suspends versioning for the bucket in the path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetVersioning {
    /// True to enable versioning, false to suspend it.
    pub enabled: bool,
}

/// Permanently deletes all versions that were written to a bucket, or under a prefix, up to a point
/// in time.
// The server must reject arrays before it parses the body: serde also reads a struct from an array.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct EmptyBucket {
    /// The prefix of the keys to delete; empty for the whole bucket. `null` is rejected, so that a
    /// variable that was not set does not empty the bucket.
    #[serde(default)]
    pub prefix: String,
    /// The point in time, from [`Sweeps::up_to`]. Later writes are kept, so a replayed request
    /// deletes nothing newer. A signed request may omit it: it then deletes up to now, and works
    /// only once.
    #[serde(default, rename = "up_to")]
    pub up_to: Option<String>,
}

/// The response to [`EmptyBucket`]: everything that it names is permanently deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Emptied {
    /// The bucket.
    pub bucket: BucketName,
    /// The prefix of the deleted keys.
    pub prefix: String,
    /// The unfinished sweeps of the bucket, oldest first.
    pub sweeps: Vec<Sweep>,
}

/// Lists the unfinished sweeps of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSweeps {}

/// Bulk deletions whose space is still being reclaimed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names)] // clients read this field by its name
pub struct Sweeps {
    /// The bucket.
    pub bucket: BucketName,
    /// The bucket's current position, an opaque value for [`EmptyBucket::up_to`].
    #[serde(rename = "up_to")]
    pub up_to: String,
    /// The unfinished sweeps, oldest first; they are processed in this order.
    pub sweeps: Vec<Sweep>,
}

/// One sweep and its progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Sweep {
    /// The prefix of the deleted keys; empty for the whole bucket.
    pub prefix: String,
    /// Versions removed so far, delete markers not counted.
    pub swept_versions: u64,
    /// Delete markers removed so far.
    pub swept_delete_markers: u64,
    /// Logical bytes of the removed versions.
    pub swept_bytes: u64,
    /// Whether all versions are removed, and only open uploads are left to remove.
    pub versions_done: bool,
}

/// Lists the users and other accounts that have any permission in the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListBucketUsers {}

/// The response to [`ListBucketUsers`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketUsers {
    /// The first 200: enabled users by name, then other accounts.
    pub users: Vec<BucketUser>,
    /// How many more there are.
    pub more: u64,
}

/// A user or another account with access to a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketUser {
    /// The username, or the ID of another account.
    pub name: String,
    /// Which of `s3:ListBucket`, `s3:GetObject`, `s3:PutObject` and `s3:DeleteObject` are allowed at
    /// the top level of the bucket. Empty if access is limited to prefixes or to other actions.
    pub actions: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_says_what_to_empty_and_nothing_else() {
        let parse = |text: &str| {
            let asked = serde_json::from_str::<EmptyBucket>(text).ok()?;
            Some((asked.prefix, asked.up_to))
        };
        assert_eq!(parse("{}"), Some((String::new(), None)));
        let up_to = Some("3-300-7".to_owned());
        assert_eq!(parse(r#"{"up_to": "3-300-7"}"#), Some((String::new(), up_to.clone())));
        let whole = r#"{"prefix": "logs/", "up_to": "3-300-7"}"#;
        assert_eq!(parse(whole), Some(("logs/".to_owned(), up_to)));
        for refused in [
            "",
            "null",
            r#""logs/""#,
            r#"{"prefix": null}"#,
            r#"{"prefix": 1}"#,
            r#"{"up_to": 7}"#,
            r#"{"upTo": "3-300-7"}"#,
            r#"{"Prefix": "logs/"}"#,
            r#"{"prefix": "a", "prefix": "b"}"#,
            r#"{"prefix": "logs/", "force": true}"#,
            r#"{"prefix": "logs/"} {}"#,
        ] {
            assert_eq!(parse(refused), None, "{refused}");
        }
    }

    #[test]
    fn answers_are_in_camel_case_and_may_grow() {
        let sweep = Sweep {
            prefix: "a/".to_owned(),
            swept_versions: 3,
            swept_delete_markers: 1,
            swept_bytes: 42,
            versions_done: false,
        };
        let json = serde_json::to_string(&sweep).expect("plain fields");
        assert_eq!(
            json,
            r#"{"prefix":"a/","sweptVersions":3,"sweptDeleteMarkers":1,"sweptBytes":42,"versionsDone":false}"#
        );
        let newer = json.replace("{\"prefix\"", "{\"since\":7,\"prefix\"");
        assert_eq!(serde_json::from_str::<Sweep>(&newer).expect("read"), sweep);
    }
}

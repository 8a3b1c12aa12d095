//! Access keys: listing, making, changing and deleting them.

use coffer_types::{AccessKeyId, Timestamp, UserName};
use serde::{Deserialize, Serialize};

use crate::BucketGrant;
use crate::hidden::Hidden;

/// Lists access keys of the account, by id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListAccessKeys {
    /// Whose keys; `None` for all that whoever asks may see.
    #[serde(default)]
    pub user: Option<UserName>,
    /// [`AccessKeys::next`] of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of access keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AccessKeys {
    /// At most 200.
    pub keys: Vec<AccessKey>,
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// An access key without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AccessKey {
    /// Its id.
    pub id: AccessKeyId,
    /// Whose it is; `None` for a key of the account itself, which may do everything.
    pub user: Option<UserName>,
    /// Where it comes from.
    pub source: KeySource,
    /// The key that signed the request which created it, unless that is a root or configured key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<AccessKeyId>,
    /// The key with which it is disabled, expires and is deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_with: Option<AccessKeyId>,
    /// What it is for.
    pub about: String,
    /// When it was created.
    pub created: Timestamp,
    /// When it was last changed, to be sent as [`ChangeAccessKey::seen`].
    pub changed: Timestamp,
    /// The day on which it was last used; `None` if it was never used.
    pub used: Option<Timestamp>,
    /// Whether it is switched on. [`AccessKey::state`] says whether it works.
    pub active: bool,
    /// Whether it works now, or why not.
    pub state: AccessKeyState,
    /// When it stops to work, if it does.
    pub ends: Option<Timestamp>,
    /// What it is limited to, in the language of AWS IAM; `None` for everything that its user may
    /// do.
    pub policy: Option<String>,
    /// What may not work as the author of its policy expects, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// What the caller may do to it.
    pub allowed: AccessKeyPermissions,
}

/// Whether an access key works now. Of several reasons why not, the first one is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum AccessKeyState {
    /// It works.
    Active,
    /// Its expiry has passed.
    Expired,
    /// It was deactivated.
    Inactive,
    /// Its user is disabled, or suspended by an identity provider.
    OwnerDisabled,
}

/// The changes that the caller may make to an access key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools)] // independent facts, each a JSON field
pub struct AccessKeyPermissions {
    /// Deactivating it, or changing it without lifting a limit.
    pub update: bool,
    /// Activating it.
    pub activate: bool,
    /// Rotating it.
    pub rotate: bool,
    /// Deleting it.
    pub delete: bool,
}

/// Where an access key comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum KeySource {
    /// The first start, or the environment. It cannot be changed here.
    Start,
    /// The settings file. It cannot be changed here.
    Settings,
    /// Somebody in the account.
    Made,
}

/// Creates an access key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateAccessKey {
    /// Whose it shall be; `None` for whoever asks.
    #[serde(default)]
    pub user: Option<UserName>,
    /// What it is for, at most 200 characters.
    #[serde(default)]
    pub about: String,
    /// When it stops to work, if it does.
    #[serde(default)]
    pub ends: Option<Timestamp>,
    /// What it is limited to, in the language of AWS IAM.
    #[serde(default)]
    pub policy: Option<String>,
    /// Limits the key to these grants, at most 50. An alternative to `policy`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<BucketGrant>,
    /// Keys that are deleted in the same commit: either the old ones work, or the new one.
    #[serde(default)]
    pub replaces: Vec<AccessKeyId>,
    /// An ID to use instead of a generated one, together with `secretKey`. It requires
    /// `iam:CreateAccessKey` on `*` in the root account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_key: Option<AccessKeyId>,
    /// The secret for `accessKey`. The response's `secretKey` is then empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_key: Option<Hidden>,
}

/// A new access key. Its secret is never shown again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct NewAccessKey {
    /// Its id.
    pub access_key: AccessKeyId,
    /// Its secret.
    pub secret_key: Hidden,
    /// What may not work as the author of its policy expects, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Changes the access key in the path. A limit is lifted by `null`, never by leaving its field out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeAccessKey {
    /// Whether it gets in.
    pub active: bool,
    /// What it is for, at most 200 characters.
    pub about: String,
    /// When it stops to work, if it does.
    #[serde(deserialize_with = "Option::deserialize")]
    pub ends: Option<Timestamp>,
    /// What it is limited to, in the language of AWS IAM.
    #[serde(deserialize_with = "Option::deserialize")]
    pub policy: Option<String>,
    /// [`AccessKey::changed`] as it was read. If it was changed since, the request is refused.
    #[serde(default)]
    pub seen: Option<Timestamp>,
}

/// Creates a key with the owner, description, policy and expiry of the key in the path, and lets the
/// old key expire after an overlap. Both happen in one commit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RotateAccessKey {
    /// How long the old key keeps working, at most 90 days. With 0 it expires at once.
    pub overlap_seconds: u32,
}

/// The result of a rotation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RotatedAccessKey {
    /// The new key.
    #[serde(flatten)]
    pub key: NewAccessKey,
    /// When the new key expires; null if it does not.
    pub expires_at: Option<Timestamp>,
    /// When the old key expires. A rotation never postpones that.
    pub old_key_expires_at: Timestamp,
}

/// Deletes the access key in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteAccessKey {}

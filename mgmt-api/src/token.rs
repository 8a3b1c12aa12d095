//! Bearer tokens, and the keys that sign them and session tokens.

use coffer_types::{AccessKeyId, RepositoryName, Timestamp, UserName};
use serde::{Deserialize, Serialize};

use crate::hidden::Hidden;

/// The most that a token may do. Its owner's policies have to allow that too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum TokenScope {
    /// What the policy `readonly` allows.
    Read,
    /// What the policy `readwrite` allows.
    Write,
    /// Everything that any temporary credential may do.
    Admin,
}

impl TokenScope {
    /// From the narrowest to the widest.
    pub const ALL: [Self; 3] = [Self::Read, Self::Write, Self::Admin];

    /// Its name in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Admin => "admin",
        }
    }
}

/// Lists the account's bearer tokens by ID, or the caller's own if it may see no others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListTokens {
    /// The `next` of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of bearer tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Tokens {
    /// At most 200.
    pub tokens: Vec<Token>,
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// A bearer token, without the JWT.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Token {
    /// The token ID.
    pub id: AccessKeyId,
    /// Its owner; null for the account itself.
    pub user: Option<UserName>,
    /// What it is for.
    pub description: String,
    /// A scope such as `read`, one with a repository such as `write:tools`, or `custom`.
    pub scope: String,
    /// The policy document that the scope stands for.
    pub policy: String,
    /// Whether it works now.
    pub active: bool,
    /// When it expires: earlier than planned if its access key or signing key was rotated.
    pub expires_at: Timestamp,
    /// Whether the caller may revoke it.
    pub can_revoke: bool,
}

/// Creates a bearer token that acts for the caller. It needs either `scope` or `policy`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateToken {
    /// The most that it may do.
    #[serde(default)]
    pub scope: Option<TokenScope>,
    /// Limits the scope to one package repository.
    #[serde(default)]
    pub repository: Option<RepositoryName>,
    /// A policy document to use instead of a scope.
    #[serde(default)]
    pub policy: Option<String>,
    /// What it is for, at most 200 characters.
    #[serde(default)]
    pub description: String,
    /// Within 366 days; after 30 days by default.
    #[serde(default)]
    pub expires_at: Option<Timestamp>,
}

/// A new bearer token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct NewToken {
    /// The token ID.
    pub id: AccessKeyId,
    /// The JWT, for `Authorization: Bearer`. It is never shown again.
    pub token: Hidden,
    /// When it expires.
    pub expires_at: Timestamp,
}

/// Revokes the token in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RevokeToken {}

/// Lists the keys whose tokens are accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSigningKeys {}

/// Creates a key for new tokens, and retires the others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RotateSigningKey {
    /// How long existing tokens keep working, at most 90 days. With 0 they end at once.
    pub overlap_seconds: u32,
}

/// Signing keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SigningKeys {
    /// Newest first; empty until the first token is issued.
    pub keys: Vec<SigningKey>,
}

/// A signing key, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SigningKey {
    /// The `kid` of its tokens.
    pub id: String,
    /// When it was created.
    pub created_at: Timestamp,
    /// When its tokens stop working; null for the key that signs new ones.
    pub retires_at: Option<Timestamp>,
}

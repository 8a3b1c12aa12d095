//! Signing in, and sessions.

use coffer_types::{AccountName, SessionId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::hidden::Hidden;

/// Signs in. `name` is that of a user, or the id of an access key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SignIn {
    /// The user, or the access key.
    pub name: String,
    /// The password, or the secret key.
    pub password: Hidden,
    /// The one-time code, if the user has two-factor authentication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<Hidden>,
    /// Whether the session outlives the browser, for 30 days.
    #[serde(default)]
    pub stay: bool,
}

/// Signs in with what stands behind the `#` of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SignInByLink {
    /// The secret.
    pub secret: Hidden,
}

/// Declares requests without fields.
macro_rules! bare {
    ($($(#[$doc:meta])* $name:ident;)+) => {
        $($(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
        #[serde(deny_unknown_fields)]
        pub struct $name {})+
    };
}

bare! {
    /// Signs out.
    SignOut;
    /// Asks who one is.
    GetMe;
    /// Lists sessions.
    ListSessions;
    /// Ends the session in the path.
    RevokeSession;
    /// Makes a link.
    CreateSignInLink;
}

/// What somebody signed in with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum PersonKind {
    /// A name and a password.
    User,
    /// An access key.
    AccessKey,
}

/// Who is asking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Me {
    /// The user's name, or the id of the access key.
    pub name: String,
    /// Which of the two it is.
    pub kind: PersonKind,
    /// The user, also if the request has one of their keys; absent for a key of the account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The role of a temporary key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// Whether two-factor authentication is on; absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_totp: bool,
    /// The identity provider through which the user signs in; absent for a local user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    /// The account.
    pub account: AccountName,
    /// The 12 digits that name the account in policies.
    pub account_number: String,
    /// The actions of the table that may succeed on something.
    pub may: Vec<String>,
    /// Whether the caller acts as the account itself: with one of its own keys that has no policy.
    #[serde(default)]
    pub is_account: bool,
    /// Whether the account has yet to create its first user. Never at a standby, which is read-only.
    pub first: bool,
    /// The session, if there is one.
    pub session: Option<SessionId>,
    /// Where this is.
    pub server: Place,
}

/// A server, as its users see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Place {
    /// Its version.
    pub version: String,
    /// The URL of S3.
    pub s3: String,
    /// The URL of the management port.
    #[serde(default)]
    pub management: String,
    /// The region that signatures name.
    pub region: String,
}

/// The sessions of an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Sessions {
    /// The last used first.
    pub sessions: Vec<Session>,
}

/// One session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Session {
    /// Its public id.
    pub id: SessionId,
    /// The user's name, or the id of the access key.
    pub name: String,
    /// When it began.
    pub began: Timestamp,
    /// When a person last did something in it, up to 10 minutes behind.
    pub used: Timestamp,
    /// When it ends if nothing happens in it.
    pub ends: Timestamp,
    /// The address that signed in.
    pub address: String,
    /// What the browser calls itself.
    pub agent: String,
    /// Whether it is the one that asks.
    pub current: bool,
    /// Whether the caller may revoke it.
    pub can_revoke: bool,
}

/// A link that signs in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SignInLink {
    /// The whole link.
    pub url: Hidden,
    /// Until when it works.
    pub ends: Timestamp,
}

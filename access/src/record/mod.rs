//! Bytes of the documents that this crate keeps.
//!
//! One version byte, then postcard of the record of that version (integers as varints, text as
//! varint length and UTF-8, arrays bare, enums as varint index, options as 0, or 1 and the value).
//! Only the newest version is written, and old ones stay readable.
//!
//! | kind, name | newest version | sealed |
//! |---|---|---|
//! | `account`, its canonical id | 1 | no |
//! | `access_key`, its id | 3, or 4 for a key that another key created | yes |
//! | `retired_root_key`, its access key id | 1 | yes |
//! | `user`, its id | 5 | yes |
//! | `group`, the canonical id of its account, `/` and its name | 1 | no |
//! | `policy`, the canonical id of its account, `/` and its name | 1 | no |
//! | `policy_history`, named like its policy | 2 | no |
//! | `entity_details`, the canonical id of its account, `/`, its kind, `/` and its name | 1 | no |
//! | `rate_limits`, `all` | 1 | no |
//! | `role`, the canonical id of its account, `/` and its name | 2 | no |
//! | `bearer_token`, its id | 1 | yes |
//! | `signing_key`, its id | 1 | yes |
//! | `session`, half of the SHA-256 of the cookie's secret | 1 | no |
//! | `bucket_rules`, the bucket's id | 3 | no |
//! | `report_status`, the report's serial number in hexadecimal | 1 | no |
//! | `repository`, its name | 5 | no |
//! | `repository_connections`, the repository's name | 1 | yes |
//! | `signin_link`, half of the SHA-256 of the link's secret | 1 | no |
//! | `share`, the first 8 bytes of the SHA-256 of the link's secret | 1 | yes |
//! | `settings`, `last-start`, `provisioned/` and a bucket, user or key, or `alerts/` and a name | 1 | no |
//! | `audit_head`, the node's ID | 1 | no |
//! | `audited_buckets`, `all` | 1 | no |
//! | `backup`, its target | 1 | no |
//! | `backup_remote`, `s3` | 2 | yes |
//! | `site`, `pair` | 1 | yes |
//! | `job`, its ID in hexadecimal | 2, or 3 for a job that resumes | no |
//! | `target`, its name | 4 | yes |

mod access_key;
mod account;
pub mod audit_file;
mod backup;
mod bucket_rules;
mod connections;
mod entity_details;
mod entry;
mod group;
pub mod job;
mod link;
mod object_access;
mod policy;
mod policy_history;
mod rate_limits;
pub mod report_status;
mod repository;
pub mod retired_root_key;
mod role;
mod session;
mod settings;
pub mod share;
pub mod site;
pub mod target;
mod token;
mod user;

use std::fmt::Display;

use coffer_types::{AccountId, InvalidText};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::policy::PolicyError;

pub use self::access_key::{access_key_without_lineage, decode_access_key, encode_access_key};
pub use self::account::{decode_account, encode_account};
pub use self::backup::{decode_last, decode_remote, encode_last, encode_remote};
pub use self::bucket_rules::{bucket_of, decode_rules, deleted_default, encode_rules, name_of};
pub use self::connections::{decode_connections, encode_connections};
pub use self::entity_details::{ENTITY_DETAILS, decode_details, encode_details};
pub use self::entry::{decode_entry, encode_entry, trail};
pub use self::group::{decode_group, encode_group};
pub use self::link::{decode_link, encode_link};
pub(crate) use self::object_access::{access_of, encode_access};
pub use self::policy::{decode_policy, encode_policy};
pub use self::policy_history::{decode_history, encode_history};
pub use self::rate_limits::{RATE_LIMITS, decode_rate_limits, encode_rate_limits};
pub use self::repository::{decode_repository, encode_repository};
pub use self::role::{decode_role, encode_role};
pub use self::session::{decode_session, encode_session};
pub use self::settings::{decode_settings, encode_settings};
pub use self::token::{decode_signing_key, decode_token, encode_signing_key, encode_token};
pub use self::user::{decode_user, encode_user};

/// Document kind of accounts.
pub const ACCOUNT: &str = "account";
/// Document kind of access keys.
pub const ACCESS_KEY: &str = "access_key";
/// Document kind of users.
pub const USER: &str = "user";
/// Document kind of groups of users.
pub const GROUP: &str = "group";
/// Document kind of policies for users and groups.
pub const POLICY: &str = "policy";
/// Document kind of the earlier versions of those policies.
pub const POLICY_HISTORY: &str = "policy_history";
/// Document kind of roles.
pub const ROLE: &str = "role";
/// Document kind of bearer tokens.
pub const BEARER_TOKEN: &str = "bearer_token";
/// Document kind of the keys that sign tokens.
pub const SIGNING_KEY: &str = "signing_key";
/// Document kind of sessions.
pub const SESSION: &str = "session";
/// Document kind of links that sign in.
pub const LINK: &str = "signin_link";
/// Document kind of the time of the last restore. The contents are JSON.
pub const RESTORE: &str = "restore";
/// Document kind of the settings that the server last started with.
pub const SETTINGS: &str = "settings";
/// Document kind of the last backup to each target.
pub const BACKUP: &str = "backup";
/// Document kind of the endpoint and the key for backups to S3.
pub const BACKUP_REMOTE: &str = "backup_remote";

/// Document kind of repositories of packages.
pub const REPOSITORY: &str = "repository";
/// Document kind of the credentials and permissions with which repositories reach other servers.
pub const CONNECTIONS: &str = "repository_connections";
/// Document kind of what buckets say about access.
pub const BUCKET_RULES: &str = "bucket_rules";
/// Document kind of settings that every bucket is created with and that were deleted from one. Only
/// earlier releases wrote these documents. They are empty; each is named by the id of the bucket, `/` and the setting.
pub const DELETED_DEFAULT: &str = "deleted-default";
/// In the names of those: the setting that blocks public access.
pub const PUBLIC_ACCESS: &str = "publicAccessBlock";
/// In the names of those: the object ownership.
pub const OWNERSHIP: &str = "ownershipControls";
/// The ACME account and certificate of the server.
pub const ACME: &str = "acme";

/// The kinds that hold secrets.
pub const SEALED: &[&str] = &[
    ACCESS_KEY,
    ACME,
    USER,
    BACKUP_REMOTE,
    CONNECTIONS,
    retired_root_key::RETIRED_ROOT_KEY,
    target::TARGET,
    share::SHARE,
    site::SITE,
    BEARER_TOKEN,
    SIGNING_KEY,
];

/// The name of the document of something that has a name within its account.
pub fn name_in(account: AccountId, name: &impl Display) -> String {
    format!("{account}/{name}")
}

/// Why a stored document is not a record.
#[derive(Debug, thiserror::Error)]
pub enum RecordError {
    /// No bytes.
    #[error("the record is empty")]
    Empty,
    /// Written by a newer release.
    #[error(
        "the record has version {version}, this release reads up to {newest}; use a newer release"
    )]
    Version {
        /// The version that it has.
        version: u8,
        /// The newest version that is known here.
        newest: u8,
    },
    /// The bytes do not decode.
    #[error("the record does not decode: {0}")]
    Decode(coffer_storage_engine::encoding::DecodeError),
    /// A field decodes, but is not valid.
    #[error("the record does not decode: a field is not valid")]
    Malformed,
    /// Bytes are left over.
    #[error("the record has {0} bytes too many")]
    Trailing(usize),
    /// The name of the document is not an id of its kind.
    #[error(transparent)]
    Name(#[from] InvalidText),
    /// The policy in it is not one for this release.
    #[error("the policy in the record: {0}")]
    Policy(#[from] PolicyError),
}

fn encode(version: u8, record: &impl Serialize) -> Zeroizing<Vec<u8>> {
    let len = postcard::serialized_size(record);
    // There may be a secret in it, so it must not move as it grows.
    let mut bytes = Vec::with_capacity(1 + len.expect("records hold only plain fields"));
    bytes.push(version);
    let bytes = coffer_storage_engine::encoding::append(record, bytes)
        .expect("records hold only plain fields, and a Vec takes any length");
    Zeroizing::new(bytes)
}

/// Decodes a record whose kind has had one version so far.
fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, RecordError> {
    parse(versioned(bytes, 1)?.1)
}

/// The version of a record, and the bytes that follow it.
fn versioned(bytes: &[u8], newest: u8) -> Result<(u8, &[u8]), RecordError> {
    match bytes {
        [] => Err(RecordError::Empty),
        [version, record @ ..] if (1..=newest).contains(version) => Ok((*version, record)),
        [version, ..] => Err(RecordError::Version { version: *version, newest }),
    }
}

fn parse<'a, T: Deserialize<'a>>(record: &'a [u8]) -> Result<T, RecordError> {
    let (value, rest) = postcard::take_from_bytes(record).map_err(RecordError::Decode)?;
    if rest.is_empty() { Ok(value) } else { Err(RecordError::Trailing(rest.len())) }
}

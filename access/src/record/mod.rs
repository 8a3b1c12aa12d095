//! Bytes of the documents that this crate keeps.
//!
//! One version byte, then postcard of the record of that version (integers as varints, text as
//! varint length and UTF-8, arrays bare, enums as varint index, options as 0, or 1 and the value).
//! Only the newest version is written, and old ones stay readable. The engine's table of kinds says
//! which are sealed.
//!
//! | kind, name | newest version |
//! |---|---|
//! | `account`, its canonical id | 1 |
//! | `access_key`, its id | 3, or 4 for a key that another key created |
//! | `retired_root_key`, its access key id | 1 |
//! | `user`, its id | 5 |
//! | `group`, the canonical id of its account, `/` and its name | 1 |
//! | `policy`, the canonical id of its account, `/` and its name | 1 |
//! | `policy_history`, named like its policy | 2 |
//! | `entity_details`, the canonical id of its account, `/`, its kind, `/` and its name | 1 |
//! | `rate_limits`, `all` | 1 |
//! | `role`, the canonical id of its account, `/` and its name | 2 |
//! | `bearer_token`, its id | 1 |
//! | `signing_key`, its id | 1 |
//! | `session`, half of the SHA-256 of the cookie's secret | 1 |
//! | `bucket_rules`, the bucket's id | 3 |
//! | `report_status`, the report's serial number in hexadecimal | 1 |
//! | `repository`, its name | 5 |
//! | `repository_connections`, the repository's name | 1 |
//! | `repository_name`, the name of a deleted repository | 1 |
//! | `signin_link`, half of the SHA-256 of the link's secret | 1 |
//! | `share`, the first 8 bytes of the SHA-256 of the link's secret | 1 |
//! | `settings`, `last-start`, `provisioned/` and a bucket, user or key, or `alerts/` and a name | 1 |
//! | `audit_head`, the node's ID | 1 |
//! | `audited_buckets`, `all` | 1 |
//! | `backup`, its target | 1 |
//! | `backup_remote`, `s3` | 2 |
//! | `site`, `pair` | 1 |
//! | `job`, its ID in hexadecimal | 2, or 3 for a job that resumes |
//! | `target`, its name | 4 |
//! | `import-state`, a bucket's name, or a name with a colon | defined by imports |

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
pub use self::entity_details::{decode_details, encode_details};
pub use self::entry::{decode_entry, encode_entry, trail};
pub use self::group::{decode_group, encode_group};
pub use self::link::{decode_link, encode_link};
pub(crate) use self::object_access::{access_of, encode_access};
pub use self::object_access::{decode_acl, replace_acl};
pub use self::policy::{decode_policy, encode_policy};
pub use self::policy_history::{decode_history, encode_history};
pub use self::rate_limits::{decode_rate_limits, encode_rate_limits};
pub use self::repository::{
    decode_name_holder, decode_repository, encode_name_holder, encode_repository,
};
pub use self::role::{decode_role, encode_role};
pub use self::session::{decode_session, encode_session};
pub use self::settings::{decode_settings, encode_settings};
pub use self::token::{decode_signing_key, decode_token, encode_signing_key, encode_token};
pub use self::user::{decode_user, encode_user};

pub use coffer_storage_engine::documents::kinds::{
    ACCESS_KEY, ACCOUNT, ACME, BACKUP, BACKUP_REMOTE, BEARER_TOKEN, BUCKET_RULES, CONNECTIONS,
    DELETED_DEFAULT, ENTITY_DETAILS, GROUP, LINK, POLICY, POLICY_HISTORY, RATE_LIMITS, REPOSITORY,
    REPOSITORY_NAME, RESTORE, ROLE, SESSION, SETTINGS, SIGNING_KEY, USER,
};

/// The setting that blocks public access, in the name of a [`DELETED_DEFAULT`]. Earlier releases wrote
/// those empty documents, named by a bucket's id, `/` and a default setting that was deleted from it.
pub const PUBLIC_ACCESS: &str = "publicAccessBlock";
/// The same for the object ownership.
pub const OWNERSHIP: &str = "ownershipControls";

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

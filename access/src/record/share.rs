//! `share`, versions 1 and 2. Its name is the share's ID.
//!
//! link hash: 32 bytes · creator: enum (0 user id, 1 access key id) · creator name: text · account:
//! 32 bytes · user: optional id · key fingerprint: optional 32 bytes · bucket: text · bucket id:
//! epoch, counter · bucket owner: 32 bytes · scope: enum (0 file: key, optional version id as text;
//! 1 folder: prefix; 2 upload: prefix) · created, expires: milliseconds since 1970 · password hash:
//! optional text · limits: optional count, optional bytes · usage: count, bytes.
//!
//! Version 2 appends file: enum (1 fingerprint: 32 bytes; 2 gone). Links without one stay at version
//! 1, so that they work on every node of a cluster during an upgrade.
//!
//! `share_guard`, named by an account, is empty. Every new share of the account rewrites it, so
//! that the limits on their number hold under concurrent requests.

use coffer_types::{AccountId, BucketId, BucketName, ObjectKey, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::identity::Who;
use crate::model::secret::Secret;
use crate::model::share_state::{Creator, Limits, Scope, Share, SharedFile, Usage};

pub use coffer_storage_engine::documents::kinds::{SHARE, SHARE_GUARD};

#[derive(Serialize, Deserialize)]
struct ShareV1 {
    link_hash: [u8; 32],
    creator: Who,
    creator_name: String,
    account: [u8; 32],
    user: Option<UserId>,
    key_fingerprint: Option<[u8; 32]>,
    bucket: BucketName,
    bucket_id: BucketId,
    bucket_owner: [u8; 32],
    scope: ScopeV1,
    created: Timestamp,
    expires: Timestamp,
    password_hash: Option<String>,
    max_count: Option<u32>,
    max_bytes: Option<u64>,
    count: u32,
    bytes: u64,
}

#[derive(Serialize, Deserialize)]
enum ScopeV1 {
    File(ObjectKey, Option<String>),
    Folder(String),
    Upload(String),
}

/// Encodes a share.
pub fn encode(share: &Share) -> Zeroizing<Vec<u8>> {
    let Creator { who, name, account, user, key_fingerprint } = share.creator.clone();
    let record = ShareV1 {
        link_hash: share.link_hash,
        creator: who,
        creator_name: name,
        account: *account.as_bytes(),
        user,
        key_fingerprint,
        bucket: share.bucket.clone(),
        bucket_id: share.bucket_id,
        bucket_owner: *share.bucket_owner.as_bytes(),
        scope: match share.scope.clone() {
            Scope::File { key, version } => ScopeV1::File(key, version.map(|id| id.to_string())),
            Scope::Folder { prefix } => ScopeV1::Folder(prefix),
            Scope::Upload { prefix } => ScopeV1::Upload(prefix),
        },
        created: share.created_at,
        expires: share.expires_at,
        password_hash: share.password_hash.as_ref().map(|hash| hash.expose().to_owned()),
        max_count: share.limits.count,
        max_bytes: share.limits.bytes,
        count: share.usage.count,
        bytes: share.usage.bytes,
    };
    match share.file {
        SharedFile::Unrecorded => super::encode(1, &record),
        file => super::encode(2, &(record, file)),
    }
}

/// Decodes a share.
pub fn decode(bytes: &[u8]) -> Result<Share, RecordError> {
    let (record, file): (ShareV1, SharedFile) = match super::versioned(bytes, 2)? {
        (1, record) => (super::parse(record)?, SharedFile::Unrecorded),
        (_, record) => super::parse(record)?,
    };
    let scope = match record.scope {
        ScopeV1::File(key, version) => {
            let version = version.map(|text| text.parse()).transpose();
            let invalid = |_| RecordError::Malformed;
            Scope::File { key, version: version.map_err(invalid)? }
        }
        ScopeV1::Folder(prefix) => Scope::Folder { prefix },
        ScopeV1::Upload(prefix) => Scope::Upload { prefix },
    };
    Ok(Share {
        link_hash: record.link_hash,
        creator: Creator {
            who: record.creator,
            name: record.creator_name,
            account: AccountId::from_bytes(record.account),
            user: record.user,
            key_fingerprint: record.key_fingerprint,
        },
        bucket: record.bucket,
        bucket_id: record.bucket_id,
        bucket_owner: AccountId::from_bytes(record.bucket_owner),
        scope,
        file,
        created_at: record.created,
        expires_at: record.expires,
        password_hash: record.password_hash.map(Secret::new),
        limits: Limits { count: record.max_count, bytes: record.max_bytes },
        usage: Usage { count: record.count, bytes: record.bytes },
    })
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::object::VersionId;

    use super::*;

    #[test]
    fn golden_bytes() {
        let key = ObjectKey::parse("a/b").expect("valid");
        let scopes = [
            (&b"\x00\x03a/b\x01\x04null"[..], Scope::File { key, version: Some(VersionId::Null) }),
            (b"\x01\x02a/", Scope::Folder { prefix: "a/".to_owned() }),
            (b"\x02\x00", Scope::Upload { prefix: String::new() }),
        ];
        for (scope_bytes, scope) in scopes {
            let golden = [
                &[1][..],
                &[0xab; 32],
                b"\x01\x05CFKEY\x06reader",
                &[2; 32],
                b"\x00\x01",
                &[3; 32],
                b"\x06photos\x04\x05",
                &[6; 32],
                scope_bytes,
                b"\xac\x02\xad\x02\x01\x04hash\x01\x07\x01\x08\x02\x03",
            ]
            .concat();
            let share = decode(&golden).expect("decodes");
            assert_eq!(share.id().to_string(), "abababababababab");
            assert_eq!((share.creator_name(), share.bucket.as_str()), ("reader", "photos"));
            assert_eq!(share.scope, scope);
            assert_eq!(share.expires_at, Timestamp::from_millis(301));
            assert_eq!(share.limits, Limits { count: Some(7), bytes: Some(8) });
            assert_eq!(share.usage, Usage { count: 2, bytes: 3 });
            assert_eq!(*encode(&share), golden);
            let fingerprint = (&[1; 33][..], SharedFile::Fingerprint([1; 32]));
            for (file_bytes, file) in [fingerprint, (&[2][..], SharedFile::Gone)] {
                let golden = [&[2][..], &golden[1..], file_bytes].concat();
                let share = decode(&golden).expect("decodes");
                assert_eq!(share.file, file);
                assert_eq!(*encode(&share), golden);
            }
        }
    }
}

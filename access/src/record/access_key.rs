//! `access_key`. Version 1: id: text · secret: text · account: 32 bytes · origin: enum. Version 2
//! adds: user: optional id · created: milliseconds since 1970 · used: day since 1970. Version 3
//! adds: changed: milliseconds since 1970 · active: bool · about: text · ends: optional milliseconds
//! since 1970 · policy: optional text. Version 4 adds: creator: optional id · ends with: optional id.
//!
//! A key without either is written as version 3, which the previous release can read.

use std::sync::Arc;

use coffer_types::{AccessKeyId, AccountId, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

use super::RecordError;
use crate::model::account::{AccessKey, Account, KeyLineage, KeyOrigin, KeyTerms, LastUse};
use crate::model::secret::Secret;
use crate::policy::WrittenPolicy;

#[derive(Serialize, Deserialize, Zeroize, ZeroizeOnDrop)]
struct AccessKeyV1 {
    #[zeroize(skip)]
    id: AccessKeyId,
    secret: String,
    #[zeroize(skip)]
    account: AccountId,
    #[zeroize(skip)]
    origin: KeyOrigin,
}

#[derive(Serialize, Deserialize)]
struct AccessKeyV2 {
    /// Its fields come first, without anything around them.
    first: AccessKeyV1,
    user: Option<UserId>,
    created: Timestamp,
    used: u32,
}

/// A decoded key, whose account is still only an id.
#[derive(Serialize, Deserialize)]
pub struct AccessKeyV3 {
    /// Here as well.
    second: AccessKeyV2,
    changed: Timestamp,
    active: bool,
    about: Box<str>,
    ends: Option<Timestamp>,
    policy: Option<Box<str>>,
    /// Version 4 stores it after the other fields.
    #[serde(skip)]
    lineage: KeyLineage,
}

/// Encodes an access key.
pub fn encode_access_key(key: &AccessKey) -> Zeroizing<Vec<u8>> {
    let first = AccessKeyV1 {
        id: key.id,
        secret: key.secret.expose().to_owned(),
        account: key.account.id,
        origin: key.origin,
    };
    let (user, created, used) = (key.user.clone(), key.created, key.used.day());
    let KeyTerms { active, about, ends, policy } = key.terms.clone();
    let record = AccessKeyV3 {
        second: AccessKeyV2 { first, user, created, used },
        changed: key.changed,
        active,
        about,
        ends,
        policy: policy.map(|policy| policy.text().into()),
        lineage: key.lineage,
    };
    if record.lineage == KeyLineage::default() {
        super::encode(3, &record)
    } else {
        super::encode(4, &(&record, record.lineage))
    }
}

/// A stored access key as the previous release can read it.
pub fn access_key_without_lineage(bytes: &[u8]) -> Result<Zeroizing<Vec<u8>>, RecordError> {
    Ok(super::encode(3, &decode_access_key(bytes)?))
}

/// Decodes an access key. What its version does not say is not known: it is `None` or 0.
pub fn decode_access_key(bytes: &[u8]) -> Result<AccessKeyV3, RecordError> {
    let second = match super::versioned(bytes, 4)? {
        (1, record) => {
            let (user, created, used) = Default::default();
            AccessKeyV2 { first: super::parse(record)?, user, created, used }
        }
        (2, record) => super::parse(record)?,
        (3, record) => return super::parse(record),
        (_, record) => {
            let (third, lineage): (AccessKeyV3, KeyLineage) = super::parse(record)?;
            return Ok(AccessKeyV3 { lineage, ..third });
        }
    };
    let (changed, about, ends, policy) = (second.created, "".into(), None, None);
    let lineage = KeyLineage::default();
    Ok(AccessKeyV3 { second, changed, active: true, about, ends, policy, lineage })
}

impl AccessKeyV3 {
    /// The id of the key.
    pub(crate) fn id(&self) -> AccessKeyId {
        self.second.first.id
    }

    /// The account that it names.
    pub fn account(&self) -> AccountId {
        self.second.first.account
    }

    /// The key, with the account that its id names.
    pub fn of(self, account: Arc<Account>) -> Result<AccessKey, RecordError> {
        let Self { second, changed, active, about, ends, policy, lineage } = self;
        let AccessKeyV2 { first, user, created, used } = second;
        let policy = policy.map(|text| WrittenPolicy::parse(&text)).transpose()?.map(Arc::new);
        Ok(AccessKey {
            id: first.id,
            secret: Secret::new(first.secret.as_str()),
            account,
            origin: first.origin,
            user,
            created,
            changed,
            terms: KeyTerms { active, about, ends, policy },
            lineage,
            used: LastUse::stored(used),
        })
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::AccountName;

    use super::*;

    const POLICY: &str = r#"{"Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}"#;

    fn key() -> AccessKey {
        let name = AccountName::parse("ada").expect("valid");
        let policy = Arc::new(WrittenPolicy::parse(POLICY).expect("valid"));
        let ends = Some(Timestamp::from_millis(302));
        AccessKey {
            id: AccessKeyId::parse("CFKEY").expect("valid"),
            secret: Secret::new("s3cret-text"),
            account: Arc::new(Account { id: AccountId::from_bytes([7; 32]), name, root: false }),
            origin: KeyOrigin::Made,
            user: Some(UserId::parse("CU0123456789ABCDEFGH").expect("valid")),
            created: Timestamp::from_millis(300),
            changed: Timestamp::from_millis(301),
            terms: KeyTerms { active: false, about: "CI".into(), ends, policy: Some(policy) },
            lineage: KeyLineage::default(),
            used: LastUse::stored(5),
        }
    }

    fn decoded(bytes: &[u8]) -> AccessKey {
        let decoded = decode_access_key(bytes).expect("decodes");
        assert_eq!(decoded.account(), key().account.id);
        decoded.of(key().account).expect("its policy is valid")
    }

    const SECOND: &[u8] = b"\x01\x14CU0123456789ABCDEFGH\xac\x02\x05";

    #[test]
    fn golden_bytes() {
        let len = u8::try_from(POLICY.len()).expect("short");
        let third = [b"\xad\x02\x00\x02CI\x01\xae\x02\x01", &[len][..], POLICY.as_bytes()];
        let first = [&b"\x03\x05CFKEY\x0bs3cret-text"[..], &[7; 32], &[2]].concat();
        let golden = [&first, SECOND, &third.concat()].concat();
        assert_eq!(*encode_access_key(&key()), golden);
        assert_eq!(decoded(&golden), key());
        assert_eq!(decoded(&golden).used.day(), 5);
        assert!(!decoded(&golden).used.is_unsaved());

        let [creator, ends_with] = ["CFA", "CFB"].map(|id| AccessKeyId::parse(id).ok());
        let created = AccessKey { lineage: KeyLineage { creator, ends_with }, ..key() };
        let fourth = [&[4][..], &golden[1..], b"\x01\x03CFA\x01\x03CFB"].concat();
        assert_eq!(*encode_access_key(&created), fourth);
        assert_eq!(decoded(&fourth), created);
        assert_eq!(*access_key_without_lineage(&fourth).expect("decodes"), golden);
    }

    #[test]
    fn older_versions_are_read_without_what_they_do_not_say() {
        let second = [&b"\x02\x05CFKEY\x0bs3cret-text"[..], &[7; 32], &[2], SECOND].concat();
        let (changed, terms) = (key().created, KeyTerms::default());
        assert_eq!(decoded(&second), AccessKey { changed, terms: terms.clone(), ..key() });

        let first = [&b"\x01\x05CFKEY\x0bs3cret-text"[..], &[7; 32], &[1]].concat();
        let (user, created, changed) = Default::default();
        let origin = KeyOrigin::Bootstrap;
        assert_eq!(decoded(&first), AccessKey { origin, user, created, changed, terms, ..key() });
        assert_eq!(decoded(&first).used.day(), 0);
    }
}

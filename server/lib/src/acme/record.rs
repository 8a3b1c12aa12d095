//! The stored state of ACME: one JSON object, in a document that the store key encrypts.
//!
//! | Field | Contents |
//! |---|---|
//! | `version` | 1. A record of another version is neither used nor overwritten |
//! | `account` | null, or `directory`, `url`, and `key` (PKCS #8 in base64) |
//! | `certificate` | null, or `directory`, and `chain` and `key` as PEM |
//! | `challenges` | the key authorization of each name that is being validated |
//! | `error` | null, or why the last order failed |

use std::collections::BTreeMap;

use base64_simd::STANDARD;
use coffer_connectors::acme::AccountKey;
use serde::{Deserialize, Serialize};
use zeroize::{ZeroizeOnDrop, Zeroizing};

use super::CertificateError;

const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
pub(super) struct Record {
    version: u32,
    pub(super) account: Option<StoredAccount>,
    pub(super) certificate: Option<StoredCertificate>,
    pub(super) challenges: BTreeMap<String, String>,
    pub(super) error: Option<String>,
}

#[derive(Clone, Serialize, Deserialize, ZeroizeOnDrop)]
pub(super) struct StoredAccount {
    directory: String,
    url: String,
    key: String,
}

#[derive(Clone, Serialize, Deserialize, ZeroizeOnDrop)]
pub(super) struct StoredCertificate {
    pub(super) directory: String,
    pub(super) chain: String,
    pub(super) key: String,
}

impl Record {
    pub(super) fn empty() -> Self {
        let challenges = BTreeMap::new();
        Self { version: VERSION, account: None, certificate: None, challenges, error: None }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CertificateError> {
        // The parser's message is dropped, because it can quote a key.
        let record = serde_json::from_slice::<Self>(bytes).ok();
        record.filter(|record| record.version == VERSION).ok_or(CertificateError::UnknownFormat)
    }

    pub(super) fn encode(&self) -> Zeroizing<Vec<u8>> {
        Zeroizing::new(serde_json::to_vec(self).expect("all keys are strings"))
    }
}

impl StoredAccount {
    pub(super) fn new(directory: &str, account: &AccountKey) -> Self {
        let key = STANDARD.encode_to_string(account.pkcs8.as_slice());
        Self { directory: directory.to_owned(), url: account.url.clone(), key }
    }

    /// `None` if the account belongs to another authority.
    pub(super) fn key_for(&self, directory: &str) -> Option<AccountKey> {
        let pkcs8 = Zeroizing::new(STANDARD.decode_to_vec(&self.key).ok()?);
        (self.directory == directory).then(|| AccountKey { url: self.url.clone(), pkcs8 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN: &str = concat!(
        r#"{"version":1,"account":{"directory":"d","url":"u","key":"AQID"},"#,
        r#""certificate":{"directory":"d","chain":"c","key":"k"},"#,
        r#""challenges":{"a.test":"t.p"},"error":"e"}"#
    );

    #[test]
    fn golden_bytes_round_trip() {
        let record = Record::decode(GOLDEN.as_bytes()).expect("valid");
        assert_eq!(record.encode().as_slice(), GOLDEN.as_bytes());
        let account = record.account.expect("stored");
        assert_eq!(*account.key_for("d").expect("same authority").pkcs8, [1, 2, 3]);
        assert!(account.key_for("other").is_none());
    }

    #[test]
    fn other_versions_and_truncated_records_are_rejected() {
        assert!(Record::decode(GOLDEN.replace(":1,", ":2,").as_bytes()).is_err());
        for length in 0..GOLDEN.len() {
            assert!(Record::decode(&GOLDEN.as_bytes()[..length]).is_err());
        }
    }
}

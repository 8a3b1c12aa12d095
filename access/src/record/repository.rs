//! `repository`, version 1: name: text · owner: 32 bytes · format: enum · bucket: text · prefix: text
//! · created: milliseconds since 1970 · public: bool · replace: bool · largest file: bytes · hosts:
//! list of texts.
//!
//! Version 2 adds: title, description: text · website, statistics: bool · signatures: enum ·
//! anonymous publish, registration: bool · package limit · four rate limits · bandwidth · notify:
//! list of texts.
//!
//! Version 3 adds a text: a JSON array of the sources and the clean-up rules. Versions 4 and 5 have
//! the same layout, with more formats and more keys in that text.
//!
//! `repository_name`, version 1: the account for which the name is reserved: 32 bytes.

use coffer_package_types::{CleanupRules, Sources};
use coffer_types::{AccountId, BucketName, PackageFormat, RepositoryName, Timestamp};
use serde::Deserialize;
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::repository::{Repository, RepositoryTerms};
use crate::model::repository_settings::RepositorySettings;

#[derive(Deserialize)]
struct RepositoryV1 {
    name: RepositoryName,
    owner: AccountId,
    format: PackageFormat,
    bucket: BucketName,
    prefix: String,
    created: Timestamp,
    is_public: bool,
    may_replace: bool,
    largest_file: u64,
    hosts: Vec<String>,
}

/// Encodes the account for which a name is reserved.
pub fn encode_name_holder(account: AccountId) -> Zeroizing<Vec<u8>> {
    super::encode(1, &account)
}

/// Decodes the account for which a name is reserved.
pub fn decode_name_holder(bytes: &[u8]) -> Result<AccountId, RecordError> {
    super::decode(bytes)
}

/// Encodes a repository.
pub fn encode_repository(repository: &Repository) -> Zeroizing<Vec<u8>> {
    let added = serde_json::json!([repository.terms.sources, repository.terms.cleanup]);
    super::encode(5, &(repository, added.to_string()))
}

/// Decodes a repository.
pub fn decode_repository(bytes: &[u8]) -> Result<Repository, RecordError> {
    let old: RepositoryV1 = match super::versioned(bytes, 5)? {
        (1, record) => super::parse(record)?,
        (2, record) => return super::parse(record),
        (_, record) => {
            let (mut repository, added): (Repository, &str) = super::parse(record)?;
            (repository.terms.sources, repository.terms.cleanup) =
                serde_json::from_str(added).map_err(|_| RecordError::Malformed)?;
            return Ok(repository);
        }
    };
    let RepositoryV1 { name, owner, format, bucket, prefix, created, .. } = old;
    let terms = RepositoryTerms {
        sources: Sources::default(),
        cleanup: CleanupRules::default(),
        is_public: old.is_public,
        may_replace: old.may_replace,
        largest_file: old.largest_file,
        hosts: old.hosts,
        settings: RepositorySettings::initial(format),
    };
    Ok(Repository { name, owner, format, bucket, prefix, created, terms })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::repository_settings::{RateLimits, Signatures};

    #[test]
    fn golden_bytes() {
        let hosts = vec!["h".to_owned()];
        let mut repository = Repository {
            name: RepositoryName::parse("js").expect("valid"),
            owner: AccountId::from_bytes([7; 32]),
            format: PackageFormat::Npm,
            bucket: BucketName::parse("pkg").expect("valid"),
            prefix: "p/".to_owned(),
            created: Timestamp::from_millis(300),
            terms: RepositoryTerms {
                sources: Sources::default(),
                cleanup: CleanupRules::default(),
                is_public: true,
                may_replace: false,
                largest_file: 9,
                hosts,
                settings: RepositorySettings::initial(PackageFormat::Npm),
            },
        };
        let rest = b"\x02\x03pkg\x02p/\xac\x02\x01\x00\x09\x01\x01h";
        let golden = [&b"\x01\x02js"[..], &[7; 32], rest].concat();
        assert_eq!(decode_repository(&golden).expect("version 1"), repository);

        repository.terms.settings = RepositorySettings {
            title: "t".to_owned(),
            description: "d".to_owned(),
            website: true,
            statistics: false,
            signatures: Signatures::Trusted,
            anonymous_publish: false,
            registration: true,
            package_limit: 4,
            rate_limits: RateLimits {
                anonymous_per_hour: 5,
                user_per_hour: 6,
                uploads_per_day: 7,
                searches_per_minute: 8,
            },
            bandwidth: 9,
            notify: vec!["n".to_owned()],
        };
        let settings = b"\x01t\x01d\x01\x00\x03\x00\x01\x04\x05\x06\x07\x08\x09\x01\x01n";
        let golden = [b"\x02", &golden[1..], settings].concat();
        assert_eq!(decode_repository(&golden).expect("decodes"), repository);

        repository.terms.sources.upstream = "u".to_owned();
        repository.terms.cleanup.keep_last = 2;
        let golden = [b"\x03", &golden[1..], br#"![{"upstream":"u"},{"keepLast":2}]"#].concat();
        assert_eq!(decode_repository(&golden).expect("version 3"), repository);
        for version in [4, 5] {
            let golden = [&[version], &golden[1..]].concat();
            assert_eq!(decode_repository(&golden).expect("decodes"), repository);
        }

        repository.terms.sources.http_caching = true;
        let encoded = encode_repository(&repository);
        assert_eq!((encoded[0], decode_repository(&encoded).expect("version 5")), (5, repository));
    }

    #[test]
    fn golden_bytes_of_a_reserved_name() {
        let (account, golden) = (AccountId::from_bytes([7; 32]), [&[1][..], &[7; 32]].concat());
        assert_eq!(*encode_name_holder(account), golden);
        assert_eq!(decode_name_holder(&golden).expect("decodes"), account);
    }
}

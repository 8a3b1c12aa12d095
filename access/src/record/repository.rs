//! `repository`, version 1: name: text · owner: 32 bytes · format: enum · bucket: text · prefix: text
//! · created: milliseconds since 1970 · public: bool · replace: bool · largest file: bytes · hosts:
//! list of texts.

use zeroize::Zeroizing;

use super::RecordError;
use crate::repository::Repository;

/// Encodes a repository.
pub(crate) fn encode_repository(repository: &Repository) -> Zeroizing<Vec<u8>> {
    super::encode(1, repository)
}

/// Decodes a repository.
pub(crate) fn decode_repository(bytes: &[u8]) -> Result<Repository, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use coffer_types::{AccountId, BucketName, PackageFormat, RepositoryName, Timestamp};

    use super::*;
    use crate::repository::RepositoryTerms;

    #[test]
    fn golden_bytes() {
        let hosts = vec!["h".to_owned()];
        let repository = Repository {
            name: RepositoryName::parse("js").expect("valid"),
            owner: AccountId::from_bytes([7; 32]),
            format: PackageFormat::Npm,
            bucket: BucketName::parse("pkg").expect("valid"),
            prefix: "p/".to_owned(),
            created: Timestamp::from_millis(300),
            terms: RepositoryTerms { is_public: true, may_replace: false, largest_file: 9, hosts },
        };
        let rest = b"\x02\x03pkg\x02p/\xac\x02\x01\x00\x09\x01\x01h";
        let golden = [&b"\x01\x02js"[..], &[7; 32], rest].concat();
        assert_eq!(*encode_repository(&repository), golden);
        assert_eq!(decode_repository(&golden).expect("decodes"), repository);
    }
}

//! The documents behind the audit file and the auditing of object writes.
//!
//! `audit_head`, version 1: seq · hash: text · offset · lost · a list of: stream: text · next number.
//!
//! `audited_buckets`, version 1: a list of bucket names.

use std::collections::{BTreeMap, BTreeSet};

use coffer_types::BucketName;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;

pub use coffer_storage_engine::documents::kinds::{AUDIT_HEAD, AUDITED_BUCKETS};

/// The last durable line of one node's audit file. The order of the fields is on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChainHead {
    /// Its sequence number; 0 before the first line.
    pub seq: u64,
    /// Its hash in hexadecimal; empty before the first line.
    pub hash: String,
    /// Where it ends in its file.
    pub offset: u64,
    /// How many entries were trimmed before they could be written.
    pub lost: u64,
    /// For each stream, the number of the first entry that is not written yet.
    pub positions: BTreeMap<String, u64>,
}

pub fn encode_head(head: &ChainHead) -> Zeroizing<Vec<u8>> {
    super::encode(1, head)
}

pub fn decode_head(bytes: &[u8]) -> Result<ChainHead, RecordError> {
    super::decode(bytes)
}

pub fn encode_buckets(buckets: &BTreeSet<BucketName>) -> Zeroizing<Vec<u8>> {
    super::encode(1, buckets)
}

pub(crate) fn decode_buckets(bytes: &[u8]) -> Result<BTreeSet<BucketName>, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_head() {
        let positions = [("s".to_owned(), 5)].into();
        let head = ChainHead { seq: 7, hash: "ab".to_owned(), offset: 300, lost: 2, positions };
        let golden = b"\x01\x07\x02ab\xac\x02\x02\x01\x01s\x05";
        assert_eq!(*encode_head(&head), golden);
        assert_eq!(decode_head(golden).expect("decodes"), head);
    }

    #[test]
    fn golden_buckets() {
        let buckets = [BucketName::parse("photos").expect("valid")].into();
        let golden = b"\x01\x01\x06photos";
        assert_eq!(*encode_buckets(&buckets), golden);
        assert_eq!(decode_buckets(golden).expect("decodes"), buckets);
    }
}

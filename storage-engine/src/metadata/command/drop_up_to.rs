//! The commands that delete everything below a prefix up to a position of the log.

use coffer_types::BucketId;
use serde::{Deserialize, Serialize};

/// Deletes everything below a prefix that is not newer than a position.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DropUpTo {
    /// The bucket.
    pub bucket: BucketId,
    /// What the keys begin with; empty for all.
    pub prefix: String,
    /// The position. Versions, delete markers and uploads that were written after it stay.
    pub up_to: u64,
    /// Whether the proposer found that nothing newer was written to the bucket. `apply` checks this
    /// again, but it must not rely on its rows alone: rows of older builds do not record the last
    /// write, while a rebuilt index may know it. The command must have the same effect on both.
    pub nothing_newer: bool,
}

/// A drop that is ignored if the group has a receipt for the same request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DropOnce {
    /// What to delete.
    pub drop: DropUpTo,
    /// Identifies the request: a replay has the same one.
    pub fingerprint: [u8; 32],
}

#[cfg(test)]
mod tests {
    use coffer_types::WriterEpoch;

    use super::*;
    use crate::metadata::command::Command;

    #[test]
    fn golden_bytes() {
        let bucket = BucketId { epoch: WriterEpoch(3), counter: 300 };
        let drop = DropUpTo { bucket, prefix: "a/".to_owned(), up_to: 300, nothing_newer: true };
        let command = Command::DropUpTo(drop.clone());
        let golden = [2, 21, 3, 0xac, 2, 2, b'a', b'/', 0xac, 2, 1];
        assert_eq!(command.encode(), golden);
        assert_eq!(Command::decode(&golden).expect("decodes"), command);

        let command = Command::DropOnce(DropOnce { drop, fingerprint: [7; 32] });
        let golden = [&[2, 26], &golden[2..], &[7; 32]].concat();
        assert_eq!(command.encode(), golden);
        assert_eq!(Command::decode(&golden).expect("decodes"), command);
    }
}

//! `job`, named by its ID in hexadecimal, version 1: id · origin · progress · failures.
//!
//! - origin: account · who · created by: text · created at · bucket: text · request: JSON text.
//! - progress: status: enum · finished at, optional · total, optional · done · skipped · failed ·
//!   bytes · error: text, optional.
//! - failure: key: text · version: text, optional · error: text.

use serde::Deserialize;
use zeroize::Zeroizing;

use super::RecordError;
use crate::job_state::{ObjectFailure, Origin, Progress};

/// Document kind of jobs.
pub(crate) const JOB: &str = "job";

/// A stored job.
#[derive(Deserialize)]
pub(crate) struct JobRecord {
    pub(crate) id: u64,
    pub(crate) origin: Origin,
    pub(crate) progress: Progress,
    pub(crate) failures: Vec<ObjectFailure>,
}

pub(crate) fn encode_job(
    id: u64,
    origin: &Origin,
    progress: &Progress,
    failures: &[ObjectFailure],
) -> Zeroizing<Vec<u8>> {
    super::encode(1, &(id, origin, progress, failures))
}

pub(crate) fn decode_job(bytes: &[u8]) -> Result<JobRecord, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job_state::Status;

    #[test]
    fn golden_bytes() {
        let origin = b"\x01\x05CFKEY\x02me\xac\x02\x03abc\x02{}";
        let progress = b"\x03\x01\x09\x01\x08\x04\x02\x01\x07\x00";
        let golden = [&b"\x01\x2a"[..], &[5; 32], origin, progress, b"\x01\x01k\x00\x01e"].concat();
        let JobRecord { id, origin, progress, failures } = decode_job(&golden).expect("version 1");
        assert_eq!((id, &*origin.created_by, origin.bucket.as_str()), (42, "me", "abc"));
        assert_eq!((progress.status, progress.total), (Status::Canceled, Some(8)));
        assert_eq!(
            [progress.done, progress.skipped, progress.failed, progress.bytes],
            [4, 2, 1, 7]
        );
        assert_eq!((&*failures[0].key, &*failures[0].error), ("k", "e"));
        assert_eq!(*encode_job(id, &origin, &progress, &failures), golden);
    }
}

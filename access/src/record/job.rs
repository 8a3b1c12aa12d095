//! `job`, named by its ID in hexadecimal, version 1: id · origin · progress · failures. Version 2
//! adds: user: optional id. Version 3, for jobs that resume, adds: address · tls · report: text.
//!
//! - origin: account · who · created by: text · created at · bucket: text · request: JSON text.
//! - progress: status: enum · finished at, optional · total, optional · done · skipped · failed ·
//!   bytes · error: text, optional.
//! - failure: key: text · version: text, optional · error: text.

use serde::Deserialize;
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::job_state::{ObjectFailure, Origin, Progress};

pub use coffer_storage_engine::documents::kinds::JOB;

/// A stored job.
#[derive(Deserialize)]
pub struct JobRecord {
    pub id: u64,
    pub origin: Origin,
    pub progress: Progress,
    pub failures: Vec<ObjectFailure>,
}

pub fn encode_job(
    id: u64,
    origin: &Origin,
    progress: &Progress,
    failures: &[ObjectFailure],
) -> Zeroizing<Vec<u8>> {
    let common = (id, origin, progress, failures, &origin.user);
    match origin.resumes {
        None => super::encode(2, &common),
        Some(connection) => super::encode(3, &(common, connection, &*progress.report)),
    }
}

pub fn decode_job(bytes: &[u8]) -> Result<JobRecord, RecordError> {
    match super::versioned(bytes, 3)? {
        (1, record) => super::parse(record),
        (3, record) => {
            let (mut job, user, connection, report): (JobRecord, _, _, &str) =
                super::parse(record)?;
            job.origin.user = user;
            job.origin.resumes = Some(connection);
            job.progress.report = report.into();
            Ok(job)
        }
        (_, record) => {
            let (mut job, user): (JobRecord, _) = super::parse(record)?;
            job.origin.user = user;
            Ok(job)
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::UserId;

    use super::*;
    use crate::model::job_state::Status;

    #[test]
    fn golden_bytes() {
        let origin = b"\x01\x05CFKEY\x02me\xac\x02\x03abc\x02{}";
        let progress = b"\x03\x01\x09\x01\x08\x04\x02\x01\x07\x00";
        let golden = [&b"\x01\x2a"[..], &[5; 32], origin, progress, b"\x01\x01k\x00\x01e"].concat();
        let JobRecord { id, origin, progress, failures } = decode_job(&golden).expect("version 1");
        assert_eq!(
            (id, &*origin.created_by, origin.bucket.as_ref().unwrap().as_str()),
            (42, "me", "abc")
        );
        assert_eq!((progress.status, progress.total), (Status::Canceled, Some(8)));
        assert_eq!(
            [progress.done, progress.skipped, progress.failed, progress.bytes],
            [4, 2, 1, 7]
        );
        assert_eq!((&*failures[0].key, &*failures[0].error), ("k", "e"));
        assert_eq!(origin.user, None);

        let golden = [&b"\x02"[..], &golden[1..], b"\x01\x14CU0123456789ABCDEFGH"].concat();
        let user = decode_job(&golden).expect("version 2").origin.user;
        assert_eq!(user.as_ref().map(UserId::as_str), Some("CU0123456789ABCDEFGH"));
        assert_eq!(*encode_job(id, &Origin { user, ..origin }, &progress, &failures), golden);
    }
}

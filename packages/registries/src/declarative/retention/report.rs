//! What a sweep did, and when the next one is due.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// How many versions, and how many problems, a report lists.
const LISTED_MAX: usize = 100;

/// What a sweep deleted, or would delete in a dry run. It is also a stored format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SweepReport {
    /// When the sweep started.
    pub time: Timestamp,
    /// Whether nothing was really deleted.
    pub dry_run: bool,
    /// The number of deleted versions. Each variant counts.
    pub versions: u64,
    /// The first 100 of them.
    pub listed: Vec<SweptVersion>,
    /// The number of deleted blobs.
    pub blobs: u64,
    /// Their total size.
    pub bytes: u64,
    /// Unreferenced blobs that were kept because their grace period has not ended.
    pub blobs_in_grace: u64,
    /// The first 100 versions that could not be deleted, each with the reason.
    pub problems: Vec<String>,
}

/// A version that retention deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SweptVersion {
    /// The name of its package.
    pub package: String,
    /// The version.
    pub version: String,
    /// The variant, if it has one.
    pub variant: Option<String>,
}

/// The past and the future of a repository's sweeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SweepStatus {
    /// The last complete sweep. Dry runs are not recorded.
    pub last: Option<SweepReport>,
    /// When the next scheduled sweep is due; `None` if there is none.
    pub next: Option<Timestamp>,
}

impl SweepReport {
    pub(super) fn new(time: Timestamp, dry_run: bool) -> Self {
        let (listed, problems) = Default::default();
        Self { time, dry_run, versions: 0, listed, blobs: 0, bytes: 0, blobs_in_grace: 0, problems }
    }

    pub(super) fn add_problem(&mut self, problem: String) {
        if self.problems.len() < LISTED_MAX {
            self.problems.push(problem);
        }
    }

    pub(super) fn add_version(&mut self, version: SweptVersion) {
        self.versions += 1;
        if self.listed.len() < LISTED_MAX {
            self.listed.push(version);
        }
    }
}

//! Binds a confirmed import to its preview: it removes nothing that the preview did not show.
//!
//! A dry run records a digest of each removal, and the run that names it checks each of its own
//! against them. Only the last dry run is kept, and only in memory. So a run that resumes after a
//! restart or an election removes nothing more, and asks for a new preview.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use coffer_mgmt_api::{JobId, StartImport};
use coffer_storage_engine::object::VersionInfo;
use coffer_types::BucketId;

use crate::sync::lock;

pub(super) const NOT_SHOWN: &str =
    "it stays, because the preview did not show its removal: run again for a new preview";

/// Something that an import removes or resets.
#[derive(Clone, Copy)]
pub(super) enum Removal<'a> {
    Version(BucketId, &'a VersionInfo),
    /// The tags, ACL and lock that a client has given a version here.
    Attributes(BucketId, &'a VersionInfo),
    Bucket(BucketId),
    /// The digest of a value that was set here.
    Setting(BucketId, &'a str),
    /// A user, key, group or policy, named like `user/anna`.
    IamDeletion(&'a str),
    IamChange(&'a str),
}

impl Removal<'_> {
    fn digest(self) -> u64 {
        let text = match self {
            // A key that is written again keeps its null version ID, but gets a new position.
            Self::Version(bucket, it) => format!("{:?}", (bucket, it.key.as_str(), it.position)),
            Self::Attributes(bucket, it) => {
                format!("attributes {:?}", (bucket, it.key.as_str(), it.position, &it.attributes))
            }
            Self::Bucket(bucket) => format!("bucket {bucket:?}"),
            Self::Setting(bucket, digest) => format!("setting {bucket:?} {digest}"),
            Self::IamDeletion(entry) => format!("delete {entry}"),
            Self::IamChange(entry) => format!("change {entry}"),
        };
        let hash = blake3::hash(text.as_bytes());
        u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

/// What one run may remove.
pub(super) enum Consent {
    /// The caller has asked for no preview.
    Unlimited,
    /// The run is a preview, and records its removals.
    Preview(Mutex<Vec<u64>>),
    /// Only the removals with these sorted digests.
    Limited { shown: Vec<u64>, is_exceeded: AtomicBool },
}

impl Consent {
    /// Whether the run may do this. Call it only for a removal that the report names.
    pub(super) fn covers(&self, removal: Removal<'_>) -> bool {
        match self {
            Self::Unlimited => true,
            Self::Preview(shown) => {
                lock(shown).push(removal.digest());
                true
            }
            Self::Limited { shown, is_exceeded } => {
                let is_shown = shown.binary_search(&removal.digest()).is_ok();
                is_exceeded.fetch_or(!is_shown, Ordering::Relaxed);
                is_shown
            }
        }
    }

    /// Whether the run has left something in place for lack of consent.
    pub(super) fn is_exceeded(&self) -> bool {
        matches!(self, Self::Limited { is_exceeded, .. } if is_exceeded.load(Ordering::Relaxed))
    }
}

/// The removals of the last dry run, until an import uses them.
#[derive(Default)]
pub(super) struct LastPreview(Mutex<Option<(JobId, Vec<u64>)>>);

impl LastPreview {
    pub(super) fn is(&self, id: &JobId) -> bool {
        lock(&self.0).as_ref().is_some_and(|(last, _)| last == id)
    }

    /// For a run that begins or resumes.
    pub(super) fn consent_for(&self, request: &StartImport) -> Consent {
        match &request.options.preview {
            _ if request.dry_run => Consent::Preview(Mutex::default()),
            None => Consent::Unlimited,
            Some(id) => {
                let last = lock(&self.0).take_if(|(last, _)| last == id);
                let shown = last.map(|(_, shown)| shown).unwrap_or_default();
                Consent::Limited { shown, is_exceeded: false.into() }
            }
        }
    }

    /// Keeps what a run has recorded, if it was a preview.
    pub(super) fn keep(&self, job: u64, consent: &Consent) {
        if let Consent::Preview(shown) = consent {
            let mut shown = std::mem::take(&mut *lock(shown));
            shown.sort_unstable();
            *lock(&self.0) = Some((job.into(), shown));
        }
    }
}

//! Moments of a bucket that clients have read, and what is dropped up to them.

use std::sync::Arc;

use coffer_storage_engine::bucket::BucketStats;

use super::upload::Upload;
use super::{Bucket, BucketOutcome, Version, count};
use crate::model::machine::{OpId, mix};

/// How many moments are kept; clients remember fewer.
const MOMENTS_MAX: usize = 16;

/// What the bucket held at a moment.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Moment {
    keys: imbl::OrdMap<Arc<str>, Vec<Version>>,
    uploads: imbl::OrdMap<Arc<str>, Vec<Upload>>,
    written: u64,
    /// Stands for all of it when states are compared. Two orders of the same operations can lead to
    /// equal buckets whose moments differ, and a later drop shows which order it was.
    pub(super) fingerprint: u64,
}

impl Bucket {
    /// Remembers the moment that an operation has read, unless it read it from an earlier bucket of
    /// the same name.
    pub(super) fn remember_moment(&mut self, by: OpId, seen: &Self) {
        if self.created_by != seen.created_by {
            return;
        }
        let (keys, uploads) = (seen.keys.clone(), seen.uploads.open.clone());
        let fingerprint = mix(mix(seen.fingerprint, seen.uploads.fingerprint), seen.written);
        self.moments.insert(by, Moment { keys, uploads, written: seen.written, fingerprint });
        if self.moments.len() > MOMENTS_MAX {
            self.moments = self.moments.without_min().1;
        }
    }

    /// Drops everything below a prefix that existed at a moment.
    pub(super) fn drop_below(&mut self, prefix: &str, until: OpId) -> BucketOutcome {
        let Some(moment) = self.moments.get(&until).cloned() else {
            return BucketOutcome::NoSuchMoment;
        };
        for (key, old) in moment.uploads.iter().filter(|(key, _)| key.starts_with(prefix)) {
            self.uploads.forget_all(key, old);
        }
        for (key, old) in moment.keys.iter().filter(|(key, _)| key.starts_with(prefix)) {
            let is_old = |version: &Version| old.iter().any(|old| old.by == version.by);
            let (gone, left): (Vec<_>, Vec<_>) =
                self.versions_of(key).iter().cloned().partition(is_old);
            if gone.is_empty() {
                continue;
            }
            let objects = self.dropped.objects;
            count(&mut self.dropped, &gone);
            if !left.is_empty() {
                self.dropped.objects = objects;
            }
            self.change(key, |versions| *versions = left);
        }
        if prefix.is_empty() && self.written == moment.written {
            // If everything in the bucket is dropped, its counters are reset at once.
            self.dropped = BucketStats::default();
        }
        BucketOutcome::Done
    }
}

//! Notices that a bucket has changed on either side since its comparison, which voids a verification.

use std::sync::Arc;

use coffer_storage_engine::bucket::BucketStats;
use coffer_types::Timestamp;

use super::context::{Bucket, Run, Traits};
use super::error::Result;
use super::{prune, settings};
use crate::source::SourceBucket;
use crate::source::listing::{History, Listed};

/// The digest of a listing.
pub(super) struct Seen {
    is_versioned: bool,
    with_tags: bool,
    keys: u64,
    /// The date of its oldest version.
    pub(super) oldest: Option<Timestamp>,
    /// The date of its newest version, or the epoch.
    pub(super) newest: Timestamp,
    digest: Box<blake3::Hasher>,
}

impl Seen {
    pub(super) fn new(is_versioned: bool, with_tags: bool) -> Self {
        let (oldest, newest, digest) = Default::default();
        Self { is_versioned, with_tags, keys: 0, oldest, newest, digest }
    }

    pub(super) fn add(&mut self, History { key, versions }: &History) {
        self.keys += 1;
        for Listed { version, modified, etag, size, tags, .. } in versions {
            let line = format!("{:?}", (key.len(), version, modified, etag, size, tags));
            self.digest.update(line.as_bytes()).update(key);
            self.oldest = Some(self.oldest.unwrap_or(*modified).min(*modified));
            self.newest = self.newest.max(*modified);
        }
    }

    /// Lists the bucket again.
    async fn is_current(&self, bucket: &SourceBucket) -> Result<bool> {
        let mut listing = bucket.list(self.is_versioned, self.with_tags);
        let mut now = Self::new(self.is_versioned, self.with_tags);
        while let Some(history) = listing.next().await? {
            now.add(&history);
        }
        Ok(now.digest.finalize() == self.digest.finalize())
    }
}

/// A bucket at the end of its import.
pub(super) struct Compared {
    bucket: Arc<Bucket>,
    listing: Seen,
    source_settings: Vec<blake3::Hash>,
    local: Local,
}

#[derive(PartialEq)]
struct Local {
    settings: Vec<Option<String>>,
    /// `None` if lifecycle rules may change them.
    stats: Option<BucketStats>,
}

impl Local {
    fn read(Bucket { run, name, .. }: &Bucket) -> Result<Self> {
        let bucket = reopen(run, name);
        let stats = if settings::has_lifecycle(&bucket) { None } else { Some(bucket.stats()?) };
        Ok(Self { settings: settings::local_digests(&bucket)?, stats })
    }
}

/// The bucket with the settings that it has here now.
fn reopen(run: &Arc<Run>, name: &coffer_types::BucketName) -> Bucket {
    Bucket::new(run, name, Traits::default(), run.services.store.bucket(&run.local_name(name)).ok())
}

impl Compared {
    pub(super) fn new(
        bucket: &Arc<Bucket>,
        listing: Seen,
        source_settings: Vec<blake3::Hash>,
    ) -> Result<Self> {
        let is_needed = bucket.run.request.verify && !bucket.is_dry_run();
        let local = if is_needed {
            Local::read(bucket)?
        } else {
            Local { settings: Vec::new(), stats: None }
        };
        Ok(Self { bucket: Arc::clone(bucket), listing, source_settings, local })
    }

    /// How many keys the source has listed.
    pub(super) fn keys(&self) -> u64 {
        self.listing.keys
    }

    pub(super) async fn is_current_at_source(&self) -> Result<bool> {
        let source = &self.bucket.source;
        Ok(self.listing.is_current(source).await?
            && source_settings(source).await == self.source_settings)
    }

    pub(super) async fn is_current_here(&self) -> Result<bool> {
        let (bucket, mut after) = (&self.bucket, None);
        loop {
            let (newest, next) = prune::newest_versions(bucket, after).await?;
            for info in newest.iter().filter(|it| it.modified > bucket.run.started) {
                let may_be_expiry = info.is_delete_marker && self.local.stats.is_none();
                if !may_be_expiry
                    && bucket.history(&info.key)?.first().is_some_and(|it| !it.is_imported)
                {
                    return Ok(false);
                }
            }
            if next.is_none() {
                return Ok(Local::read(bucket)? == self.local);
            }
            after = next;
        }
    }
}

/// The digests of the source's settings. One that cannot be read counts as empty.
pub(super) async fn source_settings(source: &SourceBucket) -> Vec<blake3::Hash> {
    let mut digests = Vec::new();
    for name in [
        "versioning",
        "policy",
        "lifecycle",
        "tagging",
        "encryption",
        "object-lock",
        "notification",
        "cors",
    ] {
        let body =
            source.raw_setting(name).await.ok().flatten().map(|it| it.body).unwrap_or_default();
        // MinIO writes sets in any order.
        let mut words: Vec<_> = body.split(|it| b"\",<>[]{}".contains(it)).collect();
        words.sort_unstable();
        digests.push(blake3::hash(&words.join(&b',')));
    }
    digests
}

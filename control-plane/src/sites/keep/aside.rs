//! Moves versions into the kept bucket. Those that a lock holds also stay where they are.

use std::collections::BTreeSet;

use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::feed::{Placement, VersionIdentity};
use coffer_storage_engine::keys::{EncryptionError, EncryptionInfo};
use coffer_storage_engine::object::body::BodyError;
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_storage_engine::{ErrorKind, jobs};
use coffer_types::{ObjectKey, Timestamp, VersionSeq};
use futures::{StreamExt, TryStreamExt};

use super::content::{self, Content};
use super::leftovers;
use super::line::{Change, Line, Place, Protection};
use crate::sites::protocol::digest_of;
use crate::sites::{Extras, Result, Site, SiteError, Sites};

/// Versions are removed once this much was copied, so that moving them needs little free space.
const BATCH_BYTES: u64 = 1 << 20;
const BATCH_LINES: usize = 1_000;
/// More than one, because the other site may delete some.
const ABOVE_MAX: usize = 4;

/// Versions of a bucket, by key and date.
pub(super) type Versions = BTreeSet<(ObjectKey, Timestamp)>;

/// The changes of one bucket whose lines are not stored yet.
pub(super) struct Batch<'a> {
    sites: &'a Sites,
    site: &'a Site,
    bucket: &'a BucketInfo,
    /// The versions that the other site is known to have deleted.
    pub(super) deleted: Versions,
    pub(super) lines: Vec<Line>,
    /// The versions that are to be removed.
    copied: Vec<VersionInfo>,
    /// Their size.
    bytes: u64,
    /// The versions that both sites have, with a lock that only this one has.
    pub(super) held: Vec<VersionInfo>,
    /// How many could not be removed so far.
    locked: u64,
}

fn is_key_missing(error: &ObjectError) -> bool {
    match error {
        ObjectError::Source(error) => is_key_missing(error),
        error => matches!(error, ObjectError::Encryption(EncryptionError::KeyMissing(_))),
    }
}

impl Sites {
    /// Removes versions that the primary lacks, and returns how many stay because they are locked.
    /// Do not call it under the lock of the changes.
    pub(in crate::sites) async fn set_aside(
        &self,
        site: &Site,
        bucket: &BucketInfo,
        versions: Vec<VersionInfo>,
        extras: Extras,
    ) -> Result<u64> {
        if extras == Extras::Delete || versions.is_empty() {
            let mut locked = 0;
            for info in &versions {
                self.check_unchanged(site)?;
                locked += u64::from(!self.remove_version(bucket, info, true).await?);
                jobs::progress();
            }
            return Ok(locked);
        }
        self.reserve_names(site, std::slice::from_ref(bucket)).await?;
        let mut batch = Batch::new(self, site, bucket);
        batch.move_all(versions).await?;
        Ok(batch.locked)
    }

    /// Fails if an operator has forced this site or ended the pair, so that it needs its objects.
    pub(in crate::sites) fn check_unchanged(&self, site: &Site) -> Result<()> {
        let is_same = |now: Site| (now.epoch, now.role) == (site.epoch, site.role);
        if self.site()?.is_some_and(is_same) {
            return Ok(());
        }
        Err(SiteError::Rejected("the role of this site has changed meanwhile".to_owned()))
    }

    pub(in crate::sites) fn protection(&self, bucket: &BucketInfo) -> Result<Protection> {
        let rules = self.store.access.rules_of(bucket.id);
        let seed = format!("{} {}", bucket.owner, rules.policy.as_ref().map_or("", |it| &*it.text));
        Ok(Protection {
            token: self.note(bucket)?.token,
            policy: format!("{:.32}", digest_of(seed.as_bytes())),
            is_public: rules.is_public(),
        })
    }
}

impl<'a> Batch<'a> {
    pub(super) fn new(sites: &'a Sites, site: &'a Site, bucket: &'a BucketInfo) -> Self {
        let (deleted, lines, copied, held) = Default::default();
        Self { sites, site, bucket, deleted, lines, copied, bytes: 0, held, locked: 0 }
    }

    /// Moves these versions, and finishes the batch.
    pub(super) async fn move_all(&mut self, mut versions: Vec<VersionInfo>) -> Result<()> {
        versions.sort_by(|one, other| one.key.cmp(&other.key));
        let keys: Vec<_> = versions.chunk_by(|one, other| one.key == other.key).collect();
        let mut result = Ok(());
        for of_key in keys {
            result = self.move_versions(of_key, None).await;
            if result.is_err() {
                break;
            }
        }
        // Also after an error, or the next attempt would copy these versions again.
        self.finish().await?;
        result
    }

    /// Moves versions of one key, oldest first. `replaces` is for a null version: see [`Place`].
    pub(super) async fn move_versions(
        &mut self,
        versions: &[VersionInfo],
        replaces: Option<Timestamp>,
    ) -> Result<()> {
        let Some(first) = versions.first() else { return Ok(()) };
        let name = |info: &VersionInfo| (info.modified, info.version.to_string());
        let wanted: BTreeSet<_> = versions.iter().map(name).collect();
        let (sites, bucket) = (self.sites, self.bucket);
        let (protection, mut above) = (sites.protection(bucket)?, Vec::new());
        let mut history = sites.engine.history(&bucket.into(), &first.key)?;
        while let Some(info) = history.pop().map(|it| it.info) {
            if !wanted.contains(&name(&info)) {
                above.insert(0, info.modified);
                above.truncate(ABOVE_MAX);
                continue;
            }
            sites.check_unchanged(self.site)?;
            if !sites.is_leftover(bucket, &info)? {
                let Some(line) = self.copy(&info).await? else { continue };
                let place = Place {
                    bucket: protection.clone(),
                    above: above.clone(),
                    replaces: replaces.filter(|_| info.version == VersionId::Null),
                    was_deleted: self.deleted.contains(&(info.key.clone(), info.modified)),
                };
                self.lines.push(Line { place: Some(place), ..line });
                self.bytes += info.size;
            }
            self.copied.push(info);
            if self.bytes >= BATCH_BYTES || self.lines.len() >= BATCH_LINES {
                self.finish().await?;
            }
        }
        Ok(())
    }

    /// Stores the lines, and then removes the versions.
    pub(super) async fn finish(&mut self) -> Result<()> {
        let (sites, site, bucket) = (self.sites, self.site, self.bucket);
        let (copied, mut staying) =
            (std::mem::take(&mut self.copied), std::mem::take(&mut self.held));
        self.bytes = 0;
        sites.write_list(site, std::mem::take(&mut self.lines)).await?;
        for info in copied {
            sites.check_unchanged(site)?;
            if !sites.remove_version(bucket, &info, false).await? {
                self.locked += 1;
                if !sites.is_leftover(bucket, &info)? {
                    staying.push(info);
                }
            }
        }
        let lines: Vec<_> =
            staying.iter().map(|it| Line::of(Change::Locked, &bucket.name, it)).collect();
        let marks: Vec<_> = staying.iter().map(|it| leftovers::mark(site, bucket, it)).collect();
        sites.write_list(site, lines).await?;
        sites.put_in_batches(marks).await
    }

    /// Copies a version, and returns its line. `None` if a replica has replaced it meanwhile.
    pub(super) async fn copy(&self, info: &VersionInfo) -> Result<Option<Line>> {
        let (engine, bucket) = (&self.sites.engine, BucketRef::from(self.bucket));
        let line = |change| Line::of(change, &self.bucket.name, info);
        if info.is_delete_marker {
            return Ok(Some(line(Change::DeleteMarker)));
        }
        let key =
            ObjectKey::parse(format!("objects/{bucket}/{}", info.key.as_str())).or_else(|_| {
                ObjectKey::parse(format!("objects/{bucket}/{}", digest_of(info.key.as_bytes())))
            });
        let (key, root) = (key.expect("a digest is short"), self.sites.root());
        // Also for a key bucket, which is found and discarded through this one.
        let mut to = self.sites.kept_bucket(self.site, root).await?;
        let needs_key_bucket =
            self.bucket.owner != root && matches!(info.encryption, Some(EncryptionInfo::Named(_)));
        if needs_key_bucket {
            to = self.sites.kept_bucket(self.site, self.bucket.owner).await?;
        }
        let copied = self.copy_to(info, &to, key.clone()).await;
        jobs::progress();
        if engine.find_replica(&bucket, &info.key, &VersionIdentity::of(info))?.is_none() {
            return Ok(None);
        }
        match copied {
            Ok((id, content)) => Ok(Some(Line {
                kept_as: Some(key),
                kept_in: needs_key_bucket.then(|| to.name().clone()),
                kept_version_id: id.map(|id| id.to_string()),
                content: Some(content),
                ..line(Change::Version)
            })),
            Err(error) => Ok(Some(Line {
                reason: Some(self.excuse(info, &to, error).await?),
                content: Some(Content::of(info)),
                ..line(Change::Unreadable)
            })),
        }
    }

    /// Why a version whose copy has failed can never be read here. Fails if a later attempt may succeed.
    async fn excuse(&self, info: &VersionInfo, to: &BucketRef, error: SiteError) -> Result<String> {
        let (engine, bucket) = (&self.sites.engine, BucketRef::from(self.bucket));
        let advice = match &error {
            SiteError::Object(error) if is_key_missing(error) => return Ok(error.to_string()),
            SiteError::Object(error) if error.kind() == ErrorKind::Full => "Add a drive",
            _ => {
                // The error of a copy may be that of its destination.
                let reader = content::reader(engine, &bucket)?;
                if let Some(damage) = content::damage(engine, &reader, info).await {
                    return Ok(damage.to_string());
                }
                "It keeps trying: see `coffer status` for drives and tiers that are unavailable"
            }
        };
        Err(SiteError::Rejected(format!(
            "this site cannot follow the primary, because only it has {bucket}/{}, which cannot \
             be copied to {to}: {error}. {advice}",
            info.key.as_str()
        )))
    }

    /// Returns the id of the copy, and the content of the original.
    async fn copy_to(
        &self,
        info: &VersionInfo,
        to: &BucketRef,
        key: ObjectKey,
    ) -> Result<(Option<VersionId>, Content)> {
        let (engine, from) = (&self.sites.engine, BucketRef::from(self.bucket));
        let original = content::head(engine, &from, &info.key, Some(info.version)).await?;
        let original = Content::of(&original);
        // Other copies stay under their key, so that disabling or deleting it covers them.
        if matches!(info.encryption, Some(EncryptionInfo::Managed) | None) {
            return Ok((super::copy(engine, &from, info, to, key).await?, original));
        }
        let mut identity = VersionIdentity::of(info);
        if identity.id == VersionId::Null {
            // It must not replace the copy of an earlier null version.
            identity.id = VersionId::Seq(VersionSeq(info.modified.as_millis()));
        }
        if engine.find_replica(to, &key, &identity)?.is_none() {
            let reader = content::reader(engine, &from)?;
            let sealed = if info.encryption == Some(EncryptionInfo::Customer) {
                Some(reader.describe_sealed(info).await?)
            } else {
                None
            };
            let pieces = content::bytes(&reader, info).await?.map_err(BodyError::from).boxed();
            let mut copy = original.clone();
            copy.attributes = Attributes { tags: copy.attributes.tags, ..Attributes::default() };
            let placement = Placement { previous: None, is_latest: true };
            let put = copy.put(to.clone(), key.clone());
            let import = engine.add_replica(put, identity.clone(), placement);
            copy.store(import, sealed.as_ref(), pieces).await?;
        }
        Ok((engine.find_replica(to, &key, &identity)?.map(|it| it.version), original))
    }
}

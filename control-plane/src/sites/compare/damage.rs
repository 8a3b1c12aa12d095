//! Versions that a site knows to be unreadable. Their metadata is equal, so no walk finds them.
//!
//! A standby takes no version that it has, so a repair deletes its copy and sends it again. Each site
//! reads its copy just before: the primary's must be intact, and the standby's damaged beyond doubt.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::engine::UnreadableError;
use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_storage_engine::{DamagedVersion, ErrorKind, jobs};
use serde::{Deserialize, Serialize};

use super::repair::Aside;
use super::run::Count;
use super::versions::{Held, PAGE};
use super::walk::Difference;
use super::{Both, Bucket, Name, Side, Step, short_digest, unless_deleted};
use crate::sites::keep::content;
use crate::sites::{Extras, Result, Site, SiteError, Sites};

/// How long a site may take to count what is unreadable.
const COUNT_TIMEOUT: Duration = Duration::from_mins(1);
const POLL: Duration = Duration::from_millis(200);

/// A page of the unreadable versions of all buckets.
#[derive(Serialize, Deserialize)]
pub(super) struct Unreadable {
    versions: Vec<(Bucket, Name)>,
    next: Option<Vec<u8>>,
}

impl Sites {
    /// `None` while this site is counting.
    pub(super) async fn unreadable_page(&self, cursor: Vec<u8>) -> Result<Option<Unreadable>> {
        let page = match self.engine.list_unreadable(cursor).await {
            Ok(page) => page,
            Err(UnreadableError::Counting) => return Ok(None),
            Err(UnreadableError::Cursor) => return Err(SiteError::Malformed),
            Err(UnreadableError::Metadata(error)) => return Err(error.into()),
        };
        let mut versions = Vec::new();
        for version in page.versions {
            versions.extend(unless_deleted(self.shared_name(version.name).await)?);
        }
        Ok(Some(Unreadable { versions, next: page.next }))
    }

    /// `None` if the version was deleted or replaced meanwhile.
    async fn shared_name(&self, damaged: DamagedVersion) -> Result<Option<(Bucket, Name)>> {
        let DamagedVersion { bucket, key, version, seq } = damaged;
        let Some(name) = bucket else { return Ok(None) };
        let bucket = self.engine.bucket(&name)?;
        let at = BucketRef::from(&bucket);
        let info = match content::head(&self.engine, &at, &key, Some(version)).await {
            Ok(info) if version != VersionId::Null || info.position == seq => info,
            Ok(_) | Err(ObjectError::IsDeleteMarker { .. }) => return Ok(None),
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        let bucket = Bucket { name, token: self.note(&bucket)?.token };
        Ok(Some((bucket, Name { key, version: VersionIdentity::of(&info) })))
    }

    /// Reads all of a version.
    async fn is_intact(&self, bucket: &Bucket, name: &Name) -> Result<bool> {
        let at = BucketRef::from(&self.compared_bucket(bucket)?);
        let found = self.engine.find_replica(&at, &name.key, &name.version)?;
        let Some(info) = found else { return Ok(false) };
        let reader = content::reader(&self.engine, &at)?;
        Ok(content::read_all(&reader, &info).await.is_ok())
    }

    /// Deletes those of these versions that prove to be damaged, unless they are locked.
    pub(super) async fn delete_damaged(
        &self,
        site: &Site,
        bucket: &BucketInfo,
        versions: &[VersionInfo],
    ) -> Result<()> {
        let reader = content::reader(&self.engine, &BucketRef::from(bucket))?;
        for info in versions {
            if content::damage(&self.engine, &reader, info).await.is_some() {
                self.check_unchanged(site)?;
                self.remove_version(bucket, info, false).await?;
            }
        }
        Ok(())
    }
}

impl Both<'_> {
    /// The versions that both sites have, and that at least one cannot read. A walk finds the others.
    pub(super) async fn count_unreadable(self) -> Result<BTreeMap<Bucket, Count>> {
        let (mut counts, mut seen) = (BTreeMap::<Bucket, Count>::new(), BTreeSet::new());
        for side in [Side::Here, Side::There] {
            let mut next = Some(Vec::new());
            while let Some(cursor) = next {
                let page = self.unreadable(side, cursor).await?;
                for (bucket, name, _) in self.also_at(side.other(), page.versions).await? {
                    if seen.insert(short_digest(&(&bucket, &name))) {
                        counts.entry(bucket).or_default().add(&name.key);
                    }
                }
                next = page.next;
            }
        }
        Ok(counts)
    }

    /// Replaces the standby's damaged copies, and returns how many of each bucket are on their way.
    pub(super) async fn replace_damaged(self) -> Result<BTreeMap<Bucket, u64>> {
        let (mut counts, mut next) = (BTreeMap::<Bucket, u64>::new(), Some(Vec::new()));
        while let Some(cursor) = next {
            let page = self.unreadable(Side::There, cursor).await?;
            for (bucket, name, here) in self.also_at(Side::Here, page.versions).await? {
                if unless_deleted(self.replace(&bucket, name, here).await)? {
                    *counts.entry(bucket).or_default() += 1;
                }
                jobs::progress();
            }
            next = page.next;
        }
        Ok(counts)
    }

    /// One version at a time, so that the standby lacks it only briefly.
    async fn replace(self, bucket: &Bucket, name: Name, here: Held) -> Result<bool> {
        if !self.sites.is_intact(bucket, &name).await? {
            return Ok(false);
        }
        let mut versions = vec![name.clone()];
        loop {
            let step = Step::DeleteDamaged { bucket: bucket.clone(), versions: versions.clone() };
            match self.ask::<Aside>(Side::There, step).await? {
                Aside::Busy => {}
                Aside::Begun => versions.clear(),
                Aside::Done => break,
            }
        }
        let there = self.find(Side::There, bucket, vec![name.clone()]).await?[0];
        if there.entry().is_some() {
            return Ok(false);
        }
        let missing = [Difference { name, here, there }];
        self.sites.send_again(bucket, &missing, Extras::Keep).await?;
        Ok(true)
    }

    /// Those of these versions that a site has.
    async fn also_at(
        self,
        side: Side,
        versions: Vec<(Bucket, Name)>,
    ) -> Result<Vec<(Bucket, Name, Held)>> {
        let (mut by_bucket, mut all) = (BTreeMap::<Bucket, Vec<Name>>::new(), Vec::new());
        for (bucket, name) in versions {
            by_bucket.entry(bucket).or_default().push(name);
        }
        for (bucket, names) in by_bucket {
            for names in names.chunks(PAGE) {
                let found = self.find(side, &bucket, names.to_vec()).await?;
                for (name, held) in names.iter().zip(found) {
                    if held.entry().is_some() {
                        all.push((bucket.clone(), name.clone(), held));
                    }
                }
            }
        }
        Ok(all)
    }

    /// Fails if the site does not finish counting, since its damage is then unknown.
    async fn unreadable(self, side: Side, cursor: Vec<u8>) -> Result<Unreadable> {
        let world = &self.sites.changes.world;
        let deadline = world.clock.monotonic() + COUNT_TIMEOUT;
        while world.clock.monotonic() < deadline {
            jobs::progress();
            let step = Step::Unreadable { cursor: cursor.clone() };
            if let Some(page) = self.ask::<Option<Unreadable>>(side, step).await? {
                return Ok(page);
            }
            world.runtime.sleep(POLL).await;
        }
        let site = if side == Side::Here { "this site" } else { "the other site" };
        Err(SiteError::Rejected(format!("at {site}, {}", UnreadableError::Counting)))
    }
}

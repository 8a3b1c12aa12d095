//! Leftovers: locked versions that only this site has, or whose lock only it has. They stay in their
//! buckets, each with a document. While that exists, following neither overrides the lock nor removes
//! the encryption key.

use std::collections::BTreeSet;

use coffer_access::record::site::SITE_KEPT;
use coffer_access::{Access, documents};
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::keys::{EncryptionInfo, KEY_DOCUMENTS};
use coffer_storage_engine::object::{ObjectError, VersionInfo};
use coffer_types::{BucketName, ObjectKey};
use serde::{Deserialize, Serialize};

use crate::sites::{Result, Site, SiteError, Sites, protocol};

/// The JSON of such a document.
#[derive(Serialize, Deserialize)]
struct Leftover {
    /// When it was listed.
    epoch: u64,
    bucket: BucketName,
    key: ObjectKey,
    version: VersionIdentity,
}

/// The write that makes a version a leftover.
pub(super) fn mark(site: &Site, bucket: &BucketInfo, info: &VersionInfo) -> PutDocument {
    let (key, version) = (info.key.clone(), VersionIdentity::of(info));
    let leftover = Leftover { epoch: site.epoch, bucket: bucket.name.clone(), key, version };
    let name = Access::leftover_name(bucket.id, info);
    documents::write(SITE_KEPT, name, protocol::encode(&leftover).into())
}

impl Sites {
    /// Whether a version is a leftover.
    pub(in crate::sites) fn is_leftover(
        &self,
        bucket: &BucketInfo,
        info: &VersionInfo,
    ) -> Result<bool> {
        Ok(self.engine.document(SITE_KEPT, &Access::leftover_name(bucket.id, info))?.is_some())
    }

    pub(in crate::sites) fn has_leftovers(&self, bucket: &BucketName) -> Result<bool> {
        Ok(self.leftovers()?.iter().any(|(_, it)| it.bucket == *bucket))
    }

    /// The names of the documents of the named keys that leftovers are encrypted with, and of the
    /// keys that wait to be put back, which kept copies may need.
    pub(in crate::sites) fn keys_of_leftovers(&self) -> Result<BTreeSet<String>> {
        let mut saved = self.saved_settings()?;
        saved.retain(|it| it.section == KEY_DOCUMENTS.name());
        let mut names: BTreeSet<_> = saved.into_iter().map(|it| it.name).collect();
        for (_, Leftover { bucket, key, version, .. }) in self.leftovers()? {
            if let Some((bucket, info)) = self.find_version(&bucket, &key, &version)?
                && let Some(EncryptionInfo::Named(name)) = info.encryption
            {
                names.insert(format!("{}/{name}", bucket.owner));
            }
        }
        Ok(names)
    }

    /// Deletes exactly this version, and returns `false` if a lock holds it. `is_authorized` says that
    /// the primary has deleted it, so that the locks which both sites had do not count.
    pub(in crate::sites) async fn remove_version(
        &self,
        bucket: &BucketInfo,
        info: &VersionInfo,
        is_authorized: bool,
    ) -> Result<bool> {
        let (at, is_leftover) = (BucketRef::from(bucket), self.is_leftover(bucket, info)?);
        let mut result = super::delete_exactly(&self.engine, &at, info).await;
        if matches!(result, Err(ObjectError::Locked(_))) && is_authorized && !is_leftover {
            result = self.engine.delete_overriding_locks(&at, info).await;
        }
        match result {
            Err(ObjectError::Locked(_)) => return Ok(false),
            other => other?,
        }
        if is_leftover {
            let name = Access::leftover_name(bucket.id, info);
            self.put_in_batches(vec![documents::remove(SITE_KEPT, name)]).await?;
        }
        Ok(true)
    }

    /// Ends the protection of leftovers that the primary now has, with their locks.
    pub(in crate::sites) async fn release(
        &self,
        versions: Vec<(BucketName, ObjectKey, VersionIdentity)>,
    ) -> Result<()> {
        let mut puts = Vec::new();
        for (bucket, key, version) in versions {
            if let Some((bucket, info)) = self.find_version(&bucket, &key, &version)?
                && self.is_leftover(&bucket, &info)?
            {
                puts.push(documents::remove(SITE_KEPT, Access::leftover_name(bucket.id, &info)));
            }
        }
        self.put_in_batches(puts).await
    }

    /// The other site may have received those of earlier epochs since. A rejoin finds the rest again.
    pub(super) async fn forget_earlier_leftovers(&self, site: &Site) -> Result<()> {
        let mut earlier = self.leftovers()?;
        earlier.retain(|(_, it)| it.epoch != site.epoch && !site.kept.contains(&it.bucket));
        let puts = earlier.into_iter().map(|(name, _)| documents::remove(SITE_KEPT, name));
        let puts = puts.collect();
        self.put_in_batches(puts).await
    }

    /// A version and its bucket, if both exist.
    pub(in crate::sites) fn find_version(
        &self,
        bucket: &BucketName,
        key: &ObjectKey,
        version: &VersionIdentity,
    ) -> Result<Option<(BucketInfo, VersionInfo)>> {
        let bucket = match self.engine.bucket(bucket) {
            Err(BucketError::NotFound(_)) => return Ok(None),
            other => other?,
        };
        let found = self.engine.find_replica(&BucketRef::from(&bucket), key, version)?;
        Ok(found.map(|info| (bucket, info)))
    }

    /// With the names of their documents.
    fn leftovers(&self) -> Result<Vec<(String, Leftover)>> {
        let mut all = Vec::new();
        for document in self.engine.documents(SITE_KEPT)? {
            if document.name.starts_with(Access::LEFTOVERS) {
                let leftover = serde_json::from_slice(&document.bytes);
                all.push((document.name, leftover.or(Err(SiteError::Malformed))?));
            }
        }
        Ok(all)
    }
}

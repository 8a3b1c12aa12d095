//! What the site with a kept bucket does for the primary.

use coffer_access::documents;
use coffer_access::record::site::SITE_KEPT;
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::feed::SealedVersion;
use coffer_storage_engine::keys::EncryptionInfo;
use coffer_storage_engine::object::get::ByteRange;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_types::{BucketName, ObjectKey};
use futures::TryStreamExt;
use serde::{Deserialize, Serialize};

use crate::sites::keep::content::{self, Content};
use crate::sites::keep::line::Line;
use crate::sites::keep::{self, LISTS};
use crate::sites::protocol::to_text;
use crate::sites::{Result, Site, SiteError, Sites};

/// The most bytes of an object in one answer. A reply may have 16 MiB.
pub(super) const PIECE: usize = 4 << 20;

/// The copy of a version.
#[derive(Serialize, Deserialize)]
pub(super) struct Opened {
    pub(super) version: VersionId,
    /// That of the original, as far as it is known.
    pub(super) content: Content,
    pub(super) sealed: Option<SealedVersion>,
    /// Its first piece, in base64.
    pub(super) piece: String,
}

/// The copy that a line describes. Earlier lines have no id, and a copy may have another entity tag.
fn copy_of<'a>(line: &Line, copies: &'a [VersionInfo]) -> Option<&'a VersionInfo> {
    if let Some(id) = &line.kept_version_id {
        return copies.iter().find(|it| it.version.to_string() == *id);
    }
    let fitting: Vec<_> =
        copies.iter().filter(|it| !it.is_delete_marker && Some(it.size) == line.size).collect();
    let same_bytes = || fitting.iter().filter(|it| Some(&it.etag) == line.etag.as_ref());
    let found = same_bytes().find(|it| Some(it.modified) == line.modified);
    let only = fitting.first().filter(|_| fitting.len() == 1);
    found.or_else(|| same_bytes().next()).or(only).copied()
}

impl Sites {
    /// The kept buckets whose lists this site vouches for. A user who has planted lists in a bucket
    /// with such a name would write to all accounts, and no primary creates a kept bucket.
    pub(super) fn own_kept(&self, site: Option<&Site>) -> Result<Vec<BucketName>> {
        let mut names: Vec<_> = self.kept_buckets()?.into_iter().map(|it| it.name).collect();
        names.retain(|name| self.kept(site, name).is_ok());
        Ok(names)
    }

    /// One of those.
    pub(super) fn kept(&self, site: Option<&Site>, name: &BucketName) -> Result<BucketRef> {
        let info = self.engine.bucket(name)?;
        let is_vouched_for = self.is_vouched_for(&info)?;
        let is_own = match site {
            None => is_vouched_for,
            Some(site) if site.role.leads() => {
                is_vouched_for || (info.created <= site.since && self.is_chosen_name(site, name))
            }
            // The others are copies of the primary's.
            Some(site) => site.kept.contains(name) && self.is_chosen_name(site, name),
        };
        if is_own && info.owner == self.root() {
            return Ok(BucketRef::from(&info));
        }
        Err(SiteError::Rejected(format!("{name} is not a kept bucket")))
    }

    /// The same, or its key bucket with the name `kept_in`.
    pub(super) fn kept_or_key_bucket(
        &self,
        site: Option<&Site>,
        kept: &BucketName,
        kept_in: Option<&BucketName>,
    ) -> Result<BucketRef> {
        let bucket = self.kept(site, kept)?;
        let Some(name) = kept_in else { return Ok(bucket) };
        let info = self.engine.bucket(name)?;
        // Its account may have deleted it, and another may have taken the name.
        if *name != keep::key_bucket_name(kept, info.owner) {
            return Err(SiteError::Rejected(format!("{name} belongs to another account")));
        }
        Ok(BucketRef::from(&info))
    }

    /// Fails if this site has another role than it had, or has been paired since.
    pub(super) fn check_role(&self, site: Option<&Site>) -> Result<()> {
        match site {
            Some(site) => self.check_unchanged(site),
            None if self.site()?.is_none() => Ok(()),
            None => Err(SiteError::Rejected("this site has been paired meanwhile".to_owned())),
        }
    }

    /// The keys of its lists, oldest first.
    pub(super) async fn lists(&self, bucket: BucketRef) -> Result<Vec<ObjectKey>> {
        let (prefix, delimiter, mut all) = (LISTS.to_owned(), String::new(), Vec::new());
        let mut list = ListVersions { bucket, prefix, delimiter, after: None, limit: 1_000 };
        loop {
            let page = self.engine.list_versions(list.clone()).await?;
            for entry in page.entries {
                if let ListEntry::Item(info) = entry
                    && info.is_latest
                    && !info.is_delete_marker
                {
                    all.push((info.modified, info.position.0, info.key));
                }
            }
            list.after = page.next;
            if list.after.is_none() {
                all.sort();
                return Ok(all.into_iter().map(|(_, _, key)| key).collect());
            }
        }
    }

    /// Up to [`PIECE`] bytes in base64, as ciphertext if only a customer has the key. A key without an
    /// object has none.
    pub(super) async fn read_piece(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: Option<VersionId>,
        offset: u64,
    ) -> Result<String> {
        let info = match content::head(&self.engine, bucket, key, version).await {
            Err(ObjectError::NoSuchKey { .. }) => return Ok(String::new()),
            other => other?,
        };
        let (reader, mut bytes) = (content::reader(&self.engine, bucket)?, Vec::new());
        let mut stream = if info.encryption == Some(EncryptionInfo::Customer) {
            reader.read_sealed(&info, offset).await?
        } else if offset < info.size {
            let range = ByteRange::Between(offset, offset + PIECE as u64 - 1);
            reader.read(&info, Some(range)).await?.body
        } else {
            return Ok(String::new());
        };
        while bytes.len() < PIECE {
            let Some(piece) = stream.try_next().await? else { break };
            bytes.extend_from_slice(&piece);
        }
        bytes.truncate(PIECE);
        Ok(to_text(&bytes))
    }

    pub(super) async fn open_copy(&self, bucket: &BucketRef, line: &Line) -> Result<Opened> {
        let key = line.kept_as.as_ref().ok_or(SiteError::Malformed)?;
        let copies: Vec<_> =
            self.engine.history(bucket, key)?.into_iter().map(|it| it.info).collect();
        let version = copy_of(line, &copies).map(|it| it.version).ok_or_else(|| {
            SiteError::Rejected(format!("no version of {} is known to be its copy", key.as_str()))
        })?;
        let info = content::head(&self.engine, bucket, key, Some(version)).await?;
        let mut content = line.content.clone().unwrap_or_else(|| Content::of(&info));
        // An earlier line does not have the lock, but then the original is still here.
        if line.content.is_none()
            && let Some(identity) = line.identity()
            && let Some((_, original)) = self.find_version(&line.bucket, &line.key, &identity)?
        {
            content.attributes = original.attributes.map(|it| *it).unwrap_or_default();
        }
        let sealed = if info.encryption == Some(EncryptionInfo::Customer) {
            Some(content::reader(&self.engine, bucket)?.describe_sealed(&info).await?)
        } else {
            None
        };
        let piece = self.read_piece(bucket, key, Some(version), 0).await?;
        Ok(Opened { version, content, sealed, piece })
    }

    /// A page of the saved settings or the receipts: the name of each document, and its bytes in base64.
    pub(super) fn documents_after(
        &self,
        prefix: &str,
        after: &str,
    ) -> Result<Vec<(String, String)>> {
        let (mut page, mut bytes) = (self.engine.documents(SITE_KEPT)?, 0);
        page.retain(|it| {
            let is_wanted =
                it.name.starts_with(prefix) && it.name.as_str() > after && bytes < PIECE;
            bytes += if is_wanted { it.bytes.len() + it.name.len() } else { 0 };
            is_wanted
        });
        Ok(page.into_iter().map(|it| (it.name, to_text(&it.bytes))).collect())
    }

    /// Deletes a kept bucket with its key buckets and its saved settings, and the spared buckets that no
    /// lock holds any more.
    pub(super) async fn discard(&self, site: Option<&Site>, kept: &BucketName) -> Result<()> {
        let _changes = self.changes.lock().await;
        self.check_role(site)?;
        // A copy of the primary's bucket goes when the standby follows.
        if self.kept(site, kept).is_ok() {
            for info in self.key_buckets(kept)? {
                self.remove_bucket(&info, false).await?;
            }
            let info = self.engine.bucket(kept)?;
            if self.remove_bucket(&info, false).await? {
                let names = [keep::voucher(&info), keep::followed(kept)];
                self.put_in_batches(names.map(|it| documents::remove(SITE_KEPT, it)).into())
                    .await?;
            }
        }
        self.forget_settings(&[]).await?;
        // The encryption keys that stayed for the copies go with the next settings.
        self.applied().clear();
        let Some(site) = site else { return Ok(()) };
        for name in &site.kept {
            let is_gone = match self.engine.bucket(name) {
                Err(BucketError::NotFound(_)) => true,
                Ok(info) if !self.is_kept_name(site, name) && self.is_closed(&info) => {
                    self.remove_bucket(&info, false).await?
                }
                other => other.map(|_| false)?,
            };
            // A comparison may create the bucket of this epoch again at any time.
            if is_gone && *name != keep::bucket_name(site, site.epoch) {
                self.set_kept(name, false).await?;
            }
        }
        Ok(())
    }
}

//! What one site answers about its versions. Each answer has a bounded size, also for one key.

use std::collections::BTreeSet;

use coffer_access::REPOSITORY_MARKER;
use coffer_access::acl::Grantee;
use coffer_storage_engine::attributes::{Attributes, Retention};
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::keys::EncryptionInfo;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::{VersionId, VersionInfo};
use coffer_types::{ObjectKey, VersionSeq};
use serde::{Deserialize, Serialize};

use super::{Bucket, Cursor, Name, short_digest};
use crate::sites::{Result, SiteError, Sites};

/// The versions of a page. With the longest keys, all escaped, that is 7 MB, and a reply may have 16.
pub(super) const PAGE: usize = 1_000;
/// The most pages of one request for digests.
pub(super) const PAGES_MAX: usize = 16;
/// A listing that continues after this id begins with the newest version of the key.
const ABOVE_ALL: VersionId = VersionId::Seq(VersionSeq(u64::MAX));

/// The locks of a version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Locks {
    pub(super) hold: bool,
    pub(super) retention: Option<Retention>,
}

/// A version at one site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    /// Of all that must be equal at both sites.
    pub(super) digest: u128,
    /// Orders the versions of a key. Each site has its own positions.
    pub(super) position: u64,
    pub(super) locks: Locks,
}

/// What a site has of a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Held {
    No,
    /// It is a repository's marker, and the site has the same bytes in another version. A promotion
    /// and a rehearsal write the marker again.
    Rewritten,
    Yes(Entry),
}

impl Held {
    pub(super) fn entry(self) -> Option<Entry> {
        if let Self::Yes(entry) = self { Some(entry) } else { None }
    }
}

/// The digest covers the order of the versions too.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PageDigest {
    digest: u128,
    pub(super) versions: u64,
    pub(super) next: Option<Cursor>,
}

/// Keys ascending, and the versions of a key newest first.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Page {
    pub(super) entries: Vec<(Name, Entry)>,
    pub(super) next: Option<Cursor>,
}

impl Sites {
    pub(super) async fn page_digests(
        &self,
        bucket: &Bucket,
        mut after: Option<Cursor>,
        pages: usize,
    ) -> Result<Vec<PageDigest>> {
        let mut digests = Vec::new();
        loop {
            let Page { entries, next } = self.list_page(bucket, after.as_ref()).await?;
            let bytes: Vec<u8> = entries.iter().flat_map(|it| it.1.digest.to_le_bytes()).collect();
            let digest = short_digest(blake3::hash(&bytes).as_bytes());
            after.clone_from(&next);
            digests.push(PageDigest { digest, versions: entries.len() as u64, next });
            if after.is_none() || digests.len() >= pages.min(PAGES_MAX) {
                return Ok(digests);
            }
        }
    }

    pub(super) async fn list_page(&self, bucket: &Bucket, after: Option<&Cursor>) -> Result<Page> {
        let info = self.compared_bucket(bucket)?;
        let page = loop {
            if after.is_some() {
                self.yield_thread().await;
            }
            let start = self.start_of_page(&info, after)?;
            let list = ListVersions {
                bucket: BucketRef::from(&info),
                prefix: String::new(),
                delimiter: String::new(),
                after: start.clone(),
                limit: PAGE,
            };
            let page = self.engine.list_versions(list).await?;
            if self.start_of_page(&info, after)? == start {
                break page;
            }
        };
        let mut entries = Vec::with_capacity(page.entries.len());
        for listed in page.entries {
            if let ListEntry::Item(version) = listed {
                let (entry, identity) =
                    (self.entry_of(&info, &version), VersionIdentity::of(&version));
                entries.push((Name { key: version.key, version: identity }, entry));
            }
        }
        let Some((key, id)) = page.next else { return Ok(Page { entries, next: None }) };
        let version = id.and(entries.last()).map(|(name, _)| name.version.clone());
        let key = ObjectKey::parse(key).or(Err(SiteError::Malformed))?;
        Ok(Page { entries, next: Some(Cursor { key, version }) })
    }

    /// The id of a replica says nothing about its place. If the version is gone, its key is therefore
    /// listed again, which repeats versions and misses none.
    fn start_of_page(
        &self,
        bucket: &BucketInfo,
        after: Option<&Cursor>,
    ) -> Result<Option<(String, Option<VersionId>)>> {
        let Some(Cursor { key, version }) = after else { return Ok(None) };
        let found = version.as_ref().map(|it| self.engine.find_replica(&bucket.into(), key, it));
        let id = found.transpose()?.map(|found| found.map_or(ABOVE_ALL, |it| it.version));
        Ok(Some((key.as_str().to_owned(), id)))
    }

    pub(super) fn find_versions(&self, bucket: &Bucket, names: &[Name]) -> Result<Vec<Held>> {
        let info = self.compared_bucket(bucket)?;
        // Oldest first: a replica that arrives meanwhile raises the newer versions, so their order holds.
        let all = names.iter().rev().map(|name| self.held_version(&info, name));
        let mut all = all.collect::<Result<Vec<_>>>()?;
        all.reverse();
        Ok(all)
    }

    /// Those of these versions that exist.
    pub(super) fn versions_named(
        &self,
        bucket: &BucketInfo,
        names: &[Name],
    ) -> Result<Vec<VersionInfo>> {
        let mut all = Vec::new();
        for Name { key, version } in names {
            all.extend(self.engine.find_replica(&bucket.into(), key, version)?);
        }
        Ok(all)
    }

    fn held_version(&self, info: &BucketInfo, Name { key, version }: &Name) -> Result<Held> {
        let bucket = BucketRef::from(info);
        if let Some(found) = self.engine.find_replica(&bucket, key, version)? {
            return Ok(Held::Yes(self.entry_of(info, &found)));
        }
        if !key.as_str().ends_with(REPOSITORY_MARKER) {
            return Ok(Held::No);
        }
        let newest = self.engine.history(&bucket, key)?.into_iter().next().map(|it| it.info);
        let is_rewritten = newest.is_some_and(|it| !it.is_delete_marker && it.etag == version.etag);
        Ok(if is_rewritten { Held::Rewritten } else { Held::No })
    }

    /// Leaves out what replication does not keep: who placed a hold and when, the layout of the parts,
    /// and which version of a key encrypts the bytes.
    pub(super) fn entry_of(&self, bucket: &BucketInfo, info: &VersionInfo) -> Entry {
        let attributes = info.attributes.as_deref();
        let locks = Locks {
            hold: attributes.and_then(|it| it.legal_hold.as_ref()).is_some_and(|it| it.is_on),
            retention: attributes.and_then(|it| it.retention),
        };
        let encryption = match &info.encryption {
            // A site that encrypts by default also encrypts the replicas of plain versions.
            None | Some(EncryptionInfo::Managed) => "",
            Some(EncryptionInfo::Named(_)) => "named",
            Some(EncryptionInfo::Customer) => "customer",
        };
        let tags = attributes.map(|it| &it.tags).filter(|tags| !tags.is_empty());
        let acl = attributes.and_then(|it| self.acl_digest(bucket, it));
        let content = (!info.is_delete_marker).then_some((
            (info.size, &info.etag, &info.headers, &info.user_metadata),
            (info.class, encryption, tags, locks, acl),
        ));
        let digest = short_digest(&(info.key.as_str(), &info.version, info.modified, content));
        Entry { digest, position: info.position.0, locks }
    }

    /// `None` if only the bucket's owner has access. A replica's list lacks the grants that have no effect.
    fn acl_digest(&self, bucket: &BucketInfo, attributes: &Attributes) -> Option<u128> {
        attributes.access.as_ref()?;
        let access = &self.store.access;
        let acl = access.acl_of_version(&bucket.into(), attributes);
        let effective = acl.grants.iter().filter(|grant| match grant.grantee {
            Grantee::Account(id) => id != acl.owner && access.account(id).is_some(),
            _ => true,
        });
        let grants: BTreeSet<u128> = effective.map(short_digest).collect();
        (acl.owner != bucket.owner || !grants.is_empty())
            .then(|| short_digest(&(acl.owner, &grants)))
    }
}

//! Recognizes replicas in a store that chooses its own version ids, so that none is sent twice.

use std::collections::BTreeSet;

use coffer_s3_gateway::foreign::ObjectHeaders;
use coffer_storage_engine::feed::{KeyState, ReplicaRecord, TrackedVersion, VersionIdentity};
use coffer_storage_engine::object::{StoredHeader, VersionId, VersionInfo};
use hyper::HeaderMap;

use super::error::{ReplicationError, Result};
use super::remote::Remote;
use crate::source::listing::Listed;
use crate::source::{Address, MARK, Portion, header};

/// The id of a version that the store does not keep. MinIO adds no marker where nothing is visible.
pub(super) const NO_COPY: &str = "none";

/// The user metadata that names a replica's version.
pub(super) fn mark(version: &VersionIdentity) -> StoredHeader {
    let value =
        format!("{}.{}.{:.8}", version.id, version.modified.as_millis(), version.etag.as_str());
    StoredHeader { name: MARK.to_owned(), value }
}

/// Whether the [`mark`] in these headers names a null version.
pub(super) fn marks_null_version(headers: &HeaderMap) -> bool {
    marked(headers).starts_with(&format!("{}.", VersionId::Null))
}

/// Some stores ignore the request to encrypt.
pub(super) fn check_encryption(info: &VersionInfo, response: &HeaderMap) -> Result<()> {
    let is_lost =
        info.encryption.is_some() && !response.contains_key("x-amz-server-side-encryption");
    if is_lost { Err(ReplicationError::Unencrypted) } else { Ok(()) }
}

/// The versions of a key at the destination. Ask for local versions oldest first.
pub(super) struct History<'a> {
    remote: &'a Remote<'a>,
    key: &'a str,
    /// Oldest first, with their headers once those were read.
    versions: Vec<(Listed, Option<HeaderMap>)>,
    /// The ids that records name.
    recorded: BTreeSet<String>,
    /// The index after the last match.
    next: usize,
    has_gap: bool,
    /// Whether only the current version is known.
    is_unlisted: bool,
}

fn id_of(listed: &Listed) -> &str {
    listed.version.as_deref().unwrap_or("null")
}

impl<'a> History<'a> {
    pub(super) async fn read(
        remote: &'a Remote<'a>,
        key: &'a str,
        state: &KeyState,
    ) -> Result<Self> {
        // Of all keys with this prefix, the key itself comes first.
        let first =
            remote.bucket.list(remote.traits().is_versioned, false).below(key).next().await?;
        let mut versions =
            first.filter(|it| it.key == key.as_bytes()).map(|it| it.versions).unwrap_or_default();
        // MinIO lists nothing below the name of another object.
        let unlisted = if versions.is_empty() && key.contains('/') {
            remote.current(key).await?
        } else {
            None
        };
        let is_unlisted = unlisted.is_some();
        versions.extend(unlisted);
        let records = state.versions.iter().flat_map(|it| &it.record).chain(&state.removed);
        let recorded =
            records.filter_map(|record| record.remote.clone()).filter(|id| id != "null").collect();
        Ok(Self {
            remote,
            key,
            versions: versions.into_iter().map(|listed| (listed, None)).collect(),
            recorded,
            next: 0,
            has_gap: false,
            is_unlisted,
        })
    }

    /// The id of a version's replica.
    pub(super) async fn find(&mut self, version: &TrackedVersion) -> Result<Option<String>> {
        let info = &version.info;
        // MinIO keeps one version of a folder, and its listing may lack older versions.
        let is_folder = self.remote.traits().is_minio && self.key.ends_with('/');
        if !info.is_latest && (is_folder || (self.is_unlisted && version.remote().is_some())) {
            return Ok(Some(version.remote().filter(|_| !is_folder).unwrap_or(NO_COPY).to_owned()));
        }
        // An object without history is replicated only while its copy is the current one.
        let must_be_last = info.version == VersionId::Null && info.is_latest;
        let first = if must_be_last { self.versions.len().saturating_sub(1) } else { self.next };
        for index in first..self.versions.len() {
            if self.is_replica(index, version).await? {
                (self.next, self.has_gap) = (index + 1, false);
                return Ok(Some(id_of(&self.versions[index].0).to_owned()));
            }
        }
        let is_hidden =
            !self.has_gap && self.versions[..self.next].last().is_none_or(|it| it.0.is_marker);
        if info.is_delete_marker
            && is_hidden
            && (version.remote().is_some() || self.next < self.versions.len())
        {
            return Ok(Some(NO_COPY.to_owned()));
        }
        self.has_gap = true;
        Ok(None)
    }

    /// Whether the replica that was just found under this id has tags.
    pub(super) async fn has_tags(&mut self, id: &str) -> Result<bool> {
        let last = self.next.checked_sub(1).filter(|index| id_of(&self.versions[*index].0) == id);
        let Some(index) = last else { return Ok(false) };
        Ok(!matches!(header(self.headers(index).await?, "x-amz-tagging-count"), "" | "0"))
    }

    /// The id of the replica of a removed version, whose arrival was never confirmed.
    pub(super) async fn find_removed(&mut self, record: &ReplicaRecord) -> Result<Option<String>> {
        let is_marker = record.version.etag.as_str().is_empty();
        for index in (0..self.versions.len()).rev() {
            let listed = self.versions[index].0.clone();
            if listed.is_marker != is_marker || self.recorded.contains(id_of(&listed)) {
                continue;
            }
            if if is_marker {
                listed.is_latest
            } else {
                marked(self.headers(index).await?) == mark(&record.version).value
            } {
                return Ok(Some(id_of(&listed).to_owned()));
            }
        }
        Ok(None)
    }

    async fn is_replica(&mut self, index: usize, version: &TrackedVersion) -> Result<bool> {
        let (info, (listed, _)) = (&version.info, &self.versions[index]);
        if (listed.is_marker, listed.size) != (info.is_delete_marker, info.size) {
            return Ok(false);
        }
        if self.recorded.contains(id_of(listed)) {
            return Ok(version.remote() == Some(id_of(listed)));
        }
        let has_same_etag = listed.etag == info.etag.as_str();
        // It was imported from there.
        if has_same_etag
            && matches!(info.version, VersionId::Foreign(_))
            && listed.id() == info.version
        {
            return Ok(true);
        }
        // A marker has nothing but its place.
        if listed.is_marker {
            return Ok((index == self.next && !self.has_gap)
                || (listed.is_latest
                    && version.record.as_ref().is_some_and(|it| it.remote.is_none())));
        }
        let headers = self.headers(index).await?;
        if marked(headers) == mark(&VersionIdentity::of(info)).value {
            return check_encryption(info, headers).map(|()| true);
        }
        let is_alike = |there: ObjectHeaders| {
            there.user_metadata == info.user_metadata
                && info.headers.iter().all(|own| there.headers.contains(own))
        };
        Ok(has_same_etag
            && check_encryption(info, headers).is_ok()
            && ObjectHeaders::parse(headers).is_ok_and(is_alike))
    }

    async fn headers(&mut self, index: usize) -> Result<&HeaderMap> {
        let (listed, known) = &mut self.versions[index];
        let headers = match known.take() {
            Some(headers) => headers,
            None => {
                let address = Address { key: self.key, version: listed.version.as_deref() };
                self.remote.bucket.read(address, Portion::Headers).await?.headers().clone()
            }
        };
        Ok(known.insert(headers))
    }
}

pub(super) fn marked(headers: &HeaderMap) -> &str {
    header(headers, &format!("x-amz-meta-{MARK}"))
}

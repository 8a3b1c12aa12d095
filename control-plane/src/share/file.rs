//! Ends a link when its file is deleted, so that it never serves a later object with the same key.
//!
//! A link follows newer versions only while the key's history proves that nothing was deleted in
//! between. Without versioning, an overwrite looks the same as a deletion and a new upload, so it
//! ends the link too.

use coffer_access::model::share_state::SharedFile;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::{VersionId, VersionInfo};
use coffer_types::ObjectKey;
use sha2::{Digest, Sha256};

use super::download::get_request;
use super::{Scope, Visit, VisitError, stored};

/// The versions that are read at once. The first one usually decides.
const PAGE: usize = 16;

/// Leaves out the position, which differs between sites, and the entity tag, which can be encrypted.
pub(super) fn fingerprint(info: &VersionInfo) -> SharedFile {
    let identity = format!("{} {} {}", info.version, info.modified.as_millis(), info.size);
    SharedFile::Fingerprint(Sha256::digest(identity).into())
}

impl Visit {
    /// Fails if the link is for a file that is gone. Call it after reading the object, so that a
    /// replacement between the two steps is noticed.
    pub(super) async fn check_file(&self) -> Result<(), VisitError> {
        let Scope::File { key, version } = &self.share.scope else { return Ok(()) };
        let exists = match version {
            _ if self.share.file == SharedFile::Gone => return Err(VisitError::FileGone),
            Some(version) => self.has_version(key, *version).await?,
            None => self.has_unbroken_history(key).await?,
        };
        if exists {
            return Ok(());
        }
        // Otherwise, removing the delete marker would revive the link.
        if let Some(mut current) = self.shares.load(self.share.id())? {
            current.share.file = SharedFile::Gone;
            let write = stored::write(&current.share, current.revision);
            if let Err(error) = self.shares.engine.put_document(write).await {
                tracing::debug!(%error, "the end of a share link is recorded at its next use");
            }
        }
        Err(VisitError::FileGone)
    }

    fn is_original(&self, info: &VersionInfo) -> bool {
        match self.share.file {
            SharedFile::Unrecorded => info.modified <= self.share.created_at,
            recorded => recorded == fingerprint(info),
        }
    }

    /// The ID `null` is reused, so finding the version is not enough.
    async fn has_version(&self, key: &ObjectKey, version: VersionId) -> Result<bool, VisitError> {
        let get = get_request(&self.bucket, key.clone(), Some(version));
        match self.shares.engine.head_object(get).await.map_err(VisitError::from) {
            Ok(info) => Ok(version != VersionId::Null || self.is_original(&info)),
            Err(VisitError::NotFound) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Whether the versions lead from the current one back to the shared one without a deletion.
    async fn has_unbroken_history(&self, key: &ObjectKey) -> Result<bool, VisitError> {
        let mut after = None;
        loop {
            let (bucket, prefix) = (self.bucket.clone(), key.as_str().to_owned());
            let list =
                ListVersions { bucket, prefix, delimiter: String::new(), after, limit: PAGE };
            let page = self.shares.engine.list_versions(list).await?;
            for entry in page.entries {
                let ListEntry::Item(info) = entry else { continue };
                if info.key != *key || info.is_delete_marker {
                    return Ok(false);
                }
                if self.is_original(&info) {
                    return Ok(true);
                }
                // It may have taken the place of a delete marker.
                if info.version == VersionId::Null {
                    return Ok(false);
                }
            }
            after = page.next;
            if after.is_none() {
                return Ok(false);
            }
            coffer_access::give_way().await;
        }
    }
}

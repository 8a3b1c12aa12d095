//! Listing and downloading through a share.
//!
//! Paths are relative to the share. They are appended to its prefix without normalization, and keys
//! are not paths, so `..` cannot leave the prefix.

use coffer_access::{Denied, Resource, action, give_way};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::object::get::{ByteRange, GetObject};
use coffer_storage_engine::object::list::{ListEntry, ListObjects};
use coffer_storage_engine::object::{
    ObjectError, RangeCondition, ReadCondition, ReadOptions, VersionId, VersionInfo,
};
use coffer_types::{ObjectKey, Timestamp};
use futures::future::BoxFuture;

use super::resume::{Span, TransferKey};
use super::{Scope, Share, Visit, VisitError};

/// The most entries of one page.
const PAGE: usize = 200;

/// A page of a shared folder. It may be short or empty although another page follows.
#[derive(Debug)]
pub struct FolderPage {
    /// What the visitor may see, by path.
    pub entries: Vec<FolderEntry>,
    /// Where the next page starts, if there is one. This can be a name that the visitor must not see.
    pub next: Option<String>,
}

/// A file or a subfolder.
#[derive(Debug)]
pub enum FolderEntry {
    /// A subfolder, by its path in the share, which ends in `/`.
    Folder(String),
    /// A file.
    File {
        /// Its path in the share.
        path: String,
        /// Its size in bytes.
        size: u64,
        /// When it was written.
        modified: Timestamp,
    },
}

impl Visit {
    /// The metadata of a file. `path` is empty for the object of a file share. Not counted.
    pub fn stat<'a>(&'a self, path: &'a str) -> BoxFuture<'a, Result<VersionInfo, VisitError>> {
        Box::pin(async move {
            let get = self.get_request(path)?;
            let found =
                self.shares.store.head_object(self.authorize(action::GetObject, get.clone())?);
            let found = found.await;
            self.check_file().await?;
            found.map_err(|error| self.visible_error(&get, error))
        })
    }

    /// Opens a file or a range of it. This counts as a download, unless it resumes one.
    pub fn download<'a>(
        &'a self,
        path: &'a str,
        range: Option<ByteRange>,
        if_range: Option<RangeCondition>,
    ) -> BoxFuture<'a, Result<ObjectRead, VisitError>> {
        Box::pin(async move {
            let condition = ReadCondition { if_range, ..ReadCondition::default() };
            let mut read =
                self.read(GetObject { range, condition, ..self.get_request(path)? }).await?;
            if self.share.limits.count.is_none() {
                return Ok(read);
            }
            let (start, len) = read.range.unwrap_or((0, read.info.size));
            let span = Span { start, end: start + len, size: read.info.size };
            let key = TransferKey::new(self.share.id(), self.sent.client.address, &read.info);
            let (transfers, now) = (&self.shares.transfers, self.shares.world.clock.monotonic());
            let progress = match transfers.resume(&key, span, now) {
                Some(progress) => progress,
                None => {
                    self.count_download().await?;
                    transfers.begin(key, span, now)
                }
            };
            read.body = progress.track(read.body);
            Ok(read)
        })
    }

    /// Counts an archive of a folder as one download. Its files are opened through the result.
    /// Nothing is counted if the `first` file cannot be read.
    pub fn begin_archive(self, first: &str) -> BoxFuture<'_, Result<Archive, VisitError>> {
        Box::pin(async move {
            self.folder_prefix()?;
            match self.read(self.get_request(first)?).await {
                // A file that was deleted after the listing is left out.
                Ok(_) | Err(VisitError::NotFound) => {}
                Err(error) => return Err(error),
            }
            if self.share.limits.count.is_some() {
                self.count_download().await?;
            }
            Ok(Archive(self))
        })
    }

    /// A page of the files and subfolders directly in `folder`.
    pub fn list<'a>(
        &'a self,
        folder: &'a str,
        after: Option<&'a str>,
    ) -> BoxFuture<'a, Result<FolderPage, VisitError>> {
        Box::pin(self.page(folder, "/", after))
    }

    /// A page of all files below `folder`.
    pub fn list_recursively<'a>(
        &'a self,
        folder: &'a str,
        after: Option<&'a str>,
    ) -> BoxFuture<'a, Result<FolderPage, VisitError>> {
        Box::pin(self.page(folder, "", after))
    }

    async fn page(
        &self,
        folder: &str,
        delimiter: &str,
        after: Option<&str>,
    ) -> Result<FolderPage, VisitError> {
        let root = self.folder_prefix()?;
        let prefix = format!("{root}{folder}");
        if !prefix.is_empty() {
            let key = ObjectKey::parse(prefix.as_str()).map_err(|_| VisitError::NotFound)?;
            self.check_sharing(&key)?;
        }
        let after = after.map(|after| format!("{root}{after}"));
        let list = list_request(&self.bucket, prefix, delimiter, after);
        let page =
            self.shares.store.list_objects(self.authorize(action::ListBucket, list)?).await?;
        let relative = |key: &str| Some(key.strip_prefix(root)?.to_owned());
        // Leaves out what could not be downloaded, so that a Deny also hides the names.
        let mut entries = Vec::new();
        for entry in page.entries {
            give_way().await;
            entries.extend(match entry {
                ListEntry::CommonPrefix(prefix) => relative(&prefix)
                    .filter(|_| self.may_show_folder(&prefix))
                    .map(FolderEntry::Folder),
                ListEntry::Item(object) => {
                    let (size, modified) = (object.size, object.modified);
                    let path = relative(object.key.as_str()).filter(|_| self.may_read(&object.key));
                    path.map(|path| FolderEntry::File { path, size, modified })
                }
            });
        }
        Ok(FolderPage { entries, next: page.next.as_deref().and_then(relative) })
    }

    fn check_sharing(&self, key: &ObjectKey) -> Result<(), VisitError> {
        let object = Resource::Object(&self.bucket, key, None);
        Ok(self.shares.access.check_sharing(&self.creator, self.origin(), object)?)
    }

    /// Only a Deny hides a folder: without an Allow for all of it, some files may still be readable.
    fn may_show_folder(&self, prefix: &str) -> bool {
        let Ok(folder) = ObjectKey::parse(prefix) else { return false };
        // Stands for the keys in the folder, as it does when a share is created.
        let any_key = ObjectKey::parse(format!("{prefix}*")).unwrap_or_else(|_| folder.clone());
        let (access, get) = (&self.shares.access, get_request(&self.bucket, any_key, None));
        let read = access.if_allowed(&self.creator, self.origin(), action::GetObject, get);
        self.check_sharing(&folder).is_ok() && !matches!(read, Err(Denied::ByPolicy))
    }

    fn may_read(&self, key: &ObjectKey) -> bool {
        let (access, get) = (&self.shares.access, get_request(&self.bucket, key.clone(), None));
        self.check_sharing(key).is_ok()
            && access.if_allowed(&self.creator, self.origin(), action::GetObject, get).is_ok()
    }

    fn folder_prefix(&self) -> Result<&str, VisitError> {
        match &self.share.scope {
            Scope::Folder { prefix } => Ok(prefix),
            Scope::File { .. } | Scope::Upload { .. } => Err(VisitError::OutOfScope),
        }
    }

    fn get_request(&self, path: &str) -> Result<GetObject, VisitError> {
        match &self.share.scope {
            Scope::File { key, version } if path.is_empty() => {
                Ok(get_request(&self.bucket, key.clone(), *version))
            }
            Scope::File { .. } => Err(VisitError::NotFound),
            Scope::Folder { prefix } => {
                let key = ObjectKey::parse(format!("{prefix}{path}"));
                Ok(get_request(&self.bucket, key.map_err(|_| VisitError::NotFound)?, None))
            }
            Scope::Upload { .. } => Err(VisitError::OutOfScope),
        }
    }

    async fn read(&self, get: GetObject) -> Result<ObjectRead, VisitError> {
        let read = self.shares.store.get_object(self.authorize(action::GetObject, get.clone())?);
        let read = read.await;
        self.check_file().await?;
        read.map_err(|error| self.visible_error(&get, error))
    }

    /// Says that an object is missing only if the creator could find that out.
    fn visible_error(&self, get: &GetObject, error: ObjectError) -> VisitError {
        let object = Resource::Object(&self.bucket, &get.key, get.version);
        match self.shares.access.may_reveal(&self.creator, self.origin(), object, &error) {
            Ok(()) => error.into(),
            Err(denied) => denied.into(),
        }
    }

    async fn count_download(&self) -> Result<(), VisitError> {
        let check = |share: &Share| {
            if share.is_used_up() { Err(VisitError::DownloadLimit) } else { Ok(()) }
        };
        self.shares.count_use(self.share.id(), 0, check).await
    }
}

/// A download of many files that has been counted once.
pub struct Archive(Visit);

impl Archive {
    /// Opens the next file, after checking that the share is still valid.
    pub fn open<'a>(&'a mut self, path: &'a str) -> BoxFuture<'a, Result<ObjectRead, VisitError>> {
        Box::pin(async move {
            self.0.refresh()?;
            self.0.read(self.0.get_request(path)?).await
        })
    }
}

pub(super) fn get_request(
    bucket: &BucketRef,
    key: ObjectKey,
    version: Option<VersionId>,
) -> GetObject {
    let (bucket, condition) = (bucket.clone(), ReadCondition::default());
    GetObject {
        bucket,
        key,
        version,
        range: None,
        part: None,
        condition,
        options: ReadOptions::default(),
    }
}

pub(super) fn list_request(
    bucket: &BucketRef,
    prefix: String,
    delimiter: &str,
    after: Option<String>,
) -> ListObjects {
    let (bucket, delimiter) = (bucket.clone(), delimiter.to_owned());
    ListObjects { bucket, prefix, delimiter, after, limit: PAGE }
}

//! Reads the keys under one prefix row by row, so that a caller can stop and resume at any row.

use std::collections::VecDeque;

use coffer_access::action;
use coffer_storage_engine::object::list::{ListEntry, ListObjects, ListVersions, ObjectSummary};
use coffer_storage_engine::object::{ETag, VersionId, VersionInfo};
use coffer_types::{ObjectKey, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use super::client::{BucketClient, OperationError};

/// Pages grow from this size, because many callers need only the first row.
const FIRST_PAGE: usize = 4;
const PAGE_MAX: usize = 1_000;

/// Which versions of each key to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum View {
    /// The current version, unless the object is deleted.
    Current,
    /// The latest version, which may be a delete marker.
    Latest,
    /// The version that was current at this time, unless the object was deleted then.
    AsOf(Timestamp),
    /// The last version with data of each deleted object.
    Deleted,
    /// All versions and delete markers, newest first.
    AllVersions,
}

/// Which keys to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Depth {
    /// Only the key that equals the prefix.
    Exact,
    /// One level, with subfolders as rows.
    Folder,
    /// Every key that starts with the prefix.
    Recursive,
}

/// An object or version that a listing found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Found {
    pub(crate) key: ObjectKey,
    /// `None` in the view of current objects.
    pub(crate) version: Option<VersionId>,
    /// Its position in the log, if the listing has it.
    pub(crate) position: Option<VersionSeq>,
    pub(crate) is_latest: bool,
    pub(crate) is_delete_marker: bool,
    pub(crate) size: u64,
    pub(crate) modified: Timestamp,
    pub(crate) etag: ETag,
}

impl From<ObjectSummary> for Found {
    fn from(ObjectSummary { key, size, modified, etag, .. }: ObjectSummary) -> Self {
        Self {
            key,
            version: None,
            position: None,
            is_latest: true,
            is_delete_marker: false,
            size,
            modified,
            etag,
        }
    }
}

impl From<VersionInfo> for Found {
    fn from(info: VersionInfo) -> Self {
        let VersionInfo { key, is_latest, is_delete_marker, size, modified, etag, .. } = info;
        Self {
            key,
            version: Some(info.version),
            position: Some(info.position),
            is_latest,
            is_delete_marker,
            size,
            modified,
            etag,
        }
    }
}

/// One unit of scanning.
#[derive(Debug)]
pub(crate) enum Row {
    Folder(String),
    Object(Found),
    /// Something that the view does not show. It still counts against a scan limit.
    Hidden,
}

/// The last row that was returned. The default is the beginning.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) key: String,
    /// Set while older versions of the key remain to be listed.
    version: Option<String>,
}

/// A listing in progress.
pub(crate) struct Lister {
    prefix: String,
    depth: Depth,
    view: View,
    position: Position,
    rows: VecDeque<ListEntry<Found>>,
    /// Where the engine said that the next page starts.
    next_page: Option<Position>,
    is_last_page: bool,
    page_size: usize,
}

impl Lister {
    pub(crate) fn new(prefix: &str, depth: Depth, view: View, position: Position) -> Self {
        Self {
            prefix: prefix.to_owned(),
            depth,
            view,
            position,
            rows: VecDeque::new(),
            next_page: None,
            is_last_page: false,
            page_size: FIRST_PAGE,
        }
    }

    /// Whether the caller may list this. Unlike a denied listing, asking is not audited.
    pub(crate) fn is_allowed(&self, client: &BucketClient) -> bool {
        if self.view == View::Current {
            client.caller.is_allowed(action::ListBucket, self.objects(client))
        } else {
            client.caller.is_allowed(action::ListBucketVersions, self.versions(client))
        }
    }

    pub(crate) fn position(&self) -> &Position {
        &self.position
    }

    /// The next row; `None` at the end.
    pub(crate) async fn next(
        &mut self,
        client: &BucketClient,
    ) -> Result<Option<Row>, OperationError> {
        if self.rows.is_empty() && !self.is_last_page {
            self.fetch(client).await?;
        }
        Ok(match self.rows.pop_front() {
            None if self.is_last_page => None,
            None => Some(Row::Hidden),
            Some(ListEntry::CommonPrefix(folder)) => {
                self.position = Position { key: folder.clone(), version: None };
                Some(Row::Folder(folder))
            }
            Some(ListEntry::Item(found)) => Some(self.consume(found)),
        })
    }

    fn consume(&mut self, found: Found) -> Row {
        let (is_last_of_key, is_shown) = match self.view {
            View::Current | View::Latest => (true, true),
            View::AllVersions => (false, true),
            View::Deleted if found.is_delete_marker => (false, false),
            View::Deleted => (true, !found.is_latest),
            View::AsOf(time) if found.modified > time => (false, false),
            View::AsOf(_) => (true, !found.is_delete_marker),
        };
        found.key.as_str().clone_into(&mut self.position.key);
        self.position.version = found.version.filter(|_| !is_last_of_key).map(|id| id.to_string());
        if is_last_of_key {
            let is_same_key =
                |row: &mut _| matches!(row, ListEntry::<Found>::Item(it) if it.key == found.key);
            while self.rows.pop_front_if(is_same_key).is_some() {}
        }
        if is_shown { Row::Object(found) } else { Row::Hidden }
    }

    async fn fetch(&mut self, client: &BucketClient) -> Result<(), OperationError> {
        // The engine lists without waiting, so a long scan would starve other requests.
        coffer_http_common::yield_now().await;
        // A page can end beyond its last row, after keys that are being swept.
        let is_further = |next: &Position| next.key != self.position.key || next.version.is_none();
        if let Some(next) = self.next_page.take().filter(is_further) {
            self.position = next;
        }
        if self.view == View::Current {
            self.fetch_objects(client).await?;
        } else {
            self.fetch_versions(client).await?;
        }
        if self.depth == Depth::Exact {
            let key = self.prefix.as_str();
            self.rows.retain(|row| matches!(row, ListEntry::Item(it) if it.key.as_str() == key));
            self.next_page.take_if(|next| next.key != key);
        }
        self.is_last_page = self.next_page.is_none();
        self.page_size = (self.page_size * 4).min(PAGE_MAX);
        Ok(())
    }

    async fn fetch_objects(&mut self, client: &BucketClient) -> Result<(), OperationError> {
        if self.depth == Depth::Exact
            && !self.is_allowed(client)
            && let Ok(key) = ObjectKey::parse(self.prefix.as_str())
        {
            return self.look_up(client, &key).await;
        }
        let list = client.caller.authorize(action::ListBucket, self.objects(client))?;
        let page = client.store.list_objects(list).await?;
        self.rows.extend(page.entries.into_iter().map(converted));
        self.next_page = page.next.map(|key| Position { key, version: None });
        Ok(())
    }

    /// Finds one key for a caller who may read it but not list it.
    async fn look_up(
        &mut self,
        client: &BucketClient,
        key: &ObjectKey,
    ) -> Result<(), OperationError> {
        if self.after().is_none() {
            let found = client.current(key).await?.map(Found::from);
            self.rows.extend(found.map(|found| ListEntry::Item(Found { version: None, ..found })));
        }
        Ok(())
    }

    async fn fetch_versions(&mut self, client: &BucketClient) -> Result<(), OperationError> {
        let list = client.caller.authorize(action::ListBucketVersions, self.versions(client))?;
        let page = client.store.list_versions(list).await?;
        self.rows.extend(page.entries.into_iter().map(converted));
        self.next_page = page
            .next
            .map(|(key, version)| Position { key, version: version.map(|id| id.to_string()) });
        Ok(())
    }

    fn objects(&self, client: &BucketClient) -> ListObjects {
        ListObjects {
            bucket: client.bucket.clone(),
            prefix: self.prefix.clone(),
            delimiter: self.delimiter(),
            after: self.after(),
            limit: self.page_size,
        }
    }

    fn versions(&self, client: &BucketClient) -> ListVersions {
        let version = self.position.version.as_ref().and_then(|version| version.parse().ok());
        ListVersions {
            bucket: client.bucket.clone(),
            prefix: self.prefix.clone(),
            delimiter: self.delimiter(),
            after: self.after().map(|key| (key, version)),
            limit: self.page_size,
        }
    }

    fn delimiter(&self) -> String {
        if self.depth == Depth::Folder { "/" } else { "" }.to_owned()
    }

    fn after(&self) -> Option<String> {
        Some(self.position.key.clone()).filter(|key| !key.is_empty())
    }
}

fn converted(entry: ListEntry<impl Into<Found>>) -> ListEntry<Found> {
    match entry {
        ListEntry::Item(item) => ListEntry::Item(item.into()),
        ListEntry::CommonPrefix(folder) => ListEntry::CommonPrefix(folder),
    }
}

//! Versions that come from another store. Each call needs `coffer:ImportBuckets`, besides the
//! permission that the same call would need from a client.

use coffer_storage_engine::attributes::ChangeAttributes;
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, ListBuckets};
use coffer_storage_engine::documents::{Document, DocumentError};
use coffer_storage_engine::feed::{Placement, VersionIdentity};
use coffer_storage_engine::import::{Origin, StoredVersion, VersionImport};
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::put::PutObject;
use coffer_types::{AccountId, BucketName, ObjectKey};
use futures::future::BoxFuture;

use super::Store;
use crate::action::{self, ObjectSetting};
use crate::model::entry::properties;
use crate::model::share_state::Share;
use crate::record::share::{self, SHARE};
use crate::record::target::IMPORT_STATE;
use crate::{Authorized, DocumentStore, Server, documents};

type Import = Authorized<action::ImportBuckets, Server>;

impl Store {
    /// All versions of a key, newest first.
    pub fn history(
        &self,
        _: &Import,
        list: &Authorized<action::ListBucketVersions, BucketRef>,
        key: &ObjectKey,
    ) -> Result<Vec<StoredVersion>, ObjectError> {
        self.engine.history(list.input(), key)
    }

    /// Prepares to add a version or a delete marker.
    pub fn import_version(
        &self,
        _: &Import,
        put: Authorized<action::PutObject, PutObject>,
        origin: Origin,
    ) -> VersionImport {
        let engine =
            self.object_writer(&put, |_| properties([("imported", origin.id.to_string())]));
        engine.import_version(put.into_input(), origin)
    }

    /// Prepares to fetch a version back from the destination of a replication rule. It becomes a
    /// replica, and so takes its place by its date.
    pub fn fetch_replica(
        &self,
        _: &Import,
        put: Authorized<action::PutObject, PutObject>,
        version: VersionIdentity,
    ) -> VersionImport {
        let engine =
            self.object_writer(&put, |_| properties([("fetched", version.id.to_string())]));
        let placement = Placement { previous: None, is_latest: false };
        engine.add_replica(put.into_input(), version, placement)
    }

    /// Changes an attribute of an imported version, unless a client has changed any since.
    pub fn import_attribute(
        &self,
        _: &Import,
        change: Authorized<ObjectSetting, ChangeAttributes>,
    ) -> BoxFuture<'static, Result<(), ObjectError>> {
        let engine = self.object_writer(&change, |_| Vec::new());
        Box::pin(async move { engine.import_attribute(change.into_input()).await })
    }

    /// Removes the parts that interrupted imports have left.
    pub fn abort_imports<'a>(
        &'a self,
        _: &Import,
        bucket: &'a BucketRef,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        self.engine.abort_imports(bucket)
    }

    /// How many more bytes of objects fit into the store.
    pub fn usable_space(&self, _: &Import) -> Result<u64, MetadataError> {
        Ok(self.engine.status()?.safety.usable)
    }

    /// All buckets of an account.
    pub fn buckets_of(&self, _: &Import, owner: AccountId) -> Result<Vec<BucketInfo>, BucketError> {
        let mut list = ListBuckets { owner, prefix: String::new(), after: None, limit: 1_000 };
        let mut all = Vec::new();
        loop {
            let page = self.engine.list_buckets(&list)?;
            list.after = page.buckets.last().map(|last| last.name.to_string());
            all.extend(page.buckets);
            if !page.truncated {
                return Ok(all);
            }
        }
    }

    /// All share links. One that does not decode opens nothing, and is left out.
    pub fn shares(&self, _: &Import) -> Result<Vec<Share>, DocumentError> {
        let stored = self.engine.documents(SHARE)?;
        Ok(stored.iter().filter_map(|it| share::decode(&it.bytes).ok()).collect())
    }

    /// What the last import of a bucket has stored for the next.
    pub fn import_state(
        &self,
        _: &Import,
        bucket: &BucketName,
    ) -> Result<Option<Vec<u8>>, DocumentError> {
        Ok(self.engine.document(IMPORT_STATE, bucket.as_str())?.map(|it| it.bytes.to_vec()))
    }

    /// All that imports have stored.
    pub fn import_states(&self, _: &Import) -> Result<Vec<Document>, DocumentError> {
        self.engine.documents(IMPORT_STATE)
    }

    /// Replaces what is stored under a name.
    pub fn set_import_state(
        &self,
        _: &Import,
        name: &str,
        state: Vec<u8>,
    ) -> BoxFuture<'_, Result<(), DocumentError>> {
        DocumentStore::put_document(
            &self.engine,
            documents::write(IMPORT_STATE, name, state.into()),
        )
    }
}

//! The calls about tiers.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_types::{BucketName, Timestamp};
use futures::future::BoxFuture;

use super::Engine;
use crate::documents::DocumentError;
use crate::metadata::MetadataError;
use crate::object::ObjectError;
use crate::object::get::GetObject;
use crate::ports::TierStore;
use crate::tier::{
    BucketPreview, DependentBackups, NewTier, ResidentPrefixes, RestoreObject, RestoreOutcome,
    TierChange, TierError, TierStatus, backups, job, manage, restore, status,
};

impl Engine {
    /// Names the versions that must stay on the drives. Those that are in a tier come back. Call it
    /// once, before tiers and lifecycle rules are started.
    pub fn keep_resident(&self, prefixes: ResidentPrefixes) {
        self.store.lifecycle().resident.get_or_init(|| prefixes);
    }

    /// Connects the store to its tiers, and starts their jobs. Until then, their objects cannot be read.
    pub fn start_tiers(&self, remote: Arc<dyn TierStore>) {
        job::start(&self.store, remote);
    }

    /// All tiers, by class.
    pub fn tiers(&self) -> Result<Vec<TierStatus>, MetadataError> {
        status::all(&self.store)
    }

    /// Tests a location, and makes it the tier of a class.
    pub fn create_tier(&self, new: NewTier) -> BoxFuture<'_, Result<(), TierError>> {
        Box::pin(manage::create(&self.store, new))
    }

    /// Changes the tier of a class.
    pub fn change_tier(
        &self,
        class: u8,
        change: TierChange,
    ) -> BoxFuture<'_, Result<(), TierError>> {
        Box::pin(manage::change(&self.store, class, change))
    }

    /// Deletes an empty tier. With `force`, files that await their removal are left in it.
    pub fn delete_tier(&self, class: u8, force: bool) -> BoxFuture<'_, Result<(), TierError>> {
        Box::pin(manage::delete(&self.store, class, force))
    }

    /// What a confirmation would move. This reads the metadata of all versions.
    pub fn preview_tier(
        &self,
        class: u8,
    ) -> BoxFuture<'_, Result<BTreeMap<BucketName, BucketPreview>, TierError>> {
        Box::pin(status::preview(&self.store, class))
    }

    /// The backups for which deleted data is kept in the tiers.
    pub fn dependent_backups(&self) -> Result<DependentBackups, DocumentError> {
        backups::dependent(&self.store)
    }

    /// Stops keeping data in the tiers for backups from before a time. Returns their number.
    pub fn release_backups(
        &self,
        before: Timestamp,
    ) -> BoxFuture<'_, Result<usize, DocumentError>> {
        Box::pin(backups::release(&self.store, before))
    }

    /// Brings a version back from its tier for some days.
    pub fn restore_object(
        &self,
        request: RestoreObject,
    ) -> BoxFuture<'_, Result<RestoreOutcome, ObjectError>> {
        Box::pin(restore::restore(&self.store, request))
    }

    /// Whether any bytes of a version are in a tier. The tier is not contacted.
    pub fn is_tiered(&self, get: &GetObject) -> Result<bool, ObjectError> {
        restore::is_in_tier(&self.store, get)
    }
}

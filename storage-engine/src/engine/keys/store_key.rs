//! The part of the façade that rotates the store key.

use futures::future::BoxFuture;

use crate::engine::Engine;
use crate::format::store_key::{StoreKey, StoreKeyId};
use crate::keys::{StoreKeyError, StoreKeyStatus, store_key};

impl Engine {
    /// The store key, and how far its last rotation has got.
    pub fn store_key_status(&self) -> Result<StoreKeyStatus, StoreKeyError> {
        store_key::status(&self.store)
    }

    /// How many secrets are still encrypted with an earlier key. This reads all documents.
    pub fn outdated_secrets(&self) -> Result<usize, StoreKeyError> {
        store_key::outdated_secrets(&self.store)
    }

    /// Makes `next`, or a generated key, the store key. The previous one opens the store until
    /// [`Self::retire_store_key`].
    pub fn rotate_store_key(
        &self,
        next: Option<StoreKey>,
    ) -> BoxFuture<'_, Result<(), StoreKeyError>> {
        Box::pin(store_key::rotate(&self.store, next))
    }

    /// This node's part of a rotation: updates its drives, and records which key it would start
    /// with. `configured` is the key in its settings now.
    pub fn follow_store_key(
        &self,
        configured: Option<StoreKeyId>,
    ) -> BoxFuture<'_, Result<(), StoreKeyError>> {
        Box::pin(store_key::follow(&self.store, configured))
    }

    /// Encrypts all secrets with the current key.
    pub fn reseal_secrets(&self) -> BoxFuture<'_, Result<(), StoreKeyError>> {
        Box::pin(store_key::reseal_secrets(&self.store))
    }

    /// Ends the overlap. Unless `is_forced`, fails while a node could not start without it.
    pub fn retire_store_key(&self, is_forced: bool) -> BoxFuture<'_, Result<(), StoreKeyError>> {
        Box::pin(store_key::retire(&self.store, is_forced))
    }
}

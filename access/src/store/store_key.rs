//! Rotating the store key.

use coffer_storage_engine::format::store_key::StoreKey;
use coffer_storage_engine::keys::{StoreKeyError, StoreKeyStatus};
use coffer_types::AuditTopic;
use futures::future::BoxFuture;

use super::Store;
use crate::action::{GetStoreKeyStatus, RotateStoreKey};
use crate::authorize::Authorized;
use crate::model::entry::properties;
use crate::model::identity::Server;

/// The store key and its secrets.
#[derive(Debug)]
pub struct StoreKeyReport {
    /// The key, and how far its last rotation has got.
    pub status: StoreKeyStatus,
    /// The secrets that are still encrypted with an earlier key.
    pub outdated_secrets: usize,
    /// The key of the key service that wraps it, if one does.
    pub wrapped_by: Option<String>,
}

impl Store {
    /// The state of the store key.
    pub fn store_key(
        &self,
        _get: &Authorized<GetStoreKeyStatus, Server>,
    ) -> Result<StoreKeyReport, StoreKeyError> {
        self.store_key_report()
    }

    /// Makes `next`, or a generated key, the store key, and starts the overlap.
    pub fn rotate_store_key(
        &self,
        rotate: Authorized<RotateStoreKey, Server>,
        next: Option<StoreKey>,
    ) -> BoxFuture<'_, Result<StoreKeyReport, StoreKeyError>> {
        Box::pin(async move {
            let before = self.engine.store_key_status()?;
            let mut entry = self.access.entry(AuditTopic::Settings, &rotate);
            entry.before = properties([("key", before.current.to_string())]);
            let new =
                next.as_ref().map_or_else(|| "generated".to_owned(), |key| key.id().to_string());
            entry.after = properties([("key", new)]);
            self.audited(&rotate, &entry).rotate_store_key(next).await?;
            entry.log();
            // The operator copies store.key next. If this fails, the node's job retries and reports it.
            if before.is_on_drives
                && let Err(error) = self.engine.follow_store_key(None).await
            {
                tracing::debug!(%error, "the drives do not have the new store key yet");
            }
            self.store_key_report()
        })
    }

    /// Ends the overlap. Unless `is_forced`, fails while a node needs the previous key.
    pub fn retire_store_key(
        &self,
        retire: Authorized<RotateStoreKey, Server>,
        is_forced: bool,
    ) -> BoxFuture<'_, Result<StoreKeyReport, StoreKeyError>> {
        Box::pin(async move {
            let before = self.engine.store_key_status()?;
            let mut entry = self.access.entry(AuditTopic::Settings, &retire);
            entry.before = properties(before.previous.map(|id| ("previousKey", id.to_string())));
            entry.after = properties([
                ("key", before.current.to_string()),
                ("forced", is_forced.to_string()),
            ]);
            self.audited(&retire, &entry).retire_store_key(is_forced).await?;
            entry.log();
            self.store_key_report()
        })
    }

    fn store_key_report(&self) -> Result<StoreKeyReport, StoreKeyError> {
        let status = self.engine.store_key_status()?;
        // The console polls this, and counting reads all documents.
        let has_rotated = status.rotated_at.is_some();
        Ok(StoreKeyReport {
            status,
            outdated_secrets: if has_rotated { self.engine.outdated_secrets()? } else { 0 },
            wrapped_by: self.engine.key_service_status()?.store_key.map(|key| key.service_key),
        })
    }
}

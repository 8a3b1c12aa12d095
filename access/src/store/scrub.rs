//! The scrub of the whole store, and the damage that is known.

use coffer_storage_engine::engine::{Scrub, UnreadableError, UnreadablePage};
use coffer_storage_engine::metadata::MetadataError;
use futures::future::BoxFuture;

use super::Store;
use crate::{Authorized, Server, action};

impl Store {
    /// How the scrub stands.
    pub fn scrub(
        &self,
        _: &Authorized<action::GetOverview, Server>,
    ) -> Result<Scrub, MetadataError> {
        self.engine.scrub()
    }

    /// How far the verification of the indexes is, while scrubs wait for it.
    pub fn index_check_percent<A: action::Action>(&self, _: &Authorized<A, Server>) -> Option<u8> {
        self.engine.index_check_percent()
    }

    /// A page of the unreadable versions of all accounts.
    pub fn list_unreadable(
        &self,
        _: &Authorized<action::ListUnreadableObjects, Server>,
        cursor: Vec<u8>,
    ) -> BoxFuture<'_, Result<UnreadablePage, UnreadableError>> {
        self.engine.list_unreadable(cursor)
    }

    /// Asks for a pass now.
    pub fn begin_scrub(
        &self,
        begin: Authorized<action::BeginScrub, Server>,
    ) -> BoxFuture<'_, Result<Scrub, MetadataError>> {
        Box::pin(async move {
            self.audit_job(&begin, "Scrub".to_owned()).await;
            self.engine.begin_scrub()
        })
    }

    /// Ends the running pass.
    pub fn cancel_scrub(
        &self,
        cancel: Authorized<action::CancelScrub, Server>,
    ) -> BoxFuture<'_, Result<Scrub, MetadataError>> {
        Box::pin(async move {
            self.audit_job(&cancel, "Scrub".to_owned()).await;
            self.engine.cancel_scrub()
        })
    }
}

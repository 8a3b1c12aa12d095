//! Whether writes are encrypted although neither they nor their bucket ask for it.
//!
//! A cluster records that in a document, which holds only a version byte (1). So a node that lacks
//! the setting encrypts even while those that have it are offline.

use std::sync::atomic::Ordering;

use coffer_types::GroupId;

use crate::metadata::command::{Command, DocumentWrite, Write};
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::{MetadataError, query};
use crate::model::kinds::SETTINGS;
use crate::store::Store;

const DOCUMENT: &str = "encrypts-by-default";

pub(crate) fn encrypt_by_default(store: &Store, is_on: bool) {
    store.keyring().encrypts_by_default.store(is_on, Ordering::Relaxed);
}

pub(crate) fn encrypts_by_default(store: &Store) -> bool {
    // A record that cannot be read must not lead to plaintext.
    store.keyring().encrypts_by_default.load(Ordering::Relaxed)
        || (store.cluster().is_some() && is_recorded(store).unwrap_or(true))
}

pub(crate) async fn encrypt_in_cluster(store: &Store, is_on: bool) -> Result<(), MetadataError> {
    if is_recorded(store)? != is_on {
        let write = DocumentWrite::new(SETTINGS, DOCUMENT, None, is_on.then(|| vec![1]));
        let command = Command::WriteBatch(vec![Write::Document(write)]);
        store.unfenced().propose(GroupId::SYSTEM, command).await?;
    }
    Ok(())
}

fn is_recorded(store: &Store) -> Result<bool, MetadataError> {
    let row_key = document_key(SETTINGS, DOCUMENT);
    Ok(query::get::<DocumentRow>(&store.view(GroupId::SYSTEM), &row_key)?.is_some())
}

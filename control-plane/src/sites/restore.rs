//! What a restored store must tell the stores that it exchanges data with.

use coffer_access::documents;
use coffer_access::record::RESTORE;
use coffer_access::record::site::{PAIR, SITE, SITE_BUCKET, SITE_PROGRESS, decode_site};
use coffer_storage_engine::backup::{Backup, BackupError, SavedDocuments};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_types::Timestamp;
use futures::future::BoxFuture;

use super::buckets::BucketNote;
use super::{Site, SiteError, SiteRole, protocol, roles};

const LAST: &str = "last";

/// [Amends](Backup::amend) a backup with the time of its restore, and takes the restored store out of
/// service in its pair. Without the backup's store `key`, it has no pair.
pub fn note_restore<'a>(
    backup: &'a mut Backup,
    key: Option<&'a StoreKey>,
    now: Timestamp,
) -> BoxFuture<'a, Result<(), BackupError>> {
    Box::pin(async move {
        if let Some(key) = key {
            let saved = backup.documents(&[SITE, SITE_BUCKET], key).await?;
            let puts = out_of_service(&saved, backup.summary().time);
            backup.amend(puts.map_err(|error| BackupError::Store(error.to_string()))?);
        }
        backup.amend(vec![documents::write(RESTORE, LAST, protocol::encode(&now).into())]);
        Ok(())
    })
}

/// What a restored site would send is out of date, and what it has received is more than it has. Its
/// backup was `taken` at this time.
fn out_of_service(saved: &SavedDocuments, taken: Timestamp) -> super::Result<Vec<PutDocument>> {
    let Some(site) = saved.of(SITE).get(PAIR) else { return Ok(Vec::new()) };
    let mut puts = roles::puts(&Site { role: SiteRole::Restored, ..decode_site(site)? }, 0, 0);
    puts.push(documents::remove(SITE_PROGRESS, PAIR));
    // The engine pauses the rules that are in effect, but not those of a standby.
    for (name, bytes) in saved.of(SITE_BUCKET) {
        let mut note: BucketNote = serde_json::from_slice(bytes).or(Err(SiteError::Malformed))?;
        if let Some(waiting) = &mut note.waiting {
            waiting.rules.pause_after_restore(taken);
        }
        puts.push(documents::write(SITE_BUCKET, name, protocol::encode(&note).into()));
    }
    Ok(puts)
}

impl super::Sites {
    /// When this store was last restored. Its sources compare everything when that changes.
    pub fn restored_at(&self) -> Option<Timestamp> {
        serde_json::from_slice(&self.engine.document(RESTORE, LAST).ok()??.bytes).ok()
    }
}

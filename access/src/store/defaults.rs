//! Records whether the ownership of objects, a setting that every bucket is created with, was
//! deleted: as a document of the engine, named after the bucket's id. Bucket ids are never reused,
//! so a document that a crash leaves behind affects no other bucket.

use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_types::AuditTopic;

use super::Store;
use crate::action::{BucketSetting, DeleteBucket};
use crate::authorize::Authorized;
use crate::documents::DocumentStore;
use crate::entry::properties;
use crate::record::{self, DELETED_DEFAULT, PUBLIC_ACCESS};

/// In document names: the setting for who owns the objects of a bucket.
const OWNERSHIP: &str = "ownershipControls";

/// The setting that an action reads, if it is this one.
fn read_by(action: BucketSetting) -> Option<&'static str> {
    (action == BucketSetting::GetBucketOwnershipControls).then_some(OWNERSHIP)
}

/// The setting that an action writes or deletes, if it is this one.
fn written_by(action: BucketSetting) -> Option<&'static str> {
    (action == BucketSetting::PutBucketOwnershipControls).then_some(OWNERSHIP)
}

/// The name of the document which records that a setting was deleted; `None` for a bucket that was
/// never looked up.
fn name(bucket: &BucketRef, setting: &str) -> Option<String> {
    bucket.id().map(|id| format!("{}/{setting}", record::name_of(id)))
}

impl Store {
    /// Whether the setting that this action reads is this one and was deleted from the bucket.
    pub fn lacks_default(
        &self,
        read: &Authorized<BucketSetting, BucketRef>,
    ) -> Result<bool, DocumentError> {
        let name = read_by(read.action()).and_then(|setting| name(read.input(), setting));
        Ok(match name {
            Some(name) => self.engine.document(DELETED_DEFAULT, &name)?.is_some(),
            None => false,
        })
    }

    /// Records whether the bucket has the setting that this action writes, if it is this one.
    pub async fn set_default(
        &self,
        write: &Authorized<BucketSetting, BucketRef>,
        there: bool,
    ) -> Result<(), DocumentError> {
        let Some(setting) = written_by(write.action()) else { return Ok(()) };
        let Some(put) = self.change_of(write.input(), setting, there)? else { return Ok(()) };
        let mut entry = self.access.entry(AuditTopic::Buckets, write);
        let state = if there { &mut entry.after } else { &mut entry.before };
        *state = properties([(setting, "BucketOwnerEnforced".to_owned())]);
        self.changed_by(write).commit(vec![put], &entry).await
    }

    /// Removes the records about a bucket that was deleted.
    pub async fn forget_defaults(
        &self,
        deleted: &Authorized<DeleteBucket, BucketRef>,
    ) -> Result<(), DocumentError> {
        for setting in [OWNERSHIP, PUBLIC_ACCESS] {
            if let Some(put) = self.change_of(deleted.input(), setting, true)? {
                self.changed_by(deleted).put_document(put).await?;
            }
        }
        Ok(())
    }

    /// What has to be written so that the bucket has a setting or lacks it; `None` if nothing.
    fn change_of(
        &self,
        bucket: &BucketRef,
        setting: &str,
        there: bool,
    ) -> Result<Option<PutDocument>, DocumentError> {
        let Some(name) = name(bucket, setting) else { return Ok(None) };
        let differs = self.engine.document(DELETED_DEFAULT, &name)?.is_none() != there;
        Ok(differs.then(|| PutDocument {
            kind: DELETED_DEFAULT,
            name,
            expected_revision: None,
            bytes: (!there).then(Default::default),
            secret: false,
        }))
    }
}

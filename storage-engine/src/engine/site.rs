//! The calls that a standby site needs.

use futures::future::BoxFuture;
use zeroize::Zeroizing;

use super::Engine;
use crate::attributes::{AttributeChange, ChangeAttributes, LegalHold};
use crate::bucket::{BucketError, BucketRef};
use crate::configuration::{self, BucketConfiguration};
use crate::keys::{KeyError, follow};
use crate::metadata::MetadataError;
use crate::object::delete::DeleteObject;
use crate::object::{ObjectError, TagCondition, VersionId, VersionInfo, WriteCondition};
use crate::store::fence::Changed;

impl Engine {
    /// The same engine, for changes that a [`WriteFence`](super::WriteFence) does not apply to.
    #[must_use]
    pub fn unfenced(&self) -> Self {
        Self { store: self.store.unfenced() }
    }

    /// The same engine, for the changes that a standby receives. They fail once its fence is gone.
    #[must_use]
    pub fn for_primary(&self) -> Self {
        Self { store: self.store.for_primary() }
    }

    /// Fails if a fence would reject a change of an object.
    pub fn check_fence(&self) -> Result<(), MetadataError> {
        self.store.check_fence(&Changed::Data)
    }

    /// The settings of a bucket.
    pub fn configuration(&self, bucket: &BucketRef) -> Result<BucketConfiguration, BucketError> {
        configuration::get(&self.store, bucket)
    }

    /// Gives a bucket these settings, as far as its own can be undone.
    pub fn configure<'a>(
        &'a self,
        bucket: &'a BucketRef,
        wanted: BucketConfiguration,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(configuration::apply(&self.store, bucket, wanted))
    }

    /// Makes the encryption keys those of another store's [`KEY_DOCUMENTS`](crate::keys::KEY_DOCUMENTS).
    pub fn follow_keys<'a>(
        &'a self,
        documents: &'a [Zeroizing<Vec<u8>>],
    ) -> BoxFuture<'a, Result<(), KeyError>> {
        Box::pin(follow::follow(&self.store, documents))
    }

    /// Deletes a version in spite of a legal hold or a governance retention.
    pub fn delete_overriding_locks<'a>(
        &'a self,
        bucket: &'a BucketRef,
        info: &'a VersionInfo,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(async move {
            let (bucket, key, version) = (bucket.clone(), info.key.clone(), Some(info.version));
            let attributes = info.attributes.as_deref();
            if attributes.and_then(|it| it.legal_hold.as_ref()).is_some_and(|hold| hold.is_on) {
                let change = AttributeChange::LegalHold(LegalHold::requested(false));
                let (bucket, key) = (bucket.clone(), key.clone());
                let expected = (info.version == VersionId::Null).then_some(info.position);
                self.change_attributes(ChangeAttributes { bucket, key, version, expected, change })
                    .await?;
            }
            let bypass_governance = attributes.is_some_and(|it| it.retention.is_some());
            // Another null version may have replaced this one meanwhile, and must stay.
            let mut condition = WriteCondition::default();
            if info.version == VersionId::Null && info.is_delete_marker {
                condition.if_none_match = Some(TagCondition::Any);
            } else if info.version == VersionId::Null {
                condition.if_match = Some(TagCondition::OneOf(vec![info.etag.clone()]));
                condition.if_modified_at = Some(info.modified);
            }
            let delete = DeleteObject { bucket, key, version, condition, bypass_governance };
            match self.delete_object(delete).await {
                Err(ObjectError::PreconditionFailed(_) | ObjectError::NothingToMatch) => Ok(()),
                other => other.map(drop),
            }
        })
    }
}

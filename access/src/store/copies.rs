//! Copies of objects, whose tags need permissions of their own.

use coffer_storage_engine::attributes::FoundAttributes;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::copy::{CopyDone, CopySource, CopyTarget};
use futures::future::BoxFuture;

use super::Store;
use super::bound::{ATTEMPTS_MAX, is_conflict};
use crate::action;
use crate::authorize::Authorized;
use crate::model::entry::properties;
use crate::model::resource::Subject;

impl Store {
    /// Copies an object. Both rights are proved: to read the source and to write the target. If
    /// tags are copied too, the caller must be allowed to read and to write them.
    pub fn copy_object(
        &self,
        source: Authorized<action::GetObject, CopySource>,
        target: Authorized<action::PutObject, CopyTarget>,
    ) -> BoxFuture<'_, Result<CopyDone, ObjectError>> {
        Box::pin(
            async move { self.bound(source, |source| self.copy_with_tags(source, &target)).await },
        )
    }

    async fn copy_with_tags(
        &self,
        source: CopySource,
        target: &Authorized<action::PutObject, CopyTarget>,
    ) -> Result<CopyDone, ObjectError> {
        let copy = |source: CopySource, mut to: CopyTarget| async move {
            self.access.attribute_write(target.principal(), &to.bucket, &mut to.options);
            let engine = self
                .object_writer(target, |_| properties([("source", source.resource().target())]));
            let report = self.replaceable(target)?.require(&mut to.condition);
            engine.copy_object(source, to).await.map_err(report)
        };
        let may_all = |bucket| self.access.has_full_control(target.principal(), bucket);
        let to = target.input();
        if !to.copies_tags || (may_all(&source.bucket) && may_all(&to.bucket)) {
            return copy(source, to.clone()).await;
        }
        // The copy gets exactly the tags that were authorized, and the bytes of the same version.
        let find = || {
            let found = self.engine.object_attributes(&source.bucket, &source.key, source.version);
            found.map_err(|error| ObjectError::Source(Box::new(error)))
        };
        for _ in 0..ATTEMPTS_MAX {
            let FoundAttributes { position, attributes, .. } = find()?;
            let mut pinned = source.clone();
            if *pinned.options.expected.get_or_insert(position) != position {
                break;
            }
            let to = self.access.with_copied_tags(&source, target, attributes.tags)?;
            match copy(pinned, to).await {
                Err(error) if is_conflict(&error) && find()?.position != position => {}
                done => return done,
            }
        }
        Err(ObjectError::Conflict)
    }
}

//! Reconciles a `Bucket`.

use coffer_mgmt_api::{DeleteBucket, EmptyBucket, ListSweeps};

use crate::error::Error;
use crate::objects::{Binding, Bucket, DeletionPolicy};
use crate::ownership::{self, Found};
use crate::reconcile::Context;
use crate::store::{StoreError, unless};
use crate::{policy, settings, user};

pub(crate) async fn reconcile(context: &Context, object: &Bucket) -> Result<(), Error> {
    if object.is_being_deleted() {
        return finalize(context, object).await;
    }
    let (binding, bucket) = ownership::acquire(context, object).await?;
    settings::apply(&context.store, &object.spec, &bucket).await?;
    // The policy is what lets keys in, so nothing is written before the lock and the quota are set.
    let me = &context.store.session().await?.me;
    let wanted = policy::compose(object.spec.policy.as_ref(), &binding, me)?;
    user::ensure(&context.store, &binding).await?;
    if context.store.policy(&object.bucket).await?.is_none_or(|stored| stored.document != wanted) {
        context.store.set_policy(&object.bucket, Some(&wanted), None).await?;
    }
    Ok(())
}

async fn finalize(context: &Context, object: &Bucket) -> Result<(), Error> {
    let Some(binding) = context.cluster.binding(object.name()).await? else { return Ok(()) };
    match ownership::check_owner(context, &binding, object.namespace()).await {
        Err(error) if error.is_inconclusive() => return Err(error),
        Err(_) => return Ok(()),
        Ok(()) => {}
    }
    let retains = object.spec.deletion_policy == DeletionPolicy::Retain;
    if retains && binding.has_had_bucket() {
        return Ok(());
    }
    if !retains {
        delete(context, &binding).await.map_err(|error| match error {
            Error::Store(error @ StoreError::Rejected { .. }) => Error::DeletionBlocked(error),
            other => other,
        })?;
    } else if let Found::Bound(_) = ownership::find(context, &binding).await? {
        return Ok(());
    }
    ownership::release(context, &binding).await
}

/// Deletes the bucket with its data, if it is the one that the binding means.
async fn delete(context: &Context, binding: &Binding) -> Result<(), Error> {
    let (store, name) = (&context.store, &binding.bucket);
    // The position belongs to one bucket. It is read before the check, so that a bucket that takes
    // the name after the check is not emptied.
    let sweeps = unless("NoSuchBucket", store.call(name, ListSweeps {}).await)?;
    if let (Some(sweeps), Found::Bound(bucket)) = (sweeps, ownership::find(context, binding).await?)
    {
        // A bucket with object lock cannot be emptied, but it may be empty already.
        if !bucket.object_lock {
            // This stops the keys from writing, and a Deny of deletions would prevent emptying.
            store.set_policy(name, None, None).await?;
            let request = EmptyBucket { prefix: String::new(), up_to: Some(sweeps.up_to) };
            store.call(name, request).await?;
        }
        unless("NoSuchBucket", store.call(name, DeleteBucket {}).await)?;
    }
    Ok(())
}

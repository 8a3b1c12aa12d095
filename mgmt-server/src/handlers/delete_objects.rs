//! `POST /api/v1/buckets/{bucket}/delete`: deletes objects, or versions of them.

use coffer_access::{ObjectsOf, action, one_by_one};
use coffer_mgmt_api::{DeleteObjects, Deleted, Doomed, NotDeleted};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::WriteCondition;
use coffer_storage_engine::object::delete::DeleteObject;
use futures::stream::StreamExt;

use super::versions;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

/// The most objects of one request.
const OBJECTS_MAX: usize = 1_000;
/// How many deletes run at once: enough to share flushes, few enough to leave room for other
/// requests.
const AT_ONCE: usize = 64;

impl Handled for DeleteObjects {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Deleted>, Failure> {
        if asked.what.objects.len() > OBJECTS_MAX {
            return Err(Failure::too_many_objects(OBJECTS_MAX));
        }
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        // Whoever may delete nothing here gets one error, not one for each object.
        asked.may(action::DeleteObject, ObjectsOf(bucket.clone()))?;
        let deletes = asked.what.objects.iter().map(|doomed| delete(api, &asked, &bucket, doomed));
        let deletes: Vec<_> = deletes.collect();
        let deletes = one_by_one(deletes).buffered(AT_ONCE);
        let failed = deletes.filter_map(std::future::ready).collect().await;
        Ok(Reply::new(Deleted { failed }))
    }
}

/// Deletes one of them. Returns it if that fails.
async fn delete(
    api: &Api,
    asked: &Asked<DeleteObjects>,
    bucket: &BucketRef,
    doomed: &Doomed,
) -> Option<NotDeleted> {
    let failure = try_to_delete(api, asked, bucket.clone(), doomed).await.err()?;
    Some(NotDeleted { key: doomed.key.clone(), detail: failure.into_detail() })
}

async fn try_to_delete(
    api: &Api,
    asked: &Asked<DeleteObjects>,
    bucket: BucketRef,
    doomed: &Doomed,
) -> Result<(), Failure> {
    let delete = DeleteObject {
        bucket,
        key: doomed.key.clone(),
        version: doomed.version.as_deref().map(versions::parse).transpose()?,
        condition: WriteCondition::default(),
        bypass_governance: false,
    };
    api.store.delete_object(asked.may(action::DeleteObject, delete)?).await?;
    Ok(())
}

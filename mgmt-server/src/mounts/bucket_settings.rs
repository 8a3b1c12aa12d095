//! Mounts the endpoints for the settings of a bucket.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::GetBucketSettings>();
    routes.mount::<api::SetBucketTags>();
    routes.mount::<api::DeleteBucketTags>();
    routes.mount::<api::SetCors>();
    routes.mount::<api::DeleteCors>();
    routes.mount::<api::SetWebsite>();
    routes.mount::<api::DeleteWebsite>();
    routes.mount::<api::SetOwnership>();
    routes.mount::<api::DeleteOwnership>();
    routes.mount::<api::SetBucketAcl>();
    routes.mount::<api::DeleteBucketAcl>();
    routes.mount::<api::SetPublicAccessBlock>();
    routes.mount::<api::SetLifecycle>();
    routes.mount::<api::DeleteLifecycle>();
    routes.mount::<api::PreviewLifecycle>();
    routes.mount::<api::GetLifecycleStatus>();
    routes.mount::<api::SetObjectLock>();
    routes.mount::<api::DeleteDefaultRetention>();
    routes.mount::<api::SetBucketEncryption>();
    routes.mount::<api::DeleteBucketEncryption>();
}

//! Mounts the endpoints for buckets.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListBuckets>();
    routes.mount::<api::CreateBucket>();
    routes.mount::<api::GetBucket>();
    routes.mount::<api::DeleteBucket>();
    routes.mount::<api::SetVersioning>();
    routes.mount::<api::EmptyBucket>();
    routes.mount::<api::ListSweeps>();
    routes.mount::<api::ListReaders>();
    routes.mount::<api::ListBucketUsers>();
}

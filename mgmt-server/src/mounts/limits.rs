//! Mounts the endpoints for bucket quotas and rate limits.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListLimits>();
    routes.mount::<api::SetRateLimit>();
    routes.mount::<api::DeleteRateLimit>();
    routes.mount::<api::GetBucketQuota>();
    routes.mount::<api::SetBucketQuota>();
    routes.mount::<api::DeleteBucketQuota>();
}

//! Mounts the endpoints for share links.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::CreateShare>();
    routes.mount::<api::ListShares>();
    routes.mount::<api::RevokeShare>();
    routes.mount::<api::PresignObject>();
}

//! Mounts the endpoints for objects, their versions, and jobs on many of them.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListObjects>();
    routes.mount::<api::ListVersions>();
    routes.mount::<api::RestoreVersion>();
    routes.mount::<api::DeleteObjects>();
    routes.mount::<api::ListUploads>();
    routes.mount::<api::ListParts>();
}

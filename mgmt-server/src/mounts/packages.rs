//! Mounts the endpoints for package repositories.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListRepositories>();
    routes.mount::<api::CreateRepository>();
    routes.mount::<api::ChangeRepository>();
    routes.mount::<api::DeleteRepository>();
    routes.mount::<api::VerifyRepository>();
    routes.mount::<api::ReindexRepository>();
    routes.mount::<api::PurgeRepository>();
    routes.mount::<api::ListPackages>();
    routes.mount::<api::GetPackage>();
    routes.mount::<api::YankPackage>();
    routes.mount::<api::DeletePackage>();
    routes.mount::<api::RestorePackage>();
}

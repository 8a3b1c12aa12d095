//! Mounts the endpoints for package repositories.

use axum::routing::put;
use coffer_mgmt_api as api;

use super::Routes;
use crate::handlers::release;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListRepositories>();
    routes.mount::<api::CreateRepository>();
    routes.mount::<api::ChangeRepository>();
    routes.mount::<api::DeleteRepository>();
    routes.mount::<api::VerifyRepository>();
    routes.mount::<api::ReindexRepository>();
    routes.mount::<api::PurgeRepository>();
    routes.mount::<api::ListPackages>();
    routes.mount::<api::SearchPackages>();
    routes.mount::<api::GetDiscovery>();
    routes.mount::<api::GetPackageRelations>();
    routes.mount::<api::FeaturePackage>();
    routes.mount::<api::PutCategory>();
    routes.mount::<api::DeleteCategory>();
    routes.mount::<api::GetPackage>();
    routes.mount::<api::GetPackageDownloads>();
    routes.mount::<api::GetRepositoryUsage>();
    routes.mount::<api::YankPackage>();
    routes.mount::<api::DeletePackage>();
    routes.mount::<api::RestorePackage>();
    routes.router =
        std::mem::take(&mut routes.router).route(api::PUBLISH_RELEASE.path, put(release::publish));
}

//! Mounts the endpoints for declarative repositories.

use axum::routing::{get, put};
use coffer_mgmt_api as api;

use super::Routes;
use crate::handlers::declarative::transfer;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::GetSchema>();
    routes.mount::<api::LoadSchema>();
    routes.mount::<api::CheckSchema>();
    routes.mount::<api::ListSchemaTemplates>();
    routes.mount::<api::MergeSchemaTemplate>();
    routes.mount::<api::GetRepositoryOpenApi>();
    routes.mount::<api::DescribeRepository>();
    routes.mount::<api::GetRepositoryStatistics>();
    routes.mount::<api::ListRepositoryKeys>();
    routes.mount::<api::GetArtifacts>();
    routes.mount::<api::DeleteArtifact>();
    routes.mount::<api::GetPublishForm>();
    routes.mount::<api::SetArtifactTag>();
    routes.mount::<api::DeleteArtifactTag>();
    routes.mount::<api::LoadSamples>();
    routes.mount::<api::GetConnections>();
    routes.mount::<api::SetUpstreamSecret>();
    routes.mount::<api::DeleteUpstreamSecret>();
    routes.mount::<api::FollowRepository>();
    routes.mount::<api::UnfollowRepository>();
    routes.mount::<api::GetReplicationStatus>();
    routes.mount::<api::GetEventBatch>();
    routes.mount::<api::ApplyEventBatch>();
    routes.mount::<api::SweepRepository>();
    routes.router = std::mem::take(&mut routes.router)
        .route(api::PublishArtifact::LINE.path, put(transfer::publish))
        .route(api::RepositoryBlob::GET.path, get(transfer::get_blob).put(transfer::put_blob));
}

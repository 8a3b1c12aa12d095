//! Mounts the endpoints for objects, their versions, and jobs on many of them.

use axum::routing::get;
use coffer_mgmt_api as api;

use super::Routes;
use crate::handlers::downloads;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListObjects>();
    routes.mount::<api::ListVersions>();
    routes.mount::<api::RestoreVersion>();
    routes.mount::<api::DeleteObjects>();
    routes.mount::<api::ListUploads>();
    routes.mount::<api::ListParts>();
    routes.mount::<api::SearchObjects>();
    routes.mount::<api::CountObjects>();
    routes.mount::<api::GetObjectDetails>();
    routes.mount::<api::UpdateMetadata>();
    routes.mount::<api::SetObjectTags>();
    routes.mount::<api::DeleteObjectTags>();
    routes.mount::<api::SetObjectAcl>();
    routes.mount::<api::SetRetention>();
    routes.mount::<api::SetLegalHold>();
    routes.mount::<api::ListArchive>();
    routes.mount::<api::CreateZipDownload>();
    routes.mount::<api::CreateJob>();
    routes.mount::<api::ListJobs>();
    routes.mount::<api::GetJob>();
    routes.mount::<api::CancelJob>();
    routes.mount::<api::ListJobFailures>();
    routes.router =
        std::mem::take(&mut routes.router).route(api::DOWNLOAD_PATH, get(downloads::get));
}

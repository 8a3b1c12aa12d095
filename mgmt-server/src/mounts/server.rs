//! Mounts the endpoints for health, metrics, settings, nodes, drives, backups and the audit log.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::GetOverview>();
    routes.mount::<api::ListMetrics>();
    routes.mount::<api::ListSettings>();
    routes.mount::<api::ListNodes>();
    routes.mount::<api::DrainNode>();
    routes.mount::<api::CancelNodeDrain>();
    routes.mount::<api::RemoveNode>();
    routes.mount::<api::ListDrives>();
    routes.mount::<api::AddDrive>();
    routes.mount::<api::DrainDrive>();
    routes.mount::<api::CancelDrain>();
    routes.mount::<api::SetPace>();
    routes.mount::<api::GetScrub>();
    routes.mount::<api::BeginScrub>();
    routes.mount::<api::CancelScrub>();
    routes.mount::<api::GetBackupState>();
    routes.mount::<api::ListBackups>();
    routes.mount::<api::CreateBackup>();
    routes.mount::<api::VerifyBackups>();
    routes.mount::<api::RestoreBucket>();
    routes.mount::<api::CancelBackupJob>();
    routes.mount::<api::SetBackupRemote>();
    routes.mount::<api::ListAuditEntries>();
    routes.mount::<api::GetAuditStatus>();
    routes.mount::<api::SetBucketAudit>();
}

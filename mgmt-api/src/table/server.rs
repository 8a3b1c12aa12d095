//! The endpoints for health, metrics, settings, drives, backups and the audit log.

use crate::{
    AddDrive, AuditEntries, BackupJob, BackupState, Backups, BeginScrub, CancelBackupJob,
    CancelDrain, CancelScrub, CreateBackup, Drain, DrainDrive, Drives, GetBackupState, GetOverview,
    GetScrub, ListAuditEntries, ListBackups, ListDrives, ListMetrics, ListSettings, Metrics, Needs,
    Overview, RestoreBucket, Scrub, SetBackupRemote, SetPace, Settings, VerifyBackups,
};

endpoints! {
    GetOverview: Get "/api/v1/overview", () => 200 Overview,
        Needs::Action("coffer:GetOverview"), "Health, capacity, traffic, and what needs somebody";
    ListMetrics: Get "/api/v1/metrics", () => 200 Metrics,
        Needs::Action("coffer:ListMetrics"), "S3 requests of the last hour, day or month";
    ListSettings: Get "/api/v1/settings", () => 200 Settings,
        Needs::Action("coffer:ListSettings"), "Every setting, with its value and its source";
    ListDrives: Get "/api/v1/drives", () => 200 Drives,
        Needs::Action("coffer:GetOverview"), "The drives, and how well they protect what is stored";
    AddDrive: Post "/api/v1/drives", () => 204 (),
        Needs::Action("coffer:AddDrive"), "Takes an empty folder into service";
    DrainDrive: Post "/api/v1/drives/drain", () => 202 Drain,
        Needs::Action("coffer:DrainDrive"), "Begins to move everything off a drive";
    CancelDrain: Post "/api/v1/drives/cancel-drain", () => 204 (),
        Needs::Action("coffer:CancelDrain"), "Keeps a drive that is being drained";
    SetPace: Post "/api/v1/drives/pace", () => 204 (),
        Needs::Action("coffer:SetPace"), "Slows down, speeds up or pauses the moving of shards";
    GetScrub: Get "/api/v1/scrub", () => 200 Scrub,
        Needs::Action("coffer:GetOverview"), "The last pass of the scrub, and the running one";
    BeginScrub: Post "/api/v1/scrub", () => 202 Scrub,
        Needs::Action("coffer:BeginScrub"), "Begins to read all that is stored, to find damage";
    CancelScrub: Delete "/api/v1/scrub", () => 204 (),
        Needs::Action("coffer:CancelScrub"), "Ends the running pass of the scrub";
    GetBackupState: Get "/api/v1/backups/state", () => 200 BackupState,
        Needs::Action("coffer:ListBackups"), "The schedule of backups, and the last jobs";
    ListBackups: Get "/api/v1/backups", () => 200 Backups,
        Needs::Action("coffer:ListBackups"), "The backups in a target, the newest first";
    CreateBackup: Post "/api/v1/backups", () => 202 BackupJob,
        Needs::Action("coffer:CreateBackup"), "Begins a backup of the whole store";
    VerifyBackups: Post "/api/v1/backups/verify", () => 202 BackupJob,
        Needs::Action("coffer:VerifyBackups"), "Begins to read every byte of a target";
    RestoreBucket: Post "/api/v1/backups/restore", () => 202 BackupJob,
        Needs::Action("coffer:RestoreBucket"), "Begins to bring a bucket back from a backup";
    CancelBackupJob: Delete "/api/v1/backups/job", () => 204 (),
        Needs::Action("coffer:CancelBackupJob"), "Stops a backup, a verification or a restore";
    SetBackupRemote: Put "/api/v1/backups/remote", () => 204 (),
        Needs::Action("coffer:SetBackupRemote"), "Sets the endpoint and the key of s3:// targets";
    ListAuditEntries: Get "/api/v1/audit", () => 200 AuditEntries,
        Needs::Action("coffer:ListAuditEntries"), "Who did what in the account, the newest first";
}

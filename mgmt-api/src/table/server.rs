//! The endpoints for health, alerts, metrics, settings, nodes, drives, backups and the audit log.

use coffer_types::BucketName;

use crate::audit::{AuditStatus, GetAuditStatus, SetBucketAudit};
use crate::{
    AddDrive, Alerts, AuditEntries, BackgroundJobs, BackupBuckets, BackupJob, BackupState, Backups,
    BeginRehearsal, BeginScrub, CancelBackupJob, CancelDrain, CancelNodeDrain, CancelScrub,
    ChangedNode, CheckConnection, Checks, CreateBackup, Drain, DrainDrive, DrainNode, Drives,
    EndRehearsal, GetBackupState, GetOverview, GetPutBack, GetScrub, GetSiteStatus,
    GetSiteVerification, ListAlerts, ListAuditEntries, ListBackgroundJobs, ListBackupBuckets,
    ListBackups, ListDrives, ListMetrics, ListNodes, ListSettings, ListUnreadableObjects, Metrics,
    Needs, NodeDrain, Nodes, Overview, PairSite, ParityChange, PromoteSite, PutBack, PutBackKept,
    ReadmitNode, RemoveNode, ResolveSite, RestoreBucket, ResumeRestoredStore, RunSpeedTest, Scrub,
    SetAlertSettings, SetBackupRemote, SetPace, SetParity, Settings, SilenceAlert, SiteStatus,
    SiteVerification, SpeedTest, TestAlerts, Trace, TraceRequests, UnpairSite, UnreadableObjects,
    UnsilenceAlert, VerifyBackups, VerifySite,
};

endpoints! {
    GetOverview: Get "/api/v1/overview", () => 200 Overview,
        Needs::Action("coffer:GetOverview"), "Get health, capacity, traffic and alerts";
    ListAlerts: Get "/api/v1/alerts", () => 200 Alerts,
        Needs::Action("coffer:GetOverview"), "List alerts, silences and recipients";
    SetAlertSettings: Put "/api/v1/alerts/settings", () => 200 Checks,
        Needs::Action("coffer:ConfigureAlerts"), "Set the recipients and thresholds of alerts";
    TestAlerts: Post "/api/v1/alerts/test", () => 200 Checks,
        Needs::Action("coffer:ConfigureAlerts"), "Send a test message to the recipients of alerts";
    SilenceAlert: Put "/api/v1/alerts/silences", () => 204 (),
        Needs::Action("coffer:SilenceAlerts"), "Silence an alert or a kind until a time";
    UnsilenceAlert: Delete "/api/v1/alerts/silences", () => 204 (),
        Needs::Action("coffer:SilenceAlerts"), "End a silence";
    ListBackgroundJobs: Get "/api/v1/background-jobs", () => 200 BackgroundJobs,
        Needs::Action("coffer:GetOverview"), "List the background jobs of all nodes";
    ListMetrics: Get "/api/v1/metrics", () => 200 Metrics,
        Needs::Action("coffer:ListMetrics"), "Get S3 request metrics for an hour, day or month";
    TraceRequests: Post "/api/v1/diagnostics/trace", () => 200 Trace,
        Needs::Action("coffer:TraceRequests"), "Take the requests that finished since the last call";
    CheckConnection: Post "/api/v1/diagnostics/connection", () => 200 Checks,
        Needs::Action("coffer:RunDiagnostics"), "Check what a proxy does to a request";
    RunSpeedTest: Post "/api/v1/diagnostics/speed", () => 200 SpeedTest,
        Needs::Action("coffer:RunDiagnostics"), "Measure the drives and links of a node";
    ListSettings: Get "/api/v1/settings", () => 200 Settings,
        Needs::Action("coffer:ListSettings"), "List settings with their values and sources";
    ListNodes: Get "/api/v1/nodes", () => 200 Nodes,
        Needs::Action("coffer:GetOverview"), "List the nodes of the cluster";
    DrainNode: Post "/api/v1/nodes/drain", () => 202 NodeDrain,
        Needs::Action("coffer:DrainNode"), "Start or preview draining a node";
    CancelNodeDrain: Post "/api/v1/nodes/cancel-drain", () => 200 ChangedNode,
        Needs::Action("coffer:CancelNodeDrain"), "Cancel draining a node";
    RemoveNode: Post "/api/v1/nodes/remove", () => 200 ChangedNode,
        Needs::Action("coffer:RemoveNode"), "Remove a dead node";
    ReadmitNode: Post "/api/v1/nodes/readmit", () => 200 ChangedNode,
        Needs::Action("coffer:ReadmitNode"), "Let a node that was given up hand in its shards";
    SetParity: Post "/api/v1/nodes/parity", () => 202 ParityChange,
        Needs::Action("coffer:SetParity"), "Change or preview the parity of the cluster";
    ListDrives: Get "/api/v1/drives", () => 200 Drives,
        Needs::Action("coffer:GetOverview"), "List drives and their redundancy";
    AddDrive: Post "/api/v1/drives", () => 204 (),
        Needs::Action("coffer:AddDrive"), "Add an empty directory as a drive";
    DrainDrive: Post "/api/v1/drives/drain", () => 202 Drain,
        Needs::Action("coffer:DrainDrive"), "Start or preview draining a drive";
    CancelDrain: Post "/api/v1/drives/cancel-drain", () => 204 (),
        Needs::Action("coffer:CancelDrain"), "Cancel draining a drive";
    SetPace: Post "/api/v1/drives/pace", () => 204 (),
        Needs::Action("coffer:SetPace"), "Throttle or pause rebuilds and rebalancing";
    GetScrub: Get "/api/v1/scrub", () => 200 Scrub,
        Needs::Action("coffer:GetOverview"), "Get the last and the running scrub";
    BeginScrub: Post "/api/v1/scrub", () => 202 Scrub,
        Needs::Action("coffer:BeginScrub"), "Start a scrub that verifies all checksums";
    CancelScrub: Delete "/api/v1/scrub", () => 204 (),
        Needs::Action("coffer:CancelScrub"), "Cancel the running scrub";
    ListUnreadableObjects: Get "/api/v1/unreadable", () => 200 UnreadableObjects,
        Needs::Action("coffer:ListUnreadableObjects"), "List the versions that cannot be read";
    GetBackupState: Get "/api/v1/backups/state", () => 200 BackupState,
        Needs::Action("coffer:ListBackups"), "Get the backup schedule and recent jobs";
    ListBackups: Get "/api/v1/backups", () => 200 Backups,
        Needs::Action("coffer:ListBackups"), "List the backups in a target, newest first";
    ListBackupBuckets: Get "/api/v1/backups/buckets", () => 200 BackupBuckets,
        Needs::Action("coffer:RestoreBucket"), "List the buckets in a backup";
    CreateBackup: Post "/api/v1/backups", () => 202 BackupJob,
        Needs::Action("coffer:CreateBackup"), "Start a backup of the whole store";
    VerifyBackups: Post "/api/v1/backups/verify", () => 202 BackupJob,
        Needs::Action("coffer:VerifyBackups"), "Start verifying the backups in a target";
    RestoreBucket: Post "/api/v1/backups/restore", () => 202 BackupJob,
        Needs::Action("coffer:RestoreBucket"), "Start restoring a bucket from a backup";
    ResumeRestoredStore: Post "/api/v1/backups/resume", () => 204 (),
        Needs::Action("coffer:RestoreBucket"), "Resume what a restored store has paused";
    CancelBackupJob: Delete "/api/v1/backups/job", () => 204 (),
        Needs::Action("coffer:CancelBackupJob"), "Cancel a backup, verification or restore";
    SetBackupRemote: Put "/api/v1/backups/remote", () => 204 (),
        Needs::Action("coffer:SetBackupRemote"), "Set the endpoint and key of s3:// targets";
    ListAuditEntries: Get "/api/v1/audit", () => 200 AuditEntries,
        Needs::Action("coffer:ListAuditEntries"), "List the audit log, newest first";
    GetAuditStatus: Get "/api/v1/audit/status", () => 200 AuditStatus,
        Needs::Action("coffer:ListAuditFiles"), "Get the audit files' heads and the audited buckets";
    SetBucketAudit: Put "/api/v1/buckets/{bucket}/audit", BucketName => 204 (),
        Needs::Action("coffer:SetBucketAudit"), "Turn the auditing of object writes on or off";
    GetSiteStatus: Get "/api/v1/site", () => 200 SiteStatus,
        Needs::Action("coffer:GetOverview"), "Get the roles of both sites, and the standby's lag";
    PairSite: Post "/api/v1/site/pair", () => 200 SiteStatus,
        Needs::Action("coffer:ManageSite"), "Make an empty store the standby of this one";
    PromoteSite: Post "/api/v1/site/promote", () => 200 SiteStatus,
        Needs::Action("coffer:ManageSite"), "Begin to make this site the primary";
    ResolveSite: Post "/api/v1/site/resolve", () => 200 SiteStatus,
        Needs::Action("coffer:ManageSite"), "End a conflict by making this site the primary";
    BeginRehearsal: Post "/api/v1/site/rehearsal/begin", () => 200 SiteStatus,
        Needs::Action("coffer:ManageSite"), "Make this standby accept writes that it will discard";
    EndRehearsal: Post "/api/v1/site/rehearsal/end", () => 200 SiteStatus,
        Needs::Action("coffer:ManageSite"), "Begin to discard the writes of a rehearsal";
    VerifySite: Post "/api/v1/site/verification", () => 200 SiteVerification,
        Needs::Action("coffer:ManageSite"), "Begin to compare everything that both sites have";
    GetSiteVerification: Get "/api/v1/site/verification", () => 200 SiteVerification,
        Needs::Action("coffer:ManageSite"), "Get what the last comparison has found";
    PutBackKept: Post "/api/v1/site/put-back", () => 200 PutBack,
        Needs::Action("coffer:ManageSite"), "Begin to put kept changes back, or to preview that";
    GetPutBack: Get "/api/v1/site/put-back", () => 200 PutBack,
        Needs::Action("coffer:ManageSite"), "Get how far putting kept changes back is";
    UnpairSite: Post "/api/v1/site/unpair", () => 200 SiteStatus,
        Needs::Action("coffer:ManageSite"), "End the pair at this site";
}

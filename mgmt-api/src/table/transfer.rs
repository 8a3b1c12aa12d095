//! The endpoints for targets, tiers, imports, notifications and replication.

use coffer_types::{BucketName, TargetName};

use crate::{
    BucketReplication, CancelImport, ControlBucketReplication, ControlNotifications, CreateTarget,
    CreateTier, DeleteTarget, DeleteTier, Deliveries, GetBucketReplication, GetImport,
    GetNotifications, GetTarget, ImportJob, Imports, JobId, ListDeliveries, ListImports,
    ListTargets, ListTiers, Needs, Notifications, PreviewTier, ReleaseTierBackups, ReleasedBackups,
    SetBucketReplication, SetNotifications, StartImport, TargetInfo, TargetTest, Targets,
    TestTarget, TierClass, TierInfo, TierPreview, Tiers, UpdateTarget, UpdateTier,
};

endpoints! {
    ListTargets: Get "/api/v1/targets", () => 200 Targets,
        Needs::Action("coffer:ListTargets"), "List the targets";
    GetTarget: Get "/api/v1/targets/{target}", TargetName => 200 TargetInfo,
        Needs::Action("coffer:ListTargets"), "Get a target";
    CreateTarget: Post "/api/v1/targets", () => 201 TargetInfo,
        Needs::Action("coffer:CreateTarget"), "Create a target";
    UpdateTarget: Put "/api/v1/targets/{target}", TargetName => 200 TargetInfo,
        Needs::Action("coffer:UpdateTarget"), "Change settings of a target";
    TestTarget: Post "/api/v1/targets/{target}/test", TargetName => 200 TargetTest,
        Needs::Action("coffer:UseTarget"), "Connect to a target with its credentials";
    DeleteTarget: Delete "/api/v1/targets/{target}", TargetName => 204 (),
        Needs::Action("coffer:DeleteTarget"), "Delete a target";
    ListTiers: Get "/api/v1/tiers", () => 200 Tiers,
        Needs::Action("coffer:ListTiers"), "List the tiers";
    CreateTier: Post "/api/v1/tiers", () => 201 TierInfo,
        Needs::Action("coffer:ManageTiers"), "Test a bucket, and make it the tier of a storage class";
    UpdateTier: Put "/api/v1/tiers/{class}", TierClass => 200 TierInfo,
        Needs::Action("coffer:ManageTiers"), "Confirm, drain, claim or change a tier";
    PreviewTier: Get "/api/v1/tiers/{class}/preview", TierClass => 200 TierPreview,
        Needs::Action("coffer:ManageTiers"), "Show what confirming a tier would move";
    DeleteTier: Delete "/api/v1/tiers/{class}", TierClass => 204 (),
        Needs::Action("coffer:ManageTiers"), "Delete an empty tier";
    ReleaseTierBackups: Post "/api/v1/tier-backups/release", () => 200 ReleasedBackups,
        Needs::Action("coffer:ManageTiers"), "Stop keeping deleted data in the tiers for old backups";
    StartImport: Post "/api/v1/imports", () => 202 ImportJob,
        Needs::Action("coffer:ImportBuckets"), "Start to import buckets or packages from a target";
    ListImports: Get "/api/v1/imports", () => 200 Imports,
        Needs::Action("coffer:ImportBuckets"), "List recent imports";
    GetImport: Get "/api/v1/imports/{job}", JobId => 200 ImportJob,
        Needs::Action("coffer:ImportBuckets"), "Get the progress and report of an import";
    CancelImport: Post "/api/v1/imports/{job}/cancel", JobId => 200 ImportJob,
        Needs::Action("coffer:ImportBuckets"), "Cancel an import";
    GetNotifications: Get "/api/v1/buckets/{bucket}/notifications", BucketName => 200 Notifications,
        Needs::Action("s3:GetBucketNotification"), "Get the notification rules and their state";
    SetNotifications: Put "/api/v1/buckets/{bucket}/notifications", BucketName => 204 (),
        Needs::Action("s3:PutBucketNotification"), "Replace the notification rules";
    ControlNotifications: Post "/api/v1/buckets/{bucket}/notifications/control", BucketName => 204 (),
        Needs::Action("s3:PutBucketNotification"), "Retry, replay, skip or drop events";
    GetBucketReplication: Get "/api/v1/buckets/{bucket}/replication", BucketName => 200 BucketReplication,
        Needs::Action("s3:GetReplicationConfiguration"), "Get the replication rules and their state";
    SetBucketReplication: Put "/api/v1/buckets/{bucket}/replication", BucketName => 204 (),
        Needs::Action("s3:PutReplicationConfiguration"), "Replace the replication rules";
    ControlBucketReplication: Post "/api/v1/buckets/{bucket}/replication/control", BucketName => 204 (),
        Needs::Action("s3:PutReplicationConfiguration"), "Retry, resync or test replication";
    ListDeliveries: Get "/api/v1/deliveries", () => 200 Deliveries,
        Needs::Action("coffer:ListTargets"), "List the destinations of all buckets, with access logs and inventories";
}

//! The endpoints for the settings of a bucket.

use coffer_types::BucketName;

use crate::{
    BucketCompression, BucketSettings, DeleteBucketAcl, DeleteBucketEncryption, DeleteBucketTags,
    DeleteCors, DeleteDefaultRetention, DeleteInventory, DeleteLifecycle, DeleteLogging,
    DeleteOwnership, DeleteWebsite, GetBucketCompression, GetBucketSettings, GetLifecycleStatus,
    LifecyclePreview, LifecycleStatus, Needs, PreviewLifecycle, SetBucketAcl, SetBucketCompression,
    SetBucketEncryption, SetBucketTags, SetCors, SetInventory, SetLifecycle, SetLogging,
    SetObjectLock, SetOwnership, SetPublicAccessBlock, SetWebsite,
};

endpoints! {
    GetBucketSettings: Get "/api/v1/buckets/{bucket}/settings", BucketName => 200 BucketSettings,
        Needs::Sender, "Get the settings of a bucket that the caller may read";
    SetBucketTags: Put "/api/v1/buckets/{bucket}/tags", BucketName => 204 (),
        Needs::Action("s3:PutBucketTagging"), "Replace a bucket's tags";
    DeleteBucketTags: Delete "/api/v1/buckets/{bucket}/tags", BucketName => 204 (),
        Needs::Action("s3:PutBucketTagging"), "Remove a bucket's tags";
    SetCors: Put "/api/v1/buckets/{bucket}/cors", BucketName => 204 (),
        Needs::Action("s3:PutBucketCORS"), "Replace a bucket's CORS rules";
    DeleteCors: Delete "/api/v1/buckets/{bucket}/cors", BucketName => 204 (),
        Needs::Action("s3:PutBucketCORS"), "Remove a bucket's CORS rules";
    SetWebsite: Put "/api/v1/buckets/{bucket}/website", BucketName => 204 (),
        Needs::Action("s3:PutBucketWebsite"), "Serve a bucket as a static website";
    DeleteWebsite: Delete "/api/v1/buckets/{bucket}/website", BucketName => 204 (),
        Needs::Action("s3:DeleteBucketWebsite"), "Stop serving a bucket as a website";
    SetLogging: Put "/api/v1/buckets/{bucket}/logging", BucketName => 204 (),
        Needs::Action("s3:PutBucketLogging"), "Deliver a bucket's access log to a bucket";
    DeleteLogging: Delete "/api/v1/buckets/{bucket}/logging", BucketName => 204 (),
        Needs::Action("s3:PutBucketLogging"), "Disable a bucket's access log";
    SetInventory: Put "/api/v1/buckets/{bucket}/inventory", BucketName => 204 (),
        Needs::Action("s3:PutInventoryConfiguration"), "Add or replace an inventory";
    DeleteInventory: Delete "/api/v1/buckets/{bucket}/inventory", BucketName => 204 (),
        Needs::Action("s3:PutInventoryConfiguration"), "Delete an inventory";
    SetOwnership: Put "/api/v1/buckets/{bucket}/ownership", BucketName => 204 (),
        Needs::Action("s3:PutBucketOwnershipControls"), "Set object ownership";
    DeleteOwnership: Delete "/api/v1/buckets/{bucket}/ownership", BucketName => 204 (),
        Needs::Action("s3:PutBucketOwnershipControls"), "Remove ownership controls";
    SetBucketAcl: Put "/api/v1/buckets/{bucket}/acl", BucketName => 204 (),
        Needs::Action("s3:PutBucketAcl"), "Replace a bucket's ACL";
    DeleteBucketAcl: Delete "/api/v1/buckets/{bucket}/acl", BucketName => 204 (),
        Needs::Action("s3:PutBucketAcl"), "Reset a bucket's ACL to private";
    SetPublicAccessBlock: Put "/api/v1/buckets/{bucket}/public-access-block", BucketName => 204 (),
        Needs::Action("s3:PutBucketPublicAccessBlock"), "Set the public access block";
    SetLifecycle: Put "/api/v1/buckets/{bucket}/lifecycle", BucketName => 204 (),
        Needs::Action("s3:PutLifecycleConfiguration"), "Replace the lifecycle rules";
    DeleteLifecycle: Delete "/api/v1/buckets/{bucket}/lifecycle", BucketName => 204 (),
        Needs::Action("s3:PutLifecycleConfiguration"), "Remove the lifecycle rules";
    PreviewLifecycle: Post "/api/v1/buckets/{bucket}/lifecycle/preview", BucketName => 200 LifecyclePreview,
        Needs::Action("s3:ListBucketVersions"), "Count what lifecycle rules would delete";
    GetLifecycleStatus: Get "/api/v1/buckets/{bucket}/lifecycle/status", BucketName => 200 LifecycleStatus,
        Needs::Action("s3:GetLifecycleConfiguration"), "Get the progress of lifecycle rules";
    SetObjectLock: Put "/api/v1/buckets/{bucket}/object-lock", BucketName => 204 (),
        Needs::Action("s3:PutBucketObjectLockConfiguration"), "Enable and configure object lock";
    DeleteDefaultRetention: Delete "/api/v1/buckets/{bucket}/object-lock/retention", BucketName => 204 (),
        Needs::Action("s3:PutBucketObjectLockConfiguration"), "Remove the default retention";
    SetBucketEncryption: Put "/api/v1/buckets/{bucket}/encryption", BucketName => 204 (),
        Needs::Action("s3:PutEncryptionConfiguration"), "Set the default encryption";
    DeleteBucketEncryption: Delete "/api/v1/buckets/{bucket}/encryption", BucketName => 204 (),
        Needs::Action("s3:PutEncryptionConfiguration"), "Remove the default encryption";
    GetBucketCompression: Get "/api/v1/buckets/{bucket}/compression", BucketName => 200 BucketCompression,
        Needs::Action("s3:ListBucket"), "Get a bucket's compression and the space that it saves";
    SetBucketCompression: Put "/api/v1/buckets/{bucket}/compression", BucketName => 200 BucketCompression,
        Needs::Action("coffer:SetBucketCompression"), "Set which new objects are compressed";
}

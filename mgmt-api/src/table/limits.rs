//! The endpoints for bucket quotas and rate limits.

use coffer_types::BucketName;

use crate::{
    BucketQuota, DeleteBucketQuota, DeleteRateLimit, GetBucketQuota, Limits, ListLimits, Needs,
    SetBucketQuota, SetRateLimit,
};

endpoints! {
    ListLimits: Get "/api/v1/limits", () => 200 Limits,
        Needs::Action("coffer:ListLimits"), "List quotas, rate limits and throttled callers";
    SetRateLimit: Put "/api/v1/limits/rates", () => 204 (),
        Needs::Action("coffer:SetRateLimit"), "Set a rate limit";
    DeleteRateLimit: Delete "/api/v1/limits/rates", () => 204 (),
        Needs::Action("coffer:SetRateLimit"), "Remove a rate limit";
    GetBucketQuota: Get "/api/v1/buckets/{bucket}/quota", BucketName => 200 BucketQuota,
        Needs::Action("s3:ListBucket"), "Get a bucket's quota and usage";
    SetBucketQuota: Put "/api/v1/buckets/{bucket}/quota", BucketName => 200 BucketQuota,
        Needs::Action("coffer:SetBucketQuota"), "Set a bucket's quota";
    DeleteBucketQuota: Delete "/api/v1/buckets/{bucket}/quota", BucketName => 200 BucketQuota,
        Needs::Action("coffer:SetBucketQuota"), "Remove a bucket's quota";
}

//! The endpoints for buckets.

use coffer_types::BucketName;

use crate::{
    Bucket, BucketUsers, Buckets, CreateBucket, DeleteBucket, Emptied, EmptyBucket, GetBucket,
    ListBucketUsers, ListBuckets, ListReaders, ListSweeps, Needs, Readers, SetVersioning, Sweeps,
};

endpoints! {
    ListBuckets: Get "/api/v1/buckets", () => 200 Buckets,
        Needs::Sender, "Lists the buckets that the caller can access, with their sizes";
    CreateBucket: Post "/api/v1/buckets", () => 201 Bucket,
        Needs::Action("s3:CreateBucket"), "Creates a bucket";
    GetBucket: Get "/api/v1/buckets/{bucket}", BucketName => 200 Bucket,
        Needs::Action("s3:ListBucket"), "Returns a bucket's size, versioning state and access status";
    DeleteBucket: Delete "/api/v1/buckets/{bucket}", BucketName => 204 (),
        Needs::Action("s3:DeleteBucket"), "Deletes an empty bucket";
    SetVersioning: Put "/api/v1/buckets/{bucket}/versioning", BucketName => 204 (),
        Needs::Action("s3:PutBucketVersioning"), "Enables or suspends versioning";
    EmptyBucket: Post "/api/v1/buckets/{bucket}/empty", BucketName => 202 Emptied,
        Needs::Action("coffer:EmptyBucket"), "Permanently deletes all versions in a bucket or prefix";
    ListSweeps: Get "/api/v1/buckets/{bucket}/sweeps", BucketName => 200 Sweeps,
        Needs::Action("coffer:ListBucketSweeps"), "Lists bulk deletions that are still reclaiming space";
    ListReaders: Get "/api/v1/buckets/{bucket}/readers", BucketName => 200 Readers,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Lists who can read an object, and why";
    ListBucketUsers: Get "/api/v1/buckets/{bucket}/users", BucketName => 200 BucketUsers,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Lists the users with access to a bucket";
}

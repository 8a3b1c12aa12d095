//! The endpoints for buckets and their settings.

use coffer_types::BucketName;

use crate::{
    Bucket, Buckets, CreateBucket, DeleteBucket, Emptied, EmptyBucket, GetBucket, ListBuckets,
    ListReaders, ListSweeps, Needs, Readers, SetVersioning, Sweeps,
};

endpoints! {
    ListBuckets: Get "/api/v1/buckets", () => 200 Buckets,
        Needs::Sender, "The buckets in which whoever asks may do anything, with their sizes";
    CreateBucket: Post "/api/v1/buckets", () => 201 Bucket,
        Needs::Action("s3:CreateBucket"), "Creates a bucket";
    GetBucket: Get "/api/v1/buckets/{bucket}", BucketName => 200 Bucket,
        Needs::Action("s3:ListBucket"), "What is in a bucket, and whether it keeps versions";
    DeleteBucket: Delete "/api/v1/buckets/{bucket}", BucketName => 204 (),
        Needs::Action("s3:DeleteBucket"), "Deletes an empty bucket";
    SetVersioning: Put "/api/v1/buckets/{bucket}/versioning", BucketName => 204 (),
        Needs::Action("s3:PutBucketVersioning"), "Keeps replaced and deleted versions, or not";
    EmptyBucket: Post "/api/v1/buckets/{bucket}/empty", BucketName => 202 Emptied,
        Needs::Action("coffer:EmptyBucket"), "Deletes everything in a bucket, or below a prefix";
    ListSweeps: Get "/api/v1/buckets/{bucket}/sweeps", BucketName => 200 Sweeps,
        Needs::Action("coffer:ListBucketSweeps"), "What was deleted and still takes up space";
    ListReaders: Get "/api/v1/buckets/{bucket}/readers", BucketName => 200 Readers,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Who may read an object, and why";
}

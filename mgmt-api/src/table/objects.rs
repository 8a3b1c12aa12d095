//! The endpoints for objects, their versions, and jobs on many of them.

use coffer_types::BucketName;

use crate::{
    DeleteObjects, Deleted, ListObjects, ListParts, ListUploads, ListVersions, Needs, Objects,
    Parts, RestoreVersion, Uploads, Version, Versions,
};

endpoints! {
    ListObjects: Get "/api/v1/buckets/{bucket}/objects", BucketName => 200 Objects,
        Needs::Action("s3:ListBucket"), "Folders and objects below a prefix";
    ListVersions: Get "/api/v1/buckets/{bucket}/versions", BucketName => 200 Versions,
        Needs::Action("s3:ListBucketVersions"), "The versions of one object, the newest first";
    RestoreVersion: Post "/api/v1/buckets/{bucket}/restore", BucketName => 200 Version,
        Needs::Action("s3:PutObject"), "Makes an old version of an object the newest again";
    DeleteObjects: Post "/api/v1/buckets/{bucket}/delete", BucketName => 200 Deleted,
        Needs::Action("s3:DeleteObject"), "Deletes objects, or versions of them";
    ListUploads: Get "/api/v1/buckets/{bucket}/uploads", BucketName => 200 Uploads,
        Needs::Action("s3:ListBucketMultipartUploads"), "The open uploads of one object";
    ListParts: Get "/api/v1/buckets/{bucket}/parts", BucketName => 200 Parts,
        Needs::Action("s3:ListMultipartUploadParts"), "The parts that an open upload has";
}

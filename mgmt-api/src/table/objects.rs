//! The endpoints for objects, their versions, and jobs on many of them.

use coffer_types::BucketName;

use crate::{
    ArchiveListing, CancelJob, CountObjects, CreateJob, CreateZipDownload, DeleteObjectTags,
    DeleteObjects, Deleted, GetJob, GetObjectDetails, Job, JobFailures, JobId, Jobs, ListArchive,
    ListJobFailures, ListJobs, ListObjects, ListParts, ListUploads, ListVersions, Needs,
    ObjectCount, ObjectDetails, Objects, Parts, RestoreFromTier, RestoreVersion, SearchObjects,
    SearchResults, SetLegalHold, SetObjectAcl, SetObjectTags, SetRetention, UpdateMetadata,
    Uploads, Version, Versions, ZipDownload,
};

endpoints! {
    ListObjects: Get "/api/v1/buckets/{bucket}/objects", BucketName => 200 Objects,
        Needs::Action("s3:ListBucket"), "List the folders and objects under a prefix";
    ListVersions: Get "/api/v1/buckets/{bucket}/versions", BucketName => 200 Versions,
        Needs::Action("s3:ListBucketVersions"), "List the versions of an object, newest first";
    RestoreVersion: Post "/api/v1/buckets/{bucket}/restore", BucketName => 200 Version,
        Needs::Action("s3:PutObject"), "Restore a previous version as the latest version";
    DeleteObjects: Post "/api/v1/buckets/{bucket}/delete", BucketName => 200 Deleted,
        Needs::Action("s3:DeleteObject"), "Delete objects or specific versions";
    ListUploads: Get "/api/v1/buckets/{bucket}/uploads", BucketName => 200 Uploads,
        Needs::Action("s3:ListBucketMultipartUploads"), "List incomplete multipart uploads";
    ListParts: Get "/api/v1/buckets/{bucket}/parts", BucketName => 200 Parts,
        Needs::Action("s3:ListMultipartUploadParts"), "List the parts of a multipart upload";
    SearchObjects: Get "/api/v1/buckets/{bucket}/search", BucketName => 200 SearchResults,
        Needs::Action("s3:ListBucket"), "Search and sort objects, now or as of an earlier time";
    CountObjects: Post "/api/v1/buckets/{bucket}/count", BucketName => 200 ObjectCount,
        Needs::Action("s3:ListBucket"), "Count the objects, versions and bytes of a selection";
    GetObjectDetails: Get "/api/v1/buckets/{bucket}/object", BucketName => 200 ObjectDetails,
        Needs::Action("s3:GetObject"), "Get the properties and metadata of an object";
    UpdateMetadata: Put "/api/v1/buckets/{bucket}/metadata", BucketName => 200 ObjectDetails,
        Needs::Action("s3:PutObject"), "Replace the headers and metadata of an object";
    SetObjectTags: Put "/api/v1/buckets/{bucket}/object/tags", BucketName => 204 (),
        Needs::Action("s3:PutObjectTagging"), "Replace an object's tags";
    DeleteObjectTags: Delete "/api/v1/buckets/{bucket}/object/tags", BucketName => 204 (),
        Needs::Action("s3:DeleteObjectTagging"), "Remove an object's tags";
    SetObjectAcl: Put "/api/v1/buckets/{bucket}/object/acl", BucketName => 204 (),
        Needs::Action("s3:PutObjectAcl"), "Replace an object's ACL";
    SetRetention: Put "/api/v1/buckets/{bucket}/object/retention", BucketName => 204 (),
        Needs::Action("s3:PutObjectRetention"), "Set or remove a version's retention";
    SetLegalHold: Put "/api/v1/buckets/{bucket}/object/legal-hold", BucketName => 204 (),
        Needs::Action("s3:PutObjectLegalHold"), "Place or lift a version's legal hold";
    RestoreFromTier: Put "/api/v1/buckets/{bucket}/object/restore", BucketName => 204 (),
        Needs::Action("s3:RestoreObject"), "Keep a version of a tier on the drives for some days";
    ListArchive: Get "/api/v1/buckets/{bucket}/archive", BucketName => 200 ArchiveListing,
        Needs::Action("s3:GetObject"), "List the files in a zip or tar archive";
    CreateZipDownload: Post "/api/v1/buckets/{bucket}/downloads", BucketName => 201 ZipDownload,
        Needs::Action("s3:GetObject"), "Prepare a zip download of a selection";
    CreateJob: Post "/api/v1/buckets/{bucket}/jobs", BucketName => 202 Job,
        Needs::Sender, "Start a job that deletes, copies, moves or restores a selection";
    ListJobs: Get "/api/v1/jobs", () => 200 Jobs,
        Needs::Sender, "List jobs, newest first";
    GetJob: Get "/api/v1/jobs/{job}", JobId => 200 Job,
        Needs::Sender, "Get the status and progress of a job";
    CancelJob: Post "/api/v1/jobs/{job}/cancel", JobId => 200 Job,
        Needs::Sender, "Cancel a running job";
    ListJobFailures: Get "/api/v1/jobs/{job}/failures", JobId => 200 JobFailures,
        Needs::Sender, "List the objects that a job failed on";
}

//! One operation of the S3 API per file. Each file converts the parsed request to a request for the
//! engine, and the result to a response, and links to its page of the API reference. The
//! operations on simple bucket settings share `simple_setting`.

pub(crate) mod abort_multipart_upload;
pub(crate) mod complete_multipart_upload;
pub(crate) mod copy_object;
pub(crate) mod create_bucket;
pub(crate) mod create_multipart_upload;
pub(crate) mod delete_bucket;
pub(crate) mod delete_bucket_encryption;
pub(crate) mod delete_bucket_lifecycle;
pub(crate) mod delete_bucket_ownership_controls;
pub(crate) mod delete_bucket_policy;
pub(crate) mod delete_bucket_replication;
pub(crate) mod delete_object;
pub(crate) mod delete_object_tagging;
pub(crate) mod delete_objects;
pub(crate) mod delete_public_access_block;
pub(crate) mod get_bucket_acl;
pub(crate) mod get_bucket_encryption;
pub(crate) mod get_bucket_lifecycle_configuration;
pub(crate) mod get_bucket_location;
pub(crate) mod get_bucket_notification_configuration;
pub(crate) mod get_bucket_ownership_controls;
pub(crate) mod get_bucket_policy;
pub(crate) mod get_bucket_policy_status;
pub(crate) mod get_bucket_replication;
pub(crate) mod get_bucket_versioning;
pub(crate) mod get_object;
pub(crate) mod get_object_acl;
pub(crate) mod get_object_attributes;
pub(crate) mod get_object_legal_hold;
pub(crate) mod get_object_lock_configuration;
pub(crate) mod get_object_retention;
pub(crate) mod get_object_tagging;
pub(crate) mod get_public_access_block;
pub(crate) mod head_bucket;
pub(crate) mod head_object;
pub(crate) mod list_buckets;
pub(crate) mod list_multipart_uploads;
pub(crate) mod list_object_versions;
pub(crate) mod list_objects;
pub(crate) mod list_objects_v2;
pub(crate) mod list_parts;
pub(crate) mod put_bucket_acl;
pub(crate) mod put_bucket_encryption;
pub(crate) mod put_bucket_lifecycle_configuration;
pub(crate) mod put_bucket_notification_configuration;
pub(crate) mod put_bucket_ownership_controls;
pub(crate) mod put_bucket_policy;
pub(crate) mod put_bucket_replication;
pub(crate) mod put_bucket_versioning;
pub(crate) mod put_object;
pub(crate) mod put_object_acl;
pub(crate) mod put_object_legal_hold;
pub(crate) mod put_object_lock_configuration;
pub(crate) mod put_object_retention;
pub(crate) mod put_object_tagging;
pub(crate) mod put_public_access_block;
pub(crate) mod reports;
pub(crate) mod restore_object;
pub(crate) mod simple_setting;
pub(crate) mod upload_part;
pub(crate) mod upload_part_copy;

// These share a file.
pub(crate) use self::{
    reports as delete_bucket_inventory_configuration,
    reports as get_bucket_inventory_configuration, reports as get_bucket_logging,
    reports as list_bucket_inventory_configurations, reports as put_bucket_inventory_configuration,
    reports as put_bucket_logging,
};

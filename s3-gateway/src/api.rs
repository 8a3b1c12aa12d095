//! The operations as the protocol library calls them, each handed to its file in `ops/`.

use std::sync::Arc;

use coffer_access::cors::Cors;
use coffer_access::website::Website;
use coffer_http_common::boxed_in_place;
use coffer_storage_engine::attributes::Tags;
// All of them: inputs and outputs of the operations below.
#[allow(clippy::wildcard_imports)]
use s3s::dto::*;
use s3s::{S3, S3Request, S3Response, S3Result};

use crate::asked::Api;
use crate::ops;
use crate::request::RequestState;
use crate::settings;
use crate::workarounds::reread;

/// The operations that the protocol library parses. Reads of objects go through
/// [`crate::route::ReadRoute`].
pub(crate) struct Operations(pub(crate) Arc<Api>);

/// Marks the start of an operation, and gives the request back what was hidden from the library.
fn begin<T>(request: &mut S3Request<T>) -> Arc<RequestState> {
    let state = RequestState::of(&request.extensions);
    state.begin();
    if state.verified().is_some() {
        reread::restore(request);
    }
    state
}

/// Declares the operations with their input and output. Each is implemented by the file of its name
/// in `ops/`, except those about settings that cannot be changed: [`settings::answer`] implements
/// all of them. Those on simple settings name their function in [`ops::simple_setting`].
///
/// They take their bucket's lock, and so do those marked `#[write_locks]`, which replace something
/// else that the management API edits. Otherwise a conditional write there could undo them. Their
/// body has arrived by then.
macro_rules! operations {
    (
        settings { $($setting:ident($setting_input:ident) -> $setting_output:ident;)+ }
        simple { $($simple:ident($simple_input:ident) -> $simple_output:ident = $verb:ident::<$document:ident>;)+ }
        $($(#[$locks:ident])? $operation:ident($input:ident) -> $output:ident;)+
    ) => {
        #[async_trait::async_trait]
        impl S3 for Operations {
            $(
                async fn $operation(
                    &self,
                    mut request: S3Request<$input>,
                ) -> S3Result<S3Response<$output>> {
                    let state = begin(&mut request);
                    $(
                        let lock = self.0.bucket_settings.$locks.of(&request.input.bucket);
                        let _shared = lock.read().await;
                    )?
                    let operation = || ops::$operation::$operation(&self.0, request);
                    let done = boxed_in_place(operation).await;
                    done.map_err(|failure| failure.into_s3(&state))
                }
            )+
            $(
                async fn $simple(
                    &self,
                    mut request: S3Request<$simple_input>,
                ) -> S3Result<S3Response<$simple_output>> {
                    let state = begin(&mut request);
                    let bucket = request.input.bucket.clone();
                    let lock = self.0.bucket_settings.write_locks.of(&bucket);
                    let _shared = lock.read().await;
                    let done = ops::simple_setting::$verb::<$document>(&self.0, &bucket, request);
                    done.await.map_err(|failure| failure.into_s3(&state))?;
                    Ok(S3Response::new(Default::default()))
                }
            )+
            $(
                async fn $setting(
                    &self,
                    mut request: S3Request<$setting_input>,
                ) -> S3Result<S3Response<$setting_output>> {
                    let state = begin(&mut request);
                    let done = settings::answer(&self.0, &request);
                    done.map_err(|failure| failure.into_s3(&state))?;
                    Ok(S3Response::new(Default::default()))
                }
            )+
        }
    };
}

operations! {
    settings {
        delete_bucket_analytics_configuration(DeleteBucketAnalyticsConfigurationInput) -> DeleteBucketAnalyticsConfigurationOutput;
        delete_bucket_intelligent_tiering_configuration(DeleteBucketIntelligentTieringConfigurationInput) -> DeleteBucketIntelligentTieringConfigurationOutput;
        delete_bucket_metadata_configuration(DeleteBucketMetadataConfigurationInput) -> DeleteBucketMetadataConfigurationOutput;
        delete_bucket_metadata_table_configuration(DeleteBucketMetadataTableConfigurationInput) -> DeleteBucketMetadataTableConfigurationOutput;
        delete_bucket_metrics_configuration(DeleteBucketMetricsConfigurationInput) -> DeleteBucketMetricsConfigurationOutput;
        get_bucket_abac(GetBucketAbacInput) -> GetBucketAbacOutput;
        get_bucket_accelerate_configuration(GetBucketAccelerateConfigurationInput) -> GetBucketAccelerateConfigurationOutput;
        get_bucket_analytics_configuration(GetBucketAnalyticsConfigurationInput) -> GetBucketAnalyticsConfigurationOutput;
        get_bucket_intelligent_tiering_configuration(GetBucketIntelligentTieringConfigurationInput) -> GetBucketIntelligentTieringConfigurationOutput;
        get_bucket_metadata_configuration(GetBucketMetadataConfigurationInput) -> GetBucketMetadataConfigurationOutput;
        get_bucket_metadata_table_configuration(GetBucketMetadataTableConfigurationInput) -> GetBucketMetadataTableConfigurationOutput;
        get_bucket_metrics_configuration(GetBucketMetricsConfigurationInput) -> GetBucketMetricsConfigurationOutput;
        get_bucket_request_payment(GetBucketRequestPaymentInput) -> GetBucketRequestPaymentOutput;
        list_bucket_analytics_configurations(ListBucketAnalyticsConfigurationsInput) -> ListBucketAnalyticsConfigurationsOutput;
        list_bucket_intelligent_tiering_configurations(ListBucketIntelligentTieringConfigurationsInput) -> ListBucketIntelligentTieringConfigurationsOutput;
        list_bucket_metrics_configurations(ListBucketMetricsConfigurationsInput) -> ListBucketMetricsConfigurationsOutput;
        put_bucket_abac(PutBucketAbacInput) -> PutBucketAbacOutput;
        put_bucket_accelerate_configuration(PutBucketAccelerateConfigurationInput) -> PutBucketAccelerateConfigurationOutput;
        put_bucket_request_payment(PutBucketRequestPaymentInput) -> PutBucketRequestPaymentOutput;
    }
    simple {
        get_bucket_cors(GetBucketCorsInput) -> GetBucketCorsOutput = get::<Cors>;
        put_bucket_cors(PutBucketCorsInput) -> PutBucketCorsOutput = put::<Cors>;
        delete_bucket_cors(DeleteBucketCorsInput) -> DeleteBucketCorsOutput = delete::<Cors>;
        get_bucket_tagging(GetBucketTaggingInput) -> GetBucketTaggingOutput = get::<Tags>;
        put_bucket_tagging(PutBucketTaggingInput) -> PutBucketTaggingOutput = put::<Tags>;
        delete_bucket_tagging(DeleteBucketTaggingInput) -> DeleteBucketTaggingOutput = delete::<Tags>;
        get_bucket_website(GetBucketWebsiteInput) -> GetBucketWebsiteOutput = get::<Website>;
        put_bucket_website(PutBucketWebsiteInput) -> PutBucketWebsiteOutput = put::<Website>;
        delete_bucket_website(DeleteBucketWebsiteInput) -> DeleteBucketWebsiteOutput = delete::<Website>;
    }
    #[write_locks] delete_bucket_encryption(DeleteBucketEncryptionInput) -> DeleteBucketEncryptionOutput;
    #[write_locks] delete_bucket_inventory_configuration(DeleteBucketInventoryConfigurationInput) -> DeleteBucketInventoryConfigurationOutput;
    #[write_locks] delete_bucket_lifecycle(DeleteBucketLifecycleInput) -> DeleteBucketLifecycleOutput;
    #[write_locks] delete_bucket_ownership_controls(DeleteBucketOwnershipControlsInput) -> DeleteBucketOwnershipControlsOutput;
    #[write_locks] delete_object_tagging(DeleteObjectTaggingInput) -> DeleteObjectTaggingOutput;
    #[write_locks] delete_public_access_block(DeletePublicAccessBlockInput) -> DeletePublicAccessBlockOutput;
    #[write_locks] put_bucket_acl(PutBucketAclInput) -> PutBucketAclOutput;
    #[write_locks] put_bucket_encryption(PutBucketEncryptionInput) -> PutBucketEncryptionOutput;
    #[write_locks] put_bucket_inventory_configuration(PutBucketInventoryConfigurationInput) -> PutBucketInventoryConfigurationOutput;
    #[write_locks] put_bucket_lifecycle_configuration(PutBucketLifecycleConfigurationInput) -> PutBucketLifecycleConfigurationOutput;
    #[write_locks] put_bucket_logging(PutBucketLoggingInput) -> PutBucketLoggingOutput;
    #[write_locks] put_bucket_ownership_controls(PutBucketOwnershipControlsInput) -> PutBucketOwnershipControlsOutput;
    #[write_locks] put_object_acl(PutObjectAclInput) -> PutObjectAclOutput;
    #[write_locks] put_object_lock_configuration(PutObjectLockConfigurationInput) -> PutObjectLockConfigurationOutput;
    #[write_locks] put_object_tagging(PutObjectTaggingInput) -> PutObjectTaggingOutput;
    #[write_locks] put_public_access_block(PutPublicAccessBlockInput) -> PutPublicAccessBlockOutput;
    abort_multipart_upload(AbortMultipartUploadInput) -> AbortMultipartUploadOutput;
    complete_multipart_upload(CompleteMultipartUploadInput) -> CompleteMultipartUploadOutput;
    copy_object(CopyObjectInput) -> CopyObjectOutput;
    create_bucket(CreateBucketInput) -> CreateBucketOutput;
    create_multipart_upload(CreateMultipartUploadInput) -> CreateMultipartUploadOutput;
    delete_bucket(DeleteBucketInput) -> DeleteBucketOutput;
    delete_bucket_policy(DeleteBucketPolicyInput) -> DeleteBucketPolicyOutput;
    delete_bucket_replication(DeleteBucketReplicationInput) -> DeleteBucketReplicationOutput;
    delete_object(DeleteObjectInput) -> DeleteObjectOutput;
    delete_objects(DeleteObjectsInput) -> DeleteObjectsOutput;
    get_bucket_acl(GetBucketAclInput) -> GetBucketAclOutput;
    get_bucket_encryption(GetBucketEncryptionInput) -> GetBucketEncryptionOutput;
    get_bucket_lifecycle_configuration(GetBucketLifecycleConfigurationInput) -> GetBucketLifecycleConfigurationOutput;
    get_bucket_location(GetBucketLocationInput) -> GetBucketLocationOutput;
    get_bucket_notification_configuration(GetBucketNotificationConfigurationInput) -> GetBucketNotificationConfigurationOutput;
    get_bucket_ownership_controls(GetBucketOwnershipControlsInput) -> GetBucketOwnershipControlsOutput;
    get_bucket_policy(GetBucketPolicyInput) -> GetBucketPolicyOutput;
    get_bucket_policy_status(GetBucketPolicyStatusInput) -> GetBucketPolicyStatusOutput;
    get_bucket_replication(GetBucketReplicationInput) -> GetBucketReplicationOutput;
    get_bucket_versioning(GetBucketVersioningInput) -> GetBucketVersioningOutput;
    get_object_acl(GetObjectAclInput) -> GetObjectAclOutput;
    get_object_attributes(GetObjectAttributesInput) -> GetObjectAttributesOutput;
    get_object_legal_hold(GetObjectLegalHoldInput) -> GetObjectLegalHoldOutput;
    get_object_lock_configuration(GetObjectLockConfigurationInput) -> GetObjectLockConfigurationOutput;
    get_object_retention(GetObjectRetentionInput) -> GetObjectRetentionOutput;
    get_object_tagging(GetObjectTaggingInput) -> GetObjectTaggingOutput;
    get_public_access_block(GetPublicAccessBlockInput) -> GetPublicAccessBlockOutput;
    head_bucket(HeadBucketInput) -> HeadBucketOutput;
    list_buckets(ListBucketsInput) -> ListBucketsOutput;
    list_multipart_uploads(ListMultipartUploadsInput) -> ListMultipartUploadsOutput;
    list_object_versions(ListObjectVersionsInput) -> ListObjectVersionsOutput;
    list_objects(ListObjectsInput) -> ListObjectsOutput;
    list_objects_v2(ListObjectsV2Input) -> ListObjectsV2Output;
    list_parts(ListPartsInput) -> ListPartsOutput;
    put_bucket_notification_configuration(PutBucketNotificationConfigurationInput) -> PutBucketNotificationConfigurationOutput;
    put_bucket_policy(PutBucketPolicyInput) -> PutBucketPolicyOutput;
    put_bucket_replication(PutBucketReplicationInput) -> PutBucketReplicationOutput;
    put_bucket_versioning(PutBucketVersioningInput) -> PutBucketVersioningOutput;
    put_object(PutObjectInput) -> PutObjectOutput;
    put_object_legal_hold(PutObjectLegalHoldInput) -> PutObjectLegalHoldOutput;
    put_object_retention(PutObjectRetentionInput) -> PutObjectRetentionOutput;
    restore_object(RestoreObjectInput) -> RestoreObjectOutput;
    upload_part(UploadPartInput) -> UploadPartOutput;
    upload_part_copy(UploadPartCopyInput) -> UploadPartCopyOutput;
    get_bucket_inventory_configuration(GetBucketInventoryConfigurationInput) -> GetBucketInventoryConfigurationOutput;
    get_bucket_logging(GetBucketLoggingInput) -> GetBucketLoggingOutput;
    list_bucket_inventory_configurations(ListBucketInventoryConfigurationsInput) -> ListBucketInventoryConfigurationsOutput;
}

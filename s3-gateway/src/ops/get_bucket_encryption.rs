//! `GetBucketEncryption`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketEncryption.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::keys::{BucketEncryption, DefaultEncryption};
use s3s::dto::{GetBucketEncryptionInput, GetBucketEncryptionOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::encryption::{AES256, KMS};
use crate::error::{Code, Failure};
use crate::xml::Document;

pub(crate) async fn get_bucket_encryption(
    api: &Api,
    request: S3Request<GetBucketEncryptionInput>,
) -> Result<S3Response<GetBucketEncryptionOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    asked.may(BucketSetting::GetEncryptionConfiguration, BucketRef::from(&bucket))?;
    // The store's default shows like the one that every bucket has on S3.
    let of_store = || api.store.encrypts_by_default().then(|| DefaultEncryption::Managed.into());
    let missing = || Failure::missing_setting(Code::EncryptionConfigurationNotFound, &bucket);
    let encryption = bucket.encryption.clone().or_else(of_store).ok_or_else(missing)?;

    let mut document = Document::new("ServerSideEncryptionConfiguration", 512);
    write_rule(&mut document, &encryption);
    asked.state.answer(document.finish("ServerSideEncryptionConfiguration"));
    Ok(S3Response::new(GetBucketEncryptionOutput::default()))
}

fn write_rule(document: &mut Document, encryption: &BucketEncryption) {
    document.raw("<Rule><ApplyServerSideEncryptionByDefault>");
    match &encryption.default {
        DefaultEncryption::Managed => document.fixed("SSEAlgorithm", AES256),
        DefaultEncryption::Named(name) => {
            document.fixed("SSEAlgorithm", KMS);
            if let Some(id) = encryption.key_label.as_ref().or(name.as_ref()) {
                document.text("KMSMasterKeyID", id);
            }
        }
    }
    document.close("ApplyServerSideEncryptionByDefault");
    document.plain("BucketKeyEnabled", encryption.bucket_key);
    if let Some(is_blocked) = encryption.blocks_customer_keys {
        document.open("BlockedEncryptionTypes");
        document.fixed("EncryptionType", if is_blocked { "SSE-C" } else { "NONE" });
        document.close("BlockedEncryptionTypes");
    }
    document.close("Rule");
}

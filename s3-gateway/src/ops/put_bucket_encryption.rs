//! `PutBucketEncryption`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketEncryption.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::keys::{BucketEncryption, DefaultEncryption};
use s3s::dto::{
    BlockedEncryptionTypes, PutBucketEncryptionInput, PutBucketEncryptionOutput,
    ServerSideEncryptionRule,
};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::encryption::{AES256, KMS, KMS_DUAL_LAYER, key_id};
use crate::error::{Code, Failure};
use crate::workarounds::document;

pub(crate) async fn put_bucket_encryption(
    api: &Api,
    request: S3Request<PutBucketEncryptionInput>,
) -> Result<S3Response<PutBucketEncryptionOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put = asked.may(BucketSetting::PutEncryptionConfiguration, BucketRef::from(&bucket))?;
    let rules = request.input.server_side_encryption_configuration.rules;
    let [rule] = rules.try_into().map_err(|_| malformed())?;
    let encryption = parse(rule)?;
    if let Some(id) = &encryption.key_label {
        key_id::check_account(&api.access, id, bucket.owner)?;
    }
    api.store.set_default_encryption(put, Some(encryption)).await?;
    Ok(S3Response::new(PutBucketEncryptionOutput::default()))
}

/// The most bytes of a key id, as in the KMS API.
const KEY_ID_MAX: usize = 2_048;

pub(crate) fn parse(rule: ServerSideEncryptionRule) -> Result<BucketEncryption, Failure> {
    let blocks_customer_keys = rule.blocked_encryption_types.map(parse_blocked).transpose()?;
    let (algorithm, key_label) = match &rule.apply_server_side_encryption_by_default {
        Some(default) => (default.sse_algorithm.as_str(), default.kms_master_key_id.clone()),
        // What S3 applies to a bucket without a default of its own.
        None if blocks_customer_keys.is_some() || rule.bucket_key_enabled.is_some() => {
            (AES256, None)
        }
        None => return Err(malformed()),
    };
    let key_label = key_label.filter(|id| !id.is_empty());
    let invalid = |message| {
        let failure = Failure::new(Code::InvalidArgument, message);
        failure.element("ArgumentName", "ApplyServerSideEncryptionByDefault")
    };
    let default = match (algorithm, key_label.as_deref()) {
        (AES256, None) => DefaultEncryption::Managed,
        (AES256, Some(_)) => {
            return Err(invalid(
                "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms or \
                 aws:kms:dsse",
            ));
        }
        (KMS, Some(id)) if id.len() > KEY_ID_MAX => {
            return Err(invalid("The KMSMasterKeyID must not exceed 2048 bytes."));
        }
        (KMS, id) => DefaultEncryption::Named(id.and_then(key_id::name_of)),
        (KMS_DUAL_LAYER, _) => return Err(Failure::not_implemented("Dual-layer encryption")),
        _ => return Err(malformed()),
    };
    let bucket_key = rule.bucket_key_enabled == Some(true);
    Ok(BucketEncryption { default, key_label, bucket_key, blocks_customer_keys })
}

/// Whether SSE-C is blocked, which is the only type that can be.
fn parse_blocked(blocked: BlockedEncryptionTypes) -> Result<bool, Failure> {
    match blocked.encryption_type.unwrap_or_default().as_slice() {
        [one] if one.as_str() == "SSE-C" => Ok(true),
        [one] if one.as_str() == "NONE" => Ok(false),
        _ => Err(malformed()),
    }
}

fn malformed() -> Failure {
    Failure::of(Code::MalformedXml)
}

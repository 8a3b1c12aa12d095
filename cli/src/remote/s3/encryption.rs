//! The headers of server-side encryption.

use coffer_mgmt_api::{Encryption, EncryptionMode};
use hyper::HeaderMap;
use hyper::header::HeaderValue;

use super::S3Error;

const MODE: &str = "x-amz-server-side-encryption";
const KEY: &str = "x-amz-server-side-encryption-aws-kms-key-id";
const SSE_S3: &str = "AES256";
const SSE_KMS: &str = "aws:kms";

/// The encryption that a response reports.
pub(super) fn from_headers(headers: &HeaderMap) -> Option<Encryption> {
    let mode =
        if headers.get(MODE)? == SSE_S3 { EncryptionMode::SseS3 } else { EncryptionMode::SseKms };
    // The name is the end of the key's ARN.
    let key = headers.get(KEY).and_then(|arn| arn.to_str().ok()?.rsplit('/').next());
    Some(Encryption { mode, key: key.map(str::to_owned) })
}

/// The headers that request an encryption.
pub(crate) fn headers(encryption: &Encryption) -> Result<HeaderMap, S3Error> {
    let mode = if encryption.mode == EncryptionMode::SseS3 { SSE_S3 } else { SSE_KMS };
    let mut headers = HeaderMap::new();
    headers.insert(MODE, HeaderValue::from_static(mode));
    if let Some(key) = &encryption.key {
        headers.insert(KEY, key.parse().map_err(|_| S3Error::Unsendable)?);
    }
    Ok(headers)
}

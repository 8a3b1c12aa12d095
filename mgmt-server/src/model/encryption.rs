//! The encryption of buckets and objects.

use coffer_mgmt_api::{Encryption, EncryptionMode};
use coffer_storage_engine::keys::{DefaultEncryption, EncryptionInfo, KeyName};

use crate::failure::Failure;

/// Parses the field `encryption` as a bucket's default.
pub(crate) fn parse(Encryption { mode, key }: &Encryption) -> Result<DefaultEncryption, Failure> {
    let invalid_key = |problem: String| Failure::invalid_setting("encryption.key", problem);
    match (mode, key) {
        (EncryptionMode::SseS3, None) => Ok(DefaultEncryption::Managed),
        (EncryptionMode::SseS3, Some(_)) => Err(invalid_key("only SSE-KMS takes a key".to_owned())),
        (EncryptionMode::SseKms, None) => Ok(DefaultEncryption::Named(None)),
        (EncryptionMode::SseKms, Some(name)) => {
            KeyName::parse(name).map_err(|error| invalid_key(error.to_string()))?;
            Ok(DefaultEncryption::Named(Some(name.clone())))
        }
        (EncryptionMode::SseC, _) => Err(Failure::invalid_setting(
            "encryption.mode",
            "SSE-C cannot be a default, because the server does not keep the key",
        )),
    }
}

pub(crate) fn shown(default: &DefaultEncryption) -> Encryption {
    match default {
        DefaultEncryption::Managed => Encryption { mode: EncryptionMode::SseS3, key: None },
        DefaultEncryption::Named(key) => {
            Encryption { mode: EncryptionMode::SseKms, key: key.clone() }
        }
    }
}

pub(crate) fn shown_of_version(info: EncryptionInfo) -> Encryption {
    match info {
        EncryptionInfo::Managed => shown(&DefaultEncryption::Managed),
        EncryptionInfo::Named(key) => shown(&DefaultEncryption::Named(Some(key))),
        EncryptionInfo::Customer => Encryption { mode: EncryptionMode::SseC, key: None },
    }
}

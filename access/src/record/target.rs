//! `target`, by name, encrypted, version 1: url · ca: optional · proxy: optional · protocol: enum.
//!
//! - S3: region · access key · secret · virtual host · bucket: optional.

use zeroize::Zeroizing;

use super::RecordError;
use crate::model::target::Target;

/// Document kind of targets.
pub(crate) const TARGET: &str = "target";
/// Document kind of what imports remember about a bucket, by its name. They define the contents.
pub(crate) const IMPORT_STATE: &str = "import-state";

pub(crate) fn encode_target(target: &Target) -> Zeroizing<Vec<u8>> {
    super::encode(1, target)
}

pub(crate) fn decode_target(bytes: &[u8]) -> Result<Target, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::{decode_target, encode_target};

    #[test]
    fn version_1_keeps_its_bytes() {
        let bytes = b"\x01\x08http://a\x00\x01\x0chttp://u:p@b\x00\x01r\x01k\x01s\x00\x01\x03abc";
        let target = decode_target(bytes).unwrap();
        assert_eq!(target.proxy_address().unwrap(), "http://b");
        assert_eq!(target.s3().secret.0.expose(), "s");
        assert_eq!(*encode_target(&target), bytes);
    }
}

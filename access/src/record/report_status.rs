//! `report_status`, named by the report's serial number in hexadecimal, version 1: delivered at:
//! optional · manifest: optional text · error: optional text.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;

pub use coffer_storage_engine::documents::kinds::REPORT_STATUS;

/// The status of an access log or an inventory. An access log has only `error`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportStatus {
    /// When the last complete inventory began.
    pub delivered_at: Option<Timestamp>,
    /// The key of its manifest.
    pub manifest: Option<String>,
    /// Why the last attempt failed.
    pub error: Option<String>,
}

pub fn encode_status(status: &ReportStatus) -> Zeroizing<Vec<u8>> {
    super::encode(1, status)
}

pub fn decode_status(bytes: &[u8]) -> Result<ReportStatus, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::{decode_status, encode_status};

    #[test]
    fn golden_bytes() {
        let bytes = b"\x01\x01\x09\x01\x01m\x01\x01e";
        let status = decode_status(bytes).expect("decodes");
        assert_eq!((status.manifest.as_deref(), status.error.as_deref()), (Some("m"), Some("e")));
        assert_eq!(*encode_status(&status), bytes);
    }
}

//! `policy_history`, version 1: a list, newest first, of: created: milliseconds since 1970 · policy:
//! text.

use coffer_types::Timestamp;
use zeroize::Zeroizing;

use super::RecordError;
use crate::identity::PolicyVersion;

type HistoryV1 = Vec<(Timestamp, String)>;

/// Encodes the earlier versions of a policy.
pub(crate) fn encode_history(versions: Vec<PolicyVersion>) -> Zeroizing<Vec<u8>> {
    let record: HistoryV1 =
        versions.into_iter().map(|version| (version.created, version.text)).collect();
    super::encode(1, &record)
}

/// Decodes them. The texts are not compiled, because they decide nothing.
pub(crate) fn decode_history(bytes: &[u8]) -> Result<Vec<PolicyVersion>, RecordError> {
    let record: HistoryV1 = super::decode(bytes)?;
    Ok(record.into_iter().map(|(created, text)| PolicyVersion { created, text }).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let versions =
            vec![PolicyVersion { created: Timestamp::from_millis(300), text: "{}".into() }];
        let golden = b"\x01\x01\xac\x02\x02{}";
        assert_eq!(*encode_history(versions.clone()), golden);
        assert_eq!(decode_history(golden).expect("decodes"), versions);
    }
}

//! `policy_history`, version 1: a list, newest first, of: created: milliseconds since 1970 · policy:
//! text. Version 2: number of the version in effect · highest number so far · the same list, with a
//! number before each entry.

use coffer_types::Timestamp;
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::identity::{PolicyHistory, PolicyVersion};

type HistoryV1 = Vec<(Timestamp, String)>;
type HistoryV2 = (u64, u64, Vec<(u64, Timestamp, String)>);

/// Encodes the other versions of a policy.
pub fn encode_history(history: PolicyHistory) -> Zeroizing<Vec<u8>> {
    let others = history.others.into_iter().map(|it| (it.number, it.created, it.text));
    let record: HistoryV2 = (history.current, history.highest, others.collect());
    super::encode(2, &record)
}

/// Decodes them. The texts are not compiled, because they decide nothing.
pub fn decode_history(bytes: &[u8]) -> Result<PolicyHistory, RecordError> {
    let (current, highest, others): HistoryV2 = match super::versioned(bytes, 2)? {
        (1, record) => {
            let old: HistoryV1 = super::parse(record)?;
            let current = old.len() as u64 + 1;
            let numbered = (1..current).rev().zip(old);
            (
                current,
                current,
                numbered.map(|(number, (created, text))| (number, created, text)).collect(),
            )
        }
        (_, record) => super::parse(record)?,
    };
    let others =
        others.into_iter().map(|(number, created, text)| PolicyVersion { number, created, text });
    Ok(PolicyHistory { current, highest, others: others.collect() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let first =
            PolicyVersion { number: 1, created: Timestamp::from_millis(300), text: "{}".into() };
        let history = PolicyHistory { current: 2, highest: 2, others: vec![first] };
        assert_eq!(decode_history(b"\x01\x01\xac\x02\x02{}").expect("decodes"), history);
        let history = PolicyHistory { highest: 3, ..history };
        let golden = b"\x02\x02\x03\x01\x01\xac\x02\x02{}";
        assert_eq!(*encode_history(history.clone()), golden);
        assert_eq!(decode_history(golden).expect("decodes"), history);
    }
}

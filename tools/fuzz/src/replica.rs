//! The messages of replication between two stores: whatever parses is written back to the same
//! value.

use coffer_s3_gateway::replication::protocol::Message;

use crate::Source;

/// A valid example of each action. Random bytes would never have all required fields.
const ACTIONS: [&str; 7] = [
    r#""Find""#,
    r#"{"Change":"Removed"}"#,
    r#"{"Change":{"Attribute":[{"Tags":[{"key":"k","value":"v"}]},6]}}"#,
    r#"{"Change":{"Attribute":[{"Retention":{"retention":null,"bypass_governance":true}},6]}}"#,
    r#"{"Add":[{"previous":{"id":"Null","modified":4,"etag":"e"},"is_latest":false},null]}"#,
    r#"{"Add":[{"previous":{"id":{"Foreign":"0123456789abcdef0123456789abcdef"},"modified":4,
        "etag":"e"},"is_latest":true},null]}"#,
    r#"{"Add":[{"previous":null,"is_latest":true},{"size":6,
        "parts":[{"first":1,"count":2,"size":3}],
        "checksums":[{"algorithm":"Crc32","bytes":[1,2,3,4]}],"checksum_kind":"FullObject",
        "headers":[{"name":"content-type","value":"a/b"}],"user_metadata":[],"class":0,
        "attributes":{"tags":[],"access":null,"retention":{"mode":"Compliance","until":6},
        "legal_hold":{"is_on":true,"by":"","since":7}},"encryption":{"Named":null}}]}"#,
];

/// The first bytes select a valid message and a range of it, which the rest replaces.
pub fn messages(data: &[u8]) {
    let mut source = Source(data);
    let valid = message(ACTIONS[source.below(ACTIONS.len())]);
    let (before, rest) = valid.split_at(source.below(valid.len()));
    let after = &rest[source.below(rest.len() + 1)..];
    if let Some(once) = reencode(&[before, source.0, after].concat()) {
        assert_eq!(reencode(once.as_bytes()).as_ref(), Some(&once));
    }
}

fn message(action: &str) -> Vec<u8> {
    let start = r#"{"key":"a","version":{"id":{"Seq":4},"modified":5,"etag":"e"},"action":"#;
    [start, action, "}"].concat().into_bytes()
}

fn reencode(json: &[u8]) -> Option<String> {
    let message: Message = serde_json::from_slice(json).ok()?;
    Some(serde_json::to_string(&message).expect("what was parsed can be written"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_examples_are_valid() {
        for action in ACTIONS {
            assert!(reencode(&message(action)).is_some(), "{action}");
        }
    }

    #[test]
    fn generated_messages() {
        crate::sweep(messages);
    }
}

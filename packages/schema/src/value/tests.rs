//! Tests of values and their JSON form.

use super::*;

fn parse(json: &str) -> Value {
    Value::parse(json.as_bytes()).unwrap()
}

#[test]
fn output_is_canonical_and_size_is_its_length() {
    let value =
        parse("\u{feff}{\"b\": [1, -20, 0.5, null, true, false, {}], \"a\": 1, \"a\": \"x\"}");
    let json = value.to_vec(100).unwrap();
    assert_eq!(json, br#"{"a":"x","b":[1,-20,0.5,null,true,false,{}]}"#);
    assert_eq!((value.size(), value.depth()), (json.len(), 3));
    assert_eq!(Value::from_json(&value.to_json().unwrap()), value);
}

#[test]
fn the_output_limit_counts_escapes() {
    let value = Value::from("\0".repeat(10));
    assert_eq!(value.to_vec(61), Err(JsonError::TooLarge { limit: 61 }));
    assert_eq!(value.to_vec(62).unwrap().len(), 62);
}

#[test]
fn doubling_a_value_is_cheap_and_counted() {
    let value = (0..90).fold(Value::Null, |value, _| Value::list([value.clone(), value]));
    assert_eq!(value.size(), usize::MAX);
    assert_eq!(value.to_vec(1 << 20), Err(JsonError::TooLarge { limit: 1 << 20 }));
}

#[test]
fn input_is_limited_in_depth_and_count() {
    let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
    assert_eq!(parse(&nested(MAX_DEPTH)).depth(), MAX_DEPTH);
    assert!(Value::parse(nested(MAX_DEPTH + 1).as_bytes()).is_err());
    let zeros = |count: usize| format!("[{}0]", "0,".repeat(count - 1));
    assert!(Value::parse(zeros(MAX_VALUES - 1).as_bytes()).is_ok());
    assert!(Value::parse(zeros(MAX_VALUES).as_bytes()).is_err());
}

#[test]
fn blobs_and_streams_are_not_json() {
    let blob = BlobRef { store: "primary".into(), digest: "sha256:00".into(), size: 1 };
    for inner in [blob.into(), Value::Stream(StreamId(0))] {
        let value = Value::object([("a", Value::list([inner]))]);
        assert_ne!(value.has_blob(), value.has_stream());
        assert_eq!(value.to_vec(1000), Err(JsonError::NotJson));
        assert_eq!(value.to_json(), Err(JsonError::NotJson));
    }
}

#[test]
fn equality_compares_numbers_by_value_and_converts_nothing() {
    assert_eq!(parse("[1]"), parse("[1.0]"));
    assert_ne!(parse("1"), parse(r#""1""#));
    assert_ne!(parse("9007199254740993"), parse("9007199254740992"));
}

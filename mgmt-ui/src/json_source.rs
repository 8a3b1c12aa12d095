//! Splits JSON into the source text of its parts, one level at a time.
//!
//! Parsing into `serde_json::Value` would sort keys and round large numbers. Previews must show
//! what is stored, and a policy edit must leave the other statements as they were written.

use serde::de::IgnoredAny;
use serde_json::Deserializer;

/// A member of an object.
pub(crate) struct Member<'a> {
    /// The key, unescaped.
    pub(crate) key: String,
    /// The source text of the value.
    pub(crate) value: &'a str,
}

/// Removes the first value from `rest` and returns its source text; `None` at the end.
pub(crate) fn next_value<'a>(rest: &mut &'a str) -> Option<Result<&'a str, serde_json::Error>> {
    let mut stream = Deserializer::from_str(rest).into_iter::<IgnoredAny>();
    let parsed = stream.next()?;
    Some(parsed.map(|IgnoredAny| {
        let (value, after) = rest.split_at(stream.byte_offset());
        *rest = after;
        value.trim_start()
    }))
}

/// The items of an array; `None` for any other value. `json` must be valid.
pub(crate) fn items(json: &str) -> Option<Vec<&str>> {
    Some(values(json.trim().strip_prefix('[')?.strip_suffix(']')?))
}

/// The members of an object, in source order; `None` for any other value. `json` must be valid.
pub(crate) fn members(json: &str) -> Option<Vec<Member<'_>>> {
    let values = values(json.trim().strip_prefix('{')?.strip_suffix('}')?);
    let pairs = values.as_chunks().0.iter();
    pairs.map(|[key, value]| Some(Member { key: serde_json::from_str(key).ok()?, value })).collect()
}

/// The values between a pair of brackets or braces.
fn values(mut rest: &str) -> Vec<&str> {
    let mut values = Vec::new();
    while let Some(Ok(value)) = next_value(&mut rest) {
        values.push(value);
        rest = rest.trim_start().trim_start_matches([',', ':']);
    }
    values
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_keep_their_order_and_spelling() {
        let array = r#" [1.10, "a,]" ,{"b": [2]},null,123456789012345678901234567890] "#;
        let expected =
            ["1.10", r#""a,]""#, r#"{"b": [2]}"#, "null", "123456789012345678901234567890"];
        assert_eq!(items(array).expect("an array"), expected);
        let members = members(r#"{"z" : 1, "\u00e9":[ ]}"#).expect("an object");
        let pairs: Vec<_> = members.iter().map(|member| (&*member.key, member.value)).collect();
        assert_eq!(pairs, [("z", "1"), ("é", "[ ]")]);
        assert_eq!(items("[]"), Some(Vec::new()));
        assert_eq!(items("{}"), None);
    }
}

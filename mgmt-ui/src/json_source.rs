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

/// The line, from 1, of the value at a path such as `$.routes[2].op`. A path that leads nowhere
/// gives the line of its last existing part, and invalid JSON that of its first error.
pub(crate) fn line_of(json: &str, path: &str) -> usize {
    if let Err(error) = serde_json::from_str::<IgnoredAny>(json) {
        return error.line().max(1);
    }
    let (mut value, mut path) = (json.trim_start(), path.strip_prefix('$').unwrap_or(path));
    while let Some((inner, rest)) = descend(value, path) {
        (value, path) = (inner, rest);
    }
    let offset = value.as_ptr().addr() - json.as_ptr().addr();
    json[..offset].matches('\n').count() + 1
}

/// The part of `json` that the start of `path` names, and the rest of the path.
fn descend<'a, 'p>(json: &'a str, path: &'p str) -> Option<(&'a str, &'p str)> {
    if let Some(items) = items(json) {
        let (index, rest) = path.strip_prefix('[')?.split_once(']')?;
        return Some((items.get(index.parse::<usize>().ok()?)?, rest));
    }
    let path = path.strip_prefix('.')?;
    let matching = members(json)?.into_iter().filter_map(|Member { key, value }| {
        let rest = path.strip_prefix(&key)?;
        (rest.is_empty() || rest.starts_with(['.', '['])).then_some((value, rest))
    });
    // Keys may contain dots, so the longest one wins.
    matching.min_by_key(|(_, rest)| rest.len())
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

    #[test]
    fn a_path_leads_to_its_line() {
        let json = "\n{\"a\": 1,\n\"a.b\": [\n\"é\",\n{\n\"op\": 2}]}";
        let lines =
            ["$", "$.a", "$.a.b", "$.a.b[0]", "$.a.b[1].op"].map(|path| line_of(json, path));
        assert_eq!(lines, [2, 2, 3, 4, 6]);
        assert_eq!(["$.a.b[1].missing", "$.a.b[9]"].map(|path| line_of(json, path)), [5, 3]);
        assert_eq!(line_of("{\n\"a\": 1,\n}", "$"), 3);
        assert_eq!(line_of("", "$"), 1);
    }
}

//! Rewords the errors of the JSON parser for users: no Rust types, and the usual mistakes by name.

/// The parser's names for what it expected, and the user's.
const EXPECTED: [(&str, &str); 13] = [
    ("u8", "a whole number from 0 to 255"),
    ("u16", "a whole number from 0 to 65535"),
    ("u32", "a whole number from 0 to 4294967295"),
    ("u64", "a whole number, 0 or more"),
    ("usize", "a whole number, 0 or more"),
    ("i32", "a whole number"),
    ("i64", "a whole number"),
    ("f64", "a number"),
    ("a nonzero ", "a whole number, 1 or more"),
    ("a boolean", "true or false"),
    ("a sequence", "a list"),
    ("a map", "an object"),
    ("struct ", "an object"),
];

/// An error message of `serde_json`, taken apart.
pub struct JsonError<'a> {
    message: &'a str,
    /// Such as ` at line 2 column 5`; empty if the parser gave none.
    position: &'a str,
    /// The document, up to and including the character at that position.
    read: &'a [u8],
}

impl<'a> JsonError<'a> {
    /// `error` is what the parser has said about `document`.
    pub fn new(document: &'a str, error: &'a str) -> Self {
        let (message, position) = error.split_at(error.rfind(" at line ").unwrap_or(error.len()));
        let mut numbers = position.split(' ').filter_map(|word| word.parse::<usize>().ok());
        let earlier_lines = numbers.next().unwrap_or(1).saturating_sub(1);
        let start: usize = document.split_inclusive('\n').take(earlier_lines).map(str::len).sum();
        let end = start.saturating_add(numbers.next().unwrap_or(0)).min(document.len());
        Self { message, position, read: &document.as_bytes()[..end] }
    }

    /// What is wrong, without the position.
    pub fn cause(&self) -> String {
        if let Some(mismatch) = self.mismatch() {
            return mismatch;
        }
        let is_syntax = ["expected ", "key must ", "trailing "];
        if !is_syntax.iter().any(|start| self.message.starts_with(start)) {
            return self.message.replace("unknown variant", "unknown value");
        }
        match self.read.split_last() {
            Some((b'/' | b'#', _)) => "JSON does not allow comments",
            // 0xe2 begins a typographic quote.
            Some((b'\'' | 0xe2, _)) => "JSON needs straight double quotes",
            Some((b'}' | b']', before)) if before.trim_ascii_end().ends_with(b",") => {
                "JSON does not allow a trailing comma"
            }
            _ => self.message,
        }
        .to_owned()
    }

    /// The cause, with the nearest field and the position.
    pub fn describe(&self) -> String {
        let (cause, position) = (self.cause(), self.position);
        match self.last_field() {
            Some(field) if self.mismatch().is_some() => format!("field {field}{position}: {cause}"),
            Some(field) if !cause.contains(" field `") => {
                format!("{cause}{position}, near field {field}")
            }
            _ => format!("{cause}{position}"),
        }
    }

    fn mismatch(&self) -> Option<String> {
        if self.message.starts_with("invalid length") && self.message.contains("expected struct ") {
            return Some("expected an object, not a list".to_owned());
        }
        let prefixes = ["invalid type: ", "invalid value: "];
        let rest = prefixes.iter().find_map(|prefix| self.message.strip_prefix(prefix))?;
        let (found, expected) = rest.rsplit_once(", expected ")?;
        let known = EXPECTED.iter().find(|(name, _)| expected.starts_with(name));
        let expected = known.map_or(expected, |(_, words)| words);
        let found = match found {
            "map" => "an object",
            "sequence" => "a list",
            _ => found.trim_start_matches("integer ").trim_start_matches("floating point "),
        };
        let is_quoted = found.strip_prefix("string ").is_some_and(|text| {
            let text = text.trim_matches('"');
            (expected.contains("number") && text.parse::<i64>().is_ok())
                || (expected == "true or false" && text.parse::<bool>().is_ok())
        });
        let advice = if is_quoted { ": remove the quotes" } else { "" };
        Some(format!("expected {expected}, not {found}{advice}"))
    }

    /// The last string before the error that a colon follows.
    fn last_field(&self) -> Option<&str> {
        let (mut field, mut string, mut opened) = (None, None, None);
        let mut bytes = self.read.iter().enumerate();
        while let Some((at, byte)) = bytes.next() {
            match (byte, opened) {
                (b'\\', Some(_)) => _ = bytes.next(),
                (b'"', Some(start)) => (string, opened) = (Some(&self.read[start..at]), None),
                (b'"', None) => opened = Some(at + 1),
                (b':', None) => field = string,
                _ => {}
            }
        }
        str::from_utf8(field?).ok()
    }
}

/// [`JsonError::describe`] for an error of the parser.
pub fn describe(document: &str, error: &dyn std::fmt::Display) -> String {
    JsonError::new(document, &error.to_string()).describe()
}

//! Characters in users' text that could add lines, reorder them, or control a terminal.

use std::fmt::Write;

/// A visible stand-in for a character, such as `<U+202E>`.
pub fn code_point(character: char) -> String {
    format!("<U+{:04X}>", u32::from(character))
}

/// Rejected input as an error message repeats it: what cannot be seen is named by its code point.
pub fn visible(text: &str) -> String {
    let is_hidden = |c: char| c.is_control() || (!c.is_ascii() && c.escape_debug().len() > 1);
    text.chars().map(|c| if is_hidden(c) { code_point(c) } else { c.to_string() }).collect()
}

/// Control characters, Unicode's line and paragraph separators, and its bidirectional overrides.
pub fn is_unprintable(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// A line of JSON with the same value, in which such characters are escaped. JSON itself requires
/// that only below U+0020.
pub fn escape_json(line: &str) -> String {
    let mut escaped = String::with_capacity(line.len());
    for c in line.chars() {
        if c > ' ' && is_unprintable(c) {
            write!(escaped, "\\u{:04x}", u32::from(c)).expect("a String takes any text");
        } else {
            escaped.push(c);
        }
    }
    escaped
}

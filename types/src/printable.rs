//! Characters in users' text that could add lines, reorder them, or control a terminal.

use std::fmt::Write;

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

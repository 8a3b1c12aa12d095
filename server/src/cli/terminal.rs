//! Makes text that publishers wrote safe to print: it must not add lines, reorder them, or send
//! escape sequences to the terminal.

use std::fmt::Write;

/// Control characters, Unicode's line and paragraph separators, and its bidirectional overrides.
fn is_unsafe(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// The text with a space in place of each such character.
pub(crate) fn one_line(text: &str) -> String {
    text.replace(is_unsafe, " ")
}

/// A line of JSON with the same value, in which such characters are escaped. JSON itself requires
/// that only below U+0020.
pub(crate) fn escape_json(line: &str) -> String {
    let mut escaped = String::with_capacity(line.len());
    for c in line.chars() {
        if c > ' ' && is_unsafe(c) {
            write!(escaped, "\\u{:04x}", u32::from(c)).expect("a String takes any text");
        } else {
            escaped.push(c);
        }
    }
    escaped
}

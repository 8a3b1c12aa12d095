//! Makes text that users wrote safe to print: it must not add lines, reorder them, or send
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

/// [`one_line`] for each line of a document, keeping line breaks and tabs.
pub(crate) fn lines(text: &str) -> String {
    text.replace(|c| is_unsafe(c) && c != '\n' && c != '\t', " ")
}

/// The text with such characters written as `\n` or `\u{1b}`, for names that must stay distinct.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unsafe(c) {
            escaped.extend(c.escape_default());
        } else {
            escaped.push(c);
        }
    }
    escaped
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

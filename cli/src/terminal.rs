//! Makes text that users wrote safe to print: it must not add lines, reorder them, or send
//! escape sequences to the terminal.

use coffer_types::printable::{code_point, is_unprintable};

/// The text with a space in place of each unprintable character.
pub(crate) fn one_line(text: &str) -> String {
    text.replace(is_unprintable, " ")
}

/// [`one_line`] for each line of a document, keeping line breaks and tabs.
pub(crate) fn lines(text: &str) -> String {
    text.replace(|c| is_unprintable(c) && c != '\n' && c != '\t', " ")
}

/// The text with such characters written as `\n` or `<U+001B>`, for names that must stay distinct.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if matches!(c, '\n' | '\r' | '\t') {
            escaped.extend(c.escape_default());
        } else if is_unprintable(c) {
            escaped.push_str(&code_point(c));
        } else {
            escaped.push(c);
        }
    }
    escaped
}

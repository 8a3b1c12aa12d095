//! Makes text that users wrote safe to print: it must not add lines, reorder them, or send
//! escape sequences to the terminal.

use coffer_types::printable::is_unprintable;

/// The text with a space in place of each unprintable character.
pub(crate) fn one_line(text: &str) -> String {
    text.replace(is_unprintable, " ")
}

/// [`one_line`] for each line of a document, keeping line breaks and tabs.
pub(crate) fn lines(text: &str) -> String {
    text.replace(|c| is_unprintable(c) && c != '\n' && c != '\t', " ")
}

/// The text with such characters written as `\n` or `\u{1b}`, for names that must stay distinct.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unprintable(c) {
            escaped.extend(c.escape_default());
        } else {
            escaped.push(c);
        }
    }
    escaped
}

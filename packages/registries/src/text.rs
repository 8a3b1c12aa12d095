//! Bytes, times, paths and long texts, as answers and records have them.

use coffer_types::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// What is escaped in a path. The remaining characters are also safe in a shell word.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'@');

/// Bytes as lower-case hexadecimal digits.
pub(crate) fn hex(bytes: &[u8]) -> String {
    hex_simd::encode_to_string(bytes, hex_simd::AsciiCase::Lower)
}

/// A time as in `2026-12-26T01:02:03Z`, with fractions if `precise`.
pub(crate) fn iso(time: Timestamp, precise: bool) -> String {
    let millis = if precise { time.as_millis() } else { time.as_secs() * 1_000 };
    let time = jiff::Timestamp::from_millisecond(i64::try_from(millis).unwrap_or(i64::MAX));
    let time = time.unwrap_or(jiff::Timestamp::MAX);
    if precise { format!("{time:.3}") } else { time.to_string() }
}

/// The beginning of a text, of at most so many bytes.
pub(crate) fn cut(text: &str, most: usize) -> &str {
    &text[..text.floor_char_boundary(most)]
}

pub(crate) fn escape_path(path: &str) -> String {
    utf8_percent_encode(path, ESCAPED).to_string()
}

/// A time in RFC 3339.
pub(crate) fn parse_time(text: &str) -> Option<Timestamp> {
    let millis = text.parse::<jiff::Timestamp>().ok()?.as_millisecond();
    u64::try_from(millis).ok().map(Timestamp::from_millis)
}

pub(crate) fn without_bom(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes)
}

/// Whether a text has up to 200 letters, digits and these marks, and begins with none of the marks.
pub(crate) fn is_word(text: &str, marks: &str) -> bool {
    text.len() <= 200
        && text.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || marks.contains(c))
}

/// What follows the last dot of a file's name.
pub(crate) fn extension(name: &str) -> &str {
    name.rsplit_once('.').map_or("", |(_, extension)| extension)
}

/// Splits `NAME-1.0-REST` before the first part that begins with a digit.
pub(crate) fn split_at_version(text: &str) -> Option<(&str, &str)> {
    let at = text.as_bytes().windows(2).position(|it| it[0] == b'-' && it[1].is_ascii_digit())?;
    Some((&text[..at], &text[at + 1..]))
}

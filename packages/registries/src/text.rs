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

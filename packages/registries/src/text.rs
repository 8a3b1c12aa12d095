//! Bytes, times and long texts, as answers and records have them.

use coffer_types::Timestamp;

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

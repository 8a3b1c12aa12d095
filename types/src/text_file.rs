//! Decodes a text file as editors and shells save it: UTF-8, or UTF-16 with a byte order mark (BOM),
//! and with any line endings.
//!
//! The files may hold secrets. No string here grows, so the result is the only copy that is not
//! wiped. Errors never quote the content.

#[cfg(test)]
mod tests;

use encoding_rs::{DecoderResult, UTF_8};
use zeroize::Zeroizing;

const BOM: char = '\u{feff}';

/// Why bytes are not a text file. The message reads well after `"FILE: "`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// Usually a legacy code page, or a file that was cut short.
    #[error("line {line} is not valid {encoding}; save it as UTF-8")]
    Malformed {
        /// Counted from 1.
        line: usize,
        /// The encoding that the BOM names, or UTF-8.
        encoding: &'static str,
    },
    /// A character from U+0000 to U+0007.
    #[error(
        "line {line} has a NUL or another control character (binary data, UTF-32, or UTF-16 \
         without a byte order mark); save it as UTF-8"
    )]
    Binary {
        /// Counted from 1.
        line: usize,
    },
}

/// The [normalized](normalize) text of a file.
pub fn decode(bytes: &[u8]) -> Result<String, DecodeError> {
    // This decoder switches to the encoding that a BOM names.
    let mut decoder = UTF_8.new_decoder();
    let capacity = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    let mut raw = Zeroizing::new(String::with_capacity(capacity.expect("the bytes fit in memory")));
    let (result, _) = decoder.decode_to_string_without_replacement(bytes, &mut raw, true);
    let mut text = Zeroizing::new(normalize(&raw));
    let line_at = |end| text[..end].matches('\n').count() + 1;
    // Greek, Cyrillic, Hebrew and Arabic in UTF-16 are valid UTF-8 with these bytes and no NUL.
    if let Some(at) = text.bytes().position(|byte| byte <= 0x07) {
        return Err(DecodeError::Binary { line: line_at(at) });
    }
    if result != DecoderResult::InputEmpty {
        let encoding = decoder.encoding().name();
        return Err(DecodeError::Malformed { line: line_at(text.len()), encoding });
    }
    Ok(std::mem::take(&mut text))
}

/// The same with U+FFFD for malformed bytes, for text that holds no secret.
pub fn decode_lossy(bytes: &[u8]) -> String {
    normalize(&UTF_8.decode(bytes).0)
}

/// The text with `\n` for each CRLF or lone CR, and without a BOM at the start of any line, where
/// `cat` leaves it when it joins files.
pub fn normalize(text: &str) -> String {
    let (mut normalized, mut previous) = (String::with_capacity(text.len()), '\n');
    for character in text.chars() {
        match (previous, character) {
            ('\r' | '\n', BOM) => continue,
            ('\r', '\n') => {}
            (_, '\r') => normalized.push('\n'),
            _ => normalized.push(character),
        }
        previous = character;
    }
    normalized
}

/// Decoded PEM text with no indentation and each `BEGIN` marker on a line of its own.
///
/// PEM parsers skip what they do not recognize. Without this they silently lose a certificate that
/// is indented, or that `cat` appended to a file without a final newline.
pub fn normalize_pem(text: &str) -> String {
    const BEGIN: &str = "-----BEGIN ";
    let mut normalized = String::with_capacity(text.len() + text.matches(BEGIN).count() + 1);
    for line in text.lines() {
        for (index, part) in line.split(BEGIN).enumerate() {
            if index > 0 {
                normalized.push_str(BEGIN);
            }
            normalized.push_str(part.trim_matches(|c: char| c.is_whitespace() || c == BOM));
            normalized.push('\n');
        }
    }
    normalized
}

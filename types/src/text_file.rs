//! Decodes a text file as editors and shells save it: UTF-8 or UTF-16, with or without a byte order
//! mark (BOM), and with any line endings.
//!
//! The files may hold secrets. The text is therefore validated before anything is allocated and
//! then written once, into a string that never grows, so the caller can wipe the only copy. Errors
//! never quote the content.

#[cfg(test)]
mod tests;

const BOM: char = '\u{feff}';

/// Why bytes are not a text file. The message reads well after `"FILE: "`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// Usually a legacy code page.
    #[error("line {line} is not valid UTF-8 (is the encoding Windows-1252?); save it as UTF-8")]
    InvalidUtf8 {
        /// Counted from 1.
        line: usize,
    },
    /// A surrogate without its pair.
    #[error("line {line} is not valid UTF-16; save it as UTF-8")]
    InvalidUtf16 {
        /// Counted from 1.
        line: usize,
    },
    /// A UTF-16 BOM, and an odd number of bytes.
    #[error("the UTF-16 text is truncated or mixed with another encoding; save it as UTF-8")]
    OddLength,
    /// A UTF-32 BOM.
    #[error("the encoding is UTF-32; save it as UTF-8")]
    Utf32,
    /// A character from U+0000 to U+0007.
    #[error(
        "line {line} has control characters (binary data, mixed encodings, or UTF-16 without a \
         byte order mark); save it as UTF-8 text"
    )]
    Binary {
        /// Counted from 1.
        line: usize,
    },
}

/// The text of a file, without BOMs and with `\n` for each CRLF or lone CR.
///
/// A BOM is also dropped at the start of later lines, where `cat` leaves it when it joins files.
///
/// # Errors
/// If the bytes are neither UTF-8 nor UTF-16. UTF-16 without a BOM is recognized only if most of
/// its characters are ASCII.
pub fn decode(bytes: &[u8]) -> Result<String, DecodeError> {
    if bytes.starts_with(b"\xff\xfe\0\0") || bytes.starts_with(b"\0\0\xfe\xff") {
        return Err(DecodeError::Utf32);
    }
    let Some(order) = ByteOrder::of_utf16(bytes) else {
        let characters = bytes.utf8_chunks().flat_map(|chunk| {
            let invalid = (!chunk.invalid().is_empty()).then_some(None);
            chunk.valid().chars().map(Some).chain(invalid)
        });
        return collect(characters, |line| DecodeError::InvalidUtf8 { line });
    };
    if !bytes.len().is_multiple_of(2) {
        return Err(DecodeError::OddLength);
    }
    let characters = char::decode_utf16(order.units(bytes)).map(Result::ok);
    collect(characters, |line| DecodeError::InvalidUtf16 { line })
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

#[derive(Clone, Copy)]
enum ByteOrder {
    Little,
    Big,
}

impl ByteOrder {
    /// The byte order if the bytes are UTF-16. ASCII in UTF-16 has a NUL in every other byte, and
    /// UTF-8 text has none, so the two cannot be confused.
    fn of_utf16(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [0xff, 0xfe, ..] => Some(Self::Little),
            [0xfe, 0xff, ..] => Some(Self::Big),
            _ => [Self::Little, Self::Big].into_iter().find(|order| {
                let ascii = order.units(bytes).filter(|unit| (0x01..0x80).contains(unit)).count();
                ascii * 2 > bytes.len() / 2
            }),
        }
    }

    fn units(self, bytes: &[u8]) -> impl Iterator<Item = u16> + Clone {
        bytes.as_chunks().0.iter().map(move |pair| match self {
            Self::Little => u16::from_le_bytes(*pair),
            Self::Big => u16::from_be_bytes(*pair),
        })
    }
}

/// Builds the text from decoded characters, among which `None` stands for invalid bytes.
fn collect(
    characters: impl Iterator<Item = Option<char>> + Clone,
    invalid: fn(usize) -> DecodeError,
) -> Result<String, DecodeError> {
    let mut previous = '\n';
    let normalized = characters.filter_map(move |character| {
        let Some(character) = character else { return Some(None) };
        if character == BOM && matches!(previous, '\r' | '\n') {
            return None;
        }
        match (std::mem::replace(&mut previous, character), character) {
            ('\r', '\n') => None,
            (_, '\r') => Some(Some('\n')),
            _ => Some(Some(character)),
        }
    });
    let (mut length, mut line) = (0, 1);
    for character in normalized.clone() {
        match character {
            None => return Err(invalid(line)),
            // These are also the high bytes of Greek, Cyrillic, Hebrew and Arabic in UTF-16, which
            // would otherwise pass for UTF-8 and give a different text.
            Some('\0'..='\x07') => return Err(DecodeError::Binary { line }),
            Some(character) => {
                length += character.len_utf8();
                line += usize::from(character == '\n');
            }
        }
    }
    let mut text = String::with_capacity(length);
    text.extend(normalized.flatten());
    Ok(text)
}

//! Decodes an object's bytes for a text preview, and encodes an edit the way the object was stored.

use coffer_types::text_file::{self, DecodeError};

/// The characters 0x80 to 0x9f of Windows-1252. The others equal their Unicode code points.
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// A decoded text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Decoded {
    /// The text with `\n` line endings and no byte order mark.
    pub(crate) text: String,
    /// True if only the start of the object was read.
    pub(crate) truncated: bool,
    /// True if the bytes are not Unicode and were read as Windows-1252.
    pub(crate) guessed: bool,
    /// How to store an edit; `None` if saving would change bytes that were not edited.
    pub(crate) layout: Option<Layout>,
}

/// How a UTF-8 text is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    bom: bool,
    crlf: bool,
}

impl Layout {
    /// The stored form of a text with `\n` line endings.
    pub(crate) fn encode(self, text: &str) -> String {
        let bom = if self.bom { "\u{feff}" } else { "" };
        format!("{bom}{}", text.replace('\n', if self.crlf { "\r\n" } else { "\n" }))
    }
}

/// Decodes an object, or its start if `truncated`. Returns `None` for binary data.
pub(crate) fn decode(bytes: &[u8], truncated: bool) -> Option<Decoded> {
    // The cut may have split a character, which has at most four bytes.
    let shortest = bytes.len().saturating_sub(if truncated { 3 } else { 0 });
    let unicode = (shortest..=bytes.len()).rev().find_map(|end| decode_unicode(&bytes[..end]));
    let guessed = unicode.is_none();
    let mut text = unicode.or_else(|| decode_windows_1252(bytes))?;
    if truncated && let Some(last) = text.rfind('\n') {
        text.truncate(last + 1);
    }
    let layout = Layout { bom: bytes.starts_with(b"\xef\xbb\xbf"), crlf: bytes.contains(&b'\r') };
    let round_trips = !truncated && layout.encode(&text).as_bytes() == bytes;
    Some(Decoded { text, truncated, guessed, layout: round_trips.then_some(layout) })
}

/// Fixed-width exports and logs can contain a few NULs, which are shown as `␀`.
fn decode_unicode(bytes: &[u8]) -> Option<String> {
    text_file::decode(bytes).ok().or_else(|| {
        let text = str::from_utf8(bytes).ok()?;
        let is_mostly_text = text.matches('\0').count() * 20 <= text.len();
        is_mostly_text.then(|| text_file::decode(text.replace('\0', "␀").as_bytes()).ok())?
    })
}

fn decode_windows_1252(bytes: &[u8]) -> Option<String> {
    if !matches!(text_file::decode(bytes), Err(DecodeError::InvalidUtf8 { .. })) {
        return None;
    }
    let character = |byte: &u8| {
        let special =
            byte.checked_sub(0x80).and_then(|index| WINDOWS_1252.chars().nth(index.into()));
        special.unwrap_or(char::from(*byte))
    };
    text_file::decode(bytes.iter().map(character).collect::<String>().as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn whole(bytes: &[u8]) -> Decoded {
        decode(bytes, false).expect("text")
    }

    #[test]
    fn an_edit_keeps_the_byte_order_mark_and_line_endings() {
        let decoded = whole("\u{feff}a\r\nb\r\n".as_bytes());
        assert_eq!(decoded.text, "a\nb\n");
        assert_eq!(decoded.layout.expect("editable").encode("a\nc"), "\u{feff}a\r\nc");
        assert!(whole(b"").layout.is_some());
    }

    #[test]
    fn what_would_not_round_trip_is_read_only() {
        for (bytes, text, guessed) in [
            (&b"a\r\nb\n"[..], "a\nb\n", false),
            (b"id,name\n1,padded value\0\n", "id,name\n1,padded value␀\n", false),
            (b"a\rb", "a\nb", false),
            (b"\xff\xfe\xe9\0\n\0", "é\n", false),
            (b"\xfe\xff\0\xe9\0\n", "é\n", false),
            (b"caf\xe9 \x80\x9f", "café €Ÿ", true),
        ] {
            let expected =
                Decoded { text: text.to_owned(), truncated: false, guessed, layout: None };
            assert_eq!(whole(bytes), expected);
        }
        assert_eq!(decode(b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR", false), None);
    }

    #[test]
    fn a_truncated_text_ends_with_a_whole_line() {
        let decoded = decode(b"\xc3\xa9\nb\xe2\x82", true).expect("text");
        assert_eq!((decoded.text.as_str(), decoded.guessed, decoded.layout), ("é\n", false, None));
    }
}

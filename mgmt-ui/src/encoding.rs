//! Decodes an object's bytes for a text preview, and encodes an edit the way the object was stored.

use coffer_types::text_file;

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
    let label = match bytes {
        [0xff, 0xfe, ..] => "utf-16le",
        [0xfe, 0xff, ..] => "utf-16be",
        _ => "utf-8",
    };
    let (text, guessed) = match decode_as(label, bytes, truncated) {
        Some(text) => (text, false),
        None if label == "utf-8" => (decode_as("windows-1252", bytes, truncated)?, true),
        None => return None,
    };
    // Fixed-width exports and logs can contain a few NULs, which are shown as `␀`.
    let nuls_max = if guessed { 0 } else { text.len() / 20 };
    if text.matches('\0').count() > nuls_max || text.bytes().any(|byte| matches!(byte, 1..=7)) {
        return None;
    }
    let mut text = text_file::normalize(&text).replace('\0', "␀");
    if truncated && let Some(last) = text.rfind('\n') {
        text.truncate(last + 1);
    }
    let layout = Layout { bom: bytes.starts_with(b"\xef\xbb\xbf"), crlf: bytes.contains(&b'\r') };
    let round_trips = !truncated && layout.encode(&text).as_bytes() == bytes;
    Some(Decoded { text, truncated, guessed, layout: round_trips.then_some(layout) })
}

/// `None` if the bytes are malformed. If they are `truncated`, they may end within a character.
#[cfg(target_arch = "wasm32")]
fn decode_as(label: &str, bytes: &[u8], truncated: bool) -> Option<String> {
    use web_sys::{TextDecodeOptions, TextDecoder, TextDecoderOptions};

    let (strict, options) = (TextDecoderOptions::new(), TextDecodeOptions::new());
    strict.set_fatal(true);
    options.set_stream(truncated);
    let decoder = TextDecoder::new_with_label_and_options(label, &strict).ok()?;
    decoder.decode_with_u8_array_and_options(bytes, &options).ok()
}

/// Unit tests have no browser. `encoding_rs` implements the same standard.
#[cfg(not(target_arch = "wasm32"))]
fn decode_as(label: &str, bytes: &[u8], truncated: bool) -> Option<String> {
    let mut decoder =
        encoding_rs::Encoding::for_label(label.as_bytes())?.new_decoder_with_bom_removal();
    let mut text = String::with_capacity(decoder.max_utf8_buffer_length(bytes.len())?);
    let (_, _, is_malformed) = decoder.decode_to_string(bytes, &mut text, !truncated);
    (!is_malformed).then_some(text)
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

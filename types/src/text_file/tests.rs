//! Every supported encoding gives the same text, and every other one an error that says why.

use proptest::prelude::*;

use super::{DecodeError, decode, decode_lossy, normalize_pem};

fn utf16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes_of).collect()
}

#[test]
fn encodings_and_line_endings_give_the_same_text() {
    for text in ["k", "KEY:secret\n", "# A Schlüssel 一 🔑\nuser = \"a:b\"\n\n\tlast"] {
        for ending in ["\n", "\r\n", "\r"] {
            for mark in ["", "\u{feff}", "\u{feff}\u{feff}"] {
                let saved = format!("{mark}{}", text.replace('\n', ending));
                let (little, big) =
                    (utf16(&saved, u16::to_le_bytes), utf16(&saved, u16::to_be_bytes));
                assert_eq!(decode(saved.as_bytes()).as_deref(), Ok(text), "{saved:?}");
                let unmarked = DecodeError::Binary { line: 1 };
                let expected = if mark.is_empty() { Err(&unmarked) } else { Ok(text) };
                for bytes in [little, big] {
                    assert_eq!(decode(&bytes).as_deref(), expected, "{bytes:?}");
                }
            }
        }
    }
    for empty in [&b""[..], b"\xef\xbb\xbf", b"\xff\xfe"] {
        assert_eq!(decode(empty).as_deref(), Ok(""));
    }
}

#[test]
fn a_mark_is_dropped_between_joined_files_but_not_within_a_line() {
    let joined = "\u{feff}first\r\n\u{feff}sec\u{feff}ond\r\n";
    assert_eq!(decode(joined.as_bytes()).as_deref(), Ok("first\nsec\u{feff}ond\n"));
}

#[test]
fn other_bytes_are_rejected_with_the_cause() {
    let malformed = |line, encoding| DecodeError::Malformed { line, encoding };
    let cyrillic = utf16("пароль", u16::to_le_bytes);
    for (bytes, error) in [
        (&b"a\r\nSchl\xfcssel"[..], malformed(2, "UTF-8")),
        (b"\xff\xfea\0\n\0\x00\xd8", malformed(2, "UTF-16LE")),
        (b"\xff\xfea\0\n", malformed(1, "UTF-16LE")),
        (b"a\0b\0\n", DecodeError::Binary { line: 1 }),
        (b"\xff\xfe\0\0a\0\0\0", DecodeError::Binary { line: 1 }),
        (b"\0\0\xfe\xff\0\0\0a", DecodeError::Binary { line: 1 }),
        (b"a\0\0\0b\0\0\0", DecodeError::Binary { line: 1 }),
        (b"abc\0", DecodeError::Binary { line: 1 }),
        (b"first line\nb\0", DecodeError::Binary { line: 2 }),
        (&cyrillic, DecodeError::Binary { line: 1 }),
    ] {
        assert_eq!(decode(bytes), Err(error), "{bytes:?}");
    }
}

#[test]
fn lossy_decoding_reads_a_mark_and_replaces_malformed_bytes() {
    assert_eq!(decode_lossy(b"Z\xfcrich\r\n"), "Z\u{fffd}rich\n");
    assert_eq!(decode_lossy(b"\xff\xfe\xfc\0"), "ü");
}

#[test]
fn pem_blocks_that_are_indented_or_joined_get_their_own_lines() {
    let text = "  -----BEGIN A-----\n\tYQ== \n  -----END A-----\u{feff}-----BEGIN B-----\nYg==";
    let expected = "\n-----BEGIN A-----\nYQ==\n-----END A-----\n-----BEGIN B-----\nYg==\n";
    assert_eq!(normalize_pem(text), expected);
}

proptest! {
    #[test]
    fn plain_utf8_is_unchanged(text in "[\\PC\n\t]*") {
        prop_assert_eq!(decode(text.as_bytes()), Ok(text));
    }

    /// A string that has grown has left a copy of its beginning in freed memory.
    #[test]
    fn the_text_is_allocated_once(text in "[\\PC\r\n]*") {
        let bytes = utf16(&format!("\u{feff}{text}"), u16::to_be_bytes);
        let decoded = decode(&bytes).expect("valid");
        prop_assert_eq!(decoded.capacity(), text.len());
    }
}

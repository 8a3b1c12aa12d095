//! The percent-encoding that signatures cover.

/// Whether decoding a path or a query value and encoding it again gives the same text.
pub(super) fn is_canonical(text: &str, is_path: bool) -> bool {
    let is_literal = |byte: u8| {
        byte.is_ascii_alphanumeric()
            || matches!(byte, b'-' | b'.' | b'_' | b'~')
            || (is_path && byte == b'/')
    };
    let digit = |byte: Option<u8>| match byte? {
        byte @ b'0'..=b'9' => Some(byte - b'0'),
        byte @ b'A'..=b'F' => Some(byte - b'A' + 10),
        _ => None,
    };
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.find(|byte| !is_literal(*byte)) {
        match (byte, digit(bytes.next()), digit(bytes.next())) {
            (b'%', Some(high), Some(low)) if !is_literal(high * 16 + low) => {}
            _ => return false,
        }
    }
    true
}

//! Takes the tarball out of a publish document while that arrives.
//!
//! ```text
//! {"name":"a", …, "_attachments":{"a-1.0.0.tgz":{"data":"H4sIAAAA…", "length":99}}}
//!                                                        └─► decoded, piece by piece
//! {"name":"a", …, "_attachments":{"a-1.0.0.tgz":{"data":"", "length":99}}}    is kept
//! ```
//! This only follows strings and brackets. Whether the rest is JSON is decided when it is parsed.

use std::ops::Range;

use crate::failure::Failure;

#[derive(Default)]
pub(crate) struct Splitter {
    /// All but the tarball.
    pub(crate) document: Vec<u8>,
    /// Whether a tarball was found.
    pub(super) has_tarball: bool,
    place: Place,
    is_escaped: bool,
    depth: usize,
    /// Where the last string is in the document.
    string: Range<usize>,
    /// The same for the names of the fields that are open, by depth.
    names: [Range<usize>; 3],
    /// Whether a value follows.
    after_colon: bool,
    /// Base64 that is not decoded yet. Only the last four digits may have padding.
    digits: Vec<u8>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    #[default]
    Outside,
    String,
    Tarball,
}

fn not_base64() -> Failure {
    Failure::invalid("the attachment is not complete base64")
}

impl Splitter {
    /// Takes the next piece of the body. Returns the bytes of the tarball in it.
    pub(crate) fn push(&mut self, mut piece: &[u8]) -> Result<Vec<u8>, Failure> {
        let mut decoded = Vec::new();
        while let Some((&byte, rest)) = piece.split_first() {
            if self.place == Place::Tarball {
                piece = self.in_tarball(piece, &mut decoded)?;
            } else {
                self.step(byte);
                piece = rest;
            }
        }
        let whole = self.digits.len().saturating_sub(1) / 4 * 4;
        if self.digits[..whole].last() == Some(&b'=') {
            return Err(not_base64());
        }
        self.decode(whole, &mut decoded)?;
        Ok(decoded)
    }

    fn step(&mut self, byte: u8) {
        self.document.push(byte);
        let at = self.document.len();
        if self.place == Place::String {
            if !std::mem::take(&mut self.is_escaped) {
                self.is_escaped = byte == b'\\';
                if byte == b'"' {
                    (self.place, self.string.end) = (Place::Outside, at - 1);
                }
            }
            return;
        }
        match byte {
            b'"' if self.is_at_tarball() => (self.place, self.has_tarball) = (Place::Tarball, true),
            b'"' => (self.place, self.string) = (Place::String, at..at),
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            b':' if (1..=3).contains(&self.depth) => {
                self.names[self.depth - 1..].fill(0..0);
                self.names[self.depth - 1] = self.string.clone();
            }
            _ => {}
        }
        self.after_colon = byte == b':' || (self.after_colon && byte.is_ascii_whitespace());
    }

    fn is_at_tarball(&self) -> bool {
        let [first, second, third] = self.names.clone().map(|name| &self.document[name]);
        (self.after_colon && self.depth == 3 && !self.has_tarball)
            && (first == b"_attachments" && second.ends_with(b".tgz") && third == b"data")
    }

    /// Takes digits from the beginning of a piece, and returns the rest.
    fn in_tarball<'p>(
        &mut self,
        piece: &'p [u8],
        decoded: &mut Vec<u8>,
    ) -> Result<&'p [u8], Failure> {
        // Some encoders write a slash as `\/`.
        if std::mem::take(&mut self.is_escaped) && piece[0] != b'/' {
            return Err(not_base64());
        }
        let end = memchr::memchr2(b'"', b'\\', piece).unwrap_or(piece.len());
        self.digits.extend_from_slice(&piece[..end]);
        match piece.get(end) {
            None => return Ok(&[]),
            Some(b'\\') => self.is_escaped = true,
            Some(_) => {
                self.decode(self.digits.len(), decoded)?;
                self.document.push(b'"');
                self.place = Place::Outside;
            }
        }
        Ok(&piece[end + 1..])
    }

    fn decode(&mut self, len: usize, decoded: &mut Vec<u8>) -> Result<(), Failure> {
        base64_simd::STANDARD
            .decode_append(&self.digits[..len], decoded)
            .map_err(|_| not_base64())?;
        self.digits.drain(..len);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn split(body: &[u8], every: usize) -> Result<(String, Vec<u8>), Failure> {
        let (mut splitter, mut tarball) = (Splitter::default(), Vec::new());
        for piece in body.chunks(every) {
            tarball.extend(splitter.push(piece)?);
        }
        Ok((String::from_utf8_lossy(&splitter.document).into_owned(), tarball))
    }

    fn document(data: &str) -> String {
        let decoy = r#""a":{"b.tgz":{"data":"\"{"}},"_attachments":{"x.sigstore":{"data":"!"},"#;
        format!(r#"{{{decoy}"@s/n-1.tgz": {{"length":3, "data" : "{data}"}}}}}}"#)
    }

    proptest! {
        #[test]
        fn the_pieces_make_no_difference(bytes in prop::collection::vec(any::<u8>(), 0..99), every in 1..40_usize) {
            let data = base64_simd::STANDARD.encode_to_string(&bytes).replace('/', "\\/");
            let split = split(document(&data).as_bytes(), every).expect("valid");
            prop_assert_eq!(split, (document(""), bytes));
        }

        #[test]
        fn no_body_makes_it_panic(body in r#"("_attachments"|"a.tgz"|"data"|[{}\[\]:"\\=A ]){0,30}"#, every in 1..9_usize) {
            let _ = split(body.as_bytes(), every);
        }
    }

    #[test]
    fn base64_that_is_cut_or_pieced_together_is_refused() {
        for data in ["QUJ", "QQ==QUJD", "QU!D", "QUJD\\n"] {
            for every in 1..40 {
                assert!(split(document(data).as_bytes(), every).is_err(), "{data} by {every}");
            }
        }
    }
}

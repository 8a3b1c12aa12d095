//! Compares names with the text of a query. This runs for every package, so most comparisons are
//! decided by the first eight bytes, which each row has as a number.

use super::{Index, Row};

/// More than words can score, even if it is halved for a deprecated package.
const EXACT_BASE_NAME: u32 = 40_000;
const EXACT_NAME: u32 = 4 * EXACT_BASE_NAME;
const BASE_NAME_PREFIX: u32 = 200;
const NAME_PREFIX: u32 = 100;
const HEAD_BYTES: usize = 8;

/// The first bytes of a text, as a number that sorts like them.
pub(super) fn head(text: &[u8]) -> u64 {
    let mut bytes = [0; HEAD_BYTES];
    let len = text.len().min(HEAD_BYTES);
    bytes[..len].copy_from_slice(&text[..len]);
    u64::from_be_bytes(bytes)
}

/// A folded text that names may start with.
pub(super) struct Prefix<'a> {
    text: &'a [u8],
    head: u64,
    mask: u64,
}

impl<'a> Prefix<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        let text = text.as_bytes();
        let mask = head(&[u8::MAX; HEAD_BYTES][..text.len().min(HEAD_BYTES)]);
        Self { text, head: head(text), mask }
    }

    /// What a name scores for being the text or starting with it; otherwise 0.
    #[inline]
    pub(super) fn bonus(&self, index: &Index, row: &Row) -> u32 {
        let len = self.text.len();
        let starts = |head: u64, at: usize| {
            head & self.mask == self.head
                && (len <= HEAD_BYTES || index.names[at..].starts_with(self.text))
        };
        let starts_name = starts(row.name_head, row.name.start);
        if len == 0 {
            0
        } else if starts_name && row.name.len() == len {
            EXACT_NAME
        } else if starts(row.base_head, row.base) {
            if row.name.end - row.base == len { EXACT_BASE_NAME } else { BASE_NAME_PREFIX }
        } else if starts_name {
            NAME_PREFIX
        } else {
            0
        }
    }
}

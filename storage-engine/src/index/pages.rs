//! The checksums of an index file's pages, in memory: 1 MB for each GB.
//!
//! A page is known from when it is first written or read. That protects the pages written since the
//! index was opened, and tells which of several copies has rotted. Older damage is found by
//! [`super::verifier`].
//!
//! After a failed write or flush, the checksums of the pages that were lost are wrong. No checkpoint
//! refers to those pages, so redb writes them again before it reads them.

use std::io;
use std::num::NonZeroU32;
use std::sync::Mutex;

use super::error::damaged_page;
use crate::format::crc64;
use crate::limits::PAGE_LEN;
use crate::sync::lock;

#[derive(Debug, Default)]
pub(super) struct Pages(Mutex<Vec<Option<NonZeroU32>>>);

impl Pages {
    /// Fails if a page is not as it is known. Notes those that are not known.
    pub(super) fn verify(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        for (page, checksum) in checksums(offset, bytes) {
            if *entry(&mut lock(&self.0), page).get_or_insert(checksum) != checksum {
                return Err(damaged_page(page as u64));
            }
        }
        Ok(())
    }

    /// For each page of an aligned range, whether it is known. Unknown pages at the end may be missing.
    pub(super) fn known(&self, offset: u64, len: usize) -> Vec<bool> {
        lock(&self.0).iter().skip(page(offset)).take(len / PAGE_LEN).map(Option::is_some).collect()
    }

    /// Notes pages that were written.
    pub(super) fn note(&self, offset: u64, bytes: &[u8]) {
        for (page, checksum) in checksums(offset, bytes) {
            *entry(&mut lock(&self.0), page) = Some(checksum);
        }
    }

    /// Forgets every page that has a byte of this range.
    pub(super) fn forget(&self, offset: u64, len: u64) {
        let (mut known, end) = (lock(&self.0), offset.saturating_add(len));
        let end = page(end.saturating_add(PAGE_LEN as u64 - 1)).min(known.len());
        known[page(offset).min(end)..end].fill(None);
    }
}

fn entry(known: &mut Vec<Option<NonZeroU32>>, page: usize) -> &mut Option<NonZeroU32> {
    if known.len() <= page {
        known.resize(page + 1, None);
    }
    &mut known[page]
}

fn page(offset: u64) -> usize {
    usize::try_from(offset / PAGE_LEN as u64).unwrap_or(usize::MAX)
}

/// The whole pages among these bytes, except for the first of the file: that is rewritten in place,
/// and redb verifies it.
fn checksums(offset: u64, bytes: &[u8]) -> impl Iterator<Item = (usize, NonZeroU32)> {
    let start = offset.max(1).next_multiple_of(PAGE_LEN as u64);
    let whole = usize::try_from(start - offset).ok().and_then(|skipped| bytes.get(skipped..));
    let checksum = |bytes: &[u8; PAGE_LEN]| {
        let [a, b, c, d, ..] = crc64(bytes).to_le_bytes();
        NonZeroU32::new(u32::from_le_bytes([a, b, c, d])).unwrap_or(NonZeroU32::MIN)
    };
    (page(start)..).zip(whole.unwrap_or_default().as_chunks().0.iter().map(checksum))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_has_to_stay_as_it_is_until_any_of_its_bytes_is_written() {
        let (pages, mut file) = (Pages::default(), vec![7; 4 * PAGE_LEN]);
        pages.verify(0, &file).expect("nothing is known");
        file[2 * PAGE_LEN + 9] ^= 1;
        assert!(pages.verify(100, &file[100..]).is_err());
        pages.verify(0, &file[..3 * PAGE_LEN - 1]).expect("a part of a page says nothing");
        pages.forget(PAGE_LEN as u64, PAGE_LEN as u64);
        pages.forget(3 * PAGE_LEN as u64, u64::MAX);
        assert!(pages.verify(0, &file).is_err());
        pages.forget(3 * PAGE_LEN as u64 - 1, 1);
        pages.verify(0, &file).expect("it was written");
    }
}

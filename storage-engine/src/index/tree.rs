//! The parts of redb's file format (version 3) that link pages to their checksums.
//!
//! The file is a Merkle tree. Its header names two root pages, of the user's tables and of redb's
//! own. The leaves of those two trees name the root page of each table, and every branch names its
//! children. Each of these links has the XXH3-128 of the used bytes of its page. All numbers are
//! little-endian.
//!
//! | what | bytes |
//! |---|---|
//! | header | 9 magic, 1 flags (bit 0: the current slot), 6, 4 header pages and 4 data pages of a region, 40, two slots |
//! | slot | 1 version, 1 + 1 whether there are roots, 5, two roots, 40, 16 checksum of the slot |
//! | root | 8 page number, 16 checksum, 8 rows |
//! | page number | from bit 0: 20 index, 20 region; from bit 59: log2 of its length in pages |
//! | branch | 1 type (2), 1, 2 keys, 4, 16 for each child's checksum, 8 for each child's number, key ends, keys |
//! | leaf | 1 type (1), 1, 2 rows, key ends, value ends, keys, values |
//! | table | 1 type (3), 8 rows, 1 + 32 root, 1 + 4 key width, 1 + 4 value width, type names |
//!
//! An end is an offset of 4 bytes. Keys or values of a fixed width have none.

use xxhash_rust::xxh3::xxh3_128;

use crate::limits::PAGE_LEN;

/// The length of the header, with both slots.
pub(super) const HEADER_LEN: usize = 320;

const SLOT_LEN: usize = 128;
const SLOT_CHECKED_LEN: usize = 112;
const LEAF: u8 = 1;
const BRANCH: u8 = 2;
const PLAIN_TABLE: u8 = 3;
const NUMBER_MASK: u64 = (1 << 20) - 1;

/// What must be known about a tree to parse its pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shape {
    key_width: Option<usize>,
    value_width: Option<usize>,
    /// Whether its values describe tables.
    holds_tables: bool,
}

const TABLE_OF_TABLES: Shape = Shape { key_width: None, value_width: None, holds_tables: true };

/// A reference to a page.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    number: u64,
    pub(super) checksum: u128,
    pub(super) shape: Shape,
}

/// Maps page numbers to places in the file.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Regions {
    header_pages: u64,
    data_pages: u64,
}

impl Regions {
    /// Where a page begins, counted in pages of the file.
    pub(super) fn first_page(self, link: &Link) -> u64 {
        let order = link.number >> 59;
        let index = link.number & (NUMBER_MASK >> order);
        let region = (link.number >> 20) & NUMBER_MASK;
        1 + region * (self.header_pages + self.data_pages) + self.header_pages + (index << order)
    }
}

/// The header of a file.
pub(super) struct Header {
    pub(super) regions: Regions,
    pub(super) roots: Vec<Link>,
}

impl Header {
    /// `None` if the current slot is damaged. The other slot is ignored: every commit has two
    /// phases, so redb never falls back to it.
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        let slot = current_slot(bytes)?;
        let is_intact =
            xxh3_128(&slot[..SLOT_CHECKED_LEN]).to_le_bytes() == array(slot, SLOT_CHECKED_LEN)?;
        if !is_intact || number(bytes, 12)? != PAGE_LEN {
            return None;
        }
        let mut roots = Vec::new();
        for (flag, at) in [(1, 8), (2, 40)] {
            if slot[flag] != 0 {
                roots.push(root(slot, at, TABLE_OF_TABLES)?);
            }
        }
        let regions = Regions {
            header_pages: number(bytes, 16)? as u64,
            data_pages: number(bytes, 20)? as u64,
        };
        Some(Self { regions, roots })
    }
}

/// The current slot of a header. Files in which it is equal have the same pages in use, with the same
/// contents.
pub(super) fn current_slot(header: &[u8]) -> Option<&[u8]> {
    let current = usize::from(header.get(9)? & 1);
    header.get(64 + current * SLOT_LEN..)?.get(..SLOT_LEN)
}

/// The checksum of a page, as its parent has it. `None` if the page is malformed.
pub(super) fn checksum(page: &[u8], shape: Shape) -> Option<u128> {
    let count = count(page)?;
    let last = count.checked_sub(1)?;
    let used = match page[0] {
        LEAF => Leaf { page, shape, count }.value_end(last)?,
        BRANCH => {
            let after_children = 8 + 24 * (count + 1);
            match shape.key_width {
                Some(width) => after_children.checked_add(width.checked_mul(count)?)?,
                None => number(page, after_children + 4 * last)?,
            }
        }
        _ => return None,
    };
    page.get(..used).map(xxh3_128)
}

/// The pages that a page refers to. `None` if it is malformed.
pub(super) fn links(page: &[u8], shape: Shape) -> Option<Vec<Link>> {
    let count = count(page)?;
    if page[0] == BRANCH {
        let numbers = 8 + 16 * (count + 1);
        let child = |child: usize| {
            Some(Link {
                number: u64::from_le_bytes(array(page, numbers + 8 * child)?),
                checksum: u128::from_le_bytes(array(page, 8 + 16 * child)?),
                shape,
            })
        };
        return (0..=count).map(child).collect();
    }
    let mut links = Vec::new();
    if shape.holds_tables {
        let leaf = Leaf { page, shape, count };
        for row in 0..count {
            let table = leaf.value(row)?;
            let width = |at: usize| number(table, at + 1).map(|it| (table[at] != 0).then_some(it));
            let shape =
                Shape { key_width: width(42)?, value_width: width(47)?, holds_tables: false };
            // No index has a multimap. If one had, its pages would stay unknown, and unreadable.
            if table[0] == PLAIN_TABLE && table[9] != 0 {
                links.push(root(table, 10, shape)?);
            }
        }
    }
    Some(links)
}

struct Leaf<'a> {
    page: &'a [u8],
    shape: Shape,
    /// Not 0.
    count: usize,
}

impl<'a> Leaf<'a> {
    /// The bytes that the ends of keys, or of values, take.
    fn ends_len(&self, width: Option<usize>) -> usize {
        if width.is_some() { 0 } else { 4 * self.count }
    }

    fn values_start(&self) -> Option<usize> {
        match self.shape.key_width {
            Some(width) => width
                .checked_mul(self.count)?
                .checked_add(4 + self.ends_len(self.shape.value_width)),
            None => number(self.page, 4 * self.count),
        }
    }

    fn value_end(&self, row: usize) -> Option<usize> {
        match self.shape.value_width {
            Some(width) => width.checked_mul(row + 1)?.checked_add(self.values_start()?),
            None => number(self.page, 4 + self.ends_len(self.shape.key_width) + 4 * row),
        }
    }

    fn value(&self, row: usize) -> Option<&'a [u8]> {
        let start = if row == 0 { self.values_start() } else { self.value_end(row - 1) };
        self.page.get(start?..self.value_end(row)?)
    }
}

fn root(bytes: &[u8], at: usize, shape: Shape) -> Option<Link> {
    Some(Link {
        number: u64::from_le_bytes(array(bytes, at)?),
        checksum: u128::from_le_bytes(array(bytes, at + 8)?),
        shape,
    })
}

/// The keys of a branch, or the rows of a leaf.
fn count(page: &[u8]) -> Option<usize> {
    array(page, 2).map(u16::from_le_bytes).map(usize::from)
}

fn number(bytes: &[u8], at: usize) -> Option<usize> {
    u32::from_le_bytes(array(bytes, at)?).try_into().ok()
}

fn array<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(
            mut page in proptest::collection::vec(prop_oneof![Just(0), 0..4_u8, any::<u8>()], 4..400),
            kind in 1..3_u8,
            key_width in proptest::option::of(prop_oneof![0..20_usize, any::<usize>()]),
            value_width in proptest::option::of(prop_oneof![0..20_usize, any::<usize>()]),
            holds_tables: bool,
        ) {
            page[0] = kind;
            let shape = Shape { key_width, value_width, holds_tables };
            let _ = (checksum(&page, shape), links(&page, shape));
            prop_assert!(Header::parse(&page).is_none());
        }
    }
}

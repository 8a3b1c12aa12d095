//! Verifies each page that redb reads against the checksum in its parent.
//!
//! redb stores these checksums ([`super::tree`]), but verifies them only in a check of the whole
//! file. It learns the number of a page from the header or from the page's parent, so those have
//! always passed through here before: the checksum of a page is known by the time it is read. A
//! page whose checksum is not known is rejected.
//!
//! Pages that this database has written itself are left to [`super::pages`]: they have no final
//! checksum before their transaction commits.

use std::collections::BTreeMap;
use std::io;
use std::sync::Mutex;

use super::error::damaged_page;
use super::tree::{self, HEADER_LEN, Header, Link, Regions, Shape};
use crate::limits::PAGE_LEN;
use crate::sync::lock;

const PAGE: u64 = PAGE_LEN as u64;
/// Pages are tracked in groups of this many, so that memory follows what was read: at most 2 MB for
/// each GB.
const GROUP: usize = 256;

/// The low 40 bits of a checksum.
type Short = [u8; 5];

#[derive(Clone, Copy, Debug)]
enum Page {
    Unknown,
    Written,
    Expected {
        checksum: Short,
        /// A place in [`State::shapes`].
        shape: u8,
        /// Whether the pages that it refers to have been noted.
        is_followed: bool,
    },
}

/// What one open database knows about the pages of its file.
#[derive(Debug, Default)]
pub(super) struct Verifier(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    regions: Regions,
    shapes: Vec<Shape>,
    groups: BTreeMap<u64, Box<[Page; GROUP]>>,
}

impl Verifier {
    /// Verifies the result of one read: a part of the header, or one whole node of a tree.
    pub(super) fn verify(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let page = offset / PAGE;
        let verified = if page == 0 { self.header(bytes) } else { self.node(page, bytes) };
        verified.ok_or_else(|| damaged_page(page))
    }

    /// Whether a node has the checksum in its parent. False for pages that this database has written.
    pub(super) fn matches_parent(&self, offset: u64, bytes: &[u8]) -> bool {
        let page = offset / PAGE;
        let is_expected = matches!(lock(&self.0).page(page), Page::Expected { .. });
        is_expected && self.node(page, bytes).is_some()
    }

    /// Notes that a range is being written.
    pub(super) fn written(&self, offset: u64, len: usize) {
        let mut state = lock(&self.0);
        for page in offset / PAGE..(offset + len as u64).div_ceil(PAGE) {
            *state.page(page) = Page::Written;
        }
    }

    fn header(&self, bytes: &[u8]) -> Option<()> {
        if bytes.len() < HEADER_LEN {
            // Only the magic number, which redb compares itself.
            return Some(());
        }
        let Header { regions, roots } = Header::parse(bytes)?;
        let mut state = lock(&self.0);
        state.regions = regions;
        state.expect(&roots)
    }

    fn node(&self, page: u64, bytes: &[u8]) -> Option<()> {
        let mut state = lock(&self.0);
        let (checksum, shape, is_followed) = match *state.page(page) {
            Page::Unknown => return None,
            Page::Written => return Some(()),
            Page::Expected { checksum, shape, is_followed } => {
                (checksum, state.shapes[usize::from(shape)], is_followed)
            }
        };
        drop(state);
        if short(tree::checksum(bytes, shape)?) != checksum {
            return None;
        }
        let links = if is_followed { Vec::new() } else { tree::links(bytes, shape)? };
        if !links.is_empty() {
            let mut state = lock(&self.0);
            state.expect(&links)?;
            if let Page::Expected { is_followed, .. } = state.page(page) {
                *is_followed = true;
            }
        }
        Some(())
    }
}

impl State {
    fn page(&mut self, page: u64) -> &mut Page {
        let group = self.groups.entry(page / GROUP as u64);
        let within = usize::try_from(page % GROUP as u64).expect("below the size of a group");
        &mut group.or_insert_with(|| Box::new([Page::Unknown; GROUP]))[within]
    }

    fn expect(&mut self, links: &[Link]) -> Option<()> {
        for link in links {
            let known = self.shapes.iter().position(|shape| *shape == link.shape);
            let shape = known.unwrap_or_else(|| {
                self.shapes.push(link.shape);
                self.shapes.len() - 1
            });
            let (checksum, shape) = (short(link.checksum), u8::try_from(shape).ok()?);
            let page = self.page(self.regions.first_page(link));
            if matches!(page, Page::Unknown) {
                *page = Page::Expected { checksum, shape, is_followed: false };
            }
        }
        Some(())
    }
}

fn short(checksum: u128) -> Short {
    *checksum.to_le_bytes().first_chunk().expect("16 bytes")
}

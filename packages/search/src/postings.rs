//! A compact, append-only list of ascending document ids.

use serde::{Deserialize, Serialize};

/// The most ids that fit beside the enum's tag in 16 bytes.
const INLINE: usize = 3;

#[derive(Serialize, Deserialize)]
pub(crate) enum Postings {
    /// Most words occur in very few packages, and need no allocation.
    Inline {
        len: u8,
        ids: [u32; INLINE],
    },
    Encoded(Box<Gaps>),
}

/// The differences between consecutive ids, in LEB128.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Gaps {
    bytes: Vec<u8>,
    last: u32,
    len: u32,
}

impl Default for Postings {
    fn default() -> Self {
        Self::Inline { len: 0, ids: [0; INLINE] }
    }
}

impl Postings {
    /// Appends an id that is not lower than any other. Returns false if it was present.
    pub(crate) fn push(&mut self, id: u32) -> bool {
        match self {
            Self::Inline { len, ids } if ids[..usize::from(*len)].contains(&id) => return false,
            Self::Inline { len, ids } if usize::from(*len) < INLINE => {
                ids[usize::from(*len)] = id;
                *len += 1;
            }
            Self::Inline { ids, .. } => {
                let mut gaps = Box::<Gaps>::default();
                for id in ids.iter().copied().chain([id]) {
                    gaps.push(id);
                }
                *self = Self::Encoded(gaps);
            }
            Self::Encoded(gaps) if gaps.last == id => return false,
            Self::Encoded(gaps) => gaps.push(id),
        }
        true
    }

    pub(crate) fn len(&self) -> usize {
        match self {
            Self::Inline { len, .. } => usize::from(*len),
            Self::Encoded(gaps) => gaps.len as usize,
        }
    }

    pub(crate) fn heap_bytes(&self) -> usize {
        match self {
            Self::Inline { .. } => 0,
            Self::Encoded(gaps) => size_of::<Gaps>() + gaps.bytes.capacity(),
        }
    }

    /// Whether a decoded list is well-formed, with all ids below `end`.
    pub(crate) fn is_valid(&self, end: usize) -> bool {
        let is_readable = match self {
            Self::Inline { len, .. } => usize::from(*len) <= INLINE,
            Self::Encoded(gaps) => {
                gaps.bytes.last().is_some_and(|byte| *byte < 0x80)
                    && gaps.bytes.split(|byte| *byte < 0x80).all(|continued| continued.len() < 5)
            }
        };
        if !is_readable {
            return false;
        }
        let (mut ascends, mut next, mut count) = (true, 0, 0);
        self.for_each(|id| {
            ascends &= id >= next;
            next = id + 1;
            count += 1;
        });
        let has_wrong_last = matches!(self, Self::Encoded(gaps) if gaps.last as usize + 1 != next);
        ascends && next <= end && count == self.len() && !has_wrong_last
    }

    pub(crate) fn for_each(&self, mut visit: impl FnMut(usize)) {
        match self {
            Self::Inline { len, ids } => {
                for id in &ids[..usize::from(*len)] {
                    visit(*id as usize);
                }
            }
            Self::Encoded(gaps) => {
                let mut id = 0;
                let mut shift = 0;
                for byte in &gaps.bytes {
                    id += usize::from(byte & 0x7f) << shift;
                    shift += 7;
                    if byte & 0x80 == 0 {
                        visit(id);
                        shift = 0;
                    }
                }
            }
        }
    }
}

impl Gaps {
    fn push(&mut self, id: u32) {
        // These lists are most of the index, so they grow by a quarter instead of doubling.
        if self.bytes.capacity() - self.bytes.len() < 5 {
            self.bytes.reserve_exact(24.max(self.bytes.len() / 4));
        }
        let mut gap = id - self.last;
        while gap >= 0x80 {
            self.bytes.push(gap.to_le_bytes()[0] | 0x80);
            gap >>= 7;
        }
        self.bytes.push(gap.to_le_bytes()[0]);
        self.last = id;
        self.len += 1;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn returns_each_id_once(ids in prop::collection::btree_set(prop_oneof![0..300u32, any::<u32>()], 0..20)) {
            let mut postings = Postings::default();
            for id in &ids {
                prop_assert!(postings.push(*id) && !postings.push(*id));
            }
            let mut found = Vec::new();
            postings.for_each(|id| found.push(u32::try_from(id).unwrap()));
            prop_assert_eq!(postings.len(), ids.len());
            prop_assert_eq!(found, Vec::from_iter(ids));
        }
    }
}

//! Bytes that are passed on without being copied.

use bytes::{Bytes, BytesMut};

/// Pieces of a body in order.
#[derive(Default)]
pub(crate) struct Pieces {
    pub(crate) list: Vec<Bytes>,
    pub(crate) len: usize,
}

impl Pieces {
    pub(crate) fn push(&mut self, piece: Bytes) {
        if !piece.is_empty() {
            self.len += piece.len();
            self.list.push(piece);
        }
    }

    /// The first `len` bytes, without copying them.
    pub(crate) fn take(&mut self, len: usize) -> Self {
        let mut taken = Self::default();
        let mut rest = Self::default();
        for mut piece in std::mem::take(&mut self.list) {
            let wanted = (len - taken.len).min(piece.len());
            taken.push(piece.split_to(wanted));
            rest.push(piece);
        }
        *self = rest;
        taken
    }

    /// All bytes in one piece.
    pub(crate) fn join(mut self) -> Bytes {
        if self.list.len() == 1 {
            return self.list.remove(0);
        }
        let mut joined = BytesMut::with_capacity(self.len);
        self.list.iter().for_each(|piece| joined.extend_from_slice(piece));
        joined.freeze()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn taking_splits_without_losing(
            lens in proptest::collection::vec(0..50_usize, 0..8), at in 0..200_usize,
        ) {
            let mut pieces = Pieces::default();
            let mut whole = Vec::new();
            for (number, len) in lens.into_iter().enumerate() {
                let piece = vec![u8::try_from(number).expect("few pieces"); len];
                whole.extend_from_slice(&piece);
                pieces.push(piece.into());
            }
            let at = at.min(whole.len());
            let first = pieces.take(at);
            prop_assert_eq!(first.len, at);
            prop_assert_eq!([&first.join()[..], &pieces.join()[..]].concat(), whole);
        }
    }
}

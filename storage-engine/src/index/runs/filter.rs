//! The Bloom filter of a run's keys: ten bits per key, so about one lookup in a hundred reads a
//! block in vain.
//!
//! Bit `n` is bit `n % 8` of byte `n / 8`. A key with the XXH3-64 hash `h` sets seven of the `m`
//! bits: `(low + i * high) % 2^32 * m / 2^32` for `i` from 0 to 6, where `low` and `high` are the
//! halves of `h`.

use xxhash_rust::xxh3::xxh3_64;

const BITS_PER_KEY: usize = 10;
const PROBES: u64 = 7;

pub(super) fn hash(key: &[u8]) -> u64 {
    xxh3_64(key)
}

#[derive(Debug)]
pub(super) struct Filter(pub(super) Box<[u8]>);

impl Filter {
    pub(super) fn of(hashes: &[u64]) -> Self {
        let mut bytes = vec![0; (hashes.len() * BITS_PER_KEY).div_ceil(8)];
        for hash in hashes {
            for bit in bits(*hash, bytes.len()) {
                bytes[bit / 8] |= 1 << (bit % 8);
            }
        }
        Self(bytes.into())
    }

    pub(super) fn may_contain(&self, hash: u64) -> bool {
        let is_set = |bit: usize| self.0.get(bit / 8).is_none_or(|it| it >> (bit % 8) & 1 == 1);
        bits(hash, self.0.len()).all(is_set)
    }
}

fn bits(hash: u64, bytes: usize) -> impl Iterator<Item = usize> {
    const LOW: u64 = u32::MAX as u64;
    let (low, high, bits) = (hash & LOW, hash >> 32, bytes as u64 * 8);
    (0..PROBES).map(move |i| ((((low + i * high) & LOW) * bits) >> 32) as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_keeps_its_bytes() {
        assert_eq!(*Filter::of(&[hash(b"a"), hash(b"b"), hash(b"c")]).0, [9, 79, 157, 228]);
    }

    #[test]
    fn a_filter_has_its_keys_and_few_others() {
        let hashes: Vec<_> = (0..23_000_u32).map(|key| hash(&key.to_be_bytes())).collect();
        let (inside, outside) = hashes.split_at(3_000);
        let filter = Filter::of(inside);
        assert!(inside.iter().all(|hash| filter.may_contain(*hash)));
        assert!(outside.iter().filter(|hash| filter.may_contain(**hash)).count() < 300);
    }
}

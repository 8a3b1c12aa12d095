//! How an extent is cut into shards.
//!
//! Code 0 is copies: every shard is the whole extent. Code 1 is Reed-Solomon over GF(2¹⁶), as
//! `reed-solomon-simd` 3 computes it. A *stripe* is one *unit* of each data shard, and the parity
//! units that are computed from these. The last stripe has shorter units, a multiple of 64 bytes,
//! and is filled up with zeros. For 2+1, units of 256 bytes, and an extent of 700:
//!
//! ```text
//! shard 0   0..256     512..640
//! shard 1   256..512   640..700, 68 zeros
//! shard 2   parity     parity
//! ```
//!
//! The geometry byte of a row is 16 × log₂(unit / 64) + data shards − 1. The *number* of a shard on
//! its drive is 256 × that byte + 16 × parity shards + its index, and 0 for every copy. So equal
//! numbers always mean equal bytes: two layouts of an extent can lie on one drive, and a shard is of
//! use wherever it is found.

/// The most shards of one extent.
pub const SHARDS_MAX: u8 = 16;
/// The number of a shard that is the whole extent.
pub const COPY: u16 = 0;
/// Units are multiples of this.
pub(crate) const GRAIN: u64 = 64;
const REED_SOLOMON: u8 = 1;

/// The shape of an extent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Geometry {
    /// How many shards it takes to read it; 1 for copies.
    pub data: u8,
    /// How many more there are.
    pub parity: u8,
    unit_bits: u8,
}

/// One stripe of a coded extent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stripe {
    /// Where it begins in the extent.
    pub start: u64,
    /// Where its units begin in their shards.
    pub shard_offset: u64,
    /// The length of its units.
    pub unit: u64,
}

/// Bytes inside one unit of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnitRange {
    /// The index of the shard.
    pub(crate) index: usize,
    /// In the shard.
    pub(crate) offset: u64,
    pub(crate) len: u64,
}

impl Geometry {
    /// With units of at most `unit_max` bytes.
    pub fn new(data: u8, parity: u8, unit_max: usize) -> Self {
        let bits = (unit_max as u64 / GRAIN).clamp(1, 1 << 15).ilog2();
        let unit_bits = if data == 1 { 0 } else { u8::try_from(bits).expect("at most 15") };
        Self { data, parity, unit_bits }
    }

    /// From the fields of a row with so many drives; `None` if this version cannot read it.
    pub fn of_row(geometry: u8, code: u8, drives: usize) -> Option<Self> {
        let data = geometry % 16 + 1;
        let drives = u8::try_from(drives).ok().filter(|drives| *drives <= SHARDS_MAX)?;
        let found = Self { data, parity: drives.checked_sub(data)?, unit_bits: geometry / 16 };
        (found.to_row() == (geometry, code)).then_some(found)
    }

    /// The geometry byte and the code of a row.
    pub fn to_row(self) -> (u8, u8) {
        if self.is_coded() { (self.unit_bits * 16 + self.data - 1, REED_SOLOMON) } else { (0, 0) }
    }

    /// What the number of a shard says: its geometry and its index. Copies do not know how many
    /// they are.
    pub fn of_shard(number: u16) -> (Self, usize) {
        let [high, low] = number.to_be_bytes();
        (Self { data: high % 16 + 1, parity: low / 16, unit_bits: high / 16 }, (low % 16).into())
    }

    /// The number of the shard with this index.
    pub fn shard(self, index: usize) -> u16 {
        let low = self.parity * 16 + u8::try_from(index).expect("an extent has few shards");
        if self.is_coded() { u16::from_be_bytes([self.to_row().0, low]) } else { COPY }
    }

    /// Whether its shards are not copies.
    pub fn is_coded(self) -> bool {
        self.data > 1
    }

    /// The number of its shards.
    pub fn width(self) -> usize {
        (self.data + self.parity).into()
    }

    /// The length of a whole unit.
    pub fn unit(self) -> u64 {
        GRAIN << self.unit_bits
    }

    /// The bytes of an extent that a whole stripe holds.
    pub fn stripe_len(self) -> u64 {
        self.unit() * u64::from(self.data)
    }

    /// The length of each shard of an extent of `len` bytes.
    pub fn shard_len(self, len: u64) -> u64 {
        if self.is_coded() { len.div_ceil(self.data.into()).next_multiple_of(GRAIN) } else { len }
    }

    /// The stripe that holds an offset of a coded extent; `None` past its end.
    pub fn stripe(self, offset: u64, shard_len: u64) -> Option<Stripe> {
        let number = offset / self.stripe_len();
        let (start, shard_offset) = (number * self.stripe_len(), number * self.unit());
        let unit = shard_len.saturating_sub(shard_offset).min(self.unit());
        (offset < start + unit * u64::from(self.data)).then_some(Stripe {
            start,
            shard_offset,
            unit,
        })
    }

    /// Where the first bytes of a range of a coded extent are, up to the end of their unit.
    pub(crate) fn unit_range(self, offset: u64, len: u64, shard_len: u64) -> Option<UnitRange> {
        let Stripe { start, shard_offset, unit } = self.stripe(offset, shard_len)?;
        let (index, within) =
            (usize::try_from((offset - start) / unit).ok()?, (offset - start) % unit);
        Some(UnitRange { index, offset: shard_offset + within, len: len.min(unit - within) })
    }

    /// Where all bytes of such a range are, in order.
    pub(crate) fn unit_ranges(
        self,
        offset: u64,
        len: u64,
        shard_len: u64,
    ) -> Option<Vec<UnitRange>> {
        let (mut ranges, mut done) = (Vec::new(), 0);
        while done < len {
            let range = self.unit_range(offset + done, len - done, shard_len)?;
            done += range.len;
            ranges.push(range);
        }
        Some(ranges)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_meaning() {
        let coded = Geometry::new(4, 2, 256 << 10);
        assert_eq!((coded.to_row(), coded.shard(5)), ((0xc3, 1), 0xc325));
        assert_eq!(Geometry::of_row(0xc3, 1, 6), Some(coded));
        assert_eq!(Geometry::of_shard(0xc325), (coded, 5));
        let copies = Geometry::new(1, 2, 256 << 10);
        assert_eq!((copies.to_row(), copies.shard(2)), ((0, 0), COPY));
        for (geometry, code, drives) in [(0xc3, 2, 6), (0xc3, 1, 3), (0, 0, 0), (0, 0, 17)] {
            assert_eq!(Geometry::of_row(geometry, code, drives), None);
        }
    }

    #[test]
    fn the_last_stripe_is_shorter() {
        let geometry = Geometry::new(2, 1, 256);
        assert_eq!(geometry.shard_len(700), 384);
        let last = Stripe { start: 512, shard_offset: 256, unit: 128 };
        assert_eq!([699, 768].map(|at| geometry.stripe(at, 384)), [Some(last), None]);
    }
}

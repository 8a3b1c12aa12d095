//! How many shards there are, and on which drives: pure arithmetic.

use crate::format::geometry::SHARDS_MAX;

/// The highest parity that can be asked for.
pub const PARITY_MAX: u8 = SHARDS_MAX - 6;

/// How many of so many drives may be lost, if at least `asked` are to be.
pub(crate) fn parity(drives: usize, asked: u8) -> u8 {
    let usual = if drives < 4 { 1 } else { 2 };
    asked.clamp(usual, PARITY_MAX).min(small(drives).saturating_sub(1))
}

/// The data shards of a large extent on so many drives.
pub(crate) fn data_shards(drives: usize, parity: u8) -> u8 {
    match small(drives).saturating_sub(parity) {
        0 => 1,
        5 => 4,
        left => left.min(6),
    }
}

fn small(drives: usize) -> u8 {
    u8::try_from(drives).unwrap_or(u8::MAX)
}

/// Orders drives by a draw in which the chance of each is its share of the free space.
pub(crate) fn by_room<T>(drives: impl IntoIterator<Item = (T, u64)>, mut seed: u64) -> Vec<T> {
    let mut left: Vec<_> =
        drives.into_iter().map(|(it, room)| (it, u128::from(room) + 1)).collect();
    let mut drawn = Vec::with_capacity(left.len());
    while !left.is_empty() {
        let all: u128 = left.iter().map(|(_, room)| room).sum();
        let (lot, mut sum) = (u128::from(split_mix(&mut seed)) % all, 0);
        let winner = left.iter().position(|(_, room)| {
            sum += room;
            lot < sum
        });
        drawn.push(left.remove(winner.expect("the lot is below the sum")).0);
    }
    drawn
}

fn split_mix(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

/// The most bytes of large objects that fit on drives with this much room each. When a drive is
/// full, new extents are narrower; when only `parity` are left, nothing fits.
pub(crate) fn usable(mut rooms: Vec<u64>, parity: u8) -> u64 {
    let mut usable = 0_u64;
    rooms.sort_unstable_by(|a, b| b.cmp(a));
    rooms.retain(|room| *room > 0);
    while rooms.len() > parity.into() {
        let data = u64::from(data_shards(rooms.len(), parity));
        let width = data + u64::from(parity);
        // No drive takes two shards of an extent, so the largest ones may not be filled.
        let without = |(large, left)| rooms[large..].iter().sum::<u64>() / left;
        let shard = (0..).zip((1..=width).rev()).map(without).min().unwrap_or(0);
        usable = usable.saturating_add(shard * data);
        rooms.truncate(usize::try_from(width - 1).expect("few"));
        rooms = rooms.iter().filter(|room| **room > shard).map(|room| room - shard).collect();
    }
    usable
}

/// About how many bytes each drive holds of so many bytes of large objects: a share by its size, but
/// no more than one shard of each extent.
pub(crate) fn shares(stored: u64, sizes: &[u64], parity: u8) -> Vec<u64> {
    let data = data_shards(sizes.len(), parity);
    let shard = stored / u64::from(data);
    let mut left = u128::from(shard) * u128::from(data + parity);
    let mut size: u128 = sizes.iter().map(|size| u128::from(*size)).sum();
    let (mut order, mut shares): (Vec<_>, _) = ((0..sizes.len()).collect(), vec![0; sizes.len()]);
    order.sort_by_key(|at| std::cmp::Reverse(sizes[*at]));
    for at in order {
        let share = (left * u128::from(sizes[at])).checked_div(size).unwrap_or(0);
        shares[at] = u64::try_from(share).map_or(shard, |share| share.min(shard));
        (left, size) = (left - u128::from(shares[at]), size - u128::from(sizes[at]));
    }
    shares
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_drive_holds_more_but_no_two_shards_of_an_extent() {
        assert_eq!(shares(100, &[1_000, 9_000], 1), [100, 100]);
        assert_eq!(shares(700, &[1_000; 7], 2), [150; 7]);
        assert_eq!(shares(480, &[1, 1, 1, 99, 1, 1, 1], 2), [100, 100, 100, 120, 100, 100, 100]);
    }

    #[test]
    fn shards_follow_the_number_of_drives() {
        let shape =
            |drives, asked| (data_shards(drives, parity(drives, asked)), parity(drives, asked));
        let usual = [(1, 0), (1, 1), (2, 1), (2, 2), (3, 2), (4, 2), (4, 2), (6, 2), (6, 2)];
        assert_eq!([1, 2, 3, 4, 5, 6, 7, 8, 300].map(|drives| shape(drives, 0)), usual);
        assert_eq!([shape(2, 3), shape(6, 3), shape(6, 1)], [(1, 1), (3, 3), (4, 2)]);
        assert_eq!(shape(99, 99), (6, 10));
    }

    #[test]
    fn drives_are_drawn_by_their_room() {
        let mut first = [0_u32; 3];
        for seed in 0..4_000 {
            let mut order = by_room([(0, 1 << 30), (1, 3 << 30), (2, 0)], seed);
            first[order[0]] += 1;
            order.sort_unstable();
            assert_eq!(order, [0, 1, 2]);
        }
        assert!(first[0].abs_diff(1_000) < 100 && first[2] == 0, "{first:?}");
    }

    #[test]
    fn what_fits_depends_on_the_smaller_drives() {
        for (rooms, parity, fits) in [
            (&[10][..], 0, 10),
            (&[10, 4], 1, 4),
            (&[10, 0], 1, 0),
            (&[10, 10, 4], 1, 8 + 6),
            (&[100, 10, 10, 10], 2, 20),
            (&[6; 7], 2, 28),
        ] {
            assert_eq!(usable(rooms.to_vec(), parity), fits, "{rooms:?}");
        }
    }
}

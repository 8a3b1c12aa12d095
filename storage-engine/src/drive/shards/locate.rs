//! Finding the fragment that holds an offset of a shard.

use coffer_types::ExtentId;

use super::table::{ShardIndex, ShardIndexError};
use crate::format::shard_row::{Location, ShardKey};

impl ShardIndex {
    /// The fragment that holds an offset of a shard.
    pub(crate) fn locate(
        &self,
        extent: ExtentId,
        shard: u16,
        offset: u64,
    ) -> Result<Option<(ShardKey, Location)>, ShardIndexError> {
        let key = |fragment| ShardKey { extent, shard, fragment };
        if let Some((fragment, location)) = search(offset, |fragment| self.get(key(fragment)))? {
            return Ok(Some((key(fragment), location)));
        }
        // The search takes a lost fragment for the end of the shard, and misses those after it.
        let fragments = self.fragments(extent, shard)?;
        Ok(fragments.into_iter().find(|(_, location)| location.holds(offset)))
    }
}

/// Looks up fragments by number until one holds the offset.
///
/// Most shards have one fragment or are read from their start, so the first lookup is fragment 0.
/// Its length predicts the number, because fragments are equally long unless the upload was slow.
/// If the prediction is too low, the number at least doubles; once it is too high, the search bisects.
fn search<E>(
    offset: u64,
    mut get: impl FnMut(u32) -> Result<Option<Location>, E>,
) -> Result<Option<(u32, Location)>, E> {
    let mut candidates = 0..u32::MAX;
    let mut fragment = 0;
    while !candidates.is_empty() {
        let mut predicted = fragment;
        match get(fragment)? {
            Some(location) if location.holds(offset) => return Ok(Some((fragment, location))),
            Some(location) if u64::from(location.shard_offset) <= offset => {
                let distance = offset - u64::from(location.shard_offset);
                let ahead = u32::try_from(distance / u64::from(location.len.max(1)));
                predicted = fragment.saturating_add(ahead.unwrap_or(u32::MAX).max(fragment));
                candidates.start = fragment + 1;
            }
            _ => candidates.end = fragment,
        }
        fragment = if candidates.end == u32::MAX {
            predicted.max(candidates.start).min(u32::MAX - 1)
        } else {
            candidates.start.midpoint(candidates.end)
        };
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use coffer_types::GroupId;
    use proptest::prelude::*;

    use super::*;

    fn fragments(lengths: &[u32]) -> Vec<Location> {
        let mut end = 0;
        let next = |len: &u32| {
            end += len;
            Location {
                segment: 1,
                generation: 1,
                offset: 0,
                len: *len,
                group: GroupId(1),
                shard_offset: end - len,
                last: false,
                checksums: Vec::new(),
            }
        };
        lengths.iter().map(next).collect()
    }

    /// The number of the fragment that was found, and how many lookups that took.
    fn counted_search(fragments: &[Location], offset: u64) -> (Option<usize>, u32) {
        let mut lookups = 0;
        let Ok(found) = search(offset, |fragment| {
            lookups += 1;
            Ok::<_, Infallible>(fragments.get(fragment as usize).cloned())
        });
        (found.map(|(fragment, _)| fragment as usize), lookups)
    }

    #[test]
    fn equal_fragments_need_at_most_two_lookups() {
        let fragments = fragments(&[100; 1000]);
        assert_eq!(counted_search(&fragments, 99), (Some(0), 1));
        assert_eq!(counted_search(&fragments, 100), (Some(1), 2));
        assert_eq!(counted_search(&fragments, 99_999), (Some(999), 2));
    }

    proptest! {
        #[test]
        fn uneven_fragments_need_a_logarithmic_number_of_lookups(
            lengths in proptest::collection::vec(0..1000_u32, 0..1000),
            offset in 0..1_u64 << 19,
        ) {
            let fragments = fragments(&lengths);
            let (found, lookups) = counted_search(&fragments, offset);
            prop_assert_eq!(found, fragments.iter().position(|it| it.holds(offset)));
            // Up to 11 to pass the last fragment, and 21 to bisect what a prediction can reach.
            prop_assert!(lookups <= 32, "{lookups} lookups");
        }
    }
}

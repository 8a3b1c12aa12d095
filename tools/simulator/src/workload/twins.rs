//! Extents that the model cannot tell apart.
//!
//! A copy names its source by ETag and shares the source's extents. If one key is written twice with
//! the same bytes in different extents, a client cannot know which of them its copy shares. Reads are
//! the same either way, but the space in use is not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::model::{BucketAction, Content};

/// Lengths by extent number.
type Extents = BTreeMap<u64, u64>;

#[derive(Default)]
pub(super) struct Twins(BTreeMap<(&'static str, Arc<str>), KeyRecord>);

#[derive(Default)]
struct KeyRecord {
    /// For each ETag, the sets of extents that objects and parts were written with.
    written: BTreeMap<String, BTreeSet<Extents>>,
    /// The extents that copies of this key are assumed to share.
    shared: Extents,
}

impl Twins {
    pub(super) fn record_call(&mut self, bucket: &'static str, action: &BucketAction) {
        if let BucketAction::Put { key, content, .. } | BucketAction::PutPart { key, content, .. } =
            action
        {
            let mut extents = Extents::new();
            content.extents(&mut extents);
            let written = &mut self.0.entry((bucket, Arc::clone(key))).or_default().written;
            written.entry(content.etag().as_str().to_owned()).or_default().insert(extents);
        }
    }

    pub(super) fn record_sharing(
        &mut self,
        bucket: &'static str,
        key: &Arc<str>,
        source: &Content,
    ) {
        source.extents(&mut self.0.entry((bucket, Arc::clone(key))).or_default().shared);
    }

    /// Every number of live bytes that is possible if the model assumes the extents in `used`. In
    /// most runs that is only their sum.
    pub(super) fn possible_totals(&self, used: &Extents) -> BTreeSet<u64> {
        let uncertain = self.uncertain();
        let certain = used.iter().filter(|(number, _)| !uncertain.contains_key(number));
        let mut totals = BTreeSet::from([certain.map(|(_, length)| length).sum::<u64>()]);
        for length in uncertain.values() {
            let with_it: Vec<_> = totals.iter().map(|total| total + length).collect();
            totals.extend(with_it);
        }
        totals
    }

    fn uncertain(&self) -> Extents {
        let mut uncertain = Extents::new();
        for record in self.0.values() {
            for twins in record.written.values().filter(|twins| twins.len() > 1) {
                if twins.iter().flatten().any(|(number, _)| record.shared.contains_key(number)) {
                    uncertain.extend(twins.iter().flatten());
                }
            }
        }
        uncertain
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::ObjectCondition;

    #[test]
    fn the_total_is_exact_unless_a_copy_shares_one_of_two_twins() {
        let key: Arc<str> = Arc::from("key");
        let first = Content::new(1, 100);
        let second = first.slice(0, 100, Some(2), 2);
        let used = Extents::from([(1, 100), (7, 5)]);
        let mut twins = Twins::default();
        for content in [first.clone(), second] {
            let condition = ObjectCondition::Always;
            twins
                .record_call("bucket", &BucketAction::Put { key: key.clone(), content, condition });
        }
        twins.record_sharing("other", &key, &first);
        assert_eq!(twins.possible_totals(&used), BTreeSet::from([105]));
        twins.record_sharing("bucket", &key, &first);
        assert_eq!(twins.possible_totals(&used), BTreeSet::from([5, 105, 205]));
    }
}

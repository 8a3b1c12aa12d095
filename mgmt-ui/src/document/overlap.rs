//! Finds lifecycle rules that compete for the same objects. The earliest deletion wins, so a longer
//! period on a narrower rule protects nothing, which is easy to overlook.

use coffer_mgmt_api::LifecycleRule;

use super::describe::rule_name;
use crate::text;

/// With many rules, nearly every pair can overlap.
const WARNINGS_MAX: usize = 5;

/// One sentence for each of the first overlapping pairs.
pub(super) fn warnings(rules: &[LifecycleRule]) -> Vec<String> {
    let pairs = (0..rules.len()).flat_map(|one| (one + 1..rules.len()).map(move |two| (one, two)));
    let name = |index: usize| rule_name(&rules[index].id, index);
    pairs
        .filter(|(one, two)| overlap(&rules[*one], &rules[*two]))
        .take(WARNINGS_MAX)
        .map(|(one, two)| text::rules_overlap(name(one), name(two)))
        .collect()
}

fn overlap(one: &LifecycleRule, two: &LifecycleRule) -> bool {
    let actions = |rule: &LifecycleRule| {
        let expires = rule.expire_days.is_some() || rule.expire_date.is_some();
        [expires, rule.noncurrent_days.is_some(), rule.abort_uploads_days.is_some()]
    };
    let share_an_action = actions(one).into_iter().zip(actions(two)).any(|(one, two)| one && two);
    one.enabled && two.enabled && share_an_action && can_match_the_same_object(one, two)
}

fn can_match_the_same_object(one: &LifecycleRule, two: &LifecycleRule) -> bool {
    let prefixes_nest = one.prefix.starts_with(&two.prefix) || two.prefix.starts_with(&one.prefix);
    let tags_conflict = || {
        let mut tags = one.tags.iter();
        tags.any(|tag| two.tags.iter().any(|it| it.key == tag.key && it.value != tag.value))
    };
    let smallest = one.larger_than.max(two.larger_than).map_or(0, |size| size.saturating_add(1));
    let sizes_meet = [one, two].iter().filter_map(|it| it.smaller_than).all(|it| smallest < it);
    prefixes_nest && sizes_meet && !tags_conflict()
}

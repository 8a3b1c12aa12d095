//! Sentences about valid rules that may not do what their author expects.

use coffer_mgmt_api::{CorsRule, LifecycleRule};

use super::describe::rule_name;
use crate::{format, text};

pub(super) fn lifecycle(rules: &[LifecycleRule]) -> Vec<String> {
    let prefixes = rules.iter().filter(|rule| rule.has_doubtful_prefix());
    let prefixes = prefixes.map(|rule| text::rule_prefix_is_literal(format::name(&rule.prefix)));
    let name = |index: usize| rule_name(&rules[index].id, index);
    let overlaps = LifecycleRule::overlaps(rules);
    prefixes.chain(overlaps.map(|(one, two)| text::rules_overlap(name(one), name(two)))).collect()
}

pub(super) fn cors(rules: &[CorsRule]) -> Vec<String> {
    let origins = rules.iter().flat_map(CorsRule::unmatchable_origins);
    origins.map(|origin| text::cors_origin_never_matches(format::name(origin))).collect()
}

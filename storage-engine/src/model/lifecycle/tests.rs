//! Tests of validation, days and the trusted clock.

use super::*;
use crate::model::InvalidTags;

const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;

fn at(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

fn expiring() -> Rule {
    Rule { is_enabled: true, expiry: Some(Expiry::Days(1)), ..Rule::default() }
}

fn legacy(prefix: &str, rule: Rule) -> Rule {
    let filter =
        Filter { form: FilterForm::Legacy, prefix: Some(prefix.into()), ..Filter::default() };
    Rule { filter, ..rule }
}

/// The field and problem of the last rule.
fn fault(rules: Vec<Rule>) -> (RuleField, RuleProblem) {
    let last = rules.len() - 1;
    match LifecycleRules::new(rules) {
        Err(InvalidRules::Rule { index, field, problem }) if index == last => (field, problem),
        other => panic!("{other:?}"),
    }
}

#[test]
fn missing_ids_are_generated_around_the_given_ones() {
    let rules = vec![expiring(), Rule { id: "rule-1".into(), ..expiring() }, expiring()];
    let rules = LifecycleRules::new(rules).expect("valid");
    let ids: Vec<_> = rules.rules().iter().map(|rule| rule.id.as_str()).collect();
    assert_eq!(ids, ["rule-2", "rule-1", "rule-3"]);
}

#[test]
fn the_number_and_size_of_rules_are_limited() {
    assert_eq!(LifecycleRules::new(Vec::new()), Err(InvalidRules::Empty));
    assert!(LifecycleRules::new(vec![expiring(); 1_000]).is_ok());
    assert_eq!(LifecycleRules::new(vec![expiring(); 1_001]), Err(InvalidRules::TooMany));
    let filter = Filter { prefix: Some("p".repeat(1_024)), ..Filter::default() };
    let long = vec![Rule { filter, ..expiring() }; 1_000];
    assert_eq!(LifecycleRules::new(long), Err(InvalidRules::TooLarge));
}

#[test]
fn an_error_names_the_rule_and_its_field() {
    use {RuleField as Field, RuleProblem as Problem};
    let of = |change: &dyn Fn(&mut Rule)| {
        let mut rule = expiring();
        change(&mut rule);
        fault(vec![expiring(), rule])
    };
    let tag = || Tag { key: "k".into(), value: "v".into() };
    let days = Problem::OutOfRange { min: 1, max: 2_147_483_647 };
    assert_eq!(of(&|it| it.id = "é".repeat(256)), (Field::Id, Problem::TooLong(255)));
    assert_eq!(of(&|it| it.id = "a\nb".into()), (Field::Id, Problem::ControlCharacter));
    assert_eq!(of(&|it| it.expiry = None), (Field::Actions, Problem::NoAction));
    assert_eq!(of(&|it| it.expiry = Some(Expiry::Days(0))), (Field::ExpiryDays, days.clone()));
    assert_eq!(of(&|it| it.abort_upload_days = Some(1 << 31)), (Field::AbortUploadDays, days));
    for date in [at(DAY + 1), at(Expiry::LAST_DATE.as_millis() + DAY)] {
        assert_eq!(
            of(&|it| it.expiry = Some(Expiry::Date(date))),
            (Field::ExpiryDate, Problem::Date)
        );
    }
    let keep = |it: &mut Rule| it.noncurrent = Some(NoncurrentExpiry { days: 1, keep: Some(101) });
    assert_eq!(of(&keep), (Field::NoncurrentKeep, Problem::OutOfRange { min: 1, max: 100 }));
    let markers = (Field::RemovesMarkers, Problem::MarkersWithExpiry);
    assert_eq!(of(&|it| it.removes_markers = Some(true)), markers);
    let abort_by_tag =
        |it: &mut Rule| (it.abort_upload_days, it.filter.tags) = (Some(1), vec![tag()]);
    assert_eq!(of(&abort_by_tag), (Field::AbortUploadDays, Problem::NeedsKeyFilter));
    assert_eq!(of(&|it| it.filter.tags = vec![tag(), tag()]), (Field::Filter, Problem::Form));
    let twice =
        |it: &mut Rule| (it.filter.form, it.filter.tags) = (FilterForm::And, vec![tag(); 2]);
    assert_eq!(of(&twice), (Field::Tags, Problem::Tags(InvalidTags::Duplicate("k".into()))));
    let sizes = Filter { larger_than: Some(5), smaller_than: Some(5), ..Filter::default() };
    let empty_range = of(&|it| it.filter = sizes.clone().in_simplest_form());
    assert_eq!(empty_range, (Field::SmallerThan, Problem::EmptySizeRange));
}

#[test]
fn rules_must_agree_with_each_other() {
    let named = Rule { id: "a".into(), ..expiring() };
    assert_eq!(fault(vec![named.clone(), named]).1, RuleProblem::DuplicateId);
    assert_eq!(fault(vec![expiring(), legacy("a", expiring())]).1, RuleProblem::MixedForms);
    let nested = vec![legacy("a", expiring()), legacy("ab", expiring())];
    assert_eq!(fault(nested).1, RuleProblem::Overlaps { other: 0 });
    let aborting = Rule { abort_upload_days: Some(1), ..Rule::default() };
    assert!(LifecycleRules::new(vec![legacy("a", expiring()), legacy("ab", aborting)]).is_ok());
}

#[test]
fn days_are_rounded_up_to_the_next_midnight() {
    assert_eq!(Day::CALENDAR.after(at(10 * DAY + 10 * HOUR), 3), at(14 * DAY));
    assert_eq!(Day::CALENDAR.after(at(11 * DAY - 1), 3), at(14 * DAY));
    assert_eq!(Day::CALENDAR.after(at(u64::MAX - 5), u32::MAX), at(u64::MAX));
}

#[test]
fn a_jump_is_accepted_after_a_day_by_both_times() {
    let (start, jump) = (100 * DAY, 3_650 * DAY);
    let clock = TrustedClock::new(at(start), at(0)).observe(at(start + jump), at(0));
    let after = |clock: TrustedClock, by_clock: u64, by_log: u64| {
        let (now, log) = (at(start + jump + by_clock), at(by_log));
        clock.observe(now, log).date(now, log)
    };
    assert_eq!(after(clock, DAY - 1, DAY - 1), at(start + DAY - 1));
    assert_eq!(after(clock, DAY, DAY), at(start + jump + DAY));
    assert_eq!(after(clock, HOUR, 2 * DAY), at(start + 2 * DAY), "starts have advanced log time");
    assert_eq!(after(clock, jump, DAY), at(start + jump + DAY), "a second jump waits again");
    let corrected = clock.observe(at(start + HOUR), at(HOUR));
    assert_eq!(after(corrected, 2 * DAY, 2 * DAY), at(start + 2 * DAY));
}

#[test]
fn the_correction_of_a_slow_clock_is_a_jump() {
    let clock = TrustedClock::new(at(100 * DAY), at(0)).observe(at(DAY), at(0));
    let (now, log) = (at(100 * DAY + HOUR), at(HOUR));
    assert_eq!(clock.observe(now, log).date(now, log), at(DAY + HOUR));
}

//! Rules that change the storage class.

use super::*;
use crate::model::{ListEntry, ListObjects, ListVersions};
use crate::object::list;

/// A transition to a class that replaces all lower numbers.
fn to(class: u8, time: TransitionTime) -> Transition {
    Transition { time, class, replaces: (1 << class) - 1 }
}

fn after(days: u32) -> TransitionTime {
    TransitionTime::Current(Expiry::Days(days))
}

/// The filter on the size lets small versions move too.
fn moving(transitions: Vec<Transition>) -> Rule {
    let filter = Filter { larger_than: Some(0), ..Filter::default() };
    Rule { filter, transitions, ..below("") }
}

/// The classes of all versions, by key and from the newest. Both listings must agree.
fn classes(it: &Fixture) -> Vec<u8> {
    let (prefix, delimiter, limit) = (String::new, String::new, 100);
    let bucket = it.target();
    let request =
        ListVersions { bucket, prefix: prefix(), delimiter: delimiter(), after: None, limit };
    let (mut all, mut current) = (Vec::new(), Vec::new());
    for entry in list::versions(&it.store, &request).expect("listed").entries {
        let ListEntry::Item(version) = entry else { continue };
        all.push(version.class);
        current.extend(version.is_latest.then_some(version.class));
    }
    let bucket = it.target();
    let request =
        ListObjects { bucket, prefix: prefix(), delimiter: delimiter(), after: None, limit };
    let objects = list::objects(&it.store, &request).expect("listed").entries;
    let listed = objects.into_iter().filter_map(|entry| match entry {
        ListEntry::Item(object) => Some(object.class),
        ListEntry::CommonPrefix(_) => None,
    });
    assert_eq!(listed.collect::<Vec<_>>(), current);
    all
}

#[test]
fn an_object_passes_through_its_classes_and_then_expires() {
    let it = Fixture::new(Versioning::Off);
    it.put("before", 1);
    it.set_rules(&[expire("", 9)]);
    it.set_rules(&[expire("", 4), moving(vec![to(5, after(2)), to(2, after(0))])]);
    it.put("later", 1);
    it.pass(11 * HOUR);
    assert_eq!(classes(&it), [0, 0]);
    for expected in [2, 2, 5, 5] {
        it.pass(2 * HOUR);
        assert_eq!(classes(&it), [expected; 2]);
        it.pass(22 * HOUR);
    }
    assert_eq!((it.status().total.due, it.status().total.done.total()), (0, 0));
    it.pass(2 * HOUR);
    assert_eq!(it.contents(), "");
}

#[test]
fn the_last_class_wins_and_no_rule_moves_an_object_back() {
    let it = Fixture::new(Versioning::Off);
    it.put("a", 1);
    it.pass(3 * DAY);
    it.set_rules(&[moving(vec![to(3, after(0))]), moving(vec![to(2, after(1))])]);
    it.pass(HOUR);
    assert_eq!(classes(&it), [3]);
    it.set_rules(&[moving(vec![to(2, after(1))])]);
    it.pass(2 * DAY);
    assert_eq!(classes(&it), [3]);
}

#[test]
fn small_objects_keep_their_class_without_a_filter_on_the_size() {
    let it = Fixture::new(Versioning::Off);
    it.put("large", 128 << 10);
    it.put("small", (128 << 10) - 1);
    it.set_rules(&[Rule { transitions: vec![to(2, after(0))], ..below("") }]);
    it.pass(DAY);
    assert_eq!(classes(&it), [2, 0]);
}

#[test]
fn noncurrent_versions_move_except_the_newest() {
    let it = Fixture::new(Versioning::Enabled);
    let time = TransitionTime::Noncurrent(NoncurrentExpiry { days: 1, keep: Some(2) });
    it.set_rules(&[moving(vec![to(4, time)])]);
    for size in 1..=7 {
        it.put("k", size);
    }
    it.pass(DAY);
    assert_eq!(classes(&it), [0; 7]);
    it.pass(DAY);
    assert_eq!(classes(&it), [0, 0, 0, 4, 4, 4, 4]);
}

//! What the job costs and leaves behind, and how it copes with crashes and a full drive.

use super::harness::open_store;
use super::*;
use crate::bucket;
use crate::drive::testing::Fate;

#[test]
fn nothing_is_logged_while_nothing_is_due() {
    let it = Fixture::new(Versioning::Off);
    it.put("k", 1);
    for rules in [&[][..], &[expire("", 30)]] {
        if !rules.is_empty() {
            it.set_rules(rules);
        }
        it.pass(HOUR);
        let position = it.position();
        (0..5).for_each(|_| it.pass(DAY));
        assert_eq!(it.position(), position);
    }
}

#[test]
fn hints_go_with_their_keys_rules_and_bucket() {
    let it = Fixture::new(Versioning::Off);
    it.set_rules(&[expire("", 30), abort(30)]);
    for number in 0..20 {
        it.put(&format!("a/{number}"), 1);
        it.put("b", 1);
        it.pass(HOUR);
    }
    it.begin_upload("a/upload");
    assert_eq!(it.rows(b"h"), 2 * 22);
    it.set_rules(&[expire("", 40), abort(30)]);
    it.pass(Duration::ZERO);
    assert_eq!(it.rows(b"h"), 2 * 22);
    let moment = bucket::empty::moment(&it.store, &it.target()).expect("read");
    it.run(bucket::empty::drop_prefix(&it.store, &it.target(), "a/", moment)).expect("dropped");
    it.pass(HOUR);
    assert_eq!(it.rows(b"h"), 2);
    it.set_rules(&[]);
    it.pass(Duration::ZERO);
    assert_eq!(it.rows(b""), 0);

    it.set_rules(&[expire("", 30), abort(30)]);
    it.pass(Duration::ZERO);
    it.delete("b", None);
    assert_eq!(it.rows(b"h"), 0);
    it.begin_upload("upload");
    it.run(bucket::remove::remove(&it.store, &it.target())).expect("deleted");
    it.pass(HOUR);
    assert_eq!(it.rows(b""), 0);
}

#[test]
fn a_scan_continues_after_a_power_cut() {
    let mut it = Fixture::new(Versioning::Off);
    for number in 0..30 {
        it.put(&format!("{}/{number}", ["a", "b", "c"][number % 3]), 1);
    }
    it.pass(2 * DAY);
    it.set_rules(&[expire("a/", 1), expire("c/", 3)]);
    while it.status().total.due == 0 {
        it.world.runtime.round();
    }
    it.world = it.world.after_power_cut(|_| Fate::Old);
    it.store = open_store(&it.world);
    assert!(it.status().is_scanning);
    it.start_job();
    it.pass(Duration::ZERO);
    assert_eq!((it.status().is_scanning, it.status().total.done.current), (false, 10));
    it.pass(2 * DAY);
    assert_eq!(it.status().total.done.current, 20);
    assert!(it.contents().split(' ').all(|item| item.starts_with("b/")));
}

#[test]
fn a_new_rule_frees_a_full_drive() {
    let it = Fixture::new(Versioning::Off);
    it.put("a/not-due", 1);
    let limits = it.store.limits();
    it.world
        .disk
        .set_capacity(it.world.disk.used() + limits.reserve_bytes() + 16 * limits.segment_len);
    let put = |number: u32| it.try_put(&format!("b/{number}"), 6_000, WriteOptions::default());
    assert!((0..1_000).any(|number| put(number).is_err()), "the drive is not full");
    it.pass(2 * DAY);
    assert!(it.store.refuse_if_full().is_err());
    it.set_rules(&[expire("a/", 5), expire("b/", 1)]);
    it.world.runtime.run_for(Duration::from_secs(10));
    assert_eq!(it.contents(), "a/not-due:1");
    it.pass(HOUR);
    assert!(!it.status().is_scanning);
    put(0).expect("there is space again");
    it.pass(4 * DAY);
    assert_eq!(it.contents(), "");
}

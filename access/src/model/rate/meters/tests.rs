//! The meters under a simulated clock.

use super::*;

fn subject(text: &str) -> RateSubject {
    RateSubject::parse(text).expect("valid")
}

fn rule(text: &str, requests: u64, bytes: u64) -> RateRules {
    let mut rules = RateRules::default();
    rules.set(&subject(text), Some(Rate { requests, bytes }));
    rules
}

fn at(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

#[test]
fn a_throttled_key_leaves_the_rest_of_its_account_to_others() {
    let mut rules = rule("key:*", 2, 0);
    rules.set(&subject("account:a"), Some(Rate { requests: 3, bytes: 0 }));
    let meters = Meters::default();
    let admitted = |key, millis| {
        let subjects = [subject("account:a"), subject(key)];
        (0..10).filter(|_| meters.admit(&rules, &subjects, at(millis)).is_ok()).count()
    };
    assert_eq!(admitted("key:A", 9_000), 2);
    assert_eq!(admitted("key:B", 9_000), 1);
    assert_eq!(admitted("key:A", 9_500), 1);
    // The clock is set back.
    assert_eq!(admitted("key:A", 0), 0);
    // Each meter notices that when it is next used.
    assert_eq!(admitted("key:A", 1_000), 0);
    assert_eq!(admitted("key:A", 2_000), 2);
    assert_eq!(meters.throttled(at(2_000)).len(), 2);
    assert!(meters.throttled(at(10_000).plus(LISTED_FOR)).is_empty());
}

#[test]
fn bytes_wait_and_a_backlog_rejects_requests() {
    let rules = rule("user:*", 0, 1_000);
    let meters = Meters::default();
    let user = [subject("user:a")];
    assert_eq!(meters.charge(&rules, &user, 1_000, at(0)), Duration::ZERO);
    assert_eq!(meters.charge(&rules, &user, 3_000, at(0)), Duration::from_secs(3));
    assert!(meters.admit(&rules, &user, at(999)).is_err());
    assert!(meters.admit(&rules, &user, at(1_000)).is_ok());
}

#[test]
fn nodes_share_one_budget() {
    let rules = rule("user:*", 10, 0);
    let nodes: [Meters; 3] = Default::default();
    let user = [subject("user:a")];
    let mut admitted = 0;
    for millis in (0..100_000).step_by(20) {
        for (number, node) in nodes.iter().enumerate() {
            admitted += u32::from(node.admit(&rules, &user, at(millis)).is_ok());
            if millis % 500 == 0 {
                let usage = node.take_usage();
                for other in [1, 2] {
                    nodes[(number + other) % 3].add_usage(&rules, &usage, at(millis));
                }
            }
        }
    }
    assert!((950..=1_050).contains(&admitted), "{admitted}");
}

#[test]
fn addresses_cannot_exhaust_memory() {
    let rules = rule("address:*", 1, 0);
    let meters = Meters::default();
    let admits = |number: usize, millis| {
        meters.admit(&rules, &[subject(&format!("address:{number}"))], at(millis)).is_ok()
    };
    assert_eq!((0..METERS_MAX + 10).filter(|number| admits(*number, 0)).count(), METERS_MAX + 1);
    assert!(admits(usize::MAX, 2_000));
    assert_eq!(meters.lock().meters.len(), 1);
}

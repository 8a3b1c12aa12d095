//! The intersection of two policies never allows more than either, and keeps what both allow.

use proptest::prelude::*;
use serde_json::{Value as Json, json};

use super::random::{asked, facts, policy};
use super::world::{World, request};
use crate::policy::{Decision, Kind, Policy, intersect};

/// `Some(false)` for a denial.
fn decision(text: Option<&str>, kind: Kind<'_>, asked: &str, facts: &World) -> Option<bool> {
    match Policy::parse(text?, kind).expect("it is valid").evaluate(&request(asked, facts)) {
        Decision::Allow(_) => Some(true),
        Decision::Deny(_) => Some(false),
        Decision::Nothing => None,
    }
}

fn allow(action: &str, resource: &str) -> Json {
    json!({"Effect": "Allow", "Action": action, "Resource": format!("arn:aws:s3:::{resource}")})
}

fn text(statement: &Json) -> String {
    json!({"Version": "2012-10-17", "Statement": statement}).to_string()
}

fn allows(own: &Json, theirs: &Json, asked: &str, facts: &Json) -> bool {
    let both = intersect(Some(&text(own)), Some(&text(theirs)), Kind::Identity);
    decision(both.as_deref(), Kind::Identity, asked, &World::new(facts)) == Some(true)
}

#[test]
fn a_wider_policy_leaves_the_text_as_it_is() {
    let own = format!(" {}", text(&allow("s3:GetObject", "photos/a/*")));
    let theirs = text(&json!([allow("s3:*", "photos/*"), allow("s3:*", "films/*")]));
    assert_eq!(intersect(Some(&own), Some(&theirs), Kind::Identity), Some(own.clone()));
    assert_eq!(intersect(Some(&own), None, Kind::Identity), None);
}

#[test]
fn what_both_allow_stays_allowed() {
    let (own, theirs) = (allow("s3:Get*", "photos/*"), allow("s3:*Object", "photos/a/*"));
    for (asked, expected) in [
        ("anna GetObject photos/a/1", true),
        ("anna GetObject photos/b/1", false),
        ("anna PutObject photos/a/1", false),
        ("anna GetObjectAcl photos/a/1", false),
    ] {
        assert_eq!(allows(&own, &theirs, asked, &json!({})), expected, "{asked}");
    }
}

#[test]
fn the_narrower_condition_counts() {
    let with = |range: &str, end: &str| {
        let mut statement = allow("s3:GetObject", "photos/*");
        statement["Condition"] =
            json!({"IpAddress": {"aws:SourceIp": range}, "DateLessThan": {"aws:CurrentTime": end}});
        statement
    };
    let own = with("10.0.0.0/8", "2027-01-01T00:00:00Z");
    let theirs = with("10.1.0.0/16", "2028-01-01T00:00:00Z");
    for (facts, expected) in [
        (json!({"aws:SourceIp": "10.1.2.3"}), true),
        (json!({"aws:SourceIp": "10.2.2.3"}), false),
        (json!({"aws:SourceIp": "10.1.2.3", "aws:CurrentTime": "2027-06-01T00:00:00Z"}), false),
    ] {
        assert_eq!(allows(&own, &theirs, "anna GetObject photos/a", &facts), expected, "{facts}");
    }
}

#[test]
fn a_text_that_cannot_be_read_denies_everything() {
    for kind in [Kind::Identity, Kind::Trust, Kind::Bucket("photos")] {
        let both = intersect(None, Some("{}"), kind).expect("it has a statement");
        assert!(Policy::parse(&both, kind).is_ok() && both.contains("Deny"));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn it_never_allows_what_either_has_revoked(
        (own, theirs, is_of_bucket) in prop_oneof![
            (policy(false), policy(false), Just(false)),
            (policy(true), policy(true), Just(true)),
        ],
        facts in facts(),
        asked in asked(),
    ) {
        let kind = if is_of_bucket { Kind::Bucket("photos") } else { Kind::Identity };
        let (own, theirs, facts) = (own.to_string(), theirs.to_string(), World::new(&facts));
        let both = intersect(Some(&own), Some(&theirs), kind);
        let said = decision(both.as_deref(), kind, &asked, &facts);
        let each = [&own, &theirs].map(|text| decision(Some(text), kind, &asked, &facts));
        prop_assert_eq!(said == Some(false), each.contains(&Some(false)), "{:?}", both);
        prop_assert!(said != Some(true) || each == [Some(true); 2], "{:?}", both);
        prop_assert_eq!(intersect(Some(&own), Some(&own), kind), Some(own));
    }
}

//! Decisions that would take long are denied, and large but ordinary ones are not.

use serde_json::{Value as Json, json};

use super::random::parsed;
use super::world::{World, request};
use crate::policy::{
    AccountNumber, Area, Budget, Context, Extent, Facts, Key, Kind, Policies, Policy, Request,
    TrustPolicy, Value, Verdict, allows_packages, decide, may_any,
};

const SLOW: &str = "*${aws:Referer}?b";

/// Allows everything, and denies it under a condition that does not hold in these tests.
fn denying_if(condition: &Json) -> [Policy; 1] {
    let statements = json!([{"Effect": "Allow", "Action": "*", "Resource": "*"},
        {"Effect": "Deny", "Action": "*", "Resource": "*", "Condition": condition}]);
    [parsed(&json!({"Version": "2012-10-17", "Statement": statements}), Kind::Identity)]
}

fn headers(length: usize) -> World {
    World::new(&json!({"aws:UserAgent": "a".repeat(2 * length), "aws:Referer": "a".repeat(length),
        "s3:RequestObjectTagKeys": vec!["a"; length]}))
}

#[test]
fn an_unfinished_deny_denies_in_every_kind_of_decision() {
    for condition in [
        json!({"StringLike": {"aws:UserAgent": vec![SLOW; 500]}}),
        json!({"StringLike": {"aws:UserAgent": format!("*{}b", "?".repeat(1_000))}}),
        json!({"StringEquals": {"aws:UserAgent": "${aws:Referer}".repeat(1_000)}}),
        json!({"StringEqualsIgnoreCase": {"aws:UserAgent": vec!["${aws:Referer}"; 500]}}),
        json!({"ForAnyValue:NumericEquals": {"s3:RequestObjectTagKeys": vec![1; 500]}}),
    ] {
        let identity = denying_if(&condition);
        let policies = Policies { identity: &identity, key: None, parent_key: None, bucket: None };
        for (length, is_allowed) in [(1, true), (5_000, false)] {
            let facts = headers(length);
            let get = || request("anna GetObject photos/a", &facts);
            let verdict = decide(&policies, &get());
            assert_eq!(matches!(verdict, Verdict::Denied(_)), !is_allowed, "{condition}");
            let (context, action) = (get().context, get().action);
            assert_eq!(allows_packages(&policies, &context, action, "r", Extent::Any), is_allowed);
            if !condition.to_string().contains("TagKeys") {
                assert_eq!(may_any(&policies, &get().context, Area::Bucket("b"), &[]), is_allowed);
            }
        }
    }
}

#[test]
fn an_unfinished_exception_allows_nothing() {
    let statement = json!({"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity",
        "Principal": {"Federated": "arn:aws:iam::111122223333:oidc-provider/ci"},
        "Condition": {"StringEquals": {"ci:sub": "job"}}});
    let mut slow = statement.clone();
    slow["Condition"]["StringNotLike"] = json!({"aws:UserAgent": SLOW});
    for (statement, expected) in [(statement, true), (slow, false)] {
        let text = json!({"Version": "2012-10-17", "Statement": statement}).to_string();
        let (trust, facts) =
            (TrustPolicy::parse(&text).expect("valid"), WithSubject(headers(5_000)));
        let context = request("nobody GetObject photos/a", &facts.0).context;
        let context = Context { facts: &facts, ..context };
        let account = AccountNumber::parse("111122223333").expect("12 digits");
        assert_eq!(trust.allows_web_identity(account, "ci", &context), expected);
    }
}

struct WithSubject(World);

impl Facts for WithSubject {
    fn value(&self, key: Key, tag: &str) -> Value<'_> {
        if tag == "ci:sub" { Value::optional(Some("job")) } else { self.0.value(key, tag) }
    }
}

#[test]
fn long_lists_of_ordinary_patterns_fit() {
    let bots: Vec<_> = (0..500).map(|number| format!("*Bot{number}*")).collect();
    let folders: Vec<_> = (0..400).map(|it| format!("arn:aws:s3:::photos/*/team-{it}/*")).collect();
    let deny = json!({"Statement": {"Effect": "Deny", "Action": "*", "Resource": folders}});
    let [blocking] = denying_if(&json!({"StringLike": {"aws:UserAgent": bots}}));
    let mut identity = vec![parsed(&deny, Kind::Identity); 20];
    identity.push(blocking);
    let policies = Policies { identity: &identity, key: None, parent_key: None, bucket: None };
    let agent = "Boto3/1.40.0 md/Botocore#1.40.0 ua/2.1 os/linux#6.1 lang/python#3.11 ".repeat(4);
    let facts = World::new(&json!({"aws:UserAgent": agent}));
    let get = request("anna GetObject photos/2026/07/holidays/IMG_0001.jpg", &facts);
    let budget = &Budget::new(policies.bytes());
    let context = Context { budget, ..get.context };
    assert!(decide(&policies, &Request { context, ..get }).is_allowed());
}

//! Random policies: nothing panics, and the decisions agree with the second opinion.

use proptest::prelude::*;
use proptest::sample::{Index, select, subsequence};
use serde_json::{Map, Value as Json, json};

use super::second::{Asked, opinion};
use super::world::{OWN, World, request};
use crate::policy::{Area, Decision, Kind, Policies, Policy, Request, Target, decide, may_any};

const ACTIONS: [&str; 9] = [
    "*",
    "s3:*",
    "s3:Get*",
    "s3:GetObject",
    "s3:PutObject",
    "s3:ListBucket",
    "s3:*Object",
    "S3:?etObject",
    "s3:*e*t*",
];
const RESOURCES: [&str; 11] = [
    "*",
    "arn:aws:s3:::*",
    "arn:aws:s3:::photos",
    "arn:aws:s3:::photos/*",
    "arn:aws:s3:::ph?tos/*a*",
    "arn:aws:s3:::photos/${aws:username}/*",
    "arn:aws:s3:::photos/a/b",
    "arn:aws:s3:::*/a/*",
    "arn:aws:s3:::photos/?/b",
    "arn:aws:s3:::photos/*é",
    "arn:aws:s3:::photos/${s3:prefix}*",
];
const KEYS: [&str; 9] = ["", "a", "a/b", "anna/x", "anna/", "b/a/b", "é", "aé", "anna/a/été"];

fn some_of(values: &'static [&'static str]) -> impl Strategy<Value = Json> {
    subsequence(values, 1..=2)
        .prop_map(|some| if some.len() == 1 { json!(some[0]) } else { json!(some) })
}

fn condition() -> impl Strategy<Value = (String, Json)> {
    let texts = &["a", "A", "a*", "?", "", "${aws:username}", "anna", "*n*"];
    let text = (
        select(&["", "ForAllValues:", "ForAnyValue:"][..]),
        select(
            &[
                "StringEquals",
                "StringNotEquals",
                "StringLike",
                "StringNotLike",
                "StringEqualsIgnoreCase",
            ][..],
        ),
        select(&["", "IfExists"][..]),
        some_of(texts),
    );
    let text = text.prop_map(|(set, operator, if_exists, wanted)| {
        // The set operators are for keys with several values.
        let key = if set.is_empty() { "s3:prefix" } else { "s3:RequestObjectTagKeys" };
        (format!("{set}{operator}{if_exists}"), json!({key: wanted}))
    });
    let number = select(
        &[
            "NumericEquals",
            "NumericNotEquals",
            "NumericLessThan",
            "NumericGreaterThanEqualsIfExists",
        ][..],
    )
    .prop_map(|operator| (operator.to_owned(), json!({"s3:max-keys": [5, "10"]})));
    let address =
        select(&["IpAddress", "NotIpAddress", "IpAddressIfExists"][..]).prop_map(|operator| {
            (operator.to_owned(), json!({"aws:SourceIp": ["10.0.0.0/8", "203.0.113.10"]}))
        });
    let flag = select(&["true", "false"][..])
        .prop_map(|flag| ("Bool".to_owned(), json!({"aws:SecureTransport": flag})));
    let null = select(&["true", "false"][..])
        .prop_map(|flag| ("Null".to_owned(), json!({"s3:prefix": flag})));
    prop_oneof![3 => text, 1 => number, 1 => address, 1 => flag, 1 => null]
}

fn statement(bucket: bool) -> impl Strategy<Value = Json> {
    let principals = select(vec![
        json!("*"),
        json!({"AWS": "*"}),
        json!({"AWS": ["arn:aws:iam::111122223333:user/anna", "arn:aws:iam::444455556666:user/ben"]}),
    ]);
    (
        any::<[bool; 3]>(),
        some_of(&ACTIONS),
        some_of(&RESOURCES),
        proptest::collection::vec(condition(), 0..=2),
        principals,
    )
        .prop_map(
            move |([allow, not_action, not_resource], actions, resources, conditions, who)| {
                let mut statement = Map::new();
                statement.insert("Effect".into(), json!(if allow { "Allow" } else { "Deny" }));
                statement.insert(if not_action { "NotAction" } else { "Action" }.into(), actions);
                statement.insert(
                    if not_resource { "NotResource" } else { "Resource" }.into(),
                    resources,
                );
                if !conditions.is_empty() {
                    statement
                        .insert("Condition".into(), Json::Object(conditions.into_iter().collect()));
                }
                if bucket {
                    statement.insert("Principal".into(), who);
                }
                Json::Object(statement)
            },
        )
}

pub(super) fn policy(bucket: bool) -> impl Strategy<Value = Json> {
    let version = select(&["2012-10-17", "2008-10-17"][..]);
    (version, proptest::collection::vec(statement(bucket), 1..=4))
        .prop_map(|(version, statements)| json!({"Version": version, "Statement": statements}))
}

pub(super) fn facts() -> impl Strategy<Value = Json> {
    let prefix = select(vec![json!(null), json!(""), json!("a"), json!("anna"), json!("A")]);
    let tags =
        select(vec![json!(null), json!([]), json!(["a"]), json!(["a", "b"]), json!(["anna", "x"])]);
    let max = select(vec![json!(null), json!(5), json!(7), json!(10), json!(100)]);
    let ip = select(vec![json!("10.1.2.3"), json!("203.0.113.10"), json!("198.51.100.1")]);
    (prefix, tags, max, ip, any::<bool>()).prop_map(|(prefix, tags, max, ip, tls)| {
        json!({"s3:prefix": prefix, "s3:RequestObjectTagKeys": tags, "s3:max-keys": max,
               "aws:SourceIp": ip, "aws:SecureTransport": tls})
    })
}

pub(super) fn asked() -> impl Strategy<Value = String> {
    let who = select(&["anna", "ben", "nobody", "ben@other"][..]);
    let object = (select(&["GetObject", "PutObject", "GetObjectAcl"][..]), select(&KEYS[..]))
        .prop_map(|(action, key)| format!("{action} photos/{key}"));
    let bucket = select(&["ListBucket photos", "GetBucketAcl photos"][..]).prop_map(str::to_owned);
    (who, prop_oneof![3 => object, 1 => bucket]).prop_map(|(who, what)| format!("{who} {what}"))
}

pub(super) fn parsed(json: &Json, kind: Kind<'_>) -> Policy {
    Policy::parse(&json.to_string(), kind).unwrap_or_else(|error| panic!("{error} in {json}"))
}

fn second_opinion(policy: &Json, asked: &str, facts: &World) -> Option<bool> {
    let mut words = asked.splitn(3, ' ');
    let (who, action, target) = (words.next(), words.next(), words.next());
    let (who, target) = (who.expect("who"), target.expect("target"));
    let caller = match who.split_once('@') {
        _ if who == "nobody" => None,
        Some((name, _)) => Some((super::world::OTHER, name)),
        None => Some((OWN, who)),
    };
    let (action, resource) =
        (format!("s3:{}", action.expect("action")), format!("arn:aws:s3:::{target}"));
    opinion(policy, &Asked { action: &action, resource, caller, facts: &facts.0 })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4_000))]

    #[test]
    fn decisions_agree_with_the_second_opinion(
        (json, bucket) in prop_oneof![
            policy(false).prop_map(|json| (json, false)),
            policy(true).prop_map(|json| (json, true)),
        ],
        facts in facts(),
        asked in asked(),
    ) {
        let facts = World::new(&facts);
        // The resources of these policies need not be in one bucket.
        let kind = if bucket { Kind::Bucket("photos") } else { Kind::Identity };
        let policy = parsed(&json, kind);
        let said = match policy.evaluate(&request(&asked, &facts)) {
            Decision::Allow(_) => Some(true),
            Decision::Deny(_) => Some(false),
            Decision::Nothing => None,
        };
        prop_assert_eq!(said, second_opinion(&json, &asked, &facts), "{} {:?} {}", asked, facts, json);
    }

    #[test]
    fn whoever_is_allowed_something_may_do_anything(
        identity in proptest::collection::vec(policy(false), 0..=2),
        key in proptest::option::of(policy(false)),
        bucket in proptest::option::of(policy(true)),
        facts in facts(),
        asked in asked(),
    ) {
        let identity: Vec<Policy> = identity.iter().map(|one| parsed(one, Kind::Identity)).collect();
        let key = key.map(|one| parsed(&one, Kind::Identity));
        let bucket = bucket.map(|one| parsed(&one, Kind::Bucket("photos")));
        let policies =
            Policies { identity: &identity, key: key.as_ref(), parent_key: None, bucket: bucket.as_ref() };
        let facts = World::new(&facts);
        let asked = request(&asked, &facts);
        // What is not known early may be anything else later.
        let nothing = World::new(&json!({
            "aws:SourceIp": facts.0["aws:sourceip"], "aws:SecureTransport": facts.0["aws:securetransport"],
        }));
        let early = crate::policy::Context { facts: &nothing, ..asked.context };
        if decide(&policies, &asked).is_allowed() {
            prop_assert!(may_any(&policies, &early, Area::Bucket("photos"), &[]));
            if let Target::Object(bucket, key) = asked.target {
                prop_assert!(may_any(&policies, &early, Area::Object(bucket, key), &[]));
                let folder = key.rfind('/').map_or("", |end| &key[..=end]);
                prop_assert!(may_any(&policies, &early, Area::Below(bucket, folder), &[]));
            }
        }
    }

    #[test]
    fn no_text_panics(text in ".{0,200}") {
        drop(Policy::parse(&text, Kind::Identity));
    }

    #[test]
    fn no_damaged_policy_panics(
        json in policy(true),
        cut in any::<Index>(),
        put in select(&["", "\"", "{", "}", "[", "]", ",", ":", "\\", "\\ud800", "${", "é", "\n", "0", "null"][..]),
        asked in asked(),
    ) {
        let mut text = serde_json::to_string_pretty(&json).expect("JSON");
        let mut at = cut.index(text.len());
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        let end = at + text[at..].chars().next().map_or(0, char::len_utf8);
        text.replace_range(at..end, put);
        match Policy::parse(&text, Kind::Bucket("photos")) {
            Ok(policy) => drop(policy.evaluate(&request(&asked, &World::new(&json!({})))) == Decision::Nothing),
            Err(error) => {
                let line = text.split('\n').nth(error.line - 1).expect("a line of the text");
                prop_assert!((1..=line.chars().count() + 1).contains(&error.column), "{}", error);
            }
        }
    }
}

#[test]
fn many_wildcards_come_to_an_end() {
    let pattern = "*a".repeat(9_000);
    let text = json!({"Statement": {"Effect": "Allow", "Action": "*",
                                    "Resource": format!("arn:aws:s3:::{pattern}b")}});
    let policy = parsed(&text, Kind::Identity);
    let (facts, key) = (World::new(&json!({})), "a".repeat(1_024));
    let asked = request("anna GetObject photos/x", &facts);
    let asked = Request { target: Target::Object("photos", &key), ..asked };
    // Trying every way to spread the text over the wildcards would never end.
    assert_eq!(policy.evaluate(&asked), Decision::Nothing);
}

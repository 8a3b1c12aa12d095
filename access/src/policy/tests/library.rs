//! Random policies against `iam-rs`, which other people wrote. Each statement is compared by itself,
//! so that a known difference in one hides nothing in another.

use std::collections::BTreeMap;

use iam_rs::{Arn, Context, ContextValue, IAMPolicy, IAMRequest, Principal, PrincipalId};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use serde_json::{Value as Json, json};

use super::random::{asked, facts, parsed, policy};
use super::world::{OTHER, OWN, World, request};
use crate::policy::{Decision, Kind};

/// Whether the library applies the statement of this policy.
fn applies(policy: &Json, asked: &str, facts: &Json) -> Result<bool, String> {
    let [who, action, target] = asked.splitn(3, ' ').collect::<Vec<_>>()[..] else {
        panic!("{asked}: who, action, target")
    };
    let (name, account) = who.split_once('@').map_or((who, OWN), |(name, _)| (name, OTHER));
    let mut context = Context::new().with_string("aws:username", name);
    for (key, value) in facts.as_object().expect("an object") {
        let text = |value: &Json| value.as_str().expect("a text").to_owned();
        let value = match value {
            Json::Null => continue,
            Json::Bool(flag) => ContextValue::Boolean(*flag),
            Json::Number(number) => ContextValue::Number(number.as_f64().expect("finite")),
            Json::Array(all) => ContextValue::StringList(all.iter().map(text).collect()),
            _ => ContextValue::String(text(value)),
        };
        context.insert(key.clone(), value);
    }
    let who = Principal::Aws(PrincipalId::String(format!("arn:aws:iam::{account}:user/{name}")));
    let target = Arn::parse(&format!("arn:aws:s3:::{target}")).expect("an ARN");
    let request = IAMRequest::new_with_context(who, format!("s3:{action}"), target, context);
    // It reads no list that has both numbers and texts.
    let text = policy.to_string().replace("[5,", "[\"5\",");
    let policy: IAMPolicy = serde_json::from_str(&text).map_err(|error| error.to_string())?;
    let decided = iam_rs::evaluate_policy(&policy, &request).map_err(|error| error.to_string())?;
    Ok(decided != iam_rs::Decision::NotApplicable)
}

/// Why the library may differ from AWS's documentation about this policy. The pages are "IAM policy
/// elements: Variables and tags" and "Condition operators".
fn known_difference(policy: &Json, facts: &Json) -> Option<&'static str> {
    let (text, condition) = (policy.to_string(), &policy["Statement"][0]["Condition"]);
    let mut operators = condition.as_object().into_iter().flat_map(|all| all.keys());
    let differences = [
        (
            operators.any(|it| it.starts_with("For") && it.ends_with("IfExists")),
            "it lacks IfExists for sets",
        ),
        (condition.to_string().contains("${"), "it replaces no variables in conditions"),
        (
            policy["Version"] == "2008-10-17" && text.contains("${"),
            "it has variables in the old version",
        ),
        (
            text.contains("${s3:prefix}") && facts["s3:prefix"].is_null(),
            "it takes a missing variable for empty",
        ),
    ];
    differences.into_iter().find_map(|(holds, why)| holds.then_some(why))
}

#[test]
fn every_difference_from_the_library_is_explained() {
    let (mut runner, mut counts) = (TestRunner::deterministic(), BTreeMap::<_, u32>::new());
    // The library knows no anonymous requests.
    let signed = asked().prop_filter("signed", |asked| !asked.starts_with("nobody"));
    let cases = (policy(true), facts(), signed);
    for _ in 0..8_000 {
        let (all, facts, asked) = cases.new_tree(&mut runner).expect("a case").current();
        for statement in all["Statement"].as_array().expect("a list") {
            let one = json!({"Version": all["Version"], "Statement": [statement]});
            let (ours, world) = (parsed(&one, Kind::Bucket("photos")), World::new(&facts));
            let ours = ours.evaluate(&request(&asked, &world)) != Decision::Nothing;
            let theirs = applies(&one, &asked, &facts);
            let why =
                if theirs == Ok(ours) { Some("the same") } else { known_difference(&one, &facts) };
            let why =
                why.unwrap_or_else(|| panic!("{ours}, not {theirs:?}: {asked} {facts} {one}"));
            *counts.entry(why).or_default() += 1;
        }
    }
    println!("{counts:#?}");
    assert!(counts["the same"] > 14_000, "{counts:?}");
}

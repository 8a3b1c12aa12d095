//! Runs the decisions of `cases/`. Each group of cases has the policies that apply, and the page of
//! AWS's documentation that says what the decisions are; [`super::world`] explains the requests.
//!
//! ```text
//! {"page": …, "identity": [policy, …], "key": policy, "bucket": policy,
//!  "cases": [["anna GetObject photos/cat.jpg", {"s3:prefix": …}, "allow Sid"], …]}
//! ```
//! Expected is `allow`, `deny` or `nothing`; a `Sid` behind it is that of the deciding statement.

use serde_json::Value as Json;

use super::world::{World, request};
use crate::policy::{Kind, Policies, Policy, Reason, Verdict, decide};

const FILES: &[(&str, &str)] = &[
    ("actions", include_str!("../cases/actions.json")),
    ("conditions", include_str!("../cases/conditions.json")),
    ("evaluation", include_str!("../cases/evaluation.json")),
    ("principals", include_str!("../cases/principals.json")),
    ("resources", include_str!("../cases/resources.json")),
    ("s3", include_str!("../cases/s3.json")),
    ("sets", include_str!("../cases/sets.json")),
    ("variables", include_str!("../cases/variables.json")),
];

/// The bucket that has the bucket policies.
const BUCKET: &str = "photos";

fn policy(json: &Json, kind: Kind<'_>) -> Policy {
    let text = serde_json::to_string_pretty(json).expect("JSON");
    Policy::parse(&text, kind).unwrap_or_else(|error| panic!("{error} in {text}"))
}

fn said(verdict: &Verdict<'_>) -> (&'static str, String) {
    let sid = |reason: &Reason<'_>| reason.statement.sid().unwrap_or_default().to_owned();
    match verdict {
        Verdict::Allowed(reason) => ("allow", reason.as_ref().map(sid).unwrap_or_default()),
        Verdict::Denied(reason) => ("deny", sid(reason)),
        Verdict::Missing { .. } => ("nothing", String::new()),
    }
}

#[test]
fn every_case_is_decided_as_documented() {
    let (mut count, mut wrong) = (0, Vec::new());
    for (file, text) in FILES {
        let groups: Vec<Json> = serde_json::from_str(text).expect(file);
        for group in &groups {
            let page = group["page"].as_str().expect("a page");
            assert!(page.starts_with("https://docs.aws.amazon.com/"), "{page}");
            let list = group["identity"].as_array().map_or(&[][..], Vec::as_slice);
            let identity: Vec<Policy> =
                list.iter().map(|one| policy(one, Kind::Identity)).collect();
            let key = group.get("key").map(|json| policy(json, Kind::Identity));
            let bucket = group.get("bucket").map(|json| policy(json, Kind::Bucket(BUCKET)));
            let policies = Policies {
                identity: &identity,
                key: key.as_ref(),
                parent_key: None,
                bucket: bucket.as_ref(),
            };
            for case in group["cases"].as_array().expect("cases") {
                let [asked, facts, expected] = &case.as_array().expect("a case")[..] else {
                    panic!("{file}: {case} has not three parts");
                };
                let (asked, expected) =
                    (asked.as_str().expect("text"), expected.as_str().expect("text"));
                let facts = World::new(facts);
                let (effect, sid) = said(&decide(&policies, &request(asked, &facts)));
                let mut words = expected.splitn(2, ' ');
                let agrees =
                    words.next() == Some(effect) && words.next().is_none_or(|word| word == sid);
                count += 1;
                if !agrees {
                    wrong.push(format!(
                        "{file}: {asked} {:?}\n  {expected} expected, {effect} {sid}",
                        case[1]
                    ));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{} of {count} wrong:\n{}", wrong.len(), wrong.join("\n"));
    assert!(count >= 300, "only {count} cases");
}

//! Policies that the console writes, in the language of AWS IAM, and decisions in words.

use coffer_mgmt_api::{BucketGrant, PolicyPlace, TriedAccess, policy_from_grants};
use coffer_types::BucketName;

use serde::de::IgnoredAny;

use crate::{format, text};

/// A policy to start from. It fits the grants form.
pub(crate) fn example() -> String {
    let bucket = BucketName::parse("my-bucket").expect("a valid name");
    policy_from_grants(&[BucketGrant::read_write(bucket, String::new())])
}

/// What a grant allows, such as "Read, List".
pub(crate) fn access(grant: &BucketGrant) -> String {
    let allowed = [
        grant.read.then(text::grant_read),
        grant.write.then(text::grant_write),
        grant.list.then(text::grant_list),
    ];
    allowed.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Grants in one line, such as "photos/2026/ (Read, List)".
pub(crate) fn summary(grants: &[BucketGrant]) -> String {
    let one = |grant: &BucketGrant| {
        format!("{}/{} ({})", grant.bucket, format::name(&grant.prefix), access(grant))
    };
    grants.iter().map(one).collect::<Vec<_>>().join("; ")
}

/// `policy` with one more statement; the rest of its text stays as it was written. An empty text
/// becomes a new policy. `None` if the text is not a JSON object with a `Statement`.
pub(crate) fn add_statement(policy: &str, statement: &str) -> Option<String> {
    let added = statement.trim().replace('\n', "\n    ");
    if policy.trim().is_empty() {
        let empty = "{\n  \"Version\": \"2012-10-17\",\n  \"Statement\": []\n}";
        return add_statement(empty, statement);
    }
    let span = statement_span(policy)?;
    let old = &policy[span.clone()];
    let new = match old.strip_suffix(']').map(str::trim_end) {
        Some("[") => format!("[\n    {added}\n  ]"),
        Some(list) => format!("{list},\n    {added}\n  ]"),
        None if old.starts_with('{') => format!("[{old},\n    {added}\n  ]"),
        None => return None,
    };
    Some(format!("{}{new}{}", &policy[..span.start], &policy[span.end..]))
}

/// Where the value of the top-level element `Statement` is.
fn statement_span(policy: &str) -> Option<std::ops::Range<usize>> {
    serde_json::from_str::<IgnoredAny>(policy).ok()?;
    let after = |at: usize, sign: char| {
        let rest = policy[at..].trim_start().strip_prefix(sign)?.trim_start();
        Some(policy.len() - rest.len())
    };
    let end_of_value = |at: usize| {
        let mut values =
            serde_json::Deserializer::from_str(&policy[at..]).into_iter::<IgnoredAny>();
        values.next()?.ok()?;
        Some(at + values.byte_offset())
    };
    let mut name = after(0, '{')?;
    loop {
        let name_end = end_of_value(name)?;
        let value = after(name_end, ':')?;
        let value_end = end_of_value(value)?;
        if &policy[name..name_end] == "\"Statement\"" {
            return Some(value..value_end);
        }
        name = after(value_end, ',')?;
    }
}

/// A decision as a sentence, with the statement that it is due to.
pub(crate) fn verdict(tried: &TriedAccess) -> String {
    let Some(decided) = &tried.statement else {
        return if tried.allowed { text::allowed_to_the_account() } else { text::nothing_allows() };
    };
    let statement = decided.sid.clone().unwrap_or_else(|| decided.number.to_string());
    let place = match (decided.of, &decided.policy, &decided.group) {
        (PolicyPlace::Bucket, ..) => text::of_the_bucket(),
        (PolicyPlace::AccessKey, ..) => text::of_the_key(),
        (PolicyPlace::User, Some(policy), None) => text::of_the_policy(policy),
        (PolicyPlace::User, Some(policy), Some(group)) => text::of_the_group(policy, group),
        (PolicyPlace::User, None, _) => text::of_the_user(),
    };
    if tried.allowed {
        text::allowed_by(statement, place)
    } else {
        text::denied_by(statement, place)
    }
}

/// Those whom a bucket's policy names, in a line.
pub(crate) fn principals(names: Vec<String>) -> String {
    let in_words = |name| if name == "*" { text::whoever_fits() } else { name };
    names.into_iter().map(in_words).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use coffer_mgmt_api::DecidingStatement;
    use coffer_types::{GroupName, PolicyName};

    use super::*;

    #[test]
    fn the_example_fits_the_form() {
        let grants = coffer_mgmt_api::grants_from_policy(&example()).expect("generated");
        assert_eq!(summary(&grants), "my-bucket/ (Read, Write, List)");
    }

    #[test]
    fn adding_a_statement_keeps_the_rest_of_the_text() {
        let add = |policy: &str| add_statement(policy, r#"{"Sid":"B"}"#);
        let list = add(r#"{"Id": "\"Statement\": ]", "Statement": [ {"Sid":"A"} ], "Z":1}"#);
        let expected = "{\"Id\": \"\\\"Statement\\\": ]\", \"Statement\": [ {\"Sid\":\"A\"},\n    \
                        {\"Sid\":\"B\"}\n  ], \"Z\":1}";
        assert_eq!(list.as_deref(), Some(expected));
        let count = |policy: &str| {
            let policy: serde_json::Value = serde_json::from_str(&add(policy)?).ok()?;
            policy["Statement"].as_array().map(Vec::len)
        };
        assert_eq!(count(r#"{"Statement": {"Sid":"A"}}"#), Some(2));
        assert_eq!(count(" "), Some(1));
        for broken in ["{", "{}", "[]", r#"{"Statement": 1}"#] {
            assert_eq!(add(broken), None, "{broken}");
        }
    }

    #[test]
    fn a_decision_names_its_statement() {
        let statement = DecidingStatement {
            of: PolicyPlace::User,
            policy: PolicyName::parse("readonly").ok(),
            group: GroupName::parse("devs").ok(),
            number: 1,
            sid: Some("ListAndRead".to_owned()),
            line: 3,
        };
        let tried = TriedAccess { allowed: true, statement: Some(statement.clone()) };
        assert_eq!(
            verdict(&tried),
            "Allowed by statement “ListAndRead” of the policy readonly, via group devs."
        );
        let bucket = DecidingStatement { of: PolicyPlace::Bucket, sid: None, ..statement };
        let tried = TriedAccess { allowed: false, statement: Some(bucket) };
        assert_eq!(verdict(&tried), "Denied by statement “1” of the bucket policy.");
        let nothing = TriedAccess { allowed: false, statement: None };
        assert_eq!(verdict(&nothing), "Denied: no statement allows it.");
    }
}

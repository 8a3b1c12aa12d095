//! Adds and removes the bucket policy statement that lets anyone read objects. The rest of the
//! policy keeps its text, so a diff shows only that statement.

use std::ops::Range;

use serde_json::{Value, json};

use crate::json_source;

const SID: &str = "PublicRead";

/// The text is not a JSON object with a `Statement`.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct InvalidPolicy;

/// The policy with the statement. An empty text is a bucket without a policy.
pub(crate) fn add(policy: &str, bucket: &str) -> Result<String, InvalidPolicy> {
    if policy.trim().is_empty() {
        return add("{\n  \"Version\": \"2012-10-17\",\n  \"Statement\": []\n}\n", bucket);
    }
    let Statements { whole, each } = Statements::of(policy)?;
    if each.iter().any(|statement| is_public_read(statement, bucket)) {
        return Ok(policy.to_owned());
    }
    // Statement IDs must be unique, and are optional.
    let sid =
        if policy.contains(SID) { String::new() } else { format!("\"Sid\": \"{SID}\",\n      ") };
    let added = format!(
        "{{\n      {sid}\"Effect\": \"Allow\",\n      \"Principal\": \"*\",\n      \
         \"Action\": \"s3:GetObject\",\n      \"Resource\": \"arn:aws:s3:::{bucket}/*\"\n    }}"
    );
    let (replaced, replacement) = match each.last() {
        None => (whole, format!("[\n    {added}\n  ]")),
        Some(last) if whole.starts_with('[') => (*last, format!("{last},\n    {added}")),
        Some(only) => (whole, format!("[{only},\n    {added}\n  ]")),
    };
    let mut policy_after = policy.to_owned();
    policy_after.replace_range(range_in(policy, replaced), &replacement);
    Ok(policy_after)
}

/// The policy without the statement; empty if no other statement is left.
pub(crate) fn remove(policy: &str, bucket: &str) -> Result<String, InvalidPolicy> {
    let mut policy = policy.to_owned();
    while !policy.trim().is_empty() {
        let each = Statements::of(&policy)?.each;
        let Some(index) = each.iter().position(|one| is_public_read(one, bucket)) else { break };
        let range = |index: usize| range_in(&policy, each[index]);
        // The comma between the statement and its neighbor goes too.
        let removed = match index {
            0 if each.len() == 1 => 0..policy.len(),
            0 => range(0).start..range(1).start,
            _ => range(index - 1).end..range(index).end,
        };
        policy.replace_range(removed, "");
    }
    Ok(policy)
}

/// Whether another statement allows something to any principal, with or without conditions.
pub(crate) fn has_other_wildcards(policy: &str, bucket: &str) -> bool {
    let each = Statements::of(policy).map(|statements| statements.each).unwrap_or_default();
    each.into_iter().filter(|statement| !is_public_read(statement, bucket)).any(|statement| {
        let statement: Value = serde_json::from_str(statement).unwrap_or_default();
        statement["Effect"] == "Allow"
            && (is_anyone(&statement["Principal"]) || !statement["NotPrincipal"].is_null())
    })
}

/// Slices of a policy's text.
struct Statements<'a> {
    /// The value of `Statement`: an array, or one statement.
    whole: &'a str,
    each: Vec<&'a str>,
}

impl<'a> Statements<'a> {
    fn of(policy: &'a str) -> Result<Self, InvalidPolicy> {
        serde_json::from_str::<Value>(policy).map_err(|_| InvalidPolicy)?;
        let members = json_source::members(policy).ok_or(InvalidPolicy)?;
        let statement = members.into_iter().find(|member| member.key == "Statement");
        let whole = statement.ok_or(InvalidPolicy)?.value;
        Ok(Self { whole, each: json_source::items(whole).unwrap_or_else(|| vec![whole]) })
    }
}

/// The position of `part`, which is a slice of `text`.
fn range_in(text: &str, part: &str) -> Range<usize> {
    let start = part.as_ptr().addr() - text.as_ptr().addr();
    start..start + part.len()
}

/// Whether a statement grants exactly that: no conditions, and no further actions or resources.
fn is_public_read(statement: &str, bucket: &str) -> bool {
    let statement: Value = serde_json::from_str(statement).unwrap_or_default();
    let is_only = |value: &Value, wanted: &str| value == wanted || *value == json!([wanted]);
    statement["Effect"] == "Allow"
        && is_anyone(&statement["Principal"])
        && is_only(&statement["Action"], "s3:GetObject")
        && is_only(&statement["Resource"], &format!("arn:aws:s3:::{bucket}/*"))
        && statement["Condition"].is_null()
}

fn is_anyone(principal: &Value) -> bool {
    let aws = &principal["AWS"];
    principal == "*" || aws == "*" || aws.as_array().is_some_and(|all| all.contains(&json!("*")))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DENY: &str =
        r#"{"Effect":"Deny", "Principal":"*", "Action":"s3:*", "Resource":"arn:aws:s3:::b/x/*"}"#;

    fn statements(policy: &str) -> Vec<&str> {
        Statements::of(policy).expect("a policy").each
    }

    #[test]
    fn other_statements_keep_their_text() {
        let before = format!("{{\"Statement\": [\n{DENY}\n], \"Version\": \"2012-10-17\"}}");
        let after = add(&before, "b").expect("valid");
        assert_eq!(statements(&after)[0], DENY);
        assert!(is_public_read(statements(&after)[1], "b"));
        assert_eq!(add(&after, "b").as_ref(), Ok(&after));
        assert_eq!(remove(&after, "b"), Ok(before));

        let single = add(&format!("{{\"Statement\": {DENY}}}"), "b").expect("valid");
        assert_eq!(statements(&single).len(), 2);
        assert_eq!(statements(&remove(&single, "b").expect("valid")), [DENY]);
    }

    #[test]
    fn the_only_statement_comes_and_goes_with_the_policy() {
        let policy = add("", "b").expect("valid");
        assert_eq!(statements(&policy).len(), 1);
        assert_eq!(remove(&policy, "b"), Ok(String::new()));
        assert_eq!(remove("", "b"), Ok(String::new()));
    }

    #[test]
    fn only_an_equivalent_statement_is_removed() {
        let same = r#"{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":["s3:GetObject"],
            "Resource":["arn:aws:s3:::b/*"]}"#;
        let narrower = same.replace("b/*", "b/site/*");
        let policy = format!("{{\"Statement\":[{same},{narrower},{same}]}}");
        assert_eq!(statements(&remove(&policy, "b").expect("valid")), [&narrower]);
        assert!(has_other_wildcards(&policy, "b"));
        assert!(!has_other_wildcards(&format!("{{\"Statement\":[{same},{DENY}]}}"), "b"));
    }

    #[test]
    fn an_invalid_draft_is_left_alone() {
        for draft in ["{", "[]", "{}", "{\"Statement\": [}"] {
            assert_eq!(add(draft, "b"), Err(InvalidPolicy), "{draft}");
        }
    }
}

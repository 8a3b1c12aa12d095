//! Policies that the console writes, in the language of AWS IAM, and decisions in words.

use coffer_mgmt_api::{BucketGrant, PolicyPlace, TriedAccess, policy_from_grants};
use coffer_types::BucketName;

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
        (grant.share && (grant.read || grant.write)).then(text::grant_share),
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

/// A decision as a sentence, with the statement that it is due to.
pub(crate) fn verdict(tried: &TriedAccess) -> String {
    let Some(decided) = &tried.statement else {
        return match (tried.allowed, tried.by_acl) {
            (true, true) => text::allowed_by_acl(),
            (true, false) => tried
                .reason
                .as_ref()
                .map_or_else(text::allowed_to_the_account, text::allowed_because),
            (false, _) => text::nothing_allows(),
        };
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

/// Those whom a bucket's policy names, in a line. Unless the policy is public, its `*` has
/// conditions.
pub(crate) fn principals(names: Vec<String>, is_public: bool) -> String {
    let anyone = if is_public { text::everyone_public } else { text::whoever_fits };
    let in_words = |name| if name == "*" { anyone() } else { name };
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
        assert_eq!(summary(&grants), "my-bucket/ (Read, Write, List, Share)");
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
        let tried = TriedAccess {
            allowed: true,
            statement: Some(statement.clone()),
            by_acl: false,
            reason: None,
        };
        assert_eq!(
            verdict(&tried),
            "Allowed by statement “ListAndRead” of the policy readonly, via group devs."
        );
        let bucket = DecidingStatement { of: PolicyPlace::Bucket, sid: None, ..statement };
        let tried =
            TriedAccess { allowed: false, statement: Some(bucket), by_acl: false, reason: None };
        assert_eq!(verdict(&tried), "Denied by statement “1” of the bucket policy.");
        let nothing = TriedAccess { allowed: false, statement: None, by_acl: false, reason: None };
        assert_eq!(verdict(&nothing), "Denied: no statement allows it.");
    }
}

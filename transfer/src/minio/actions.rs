//! Translates the actions of a statement, by asking which action MinIO checks for each of ours.

use std::collections::BTreeSet;

use coffer_access::policy::ActionName;
use wildmatch::WildMatch;

use super::export::Statement;
use super::notes::{Kind, Notes, Untranslatable};
use super::resources::S3_ARN;

/// Case-sensitive matching with `*` for any text and `?` for one character, as in MinIO.
pub(super) fn matches(pattern: &str, name: &str) -> bool {
    WildMatch::new(pattern).matches(name)
}

/// One of our actions that MinIO checks under another name.
struct Rule {
    ours: &'static str,
    /// Each of these allows it, and denies it.
    checked_as: &'static [&'static str],
    /// These only deny it.
    denied_by: &'static [&'static str],
}

const fn rule(
    ours: &'static str,
    checked_as: &'static [&'static str],
    denied_by: &'static [&'static str],
) -> Rule {
    Rule { ours, checked_as, denied_by }
}

/// All other S3 actions have the same name in both servers.
const S3: &[Rule] = &[
    rule("s3:GetObjectVersion", &["s3:GetObject"], &["s3:GetObjectVersion"]),
    rule("s3:DeleteObjectVersion", &["s3:DeleteObject"], &["s3:DeleteObjectVersion"]),
    rule("s3:ListBucketVersions", &["s3:ListBucket", "s3:ListBucketVersions"], &[]),
    rule("s3:GetObjectVersionTagging", &["s3:GetObjectTagging"], &["s3:GetObjectVersionTagging"]),
    rule("s3:PutObjectVersionTagging", &["s3:PutObjectTagging"], &["s3:PutObjectVersionTagging"]),
    rule(
        "s3:DeleteObjectVersionTagging",
        &["s3:DeleteObjectTagging"],
        &["s3:DeleteObjectVersionTagging"],
    ),
    rule("s3:GetBucketCORS", &["s3:GetBucketCors"], &[]),
    rule("s3:PutBucketCORS", &["s3:PutBucketCors"], &["s3:DeleteBucketCors"]),
    rule("coffer:EmptyBucket", &[], &["s3:ForceDeleteBucket"]),
    // Wildcards include these, which must not become a way around a Deny of bucket policies.
    rule("s3:GetBucketAcl", &["s3:GetBucketAcl"], &["s3:GetBucketPolicy"]),
    rule("s3:PutBucketAcl", &["s3:PutBucketAcl"], SHARING),
    rule("s3:PutObjectAcl", &["s3:PutObjectAcl"], SHARING),
    rule("s3:PutObjectVersionAcl", &["s3:PutObjectVersionAcl"], SHARING),
    rule("s3:PutBucketOwnershipControls", &["s3:PutBucketOwnershipControls"], SHARING),
    rule("s3:PutBucketPublicAccessBlock", &["s3:PutBucketPublicAccessBlock"], SHARING),
    rule("s3:PutBucketWebsite", &["s3:PutBucketWebsite"], SHARING),
];
const SHARING: &[&str] = &["s3:PutBucketPolicy"];

const ADMIN: &[Rule] = &[
    rule(
        "coffer:GetOverview",
        &["admin:ServerInfo"],
        &["admin:StorageInfo", "admin:DataUsageInfo"],
    ),
    rule("coffer:ListMetrics", &["admin:Prometheus"], &[]),
    rule("coffer:TraceRequests", &["admin:ServerTrace"], &[]),
    rule("coffer:RunDiagnostics", &["admin:OBDInfo"], &[]),
    rule("coffer:BeginScrub", &["admin:Heal"], &[]),
    rule("coffer:CancelScrub", &["admin:Heal"], &[]),
    rule("coffer:ListLimits", &["admin:GetBucketQuota"], &[]),
    rule("coffer:SetBucketQuota", &["admin:SetBucketQuota"], &[]),
    rule("iam:ListUsers", &["admin:ListUsers"], &[]),
    rule("iam:GetUser", &["admin:GetUser"], &[]),
    rule("iam:CreateUser", &["admin:CreateUser"], &[]),
    // MinIO checks `EnableUser` and `EnableGroup` for disabling too.
    rule("iam:UpdateUser", &["admin:EnableUser"], &["admin:DisableUser"]),
    rule("iam:UpdateGroup", &["admin:EnableGroup"], &["admin:DisableGroup"]),
    rule("iam:DeleteUser", &["admin:DeleteUser"], &[]),
    rule("iam:ListGroups", &["admin:ListGroups"], &[]),
    rule("iam:GetGroup", &["admin:GetGroup"], &[]),
    // It checks `AddUserToGroup` for every change of members, which also creates and deletes groups.
    rule("iam:CreateGroup", &["admin:AddUserToGroup"], &[]),
    rule("iam:AddUserToGroup", &["admin:AddUserToGroup"], &[]),
    rule("iam:RemoveUserFromGroup", &["admin:AddUserToGroup"], &["admin:RemoveUserFromGroup"]),
    rule("iam:DeleteGroup", &["admin:AddUserToGroup"], &["admin:RemoveUserFromGroup"]),
    rule("iam:ListPolicies", &["admin:ListUserPolicies"], &[]),
    rule("iam:GetPolicy", &["admin:GetPolicy"], &[]),
    rule("iam:CreatePolicy", &["admin:CreatePolicy"], &[]),
    rule("iam:CreatePolicyVersion", &["admin:CreatePolicy"], &[]),
    rule("iam:DeletePolicy", &["admin:DeletePolicy"], &[]),
    rule("iam:AttachUserPolicy", ATTACHING, &[]),
    rule("iam:DetachUserPolicy", ATTACHING, &[]),
    rule("iam:AttachGroupPolicy", ATTACHING, &[]),
    rule("iam:DetachGroupPolicy", ATTACHING, &[]),
    rule("iam:ListAccessKeys", &["admin:ListServiceAccounts"], &[]),
    rule("iam:CreateAccessKey", &["admin:CreateServiceAccount"], &[]),
    rule("iam:UpdateAccessKey", &["admin:UpdateServiceAccount"], &[]),
    rule("iam:DeleteAccessKey", &["admin:RemoveServiceAccount"], &[]),
];
const ATTACHING: &[&str] = &["admin:AttachUserOrGroupPolicy", "admin:UpdatePolicyAssociation"];

/// Our actions for one statement.
pub(super) struct Actions<'a> {
    /// Names and patterns that apply to the statement's resources.
    pub(super) s3: BTreeSet<&'a str>,
    pub(super) applies_to_buckets: bool,
    /// Names that apply to `*`.
    pub(super) admin: BTreeSet<&'a str>,
}

pub(super) fn translate<'a>(
    statement: &'a Statement,
    notes: &mut Notes<'_>,
) -> Result<Actions<'a>, Untranslatable> {
    let (denies, patterns) = (statement.denies(), &statement.action.0);
    if patterns.is_empty() && statement.not_action.0.is_empty() {
        return Err(Untranslatable::NoEquivalent("a statement without actions".to_owned()));
    }
    let admin_rules = if includes_server(statement) { ADMIN } else { &[] };
    let all = s3_actions(denies, &|name| covers(statement, name));
    let mut s3: BTreeSet<&str> = all.clone();
    for pattern in patterns {
        let is_named = |name: &str| includes(pattern, name);
        let mut named = s3_actions(denies, &is_named);
        named.extend(apply(admin_rules, denies, &is_named));
        let kept = if pattern == "*" { "s3:*" } else { pattern };
        let literal: BTreeSet<_> = s3_names().filter(|name| matches(kept, name)).collect();
        // Keeping the pattern keeps the policy short and recognizable.
        let is_kept = kept.starts_with("s3:") && !literal.is_empty() && literal.is_subset(&all);
        if is_kept {
            s3.retain(|name| !literal.contains(name));
            s3.insert(kept);
        } else if named.is_empty() && denies {
            return Err(Untranslatable::NoEquivalent(pattern.clone()));
        } else if named.is_empty() {
            notes.add(Kind::LeftOut, format!("{pattern} has no equivalent in this statement"));
        }
        let new: Vec<_> =
            named.into_iter().filter(|it| !is_kept || !literal.contains(it)).collect();
        if kept != pattern {
            notes.add(Kind::Translated, format!("{pattern} becomes {kept}"));
        }
        if !new.is_empty() {
            let verb = if is_kept { "also covers" } else { "becomes" };
            notes.add(Kind::Translated, format!("{pattern} {verb} {}", new.join(", ")));
        }
    }
    if !statement.not_action.0.is_empty() {
        notes.add(Kind::Translated, "NotAction becomes a list of the remaining actions");
    }
    Ok(Actions {
        s3,
        applies_to_buckets: all
            .iter()
            .any(|it| it.contains("Bucket") || it.ends_with("Configuration")),
        admin: apply(admin_rules, denies, &|name| covers(statement, name)),
    })
}

/// Whether MinIO applies a statement to one of its actions.
pub(super) fn covers(statement: &Statement, action: &str) -> bool {
    let any = |patterns: &BTreeSet<String>| patterns.iter().any(|it| includes(it, action));
    (statement.action.0.is_empty() || any(&statement.action.0)) && !any(&statement.not_action.0)
}

fn includes(pattern: &str, action: &str) -> bool {
    matches(pattern, action) || (pattern == "s3:GetObjectVersion" && action == "s3:GetObject")
}

/// Whether a statement applies to administration, whose resource is `/`. Some releases ignore the
/// resources of `admin:` actions and others do not, so each effect assumes the stricter one.
fn includes_server(statement: &Statement) -> bool {
    let is_admin = statement.action.0.iter().any(|action| action.starts_with("admin:"));
    let resources = &statement.resource.0;
    let is_unlimited = resources.is_empty()
        || resources.iter().any(|it| matches(it.strip_prefix(S3_ARN).unwrap_or(it), "/"));
    if statement.denies() {
        is_admin || is_unlimited
    } else {
        is_admin && is_unlimited && statement.not_resource.0.is_empty()
    }
}

fn s3_names() -> impl Iterator<Item = &'static str> {
    ActionName::all().map(ActionName::as_str).filter(|name| name.starts_with("s3:"))
}

fn s3_actions(denies: bool, is_covered: &dyn Fn(&str) -> bool) -> BTreeSet<&'static str> {
    let same = s3_names().filter(|name| is_covered(name) && S3.iter().all(|it| it.ours != *name));
    same.chain(apply(S3, denies, is_covered)).collect()
}

fn apply(
    rules: &[Rule],
    denies: bool,
    is_covered: &dyn Fn(&str) -> bool,
) -> BTreeSet<&'static str> {
    let any = |names: &[&str]| names.iter().copied().any(is_covered);
    let applying = rules.iter().filter(|it| any(it.checked_as) || (denies && any(it.denied_by)));
    applying.map(|rule| rule.ours).collect()
}

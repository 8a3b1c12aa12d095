//! What people may reach: public buckets, narrow users, and the ready policies.

use serde_json::json;

use super::world::{World, request};
use crate::policy::{Area, Kind, Policies, Policy, Verdict, decide, may_any, ready};

fn is_public(principal: &str, condition: &str) -> bool {
    let text = format!(
        r#"{{"Version": "2012-10-17", "Statement": {{"Effect": "Allow", "Action": "s3:PutObject",
           "Resource": "*", "Principal": {principal}, "Condition": {{{condition}}}}}}}"#
    );
    let policy = Policy::parse(&text, Kind::Bucket("photos"));
    policy.unwrap_or_else(|error| panic!("{error} in {text}")).is_public()
}

/// <https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html>
#[test]
fn a_policy_is_public_unless_it_names_a_group() {
    for (principal, condition) in [
        (r#""*""#, ""),
        (r#"{"AWS": "*"}"#, ""),
        (r#"{"AWS": ["444455556666", "*"]}"#, ""),
        (r#"{"Federated": "graph.facebook.com"}"#, ""),
        (r#""*""#, r#""StringLike": {"aws:SourceVpc": "vpc-*"}"#),
        (r#""*""#, r#""StringNotEquals": {"aws:SourceVpc": "vpc-91237329"}"#),
        (r#""*""#, r#""StringEqualsIfExists": {"aws:SourceVpc": "vpc-91237329"}"#),
        (r#""*""#, r#""StringEquals": {"aws:userid": "${aws:username}"}"#),
        (r#""*""#, r#""StringEquals": {"aws:userid": "anonymous"}"#),
        (r#""*""#, r#""StringEqualsIgnoreCase": {"aws:userid": ["x", "Anonymous"]}"#),
        (r#""*""#, r#""IpAddress": {"aws:SourceIp": "0.0.0.0/1"}"#),
        (r#""*""#, r#""IpAddress": {"aws:SourceIp": ["10.0.0.0/8", "2001::/31"]}"#),
        (r#""*""#, r#""NotIpAddress": {"aws:SourceIp": "10.0.0.0/8"}"#),
        (r#""*""#, r#""Bool": {"aws:SecureTransport": "true"}"#),
        (r#""*""#, r#""ArnLike": {"aws:PrincipalArn": "arn:aws:iam::444455556666:user/*"}"#),
        (
            r#""*""#,
            r#""ArnLike": {"s3:DataAccessPointArn": "arn:aws:s3:us-west-2:*:accesspoint/*"}"#,
        ),
    ] {
        assert!(is_public(principal, condition), "{principal} {condition}");
    }
    for (principal, condition) in [
        (r#"{"AWS": "444455556666"}"#, ""),
        (r#"{"AWS": "arn:aws:iam::444455556666:user/ben"}"#, ""),
        (r#"{"Service": "cloudtrail.amazonaws.com"}"#, ""),
        (r#""*""#, r#""StringEquals": {"aws:SourceVpc": "vpc-91237329"}"#),
        (r#""*""#, r#""IpAddress": {"aws:SourceIp": "10.0.0.0/32"}"#),
        (r#""*""#, r#""IpAddress": {"aws:SourceIp": ["203.0.113.0/24", "2001:db8::/32"]}"#),
        (
            r#""*""#,
            r#""StringEquals": {"aws:PrincipalOrgID": "o-1"}, "Bool": {"aws:SecureTransport": true}"#,
        ),
        (r#""*""#, r#""ArnEquals": {"aws:PrincipalArn": "arn:aws:iam::444455556666:user/ben"}"#),
        (
            r#""*""#,
            r#""ArnLike": {"s3:DataAccessPointArn": "arn:aws:s3:us-west-2:123456789012:accesspoint/*"}"#,
        ),
    ] {
        assert!(!is_public(principal, condition), "{principal} {condition}");
    }
    let text = r#"{"Statement": [
        {"Effect": "Deny", "Principal": "*", "Action": "*", "Resource": "*"},
        {"Effect": "Allow", "NotPrincipal": {"AWS": "444455556666"}, "Action": "*", "Resource": "*"}]}"#;
    assert!(Policy::parse(text, Kind::Bucket("photos")).expect("valid").is_public());
}

/// A user who has one folder of one bucket.
const NARROW: &str = r#"{"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::photos",
     "Condition": {"StringLike": {"s3:prefix": "home/${aws:username}/*"}}},
    {"Effect": "Allow", "Action": "s3:*Object", "Resource": "arn:aws:s3:::photos/home/${aws:username}/*"}]}"#;

fn may(policies: &[&str], who: &str, area: Area<'_>) -> bool {
    let parse = |text: &&str| Policy::parse(text, Kind::Identity).expect("valid");
    let identity: Vec<Policy> = policies.iter().map(parse).collect();
    let facts = World::new(&json!({}));
    let asked = format!("{who} ListBucket photos");
    let context = request(&asked, &facts).context;
    may_any(
        &Policies { identity: &identity, key: None, parent_key: None, bucket: None },
        &context,
        area,
        &[],
    )
}

#[test]
fn a_narrow_user_reaches_only_what_is_theirs() {
    for (area, expected) in [
        (Area::Bucket("photos"), true),
        (Area::Bucket("films"), false),
        (Area::Bucket("photos2"), false),
        (Area::Below("photos", ""), true),
        (Area::Below("photos", "home/"), true),
        (Area::Below("photos", "home/anna/2026/"), true),
        (Area::Below("photos", "home/ben/"), false),
        (Area::Object("photos", "home/anna/cat.jpg"), true),
        (Area::Object("photos", "cat.jpg"), false),
    ] {
        assert_eq!(may(&[NARROW], "anna", area), expected, "{area:?}");
    }
    assert!(!may(&[NARROW], "anna@other", Area::Bucket("photos")));
    assert!(!may(&[NARROW], "nobody", Area::Bucket("photos")));
    assert!(may(&[], "root", Area::Bucket("photos")));
    assert!(!may(&[], "root@other", Area::Bucket("photos")));
}

#[test]
fn an_account_still_reaches_a_bucket_that_denies_everything() {
    let denying =
        r#"{"Statement": {"Effect": "Deny", "Principal": "*", "Action": "*", "Resource": "*"}}"#;
    let bucket = Policy::parse(denying, Kind::Bucket("photos")).expect("valid");
    let identity = [Policy::parse(ready::ADMINISTRATOR.text, Kind::Identity).expect("valid")];
    let facts = World::new(&json!({}));
    for (who, key, reached) in [
        ("root", None, true),
        ("root", Some(ready::READONLY), false),
        ("root@other", None, false),
        ("anna", None, false),
    ] {
        let asked = format!("{who} ListBucket photos");
        let key = key.map(|ready| Policy::parse(ready.text, Kind::Identity).expect("valid"));
        let policies = Policies {
            identity: &identity,
            key: key.as_ref(),
            parent_key: None,
            bucket: Some(&bucket),
        };
        let may = may_any(&policies, &request(&asked, &facts).context, Area::Bucket("photos"), &[]);
        assert_eq!(may, reached, "{who}");
    }
}

#[test]
fn what_is_surely_denied_is_not_reached() {
    let deny = |rest: &str| {
        format!(r#"{{"Version": "2012-10-17", "Statement": {{"Effect": "Deny", {rest}}}}}"#)
    };
    let photos = r#""Action": "*", "Resource": ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*"]"#;
    for (rest, reached) in [
        (photos.to_owned(), false),
        (r#""Action": "*", "NotResource": "arn:aws:s3:::films*""#.to_owned(), false),
        (r#""NotAction": "iam:*", "Resource": "*""#.to_owned(), false),
        (
            format!(
                r#"{photos}, "Condition": {{"IpAddress": {{"aws:SourceIp": "203.0.113.0/24"}}}}"#
            ),
            false,
        ),
        // Each of these leaves something over.
        (r#""Action": "*", "Resource": "arn:aws:s3:::photos/*""#.to_owned(), true),
        (r#""Action": "s3:Get*", "Resource": "*""#.to_owned(), true),
        (r#""Action": "*", "Resource": "arn:aws:s3:::films*""#.to_owned(), true),
        (
            format!(r#"{photos}, "Condition": {{"IpAddress": {{"aws:SourceIp": "10.0.0.0/8"}}}}"#),
            true,
        ),
        (format!(r#"{photos}, "Condition": {{"StringEquals": {{"s3:prefix": "a"}}}}"#), true),
    ] {
        let policies = [ready::READWRITE.text, &deny(&rest)];
        assert_eq!(may(&policies, "anna", Area::Bucket("photos")), reached, "{rest}");
    }
}

#[test]
fn ready_policies_allow_what_they_say() {
    let may = |ready: ready::Ready, asked: &str| {
        let policy = Policy::parse(ready.text, Kind::Identity).expect(ready.name);
        let facts = World::new(&json!({}));
        let policies = Policies { identity: &[policy], key: None, parent_key: None, bucket: None };
        decide(&policies, &request(asked, &facts)).is_allowed()
    };
    let columns = ready::ALL;
    for (asked, expected) in [
        ("anna ListAllMyBuckets *", [true, true, true, false, true]),
        ("anna ListBucket photos", [true, true, true, false, false]),
        ("anna GetObject photos/a", [true, true, true, false, false]),
        ("anna PutObject photos/a", [true, true, false, true, false]),
        ("anna DeleteObject photos/a", [true, true, false, false, false]),
        ("anna CreateBucket films", [true, true, false, false, false]),
        ("anna coffer:EmptyBucket photos", [true, true, false, false, false]),
        ("anna GetBucketPolicy photos", [true, true, false, false, true]),
        ("anna iam:ListUsers iam:user/", [true, false, false, false, true]),
        ("anna iam:CreateUser iam:user/ben", [true, false, false, false, false]),
    ] {
        assert_eq!(columns.map(|ready| may(ready, asked)), expected, "{asked}");
    }
}

#[test]
fn the_deciding_statement_is_named() {
    let text = "{\"Statement\": [\n{\"Effect\": \"Deny\", \"Action\": \"s3:PutObject\", \"Resource\": \"*\"},\n
        {\"Sid\": \"Read\", \"Effect\": \"Allow\", \"Action\": \"s3:GetObject\", \"Resource\": \"*\"}]}";
    let identity = [Policy::parse(text, Kind::Identity).expect("valid")];
    let policies = Policies { identity: &identity, key: None, parent_key: None, bucket: None };
    let facts = World::new(&json!({}));
    let Verdict::Allowed(Some(reason)) =
        decide(&policies, &request("anna GetObject photos/a", &facts))
    else {
        panic!("it is allowed");
    };
    let statement = reason.statement;
    assert_eq!((statement.index(), statement.line(), statement.sid()), (1, 4, Some("Read")));
}

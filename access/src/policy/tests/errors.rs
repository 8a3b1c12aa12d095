//! Refused policies: what is said, and the line and column that it points to.

use std::fmt::Write as _;

use crate::policy::{BYTES_MAX, Kind, Policy, ready};

/// The error of a policy in which `¶` stands before what is wrong.
fn refused(marked: &str, kind: Kind<'_>) -> String {
    let offset = marked.find('¶').expect("a mark");
    let text = marked.replace('¶', "");
    let before = &text[..offset];
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
    let error = Policy::parse(&text, kind).expect_err(marked);
    assert_eq!((error.line, error.column), (line, column), "{error} in {marked}");
    error.problem.to_string()
}

fn in_statement(part: &str) -> String {
    format!(
        "{{\n  \"Version\": \"2012-10-17\",\n  \"Statement\": [\n    {{\"Effect\": \"Allow\", {part}}}\n  ]\n}}"
    )
}

/// Checks what is said about the parts of an identity policy's statement.
fn check(cases: &[(&str, &str)]) {
    for (part, said) in cases {
        assert_eq!(refused(&in_statement(part), Kind::Identity), *said, "{part}");
    }
}

#[test]
fn elements_and_actions_are_checked() {
    check(&[
        (
            r#""Action": "s3:GetObject", ¶"Resorce": "*""#,
            r#"unknown element "Resorce"; did you mean "Resource"?"#,
        ),
        (
            r#""NotAction": ¶"s3:GetObjekt", "Resource": "*""#,
            r#"unknown action "s3:GetObjekt"; did you mean "s3:GetObject"?"#,
        ),
        (r#""NotAction": ["s3:*", ¶"ec2:*"], "Resource": "*""#, r#"unknown action "ec2:*""#),
        (r#""Action": "*", "Resource": "*", ¶"Action": "*""#, r#""Action" is written twice"#),
        (r#""Action": "*", "Resource": "*", ¶"\u0041ction": "*""#, r#""Action" is written twice"#),
        (
            r#""Action": "*", ¶"NotAction": "*", "Resource": "*""#,
            "a statement has either Action or NotAction",
        ),
        (r#""Action": ¶7, "Resource": "*""#, "expected a string, found a number"),
        (r#""Action": [¶["*"]], "Resource": "*""#, "expected a string, found a list"),
        (r#""Action": ¶[], "Resource": "*""#, "the list is empty"),
        (
            r#""Action": "*", "Resource": "*", ¶"Principal": "*""#,
            "only bucket policies can have a Principal; remove it from this policy",
        ),
        (
            r#""Action": "*", "Resource": "*", "Sid": ¶"two words""#,
            "a Sid has only letters A-Z, a-z and digits",
        ),
    ]);
}

#[test]
fn resources_and_variables_are_checked() {
    check(&[
        (
            r#""Action": "*", "Resource": ¶"photos""#,
            r#""photos" is not a resource; write arn:aws:s3:::BUCKET/KEY or *"#,
        ),
        (
            r#""Action": "*", "Resource": ¶"arn:aws:s3:${aws:username}::a""#,
            "a variable is only allowed in the last part of an ARN",
        ),
        (
            r#""Action": "*", "Resource": ¶"arn:aws:s3:::${aws:usrname}""#,
            r#"unknown condition key "aws:usrname"; did you mean "aws:username"?"#,
        ),
        (
            r#""Action": "*", "Resource": ¶"arn:aws:s3:::${aws:username""#,
            "a variable begins with ${ and has no closing }",
        ),
        (
            r#""Action": "*", "Resource": ¶"arn:aws:s3:::${aws:username, x}""#,
            "the default of a variable must be in quotes: ${key, 'default'}",
        ),
    ]);
}

#[test]
fn conditions_are_checked() {
    for (condition, said) in [
        ("¶[]", "expected an object, found a list"),
        (
            r#"{¶"StringEqual": {}}"#,
            r#"unknown condition operator "StringEqual"; did you mean "StringEquals"?"#,
        ),
        (r#"{¶"NullIfExists": {}}"#, "Null takes neither IfExists nor ForAllValues, ForAnyValue"),
        (
            r#"{"Bool": {¶"aws:SecureTransprt": true}}"#,
            r#"unknown condition key "aws:SecureTransprt"; did you mean "aws:SecureTransport"?"#,
        ),
        (r#"{"Bool": {"aws:SecureTransport": ¶"yes"}}"#, r#""yes" is neither true nor false"#),
        (
            r#"{"Bool": {"aws:SecureTransport": ¶null}}"#,
            "expected a string, a number, true or false, found null",
        ),
        (r#"{"NumericEquals": {"s3:max-keys": [1, ¶"ten"]}}"#, r#""ten" is not a number"#),
        (
            r#"{"DateLessThan": {"aws:CurrentTime": ¶"tomorrow"}}"#,
            r#""tomorrow" is not a time such as 2026-12-31T23:59:59Z"#,
        ),
        (
            r#"{"IpAddress": {"aws:SourceIp": ¶"10.0.0.0/33"}}"#,
            r#""10.0.0.0/33" is not an address or a network such as 203.0.113.0/24"#,
        ),
        (
            r#"{"ArnLike": {"aws:PrincipalArn": ¶"anna"}}"#,
            r#""anna" is not an ARN; it has six parts with : between"#,
        ),
        (r#"{"BinaryEquals": {"s3:prefix": ¶"?"}}"#, r#""?" is not Base64"#),
        (
            r#"{"StringEquals": {"s3:prefix": "a", ¶"S3:Prefix": "b"}}"#,
            r#""S3:Prefix" is written twice"#,
        ),
    ] {
        check(&[(&format!(r#""Action": "*", "Resource": "*", "Condition": {condition}"#), said)]);
    }
}

#[test]
fn whole_policies_are_checked_too() {
    let end = r#""Statement": {"Effect": "Allow", "Action": "*", "Resource": "*"}}"#;
    let nested = format!("{{\"Statement\": [¶{}1{}]}}", "[".repeat(9_000), "]".repeat(9_000));
    for (marked, said) in [
        ("¶", "this is not JSON: EOF while parsing a value"),
        ("¶[]", "expected an object, found a list"),
        ("¶{}", "Statement is missing"),
        (r#"{"Statement": ¶[]}"#, "the list is empty"),
        ("{\"Statement\": \"é\"\n  ¶\"Version\": 1}", "this is not JSON: expected `,` or `}`"),
        ("{\n\"Statement\": \"é\", \"é\": ¶x}", "this is not JSON: expected value"),
        (
            &format!(r#"{{¶"Verison": "2012-10-17", {end}"#),
            r#"unknown element "Verison"; did you mean "Version"?"#,
        ),
        (
            &format!(r#"{{"Version": ¶"2012-10-18", {end}"#),
            r#"unknown version "2012-10-18"; did you mean "2012-10-17"?"#,
        ),
        (&format!(r#"{{¶"Id": "x", {end}"#), "only bucket policies have an Id"),
        ("{\"Statement\": [\n ¶{\"Action\": \"*\", \"Resource\": \"*\"}]}", "Effect is missing"),
        (r#"{"Statement": ¶{"Effect": "Deny", "Resource": "*"}}"#, "Action is missing"),
        (
            r#"{"Statement": {"Effect": ¶"allow", "Action": "*", "Resource": "*"}}"#,
            r#"unknown effect "allow"; did you mean "Allow"?"#,
        ),
        (&nested, "expected an object, found a list"),
    ] {
        assert_eq!(refused(marked, Kind::Identity), said, "{marked}");
    }
}

#[test]
fn only_identity_policies_need_different_sids() {
    let statement = r#""Effect": "Deny", "Action": "*", "Resource": "*""#;
    let with = |first: &str, sid: &str| {
        format!(r#"{{"Statement": [{{{first} {statement}}}, {sid}, {statement}}}]}}"#)
    };
    let twice = with(r#""Sid": "A","#, r#"¶{"Sid": "A""#);
    assert_eq!(refused(&twice, Kind::Identity), "another statement has the Sid \"A\"");
    let empty = with(r#""Sid": "","#, r#"{"Sid": """#);
    assert!(Policy::parse(&empty, Kind::Identity).is_ok());
    let named = r#""Principal": "*", "Sid": "two words""#;
    let bucket = with(&format!("{named},"), &format!("{{{named}"));
    assert!(Policy::parse(&bucket, Kind::Bucket("photos")).is_ok());
}

#[test]
fn bucket_policies_name_principals_and_stay_in_their_bucket() {
    let cases = [
        (
            r#""Action": "*", "Resource": ¶"arn:aws:s3:::films/*", "Principal": "*""#,
            r#""arn:aws:s3:::films/*" is neither this bucket nor anything in it"#,
        ),
        (
            r#""Action": "*", "Resource": "*", "Principal": ¶"anna""#,
            r#"write "*" for everyone, or an object such as {"AWS": "123456789012"}"#,
        ),
        (r#""Action": "*", "Resource": "*", "Principal": ¶{}"#, "the principal is empty"),
        (
            r#""Action": "*", "Resource": "*", "Principal": {¶"Aws": "*"}"#,
            r#"unknown kind of principal "Aws"; did you mean "AWS"?"#,
        ),
        (
            r#""Action": "*", "Resource": "*", "Principal": {"AWS": ["*", ¶"12345"]}"#,
            "\"12345\" is not a principal; write 12 digits, a canonical id, arn:aws:iam::123456789012:root, arn:aws:iam::123456789012:user/NAME, or * for all",
        ),
        (
            r#""Action": "*", "Resource": "*", "Principal": {"CanonicalUser": ¶"ab"}"#,
            "a canonical id has 64 hexadecimal digits",
        ),
    ];
    for (part, said) in cases {
        assert_eq!(refused(&in_statement(part), Kind::Bucket("photos")), said, "{part}");
    }
    let silent = r#"{"Statement": ¶{"Effect": "Allow", "Action": "*", "Resource": "*"}}"#;
    assert_eq!(refused(silent, Kind::Bucket("photos")), "Principal is missing");
    for inside in ["photos", "photos/*", "*", "pho*", "*/a", "photos/${aws:username}", "?hotos"] {
        let part =
            format!(r#""Action": "*", "Principal": "*", "Resource": "arn:aws:s3:::{inside}""#);
        assert!(Policy::parse(&in_statement(&part), Kind::Bucket("photos")).is_ok(), "{inside}");
    }
}

#[test]
fn one_byte_too_many_is_refused() {
    let mut text = ready::ADMINISTRATOR.text.to_owned();
    let missing = BYTES_MAX - text.len();
    write!(text, "{:missing$}", "").expect("written");
    assert!(Policy::parse(&text, Kind::Identity).is_ok());
    text.push(' ');
    let error = Policy::parse(&text, Kind::Identity).expect_err("too long");
    let said = "line 1, column 1: the policy has 20481 bytes; at most 20480 are allowed";
    assert_eq!(error.to_string(), said);
}

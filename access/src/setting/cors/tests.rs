//! Validation and matching of CORS rules.

use super::*;

fn list(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn rule(origins: &[&str], methods: &[&str], headers: &[&str]) -> CorsRule {
    CorsRule {
        origins: list(origins),
        methods: list(methods),
        headers: list(headers),
        ..CorsRule::default()
    }
}

#[test]
fn a_wildcard_matches_any_text_but_does_not_overlap() {
    let cases = [
        ("*", "null", true),
        ("https://*.example.org", "https://a.b.example.org", true),
        ("https://*.example.org", "https://example.org", false),
        ("https://*.example.org", "https://a.example.org.test", false),
        ("ab*ba", "abba", true),
        ("ab*ba", "aba", false),
        ("X-Amz-*", "x-amz-date", true),
        ("a*", "é", false),
        ("https://example.org", "https://example.org:8443", false),
    ];
    for (pattern, text, expected) in cases {
        assert_eq!(matches(pattern, text), expected, "{pattern} {text}");
    }
}

#[test]
fn the_first_rule_that_allows_origin_method_and_all_headers_applies() {
    let rules = vec![rule(&["https://a"], &["PUT"], &["x-amz-*"]), rule(&["*"], &["GET"], &[])];
    let cors = Cors::new(rules.clone()).expect("valid");
    let found = |origin, method, headers| cors.rule_for(&CorsRequest { origin, method, headers });
    assert_eq!(found("https://a", "PUT", &["x-amz-acl"]), Some(&rules[0]));
    assert_eq!(found("https://a", "GET", &[]), Some(&rules[1]));
    assert_eq!(found("https://a", "PUT", &["x-amz-acl", "range"]), None);
    assert_eq!(found("https://a", "GET", &["range"]), None);
    assert_eq!(found("https://b", "PUT", &[]), None);
}

#[test]
fn errors_name_the_rule_and_the_field() {
    let good = || rule(&["*"], &["GET"], &[]);
    let cases = [
        (rule(&[], &["GET"], &[]), CorsField::Origins),
        (rule(&["*.*"], &["GET"], &[]), CorsField::Origins),
        (rule(&["a\nb"], &["GET"], &[]), CorsField::Origins),
        (rule(&["*"], &[], &[]), CorsField::Methods),
        (rule(&["*"], &["get"], &[]), CorsField::Methods),
        (rule(&["*"], &["GET"], &["a: b"]), CorsField::Headers),
        (CorsRule { expose_headers: list(&["*"]), ..good() }, CorsField::ExposeHeaders),
        (CorsRule { id: Some("x".repeat(256)), ..good() }, CorsField::Id),
        (CorsRule { max_age_seconds: Some(u32::MAX), ..good() }, CorsField::MaxAgeSeconds),
    ];
    for (bad, expected) in cases {
        let error = Cors::new(vec![good(), bad]).expect_err("invalid");
        assert!(matches!(error, CorsError::Rule { index: 1, field, .. } if field == expected));
        assert!(error.to_string().starts_with(&format!("rule 2, {expected}: ")), "{error}");
    }
    assert_eq!(Cors::new(Vec::new()), Err(CorsError::RuleCount(0)));
    assert_eq!(Cors::new(vec![good(); 101]), Err(CorsError::RuleCount(101)));
    let large = rule(&[&"a".repeat(SIZE_MAX)], &["GET"], &[]);
    assert_eq!(Cors::new(vec![large]), Err(CorsError::TooLarge));
}

//! Validation of website configurations, and the choice of routing rules.

use super::*;

fn site(routing_rules: Vec<RoutingRule>) -> WebsiteSettings {
    let index_document = Some("index.html".into());
    WebsiteSettings { index_document, routing_rules, ..WebsiteSettings::default() }
}

fn to_key(key: &str) -> RoutingRule {
    RoutingRule { replace_key_with: Some(key.into()), ..RoutingRule::default() }
}

#[test]
fn rules_with_a_status_apply_only_after_that_error() {
    let moved = RoutingRule {
        key_prefix: Some("docs/".into()),
        replace_prefix_with: Some("manual/".into()),
        ..RoutingRule::default()
    };
    let missing = RoutingRule { error_status: Some(404), ..to_key("search.html") };
    let website = Website::new(site(vec![missing, moved])).expect("valid");
    let target = |key, status| {
        let Target { replacement, rest } = website.rule_for(key, status)?.target(key);
        Some(format!("{replacement}{rest}"))
    };
    assert_eq!(target("docs/docs/a", None).as_deref(), Some("manual/docs/a"));
    assert_eq!(target("other", None), None);
    assert_eq!(target("other", Some(404)).as_deref(), Some("search.html"));
    assert_eq!(target("other", Some(403)), None);
}

#[test]
fn errors_name_the_rule_and_the_field() {
    let good = || to_key("a");
    let cases = [
        (RoutingRule::default(), WebsiteField::Redirect),
        (to_key("a\r\nb"), WebsiteField::ReplaceKeyWith),
        (RoutingRule { error_status: Some(200), ..good() }, WebsiteField::ErrorStatus),
        (RoutingRule { redirect_status: Some(304), ..good() }, WebsiteField::RedirectStatus),
        (RoutingRule { host: Some("a@b".into()), ..good() }, WebsiteField::Host),
        (
            RoutingRule { replace_prefix_with: Some(String::new()), ..good() },
            WebsiteField::ReplaceKeyWith,
        ),
    ];
    for (bad, field) in cases {
        let error = Website::new(site(vec![good(), bad])).expect_err("invalid");
        assert_eq!((error.rule, error.field), (Some(1), field));
        assert!(error.to_string().starts_with(&format!("rule 2, {}: ", field.name())), "{error}");
    }
    let problem = |settings| Website::new(settings).expect_err("invalid").problem;
    assert_eq!(problem(site(vec![good(); 51])), WebsiteProblem::RuleCount(51));
    assert_eq!(problem(WebsiteSettings::default()), WebsiteProblem::NoIndex);
    let nested = WebsiteSettings { index_document: Some("a/b".into()), ..site(Vec::new()) };
    assert_eq!(problem(nested), WebsiteProblem::Slash);
}

#[test]
fn a_redirect_of_all_requests_stands_alone_and_names_a_host() {
    let all = |host: &str, rest| {
        let redirect_all = Some(RedirectAll { host: host.into(), protocol: None });
        Website::new(WebsiteSettings { redirect_all, ..rest })
    };
    for host in ["example.org", "example.org:8443", "[::1]:80", "example.org/blog"] {
        assert!(all(host, WebsiteSettings::default()).is_ok(), "{host}");
    }
    for host in ["", "https://example.org", "/path", "a b", "a\nb"] {
        assert!(all(host, WebsiteSettings::default()).is_err(), "{host}");
    }
    assert!(all("example.org", site(Vec::new())).is_err());
}

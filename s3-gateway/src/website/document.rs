//! The `WebsiteConfiguration` document.

use bytes::Bytes;
use coffer_access::website::{
    Protocol, RedirectAll, RoutingRule, Website, WebsiteError, WebsiteField, WebsiteProblem,
    WebsiteSettings,
};
use s3s::dto;

use crate::error::{Code, Failure};
use crate::xml::Document;

const ROOT: &str = "WebsiteConfiguration";

/// Validates a parsed document.
pub(crate) fn parse(document: dto::WebsiteConfiguration) -> Result<Website, Failure> {
    if document.routing_rules.as_ref().is_some_and(Vec::is_empty) {
        return Err(Failure::of(Code::MalformedXml));
    }
    let redirect_all = |all: dto::RedirectAllRequestsTo| {
        protocol(all.protocol).map(|protocol| RedirectAll { host: all.host_name, protocol })
    };
    let rules = document.routing_rules.into_iter().flatten();
    Ok(Website::new(WebsiteSettings {
        index_document: document.index_document.map(|index| index.suffix),
        error_document: document.error_document.map(|error| error.key),
        redirect_all: document.redirect_all_requests_to.map(redirect_all).transpose()?,
        routing_rules: rules.map(parse_rule).collect::<Result<_, _>>()?,
    })?)
}

fn parse_rule(rule: dto::RoutingRule) -> Result<RoutingRule, Failure> {
    if rule.condition == Some(dto::Condition::default()) {
        let message = "Condition cannot be empty. To redirect all requests without a condition, \
                       the condition element shouldn't be present.";
        return Err(Failure::new(Code::InvalidRequest, message));
    }
    let (condition, redirect) = (rule.condition.unwrap_or_default(), rule.redirect);
    Ok(RoutingRule {
        key_prefix: condition.key_prefix_equals,
        error_status: status(WebsiteField::ErrorStatus, condition.http_error_code_returned_equals)?,
        host: redirect.host_name,
        protocol: protocol(redirect.protocol)?,
        replace_prefix_with: redirect.replace_key_prefix_with,
        replace_key_with: redirect.replace_key_with,
        redirect_status: status(WebsiteField::RedirectStatus, redirect.http_redirect_code)?,
    })
}

fn status(field: WebsiteField, text: Option<String>) -> Result<Option<u16>, Failure> {
    text.map(|text| text.parse()).transpose().map_err(|_| {
        Failure::new(Code::InvalidRequest, format!("{} must be an HTTP status.", field.name()))
    })
}

fn protocol(text: Option<dto::Protocol>) -> Result<Option<Protocol>, Failure> {
    text.map(|text| text.as_str().parse()).transpose().map_err(|_| {
        let message = "Invalid protocol, protocol can be http or https. If not defined the \
                       protocol will be selected automatically.";
        Failure::new(Code::InvalidRequest, message)
    })
}

/// Writes the document.
pub(crate) fn write(website: &Website) -> Bytes {
    let settings = website.settings();
    let mut document = Document::new(ROOT, 512);
    if let Some(RedirectAll { host, protocol }) = &settings.redirect_all {
        let children = [("HostName", Some(&**host)), ("Protocol", protocol.map(Protocol::as_str))];
        write_group(&mut document, "RedirectAllRequestsTo", &children);
    }
    write_group(&mut document, "IndexDocument", &[("Suffix", settings.index_document.as_deref())]);
    write_group(&mut document, "ErrorDocument", &[("Key", settings.error_document.as_deref())]);
    if !settings.routing_rules.is_empty() {
        document.open("RoutingRules");
        for rule in &settings.routing_rules {
            write_rule(&mut document, rule);
        }
        document.close("RoutingRules");
    }
    document.finish(ROOT)
}

fn write_rule(document: &mut Document, rule: &RoutingRule) {
    let error_status = rule.error_status.map(|status| status.to_string());
    let redirect_status = rule.redirect_status.map(|status| status.to_string());
    let condition = [
        ("KeyPrefixEquals", rule.key_prefix.as_deref()),
        ("HttpErrorCodeReturnedEquals", error_status.as_deref()),
    ];
    let redirect = [
        ("Protocol", rule.protocol.map(Protocol::as_str)),
        ("HostName", rule.host.as_deref()),
        ("ReplaceKeyPrefixWith", rule.replace_prefix_with.as_deref()),
        ("ReplaceKeyWith", rule.replace_key_with.as_deref()),
        ("HttpRedirectCode", redirect_status.as_deref()),
    ];
    document.open("RoutingRule");
    write_group(document, "Condition", &condition);
    write_group(document, "Redirect", &redirect);
    document.close("RoutingRule");
}

/// Writes an element with those of its children that have a value, or nothing if none has.
fn write_group(document: &mut Document, name: &str, children: &[(&str, Option<&str>)]) {
    if children.iter().all(|(_, value)| value.is_none()) {
        return;
    }
    document.open(name);
    for (child, value) in children {
        if let Some(value) = value {
            document.text(child, value);
        }
    }
    document.close(name);
}

impl From<WebsiteError> for Failure {
    fn from(error: WebsiteError) -> Self {
        let message = format!("Invalid website configuration: {error}.");
        let is_about_rules =
            error.rule.is_some() || matches!(error.problem, WebsiteProblem::RuleCount(_));
        if is_about_rules {
            return Self::new(Code::InvalidRequest, message);
        }
        Self::new(Code::InvalidArgument, message).element("ArgumentName", error.field.name())
    }
}

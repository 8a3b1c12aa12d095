//! The JSON of `aws s3api put-bucket-cors` and `put-bucket-website`.

use coffer_mgmt_api::{self as api, RedirectProtocol, SetCors, SetWebsite};
use serde::Deserialize;
use serde_json::Value;

use super::{InvalidDocument, convert_rules};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct CorsConfiguration {
    #[serde(rename = "CORSRules")]
    pub(super) rules: Vec<CorsRule>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub(super) struct CorsRule {
    #[serde(rename = "ID")]
    id: Option<String>,
    allowed_origins: Vec<String>,
    allowed_methods: Vec<String>,
    #[serde(default)]
    allowed_headers: Vec<String>,
    #[serde(default)]
    expose_headers: Vec<String>,
    max_age_seconds: Option<u32>,
}

impl TryFrom<CorsConfiguration> for SetCors {
    type Error = InvalidDocument;

    fn try_from(configuration: CorsConfiguration) -> Result<Self, InvalidDocument> {
        let rules = configuration.rules.into_iter().map(|rule| api::CorsRule {
            id: rule.id,
            allowed_origins: rule.allowed_origins,
            allowed_methods: rule.allowed_methods,
            allowed_headers: rule.allowed_headers,
            expose_headers: rule.expose_headers,
            max_age_seconds: rule.max_age_seconds,
        });
        Ok(Self { rules: rules.collect() })
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub(super) struct WebsiteConfiguration {
    index_document: Option<IndexDocument>,
    error_document: Option<ErrorDocument>,
    redirect_all_requests_to: Option<RedirectAll>,
    #[serde(default)]
    routing_rules: Vec<RoutingRule>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct IndexDocument {
    suffix: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct ErrorDocument {
    key: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct RedirectAll {
    host_name: String,
    protocol: Option<RedirectProtocol>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct RoutingRule {
    #[serde(default)]
    condition: Condition,
    redirect: Redirect,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct Condition {
    key_prefix_equals: Option<String>,
    http_error_code_returned_equals: Option<Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
struct Redirect {
    host_name: Option<String>,
    protocol: Option<RedirectProtocol>,
    replace_key_prefix_with: Option<String>,
    replace_key_with: Option<String>,
    http_redirect_code: Option<Value>,
}

impl TryFrom<WebsiteConfiguration> for SetWebsite {
    type Error = InvalidDocument;

    fn try_from(configuration: WebsiteConfiguration) -> Result<Self, InvalidDocument> {
        let redirect_all = configuration.redirect_all_requests_to;
        let website = api::Website {
            index_document: configuration.index_document.map(|document| document.suffix),
            error_document: configuration.error_document.map(|document| document.key),
            redirect_all: redirect_all
                .map(|to| api::HostRedirect { host: to.host_name, protocol: to.protocol }),
            routing_rules: convert_rules(configuration.routing_rules, routing_rule)?,
        };
        Ok(Self { website })
    }
}

fn routing_rule(
    RoutingRule { condition, redirect }: RoutingRule,
) -> Result<api::RoutingRule, String> {
    Ok(api::RoutingRule {
        if_prefix: condition.key_prefix_equals,
        if_status: condition.http_error_code_returned_equals.as_ref().map(status).transpose()?,
        host: redirect.host_name,
        protocol: redirect.protocol,
        replace_prefix: redirect.replace_key_prefix_with,
        replace_key: redirect.replace_key_with,
        status: redirect.http_redirect_code.as_ref().map(status).transpose()?,
    })
}

/// AWS writes a status as a string, and people often write a number.
fn status(value: &Value) -> Result<u16, String> {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    text.parse().map_err(|_| format!("{value} is not an HTTP status code"))
}

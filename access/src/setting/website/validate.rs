//! Validation of website configurations.

use std::fmt;

use super::{RULES_MAX, RoutingRule, WebsiteSettings};

/// The maximum length of a key, and of every other text, in bytes.
const TEXT_MAX: usize = 1024;
/// The statuses that make a browser follow `Location`.
const REDIRECT_STATUSES: [u16; 5] = [301, 302, 303, 307, 308];

/// Why a configuration is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct WebsiteError {
    /// The index of the routing rule, from 0, if the field belongs to one.
    pub rule: Option<usize>,
    /// The field.
    pub field: WebsiteField,
    /// What is wrong with it.
    pub problem: WebsiteProblem,
}

/// A field of a configuration or of a routing rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WebsiteField {
    /// [`WebsiteSettings::index_document`]
    IndexDocument,
    /// [`WebsiteSettings::error_document`]
    ErrorDocument,
    /// [`WebsiteSettings::redirect_all`]
    RedirectAll,
    /// [`WebsiteSettings::routing_rules`]
    RoutingRules,
    /// [`RoutingRule::key_prefix`]
    KeyPrefix,
    /// [`RoutingRule::error_status`]
    ErrorStatus,
    /// All fields of a rule that describe the redirect.
    Redirect,
    /// [`RoutingRule::host`]
    Host,
    /// [`RoutingRule::replace_prefix_with`]
    ReplacePrefixWith,
    /// [`RoutingRule::replace_key_with`]
    ReplaceKeyWith,
    /// [`RoutingRule::redirect_status`]
    RedirectStatus,
}

/// What is wrong with a field.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WebsiteProblem {
    /// There is neither an index document nor a redirect of all requests.
    #[error("an index document is required unless all requests are redirected")]
    NoIndex,
    /// A redirect of all requests is combined with other settings.
    #[error("a redirect of all requests cannot be combined with documents or routing rules")]
    NotAlone,
    /// The text is empty.
    #[error("it must not be empty")]
    Empty,
    /// The index document has a slash.
    #[error("it must be a name such as index.html, without a slash")]
    Slash,
    /// The text is too long, or has control characters.
    #[error("it must have at most {TEXT_MAX} bytes, and no control characters")]
    Text,
    /// The text is not a host name.
    #[error("{0:?} is not a host name such as www.example.org")]
    Host(String),
    /// There are more than [`RULES_MAX`] rules.
    #[error("the maximum is {RULES_MAX} rules, not {0}")]
    RuleCount(usize),
    /// The status is not that of an error.
    #[error("{0} is not an error status, 400 to 599")]
    ErrorStatus(u16),
    /// The status is not that of a redirect.
    #[error("{0} is not one of 301, 302, 303, 307 and 308")]
    RedirectStatus(u16),
    /// A rule replaces both the prefix and the key.
    #[error("a rule can replace the key or its prefix, but not both")]
    BothReplacements,
    /// A rule does not say where it redirects to.
    #[error("a redirect needs a host, a protocol, a status or a replacement for the key")]
    NoTarget,
}

impl WebsiteField {
    /// Its name in the S3 API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::IndexDocument => "IndexDocument",
            Self::ErrorDocument => "ErrorDocument",
            Self::RedirectAll => "RedirectAllRequestsTo",
            Self::RoutingRules => "RoutingRules",
            Self::KeyPrefix => "KeyPrefixEquals",
            Self::ErrorStatus => "HttpErrorCodeReturnedEquals",
            Self::Redirect => "Redirect",
            Self::Host => "HostName",
            Self::ReplacePrefixWith => "ReplaceKeyPrefixWith",
            Self::ReplaceKeyWith => "ReplaceKeyWith",
            Self::RedirectStatus => "HttpRedirectCode",
        }
    }
}

impl fmt::Display for WebsiteError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(index) = self.rule {
            write!(f, "rule {}, ", index + 1)?;
        }
        write!(f, "{}: {}", self.field.name(), self.problem)
    }
}

pub(super) fn settings(settings: &WebsiteSettings) -> Result<(), WebsiteError> {
    let WebsiteSettings { index_document, error_document, redirect_all, routing_rules } = settings;
    let invalid = |field| move |problem| WebsiteError { rule: None, field, problem };
    if let Some(redirect) = redirect_all {
        if index_document.is_some() || error_document.is_some() || !routing_rules.is_empty() {
            return Err(invalid(WebsiteField::RedirectAll)(WebsiteProblem::NotAlone));
        }
        return host(&redirect.host).map_err(invalid(WebsiteField::RedirectAll));
    }
    index(index_document.as_deref()).map_err(invalid(WebsiteField::IndexDocument))?;
    error_document.as_deref().map_or(Ok(()), key).map_err(invalid(WebsiteField::ErrorDocument))?;
    if routing_rules.len() > RULES_MAX {
        let problem = WebsiteProblem::RuleCount(routing_rules.len());
        return Err(invalid(WebsiteField::RoutingRules)(problem));
    }
    routing_rules.iter().enumerate().try_for_each(|(index, rule)| routing_rule(index, rule))
}

fn routing_rule(index: usize, rule: &RoutingRule) -> Result<(), WebsiteError> {
    let invalid = |field, problem| WebsiteError { rule: Some(index), field, problem };
    let optional =
        |field, value: &Option<String>, check: fn(&str) -> Result<(), WebsiteProblem>| {
            value.as_deref().map_or(Ok(()), check).map_err(|problem| invalid(field, problem))
        };
    optional(WebsiteField::KeyPrefix, &rule.key_prefix, text)?;
    optional(WebsiteField::Host, &rule.host, host)?;
    optional(WebsiteField::ReplacePrefixWith, &rule.replace_prefix_with, text)?;
    optional(WebsiteField::ReplaceKeyWith, &rule.replace_key_with, text)?;
    if let Some(status) = rule.error_status.filter(|status| !(400..600).contains(status)) {
        return Err(invalid(WebsiteField::ErrorStatus, WebsiteProblem::ErrorStatus(status)));
    }
    if let Some(status) = rule.redirect_status.filter(|it| !REDIRECT_STATUSES.contains(it)) {
        return Err(invalid(WebsiteField::RedirectStatus, WebsiteProblem::RedirectStatus(status)));
    }
    let has_origin = rule.host.is_some() || rule.protocol.is_some();
    match (&rule.replace_prefix_with, &rule.replace_key_with) {
        (Some(_), Some(_)) => {
            Err(invalid(WebsiteField::ReplaceKeyWith, WebsiteProblem::BothReplacements))
        }
        (None, None) if !has_origin && rule.redirect_status.is_none() => {
            Err(invalid(WebsiteField::Redirect, WebsiteProblem::NoTarget))
        }
        _ => Ok(()),
    }
}

fn index(name: Option<&str>) -> Result<(), WebsiteProblem> {
    let name = name.ok_or(WebsiteProblem::NoIndex)?;
    if name.contains('/') {
        return Err(WebsiteProblem::Slash);
    }
    key(name)
}

fn key(key: &str) -> Result<(), WebsiteProblem> {
    if key.is_empty() {
        return Err(WebsiteProblem::Empty);
    }
    text(key)
}

fn text(text: &str) -> Result<(), WebsiteProblem> {
    let is_valid = text.len() <= TEXT_MAX && !text.contains(char::is_control);
    is_valid.then_some(()).ok_or(WebsiteProblem::Text)
}

/// A host with an optional port. A path may follow, because Amazon S3 accepts one and people use it.
fn host(text: &str) -> Result<(), WebsiteProblem> {
    let (authority, path) = text.split_once('/').unwrap_or((text, ""));
    let in_authority = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
    let is_valid = (1..=TEXT_MAX).contains(&text.len())
        && authority.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '[')
        && authority.bytes().all(in_authority)
        // This is what remains of a scheme.
        && !authority.ends_with(':')
        && path.bytes().all(|byte| byte.is_ascii_graphic());
    is_valid.then_some(()).ok_or_else(|| WebsiteProblem::Host(text.to_owned()))
}

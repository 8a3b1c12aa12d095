//! A bucket's CORS configuration: which web origins may use the bucket from a browser.
//!
//! CORS grants no access. It only tells a browser whether a page may send a request and read the
//! response. The limits are those of Amazon S3. The order of fields is on disk.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::SimpleSetting;
use crate::action::BucketSetting;

/// The maximum number of rules.
pub const RULES_MAX: usize = 100;
/// The maximum size of all values together, in bytes.
pub const SIZE_MAX: usize = 64 << 10;
/// The methods that a rule can allow.
pub const METHODS: [&str; 5] = ["GET", "PUT", "POST", "DELETE", "HEAD"];
const ID_MAX: usize = 255;

/// A valid CORS configuration. Deserializing does not validate: use it only for stored data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cors {
    rules: Vec<CorsRule>,
}

impl SimpleSetting for Cors {
    const GET: BucketSetting = BucketSetting::GetBucketCors;
    const PUT: BucketSetting = BucketSetting::PutBucketCors;
}

/// One rule. [`Cors::new`] validates it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorsRule {
    /// A name for the rule.
    pub id: Option<String>,
    /// The allowed origins, at least one. Each may contain one `*`.
    pub origins: Vec<String>,
    /// The allowed methods, at least one of [`METHODS`].
    pub methods: Vec<String>,
    /// The request headers that a preflight request may ask for. Each may contain one `*`.
    pub headers: Vec<String>,
    /// The response headers that scripts may read.
    pub expose_headers: Vec<String>,
    /// How long a browser may cache the response to a preflight request.
    pub max_age_seconds: Option<u32>,
}

/// What a browser asks for.
#[derive(Clone, Copy, Debug)]
pub struct CorsRequest<'a> {
    /// The `Origin` header.
    pub origin: &'a str,
    /// The method of the request, or the one that a preflight request announces.
    pub method: &'a str,
    /// The headers that a preflight request announces.
    pub headers: &'a [&'a str],
}

/// Why a configuration is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CorsError {
    /// There are no rules, or more than [`RULES_MAX`].
    #[error("a CORS configuration needs 1 to {RULES_MAX} rules, not {0}")]
    RuleCount(usize),
    /// The values exceed [`SIZE_MAX`].
    #[error("the CORS configuration is larger than {SIZE_MAX} bytes")]
    TooLarge,
    /// A field of a rule is invalid.
    #[error("rule {}, {field}: {problem}", .index + 1)]
    Rule {
        /// The rule's index, from 0.
        index: usize,
        /// The field.
        field: CorsField,
        /// What is wrong with it.
        problem: CorsProblem,
    },
}

/// A field of a rule. It is displayed with its name in the S3 API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CorsField {
    /// [`CorsRule::id`]
    Id,
    /// [`CorsRule::origins`]
    Origins,
    /// [`CorsRule::methods`]
    Methods,
    /// [`CorsRule::headers`]
    Headers,
    /// [`CorsRule::expose_headers`]
    ExposeHeaders,
    /// [`CorsRule::max_age_seconds`]
    MaxAgeSeconds,
}

/// What is wrong with a field.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CorsProblem {
    /// The list is empty.
    #[error("at least one value is required")]
    Missing,
    /// The id is too long, or has control characters.
    #[error("an id has at most {ID_MAX} characters, and no control characters")]
    Id,
    /// The method is not one of [`METHODS`].
    #[error("the method {0:?} is not one of GET, PUT, POST, DELETE and HEAD")]
    Method(String),
    /// The origin is empty, or has characters that no `Origin` header has.
    #[error("{0:?} is not an origin such as https://app.example.org")]
    Origin(String),
    /// The text is not a header name.
    #[error("{0:?} is not a header name")]
    HeaderName(String),
    /// A pattern has several wildcards.
    #[error("{0:?} has more than one wildcard")]
    Wildcards(String),
    /// An exposed header has a wildcard.
    #[error("{0:?} has a wildcard; name each header instead")]
    Wildcard(String),
    /// The number does not fit the signed 32 bits of the S3 API.
    #[error("the maximum is {}", i32::MAX)]
    TooLong,
}

impl fmt::Display for CorsField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Id => "ID",
            Self::Origins => "AllowedOrigin",
            Self::Methods => "AllowedMethod",
            Self::Headers => "AllowedHeader",
            Self::ExposeHeaders => "ExposeHeader",
            Self::MaxAgeSeconds => "MaxAgeSeconds",
        })
    }
}

impl Cors {
    /// Validates the rules.
    pub fn new(rules: Vec<CorsRule>) -> Result<Self, CorsError> {
        if !(1..=RULES_MAX).contains(&rules.len()) {
            return Err(CorsError::RuleCount(rules.len()));
        }
        if rules.iter().map(CorsRule::size).sum::<usize>() > SIZE_MAX {
            return Err(CorsError::TooLarge);
        }
        for (index, rule) in rules.iter().enumerate() {
            rule.validate(index)?;
        }
        Ok(Self { rules })
    }

    /// A configuration that allows these origins every method and header. The caller validates them.
    pub fn allowing_everything(origins: Vec<String>, max_age_seconds: u32) -> Self {
        let rule = CorsRule {
            origins,
            methods: METHODS.map(str::to_owned).into(),
            headers: vec!["*".to_owned()],
            max_age_seconds: Some(max_age_seconds),
            ..CorsRule::default()
        };
        Self { rules: vec![rule] }
    }

    /// The rules, in the order in which they are tried.
    pub fn rules(&self) -> &[CorsRule] {
        &self.rules
    }

    /// The first rule that allows the request.
    pub fn rule_for(&self, request: &CorsRequest<'_>) -> Option<&CorsRule> {
        self.rules.iter().find(|rule| rule.allows(request))
    }
}

impl CorsRule {
    /// Whether the rule allows every origin.
    pub fn allows_any_origin(&self) -> bool {
        self.origins.iter().any(|origin| origin == "*")
    }

    fn allows(&self, request: &CorsRequest<'_>) -> bool {
        let any = |patterns: &[String], text| patterns.iter().any(|it| matches(it, text));
        self.methods.iter().any(|method| method == request.method)
            && any(&self.origins, request.origin)
            && request.headers.iter().all(|header| any(&self.headers, header))
    }

    fn size(&self) -> usize {
        let lists = [&self.origins, &self.methods, &self.headers, &self.expose_headers];
        lists.into_iter().flatten().chain(&self.id).map(|value| value.len() + 1).sum()
    }

    fn validate(&self, index: usize) -> Result<(), CorsError> {
        let invalid = |field, problem| CorsError::Rule { index, field, problem };
        let each = |field, values: &[String], check: fn(&str) -> Result<(), CorsProblem>| {
            values.iter().try_for_each(|value| check(value)).map_err(|it| invalid(field, it))
        };
        if self.origins.is_empty() {
            return Err(invalid(CorsField::Origins, CorsProblem::Missing));
        }
        if self.methods.is_empty() {
            return Err(invalid(CorsField::Methods, CorsProblem::Missing));
        }
        if self.max_age_seconds.is_some_and(|seconds| i32::try_from(seconds).is_err()) {
            return Err(invalid(CorsField::MaxAgeSeconds, CorsProblem::TooLong));
        }
        each(CorsField::Id, self.id.as_slice(), check_id)?;
        each(CorsField::Origins, &self.origins, check_origin)?;
        each(CorsField::Methods, &self.methods, check_method)?;
        each(CorsField::Headers, &self.headers, check_allowed_header)?;
        each(CorsField::ExposeHeaders, &self.expose_headers, check_exposed_header)
    }
}

/// Whether text matches a pattern with at most one `*`. Origins and header names ignore case.
fn matches(pattern: &str, text: &str) -> bool {
    let Some((start, end)) = pattern.split_once('*') else {
        return pattern.eq_ignore_ascii_case(text);
    };
    let text = text.as_bytes();
    text.len() >= start.len() + end.len()
        && text[..start.len()].eq_ignore_ascii_case(start.as_bytes())
        && text[text.len() - end.len()..].eq_ignore_ascii_case(end.as_bytes())
}

fn check_id(id: &str) -> Result<(), CorsProblem> {
    let is_valid = id.chars().count() <= ID_MAX && !id.contains(char::is_control);
    is_valid.then_some(()).ok_or(CorsProblem::Id)
}

fn check_origin(origin: &str) -> Result<(), CorsProblem> {
    if origin.is_empty() || !origin.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(CorsProblem::Origin(origin.to_owned()));
    }
    check_wildcards(origin)
}

fn check_method(method: &str) -> Result<(), CorsProblem> {
    METHODS.contains(&method).then_some(()).ok_or_else(|| CorsProblem::Method(method.to_owned()))
}

fn check_allowed_header(name: &str) -> Result<(), CorsProblem> {
    check_header_name(name)?;
    check_wildcards(name)
}

fn check_exposed_header(name: &str) -> Result<(), CorsProblem> {
    if name.contains('*') {
        return Err(CorsProblem::Wildcard(name.to_owned()));
    }
    check_header_name(name)
}

fn check_wildcards(pattern: &str) -> Result<(), CorsProblem> {
    if pattern.matches('*').count() > 1 {
        return Err(CorsProblem::Wildcards(pattern.to_owned()));
    }
    Ok(())
}

/// A header name is a token of RFC 9110.
fn check_header_name(name: &str) -> Result<(), CorsProblem> {
    let in_token = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte);
    if name.is_empty() || !name.bytes().all(in_token) {
        return Err(CorsProblem::HeaderName(name.to_owned()));
    }
    Ok(())
}

#[cfg(test)]
mod tests;

//! A bucket's website configuration: index and error documents, and redirects.
//!
//! A website grants no access: visitors are anonymous, and see only what is public. The limits are
//! those of Amazon S3. The order of fields and variants is on disk.

mod validate;

use std::str::FromStr;

use serde::{Deserialize, Serialize};

pub use self::validate::{WebsiteError, WebsiteField, WebsiteProblem};
use super::SimpleSetting;
use crate::action::BucketSetting;

/// The maximum number of routing rules.
pub const RULES_MAX: usize = 50;

/// A valid website configuration. Deserializing does not validate: use it only for stored data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Website {
    settings: WebsiteSettings,
}

impl SimpleSetting for Website {
    const GET: BucketSetting = BucketSetting::GetBucketWebsite;
    const PUT: BucketSetting = BucketSetting::PutBucketWebsite;
    const DELETE: BucketSetting = BucketSetting::DeleteBucketWebsite;
}

/// The contents of a configuration: either `redirect_all` alone, or an index document with an
/// optional error document and routing rules. [`Website::new`] validates it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebsiteSettings {
    /// The name that is appended to paths that end in a slash, such as `index.html`.
    pub index_document: Option<String>,
    /// The key of the page for 403 and 404 responses.
    pub error_document: Option<String>,
    /// Sends every request to another host.
    pub redirect_all: Option<RedirectAll>,
    /// Redirects, in the order in which they are tried.
    pub routing_rules: Vec<RoutingRule>,
}

/// A redirect of every request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedirectAll {
    /// The target host, with an optional port and path.
    pub host: String,
    /// The target protocol; that of the request by default.
    pub protocol: Option<Protocol>,
}

/// A redirect with optional conditions. Without conditions it applies to every request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoutingRule {
    /// Condition: the key begins with this.
    pub key_prefix: Option<String>,
    /// Condition: the request fails with this status, 400 to 599.
    pub error_status: Option<u16>,
    /// The target host; that of the request by default.
    pub host: Option<String>,
    /// The target protocol; that of the request by default.
    pub protocol: Option<Protocol>,
    /// Replaces `key_prefix` in the key. It may be empty.
    pub replace_prefix_with: Option<String>,
    /// Replaces the whole key.
    pub replace_key_with: Option<String>,
    /// The status of the redirect; 301 by default.
    pub redirect_status: Option<u16>,
}

/// The key that a rule redirects to, in two parts that deserve different trust.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target<'a> {
    /// The beginning, from the rule.
    pub replacement: &'a str,
    /// The end, from the request.
    pub rest: &'a str,
}

/// The protocol of a redirect's target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    /// `http`
    Http,
    /// `https`
    Https,
}

/// Text that is neither `http` nor `https`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the protocol must be http or https, not {0:?}")]
pub struct InvalidProtocol(String);

impl Protocol {
    /// `http` or `https`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Https => "https",
        }
    }
}

impl FromStr for Protocol {
    type Err = InvalidProtocol;

    fn from_str(text: &str) -> Result<Self, InvalidProtocol> {
        match text {
            "http" => Ok(Self::Http),
            "https" => Ok(Self::Https),
            _ => Err(InvalidProtocol(text.to_owned())),
        }
    }
}

impl Website {
    /// Validates the settings.
    pub fn new(settings: WebsiteSettings) -> Result<Self, WebsiteError> {
        validate::settings(&settings)?;
        Ok(Self { settings })
    }

    /// The settings.
    pub fn settings(&self) -> &WebsiteSettings {
        &self.settings
    }

    /// The first rule for a key: before the key is read if `error_status` is `None`, and otherwise
    /// after the read has failed with that status.
    pub fn rule_for(&self, key: &str, error_status: Option<u16>) -> Option<&RoutingRule> {
        let mut rules = self.settings.routing_rules.iter();
        rules.find(|rule| rule.error_status == error_status && key.starts_with(rule.prefix()))
    }
}

impl RoutingRule {
    /// The key that a request for `key` is redirected to.
    pub fn target<'a>(&'a self, key: &'a str) -> Target<'a> {
        match (&self.replace_key_with, &self.replace_prefix_with) {
            (Some(replacement), _) => Target { replacement, rest: "" },
            (None, Some(replacement)) => {
                Target { replacement, rest: key.strip_prefix(self.prefix()).unwrap_or(key) }
            }
            (None, None) => Target { replacement: "", rest: key },
        }
    }

    fn prefix(&self) -> &str {
        self.key_prefix.as_deref().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests;

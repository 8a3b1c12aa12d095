//! Invalid bucket settings. The models validate them; this names the JSON field that is wrong.

use std::fmt::Display;

use coffer_access::acl::AclError;
use coffer_access::cors::{CorsError, CorsField};
use coffer_access::website::{WebsiteError, WebsiteField};
use coffer_storage_engine::lifecycle::{InvalidRules, RuleField};
use hyper::StatusCode;

use super::Failure;

impl Failure {
    /// A field of a setting has a value that its model rejects.
    pub(crate) fn invalid_setting(field: &str, problem: impl Display) -> Self {
        Self::invalid_field(field, format!("invalid field {field}: {problem}"))
    }

    /// Object lock rules out what was requested of a bucket.
    pub(super) fn bucket_locked(detail: String) -> Self {
        Self::new(StatusCode::CONFLICT, "bucket-locked", "Bucket has object lock", detail)
    }

    /// The request needs a bucket with object lock.
    pub(crate) fn lock_not_enabled() -> Self {
        let detail = "object lock is not enabled for the bucket";
        Self::new(StatusCode::CONFLICT, "object-lock-not-enabled", "No object lock", detail)
    }
}

impl From<CorsError> for Failure {
    fn from(error: CorsError) -> Self {
        let CorsError::Rule { index, field, problem } = error else {
            return Self::invalid_setting("rules", error);
        };
        let field = match field {
            CorsField::Id => "id",
            CorsField::Origins => "allowedOrigins",
            CorsField::Methods => "allowedMethods",
            CorsField::Headers => "allowedHeaders",
            CorsField::ExposeHeaders => "exposeHeaders",
            CorsField::MaxAgeSeconds => "maxAgeSeconds",
        };
        Self::invalid_setting(&format!("rules[{index}].{field}"), problem)
    }
}

impl From<WebsiteError> for Failure {
    fn from(WebsiteError { rule, field, problem }: WebsiteError) -> Self {
        let rule = rule.map(|index| format!(".routingRules[{index}]")).unwrap_or_default();
        let field = match field {
            WebsiteField::IndexDocument => ".indexDocument",
            WebsiteField::ErrorDocument => ".errorDocument",
            WebsiteField::RedirectAll => ".redirectAll",
            WebsiteField::RoutingRules => ".routingRules",
            WebsiteField::KeyPrefix => ".ifPrefix",
            WebsiteField::ErrorStatus => ".ifStatus",
            WebsiteField::Redirect => "",
            WebsiteField::Host => ".host",
            WebsiteField::ReplacePrefixWith => ".replacePrefix",
            WebsiteField::ReplaceKeyWith => ".replaceKey",
            WebsiteField::RedirectStatus => ".status",
        };
        Self::invalid_setting(&format!("website{rule}{field}"), problem)
    }
}

impl From<InvalidRules> for Failure {
    fn from(error: InvalidRules) -> Self {
        let InvalidRules::Rule { index, field, problem } = error else {
            return Self::invalid_setting("rules", error);
        };
        let field = match field {
            RuleField::Filter | RuleField::Actions => "",
            RuleField::Id => ".id",
            RuleField::Prefix => ".prefix",
            RuleField::Tags => ".tags",
            RuleField::LargerThan => ".largerThan",
            RuleField::SmallerThan => ".smallerThan",
            RuleField::ExpiryDays => ".expireDays",
            RuleField::ExpiryDate => ".expireDate",
            RuleField::RemovesMarkers => ".expireDeleteMarkers",
            RuleField::NoncurrentDays => ".noncurrentDays",
            RuleField::NoncurrentKeep => ".keepNoncurrent",
            RuleField::AbortUploadDays => ".abortUploadsDays",
            RuleField::Transitions => ".transitions",
        };
        Self::invalid_setting(&format!("rules[{index}]{field}"), problem)
    }
}

impl From<AclError> for Failure {
    fn from(error: AclError) -> Self {
        let conflict = |kind, title, detail: &'static str| {
            Self::new(StatusCode::CONFLICT, kind, title, detail)
        };
        match error {
            // The model's advice is for S3 clients.
            AclError::Disabled => conflict(
                "acls-disabled",
                "ACLs are disabled",
                "ACLs are disabled for the bucket: grant the access in its policy, or change its \
                 object ownership",
            ),
            AclError::PublicByPolicy => conflict(
                "public-by-policy",
                "The bucket's policy is public",
                "a private ACL would have no effect, because the bucket's policy grants public \
                 access: change that policy first",
            ),
            AclError::Blocked => conflict(
                "public-acl-blocked",
                "Public ACLs are blocked",
                "the ACL is public, which Block Public Access prevents: turn it off for the bucket \
                 first",
            ),
            AclError::ConflictsWithOwnership => conflict(
                "acl-in-use",
                "The bucket's ACL has grants",
                "ACLs cannot be disabled while the bucket's ACL grants access to others: reset it \
                 to private first",
            ),
            AclError::WrongOwner | AclError::UnknownAccount(_) | AclError::TooManyGrants => {
                Self::invalid_setting("grants", error)
            }
        }
    }
}

//! The forms for lifecycle rules, CORS rules, websites and ACLs. Each document is what the
//! management API takes, so its JSON also works with `coffer api`.

use coffer_mgmt_api::{AclGrant, SetCors, SetLifecycle, Website};
use serde::{Deserialize, Serialize};

use super::field::Choice;
use super::{FieldSpec, Kind, Preset, Reading, RuleSummary, Schema, describe, to_json, warnings};
use crate::text;

const POSITIVE: Kind = Kind::Number { min: 1, max: u32::MAX };
const PROTOCOL: Kind = Kind::Choice(&[
    Choice { value: "", label: text::routing_same_protocol },
    Choice { value: "http", label: text::routing_http },
    Choice { value: "https", label: text::routing_https },
]);
const PERMISSION: Kind = Kind::Choice(&[
    Choice { value: "read", label: text::acl_read },
    Choice { value: "write", label: text::acl_write },
    Choice { value: "readAcl", label: text::acl_read_acl },
    Choice { value: "writeAcl", label: text::acl_write_acl },
    Choice { value: "fullControl", label: text::acl_full_control },
]);

const fn field(path: &'static str, kind: Kind, label: fn() -> String) -> FieldSpec {
    explained(path, kind, label, String::new)
}

const fn explained(
    path: &'static str,
    kind: Kind,
    label: fn() -> String,
    help: fn() -> String,
) -> FieldSpec {
    FieldSpec { path, kind, label, help, heading: None }
}

const fn under(heading: fn() -> String, first: FieldSpec) -> FieldSpec {
    FieldSpec { heading: Some(heading), ..first }
}

fn summaries<R>(rules: &[R], describe: fn(usize, &R) -> RuleSummary) -> Vec<RuleSummary> {
    rules.iter().enumerate().map(|(index, rule)| describe(index, rule)).collect()
}

/// A [`SetLifecycle`].
pub(crate) const LIFECYCLE: Schema = Schema {
    top: &[],
    list: "rules",
    fields: &[
        field("id", Kind::Text, text::rule_name),
        field("enabled", Kind::Flag { default: true }, text::rule_enabled),
        under(
            text::rule_applies_to,
            explained("prefix", Kind::Prefix, text::rule_prefix, text::rule_prefix_help),
        ),
        explained("tags", Kind::Tags, text::rule_tags, text::rule_tags_help),
        field("largerThan", Kind::Size, text::rule_min_size),
        field("smallerThan", Kind::Size, text::rule_max_size),
        under(text::rule_actions, field("expireDays", POSITIVE, text::rule_expire_days)),
        explained("expireDate", Kind::Date, text::rule_expire_date, text::rule_expire_date_help),
        field("noncurrentDays", POSITIVE, text::rule_noncurrent_days),
        field("keepNoncurrent", POSITIVE, text::rule_keep_noncurrent),
        field("abortUploadsDays", POSITIVE, text::rule_abort_days),
        field("expireDeleteMarkers", Kind::Flag { default: false }, text::rule_markers),
    ],
    presets: &[
        Preset { label: text::rule_add, json: "{}" },
        Preset {
            label: text::rule_add_abort,
            json: r#"{"id": "abort-incomplete-uploads", "abortUploadsDays": 7}"#,
        },
    ],
    read: |text| {
        let document: SetLifecycle = serde_json::from_str(text)?;
        Ok(Reading {
            json: to_json(&document),
            rules: summaries(&document.rules, describe::lifecycle),
            warnings: warnings::lifecycle(&document.rules),
        })
    },
};

/// A [`SetCors`].
pub(crate) const CORS: Schema = Schema {
    top: &[],
    list: "rules",
    fields: &[
        explained("allowedOrigins", Kind::List, text::cors_origins, text::cors_origins_help),
        explained("allowedMethods", Kind::List, text::cors_methods, text::cors_methods_help),
        field("allowedHeaders", Kind::List, text::cors_headers),
        field("exposeHeaders", Kind::List, text::cors_exposed),
        field("maxAgeSeconds", Kind::Number { min: 0, max: u32::MAX }, text::cors_max_age),
        field("id", Kind::Text, text::rule_name),
    ],
    presets: &[
        Preset {
            label: text::rule_add,
            json: r#"{"allowedOrigins": [], "allowedMethods": ["GET"]}"#,
        },
        Preset {
            label: text::cors_add_uploads,
            json: r#"{"allowedOrigins": [], "allowedMethods": ["GET", "HEAD", "PUT", "POST"],
                "allowedHeaders": ["*"], "exposeHeaders": ["ETag"]}"#,
        },
    ],
    read: |text| {
        let document: SetCors = serde_json::from_str(text)?;
        let rules = summaries(&document.rules, describe::cors);
        Ok(Reading { json: to_json(&document), rules, warnings: warnings::cors(&document.rules) })
    },
};

/// A [`Website`].
pub(crate) const WEBSITE: Schema = Schema {
    top: &[
        explained("indexDocument", Kind::Text, text::website_index, text::website_index_help),
        explained("errorDocument", Kind::Text, text::website_error, text::website_error_help),
        explained(
            "redirectAll.host",
            Kind::Text,
            text::website_redirect,
            text::website_redirect_help,
        ),
        field("redirectAll.protocol", PROTOCOL, text::website_redirect_protocol),
    ],
    list: "routingRules",
    fields: &[
        field("ifPrefix", Kind::Text, text::routing_if_prefix),
        field("ifStatus", Kind::Number { min: 400, max: 599 }, text::routing_if_status),
        field("replacePrefix", Kind::Text, text::routing_replace_prefix),
        field("replaceKey", Kind::Text, text::routing_replace_key),
        field("host", Kind::Text, text::routing_host),
        field("protocol", PROTOCOL, text::routing_protocol),
        field("status", Kind::Number { min: 300, max: 399 }, text::routing_status),
    ],
    presets: &[Preset { label: text::routing_add, json: "{}" }],
    read: |text| {
        let document: Website = serde_json::from_str(text)?;
        let rules = summaries(&document.routing_rules, describe::routing);
        Ok(Reading { json: to_json(&document), rules, warnings: document.warnings() })
    },
};

/// What the requests that replace the ACL of a bucket and of an object have in common.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Grants {
    pub(crate) grants: Vec<AclGrant>,
}

/// [`Grants`].
pub(crate) const ACL: Schema = Schema {
    top: &[],
    list: "grants",
    fields: &[
        explained("grantee", Kind::Text, text::acl_grantee, text::acl_grantee_help),
        field("permission", PERMISSION, text::acl_permission),
    ],
    presets: &[
        Preset { label: text::acl_add, json: r#"{"grantee": "", "permission": "read"}"# },
        Preset {
            label: text::acl_add_public,
            json: r#"{"grantee": "allUsers", "permission": "read"}"#,
        },
    ],
    read: |text| {
        let document: Grants = serde_json::from_str(text)?;
        let public = [AclGrant::ALL_USERS, AclGrant::AUTHENTICATED_USERS];
        let is_public = document.grants.iter().any(|grant| public.contains(&&*grant.grantee));
        Ok(Reading {
            json: to_json(&document),
            rules: summaries(&document.grants, describe::grant),
            warnings: is_public.then(text::acl_is_public).into_iter().collect(),
        })
    },
};

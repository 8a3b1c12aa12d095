//! The values of the condition keys that depend on the request. `docs/identity/policies.md` lists
//! them.

use std::collections::BTreeMap;

use coffer_storage_engine::object::{TagCondition, VersionId};
use coffer_types::Timestamp;

use super::attribute_keys::AttributeKeys;
use super::facts::{Facts, time};
use super::headers::AuthType;
use crate::directory::Directory;
use crate::model::client::{Client, TlsVersion};
use crate::model::identity::Labels;
use crate::model::principal::Principal;
use crate::model::resource::Resource;
use crate::policy::{self, AttributeKey, Key, Value, issuer_arn};

/// The facts of a request, together with those of the server.
pub(super) struct KeyValues<'a> {
    pub(super) facts: &'a Facts<'a>,
    directory: &'a Directory,
    version: Option<VersionId>,
    attributes: AttributeKeys<'a>,
    principal: &'a Principal,
    /// Present if the resource is a user, role or policy that has any.
    resource_labels: Option<&'a Labels>,
}

impl<'a> KeyValues<'a> {
    /// For an action on a resource.
    pub(super) fn new(
        facts: &'a Facts<'a>,
        directory: &'a Directory,
        action: &'a str,
        resource: Resource<'_>,
        principal: &'a Principal,
    ) -> Self {
        let version = if let Resource::Object(_, _, version) = resource { version } else { None };
        let region = directory.deployment.region.get().map_or("", |region| region);
        let attributes = AttributeKeys::new(facts, action, resource.owner(), region);
        let resource_labels = match resource {
            Resource::Identity(account, identity) => directory.labels_of(account, identity),
            _ => None,
        };
        Self { facts, directory, version, attributes, principal, resource_labels }
    }

    /// When the caller's temporary credentials were issued.
    fn issued(&self) -> Option<Timestamp> {
        if let Principal::Temporary(key) = self.principal { Some(key.issued) } else { None }
    }
}

impl policy::Facts for KeyValues<'_> {
    fn federated_user(&self) -> Option<&str> {
        Some(self.principal.federated_user()?.as_str())
    }

    fn caller_path(&self) -> Option<&str> {
        Some(&self.directory.caller_labels(self.principal)?.path)
    }

    fn value(&self, key: Key, tag: &str) -> Value<'_> {
        let Facts { sent, headers, details, assume_role, .. } = self.facts;
        let text = |text| Value::optional(Some(text));
        match key {
            Key::CurrentTime => time(sent.time),
            Key::SourceIp if sent.client.address == Client::UNKNOWN.address => Value::Absent,
            Key::SourceIp => Value::Address(sent.client.address),
            Key::SecureTransport => Value::Flag(sent.client.tls),
            Key::TlsVersion => self.tls_version(),
            Key::RequestedRegion => {
                Value::optional(self.directory.deployment.region.get().map(|region| &**region))
            }
            Key::UserAgent => text(headers.header("user-agent").unwrap_or_default()),
            Key::Referer => self.header("referer"),
            Key::Header(name) => self.header(name),
            Key::AuthType => self.auth_type(),
            Key::SignatureVersion => headers.signature().map_or(Value::Absent, |signature| {
                text(if signature.is_v4 { "AWS4-HMAC-SHA256" } else { "AWS" })
            }),
            Key::SignatureAge => headers
                .signature()
                .map_or(Value::Absent, |signature| Value::Number(signature.age(sent.time))),
            // On AWS, the console has temporary credentials, and only those have these two keys.
            Key::MultiFactorAuthPresent => {
                let is_temporary = sent.session.is_some() || self.issued().is_some();
                if is_temporary { Value::Flag(false) } else { Value::Absent }
            }
            Key::TokenIssueTime => {
                let session = sent.session.as_ref().and_then(|id| self.directory.sessions.get(id));
                session.map(|session| session.began).or(self.issued()).map_or(Value::Absent, time)
            }
            Key::ExternalId => {
                Value::optional(assume_role.and_then(|it| it.external_id.as_deref()))
            }
            Key::RoleSessionName => Value::optional(assume_role.map(|it| it.session_name.as_str())),
            Key::Claim => self.claim(tag),
            Key::Prefix => Value::optional(details.prefix),
            Key::Delimiter => Value::optional(details.delimiter),
            Key::MaxKeys => details.max_keys.map_or(Value::Absent, Value::Number),
            Key::LocationConstraint => Value::optional(details.location),
            Key::ObjectCreationOperation => {
                details.creates_object.map_or(Value::Absent, Value::Flag)
            }
            Key::VersionId => self
                .version
                .map_or(Value::Absent, |version| Value::Text(version.to_string().into())),
            Key::Attribute(key) => self.attribute(key, tag),
            Key::PrincipalTag => label(self.directory.caller_labels(self.principal), tag),
            Key::ResourceTag => label(self.resource_labels, tag),
            Key::FederatedProvider => self.federated_provider(),
            // No wildcard, so that a new key cannot be left without a value by accident. These
            // follow from the caller, so they do not get here.
            Key::Absent(_)
            | Key::EpochTime
            | Key::PrincipalAccount
            | Key::PrincipalArn
            | Key::PrincipalType
            | Key::PrincipalIsAwsService
            | Key::ViaAwsService
            | Key::UserId
            | Key::Username
            | Key::ResourceAccount => Value::Absent,
        }
    }
}

impl KeyValues<'_> {
    /// A header in the form in which it takes effect, so that no other spelling evades a policy.
    fn header(&self, name: &str) -> Value<'_> {
        let condition = self.facts.details.condition;
        let value = self.facts.headers.header(name).filter(|value| !value.is_empty());
        match (name, value) {
            // A header that the operation ignores must not satisfy a policy that requires a
            // precondition, so these two come from the precondition that is enforced.
            ("if-match", _) => match condition.and_then(|condition| condition.if_match.as_ref()) {
                None => Value::Absent,
                Some(TagCondition::Any) => Value::optional(Some("*")),
                Some(TagCondition::OneOf(tags)) => {
                    let quoted: Vec<_> = tags.iter().map(|tag| format!("\"{tag}\"")).collect();
                    Value::Text(quoted.join(", ").into())
                }
            },
            // AWS accepts only `*`, and policies rely on its presence to prevent overwrites.
            ("if-none-match", _) => {
                let unwanted = condition.and_then(|condition| condition.if_none_match.as_ref());
                Value::optional(matches!(unwanted, Some(TagCondition::Any)).then_some("*"))
            }
            // The gateway accepts this value in any case.
            ("x-amz-storage-class", Some(class)) => Value::Text(class.to_ascii_uppercase().into()),
            _ => Value::optional(value),
        }
    }

    fn auth_type(&self) -> Value<'_> {
        Value::optional(self.facts.headers.signature().map(|signature| match signature.auth_type {
            AuthType::Header => "REST-HEADER",
            AuthType::Query => "REST-QUERY-STRING",
            AuthType::Post => "POST",
        }))
    }

    fn attribute(&self, key: AttributeKey, tag: &str) -> Value<'_> {
        match (key, self.facts.details.labels) {
            (AttributeKey::RequestTag, Some(change)) => tag_value(&change.tags, tag),
            (AttributeKey::TagKeys, Some(change)) => Value::List(
                change.tags.keys().chain(&change.removed_tags).map(String::as_str).collect(),
            ),
            _ => self.attributes.value(key, tag),
        }
    }

    /// Only the session that a web identity obtained itself has a value, not one chained to it.
    fn federated_provider(&self) -> Value<'_> {
        let Principal::Temporary(key) = self.principal else { return Value::Absent };
        let issuer = key.web_issuer.as_ref().filter(|_| key.roles.len() == 1);
        issuer.map_or(Value::Absent, |name| {
            Value::Text(issuer_arn(key.account.number(), name).into())
        })
    }

    fn claim(&self, key: &str) -> Value<'_> {
        let values = self.facts.web_identity.and_then(|identity| identity.values(key));
        values.map_or(Value::Absent, Value::List)
    }

    fn tls_version(&self) -> Value<'_> {
        let client = self.facts.sent.client;
        match client.tls_version {
            Some(TlsVersion::V1_2) => Value::Number(1.2),
            Some(TlsVersion::V1_3) => Value::Number(1.3),
            None => {
                if client.tls {
                    self.directory.deployment.unknown_tls_version.call_once(|| {
                        tracing::warn!(
                            "a policy uses s3:TlsVersion, which has no value behind a proxy that \
                             terminates TLS: set the minimum version in the proxy"
                        );
                    });
                }
                Value::Absent
            }
        }
    }
}

fn label<'a>(labels: Option<&'a Labels>, tag: &str) -> Value<'a> {
    labels.map_or(Value::Absent, |labels| tag_value(&labels.tags, tag))
}

/// An entity cannot have two keys that differ only in case, so at most one matches.
fn tag_value<'a>(tags: &'a BTreeMap<String, String>, name: &str) -> Value<'a> {
    let name = name.to_lowercase();
    let found = tags.iter().find(|(key, _)| key.to_lowercase() == name);
    Value::optional(found.map(|(_, value)| value.as_str()))
}

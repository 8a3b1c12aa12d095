//! The condition keys about tags, object lock, encryption and access control lists.
//!
//! They come from the input of the call, not from its headers, so they have the same value on every
//! path to the store. The parts and the completion of an upload have those of the upload.

use std::cell::OnceCell;

use coffer_storage_engine::attributes::{
    AttributeChange, Attributes, LegalHold, Retention, RetentionMode, Tags, UploadAttributes,
};
use coffer_storage_engine::keys::{EncryptionInfo, EncryptionRequest};
use coffer_types::AccountId;

use super::facts::{Facts, time};
use crate::acl::{Acl, AclRequest, CannedAcl, Permission};
use crate::model::resource::Requested;
use crate::policy::{AccountNumber, AttributeKey, Value};
use crate::record::access_of;

const DAY_MILLIS: u64 = 86_400_000;

/// The values of these keys for one action of one request.
pub(super) struct AttributeKeys<'a> {
    facts: &'a Facts<'a>,
    action: &'a str,
    bucket_owner: Option<AccountId>,
    region: &'a str,
    key_arn: OnceCell<String>,
    /// For each permission, the ways to write its grant header.
    grant_spellings: OnceCell<Box<[Vec<String>; 5]>>,
}

/// The list that a request sets.
enum RequestedAcl {
    Canned(CannedAcl),
    Grants(Acl),
    /// That of an upload, which may have been requested in either form.
    OfUpload(Acl),
}

impl<'a> AttributeKeys<'a> {
    pub(super) fn new(
        facts: &'a Facts<'a>,
        action: &'a str,
        bucket_owner: Option<AccountId>,
        region: &'a str,
    ) -> Self {
        let (key_arn, grant_spellings) = Default::default();
        Self { facts, action, bucket_owner, region, key_arn, grant_spellings }
    }

    pub(super) fn value(&self, key: AttributeKey, tag: &str) -> Value<'_> {
        let retention = || self.retention();
        match key {
            AttributeKey::ExistingObjectTag => tag_value(self.existing_tags(), tag),
            AttributeKey::RequestObjectTag => tag_value(self.object_tags(), tag),
            AttributeKey::RequestObjectTagKeys => tag_keys(self.object_tags()),
            AttributeKey::RequestTag => tag_value(self.bucket_tags(), tag),
            AttributeKey::TagKeys => tag_keys(self.bucket_tags()),
            AttributeKey::LockMode => Value::optional(retention().map(|it| match it.mode {
                RetentionMode::Governance => "GOVERNANCE",
                RetentionMode::Compliance => "COMPLIANCE",
            })),
            AttributeKey::RetainUntilDate => retention().map_or(Value::Absent, |it| time(it.until)),
            AttributeKey::RemainingRetentionDays => retention().map_or(Value::Absent, |it| {
                let left = it.until.as_millis().saturating_sub(self.facts.sent.time.as_millis());
                // Rounded up: a client that asks for 30 days has computed the date a moment ago.
                Value::Number(u32::try_from(left.div_ceil(DAY_MILLIS)).map_or(f64::MAX, f64::from))
            }),
            AttributeKey::LegalHold => {
                Value::optional(self.legal_hold().map(|it| if it.is_on { "ON" } else { "OFF" }))
            }
            AttributeKey::Encryption => Value::optional(match self.encryption() {
                Some(Encryption::Managed) => Some("AES256"),
                Some(Encryption::Named(_)) => Some("aws:kms"),
                Some(Encryption::Customer) | None => None,
            }),
            AttributeKey::EncryptionKeyId => self.key_id(),
            AttributeKey::CustomerAlgorithm => self.customer_algorithm(),
            AttributeKey::CannedAcl => self.canned_acl(),
            AttributeKey::Grant(permission) => self.grants(permission),
            AttributeKey::ObjectOwnership => Value::optional(match self.requested() {
                Requested::Bucket(new) => new.ownership.map(crate::acl::Ownership::name),
                _ => None,
            }),
        }
    }

    fn requested(&self) -> Requested<'a> {
        self.facts.details.requested
    }

    /// The upload that the request adds a part to, or completes.
    fn upload(&self) -> Option<&'a UploadAttributes> {
        let upload =
            self.requested().upload().filter(|_| self.facts.details.creates_object.is_some());
        self.facts.stored?.upload(upload?).get()
    }

    /// The attributes of the object that the request writes.
    fn written(&self) -> Option<&'a Attributes> {
        match self.requested() {
            Requested::Write(options) => options.attributes.as_deref(),
            _ => self.upload().map(|upload| &upload.attributes),
        }
    }

    /// As on AWS, writes, deletes and the actions of object lock do not see existing tags.
    fn existing_tags(&self) -> Option<&'a Tags> {
        let reads = self.action.starts_with("s3:GetObject")
            && !matches!(self.action, "s3:GetObjectRetention" | "s3:GetObjectLegalHold");
        let applies = reads || self.action.ends_with("Tagging") || self.action.ends_with("Acl");
        if !applies || self.facts.details.creates_object.is_some() {
            return None;
        }
        self.facts.stored?.version().get().map(|found| &found.attributes.tags)
    }

    fn object_tags(&self) -> Option<&'a Tags> {
        match self.requested() {
            Requested::Change(AttributeChange::Tags(tags)) => Some(tags),
            _ => self.written().map(|attributes| &attributes.tags),
        }
    }

    fn bucket_tags(&self) -> Option<&'a Tags> {
        if let Requested::Bucket(new) = self.requested() { Some(&new.tags) } else { None }
    }

    fn retention(&self) -> Option<Retention> {
        match self.requested() {
            Requested::Change(AttributeChange::Retention { retention, .. }) => *retention,
            _ => self.written()?.retention,
        }
    }

    fn legal_hold(&self) -> Option<&'a LegalHold> {
        match self.requested() {
            Requested::Change(AttributeChange::LegalHold(hold)) => Some(hold),
            _ => self.written()?.legal_hold.as_ref(),
        }
    }

    fn encryption(&self) -> Option<Encryption<'a>> {
        if let Requested::Write(options) = self.requested() {
            return options.encryption.as_ref().map(|request| match request {
                EncryptionRequest::Managed => Encryption::Managed,
                EncryptionRequest::Named(name) => Encryption::Named(name.as_deref()),
                EncryptionRequest::Customer(_) => Encryption::Customer,
            });
        }
        match self.upload()?.encryption.as_ref()? {
            EncryptionInfo::Customer => Some(Encryption::Customer),
            _ if !self.facts.defaults_were_requested => None,
            EncryptionInfo::Managed => Some(Encryption::Managed),
            EncryptionInfo::Named(name) => Some(Encryption::Named(Some(name))),
        }
    }

    /// Every spelling of the key, so that a policy may use any of them.
    fn key_id(&self) -> Value<'_> {
        let Some(Encryption::Named(Some(name))) = self.encryption() else { return Value::Absent };
        let is_write = matches!(self.requested(), Requested::Write(_));
        let header = self.facts.headers.header("x-amz-server-side-encryption-aws-kms-key-id");
        let arn = self.bucket_owner.map(|owner| {
            let owner = AccountNumber::of(owner.as_bytes());
            self.key_arn.get_or_init(|| owner.key_arn(self.region, name)).as_str()
        });
        Value::List(header.filter(|_| is_write).into_iter().chain(arn).chain([name]).collect())
    }

    fn customer_algorithm(&self) -> Value<'_> {
        const HEADER: &str = "x-amz-server-side-encryption-customer-algorithm";
        let is_used = if self.facts.details.creates_object.is_some() {
            matches!(self.encryption(), Some(Encryption::Customer))
        } else {
            self.facts.headers.header(HEADER).is_some_and(|value| !value.is_empty())
        };
        Value::optional(is_used.then_some("AES256"))
    }

    fn acl(&self) -> Option<RequestedAcl> {
        let bucket_owner = self.bucket_owner?;
        let of_request = |request: &AclRequest| match request {
            AclRequest::Canned(canned) => RequestedAcl::Canned(*canned),
            AclRequest::Grants { owner, .. } => {
                RequestedAcl::Grants(request.expand(owner.unwrap_or(bucket_owner), bucket_owner))
            }
        };
        let acl_of = |attributes| access_of(attributes, bucket_owner).acl;
        match self.requested() {
            Requested::Acl(request) => Some(of_request(request)),
            Requested::Bucket(new) => new.acl.as_ref().map(of_request),
            // A canned list that changes nothing is not in the input, yet policies may require it.
            Requested::Write(options) => {
                let canned = self.facts.headers.header("x-amz-acl").and_then(CannedAcl::parse);
                let stored = options.attributes.as_deref().filter(|it| it.access.is_some());
                canned.map(RequestedAcl::Canned).or(stored.map(acl_of).map(RequestedAcl::Grants))
            }
            _ => {
                let acl = acl_of(&self.upload()?.attributes);
                (acl.is_shared() || self.facts.defaults_were_requested)
                    .then_some(RequestedAcl::OfUpload(acl))
            }
        }
    }

    /// Grants also match the canned lists that mean the same.
    fn canned_acl(&self) -> Value<'_> {
        match (self.acl(), self.bucket_owner) {
            (Some(RequestedAcl::Canned(canned)), _) => Value::optional(Some(canned.name())),
            (Some(RequestedAcl::Grants(acl) | RequestedAcl::OfUpload(acl)), Some(owner)) => {
                Value::List(CannedAcl::equal_to(&acl, owner).map(CannedAcl::name).collect())
            }
            _ => Value::Absent,
        }
    }

    fn grants(&self, permission: Permission) -> Value<'_> {
        let spellings = self.grant_spellings.get_or_init(|| {
            let is_canned = |acl: &Acl| {
                self.bucket_owner.is_some_and(|it| CannedAcl::equal_to(acl, it).next().is_some())
            };
            let acl = match self.acl() {
                Some(RequestedAcl::Grants(acl)) => Some(acl),
                Some(RequestedAcl::OfUpload(acl))
                    if self.facts.defaults_were_requested || !is_canned(&acl) =>
                {
                    Some(acl)
                }
                _ => None,
            };
            Box::new(Permission::ALL.map(|it| acl.iter().flat_map(|acl| spell(acl, it)).collect()))
        });
        // The parts and the completion of an upload ignore the header.
        let acts = matches!(
            self.requested(),
            Requested::Write(_) | Requested::Acl(_) | Requested::Bucket(_)
        );
        let header = self.facts.headers.header(permission.header());
        let header = header.filter(|value| acts && !value.is_empty());
        let spelled = spellings[permission as usize].iter().map(String::as_str);
        Value::List(header.into_iter().chain(spelled).collect())
    }
}

#[derive(Clone, Copy)]
enum Encryption<'a> {
    Managed,
    Named(Option<&'a str>),
    Customer,
}

/// The header that would make the grants of one permission, with and without quotes.
fn spell(acl: &Acl, permission: Permission) -> Vec<String> {
    let grants = acl.grants.iter().filter(|grant| grant.permission == permission);
    let with = |quote: &str| {
        let grantees = grants.clone().map(|grant| grant.grantee);
        let each = grantees.map(|it| format!("{}={quote}{}{quote}", it.kind(), it.name()));
        each.collect::<Vec<_>>().join(", ")
    };
    ["", "\""].map(with).into_iter().filter(|text| !text.is_empty()).collect()
}

/// Condition keys are compared without case, so several tags can match one.
fn tag_value<'a>(tags: Option<&'a Tags>, name: &str) -> Value<'a> {
    let name = name.to_lowercase();
    let named = tags.into_iter().flat_map(|tags| tags.iter());
    let named = named.filter(|tag| tag.key.to_lowercase() == name);
    let values: Vec<_> = named.map(|tag| tag.value.as_str()).collect();
    if let [value] = values[..] { Value::optional(Some(value)) } else { Value::List(values) }
}

fn tag_keys(tags: Option<&Tags>) -> Value<'_> {
    Value::List(tags.into_iter().flat_map(|tags| tags.iter()).map(|tag| &*tag.key).collect())
}

//! Tags, retention, legal holds, owners, access control lists and restores of versions.

use coffer_storage_engine::attributes::{
    AttributeChange, Attributes, ChangeAttributes, FoundAttributes, Retention, RetentionMode,
};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ObjectError, VersionId};
use coffer_storage_engine::tier::{RestoreObject, RestoreOutcome};
use coffer_types::AuditTopic;
use futures::future::BoxFuture;

use super::Store;
use super::bound::{ATTEMPTS_MAX, is_conflict};
use crate::acl::{Acl, AclError, SetObjectAcl};
use crate::action::{Action, ObjectSetting};
use crate::authorize::Authorized;
use crate::model::entry::{Entry, Properties, properties};
use crate::model::resource::{Resource, Subject};
use crate::record::encode_access;

/// The access control list of a version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundAcl {
    /// The version.
    pub version: VersionId,
    /// Its owner and grants.
    pub acl: Acl,
}

/// Why the access control list of an object was not replaced.
#[derive(Debug, thiserror::Error)]
pub enum ObjectAclError {
    /// The list is rejected.
    #[error(transparent)]
    Acl(#[from] AclError),
    /// The object was not found, or not changed.
    #[error(transparent)]
    Object(#[from] ObjectError),
}

impl Store {
    /// The attributes of a version. The caller shows only those that the proof's action covers.
    pub fn object_attributes(
        &self,
        mut get: Authorized<ObjectSetting, GetObject>,
    ) -> Result<FoundAttributes, ObjectError> {
        self.find_attributes(&mut get)
    }

    /// The owner and the grants of a version.
    pub fn object_acl(
        &self,
        mut get: Authorized<ObjectSetting, GetObject>,
    ) -> Result<FoundAcl, ObjectError> {
        assert_eq!(get.action(), ObjectSetting::GetObjectAcl, "the proof is for another setting");
        let found = self.find_attributes(&mut get)?;
        let acl = self.access.effective_access(&get.input().bucket, &found.attributes).acl;
        Ok(FoundAcl { version: found.version, acl })
    }

    /// Changes the tags, the retention or the legal hold of a version. Changes of its lock are
    /// audited.
    pub fn change_attributes(
        &self,
        proof: Authorized<ObjectSetting, ChangeAttributes>,
    ) -> BoxFuture<'_, Result<FoundAttributes, ObjectError>> {
        Box::pin(async move {
            assert!(
                covers(proof.action(), &proof.input().change),
                "the proof is for another setting"
            );
            let engine = &self.object_writer(&proof, |_| Vec::new());
            let author = &self.access.display_name(proof.principal());
            let entry = &self.access.entry(AuditTopic::Buckets, &proof);
            let apply = |mut input: ChangeAttributes| async move {
                if let AttributeChange::LegalHold(hold) = &mut input.change {
                    hold.by.clone_from(author);
                }
                if matches!(input.change, AttributeChange::Tags(_)) {
                    return engine.change_attributes(input).await;
                }
                let found = engine.object_attributes(&input.bucket, &input.key, input.version);
                let entry = lock_entry(entry.clone(), found.ok(), &input.change);
                let engine = engine.audited(crate::record::encode_entry(&entry));
                engine.change_attributes(input).await.inspect(|_| entry.log())
            };
            self.bound(proof, apply).await
        })
    }

    /// Brings a version back from its tier for some days.
    pub fn restore_object(
        &self,
        proof: Authorized<ObjectSetting, RestoreObject>,
    ) -> BoxFuture<'_, Result<RestoreOutcome, ObjectError>> {
        assert_eq!(
            proof.action(),
            ObjectSetting::RestoreObject,
            "the proof is for another setting"
        );
        Box::pin(self.bound(proof, |input| self.engine.restore_object(input)))
    }

    /// Replaces the grants of a version, and returns its id. Its owner stays.
    pub fn put_object_acl(
        &self,
        mut put: Authorized<ObjectSetting, SetObjectAcl>,
    ) -> BoxFuture<'_, Result<VersionId, ObjectAclError>> {
        Box::pin(async move {
            assert_eq!(
                put.action(),
                ObjectSetting::PutObjectAcl,
                "the proof is for another setting"
            );
            for _ in 0..ATTEMPTS_MAX {
                let found = self.find_attributes(&mut put)?;
                match self.replace_acl(&put, found).await {
                    Err(ObjectAclError::Object(error)) if is_conflict(&error) => {}
                    done => return done,
                }
            }
            Err(ObjectError::Conflict.into())
        })
    }

    async fn replace_acl(
        &self,
        put: &Authorized<ObjectSetting, SetObjectAcl>,
        found: FoundAttributes,
    ) -> Result<VersionId, ObjectAclError> {
        let SetObjectAcl { bucket, key, version, acl: request } = put.input().clone();
        self.access.check_hides(put.sent(), &bucket, (&key, &found.attributes), &request)?;
        let (Some(id), Some(bucket_owner), true) =
            (bucket.id(), bucket.owner(), self.access.has_acls(&bucket))
        else {
            self.access.check_no_op(put.sent(), &bucket, &key, &request)?;
            return Ok(found.version);
        };
        let mut access = self.access.effective_access(&bucket, &found.attributes);
        let shown = |acl: &Acl| {
            properties([("version", found.version.to_string()), ("acl", acl.to_string())])
        };
        let mut entry = self.access.entry(AuditTopic::Buckets, put);
        entry.before = shown(&access.acl);
        let rules = self.access.rules_of(id);
        access.acl = self.access.resolve_acl(&request, &rules, access.acl.owner, bucket_owner)?;
        entry.after = shown(&access.acl);
        let is_default = access.acl == Acl::private(bucket_owner);
        let change = AttributeChange::Access((!is_default).then(|| encode_access(&access)));
        let expected = Some(found.position);
        let engine = self.audited(put, &entry);
        // An object has to be closed to others on a full drive, too.
        let engine = if access.acl.is_shared() { engine } else { engine.urgent() };
        engine
            .change_attributes(ChangeAttributes { bucket, key, version, expected, change })
            .await?;
        entry.log();
        Ok(found.version)
    }

    /// The attributes of a version that the proof holds for.
    fn find_attributes<A: Action, T: Subject>(
        &self,
        proof: &mut Authorized<A, T>,
    ) -> Result<FoundAttributes, ObjectError> {
        for _ in 0..ATTEMPTS_MAX {
            let Resource::Object(bucket, key, version) = proof.input().resource() else {
                unreachable!("the inputs of these calls name an object");
            };
            let found = self.engine.object_attributes(bucket, key, version)?;
            if proof.position().is_none_or(|position| position == found.position) {
                return Ok(found);
            }
            self.access.renew(proof)?;
        }
        Err(ObjectError::Conflict)
    }

    /// The entry for a delete that overrides a retention in governance mode; `None` if the version
    /// has none in force.
    pub(super) fn bypass_entry<A: Action, T: Subject>(
        &self,
        delete: &Authorized<A, T>,
        bucket: &BucketRef,
    ) -> Option<Entry> {
        let Resource::Object(_, key, version @ Some(_)) = delete.input().resource() else {
            return None;
        };
        let found = self.engine.object_attributes(bucket, key, version).ok()?;
        found.attributes.retention.filter(|retention| retention.until > delete.sent().time)?;
        Some(Entry {
            action: ObjectSetting::BypassGovernanceRetention.name().to_owned(),
            before: lock_properties(found.version, &found.attributes),
            ..self.access.entry(AuditTopic::Buckets, delete)
        })
    }
}

fn covers(action: ObjectSetting, change: &AttributeChange) -> bool {
    match change {
        AttributeChange::Tags(tags) => {
            action == ObjectSetting::PutObjectTagging
                || (action == ObjectSetting::DeleteObjectTagging && tags.is_empty())
        }
        AttributeChange::Retention { .. } => action == ObjectSetting::PutObjectRetention,
        AttributeChange::LegalHold(_) => action == ObjectSetting::PutObjectLegalHold,
        // Only `put_object_acl` checks lists.
        AttributeChange::Access(_) => false,
    }
}

fn lock_entry(mut entry: Entry, found: Option<FoundAttributes>, change: &AttributeChange) -> Entry {
    let Some(FoundAttributes { version, mut attributes, .. }) = found else { return entry };
    entry.before = lock_properties(version, &attributes);
    match change {
        AttributeChange::Retention { retention, .. } => attributes.retention = *retention,
        AttributeChange::LegalHold(hold) => attributes.legal_hold = Some(hold.clone()),
        AttributeChange::Tags(_) | AttributeChange::Access(_) => {}
    }
    entry.after = lock_properties(version, &attributes);
    if matches!(change, AttributeChange::Retention { bypass_governance: true, .. }) {
        entry.after.extend(properties([("bypass governance", "true".to_owned())]));
    }
    entry
}

fn lock_properties(version: VersionId, attributes: &Attributes) -> Properties {
    let retention = attributes.retention.map(|Retention { mode, until }| {
        let date = i64::try_from(until.as_millis()).ok();
        let date = date.and_then(|millis| jiff::Timestamp::from_millisecond(millis).ok());
        format!("{} until {}", mode_name(mode), date.unwrap_or(jiff::Timestamp::MAX))
    });
    let hold = attributes.legal_hold.as_ref().map(|hold| if hold.is_on { "on" } else { "off" });
    properties([
        ("version", version.to_string()),
        ("retention", retention.unwrap_or_default()),
        ("legal hold", hold.unwrap_or_default().to_owned()),
    ])
}

pub(super) fn mode_name(mode: RetentionMode) -> &'static str {
    match mode {
        RetentionMode::Governance => "governance",
        RetentionMode::Compliance => "compliance",
    }
}

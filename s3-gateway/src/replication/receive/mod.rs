//! The receiving side of [`super::protocol`].

mod content;
mod sections;
mod transfers;
mod validate;

use std::sync::Arc;

use coffer_access::acl::Acl;
use coffer_access::action::{ObjectSetting, ReceiveReplicas, ReplicateDelete, ReplicateObject};
use coffer_access::{AuthType, Authorized, Headers};
use coffer_storage_engine::attributes::{AttributeChange, ChangeAttributes};
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::feed::{Placement, RemoteChange, VersionIdentity};
use coffer_storage_engine::import::NEWER_REPLICA;
use coffer_storage_engine::keys::{DefaultEncryption, EncryptionRequest};
use coffer_storage_engine::object::body::BodyError;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ObjectError, VersionId, VersionInfo, WriteCondition, WriteOptions,
};
use coffer_storage_engine::tier::STILL_IN_TIER;
use coffer_types::{AccountId, ObjectKey, Timestamp};
use futures::future::BoxFuture;
use hyper::header::{CONTENT_LENGTH, HeaderMap, HeaderValue};
use s3s::{Body, S3Request, S3Response};

use self::content::Incoming;
use self::sections::{Recheck, Sections};
use self::transfers::TransferId;
pub(crate) use self::transfers::Transfers;
use super::protocol::{self, Action, Content, GREETING, Hints, MESSAGE, Message, READY};
use crate::asked::{Api, S3Call};
use crate::attributes::NamedVersion;
use crate::encryption::key_id;
use crate::error::{Code, Failure};
use crate::upload::{Source, Upload};
use crate::{auth, wire};

/// Enough for 10,000 encrypted parts.
const MESSAGE_MAX: u64 = 8 << 20;

/// The response to a greeting, if the request has one.
pub(crate) fn greet(
    api: &Api,
    asked: &S3Call,
    bucket: &BucketInfo,
    request: &HeaderMap,
) -> HeaderMap {
    let sender = || {
        let (id, created) = request.get(GREETING)?.to_str().ok()?.split_once('.')?;
        Some((id.parse().ok()?, Timestamp::from_millis(created.parse().ok()?)))
    };
    let mut headers = HeaderMap::new();
    if let Some((id, created)) = sender() {
        let allowed = asked.if_allowed(ReceiveReplicas, BucketRef::from(bucket));
        let reply = match &allowed {
            None => "the target's access key needs coffer:ReceiveReplicas on the bucket",
            Some(receive) if api.store.has_reader(receive, id, created) => {
                "it is the rule's own bucket, or a restored copy that still has the rule"
            }
            Some(_) => READY,
        };
        headers.insert(GREETING, HeaderValue::from_static(reply));
        // After a restore, the bucket may lack anything that its sources have sent.
        let began = bucket.created.max(api.sites.restored_at().unwrap_or_default());
        headers.insert(protocol::BUCKET_ID, began.as_millis().into());
        if allowed.is_some_and(|receive| api.store.follows_classes(&receive)) {
            headers.insert(protocol::CLASSES, HeaderValue::from_static("true"));
        }
        if reply == READY {
            let has_lock = if bucket.lock.is_some() { "true" } else { "false" };
            headers.insert(protocol::OBJECT_LOCK, HeaderValue::from_static(has_lock));
        }
    }
    headers
}

struct Receiver<'a> {
    api: &'a Api,
    asked: S3Call,
    bucket: BucketInfo,
    allowed: Authorized<ReceiveReplicas, BucketRef>,
    key: ObjectKey,
    version: VersionIdentity,
    hints: Hints,
}

pub(crate) fn respond(
    api: &Api,
    bucket: String,
    request: S3Request<Body>,
) -> BoxFuture<'_, Result<S3Response<Body>, Failure>> {
    Box::pin(async move {
        let asked = api.asked(&request)?;
        auth::pass("PutObject", &asked.state, &HeaderMap::new(), None)?;
        if !asked.state.signature().is_some_and(|it| it.is_v4 && it.auth_type == AuthType::Header) {
            return Err(Failure::of(Code::AccessDenied));
        }
        let bucket = api.bucket(&bucket)?;
        let allowed = asked.may(ReceiveReplicas, BucketRef::from(&bucket))?;
        let (revision, copy) = (api.access.revision(), asked.with_headers(&request.headers));
        let (message, mut body) = read_message(&asked, request).await?;
        let Message { key, version, action, hints } = message;
        let find = asked.may(
            ReplicateObject,
            NamedVersion { bucket: &bucket, key: key.clone(), version: None }.get(),
        )?;
        let mut recheck = recheck_after(api, revision, copy, find.input().clone());
        recheck().map_err(ObjectError::Body)?;
        body.recheck = Some(recheck);
        let receiver = Receiver { api, asked, bucket, allowed, key, version, hints };
        let Receiver { allowed, version, .. } = &receiver;
        let is_find = matches!(action, Action::Find);
        receiver.apply(action, api.store.find_replica(allowed, &find, version)?, body).await?;

        let mut headers = HeaderMap::new();
        if let Some(mut info) = api.store.find_replica(allowed, &find, version)? {
            if info.version != version.id {
                let id = api.store.follow_id(allowed, &info, version).await;
                info.version = id.map_err(explained)?;
            }
            if let Some(class) = receiver.hints.class {
                api.store.follow_class(allowed, &info, class).await.map_err(explained)?;
            }
            headers.insert(wire::VERSION_ID, wire::version_header(info.version));
        } else if is_find {
            if let Some(date) = api.store.date_of_id(allowed, &find, version)? {
                headers.insert(protocol::DATE_OF_ID, date.as_millis().into());
            }
            if let Some(bytes) = api.replica_transfers.received(&receiver.transfer_id()) {
                headers.insert(protocol::RECEIVED, bytes.into());
            }
        }
        Ok(S3Response::with_headers(Body::empty(), headers))
    })
}

/// Authenticates and authorizes a request again whenever users, keys or policies have changed since
/// `revision`. The other site of a pair has no policies, and is stopped by the write fence.
fn recheck_after(api: &Api, mut revision: u64, asked: S3Call, object: GetObject) -> Recheck {
    let (access, clock) = (Arc::clone(&api.access), Arc::clone(&api.clock));
    Box::new(move || -> Result<(), BodyError> {
        // Read first, so that it is never newer than what has been checked.
        let checked = access.revision();
        let (sender, now) = ((&asked.principal, &asked.sent), || clock.wall());
        let renewed = access.sender_after_changes(revision, sender, &now)?;
        if let Some(sender) = renewed.filter(|it| !it.is_site()) {
            let from = (&asked.sent, &asked.headers as &dyn Headers);
            access.authorize(&sender, from, ReceiveReplicas, object.bucket.clone())?;
            access.authorize_or_missing(&sender, from, ReplicateObject, object.clone())?;
        }
        revision = checked;
        Ok(())
    })
}

async fn read_message(
    asked: &S3Call,
    request: S3Request<Body>,
) -> Result<(Message, Sections), Failure> {
    let invalid = || {
        Failure::new(
            Code::InvalidRequest,
            "The replication message is damaged, or comes from a newer release.",
        )
    };
    let header =
        |name: &str| request.headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default();
    let length = header(MESSAGE).split_once(':').and_then(|(length, _)| length.parse().ok());
    let length = length.filter(|length| *length <= MESSAGE_MAX).ok_or_else(invalid)?;
    let total = header(CONTENT_LENGTH.as_str()).parse().unwrap_or(u64::MAX);
    let source = Source::Decoded(request.input.into(), None);
    let mut body = Sections::new(Box::pin(Upload::new(
        &asked.state,
        &HeaderMap::new(),
        source,
        total,
        false,
    )?));
    let mut json = Vec::new();
    body.read(length, |piece| json.extend_from_slice(piece)).await?;
    let message =
        serde_json::from_slice(&json).ok().filter(|_| protocol::describe(&json) == header(MESSAGE));
    Ok((message.filter(validate::is_valid).ok_or_else(invalid)?, body))
}

impl Receiver<'_> {
    /// `found` is the version, if it is here already.
    async fn apply(
        &self,
        action: Action,
        found: Option<VersionInfo>,
        mut body: Sections,
    ) -> Result<(), Failure> {
        let (placement, incoming) = match (action, &found) {
            (Action::Add(placement, content), _) => {
                (placement, content.map(|content| Incoming { content, sealed: None }))
            }
            (Action::AddSealed(placement, content, sealed), _) => {
                (placement, Some(Incoming { content, sealed: Some(sealed) }))
            }
            (Action::Change(RemoteChange::Removed), _) => {
                let delete = self.may_delete(found.map(|info| info.version))?;
                let removal =
                    self.api.store.remove_replica(&self.allowed, delete, self.version.clone());
                return removal.await.map_err(explained);
            }
            (Action::Change(RemoteChange::Attribute(change, time)), Some(info)) => {
                return self.change(info, change, time).await;
            }
            (Action::SetAcl { acl, bucket_owner }, Some(info)) => {
                return self.set_acl(info, &acl, bucket_owner).await;
            }
            _ => return Ok(()),
        };
        if found.is_none() {
            return self.add(placement, incoming, body).await;
        }
        let length = incoming.map_or(0, |it| it.length().saturating_sub(self.hints.offset));
        Ok(body.read(length, |_| {}).await?)
    }

    fn transfer_id(&self) -> TransferId {
        TransferId::new(self.bucket.id, &self.key, &self.version)
    }

    fn may_delete(
        &self,
        version: Option<VersionId>,
    ) -> Result<Authorized<ReplicateDelete, DeleteObject>, Failure> {
        let (bucket, key) = ((&self.bucket).into(), self.key.clone());
        self.asked.may(
            ReplicateDelete,
            DeleteObject {
                bucket,
                key,
                version,
                condition: WriteCondition::default(),
                bypass_governance: false,
            },
        )
    }

    async fn add(
        &self,
        placement: Placement,
        incoming: Option<Incoming>,
        body: Sections,
    ) -> Result<(), Failure> {
        let Self { api, asked, hints, .. } = self;
        // At a standby, no other key may stand in for one that is still on its way.
        if let Some(name) = incoming.as_ref().and_then(|it| it.content.source_key.as_ref())
            && asked.principal.is_site()
            && !api.store.has_key_for_replicas(&self.allowed, name)
        {
            let message = format!("The encryption key {name} has not arrived yet.");
            return Err(Failure::new(Code::ServiceUnavailable, message));
        }
        let put = self.put(incoming.as_ref().map_or(&Content::default(), |it| &it.content));
        let put = asked.may(ReplicateObject, put)?;
        let import = api.store.add_replica(&self.allowed, put, self.version.clone(), placement)?;
        let import = import.replacing(hints.replaces.clone());
        let Some(incoming) = incoming else {
            self.may_delete(None)?;
            return import.marker().await.map(drop).map_err(explained);
        };
        let blocks = self.bucket.encryption.as_ref().and_then(|it| it.blocks_customer_keys);
        if incoming.sealed.is_some() && blocks == Some(true) {
            let message = "The destination bucket blocks encryption with customer keys (SSE-C).";
            return Err(Failure::new(Code::AccessDenied, message));
        }
        if hints.offset == 0 && !transfers::needs_transfer(&incoming) {
            return incoming.store(import, body).await.map_err(explained);
        }
        let (id, recall) = (self.transfer_id(), asked.state.budget.recall());
        let transfer = api.replica_transfers.open(
            id,
            hints.offset,
            (incoming, import),
            &api.runtime,
            recall,
        )?;
        transfer.feed(hints.offset, body).await.map_err(explained)
    }

    /// A version with a named key stays under the key of that name, or else gets this bucket's
    /// default. A rule can name another key.
    fn encryption(&self, content: &Content) -> Option<EncryptionRequest> {
        let requested = content.encryption.as_ref()?;
        let chosen = match (requested, &content.source_key, &self.bucket.encryption) {
            (DefaultEncryption::Named(None), Some(name), _)
                if self.api.store.has_key_for_replicas(&self.allowed, name) =>
            {
                return Some(EncryptionRequest::Named(Some(name.clone())));
            }
            (DefaultEncryption::Named(None), _, Some(of_bucket)) => &of_bucket.default,
            _ => requested,
        };
        Some(match chosen {
            DefaultEncryption::Managed => EncryptionRequest::Managed,
            DefaultEncryption::Named(key) => {
                EncryptionRequest::Named(key.as_deref().and_then(key_id::name_of))
            }
        })
    }

    fn put(&self, content: &Content) -> PutObject {
        let encryption = self.encryption(content);
        let attributes =
            Some(&content.attributes).filter(|it| !it.is_empty()).cloned().map(Box::new);
        PutObject {
            bucket: (&self.bucket).into(),
            key: self.key.clone(),
            length: Some(content.size),
            headers: content.headers.clone(),
            user_metadata: content.user_metadata.clone(),
            class: content.class,
            condition: WriteCondition::default(),
            options: WriteOptions { attributes, encryption },
        }
    }

    async fn set_acl(
        &self,
        info: &VersionInfo,
        acl: &Acl,
        source_bucket_owner: AccountId,
    ) -> Result<(), Failure> {
        let access = self.api.access.replica_acl(&self.bucket, acl, source_bucket_owner)?;
        if info.attributes.as_ref().and_then(|it| it.access.as_ref()) == access.as_ref() {
            return Ok(());
        }
        self.change(info, AttributeChange::Access(access), Timestamp::default()).await
    }

    async fn change(
        &self,
        info: &VersionInfo,
        change: AttributeChange,
        time: Timestamp,
    ) -> Result<(), Failure> {
        let own = info.attributes.clone().unwrap_or_default();
        let action = match &change {
            // A resync sends this for every version.
            AttributeChange::Tags(tags) if *tags == own.tags && time == Timestamp::default() => {
                return Ok(());
            }
            AttributeChange::Tags(_) => ObjectSetting::PutObjectTagging,
            AttributeChange::Retention { .. } => ObjectSetting::PutObjectRetention,
            AttributeChange::LegalHold(_) => ObjectSetting::PutObjectLegalHold,
            AttributeChange::Access(_) => ObjectSetting::PutObjectAcl,
        };
        let change = ChangeAttributes {
            bucket: (&self.bucket).into(),
            key: self.key.clone(),
            version: Some(info.version),
            expected: None,
            change,
        };
        Ok(self
            .api
            .store
            .change_replica(
                &self.allowed,
                self.asked.may(action, change)?,
                self.version.clone(),
                time,
                self.hints.keeps_later,
            )
            .await?)
    }
}

fn explained(error: ObjectError) -> Failure {
    let message = match error {
        ObjectError::PreconditionFailed("version id") => {
            "The destination has its own object under this key, which is newer or protected by versioning."
        }
        ObjectError::PreconditionFailed(NEWER_REPLICA) => protocol::HAS_NEWER,
        ObjectError::PreconditionFailed(STILL_IN_TIER) => {
            "The version is still coming back from a tier of the destination."
        }
        other => return other.into(),
    };
    Failure::new(Code::OperationAborted, message)
}

//! Random requests of all forms, on few keys so that they replace and share each other's versions.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::ErrorKind;
use coffer_storage_engine::attributes::{
    AttributeChange, ChangeAttributes, LegalHold, Retention, RetentionMode, Tag, Tags,
};
use coffer_storage_engine::bucket::{BucketError, BucketRef, CreateBucket, Versioning};
use coffer_storage_engine::changes::{Change, CommitError};
use coffer_storage_engine::keys::EncryptionRequest;
use coffer_storage_engine::lifecycle::{Expiry, LifecycleRules, Rule};
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::multipart::{
    BeginUpload, CompleteUpload, CopyPart, ListedPart, PutPart, UploadRef,
};
use coffer_storage_engine::object::body::Body;
use coffer_storage_engine::object::copy::{CopySource, CopyTarget, NewMetadata};
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::list::ListVersions;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ObjectError, ReadCondition, ReadOptions, VersionInfo, WriteCondition, WriteOptions,
};
use coffer_types::{ObjectKey, PartNumber};

use super::{REASON, items};
use crate::scenario::process::{Process, bucket_name, describe, object_key};
use crate::scenario::{Checked, done, wrong};
use crate::workload::{OWNER, body};

const PLAIN: &str = "plain";
const VERSIONED: &str = "versioned";
/// Its versioning is enabled and suspended in turn.
const MIXED: &str = "mixed";
const LOCKED: &str = "locked";
const OLD: [&str; 4] = [PLAIN, VERSIONED, MIXED, LOCKED];
const NEW: [&str; 2] = ["new", "new-locked"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Primary,
    Rehearsal,
    /// The fence may return at any moment.
    Ending,
}

/// Why a request has failed.
struct Rejection(ErrorKind, String);

impl From<ObjectError> for Rejection {
    fn from(error: ObjectError) -> Self {
        Self(error.kind(), describe(&error))
    }
}

impl From<BucketError> for Rejection {
    fn from(error: BucketError) -> Self {
        Self(error.kind(), describe(&error))
    }
}

type Sent = Result<(), Rejection>;

pub(super) struct Client<'a> {
    store: &'a Process,
    phase: Phase,
}

fn bucket(name: &str) -> BucketRef {
    bucket_name(name).into()
}

fn rules() -> LifecycleRules {
    let rule = Rule { is_enabled: true, expiry: Some(Expiry::Days(1_000)), ..Rule::default() };
    LifecycleRules::new(vec![rule]).expect("a valid rule")
}

pub(super) async fn versions(
    store: &Process,
    bucket: &BucketRef,
) -> Result<Vec<VersionInfo>, ObjectError> {
    let (bucket, prefix, delimiter) = (bucket.clone(), String::new(), String::new());
    let list = ListVersions { bucket, prefix, delimiter, after: None, limit: 1_000 };
    Ok(items(store.engine.list_versions(list).await?.entries))
}

fn expect_fenced(what: &str, result: Result<(), BucketError>) -> Checked {
    match result {
        Err(BucketError::Metadata(MetadataError::Fenced(_))) => Ok(()),
        other => wrong(format!("a rehearsal answers {what} with {other:?}")),
    }
}

impl<'a> Client<'a> {
    pub(super) fn new(store: &'a Process, phase: Phase) -> Self {
        store.engine.start_lifecycle(Arc::new(|_, _| Vec::new()));
        Self { store, phase }
    }

    async fn create_bucket(&self, name: &str) -> Result<(), BucketError> {
        let (name, object_lock) = (bucket_name(name), name.ends_with(LOCKED));
        let create = CreateBucket { name, owner: OWNER, location: None, object_lock };
        self.store.engine.create_bucket(create).await.map(drop)
    }

    pub(super) async fn create_buckets(self) -> Checked {
        for name in OLD {
            done(self.create_bucket(name).await)?;
        }
        let (engine, versioned) = (&self.store.engine, bucket(VERSIONED));
        done(engine.set_versioning(&versioned, Versioning::Enabled).await)?;
        done(engine.set_lifecycle(&versioned, Some(rules())).await)
    }

    pub(super) async fn expect_primary_rejected(&self) -> Checked {
        let primary = self.store.engine.for_primary();
        let set = primary.set_versioning(&bucket(VERSIONED), Versioning::Enabled).await;
        expect_fenced("the primary", set)
    }

    /// What cannot be undone is rejected, and settings can be repeated.
    pub(super) async fn check_fence(self) -> Checked {
        let (engine, plain, versioned) = (&self.store.engine, bucket(PLAIN), bucket(VERSIONED));
        self.expect_primary_rejected().await?;
        let now = done(engine.moment(&plain))?;
        expect_fenced("a drop", engine.drop_prefix(&plain, "", now).await)?;
        expect_fenced("a removal", engine.delete_bucket(&plain).await)?;
        expect_fenced("versioning", engine.set_versioning(&plain, Versioning::Enabled).await)?;
        expect_fenced("a quota", engine.set_quota(&plain, Some(1)).await)?;
        expect_fenced("rules", engine.set_lifecycle(&versioned, None).await)?;
        done(engine.set_versioning(&versioned, Versioning::Enabled).await)?;
        done(engine.set_lifecycle(&versioned, Some(rules())).await)
    }

    /// Sends requests. Many fail for good reasons, but none because of a rehearsal's fence.
    pub(super) async fn act(self, count: u64) -> Checked {
        let site = &self.store.site;
        for _ in 0..count {
            site.operations.set(site.operations.get() + 1);
            let is_new = self.phase != Phase::Primary && site.chance(1, 3);
            let name = if is_new { site.pick(&NEW) } else { site.pick(&OLD) };
            if let Err(Rejection(kind, text)) = self.send(name, is_new).await
                && (matches!(kind, ErrorKind::Corrupt | ErrorKind::Internal)
                    || (text.contains(REASON) && self.phase != Phase::Ending))
            {
                return wrong(format!("a request to {name} fails: {text}"));
            }
        }
        Ok(())
    }

    async fn send(&self, name: &str, is_new: bool) -> Sent {
        let (Process { engine, site, .. }, bucket) = (self.store, &bucket(name));
        if is_new && engine.bucket(bucket.name()).is_err() {
            return Ok(self.create_bucket(name).await?);
        }
        let version = site.sample(versions(self.store, bucket).await?, 1).pop();
        match (site.between(0, 15), version) {
            (0, _) if is_new || self.phase == Phase::Primary => {
                self.change_bucket(bucket, is_new).await
            }
            (1, _) => self.commit(bucket).await,
            (2..=3, source) => self.upload(bucket, source).await,
            (4, _) => self.delete(bucket, self.key(), None).await,
            (5..=6, Some(it)) => self.delete(bucket, it.key.clone(), Some(&it)).await,
            (7..=8, Some(source)) => self.copy(bucket, &source).await,
            (9..=11, Some(version)) => self.change_attributes(bucket, version).await,
            _ => self.put(bucket).await,
        }
    }

    fn key(&self) -> ObjectKey {
        object_key(self.store.site.pick(&["a/1", "a/2", "b/1", "b/2", "c"]))
    }

    fn body(&self) -> impl Body + use<> {
        let site = &self.store.site;
        let blob = if site.chance(1, 5) { site.large_blob() } else { site.small_blob() };
        body::plain(blob.bytes(), Arc::clone(&self.store.runtime))
    }

    fn options(&self) -> WriteOptions {
        let encryption = self.store.site.chance(1, 5).then_some(EncryptionRequest::Managed);
        WriteOptions { attributes: None, encryption }
    }

    async fn change_bucket(&self, bucket: &BucketRef, is_new: bool) -> Sent {
        let Process { engine, site, .. } = self.store;
        if (is_new || bucket.name().as_str() == MIXED) && site.chance(2, 3) {
            let versioning = site.pick(&[Versioning::Enabled, Versioning::Suspended]);
            return Ok(engine.set_versioning(bucket, versioning).await?);
        }
        engine.drop_prefix(bucket, site.pick(&["", "a/", "b/"]), engine.moment(bucket)?).await?;
        if is_new {
            engine.delete_bucket(bucket).await?;
        }
        Ok(())
    }

    async fn put(&self, bucket: &BucketRef) -> Sent {
        let put = PutObject {
            bucket: bucket.clone(),
            key: self.key(),
            length: None,
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: self.options(),
        };
        self.store.engine.put_object(put, pin!(self.body())).await?;
        Ok(())
    }

    async fn delete(
        &self,
        bucket: &BucketRef,
        key: ObjectKey,
        version: Option<&VersionInfo>,
    ) -> Sent {
        let (bucket, condition) = (bucket.clone(), WriteCondition::default());
        let (version, bypass_governance) = (version.map(|it| it.version), true);
        let delete = DeleteObject { bucket, key, version, condition, bypass_governance };
        self.store.engine.delete_object(delete).await?;
        Ok(())
    }

    async fn copy(&self, bucket: &BucketRef, source: &VersionInfo) -> Sent {
        let target = CopyTarget {
            bucket: bucket.clone(),
            key: self.key(),
            metadata: Some(NewMetadata::default()),
            own_headers: Vec::new(),
            class: 0,
            checksum: None,
            condition: WriteCondition::default(),
            options: WriteOptions::default(),
            copies_tags: true,
        };
        self.store.engine.copy_object(copy_source(bucket, source), target).await?;
        Ok(())
    }

    /// A batch, which is rejected as a whole if the source of its move is missing.
    async fn commit(&self, bucket: &BucketRef) -> Sent {
        let (engine, condition) = (&self.store.engine, WriteCondition::default);
        let body = engine.stage(bucket, None, pin!(self.body())).await?;
        let (metadata, from) = (NewMetadata::default(), self.key());
        let changes = vec![
            Change::Put { key: self.key(), body, metadata, condition: condition() },
            Change::Move { key: object_key("moved"), from: from.clone() },
            Change::Delete { key: from, condition: condition() },
        ];
        match engine.commit_changes(bucket, changes).await {
            Err(CommitError::Refused { why, .. } | CommitError::Failed(why)) => Err(why.into()),
            Ok(()) | Err(CommitError::TooLarge) => Ok(()),
        }
    }

    /// An upload that is completed, aborted or left open.
    async fn upload(&self, bucket: &BucketRef, source: Option<VersionInfo>) -> Sent {
        let (Process { engine, site, .. }, key) = (self.store, self.key());
        let begin = BeginUpload {
            bucket: bucket.clone(),
            key: key.clone(),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            checksum: None,
            options: self.options(),
        };
        let upload = engine.begin_upload(begin).await?;
        let upload = UploadRef { bucket: bucket.clone(), key, upload, customer_key: None };
        let mut parts = Vec::new();
        for number in [1, 2].into_iter().filter_map(PartNumber::new) {
            let upload = upload.clone();
            // Copies of large versions would double their size again and again.
            let is_small = |it: &&VersionInfo| it.size <= site.limits.segment_len;
            let done = match source.as_ref().filter(is_small).filter(|_| site.chance(1, 3)) {
                Some(source) => {
                    let copy = CopyPart { upload, number, range: None };
                    engine.copy_part(copy_source(bucket, source), copy).await?
                }
                None => {
                    let put = PutPart { upload, number, length: None };
                    engine.put_part(put, pin!(self.body())).await?
                }
            };
            parts.push(ListedPart { number, etag: done.etag, checksums: Vec::new() });
        }
        match site.between(0, 5) {
            0 => return Ok(()),
            1 => return Ok(engine.abort_upload(upload).await?),
            2 => parts.truncate(1),
            _ => {}
        }
        let complete = CompleteUpload {
            upload,
            parts,
            size: None,
            checksum: None,
            checksum_kind: None,
            small_parts: true,
            condition: WriteCondition::default(),
        };
        engine.complete_upload(complete).await?;
        Ok(())
    }

    async fn change_attributes(&self, bucket: &BucketRef, version: VersionInfo) -> Sent {
        let site = &self.store.site;
        let has_lock = bucket.name().as_str().ends_with(LOCKED);
        let change = match site.between(0, if has_lock { 5 } else { 2 }) {
            0 => AttributeChange::Access(site.chance(2, 3).then(|| site.blob(4).bytes())),
            1 => AttributeChange::Tags(Tags::default()),
            2 => {
                let tag = Tag { key: "k".to_owned(), value: site.between(0, 99).to_string() };
                AttributeChange::Tags(Tags::of_object(vec![tag]).expect("a valid tag"))
            }
            3 => AttributeChange::LegalHold(LegalHold::requested(site.chance(1, 2))),
            _ => {
                let mode = site.pick(&[RetentionMode::Governance, RetentionMode::Compliance]);
                let until = site.ports().clock.wall().plus(Duration::from_hours(100));
                let retention = Some(Retention { mode, until });
                AttributeChange::Retention { retention, bypass_governance: true }
            }
        };
        let (bucket, key, version) = (bucket.clone(), version.key, Some(version.version));
        let request = ChangeAttributes { bucket, key, version, expected: None, change };
        self.store.engine.change_attributes(request).await?;
        Ok(())
    }
}

fn copy_source(bucket: &BucketRef, version: &VersionInfo) -> CopySource {
    CopySource {
        bucket: bucket.clone(),
        key: version.key.clone(),
        version: Some(version.version),
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    }
}

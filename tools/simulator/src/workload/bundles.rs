//! Clients that change several objects in one commit. To the model, a *bundle* is a document. In the
//! store it is up to three objects, in a bucket of their own:
//!
//! | key | bytes |
//! |---|---|
//! | `NAME/file` | follow from the revision: none, few or many; some come from an upload |
//! | `NAME/previous` | those of the file before, copied by reference |
//! | `NAME/record` | the revision, the one before, and the bytes of the document |
//!
//! The condition on the record comes last, so a refusal has to undo all other changes.

use std::pin::pin;
use std::sync::Arc;

use coffer_storage_engine::bucket::{BucketError, BucketRef, BucketStats, CreateBucket};
use coffer_storage_engine::changes::{Change, CommitError, Staged};
use coffer_storage_engine::multipart::{BeginUpload, ListUploads, UploadRef};
use coffer_storage_engine::object::copy::NewMetadata;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::{ListEntry, ListObjects};
use coffer_storage_engine::object::{
    ObjectError, ReadCondition, ReadOptions, TagCondition, WriteCondition, WriteOptions,
};
use coffer_types::{AccountId, BucketName, ObjectKey, PartNumber};
use futures::TryStreamExt;

use super::body::{Ending, SimBody};
use super::client::{Client, metadata_failure, object_key};
use super::session::Answer;
use crate::model::{DocumentAction, DocumentReply, OpId};
use crate::rng::Rng;
use crate::scene::Activity;

/// Their kind and names.
pub(super) const BUNDLES: [(&str, &str); 2] = [("bundle", "a"), ("bundle", "b")];
const OWNER: AccountId = AccountId::from_bytes([0x22; 32]);
/// Clients also expect revisions that never existed. Those are below this one.
const FIRST: u64 = 100;

fn bucket() -> BucketName {
    BucketName::parse("bundles").expect("a valid name")
}

fn key(name: &str, part: &str) -> ObjectKey {
    object_key(&format!("{name}/{part}"))
}

/// The bytes of the file of a revision.
fn file(revision: u64) -> Vec<u8> {
    let mut rng = Rng::new(revision, "bundle");
    let mut bytes = vec![0; *rng.pick(&[0, 9, 300, 4_000, 4_096, 9_000, 40_000])];
    rng.fill(&mut bytes);
    bytes
}

/// The bytes of an object, if it is listed.
type Listed = Option<Vec<u8>>;

impl Client {
    pub(super) async fn ask_bundle(
        &self,
        name: &str,
        id: OpId,
        action: &DocumentAction,
    ) -> Answer<DocumentReply> {
        let asked = match action {
            DocumentAction::Get => self.read_bundle(name).await.map_err(CommitError::from),
            DocumentAction::Put { expected, bytes } => {
                let write = self.write_bundle(name, FIRST + id, *expected, bytes.as_deref());
                self.during(Activity::Commit, write).await
            }
        };
        match asked {
            Ok(reply) => Answer::Reply(reply),
            Err(CommitError::Refused { .. }) => Answer::Reply(DocumentReply::Unmet),
            Err(CommitError::Failed(ObjectError::Conflict)) => Answer::Refused,
            Err(CommitError::Failed(ObjectError::Metadata(error))) => metadata_failure(&error),
            Err(error) => Answer::Wrong(format!("TORN: {error}")),
        }
    }

    async fn write_bundle(
        &self,
        name: &str,
        revision: u64,
        expected: Option<u64>,
        bytes: Option<&[u8]>,
    ) -> Result<DocumentReply, CommitError> {
        let bucket = self.bundles().await?;
        let remove = |part| Change::Delete { key: key(name, part), condition: <_>::default() };
        let previous = expected.filter(|_| bytes.is_some()).unwrap_or(0);
        let mut changes = vec![if previous == 0 {
            remove("previous")
        } else {
            let (key, from, condition) = (key(name, "previous"), key(name, "file"), <_>::default());
            Change::Copy { key, from, etag: None, metadata: None, condition }
        }];
        let condition = self.having(name, expected).await?;
        let key = key(name, "record");
        let Some(bytes) = bytes else {
            changes.extend([remove("file"), Change::Delete { key, condition }]);
            self.engine.commit_changes(&bucket, changes).await?;
            return Ok(DocumentReply::Written(0));
        };
        changes.push(self.new_file(&bucket, name, revision).await?);
        let record = [&revision.to_be_bytes()[..], &previous.to_be_bytes(), bytes].concat();
        let body = self.stage(&bucket, record).await?;
        changes.push(Change::Put { key, body, metadata: NewMetadata::default(), condition });
        self.engine.commit_changes(&bucket, changes).await?;
        Ok(DocumentReply::Written(revision))
    }

    /// The condition that the record has this revision.
    async fn having(
        &self,
        name: &str,
        revision: Option<u64>,
    ) -> Result<WriteCondition, ObjectError> {
        let none = WriteCondition::default();
        let revision = match revision {
            None => return Ok(none),
            Some(0) => {
                return Ok(WriteCondition { if_none_match: Some(TagCondition::Any), ..none });
            }
            Some(revision) => revision.to_be_bytes(),
        };
        let tags = match self.fetch(key(name, "record"), None).await {
            Ok((tag, record)) if record.starts_with(&revision) => vec![tag],
            Ok(_) | Err(ObjectError::NoSuchKey { .. }) => Vec::new(),
            Err(error) => return Err(error),
        };
        Ok(WriteCondition { if_match: Some(TagCondition::OneOf(tags)), ..none })
    }

    async fn new_file(
        &self,
        bucket: &BucketRef,
        name: &str,
        revision: u64,
    ) -> Result<Change, CommitError> {
        let (body, upload) = (self.stage(bucket, file(revision)).await?, key(name, "upload"));
        let (key, size) = (key(name, "file"), body.size());
        if !revision.is_multiple_of(4) {
            let (metadata, condition) = Default::default();
            return Ok(Change::Put { key, body, metadata, condition });
        }
        let (headers, user_metadata, class, checksum) = Default::default();
        let (named, begun) = (bucket.clone(), upload.clone());
        let begin = BeginUpload {
            bucket: named,
            key: begun,
            headers,
            user_metadata,
            class,
            checksum,
            options: WriteOptions::default(),
        };
        let upload = (upload, self.engine.begin_upload(begin).await?);
        let number = PartNumber::new(1).expect("valid");
        let part = Change::Part { upload: upload.clone(), number, body };
        self.engine.commit_changes(bucket, vec![part]).await?;
        Ok(Change::Complete { key, upload, size })
    }

    /// Stages bytes, and reads them back.
    async fn stage(&self, bucket: &BucketRef, bytes: Vec<u8>) -> Result<Staged, ObjectError> {
        let mut rng = Rng::new(self.session.lock().rng.any(), "body");
        let length = rng.chance(1, 2).then_some(bytes.len() as u64);
        let runtime = Arc::clone(&self.ports.runtime);
        let body = pin!(SimBody::new(bytes.clone(), Ending::Named, runtime, rng));
        let staged = self.engine.stage(bucket, length, body).await?;
        let read = async { staged.read(0, u64::MAX).await?.try_collect::<Vec<_>>().await };
        // Drives may go at any time, but wrong bytes must never come.
        match read.await {
            Ok(pieces) if pieces.concat() != bytes => Err(ObjectError::Corrupt),
            _ => Ok(staged),
        }
    }

    /// Their bucket. It is created when it is first needed.
    async fn bundles(&self) -> Result<BucketRef, ObjectError> {
        if self.engine.bucket(&bucket()).is_err() {
            let create =
                CreateBucket { name: bucket(), owner: OWNER, location: None, object_lock: false };
            if let Err(BucketError::Metadata(error)) = self.engine.create_bucket(create).await {
                return Err(error.into());
            }
        }
        Ok(bucket().into())
    }

    /// Lists the objects of a bundle at one moment, then reads what was listed.
    async fn read_bundle(&self, name: &str) -> Result<DocumentReply, ObjectError> {
        let (prefix, delimiter) = (format!("{name}/"), String::new());
        let list =
            ListObjects { bucket: bucket().into(), prefix, delimiter, after: None, limit: 9 };
        let entries = match self.engine.list_objects(list).await {
            Err(ObjectError::NoSuchBucket(_)) => Vec::new(),
            page => page?.entries,
        };
        let mut found: [Listed; 3] = Default::default();
        for (part, bytes) in ["file", "previous", "record"].into_iter().zip(&mut found) {
            let tag = entries.iter().find_map(|entry| match entry {
                ListEntry::Item(it) if it.key == key(name, part) => Some(it.etag.clone()),
                _ => None,
            });
            let Some(tag) = tag else { continue };
            *bytes = match self.fetch(key(name, part), Some(TagCondition::OneOf(vec![tag]))).await {
                Err(ObjectError::PreconditionFailed(_) | ObjectError::NoSuchKey { .. }) => {
                    return Err(ObjectError::Conflict);
                }
                read => Some(read?.1),
            };
        }
        Ok(judge(found))
    }

    async fn fetch(
        &self,
        key: ObjectKey,
        if_match: Option<TagCondition>,
    ) -> Result<(coffer_storage_engine::object::ETag, Vec<u8>), ObjectError> {
        let condition = ReadCondition { if_match, ..ReadCondition::default() };
        let (version, range, part) = Default::default();
        let get = GetObject {
            bucket: bucket().into(),
            key,
            version,
            range,
            part,
            condition,
            options: ReadOptions::default(),
        };
        let read = self.engine.get_object(get).await?;
        Ok((read.info.etag, read.body.try_collect::<Vec<_>>().await?.concat()))
    }

    /// The counters of their bucket, if it exists.
    pub(super) fn bundle_stats(&self) -> Option<BucketStats> {
        self.engine.bucket_stats(&bucket()).ok()
    }

    /// Ends the uploads that refused or interrupted commits have left open.
    pub(super) async fn abort_bundle_uploads(&self) {
        let (prefix, delimiter, after) = Default::default();
        let list = ListUploads { bucket: bucket().into(), prefix, delimiter, after, limit: 1_000 };
        let open = self.engine.list_uploads(list).await.map(|page| page.entries);
        for entry in open.unwrap_or_default() {
            if let ListEntry::Item(open) = entry {
                let upload = UploadRef {
                    bucket: bucket().into(),
                    key: open.key,
                    upload: open.upload,
                    customer_key: None,
                };
                // If it fails, its space is missed.
                let _ = self.engine.abort_upload(upload).await;
            }
        }
    }
}

/// The document that these objects are, if they belong together.
fn judge([file_bytes, previous_bytes, record]: [Listed; 3]) -> DocumentReply {
    let record = record.as_deref().and_then(|record| {
        let (revision, rest) = record.split_first_chunk()?;
        let (previous, bytes) = rest.split_first_chunk()?;
        Some((u64::from_be_bytes(*revision), u64::from_be_bytes(*previous), bytes))
    });
    let (revision, previous, _) = record.unwrap_or_default();
    let wanted = [revision, previous].map(|revision| (revision > 0).then(|| file(revision)));
    if wanted != [file_bytes, previous_bytes] {
        return DocumentReply::Torn;
    }
    DocumentReply::Found(record.map(|(revision, _, bytes)| (revision, bytes.to_vec())))
}

//! Values as objects: their bytes, and the calls of the engine that write and find them.
//!
//! A key is written as `bucket/key`. An object has its value in its metadata, and its bytes follow
//! from the value, so every read can be verified by itself.

use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketRef, CreateBucket};
use coffer_storage_engine::multipart::{
    BeginUpload, CompleteUpload, ListedPart, PutPart, UploadRef,
};
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ETag, ObjectError, ReadCondition, ReadOptions, StoredHeader, VersionId, VersionInfo,
    WriteCondition, WriteOptions,
};
use coffer_storage_engine::ports::Runtime;
use coffer_types::{BucketName, ObjectKey, PartNumber};
use futures::FutureExt;
use futures::stream::{self, BoxStream, StreamExt};

use super::history::Value;
use crate::limits::SMALL_MAX;
use crate::rng::Rng;
use crate::workload::OWNER;
use crate::world::Process;

pub(super) const PLAIN: &str = "plain";
pub(super) const VERSIONED: &str = "versioned";

/// Multiples of this have objects so long that their shards are sent before the body has ended.
pub(super) const LONG_EVERY: Value = 16;

pub(super) fn bytes_of(value: Value) -> Bytes {
    let mut rng = Rng::new(value, "object");
    let len = if value.is_multiple_of(LONG_EVERY) {
        (150 << 10) + rng.index(150 << 10)
    } else {
        let longest = *rng.pick(&[100, SMALL_MAX, 8 * SMALL_MAX]);
        16 + rng.index(longest)
    };
    let mut bytes = vec![0; len];
    rng.fill(&mut bytes);
    // A third of the objects can be compressed.
    if value % 3 == 1 {
        bytes.iter_mut().skip(8).for_each(|byte| *byte &= 0x0f);
    }
    bytes.into()
}

pub(super) fn value_of(info: &VersionInfo) -> Value {
    let value = info.user_metadata.first().and_then(|header| header.value.parse().ok());
    value.expect("every object was written with its value")
}

fn bucket_name(key: &str) -> BucketName {
    BucketName::parse(key.split_once('/').map_or(key, |parts| parts.0)).expect("a valid name")
}

pub(super) fn bucket_of(key: &str) -> BucketRef {
    bucket_name(key).into()
}

fn object_key(key: &str) -> ObjectKey {
    ObjectKey::parse(key).expect("a valid key")
}

pub(super) fn create_bucket(name: &str) -> CreateBucket {
    CreateBucket { name: bucket_name(name), owner: OWNER, location: None, object_lock: false }
}

pub(super) fn get(key: &str) -> GetObject {
    GetObject {
        bucket: bucket_of(key),
        key: object_key(key),
        version: None,
        range: None,
        part: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    }
}

pub(super) fn delete(key: &str) -> DeleteObject {
    DeleteObject {
        bucket: bucket_of(key),
        key: object_key(key),
        version: None,
        condition: WriteCondition::default(),
        bypass_governance: false,
    }
}

/// The response to an upload.
pub(super) struct Stored {
    pub(super) etag: ETag,
    pub(super) version: Option<VersionId>,
}

pub(super) struct Upload<'a> {
    pub(super) engine: &'a Engine,
    pub(super) process: &'a Process,
    pub(super) key: &'a str,
    pub(super) value: Value,
    pub(super) condition: WriteCondition,
    /// How long each body pauses before its last byte.
    pub(super) stall: Duration,
}

impl Upload<'_> {
    pub(super) async fn send(self) -> Result<Stored, ObjectError> {
        let bytes = bytes_of(self.value);
        if self.value.is_multiple_of(7) {
            return Box::pin(self.send_parts(bytes)).await;
        }
        let length = (!self.value.is_multiple_of(5)).then_some(bytes.len() as u64);
        let body = pin!(self.body(bytes));
        let put = PutObject {
            bucket: bucket_of(self.key),
            key: object_key(self.key),
            length,
            headers: Vec::new(),
            user_metadata: self.metadata(),
            class: 0,
            condition: self.condition,
            options: WriteOptions::default(),
        };
        let done = Box::pin(self.engine.put_object(put, body)).await?;
        Ok(Stored { etag: done.etag, version: done.version })
    }

    async fn send_parts(self, mut bytes: Bytes) -> Result<Stored, ObjectError> {
        let begin = BeginUpload {
            bucket: bucket_of(self.key),
            key: object_key(self.key),
            headers: Vec::new(),
            user_metadata: self.metadata(),
            class: 0,
            checksum: None,
            options: WriteOptions::default(),
        };
        let upload = UploadRef {
            bucket: bucket_of(self.key),
            key: object_key(self.key),
            upload: self.engine.begin_upload(begin).await?,
            customer_key: None,
        };
        let mut parts = Vec::new();
        for (number, bytes) in (1..).zip([bytes.split_to(bytes.len() / 4), bytes]) {
            let number = PartNumber::new(number).expect("a part number");
            let put = PutPart { upload: upload.clone(), number, length: None };
            let done = self.engine.put_part(put, pin!(self.body(bytes))).await?;
            parts.push(ListedPart { number, etag: done.etag, checksums: Vec::new() });
        }
        let complete = CompleteUpload {
            upload,
            parts,
            size: None,
            checksum: None,
            checksum_kind: None,
            small_parts: false,
            condition: self.condition,
        };
        let done = self.engine.complete_upload(complete).await?;
        Ok(Stored { etag: done.etag, version: done.version })
    }

    fn metadata(&self) -> Vec<StoredHeader> {
        vec![StoredHeader { name: "value".into(), value: self.value.to_string() }]
    }

    fn body(&self, mut bytes: Bytes) -> StreamedBody {
        let last = bytes.split_off(bytes.len() - 1);
        let last = self.process.sleep(self.stall).map(|()| last);
        StreamedBody(stream::iter([bytes]).chain(stream::once(last)).boxed())
    }
}

struct StreamedBody(BoxStream<'static, Bytes>);

impl Body for StreamedBody {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        self.0.poll_next_unpin(cx).map(|piece| piece.map(Ok))
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

//! The requests to a destination bucket that replication shares with its test.

use std::io;

use coffer_connectors::s3::{Read, S3Error, Write};
use coffer_s3_gateway::replication::protocol::{
    self, BUCKET_ID, CLASSES, DATE_OF_ID, GREETING, MESSAGE, Message, OBJECT_LOCK, PARAMETER,
    READY, RECEIVED,
};
use coffer_storage_engine::engine::ByteStream;
use coffer_storage_engine::feed::FeedReader;
use coffer_storage_engine::object::{VersionId, VersionInfo};
use coffer_types::Timestamp;
use futures::{StreamExt, TryStreamExt, stream};
use hyper::{HeaderMap, Method};

use crate::source::xml::Element;
use crate::source::{SourceBucket, header};

pub(crate) const ONLY_COFFER_TAKES_ACLS: &str =
    "the rule sends ACLs, and only a Coffer store can take those";

/// What kind of bucket a destination is.
#[derive(Clone, Copy, Default)]
pub(crate) struct Traits {
    pub(crate) is_coffer: bool,
    pub(crate) is_minio: bool,
    pub(crate) is_versioned: bool,
}

/// What a destination says about itself.
#[derive(Default)]
pub(crate) struct Greeting {
    pub(crate) traits: Traits,
    pub(crate) is_suspended: bool,
    /// Whether it has object lock, if a Coffer store says so.
    pub(crate) has_lock: Option<bool>,
    /// Whether it is a standby site that follows changes of class.
    pub(crate) follows_classes: bool,
    /// Why a Coffer store takes no replicas.
    pub(crate) declined: Option<String>,
    /// Changes if a Coffer store's bucket is created again; empty for other stores.
    pub(crate) bucket_id: String,
}

pub(crate) async fn greet(bucket: &SourceBucket, reader: &FeedReader) -> Result<Greeting, S3Error> {
    greet_as(bucket, format!("{}.{}", reader.reader.id, reader.created.as_millis())).await
}

/// Whether a bucket is in a Coffer store that takes this target's messages.
pub(crate) async fn is_coffer(bucket: &SourceBucket) -> Result<bool, S3Error> {
    Ok(greet_as(bucket, "0.0".to_owned()).await?.traits.is_coffer)
}

async fn greet_as(bucket: &SourceBucket, sender: String) -> Result<Greeting, S3Error> {
    let read =
        Read { query: &[("versioning", "")], headers: &[(GREETING, &sender)], ..Read::default() };
    let document = match bucket.0.document(read).await {
        Err(S3Error::Rejected(it)) if it.code == "NotImplemented" => return Ok(Greeting::default()),
        other => other?,
    };
    let (reply, root) = (header(&document.headers, GREETING), Element::parse(&document.body)?);
    if !matches!(root.name.as_str(), "VersioningConfiguration" | "ListBucketResult") {
        return Err(S3Error::invalid(&"it does not describe a bucket"));
    }
    Ok(Greeting {
        traits: Traits {
            is_coffer: reply == READY,
            is_minio: header(&document.headers, "server") == "MinIO",
            is_versioned: root.text("Status") == "Enabled",
        },
        is_suspended: root.text("Status") == "Suspended",
        has_lock: header(&document.headers, OBJECT_LOCK).parse().ok(),
        follows_classes: header(&document.headers, CLASSES) == "true",
        declined: (!matches!(reply, "" | READY)).then(|| reply.to_owned()),
        bucket_id: header(&document.headers, BUCKET_ID).to_owned(),
    })
}

/// What a Coffer store has of a version after a message.
#[derive(Default)]
pub(crate) struct Reply {
    /// Its id there, if it exists.
    pub(crate) id: Option<String>,
    /// The date of another version that has its id.
    pub(crate) date_of_id: Option<Timestamp>,
    /// How many of its bytes an interrupted request has delivered.
    pub(crate) received: u64,
}

impl Reply {
    /// The date of a newer null version that has the place of this one.
    pub(crate) fn newer_than(&self, info: &VersionInfo) -> Option<Timestamp> {
        self.date_of_id.filter(|date| info.version == VersionId::Null && *date > info.modified)
    }
}

/// Sends a message to a Coffer store.
pub(crate) async fn send(
    bucket: &SourceBucket,
    message: &Message,
    size: u64,
    bytes: ByteStream,
) -> Result<Reply, S3Error> {
    let json = serde_json::to_vec(message).expect("it has no maps");
    let mut headers = HeaderMap::new();
    headers.insert(MESSAGE, protocol::describe(&json).parse().expect("digits and base64"));
    let length = json.len() as u64 + size;
    let body = stream::iter([Ok(json.into())]).chain(bytes.map_err(io::Error::other)).boxed();
    let write =
        Write { method: Method::POST, key: "", query: &[(PARAMETER, "")], headers, length, body };
    let response = bucket.0.write(write).await?;
    let header = |name| header(&response.headers, name);
    Ok(Reply {
        id: Some(format!("{:.64}", header("x-amz-version-id"))).filter(|id| !id.is_empty()),
        date_of_id: header(DATE_OF_ID).parse().ok().map(Timestamp::from_millis),
        received: header(RECEIVED).parse().unwrap_or(0),
    })
}

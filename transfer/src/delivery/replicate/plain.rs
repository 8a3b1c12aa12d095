//! Requests to any other S3 store, which chooses its own version ids and dates.

use std::fmt::Write as _;
use std::io;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_connectors::s3::{S3Document, S3Error, Write};
use coffer_s3_gateway::foreign;
use coffer_s3_gateway::replication::plain::{attribute_request, upload_headers};
use coffer_s3_gateway::replication::protocol::Content;
use coffer_storage_engine::attributes::{AttributeChange, Tag};
use coffer_storage_engine::feed::{SharedAttributes, VersionIdentity};
use coffer_storage_engine::object::get::ByteRange;
use coffer_storage_engine::object::{VersionId, VersionInfo};
use coffer_types::Timestamp;
use futures::{StreamExt, TryStreamExt, stream};
use hyper::Method;
use hyper::header::{HeaderMap, HeaderValue};
use quick_xml::escape::escape;

use super::content::changes;
use super::error::ReplicationError::NotKept;
use super::error::{ReplicationError, Result};
use super::matching::{self, NO_COPY};
use super::remote::Remote;
use crate::source::xml::Element;
use crate::source::{self, Address, header};

/// The largest object in one piece, and the largest part.
pub(super) const PIECE_MAX: u64 = 5 << 30;
const PART_MIN: u64 = 5 << 20;
/// For a version whose own parts S3 would reject.
const PART_DEFAULT: u64 = 1 << 30;
/// With their pauses, these take about a minute.
const PART_ATTEMPTS: u32 = 12;
const VERSION_ID_MAX: usize = 1_024;

type Query<'a> = &'a [(&'a str, &'a str)];

/// One key at the destination.
#[derive(Clone, Copy)]
pub(super) struct Object<'a> {
    pub(super) remote: &'a Remote<'a>,
    pub(super) key: &'a str,
}

impl Object<'_> {
    /// Returns the id of the new version.
    pub(super) async fn add(self, info: &VersionInfo, mut content: Content) -> Result<String> {
        if info.encryption.is_some() && self.remote.stores_plaintext.load(Ordering::Relaxed) {
            return Err(ReplicationError::Unencrypted);
        }
        // S3 rejects a retention that has ended.
        content
            .attributes
            .retention
            .take_if(|it| it.until <= self.remote.worker.activity.world.clock.wall());
        let headers = upload_headers(&content, matching::mark(&VersionIdentity::of(info)));
        let parts = part_sizes(info);
        let response = if info.is_delete_marker {
            self.send(Method::DELETE, &[], HeaderMap::new(), Bytes::new()).await?
        } else if parts.is_empty() {
            self.upload(info, None, &[], headers).await?
        } else {
            self.in_parts(info, &parts, headers).await?
        };
        match header(&response.headers, "x-amz-version-id") {
            "" if info.is_delete_marker => Ok(NO_COPY.to_owned()),
            "" | "null" if info.version != VersionId::Null => {
                Err(ReplicationError::NeedsVersioning)
            }
            "" => Ok(VersionId::Null.to_string()),
            id if id.len() > VERSION_ID_MAX => {
                Err(S3Error::invalid(&"its version id is too long").into())
            }
            id => Ok(id.to_owned()),
        }
    }

    /// Removes a version, or else whatever is current.
    pub(super) async fn remove(self, id: Option<&str>) -> Result<()> {
        if id == Some(NO_COPY) {
            return Ok(());
        }
        let query = Vec::from_iter(id.map(|id| ("versionId", id)));
        unless_missing(self.send(Method::DELETE, &query, HeaderMap::new(), Bytes::new()).await)
    }

    /// Whether a new replica has the tags and locks of its upload. Some stores ignore those headers.
    pub(super) async fn has_kept(self, id: &str, attributes: &SharedAttributes) -> bool {
        let none = SharedAttributes { changed: attributes.changed, ..SharedAttributes::default() };
        for (change, _) in changes(&none, attributes, false) {
            if self.confirm(id, &change).await.is_err() {
                return false;
            }
        }
        true
    }

    /// Fails unless the replica has the change afterwards.
    pub(super) async fn change(self, id: &str, change: &AttributeChange) -> Result<()> {
        let Some((name, document)) = self.request(id, change) else { return Ok(()) };
        let mut headers = HeaderMap::new();
        if let AttributeChange::Retention { bypass_governance: true, .. } = change {
            headers.insert("x-amz-bypass-governance-retention", HeaderValue::from_static("true"));
        }
        let mut query = vec![(name, "")];
        query.extend(self.version(id).map(|id| ("versionId", id)));
        let write = async move {
            // A store that does not know the subresource could take the document for the object.
            if self.has(id, name, &document).await? == Some(true) {
                return Ok(());
            }
            match self.send(Method::PUT, &query, headers, document).await {
                Err(error) if matches!(error.rejection(), Some((501, _))) => Err(NotKept(name)),
                Err(error) => Err(error),
                Ok(_) => self.confirm(id, change).await,
            }
        };
        unless_missing(Box::pin(write).await)
    }

    /// The subresource and the document of a change, unless there is nothing to send.
    fn request(self, id: &str, change: &AttributeChange) -> Option<(&'static str, Bytes)> {
        let now = self.remote.worker.activity.world.clock.wall();
        let has_ended = change.retention().is_some_and(|it| it.until <= now);
        attribute_request(change).filter(|_| !has_ended && id != NO_COPY)
    }

    /// The id that requests name a version by.
    fn version(self, id: &str) -> Option<&str> {
        (self.remote.traits().is_versioned || id != "null").then_some(id)
    }

    /// A store that has a permission for reading tags supports them, so only a lock has to be seen.
    async fn confirm(self, id: &str, change: &AttributeChange) -> Result<()> {
        let Some((name, document)) = self.request(id, change) else { return Ok(()) };
        let is_lock = change.retention().is_some()
            || matches!(change, AttributeChange::LegalHold(hold) if hold.is_on);
        match self.has(id, name, &document).await? {
            Some(false) => Err(NotKept(name)),
            None if is_lock => Err(ReplicationError::HiddenLock),
            Some(true) | None => Ok(()),
        }
    }

    /// Whether a subresource says the same as a document; `None` if the key may not read it.
    async fn has(self, id: &str, name: &'static str, document: &[u8]) -> Result<Option<bool>> {
        let address = Address { key: self.key, version: self.version(id) };
        let found = match self.remote.bucket.attribute(address, name).await {
            Err(S3Error::Rejected(it)) if it.status == 403 => return Ok(None),
            other => other?,
        };
        let wanted = Element::parse(document)?;
        // Any other document is the object itself. Some stores begin the name with `ObjectLock`.
        if found.as_ref().is_some_and(|it| !it.name.ends_with(wanted.name.as_str())) {
            return Err(NotKept(name));
        }
        Ok(Some(meaning(&found.unwrap_or_default()) == meaning(&wanted)))
    }

    async fn in_parts(
        self,
        info: &VersionInfo,
        sizes: &[u64],
        headers: HeaderMap,
    ) -> Result<S3Document> {
        let begun = self.send(Method::POST, &[("uploads", "")], headers, Bytes::new()).await?;
        let root = Element::parse(&begun.body)?;
        let id = ("uploadId", root.text("UploadId"));
        if id.1.is_empty() {
            return Err(S3Error::invalid(&"it names no upload").into());
        }
        let complete = async {
            let (mut list, mut offset) = (String::new(), 0);
            for (number, size) in (1..).zip(sizes) {
                let range = ByteRange::Between(offset, offset + size - 1);
                let part =
                    self.part(info, range, &[("partNumber", &u16::to_string(&number)), id]).await?;
                let etag = escape(header(&part.headers, "etag"));
                write!(
                    list,
                    "<Part><PartNumber>{number}</PartNumber><ETag>{etag:.200}</ETag></Part>"
                )
                .expect("a String takes any text");
                offset += size;
            }
            let list = format!("<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
            let response = self.send(Method::POST, &[id], HeaderMap::new(), list.into()).await?;
            // This call can fail after its status was sent.
            match Element::parse(&response.body)? {
                root if root.name == "CompleteMultipartUploadResult" => Ok(response),
                root => Err(S3Error::invalid(&format!(
                    "{} {}",
                    root.text("Code"),
                    root.text("Message")
                ))
                .into()),
            }
        };
        let result: Result<_> = complete.await;
        if result.is_err() {
            self.send(Method::DELETE, &[id], HeaderMap::new(), Bytes::new()).await.ok();
        }
        result
    }

    /// Outlasts a short outage, so that the parts before this one need not be sent again.
    async fn part(
        self,
        info: &VersionInfo,
        range: ByteRange,
        query: Query<'_>,
    ) -> Result<S3Document> {
        let mut backoff = self.remote.worker.activity.backoff();
        for _ in 1..PART_ATTEMPTS {
            match self.upload(info, Some(range), query, HeaderMap::new()).await {
                Err(error @ ReplicationError::Remote(_))
                    if error
                        .rejection()
                        .is_none_or(|(status, _)| (500..=504).contains(&status)) =>
                {
                    backoff.wait(error.to_string()).await;
                }
                other => return other,
            }
        }
        self.upload(info, Some(range), query, HeaderMap::new()).await
    }

    /// Reads the bytes twice, because `Content-MD5` comes before them. It is the one digest that
    /// every store verifies, and buckets with object lock require one.
    async fn upload(
        self,
        info: &VersionInfo,
        range: Option<ByteRange>,
        query: Query<'_>,
        mut headers: HeaderMap,
    ) -> Result<S3Document> {
        let reader = &self.remote.worker.reader;
        let (mut bytes, mut md5, mut length) =
            (reader.read(info, range).await?.body, md5_simd::Md5::new(), 0);
        while let Some(piece) = bytes.try_next().await? {
            md5.update(&piece);
            length += piece.len() as u64;
        }
        add_md5(&mut headers, md5.finalize());
        let body = reader.read(info, range).await?.body.map_err(io::Error::other).boxed();
        let write = Write { method: Method::PUT, key: self.key, query, headers, length, body };
        let response = self.remote.bucket.0.write(write).await?;
        if !response.headers.contains_key("etag") {
            return Err(S3Error::invalid(&"an upload got no ETag").into());
        }
        if let Err(error) = matching::check_encryption(info, &response.headers) {
            self.remote.stores_plaintext.store(true, Ordering::Relaxed);
            if range.is_none() {
                let id = header(&response.headers, "x-amz-version-id");
                self.remove(self.remote.traits().is_versioned.then_some(id)).await?;
            }
            return Err(error);
        }
        Ok(response)
    }

    async fn send(
        self,
        method: Method,
        query: Query<'_>,
        mut headers: HeaderMap,
        body: Bytes,
    ) -> Result<S3Document> {
        if method == Method::PUT {
            add_md5(&mut headers, md5_simd::digest(&body));
        }
        let write = Write {
            method,
            key: self.key,
            query,
            headers,
            length: body.len() as u64,
            body: stream::iter([Ok(body)]).boxed(),
        };
        Ok(self.remote.bucket.0.write(write).await?)
    }
}

fn add_md5(headers: &mut HeaderMap, digest: [u8; 16]) {
    headers.insert(
        "content-md5",
        base64_simd::STANDARD.encode_to_string(digest).parse().expect("base64 is ASCII"),
    );
}

/// What a document of tags, of a legal hold or of a retention says. Some stores keep only the seconds
/// of a date.
fn meaning(root: &Element) -> (Vec<Tag>, bool, String, Option<u64>) {
    let (mut tags, mode) = (source::tags(root), root.text("Mode").trim().to_ascii_uppercase());
    tags.sort();
    let until = foreign::date(root.text("RetainUntilDate").trim()).filter(|_| !mode.is_empty());
    (tags, root.text("Status").trim() == "ON", mode, until.map(Timestamp::as_secs))
}

fn unless_missing<T>(result: Result<T>) -> Result<()> {
    match result {
        Err(error) if !matches!(error.rejection(), Some((404, "NoSuchKey" | "NoSuchVersion"))) => {
            Err(error)
        }
        _ => Ok(()),
    }
}

/// The version's own parts where S3 allows them, since they give the same ETag.
fn part_sizes(info: &VersionInfo) -> Vec<u64> {
    let own: Vec<_> = info.parts.iter().map(|part| part.size).filter(|size| *size > 0).collect();
    match own.split_last() {
        Some((_, others)) if others.iter().all(|size| *size >= PART_MIN) => own,
        _ if info.size <= PIECE_MAX => Vec::new(),
        _ => (0..info.size.div_ceil(PART_DEFAULT))
            .map(|at| PART_DEFAULT.min(info.size - at * PART_DEFAULT))
            .collect(),
    }
}

//! A prefix in a bucket of any S3 endpoint as a backup target. It needs ListObjectsV2, GetObject,
//! PutObject and DeleteObject.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use coffer_storage_engine::ports::Target;
use coffer_types::BucketName;
use futures::future::BoxFuture;
use hex_simd::AsciiCase;
use reqwest::StatusCode;
use reqwest::header::{CONTENT_RANGE, HeaderMap};
use serde::Deserialize;

use super::client::BODY_HEADER;
use super::{Read, S3Client, S3Document, S3Error};

/// A backup target at S3. Its errors wrap an [`S3Error`].
pub struct S3Target {
    client: S3Client,
    prefix: String,
    is_versioned: AtomicBool,
}

/// A page of a listing. Servers order its elements in different ways.
#[derive(Deserialize)]
struct Page {
    #[serde(rename = "$value", default)]
    elements: Vec<Element>,
}

#[derive(Deserialize)]
#[serde(rename_all_fields = "PascalCase")]
enum Element {
    Contents {
        key: String,
        size: u64,
    },
    CommonPrefixes {
        prefix: String,
    },
    IsTruncated(bool),
    NextContinuationToken(String),
    #[serde(other)]
    Other,
}

impl S3Target {
    /// Sends nothing yet. `prefix` is empty, or ends with a slash.
    pub fn new(store: &S3Client, bucket: BucketName, prefix: String) -> Result<Self, S3Error> {
        let client = store.bucket(bucket);
        client.check_url()?;
        Ok(Self { client, prefix, is_versioned: false.into() })
    }

    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    /// Pruning acts on listings, so a page that is none, or that hides its successor, is an error.
    async fn names(&self, directory: &str) -> Result<Vec<(String, u64)>, S3Error> {
        let prefix = self.key(directory) + if directory.is_empty() { "" } else { "/" };
        let name_of = |key: &str| match key.strip_prefix(&prefix) {
            // No name of a backup has control characters, and others can end up on a terminal.
            Some(name) => Ok(name.trim_end_matches('/').replace(char::is_control, "\u{fffd}")),
            None => Err(S3Error::invalid(&"a listing has keys of another prefix")),
        };
        let (mut names, mut token) = (Vec::new(), String::new());
        loop {
            let mut query = vec![("delimiter", "/"), ("list-type", "2"), ("prefix", &prefix)];
            query.extend((!token.is_empty()).then_some(("continuation-token", token.as_str())));
            let document = self.client.document(Read { query: &query, ..Read::default() }).await?;
            let page: Option<Page> = quick_xml::de::from_reader(&*document.body).ok();
            let (mut is_truncated, mut next) = (None, String::new());
            for element in page.into_iter().flat_map(|page| page.elements) {
                match element {
                    // Consoles make a directory by an empty object with its name and a slash.
                    Element::Contents { key, .. } if key == prefix => {}
                    Element::Contents { key, size } => names.push((name_of(&key)?, size)),
                    Element::CommonPrefixes { prefix } => names.push((name_of(&prefix)?, 0)),
                    Element::IsTruncated(value) => is_truncated = Some(value),
                    Element::NextContinuationToken(value) => next = value,
                    Element::Other => {}
                }
            }
            let why = match (is_truncated, next.as_str()) {
                (Some(false), "") => return Ok(names),
                (None, _) => "it is no listing",
                (Some(true), "") => "a listing is truncated and has no continuation token",
                _ if next == token => "a listing repeats its page",
                _ => {
                    token = next;
                    continue;
                }
            };
            return Err(S3Error::invalid(&why));
        }
    }
}

/// Whether a response has the bytes of `range`, or all of them up to the end of the file.
fn has_range(response: &S3Document, range: &Range<u64>) -> bool {
    let end = range.start + response.body.len() as u64;
    if response.status != StatusCode::PARTIAL_CONTENT {
        // A server may send a whole file with status 200 if the range covers all of it.
        return range.start == 0 && end <= range.end;
    }
    let sent = format!("bytes {}-{}/", range.start, end.wrapping_sub(1));
    let header = response.headers.get(CONTENT_RANGE).and_then(|value| value.to_str().ok());
    header.and_then(|header| header.strip_prefix(&sent)).is_some_and(|file_len| {
        end == range.end || (end < range.end && (file_len == "*" || file_len.parse() == Ok(end)))
    })
}

impl Target for S3Target {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, io::Result<Vec<(String, u64)>>> {
        Box::pin(async move { Ok(self.names(folder).await?) })
    }

    fn get<'a>(&'a self, name: &'a str, range: Range<u64>) -> BoxFuture<'a, io::Result<Bytes>> {
        Box::pin(async move {
            // HTTP has no empty range.
            if range.is_empty() {
                return Ok(Bytes::new());
            }
            let len = usize::try_from(range.end - range.start).map_err(io::Error::other)?;
            let (key, wanted) =
                (&self.key(name), format!("bytes={}-{}", range.start, range.end - 1));
            let read = Read { key, headers: &[("range", &wanted)], ..Read::default() };
            let response = self.client.read_to_end(read, len).await?;
            if !has_range(&response, &range) {
                Err(S3Error::invalid(&"it ignores Range").into())
            } else if response.body.len() < len {
                Err(ErrorKind::UnexpectedEof.into())
            } else {
                Ok(response.body.into())
            }
        })
    }

    fn put<'a>(&'a self, name: &'a str, bytes: Bytes) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move {
            // Buckets with object lock require a checksum. This is the one that every S3 accepts.
            let md5 = base64_simd::STANDARD.encode_to_string(md5_simd::digest(&bytes));
            // Some endpoints and bucket policies reject a body that the signature does not cover.
            let sha256 = hex_simd::encode_to_string(digest(&SHA256, &bytes), AsciiCase::Lower);
            let mut headers = HeaderMap::new();
            for (name, value) in [("content-md5", md5), (BODY_HEADER, sha256)] {
                headers.insert(name, value.try_into().expect("base64 and hex are ASCII"));
            }
            let response = self.client.put(&self.key(name), &headers, &[bytes]).await?;
            if response.headers.get("x-amz-version-id").is_some_and(|version| version != "null") {
                self.is_versioned.store(true, Ordering::Relaxed);
            }
            Ok(())
        })
    }

    fn remove<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move { Ok(self.client.delete(&self.key(name)).await?) })
    }

    fn is_versioned(&self) -> bool {
        self.is_versioned.load(Ordering::Relaxed)
    }
}

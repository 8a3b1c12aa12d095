//! Parses a `PutObject` whose headers the library's parser could not reject.

use coffer_access::UNSIGNED_PAYLOAD;
use coffer_http_common::budget::OBJECT_MAX;
use coffer_storage_engine::object::WriteCondition;
use coffer_types::{BucketName, ObjectKey};
use hyper::header::HeaderMap;
use s3s::Body;
use s3s::dto::{Metadata, StreamingBlob};

use super::hashed::HashedBody;
use super::headers::RegularHeaders;
use crate::asked::{Api, S3Call};
use crate::auth::coverage::AMZ_PREFIX;
use crate::error::Failure;
use crate::new_object::NewObject;
use crate::ops::put_object;
use crate::read::Target;
use crate::upload::{Source, Upload};
use crate::workarounds::chunks::{Chain, ChunkReader};

/// An unconditional upload of an object.
pub(super) struct Put {
    bucket: BucketName,
    key: ObjectKey,
    /// Of the object, without the framing of chunks.
    length: usize,
    metadata: Option<Metadata>,
    payload: Payload,
}

/// How the signature covers the body.
enum Payload {
    Unsigned,
    Hashed([u8; 32]),
    SignedChunks(Box<Chain>),
    UnsignedChunks(Box<Chain>),
}

impl Put {
    /// `chain` is called if the body is in chunks.
    pub(super) fn parse(
        target: Target,
        headers: &RegularHeaders<'_>,
        chain: impl FnOnce() -> Chain,
    ) -> Option<Self> {
        let has_trailer = !headers.trailer.is_empty() && !headers.trailer.contains(',');
        let in_chunks: Option<fn(Box<Chain>) -> Payload> = match headers.payload_hash {
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" if headers.trailer.is_empty() => {
                Some(Payload::SignedChunks)
            }
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" if has_trailer => {
                Some(Payload::SignedChunks)
            }
            "STREAMING-UNSIGNED-PAYLOAD-TRAILER" if has_trailer => Some(Payload::UnsignedChunks),
            _ => None,
        };
        // The SDKs for Python and JavaScript wrap their chunks in those of HTTP.
        let sent_length = match (headers.content_length, headers.transfer_encoding) {
            ("", "chunked") => None,
            (length, "") => Some(parse_length(length)?),
            _ => return None,
        };
        let (length, payload) = if let Some(payload) = in_chunks.filter(|_| sent_length != Some(0))
        {
            (parse_length(headers.decoded_length)?, payload(Box::new(chain())))
        } else if !headers.decoded_length.is_empty() || !headers.trailer.is_empty() {
            return None;
        } else if headers.payload_hash == UNSIGNED_PAYLOAD {
            (sent_length?, Payload::Unsigned)
        } else {
            (sent_length?, Payload::Hashed(parse_hash(headers.payload_hash)?))
        };

        let mut metadata: Option<Metadata> = None;
        for (name, value) in headers.all {
            match name.as_str().strip_prefix("x-amz-meta-") {
                None if is_opaque(name.as_str()) => {}
                None | Some("") => return None,
                Some(name) => {
                    let value = s3s_rfc2047::decode(value.to_str().ok()?).ok()?;
                    metadata.get_or_insert_default().insert(name.to_owned(), value.into_owned());
                }
            }
        }
        let bucket = BucketName::parse(&target.bucket).ok()?;
        let key = ObjectKey::parse(target.key).ok()?;
        Some(Self { bucket, key, length, metadata, payload })
    }

    /// Authorizes the upload and stores it. Returns the headers of the response.
    pub(super) async fn store(
        self,
        api: &Api,
        asked: &S3Call,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<HeaderMap, Failure> {
        let bucket = api.store.bucket(&self.bucket)?;
        let length = self.length as u64;
        let is_signed = !matches!(self.payload, Payload::Unsigned | Payload::UnsignedChunks(_));
        let source = match self.payload {
            Payload::Unsigned => Source::Decoded(body.into(), None),
            Payload::Hashed(hash) => {
                let verified = HashedBody::new(body, self.length, hash);
                Source::Decoded(StreamingBlob::wrap(verified), None)
            }
            Payload::SignedChunks(chain) => Source::chunks(body, ChunkReader::new(*chain, length)),
            Payload::UnsignedChunks(chain) => {
                Source::chunks(body, ChunkReader::unsigned(*chain, length))
            }
        };
        let upload = Upload::new(&asked.state, headers, source, length, is_signed)?;
        let object = NewObject {
            bucket: &bucket,
            key: api.resolve(&bucket, self.key),
            headers,
            length: Some(length),
            is_form: false,
            metadata: self.metadata,
            condition: WriteCondition::default(),
        };
        put_object::store(api, asked, object, upload).await
    }
}

/// 64 hexadecimal digits in lower case.
fn parse_hash(text: &str) -> Option<[u8; 32]> {
    if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return None;
    }
    hex_simd::decode_to_vec(text).ok()?.try_into().ok()
}

fn parse_length(text: &str) -> Option<usize> {
    let length: u64 = text.parse().ok().filter(|_| !text.starts_with('+'))?;
    usize::try_from(length).ok().filter(|_| length <= OBJECT_MAX)
}

/// Whether the library's parser of `PutObject` passes on any printable value of this header, and
/// does not route by it. Of `x-amz-` headers, only known ones qualify.
fn is_opaque(name: &str) -> bool {
    match name.strip_prefix(AMZ_PREFIX) {
        Some(
            "acl"
            | "content-sha256"
            | "date"
            | "decoded-content-length"
            | "sdk-checksum-algorithm"
            | "security-token"
            | "server-side-encryption"
            | "storage-class"
            | "tagging"
            | "trailer"
            | "user-agent",
        ) => true,
        Some(other) => other.starts_with("checksum-"),
        None => !name.starts_with("if-"),
    }
}

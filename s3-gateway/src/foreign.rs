//! Reads the responses of another S3 store with the parsers for requests, so that an import accepts
//! the settings and headers that a client could have sent.

use bytes::Bytes;
use coffer_access::cors::Cors;
use coffer_access::website::Website;
use coffer_storage_engine::attributes::{Attributes, LockConfiguration};
use coffer_storage_engine::keys::{BucketEncryption, EncryptionRequest};
use coffer_storage_engine::lifecycle::LifecycleRules;
use coffer_storage_engine::object::{ChecksumKind, StoredHeader};
use coffer_types::{ChecksumValue, Timestamp};
use hyper::header::{HeaderMap, LAST_MODIFIED};
use s3s::dto;
use s3s::xml::{Deserialize, Deserializer};

use crate::config::HEADERS_MAX;
use crate::encryption::{AES256, key_id};
use crate::error::Failure;
use crate::operation::OPERATIONS;
use crate::ops::{put_bucket_encryption, put_object_lock_configuration};
use crate::workarounds::schema::Schema;
use crate::{checksum, convert, object_lock, storage_class};

/// Why this store would reject it.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Unsupported(String);

impl From<Failure> for Unsupported {
    fn from(failure: Failure) -> Self {
        Self(failure.message.into_owned())
    }
}

fn unknown_elements() -> Unsupported {
    Unsupported("it has elements or values that are not part of S3".to_owned())
}

fn parse<T: for<'xml> Deserialize<'xml>>(operation: &str, xml: &str) -> Result<T, Unsupported> {
    let schema = OPERATIONS.iter().find(|it| it.name == operation).and_then(Schema::of);
    let checked = schema.expect("it takes a document").rewrite(Bytes::from(xml.to_owned()));
    let checked = checked.map_err(|_| unknown_elements())?;
    T::deserialize(&mut Deserializer::new(&checked)).map_err(|_| unknown_elements())
}

/// Parses a `CORSConfiguration`.
pub fn cors(xml: &str) -> Result<Cors, Unsupported> {
    Ok(crate::cors::document::parse(parse("PutBucketCors", xml)?)?)
}

/// Parses a `WebsiteConfiguration`.
pub fn website(xml: &str) -> Result<Website, Unsupported> {
    Ok(crate::website::document::parse(parse("PutBucketWebsite", xml)?)?)
}

/// Parses a `LifecycleConfiguration`.
pub fn lifecycle(xml: &str) -> Result<LifecycleRules, Unsupported> {
    Ok(crate::lifecycle::parse(Some(parse("PutBucketLifecycleConfiguration", xml)?))?)
}

/// Parses an `ObjectLockConfiguration`.
pub fn lock(xml: &str) -> Result<LockConfiguration, Unsupported> {
    put_object_lock_configuration::parse(parse("PutObjectLockConfiguration", xml)?)
        .ok_or_else(unknown_elements)
}

/// Parses a `ServerSideEncryptionConfiguration`.
pub fn encryption(xml: &str) -> Result<BucketEncryption, Unsupported> {
    let parsed: dto::ServerSideEncryptionConfiguration = parse("PutBucketEncryption", xml)?;
    let [rule] = parsed.rules.try_into().map_err(|_| unknown_elements())?;
    Ok(put_bucket_encryption::parse(rule)?)
}

/// Parses the date of a listing.
pub fn date(text: &str) -> Option<Timestamp> {
    object_lock::parse_date(text)
}

/// What the headers of a GET or HEAD say about a version.
#[derive(Clone, Debug, Default)]
pub struct ObjectHeaders {
    /// `Content-Type` and the like.
    pub headers: Vec<StoredHeader>,
    /// Its user metadata.
    pub user_metadata: Vec<StoredHeader>,
    /// Its storage class; the standard one in place of one that is unknown here.
    pub class: u8,
    /// Its retention and legal hold.
    pub attributes: Attributes,
    /// The encryption that corresponds to its own.
    pub encryption: Option<EncryptionRequest>,
    /// Its checksum.
    pub checksum: Option<ChecksumValue>,
    /// Whether that is marked as composite, which not every store does.
    pub checksum_kind: ChecksumKind,
    /// Its date, to the second.
    pub modified: Option<Timestamp>,
}

impl ObjectHeaders {
    /// Parses them.
    pub fn parse(headers: &HeaderMap) -> Result<Self, Unsupported> {
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
        let key_name =
            text("x-amz-server-side-encryption-aws-kms-key-id").and_then(key_id::name_of);
        let encryption = text("x-amz-server-side-encryption").map(|algorithm| match algorithm {
            AES256 => EncryptionRequest::Managed,
            _ => EncryptionRequest::Named(key_name),
        });
        // MinIO sends empty values for a retention that was removed.
        let has_retention = text("x-amz-object-lock-mode").is_some_and(|mode| !mode.is_empty());
        let attributes = Attributes {
            retention: if has_retention { object_lock::retention(headers)? } else { None },
            legal_hold: object_lock::legal_hold(headers)?,
            ..Attributes::default()
        };
        let (checksum, checksum_kind) = checksum_of(headers).unzip();
        let (stored, user_metadata) = (convert::stored_headers(headers)?, user_metadata(headers));
        // Some stores allow more user metadata than S3 does, so only the limit of a whole request applies.
        if stored
            .iter()
            .chain(&user_metadata)
            .map(|it| it.name.len() + it.value.len())
            .sum::<usize>()
            > HEADERS_MAX
        {
            return Err(Unsupported("its headers and metadata exceed 16 KiB".to_owned()));
        }
        Ok(Self {
            headers: stored,
            user_metadata,
            class: storage_class::of(headers),
            attributes,
            encryption,
            checksum,
            checksum_kind: checksum_kind.unwrap_or_default(),
            modified: headers.get(LAST_MODIFIED).and_then(convert::read_http_date),
        })
    }
}

fn checksum_of(headers: &HeaderMap) -> Option<(ChecksumValue, ChecksumKind)> {
    checksum::NAMES.into_iter().find_map(|(algorithm, name)| {
        let mut fields = headers.get(name)?.as_bytes().split(|byte| *byte == b'-');
        let value = checksum::parse_value(algorithm, name, fields.next()?).ok()?;
        let is_composite = fields.next().is_some()
            || headers.get("x-amz-checksum-type").is_some_and(|kind| kind == "COMPOSITE");
        Some((value, if is_composite { ChecksumKind::Composite } else { ChecksumKind::FullObject }))
    })
}

fn user_metadata(headers: &HeaderMap) -> Vec<StoredHeader> {
    let decoded = |bytes: &[u8]| match str::from_utf8(bytes) {
        Ok(text) => s3s_rfc2047::decode(text).map_or_else(|_| text.to_owned(), String::from),
        Err(_) => bytes.iter().copied().map(char::from).collect(),
    };
    let mut all = Vec::new();
    for header in headers.keys() {
        let Some(name) = header.as_str().strip_prefix("x-amz-meta-") else { continue };
        let values: Vec<_> =
            headers.get_all(header).iter().map(|it| decoded(it.as_bytes())).collect();
        all.push(StoredHeader { name: name.to_owned(), value: values.join(",") });
    }
    all.sort_unstable_by(|a, b| a.name.cmp(&b.name));
    all
}

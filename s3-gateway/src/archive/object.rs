//! The object that an entry of an archive becomes: its key, and the headers of its own upload.

use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::WriteCondition;
use coffer_types::ObjectKey;
use hyper::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use s3s::dto::Metadata;

use super::entries::{Entry, Record};
use super::{METADATA, about_object, invalid, is_true};
use crate::config::HEADERS_MAX;
use crate::error::{Code, Failure};
use crate::new_object::NewObject;
use crate::wire::AUTO_EXTRACT;
use crate::{convert, operation, unbuilt};

/// The prefix of the user metadata that holds options of the extraction.
const OPTIONS: &str = "minio-snowball-";

/// What the objects of an archive take from its request.
pub(super) struct Template<'a> {
    bucket: &'a BucketInfo,
    headers: HeaderMap,
    metadata: Metadata,
    condition: WriteCondition,
    /// Empty, or ends with a slash.
    prefix: String,
    ignores_directories: bool,
}

/// One object of an archive.
pub(super) struct Extracted {
    pub(super) key: ObjectKey,
    pub(super) size: u64,
    pub(super) headers: HeaderMap,
    metadata: Metadata,
}

impl<'a> Template<'a> {
    pub(super) fn new(archive: NewObject<'a>) -> Self {
        let mut metadata = archive.metadata.unwrap_or_default();
        let prefix = metadata.get("minio-snowball-prefix").map(|it| it.trim_matches('/'));
        let prefix = prefix.filter(|it| !it.is_empty()).map(|it| format!("{it}/"));
        let ignores_directories = is_true(&metadata, "minio-snowball-ignore-dirs");
        metadata.retain(|name, _| !is_option(name));
        let kept = archive.headers.iter().filter(|(name, _)| !describes_body(name));
        Self {
            bucket: archive.bucket,
            headers: kept.map(|(name, value)| (name.clone(), value.clone())).collect(),
            metadata,
            condition: archive.condition,
            prefix: prefix.unwrap_or_default(),
            ignores_directories,
        }
    }

    /// `None` if the entry becomes no object.
    pub(super) fn object_of(&self, entry: &Entry) -> Result<Option<Extracted>, Failure> {
        // Keys are not paths, so the rest of the name stays as it is.
        let name = entry.name.trim_start_matches('/').trim_start_matches("./");
        if entry.is_directory && (self.ignores_directories || matches!(name, "" | ".")) {
            return Ok(None);
        }
        if name.is_empty() {
            return Err(invalid("a file in it has no name"));
        }
        let slash = if entry.is_directory && !name.ends_with('/') { "/" } else { "" };
        let mut object = Extracted {
            key: ObjectKey::parse(format!("{}{name}{slash}", self.prefix))?,
            size: entry.size,
            headers: self.headers.clone(),
            metadata: self.metadata.clone(),
        };
        let added = object.add_records(&entry.records);
        added.map_err(|failure| about_object(failure, &object.key))?;
        Ok(Some(object))
    }

    /// The upload that stores an object.
    pub(super) fn upload<'b>(&'b self, object: &'b Extracted) -> NewObject<'b> {
        NewObject {
            bucket: self.bucket,
            key: object.key.clone(),
            headers: &object.headers,
            length: Some(object.size),
            is_form: false,
            metadata: Some(object.metadata.clone()),
            condition: self.condition.clone(),
        }
    }
}

impl Extracted {
    /// Applies the pax records in which the MinIO SDK for Go sends the headers of one object.
    fn add_records(&mut self, records: &[Record]) -> Result<(), Failure> {
        let mut size = 0;
        for Record { name, value } in records {
            if name == "minio.versionId" && !matches!(value.as_slice(), b"" | b"null") {
                return Err(Failure::not_implemented(
                    "Keeping version ids (in a batch job, set the target's type to s3)",
                ));
            }
            let Some(name) = name.strip_prefix("minio.metadata.") else { continue };
            size += name.len() + value.len();
            if size > HEADERS_MAX {
                return Err(Failure::of(Code::RequestHeaderSectionTooLarge));
            }
            let header = HeaderName::try_from(name).ok().zip(HeaderValue::from_bytes(value).ok());
            let (name, value) =
                header.ok_or_else(|| invalid(format_args!("the header {name:?} is not valid")))?;
            self.add_header(name, value)?;
        }
        let put = operation::position("PutObject").expect("it is in the table");
        unbuilt::check(put, &self.headers, None, false)
    }

    fn add_header(&mut self, name: HeaderName, value: HeaderValue) -> Result<(), Failure> {
        if let Some(own) = name.as_str().strip_prefix(METADATA) {
            let text = String::from_utf8_lossy(value.as_bytes());
            let text = s3s_rfc2047::decode(&text)
                .map_err(|_| invalid(format_args!("the value of {name} is not valid")))?;
            if !own.is_empty() && !is_option(own) {
                self.metadata.insert(own.to_owned(), text.into_owned());
            }
        } else if name.as_str().starts_with("if-") {
            return Err(Failure::header_not_implemented(name.as_str(), "A condition on an entry"));
        } else if describes_object(&name) && !value.is_empty() {
            self.headers.insert(name, value);
        }
        Ok(())
    }
}

fn is_option(metadata: &str) -> bool {
    metadata.starts_with(OPTIONS) || metadata == &AUTO_EXTRACT[METADATA.len()..]
}

/// Whether a header of the request is about the archive, and not about the files in it.
fn describes_body(name: &HeaderName) -> bool {
    name == CONTENT_TYPE
        || name == CONTENT_ENCODING
        || name.as_str().starts_with("x-amz-checksum-")
        || matches!(name.as_str(), "content-md5" | "x-amz-sdk-checksum-algorithm" | "x-amz-trailer")
}

/// Whether an entry may set a header. Policies must see the real signature and client.
fn describes_object(name: &HeaderName) -> bool {
    match name.as_str() {
        "x-amz-content-sha256" | "x-amz-date" | "x-amz-security-token" | "x-amz-trailer" => false,
        "content-md5" => true,
        // The date and tag of a replica's source count as little as the date in its tar header.
        text if text.starts_with("x-minio-") => !text.starts_with("x-minio-source-"),
        text => text.starts_with("x-amz-") || convert::is_stored(name),
    }
}

//! Multipart uploads, the parts of stored objects, and S3 checksums.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use aws_lc_rs::digest::{SHA256, digest};
use coffer_types::{BucketName, ObjectKey};
use hyper::header::HeaderName;
use hyper::{HeaderMap, Method};
use quick_xml::escape::escape;
use serde::{Deserialize, Serialize};

use super::{S3Client, S3Error, S3Request};

const ALGORITHMS: [&str; 10] = [
    "CRC32",
    "CRC32C",
    "CRC64NVME",
    "SHA1",
    "SHA256",
    "MD5",
    "SHA512",
    "XXHASH64",
    "XXHASH3",
    "XXHASH128",
];
/// Lifts the minimum part size of S3. The console uploads smaller parts behind a proxy that limits
/// bodies, and an import must repeat them to keep the ETag.
const SMALL_PARTS_HEADER: &str = "x-coffer-small-parts";

/// The S3 checksums of an object or a part: base64 values by algorithm. A composite checksum of an
/// object ends in `-` and the number of parts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Checksums(BTreeMap<String, String>);

impl Checksums {
    fn collect<'a>(value_of: impl Fn(&str) -> Option<&'a str>) -> Self {
        let pair = |algorithm: &str| Some((algorithm.to_owned(), value_of(algorithm)?.to_owned()));
        Self(ALGORITHMS.into_iter().filter_map(pair).collect())
    }

    /// The SHA-256 of a body.
    pub(crate) fn of_body(body: &[u8]) -> Self {
        let digest = base64_simd::STANDARD.encode_to_string(digest(&SHA256, body));
        Self(BTreeMap::from([("SHA256".to_owned(), digest)]))
    }

    pub(super) fn from_headers(headers: &HeaderMap) -> Self {
        Self::collect(|algorithm| headers.get(header_name(algorithm))?.to_str().ok())
    }

    /// Algorithms and values. Unknown algorithms are left out.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        ALGORITHMS.into_iter().filter_map(|name| Some((name, self.0.get(name)?.as_str())))
    }

    /// Headers that make the server verify a body before it stores it.
    pub(crate) fn headers(&self) -> Result<HeaderMap, S3Error> {
        let pair = |(name, value): (_, &str)| Some((header_name(name), value.parse().ok()?));
        // A request can have only one. Packages have several, and their registries read SHA-256.
        let chosen = self.iter().min_by_key(|(name, _)| *name != "SHA256");
        chosen.into_iter().map(pair).collect::<Option<_>>().ok_or(S3Error::Unsendable)
    }
}

fn header_name(algorithm: &str) -> HeaderName {
    HeaderName::try_from(format!("x-amz-checksum-{algorithm}")).expect("letters and digits")
}

/// One part of a multipart object. Numbers ascend, but may have gaps.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Part {
    pub(crate) number: u16,
    pub(crate) size: u64,
    pub(crate) checksums: Checksums,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ObjectAttributes {
    #[serde(rename = "ETag")]
    etag: String,
    object_parts: Option<ObjectParts>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ObjectParts {
    is_truncated: bool,
    /// The child elements of each part, whose names depend on the checksum algorithm.
    #[serde(default)]
    part: Vec<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CreatedUpload {
    upload_id: String,
}

#[derive(Deserialize)]
struct CompletedUpload {
    #[serde(rename = "ETag")]
    etag: String,
}

impl Part {
    fn from_elements(elements: &BTreeMap<String, String>) -> Option<Self> {
        let checksum = |name: &str| elements.get(&format!("Checksum{name}")).map(String::as_str);
        Some(Self {
            number: elements.get("PartNumber")?.parse().ok()?,
            size: elements.get("Size")?.parse().ok()?,
            checksums: Checksums::collect(checksum),
        })
    }
}

impl S3Client {
    /// The parts of a multipart object; `None` if the object no longer has this ETag.
    pub(crate) fn parts(
        &self,
        bucket: &BucketName,
        key: &ObjectKey,
        etag: &str,
    ) -> Result<Option<Vec<Part>>, S3Error> {
        let mut parts = Vec::<Part>::new();
        loop {
            let after = parts.last().map_or(0, |part| part.number);
            let request = S3Request::object(Method::GET, bucket, key)
                .query("attributes", "")
                .header("x-amz-object-attributes", "ETag,ObjectParts")
                .headers(HeaderMap::from_iter([(
                    HeaderName::from_static("x-amz-part-number-marker"),
                    after.into(),
                )]));
            let response = self.fetch(&request);
            let attributes: ObjectAttributes =
                response.map_err(|error| error.requiring("s3:GetObjectAttributes"))?.xml()?;
            if attributes.etag != etag {
                return Ok(None);
            }
            let invalid = || S3Error::Malformed("the list of parts is invalid");
            let page = attributes.object_parts.ok_or_else(invalid)?;
            for elements in &page.part {
                let part = Part::from_elements(elements).filter(|part| part.number > after);
                parts.push(part.ok_or_else(invalid)?);
            }
            if !page.is_truncated || page.part.is_empty() {
                return Ok(Some(parts));
            }
        }
    }

    /// Starts a multipart upload whose object gets `headers`, and checksums of the same algorithm
    /// and type as `like`.
    pub(crate) fn create_upload<'a>(
        &'a self,
        bucket: &'a BucketName,
        key: &'a ObjectKey,
        headers: HeaderMap,
        like: &Checksums,
    ) -> Result<MultipartUpload<'a>, S3Error> {
        let mut request =
            S3Request::object(Method::POST, bucket, key).query("uploads", "").headers(headers);
        if let Some((algorithm, value)) = like.iter().next() {
            let kind = if value.contains('-') { "COMPOSITE" } else { "FULL_OBJECT" };
            request = request
                .header("x-amz-checksum-algorithm", algorithm)
                .header("x-amz-checksum-type", kind);
        }
        let CreatedUpload { upload_id } = self.fetch(&request)?.xml()?;
        let parts = String::new();
        Ok(MultipartUpload { client: self, bucket, key, upload_id, parts, completed: false })
    }
}

/// An open multipart upload. Dropping it aborts it.
pub(crate) struct MultipartUpload<'a> {
    client: &'a S3Client,
    bucket: &'a BucketName,
    key: &'a ObjectKey,
    upload_id: String,
    /// The `Part` elements of the completion request.
    parts: String,
    completed: bool,
}

impl MultipartUpload<'_> {
    /// The request that uploads a part.
    pub(crate) fn part_request(&self, number: u16) -> S3Request {
        self.request(Method::PUT).query("partNumber", &number.to_string())
    }

    /// Records a part that the server has acknowledged.
    pub(crate) fn add_part(&mut self, number: u16, etag: &str, checksums: &Checksums) {
        let etag = escape(etag);
        let _ = write!(self.parts, "<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag>");
        for (name, value) in checksums.iter() {
            let _ = write!(self.parts, "<Checksum{name}>{}</Checksum{name}>", escape(value));
        }
        self.parts.push_str("</Part>");
    }

    /// Makes the object visible, and returns its ETag.
    pub(crate) fn complete(mut self, overwrite: bool) -> Result<String, S3Error> {
        let body = format!("<CompleteMultipartUpload>{}</CompleteMultipartUpload>", self.parts);
        let request =
            self.request(Method::POST).header(SMALL_PARTS_HEADER, "true").overwriting(overwrite);
        let CompletedUpload { etag } = self.client.send(&request, &body.into())?.xml()?;
        self.completed = true;
        Ok(etag.trim_matches('"').to_owned())
    }

    fn request(&self, method: Method) -> S3Request {
        S3Request::object(method, self.bucket, self.key).query("uploadId", &self.upload_id)
    }
}

impl Drop for MultipartUpload<'_> {
    fn drop(&mut self) {
        if !self.completed {
            // The error that ended the upload is the one to report.
            let _ = self.client.fetch(&self.request(Method::DELETE));
        }
    }
}

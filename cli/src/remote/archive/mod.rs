//! `coffer bucket export` and `import`: the current objects of a bucket as one tar stream.
//!
//! ```text
//! bucket.json               format version, bucket, prefix, time of the export
//! bucket.sha256
//! objects/000000001.json    key, ETag, headers, metadata, S3 checksums, part sizes, tags, and
//!                           how the server encrypts it
//! objects/000000001.data
//! objects/000000001.sha256  of the two entries before it, as `sha256sum` prints them
//! ...
//! manifest.json             totals, and the SHA-256 of all `.sha256` entries in order
//! ```
//!
//! Entries are numbered, so a key never becomes a path. Checksums follow the data, so an export
//! reads each object once. The manifest comes last, which exposes missing objects and truncation.

mod export;
mod import;
mod reader;
mod repository;
#[cfg(test)]
mod tests;
mod writer;

use aws_lc_rs::digest::{Context, SHA256};
use coffer_mgmt_api::Tag;
use coffer_types::{BucketName, ObjectKey, PartNumber, Timestamp};
use serde::{Deserialize, Serialize};

pub(super) use self::export::ExportArgs;
pub(super) use self::import::ImportArgs;
use self::repository::RepositoryHeader;
pub(super) use self::repository::{RepositoryExportArgs, RepositoryImportArgs};
use super::s3::{Attributes, Part};

const FORMAT_VERSION: u32 = 1;
const HEADER_STEM: &str = "bucket";
const MANIFEST_NAME: &str = "manifest.json";
/// The size of a tar header, and the unit that entries are padded to.
const BLOCK: usize = 512;

/// The contents of `bucket.json`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Header {
    format_version: u32,
    bucket: BucketName,
    prefix: String,
    versioning_enabled: bool,
    exported_at: Timestamp,
    /// Set by `coffer registry export`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    repository: Option<RepositoryHeader>,
}

/// The contents of an object's `.json` entry.
#[derive(Debug, Serialize, Deserialize)]
struct ObjectRecord {
    key: ObjectKey,
    #[serde(flatten)]
    attributes: Attributes,
    /// Empty unless it was a multipart upload, whose ETag depends on these boundaries.
    parts: Vec<Part>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    tags: Vec<Tag>,
    /// Whether it removes an earlier object of a repository's archive.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    deleted: bool,
}

impl ObjectRecord {
    fn deletion(key: ObjectKey) -> Self {
        let attributes = Attributes::default();
        Self { key, attributes, parts: Vec::new(), tags: Vec::new(), deleted: true }
    }

    /// Whether the parts match the ETag, have valid numbers, and add up to the object.
    fn has_consistent_parts(&self) -> bool {
        let Some((_, part_count)) = self.attributes.etag.split_once('-') else {
            return self.parts.is_empty();
        };
        let total = self.parts.iter().try_fold(0_u64, |total, part| total.checked_add(part.size));
        !self.parts.is_empty()
            && part_count.parse() == Ok(self.parts.len())
            && self.parts.iter().all(|part| PartNumber::new(part.number).is_some())
            && self.parts.is_sorted_by(|a, b| a.number < b.number)
            && total == Some(self.attributes.size)
    }
}

/// The contents of `manifest.json`.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Manifest {
    objects: u64,
    bytes: u64,
    /// Covers every other entry, so it identifies the archive.
    sha256: String,
}

/// Computes the manifest from the entries that are written or read.
struct ManifestBuilder {
    objects: u64,
    bytes: u64,
    checksum_entries: Sha256,
}

impl ManifestBuilder {
    fn new() -> Self {
        Self { objects: 0, bytes: 0, checksum_entries: Sha256::new() }
    }

    /// The name of the next object's entries, without an extension.
    fn next_stem(&self) -> String {
        format!("objects/{:09}", self.objects + 1)
    }

    fn add_object(&mut self, size: u64) {
        self.objects += 1;
        self.bytes += size;
    }

    fn manifest(&self) -> Manifest {
        Manifest { objects: self.objects, bytes: self.bytes, sha256: self.checksum_entries.hex() }
    }
}

struct Sha256(Context);

impl Sha256 {
    fn new() -> Self {
        Self(Context::new(&SHA256))
    }

    fn of(bytes: &[u8]) -> Self {
        let mut hash = Self::new();
        hash.update(bytes);
        hash
    }

    fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn hex(&self) -> String {
        hex_simd::encode_to_string(self.0.clone().finish(), hex_simd::AsciiCase::Lower)
    }

    /// A line of a `.sha256` entry.
    fn line(&self, name: &str) -> String {
        format!("{}  {name}\n", self.hex())
    }
}

/// How many zero bytes follow an entry of this size.
fn padding(size: u64) -> usize {
    usize::try_from(size.wrapping_neg() % BLOCK as u64).expect("less than a block")
}

//! The sections of a schema that hold plain settings.

use std::time::Duration;

use super::id::DocumentId;
use crate::schedule::Schedule;
use crate::sort_key::Order;
use crate::value::Value;

/// `entities.versioning`.
#[derive(Debug)]
pub struct Versioning {
    /// How versions compare.
    pub ordering: Order,
    /// Whether a version such as `1.0.0-beta` may be published.
    pub allow_prerelease: bool,
    /// How `index.query` with `latest` chooses.
    pub latest_policy: LatestPolicy,
}

/// `entities.versioning.latest_policy`.
#[derive(Clone, Copy, Debug)]
pub struct LatestPolicy {
    /// If false, a query for the latest version finds nothing.
    pub enabled: bool,
    /// Whether the latest version is protected from deletion, so that it never moves backward.
    pub monotonic: bool,
    /// Whether prereleases are skipped.
    pub exclude_prerelease: bool,
}

/// `caching`. A cache that the document does not mention is disabled.
#[derive(Debug)]
pub struct Caching {
    /// The cache of kind `response`.
    pub response: ResponseCache,
    /// The cache of kind `blob`.
    pub blob: BlobCache,
}

/// `caching.response_cache`.
#[derive(Debug)]
pub struct ResponseCache {
    /// If false, every lookup misses.
    pub enabled: bool,
    /// The request headers that are part of the key, in lower case.
    pub vary_headers: Vec<String>,
    /// Larger values are not cached.
    pub max_entry_bytes: u64,
    /// The size limit of all entries together. The server's own limit applies too.
    pub max_bytes: u64,
    /// The lifetime of an entry whose `cache.put` gives none.
    pub default_ttl: Duration,
    /// Whether `If-None-Match` is compared with a response's `ETag`.
    pub use_etag: bool,
    /// Whether `If-Modified-Since` is compared with a response's `Last-Modified`.
    pub use_last_modified: bool,
}

/// `caching.blob_cache`. It evicts the least recently used entry.
#[derive(Debug)]
pub struct BlobCache {
    /// If false, every lookup misses.
    pub enabled: bool,
    /// Whether a hit renews the entry's lifetime.
    pub pin_on_access: bool,
    /// The size limit of all entries together. The server's own limit applies too.
    pub max_bytes: u64,
    /// Larger values are not cached.
    pub max_entry_bytes: u64,
    /// The lifetime of an entry whose `cache.put` gives none.
    pub default_ttl: Duration,
}

/// `ops.limits`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_field_names, reason = "named after the keys of the document")]
pub struct Limits {
    /// The most steps in a pipeline.
    pub max_pipeline_ops: usize,
    /// The size limit of a request body.
    pub max_request_body_bytes: u64,
    /// The size limit of a JSON value that is held in memory.
    pub max_json_bytes: usize,
    /// The size limit of a document or an index row.
    pub max_kv_value_bytes: usize,
    /// The CPU time of one request.
    pub max_cpu: Duration,
    /// The most storage operations in one request.
    pub max_io_ops: usize,
}

impl Limits {
    /// The defaults, which a schema may lower but not raise.
    pub const HIGHEST: Self = Self {
        max_pipeline_ops: 128,
        max_request_body_bytes: 2 << 30,
        max_json_bytes: 10 << 20,
        max_kv_value_bytes: 1 << 20,
        max_cpu: Duration::from_millis(200),
        max_io_ops: 5000,
    };
}

/// `gc`.
#[derive(Debug)]
pub struct Gc {
    /// `gc.enabled` and `features.gc_enabled` together. If true, `mark_blobs_by` is not empty.
    pub enabled: bool,
    /// Whether a published version's document may never be rewritten.
    pub immutable_after_publish: bool,
    /// How many versions of a package are kept. `None` keeps all; `Some` implies that
    /// `Schema::packages` has a version index.
    pub keep_last_n_versions: Option<usize>,
    /// When sweeps run. `None` means only on request.
    pub schedule: Option<Schedule>,
    /// The members of documents that keep blobs alive, in every blob store. They are filled in
    /// even if `enabled` is false, and always include the digest field of a version. If it is true,
    /// they also include the members in which routes store the digests of their uploads.
    pub mark_blobs_by: Vec<MarkedField>,
    /// How long an unreferenced blob is kept.
    pub grace: Duration,
}

/// A member of a document that holds a blob's digest.
#[derive(Debug, PartialEq, Eq)]
pub struct MarkedField {
    /// The document type.
    pub document: DocumentId,
    /// The member, and the members inside it: `["integrity", "digest"]`. Never empty.
    pub path: Vec<String>,
}

impl MarkedField {
    /// Every string in the member. Arrays on the way to it are searched item by item.
    pub fn strings_in<'v>(&self, document: &'v Value) -> Vec<&'v str> {
        let mut found = Vec::new();
        collect_strings(document, &self.path, &mut found);
        found
    }
}

fn collect_strings<'v>(value: &'v Value, path: &[String], found: &mut Vec<&'v str>) {
    match (value, path) {
        (Value::String(text), []) => found.push(text),
        (Value::List(items), _) => {
            for item in items.iter() {
                collect_strings(item, path, found);
            }
        }
        (Value::Object(members), []) => {
            for (_, member) in members.iter() {
                collect_strings(member, path, found);
            }
        }
        (Value::Object(members), [name, rest @ ..]) => {
            if let Some(member) = members.get(name) {
                collect_strings(member, rest, found);
            }
        }
        _ => {}
    }
}

/// `features`.
#[derive(Clone, Copy, Debug)]
pub struct Features {
    /// Whether an existing tag may be moved.
    pub mutable_tags: bool,
    /// Whether publishing an existing version replaces it.
    pub allow_overwrite_artifacts: bool,
    /// Whether `proxy.fetch` may run.
    pub proxy_enabled: bool,
}

/// An entry of `invariants.global` or `validation.load_time_checks`.
#[derive(Debug)]
pub struct Invariant {
    /// The id under which a violation is reported.
    pub id: String,
    /// What it asserts.
    pub description: String,
}

/// The ids of the two run-time checks, which always apply. `validation.runtime_checks` may rename
/// them.
#[derive(Debug)]
pub struct RuntimeChecks {
    /// Every `blob.put` is followed by `blob.verify_digest`.
    pub digest_verified: String,
    /// Documents, index rows and events are written inside a transaction.
    pub writes_in_transaction: String,
}

impl Default for RuntimeChecks {
    fn default() -> Self {
        Self {
            digest_verified: "run.digest_verified".to_owned(),
            writes_in_transaction: "run.writes_in_transaction".to_owned(),
        }
    }
}

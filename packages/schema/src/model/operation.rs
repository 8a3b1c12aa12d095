//! The 30 operations, with their compiled arguments.
//!
//! An argument called `out`, or ending in `_out`, is the name of a variable, without the `$`.

use std::sync::Arc;
use std::time::Duration;

use super::id::{BlobStoreId, DocumentId, EntityId, EventTypeId, IndexId, ScopeId, UpstreamId};
use crate::condition::Condition;
use crate::json_schema::JsonSchema;
use crate::router::Method;
use crate::template::{Template, Text};

/// One step of a pipeline.
#[derive(Debug)]
pub struct Step {
    /// What it does.
    pub op: Op,
    /// It is skipped if this is false. A skipped step sets no variable, and a variable that is
    /// not set reads as null.
    pub when: Option<Condition>,
    /// Its `comment` or `description`.
    pub comment: String,
    /// Its `args` as written, for display.
    pub args: serde_json::Value,
}

/// An operation and its arguments.
#[derive(Debug)]
#[expect(missing_docs, reason = "fields are named after the documented arguments")]
pub enum Op {
    /// `auth.require_scopes`: the caller must hold one of `scopes`.
    RequireScopes { scopes: Vec<ScopeId> },
    /// `parse.path`. Path parameters are fields from the first step on, with or without it.
    ParsePath { entity: EntityId },
    /// `parse.query`.
    ParseQuery { out: String },
    /// `parse.json`. The body's top-level members also become fields.
    ParseJson { out: String },
    /// `normalize.entity`.
    NormalizeEntity { entity: EntityId },
    /// `validate.entity`.
    ValidateEntity { entity: EntityId },
    /// `validate.json_schema`.
    ValidateJsonSchema { schema: Arc<JsonSchema>, value: Template },
    /// `txn.begin`.
    TxnBegin { isolation: Isolation },
    /// `txn.commit`.
    TxnCommit,
    /// `txn.abort`.
    TxnAbort,
    /// `kv.get`.
    KvGet { doc: DocumentId, key: Text, out: String },
    /// `kv.put`.
    KvPut { doc: DocumentId, key: Text, value: Template },
    /// `kv.cas_put`.
    KvCasPut { doc: DocumentId, key: Text, value: Template, expected: Expected },
    /// `kv.delete`.
    KvDelete { doc: DocumentId, key: Text },
    /// `blob.get`.
    BlobGet { store: BlobStoreId, digest: Text, out: String },
    /// `blob.put`.
    BlobPut { store: BlobStoreId, from: BlobSource, out: String, out_size: String },
    /// `blob.verify_digest`. Without `store`, the blob is the one that this pipeline put under
    /// `digest`, or else is in the first store that has it. An `expected` of null is not compared.
    BlobVerifyDigest { store: Option<BlobStoreId>, digest: Text, expected: Option<Template> },
    /// `index.query`. `by` is a position in `Index::keys`, and `key` has the first few of that
    /// key's `fields`, in order. `limit` and `after` may evaluate to null; `limit` may also be a
    /// string of digits.
    IndexQuery {
        index: IndexId,
        by: usize,
        key: Vec<KeyField>,
        limit: Option<Template>,
        latest: bool,
        after: Option<Template>,
        out: String,
        next_out: Option<String>,
    },
    /// `index.upsert`. A row field that `key` lacks is taken from `value`.
    IndexUpsert { index: IndexId, key: Vec<KeyField>, value: Template },
    /// `index.delete`. `key` has at least the `fields` of the index's first key, and otherwise
    /// only its row fields, in the order of `IndexKey::row_fields` and without gaps.
    IndexDelete { index: IndexId, key: Vec<KeyField> },
    /// `cache.get`.
    CacheGet { kind: CacheKind, key: Text, hit_out: String, value_out: String },
    /// `cache.put`. `ttl` already has the default filled in.
    CachePut { kind: CacheKind, key: Text, ttl: Duration, value: Template },
    /// `proxy.fetch`. `method` is GET or HEAD, and `path` begins with `/`.
    ProxyFetch { upstream: UpstreamId, method: Method, path: Text, out: String },
    /// `respond.json`. `status` is 200 to 599.
    RespondJson { status: u16, headers: Option<Template>, body: Template },
    /// `respond.bytes`. `status` is 200 to 599.
    RespondBytes { status: u16, headers: Option<Template>, body: Template },
    /// `respond.redirect`. `status` is 301, 302, 303, 307 or 308.
    RespondRedirect { status: u16, location: Text },
    /// `respond.error`. `status` is 400 to 599.
    RespondError { status: u16, code: String, message: Text },
    /// `emit.event`.
    EmitEvent { event: EventTypeId, payload: Template },
    /// `time.now_iso8601`.
    TimeNow { out: String },
    /// `string.format`.
    StringFormat { template: Text, out: String },
}

impl Op {
    /// The default `limit` of `index.query`.
    pub const DEFAULT_QUERY_LIMIT: usize = 100;
    /// The highest `limit` of `index.query`.
    pub const MAX_QUERY_LIMIT: usize = 1000;

    /// Whether it reads the request body.
    pub const fn reads_body(&self) -> bool {
        matches!(self, Self::ParseJson { .. } | Self::BlobPut { from: BlobSource::RequestBody, .. })
    }
}

/// The isolation level of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Isolation {
    /// Keys and queries that were read must be unchanged at commit.
    Serializable,
    /// Keys that were read must be unchanged at commit.
    RepeatableRead,
    /// Only `kv.cas_put` is checked at commit.
    ReadCommitted,
}

impl Isolation {
    /// All levels.
    pub const ALL: [Self; 3] = [Self::Serializable, Self::RepeatableRead, Self::ReadCommitted];

    /// Its name in a schema.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Serializable => "serializable",
            Self::RepeatableRead => "repeatable_read",
            Self::ReadCommitted => "read_committed",
        }
    }
}

/// The condition of `kv.cas_put`.
#[derive(Debug)]
pub enum Expected {
    /// `if_absent`: the key has no value.
    Absent,
    /// `expected`: the key has this value. Null means that it has none.
    Value(Template),
}

/// What `blob.put` stores.
#[derive(Debug)]
pub enum BlobSource {
    /// `request.body`.
    RequestBody,
    /// A stream, a blob or a string.
    Value(Template),
}

/// A member of the `key` argument of an index operation.
#[derive(Debug)]
pub struct KeyField {
    /// The field of the index.
    pub name: String,
    /// Its value.
    pub value: Template,
}

/// Which of the two caches a step uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CacheKind {
    /// `caching.response_cache`.
    Response,
    /// `caching.blob_cache`.
    Blob,
}

impl CacheKind {
    /// Both kinds.
    pub const ALL: [Self; 2] = [Self::Response, Self::Blob];

    /// Its name in a schema.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Response => "response",
            Self::Blob => "blob",
        }
    }
}

macro_rules! kinds {
    ($($kind:ident $name:literal)*) => {
        /// An operation without its arguments.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum OpKind {
            $(#[doc = concat!("`", $name, "`.")] $kind,)*
        }

        impl OpKind {
            /// All operations.
            pub const ALL: [Self; 30] = [$(Self::$kind),*];

            /// Its name in a schema.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }
        }

        impl Op {
            /// Which operation it is.
            pub const fn kind(&self) -> OpKind {
                match self {
                    $(Self::$kind { .. } => OpKind::$kind,)*
                }
            }
        }
    };
}

kinds! {
    RequireScopes "auth.require_scopes"
    ParsePath "parse.path"
    ParseQuery "parse.query"
    ParseJson "parse.json"
    NormalizeEntity "normalize.entity"
    ValidateEntity "validate.entity"
    ValidateJsonSchema "validate.json_schema"
    TxnBegin "txn.begin"
    TxnCommit "txn.commit"
    TxnAbort "txn.abort"
    KvGet "kv.get"
    KvPut "kv.put"
    KvCasPut "kv.cas_put"
    KvDelete "kv.delete"
    BlobGet "blob.get"
    BlobPut "blob.put"
    BlobVerifyDigest "blob.verify_digest"
    IndexQuery "index.query"
    IndexUpsert "index.upsert"
    IndexDelete "index.delete"
    CacheGet "cache.get"
    CachePut "cache.put"
    ProxyFetch "proxy.fetch"
    RespondJson "respond.json"
    RespondBytes "respond.bytes"
    RespondRedirect "respond.redirect"
    RespondError "respond.error"
    EmitEvent "emit.event"
    TimeNow "time.now_iso8601"
    StringFormat "string.format"
}

impl OpKind {
    /// The operation with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Whether a scope's `actions` govern it.
    pub const fn is_storage(self) -> bool {
        matches!(self, Self::KvGet | Self::BlobGet | Self::IndexQuery)
            || (self.writes() && !matches!(self, Self::EmitEvent))
    }

    /// Whether it changes the repository.
    pub const fn writes(self) -> bool {
        self.needs_transaction() || matches!(self, Self::BlobPut)
    }

    /// Whether it may run only inside a transaction.
    pub const fn needs_transaction(self) -> bool {
        matches!(
            self,
            Self::KvPut
                | Self::KvCasPut
                | Self::KvDelete
                | Self::IndexUpsert
                | Self::IndexDelete
                | Self::EmitEvent
        )
    }

    /// Whether it ends the pipeline with a response.
    pub const fn responds(self) -> bool {
        matches!(
            self,
            Self::RespondJson | Self::RespondBytes | Self::RespondRedirect | Self::RespondError
        )
    }

    /// Whether an apply pipeline, which has no request, may use it.
    pub const fn is_allowed_in_apply(self) -> bool {
        !self.responds()
            && !matches!(
                self,
                Self::RequireScopes
                    | Self::ParsePath
                    | Self::ParseQuery
                    | Self::ParseJson
                    | Self::ProxyFetch
                    | Self::CacheGet
                    | Self::CachePut
                    | Self::BlobPut
            )
    }
}

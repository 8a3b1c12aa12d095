//! The compiled form of a schema document.
//!
//! Only `Schema::compile` builds a `Schema`, so every value has passed all checks: templates are
//! parsed, and each id refers to an existing item. Look an id up by indexing: `schema[document]`.

mod auth;
mod events;
mod header;
mod id;
mod operation;
mod packages;
mod problem;
mod route;
mod settings;
mod storage;
mod upstream;

use std::ops::Index as Lookup;

pub use auth::{PolicyAction, Scope, TagPolicy};
pub use events::{ApplyPipeline, EventType, Replication};
pub use header::is_forbidden_header;
pub use id::{
    BlobStoreId, DocumentId, EntityId, EventTypeId, IndexId, KvStoreId, RouteId, ScopeId,
    UpstreamId,
};
pub use operation::{BlobSource, CacheKind, Expected, Isolation, KeyField, Op, OpKind, Step};
pub use packages::{Packages, TagDocument, VersionDocument};
pub use problem::{Category, Problem, Rejection};
pub use route::Route;
pub use settings::{
    BlobCache, Caching, Features, Gc, Invariant, LatestPolicy, Limits, MarkedField, ResponseCache,
    RuntimeChecks, Versioning,
};
pub(crate) use storage::PathPart;
pub use storage::{BlobStore, Document, Index, IndexKey, KvStore, SortField};
pub use upstream::{HealthCheck, Retry, SecretSource, Upstream, UpstreamAuth};

use crate::entity::Entity;
use crate::router::Router;

/// A schema document that passed all checks.
#[derive(Debug)]
pub struct Schema {
    /// The name that the author gave to this kind of repository.
    pub type_id: String,
    /// What the repository is for. May be empty, like every other description.
    pub description: String,
    /// The entities, sorted by name.
    pub entities: Vec<NamedEntity>,
    /// How versions are ordered, and which of them are accepted.
    pub versioning: Versioning,
    /// The blob stores, sorted by name.
    pub blob_stores: Vec<BlobStore>,
    /// The key-value stores, sorted by name.
    pub kv_stores: Vec<KvStore>,
    /// The document types, sorted by name.
    pub documents: Vec<Document>,
    /// The indexes, sorted by name.
    pub indexes: Vec<Index>,
    /// The scopes, in document order.
    pub scopes: Vec<Scope>,
    /// The policies by route tag. They are already folded into `Route::required`.
    pub policies: Vec<TagPolicy>,
    /// The upstreams, sorted by name.
    pub upstreams: Vec<Upstream>,
    /// The two caches.
    pub caching: Caching,
    /// The limits of one request.
    pub limits: Limits,
    /// The routes, in document order.
    pub routes: Vec<Route>,
    /// Finds the position in `routes` for a method and a path.
    pub router: Router,
    /// The event types, in document order.
    pub events: Vec<EventType>,
    /// The event log, and how followers apply it.
    pub replication: Replication,
    /// Retention and blob collection.
    pub gc: Gc,
    /// The feature flags.
    pub features: Features,
    /// Where packages, versions and tags are. `None` if the schema has no such notion.
    pub packages: Option<Packages>,
    /// The declared invariants, all of which hold.
    pub invariants: Vec<Invariant>,
    /// The ids under which failed run-time checks are reported.
    pub runtime_checks: RuntimeChecks,
    /// Findings that do not prevent loading.
    pub warnings: Vec<Problem>,
}

/// An entry of `entities`.
#[derive(Debug)]
pub struct NamedEntity {
    /// Its key in `entities`.
    pub name: String,
    /// What it represents.
    pub description: String,
    /// Its fields, normalizers and constraints.
    pub entity: Entity,
}

macro_rules! lookups {
    ($($id:ident => $item:ident in $list:ident, $find:ident by $name:ident;)*) => {$(
        impl Lookup<$id> for Schema {
            type Output = $item;

            fn index(&self, id: $id) -> &$item {
                &self.$list[id.0]
            }
        }

        impl Schema {
            #[doc = concat!("Finds an item of `", stringify!($list), "` by its ", stringify!($name), ".")]
            pub fn $find(&self, $name: &str) -> Option<$id> {
                self.$list.iter().position(|item| item.$name == $name).map($id)
            }
        }
    )*};
}

lookups! {
    EntityId => NamedEntity in entities, find_entity by name;
    BlobStoreId => BlobStore in blob_stores, find_blob_store by name;
    KvStoreId => KvStore in kv_stores, find_kv_store by name;
    DocumentId => Document in documents, find_document by name;
    IndexId => Index in indexes, find_index by name;
    ScopeId => Scope in scopes, find_scope by name;
    UpstreamId => Upstream in upstreams, find_upstream by name;
    RouteId => Route in routes, find_route by id;
    EventTypeId => EventType in events, find_event by name;
}

impl Schema {
    /// The largest schema document, in bytes.
    pub const MAX_BYTES: usize = 1 << 20;
}

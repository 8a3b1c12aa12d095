//! A route: a method and a path that are served by a pipeline.

use super::id::ScopeId;
use super::operation::Step;
use crate::router::{Method, PathPattern};

/// An entry of `api.routes`.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about the pipeline")]
pub struct Route {
    /// Unique in the schema.
    pub id: String,
    /// What it does.
    pub description: String,
    /// The HTTP method.
    pub method: Method,
    /// The path below the repository, such as `/v1/{namespace}/{name}/latest`.
    pub path: String,
    /// `path`, parsed.
    pub pattern: PathPattern,
    /// The names of the path's parameters, in order.
    pub path_fields: Vec<String>,
    /// The tags that policies match.
    pub tags: Vec<String>,
    /// The pipeline. Its last step responds and has no condition.
    pub steps: Vec<Step>,
    /// The caller must hold one scope of each inner list. Neither level is ever empty. It covers
    /// the tag policies and every `auth.require_scopes` step without a condition.
    pub required: Vec<Vec<ScopeId>>,
    /// Whether the path has all of `Packages::name_fields`.
    pub names_package: bool,
    /// Whether any step reads the request body.
    pub reads_body: bool,
    /// Whether any step writes a blob, a document, an index row or an event.
    pub writes: bool,
    /// Whether it writes on behalf of the store: it is tagged `proxy`, admits readers, writes only
    /// after an unconditional `proxy.fetch`, and never reads the request body.
    pub is_ingest: bool,
    /// Whether `index.query` is its only storage operation, and it does not use `proxy.fetch`.
    pub is_listing: bool,
}

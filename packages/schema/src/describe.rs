//! Describes pipelines in plain words, for readers who do not know the operations.
//!
//! The result is text, not markup, and contains names that the schema's author chose.

use crate::model::{
    BlobSource, BlobStoreId, DocumentId, EntityId, Expected, IndexId, KeyField, Op, OpKind, Route,
    Schema, ScopeId, Step,
};
use crate::template::{Template, Text};

/// A route in plain words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RouteDescription {
    /// The route's id.
    pub id: String,
    /// Who may call it, as a sentence.
    pub access: String,
    /// Its steps, in order.
    pub steps: Vec<StepDescription>,
}

/// A step in plain words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepDescription {
    /// The operation's name.
    pub op: &'static str,
    /// The group that the operation belongs to.
    pub category: StepCategory,
    /// What the step does, as a sentence.
    pub text: String,
    /// When it runs, as a clause that can follow "if". `None` means always.
    pub condition: Option<String>,
}

/// A group of operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepCategory {
    /// Checks the caller.
    Auth,
    /// Parses, normalizes or validates input.
    Input,
    /// Begins or ends a transaction.
    Transaction,
    /// Uses documents, blobs or indexes.
    Storage,
    /// Uses a cache.
    Cache,
    /// Calls an upstream.
    Upstream,
    /// Records an event.
    Event,
    /// Computes a value.
    Value,
    /// Ends the pipeline.
    Response,
}

impl StepCategory {
    /// Its name in lowercase.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Auth => "auth",
            Self::Input => "input",
            Self::Transaction => "transaction",
            Self::Storage => "storage",
            Self::Cache => "cache",
            Self::Upstream => "upstream",
            Self::Event => "event",
            Self::Value => "value",
            Self::Response => "response",
        }
    }

    fn of(kind: OpKind) -> Self {
        use OpKind as K;
        match kind {
            K::RequireScopes => Self::Auth,
            K::ParsePath
            | K::ParseQuery
            | K::ParseJson
            | K::NormalizeEntity
            | K::ValidateEntity
            | K::ValidateJsonSchema => Self::Input,
            K::TxnBegin | K::TxnCommit | K::TxnAbort => Self::Transaction,
            K::KvGet
            | K::KvPut
            | K::KvCasPut
            | K::KvDelete
            | K::BlobGet
            | K::BlobPut
            | K::BlobVerifyDigest
            | K::IndexQuery
            | K::IndexUpsert
            | K::IndexDelete => Self::Storage,
            K::CacheGet | K::CachePut => Self::Cache,
            K::ProxyFetch => Self::Upstream,
            K::EmitEvent => Self::Event,
            K::TimeNow | K::StringFormat => Self::Value,
            K::RespondJson | K::RespondBytes | K::RespondRedirect | K::RespondError => {
                Self::Response
            }
        }
    }
}

/// Describes every route, in the order of `Schema::routes`.
pub fn describe(schema: &Schema) -> Vec<RouteDescription> {
    let routes = schema.routes.iter().map(|route| RouteDescription {
        id: route.id.clone(),
        access: describe_access(schema, route),
        steps: describe_steps(schema, &route.steps),
    });
    routes.collect()
}

/// Describes the steps of a route or of an apply pipeline.
pub fn describe_steps(schema: &Schema, steps: &[Step]) -> Vec<StepDescription> {
    let steps = steps.iter().map(|step| StepDescription {
        op: step.op.kind().name(),
        category: StepCategory::of(step.op.kind()),
        text: sentence(schema, &step.op) + ".",
        condition: step.when.as_ref().map(ToString::to_string),
    });
    steps.collect()
}

pub(crate) fn describe_access(schema: &Schema, route: &Route) -> String {
    let mut groups: Vec<String> = route.required.iter().map(|any| any_scope(schema, any)).collect();
    groups.sort();
    groups.dedup();
    format!("Requires {}.", groups.join(", and "))
}

fn any_scope(schema: &Schema, scopes: &[ScopeId]) -> String {
    let names: Vec<&str> = scopes.iter().map(|scope| schema[*scope].name.as_str()).collect();
    format!("the scope {}", names.join(" or "))
}

fn sentence(schema: &Schema, op: &Op) -> String {
    let fields = |id: &EntityId| format!("the {} fields", schema[*id].name);
    let document = |id: &DocumentId, key: &Text| format!("the {} document {key}", schema[*id].name);
    let store_of = |id: &BlobStoreId| format!("the store {}", schema[*id].name);
    let index_of = |id: &IndexId| format!("the index {}", schema[*id].name);
    let respond = |status: &u16, what: &str| format!("Respond with status {status} and {what}");
    match op {
        Op::RequireScopes { scopes } => format!("Require {}", any_scope(schema, scopes)),
        Op::ParsePath { entity } => format!("Read {} from the path", fields(entity)),
        Op::ParseQuery { out } => format!("Read the query string into ${out}"),
        Op::ParseJson { out } => format!("Read the JSON body into ${out}"),
        Op::NormalizeEntity { entity } => format!("Normalize {}", fields(entity)),
        Op::ValidateEntity { entity } => format!("Validate {}", fields(entity)),
        Op::ValidateJsonSchema { value, .. } => format!("Validate {value} against a JSON Schema"),
        Op::TxnBegin { isolation } => {
            format!("Begin a {} transaction", isolation.name().replace('_', " "))
        }
        Op::TxnCommit => "Commit the transaction".to_owned(),
        Op::TxnAbort => "Roll back the transaction".to_owned(),
        Op::KvGet { doc, key, out } => format!("Read {} into ${out}", document(doc, key)),
        Op::KvPut { doc, key, .. } => format!("Write {}", document(doc, key)),
        Op::KvCasPut { doc, key, expected, .. } => {
            format!("Write {}, or fail {}", document(doc, key), conflict(expected))
        }
        Op::KvDelete { doc, key } => format!("Delete {}", document(doc, key)),
        Op::BlobGet { store, digest, out } => {
            format!("Open the blob {digest} in {} as ${out}", store_of(store))
        }
        Op::BlobPut { store, from, out, .. } => {
            format!("Save {} in {}, with its digest in ${out}", blob(from), store_of(store))
        }
        Op::BlobVerifyDigest { digest, expected, .. } => verification(digest, expected.as_ref()),
        Op::IndexQuery { index, key, latest, out, .. } => {
            let rows = if *latest { "the latest version" } else { "rows" };
            format!("Read {rows}{} from {} into ${out}", selection(key), index_of(index))
        }
        Op::IndexUpsert { index, key, .. } => {
            format!("Add or replace a row{} in {}", selection(key), index_of(index))
        }
        Op::IndexDelete { index, key } => {
            format!("Remove the rows{} from {}", selection(key), index_of(index))
        }
        Op::CacheGet { kind, key, value_out, .. } => {
            format!("Look up {key} in the {} cache, into ${value_out}", kind.name())
        }
        Op::CachePut { kind, key, ttl, .. } => {
            format!("Keep {key} in the {} cache for {} seconds", kind.name(), ttl.as_secs())
        }
        Op::ProxyFetch { upstream, method, path, out } => {
            format!("Send {method} {path} to the upstream {}, into ${out}", schema[*upstream].name)
        }
        Op::RespondJson { status, .. } => respond(status, "JSON"),
        Op::RespondBytes { status, body, .. } => respond(status, &format!("the bytes of {body}")),
        Op::RespondRedirect { status, location } => {
            format!("Redirect to {location} with status {status}")
        }
        Op::RespondError { status, code, .. } => respond(status, &format!("the error {code}")),
        Op::EmitEvent { event, .. } => format!("Record the event {}", schema[*event].name),
        Op::TimeNow { out } => format!("Put the current time into ${out}"),
        Op::StringFormat { template, out } => format!("Put the text \"{template}\" into ${out}"),
    }
}

fn verification(digest: &Text, expected: Option<&Template>) -> String {
    let also = expected.map(|other| format!(", and {other} if that is given"));
    format!("Check that the stored blob has the digest {digest}{}", also.unwrap_or_default())
}

fn conflict(expected: &Expected) -> String {
    match expected {
        Expected::Absent => "if it exists".to_owned(),
        Expected::Value(value) => format!("if it differs from {value}"),
    }
}

fn blob(source: &BlobSource) -> String {
    match source {
        BlobSource::RequestBody => "the request body".to_owned(),
        BlobSource::Value(value) => value.to_string(),
    }
}

fn selection(key: &[KeyField]) -> String {
    let values: Vec<String> = key.iter().map(|field| field.value.to_string()).collect();
    if values.is_empty() { String::new() } else { format!(" for {}", values.join(", ")) }
}

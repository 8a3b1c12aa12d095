//! Compiles the steps of a pipeline, and the arguments of each operation.

use std::time::Duration;

use super::declarations::Declarations;
use super::expression::{condition, key, template, text};
use super::{auth, index_step, response, settings};
use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Node, all};
use crate::model::{
    BlobSource, BlobStoreId, CacheKind, Category, DocumentId, EntityId, EventTypeId, Expected,
    Isolation, Op, OpKind, Step, UpstreamId,
};
use crate::router::Method;
use crate::template::{Template, Text};

/// The steps of the array at `node`, if all of them compile.
pub(super) fn pipeline(node: &Node<'_>, declared: &Declarations) -> Option<Vec<Step>> {
    let limit = declared.ops.limits.max_pipeline_ops;
    let count = node.json.as_array().map_or(0, Vec::len);
    if count > limit {
        let message = format!("the pipeline has {count} steps, and the limit is {limit}");
        return node.fail(id::PIPELINE_LENGTH, message, "Remove steps, or split the route");
    }
    let steps = node.within(Category::Operations).items(limit)?;
    all(steps.iter().map(|node| step(node, declared)))
}

fn step(node: &Node<'_>, declared: &Declarations) -> Option<Step> {
    node.any_object()?;
    if let Some(misplaced) = node.get("when") {
        return misplaced.fail(id::UNKNOWN_KEY, "`when` is an argument", "Move it into `args`");
    }
    node.object(&["op", "args"])?;
    let kind = node.required("op", settings::op_kind)?;
    if !declared.ops.allowed.contains(&kind) {
        let message = format!("`{}` is not in `ops.allowed`", kind.name());
        node.at("op").reject(id::ALLOWED_OPS, message, "Add it there, or remove the step");
    }
    let args = node.at("args").object(&[argument_names(kind), &["when"]].concat())?;
    let when = args.optional("when", condition);
    let op = Arguments { node: &args, declared }.op(kind)?;
    Some(Step { op, when: when?, comment: node.description(), args: args.json.clone() })
}

const fn argument_names(kind: OpKind) -> &'static [&'static str] {
    match kind {
        OpKind::RequireScopes => &["scopes"],
        OpKind::ParsePath | OpKind::NormalizeEntity | OpKind::ValidateEntity => &["entity"],
        OpKind::ParseQuery | OpKind::ParseJson | OpKind::TimeNow => &["out"],
        OpKind::ValidateJsonSchema => &["schema", "value"],
        OpKind::TxnBegin => &["isolation"],
        OpKind::TxnCommit | OpKind::TxnAbort => &[],
        OpKind::KvGet => &["doc", "key", "out"],
        OpKind::KvPut => &["doc", "key", "value"],
        OpKind::KvCasPut => &["doc", "key", "value", "if_absent", "expected"],
        OpKind::KvDelete => &["doc", "key"],
        OpKind::BlobGet => &["store", "digest", "out"],
        OpKind::BlobPut => &["store", "from", "out", "out_size"],
        OpKind::BlobVerifyDigest => &["store", "digest", "algo", "expected"],
        OpKind::IndexQuery => {
            &["index", "by", "key", "limit", "latest", "after", "out", "next_out"]
        }
        OpKind::IndexUpsert => &["index", "key", "value"],
        OpKind::IndexDelete => &["index", "key"],
        OpKind::CacheGet => &["kind", "key", "hit_out", "value_out"],
        OpKind::CachePut => &["kind", "key", "ttl_seconds", "value"],
        OpKind::ProxyFetch => &["upstream", "method", "path", "out"],
        OpKind::RespondJson | OpKind::RespondBytes => &["status", "headers", "body"],
        OpKind::RespondRedirect => &["status", "location"],
        OpKind::RespondError => &["status", "code", "message"],
        OpKind::EmitEvent => &["type", "payload"],
        OpKind::StringFormat => &["template", "out"],
    }
}

/// The `args` of one step.
struct Arguments<'a> {
    node: &'a Node<'a>,
    declared: &'a Declarations,
}

/// The document type and the key of a `kv` operation.
struct Target {
    doc: DocumentId,
    key: Text,
}

impl Arguments<'_> {
    fn op(&self, kind: OpKind) -> Option<Op> {
        let Self { node, declared } = *self;
        Some(match kind {
            OpKind::RequireScopes => Op::RequireScopes {
                scopes: auth::scope_list(&node.require("scopes")?, &declared.auth.scopes)?,
            },
            OpKind::ParsePath => Op::ParsePath { entity: self.entity()? },
            OpKind::ParseQuery => {
                Op::ParseQuery { out: node.identifier_or("out", "query_params")? }
            }
            OpKind::ParseJson => Op::ParseJson { out: node.identifier_or("out", "body")? },
            OpKind::NormalizeEntity => Op::NormalizeEntity { entity: self.entity()? },
            OpKind::ValidateEntity => Op::ValidateEntity { entity: self.entity()? },
            OpKind::ValidateJsonSchema => self.validate_json_schema()?,
            OpKind::TxnBegin => self.txn_begin()?,
            OpKind::TxnCommit => Op::TxnCommit,
            OpKind::TxnAbort => Op::TxnAbort,
            OpKind::KvGet => {
                let (out, Target { doc, key }) = (self.out(), self.target()?);
                Op::KvGet { doc, key, out: out? }
            }
            OpKind::KvPut => {
                let (value, Target { doc, key }) = (self.value(), self.target()?);
                Op::KvPut { doc, key, value: value? }
            }
            OpKind::KvCasPut => {
                let (value, expected) = (self.value(), self.expected());
                let Target { doc, key } = self.target()?;
                Op::KvCasPut { doc, key, value: value?, expected: expected? }
            }
            OpKind::KvDelete => {
                self.target().map(|Target { doc, key }| Op::KvDelete { doc, key })?
            }
            OpKind::BlobGet => self.blob_get()?,
            OpKind::BlobPut => self.blob_put()?,
            OpKind::BlobVerifyDigest => self.blob_verify_digest()?,
            OpKind::IndexQuery => index_step::query(node, &declared.indexes)?,
            OpKind::IndexUpsert => index_step::upsert(node, &declared.indexes)?,
            OpKind::IndexDelete => index_step::delete(node, &declared.indexes)?,
            OpKind::CacheGet => self.cache_get()?,
            OpKind::CachePut => self.cache_put()?,
            OpKind::ProxyFetch => self.proxy_fetch()?,
            OpKind::RespondJson => response::json(node)?,
            OpKind::RespondBytes => response::bytes(node)?,
            OpKind::RespondRedirect => response::redirect(node)?,
            OpKind::RespondError => response::error(node)?,
            OpKind::EmitEvent => self.emit_event()?,
            OpKind::TimeNow => Op::TimeNow { out: node.identifier_or("out", "now")? },
            OpKind::StringFormat => {
                let out = node.identifier_or("out", "formatted");
                Op::StringFormat { template: node.required("template", text)?, out: out? }
            }
        })
    }

    fn out(&self) -> Option<String> {
        self.node.required("out", Node::identifier)
    }

    fn value(&self) -> Option<Template> {
        self.node.required("value", template)
    }

    fn entity(&self) -> Option<EntityId> {
        self.node.required("entity", |name| self.declared.entities.resolve(name)).map(EntityId)
    }

    fn blob_store(&self, name: &Node<'_>) -> Option<BlobStoreId> {
        self.declared.storage.blob_stores.resolve(name).map(BlobStoreId)
    }

    fn validate_json_schema(&self) -> Option<Op> {
        let schema =
            self.node.required("schema", |schema| self.declared.storage.json_schema(schema));
        Some(Op::ValidateJsonSchema { value: self.value()?, schema: schema? })
    }

    fn txn_begin(&self) -> Option<Op> {
        let level = self
            .node
            .optional("isolation", |name| name.choice(&Isolation::ALL, Isolation::name))?;
        Some(Op::TxnBegin { isolation: level.unwrap_or(Isolation::Serializable) })
    }

    fn target(&self) -> Option<Target> {
        let documents = &self.declared.storage.documents;
        let doc = self.node.required("doc", |name| documents.resolve(name));
        let (key, doc) = (self.node.required("key", key)?, doc?);
        let (start, required) = (key.literal_prefix(), &documents.items[doc].key_prefix);
        // A reference may supply the rest of the prefix, which is then checked at run time.
        if !(start.starts_with(required)
            || (key.literal().is_none() && required.starts_with(start)))
        {
            let message =
                format!("the key leaves the prefix of {}", quote(&documents.items[doc].name));
            return self.node.at("key").fail(
                id::KEY,
                message,
                format!("Begin it with {}", quote(required)),
            );
        }
        Some(Target { doc: DocumentId(doc), key })
    }

    fn expected(&self) -> Option<Expected> {
        let if_absent = self.node.optional("if_absent", Node::boolean)?.unwrap_or(false);
        match (if_absent, self.node.optional("expected", template)?) {
            (true, None) => Some(Expected::Absent),
            (false, Some(value)) => Some(Expected::Value(value)),
            _ => {
                let remedy = "Give either `\"if_absent\": true` or `expected`";
                self.node.fail(
                    id::INVALID_VALUE,
                    "`kv.cas_put` needs exactly one condition",
                    remedy,
                )
            }
        }
    }

    fn blob_get(&self) -> Option<Op> {
        let store = self.node.required("store", |name| self.blob_store(name));
        let digest = self.node.required("digest", text);
        Some(Op::BlobGet { out: self.out()?, store: store?, digest: digest? })
    }

    fn blob_put(&self) -> Option<Op> {
        let store = self.node.required("store", |name| self.blob_store(name));
        let from = self.node.optional("from", blob_source);
        let out = self.node.identifier_or("out", "digest");
        let out_size = self.node.identifier_or("out_size", "blob_size")?;
        Some(Op::BlobPut {
            store: store?,
            from: from?.unwrap_or(BlobSource::RequestBody),
            out: out?,
            out_size,
        })
    }

    fn blob_verify_digest(&self) -> Option<Op> {
        self.node.fixed("algo", &["sha256"]);
        let store = self.node.optional("store", |name| self.blob_store(name));
        let expected = self.node.optional("expected", template);
        let digest = self.node.required("digest", text)?;
        Some(Op::BlobVerifyDigest { store: store?, digest, expected: expected? })
    }

    fn cache_kind(&self) -> Option<CacheKind> {
        self.node.required("kind", |name| name.choice(&CacheKind::ALL, CacheKind::name))
    }

    fn cache_get(&self) -> Option<Op> {
        let (kind, key) = (self.cache_kind(), self.node.required("key", key));
        let hit_out = self.node.identifier_or("hit_out", "cache_hit");
        let value_out = self.node.identifier_or("value_out", "cached_value")?;
        Some(Op::CacheGet { kind: kind?, key: key?, hit_out: hit_out?, value_out })
    }

    fn cache_put(&self) -> Option<Op> {
        let (key, value) = (self.node.required("key", key), self.value());
        let ttl =
            self.node.optional("ttl_seconds", |ttl| ttl.number(1..=settings::MAX_TTL_SECONDS));
        let kind = self.cache_kind()?;
        let default = match kind {
            CacheKind::Response => self.declared.caching.response.default_ttl,
            CacheKind::Blob => self.declared.caching.blob.default_ttl,
        };
        Some(Op::CachePut {
            kind,
            key: key?,
            ttl: ttl?.map_or(default, Duration::from_secs),
            value: value?,
        })
    }

    fn proxy_fetch(&self) -> Option<Op> {
        let upstream = self.node.required("upstream", |name| self.declared.upstreams.resolve(name));
        let method = self
            .node
            .optional("method", |name| name.choice(&[Method::Get, Method::Head], Method::as_str));
        let (out, path) = (self.out(), self.node.required("path", text)?);
        let start = path.literal_prefix();
        if !start.starts_with('/') || start.starts_with("//") {
            let message = "the path is not below the upstream's `base_url`";
            return self.node.at("path").fail(id::UPSTREAM_URL, message, "Begin it with one `/`");
        }
        let method = method?.unwrap_or(Method::Get);
        Some(Op::ProxyFetch { upstream: UpstreamId(upstream?), method, path, out: out? })
    }

    fn emit_event(&self) -> Option<Op> {
        let event = self.node.required("type", |name| self.declared.events.resolve(name));
        let payload = self.node.required("payload", template)?;
        Some(Op::EmitEvent { event: EventTypeId(event?), payload })
    }
}

fn blob_source(node: &Node<'_>) -> Option<BlobSource> {
    if node.string()? == "request.body" {
        return Some(BlobSource::RequestBody);
    }
    let source = template(node)?;
    // A constant is far more likely a variable without its `$` than the intended content.
    if source.constant().is_some() {
        let remedy = "Write `request.body`, or a variable such as `$fetched.body`";
        return node.fail(id::INVALID_VALUE, "this is not a source of bytes", remedy);
    }
    Some(BlobSource::Value(source))
}

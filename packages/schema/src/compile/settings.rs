//! Compiles the sections that refer to nothing else: versioning, caches, operations and features.

use std::time::Duration;

use super::index::{ORDERS, order_name};
use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Node, is_header_name};
use crate::model::{
    BlobCache, Caching, Features, LatestPolicy, Limits, OpKind, ResponseCache, Versioning,
};
use crate::sort_key::Order;

pub(super) const MAX_TTL_SECONDS: u64 = 365 * 86_400;
const DEFAULT_TTL_SECONDS: u64 = 300;
const MAX_VARY_HEADERS: usize = 8;
const MAX_LISTED_OPS: usize = 64;

/// The `ops` section.
pub(super) struct Ops {
    pub(super) allowed: Vec<OpKind>,
    pub(super) limits: Limits,
}

pub(super) fn versioning(entities: &Node<'_>) -> Versioning {
    let node = entities
        .section("versioning", &["scheme", "ordering", "allow_prerelease", "latest_policy"]);
    let order = |key| node.get(key).and_then(|name| name.choice(&ORDERS, order_name));
    let (scheme, ordering) = (order("scheme"), order("ordering"));
    if scheme.is_some() && ordering.is_some() && scheme != ordering {
        let message = "`ordering` differs from `scheme`";
        node.at("ordering").reject(id::UNSUPPORTED, message, "Give both the same value");
    }
    let latest = node.section("latest_policy", &["enabled", "monotonic", "exclude_prerelease"]);
    Versioning {
        ordering: ordering.or(scheme).unwrap_or(Order::Semver),
        allow_prerelease: node.flag("allow_prerelease", true),
        latest_policy: LatestPolicy {
            enabled: latest.flag("enabled", true),
            monotonic: latest.flag("monotonic", false),
            exclude_prerelease: latest.flag("exclude_prerelease", true),
        },
    }
}

pub(super) fn caching(root: &Node<'_>) -> Caching {
    let node = root.section("caching", &["response_cache", "blob_cache"]);
    let common = ["enabled", "max_bytes", "max_entry_bytes", "default_ttl_seconds", "eviction"];
    let response =
        node.section("response_cache", &[&common[..], &["vary_headers", "revalidate"]].concat());
    let blob = node.section("blob_cache", &[&common[..], &["pin_on_access"]].concat());
    for cache in [&response, &blob] {
        cache.section("eviction", &["policy"]).fixed("policy", &["lru"]);
    }
    let size = |cache: &Node<'_>, key| cache.limit(key, 1..=u64::MAX);
    let ttl = |cache: &Node<'_>| {
        Duration::from_secs(cache.number_or(
            "default_ttl_seconds",
            DEFAULT_TTL_SECONDS,
            1..=MAX_TTL_SECONDS,
        ))
    };
    let revalidate = response.section("revalidate", &["use_etag", "use_last_modified"]);
    let vary = response.list("vary_headers", MAX_VARY_HEADERS);
    Caching {
        response: ResponseCache {
            enabled: response.flag("enabled", node.has("response_cache")),
            vary_headers: vary.iter().filter_map(header_name).collect(),
            max_entry_bytes: size(&response, "max_entry_bytes"),
            max_bytes: size(&response, "max_bytes"),
            default_ttl: ttl(&response),
            use_etag: revalidate.flag("use_etag", true),
            use_last_modified: revalidate.flag("use_last_modified", true),
        },
        blob: BlobCache {
            enabled: blob.flag("enabled", node.has("blob_cache")),
            pin_on_access: blob.flag("pin_on_access", false),
            max_bytes: size(&blob, "max_bytes"),
            max_entry_bytes: size(&blob, "max_entry_bytes"),
            default_ttl: ttl(&blob),
        },
    }
}

fn header_name(node: &Node<'_>) -> Option<String> {
    let name = node.string()?;
    if name == "*" || !is_header_name(name) {
        let message = format!("{} is not the name of a header", quote(name));
        return node.fail(id::INVALID_VALUE, message, "Write a name such as `Accept`");
    }
    Some(name.to_ascii_lowercase())
}

pub(super) fn ops(root: &Node<'_>) -> Ops {
    let node = root.section("ops", &["closed_world", "allowed", "limits"]);
    if !node.flag("closed_world", true) {
        let message = "pipelines can use only the built-in operations";
        node.at("closed_world").reject(id::CLOSED_WORLD, message, "Set it to true");
    }
    let listed: Vec<OpKind> =
        node.list("allowed", MAX_LISTED_OPS).iter().filter_map(op_kind).collect();
    let is_restricted = node.at("allowed").json.is_array();
    let allowed = OpKind::ALL.into_iter().filter(|op| !is_restricted || listed.contains(op));
    Ops { allowed: allowed.collect(), limits: limits(&node) }
}

/// The operation that the string at `node` names.
pub(super) fn op_kind(node: &Node<'_>) -> Option<OpKind> {
    let name = node.string()?;
    OpKind::from_name(name).or_else(|| {
        let remedy = node.suggest(name, &OpKind::ALL.map(OpKind::name)).unwrap_or_default();
        node.fail(id::ALLOWED_OPS, format!("there is no operation {}", quote(name)), remedy)
    })
}

fn limits(ops: &Node<'_>) -> Limits {
    let node = ops.section(
        "limits",
        &[
            "max_pipeline_ops",
            "max_request_body_bytes",
            "max_json_bytes",
            "max_kv_value_bytes",
            "max_cpu_ms_per_request",
            "max_io_ops_per_request",
        ],
    );
    let highest = Limits::HIGHEST;
    let cpu_ms = u64::try_from(highest.max_cpu.as_millis()).expect("it is under a second");
    Limits {
        max_pipeline_ops: node.limit("max_pipeline_ops", 1..=highest.max_pipeline_ops),
        max_request_body_bytes: node
            .limit("max_request_body_bytes", 1..=highest.max_request_body_bytes),
        max_json_bytes: node.limit("max_json_bytes", 1..=highest.max_json_bytes),
        max_kv_value_bytes: node.limit("max_kv_value_bytes", 1..=highest.max_kv_value_bytes),
        max_cpu: Duration::from_millis(node.limit("max_cpu_ms_per_request", 1..=cpu_ms)),
        max_io_ops: node.limit("max_io_ops_per_request", 1..=highest.max_io_ops),
    }
}

/// Reads `features`, except for `gc_enabled`, which becomes part of `Gc`.
pub(super) fn features(root: &Node<'_>) -> Features {
    let node = root.section(
        "features",
        &["mutable_tags", "allow_overwrite_artifacts", "proxy_enabled", "gc_enabled"],
    );
    Features {
        mutable_tags: node.flag("mutable_tags", true),
        allow_overwrite_artifacts: node.flag("allow_overwrite_artifacts", false),
        proxy_enabled: node.flag("proxy_enabled", true),
    }
}

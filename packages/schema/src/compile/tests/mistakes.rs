//! One mistake at a time, and the check that reports it.

use serde_json::json;

use super::{changed, checks, firmware, problems, with};

/// Each line has the expected check, a JSON pointer, and the new value; no value removes it.
/// No other check may fail, so that a mistake is not echoed by whatever refers to its place.
fn assert_reported(table: &str) {
    for line in table.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let (check, change) = line.split_once(' ').expect(line);
        let (pointer, value) = change.split_once(' ').unwrap_or((change, ""));
        let value = (!value.is_empty()).then(|| serde_json::from_str(value).expect(line));
        let found = problems(changed(firmware(), pointer, value).to_string());
        let mut failed = checks(&found);
        failed.dedup();
        assert_eq!(failed, [check], "{line}: {found:#?}");
    }
}

#[test]
fn sections_are_checked() {
    assert_reported(
        r#"
        layout.unsupported /schema_version "2.0"
        layout.unknown_key /indexs {}
        layout.missing_key /type_id
        layout.invalid_name /events/types/- {"name": "../x"}
        layout.duplicate_name /events/types/- {"name": "image.added"}
        layout.unsupported /events/types/0/durable false
        json_schema.valid /events/types/0/schema {"$ref": "file:///x"}
        ops.closed_world /ops/closed_world false
        limits.exceeded /ops/limits/max_json_bytes 10485761
        limits.exceeded /ops/limits/max_io_ops_per_request -1
        capabilities.declared /capabilities/storage ["blob", "kv"]
        entities.valid /entities/image/constraints [{"field": "board", "regex": "(a{999}){999}"}]
        gc.schedule /gc/sweep/schedule/rrule "FREQ=OFTEN"
        gc.marks /gc/sweep/mark/mark_blobs_by ["channel.sum"]
        packages.consistent /packages/name "{board}-{release}"
        packages.consistent /packages/tags
        packages.consistent /packages/versions/index
        packages.consistent /packages/routes/publish "mirror"
        packages.consistent /packages/tags/document "image"
        "#,
    );
}

#[test]
fn storage_stays_inside_its_prefix() {
    assert_reported(
        r#"
        storage.root /storage/kv_stores/records/root "/"
        storage.root /storage/kv_stores/records/root "a/../b"
        storage.root /storage/kv_stores/records/root ".coffer/x"
        storage.root /storage/kv_stores/records/root "C:\\data"
        storage.overlap /storage/kv_stores/records/root "fw"
        storage.overlap /storage/kv_stores/records/root "fw/images/kv"
        storage.overlap /replication/log/key_prefix "image/"
        storage.blob_path /storage/blob_stores/images/addressing/path_template "{digest:0:2}"
        storage.blob_path /storage/blob_stores/images/addressing/path_template "../{digest}"
        storage.blob_path /storage/blob_stores/images/addressing/path_template "{name}/{digest}"
        storage.blob_path /storage/blob_stores/images/addressing/path_template "{digest:63:2}/{digest}"
        layout.unknown_reference /storage/documents/image/store "nowhere"
        storage.key /storage/documents/image/key_template "image/$board"
        storage.key /api/routes/0/pipeline/4/args/key "image/../{board}"
        storage.key /api/routes/0/pipeline/4/args/key "channel/{board}"
        indexes.fields /indexes/releases/keys/0/sort/0 "release:down"
        indexes.unique_keys /indexes/releases/keys/- {"name": "newest", "fields": ["board"]}
        indexes.fields /api/routes/0/pipeline/5/args/value {}
        indexes.fields /api/routes/1/pipeline/0/args/key {"release": "1"}
        indexes.fields /api/routes/1/pipeline/0/args/key {}
        "#,
    );
}

#[test]
fn pipelines_and_routes_are_checked() {
    assert_reported(
        r#"
        ops.allowed /api/routes/0/pipeline/0/op "exec.shell"
        entities.references /api/routes/0/pipeline/0/args/entity "widget"
        pipeline.length /ops/limits/max_pipeline_ops 8
        layout.unknown_key /api/routes/0/pipeline/0/when {"is_null": "x"}
        pipeline.variables /api/routes/0/pipeline/2/args/digest "$digets"
        pipeline.variables /api/routes/1/pipeline/1/args/message "{release}"
        pipeline.variables /api/routes/1/pipeline/1/args/message "{event.id}"
        pipeline.variables /api/routes/1/pipeline/1/args/message "{principal.key}"
        template.valid /api/routes/1/pipeline/1/args/message "{request.header.Cookie}"
        condition.valid /api/routes/1/pipeline/1/args/when {"is_big": "$rows"}
        pipeline.responds /api/routes/1/pipeline/2
        pipeline.responds /api/routes/1/pipeline []
        layout.invalid_value /api/routes/1/pipeline/2/args/status 200
        limits.exceeded /api/routes/1/pipeline/0/args/limit 1001
        pipeline.headers /api/routes/0/pipeline/8/args/headers/Set-Cookie "a=b"
        pipeline.headers /api/routes/0/pipeline/8/args/headers/X-Sum "a\r\nb"
        layout.invalid_value /api/routes/2/pipeline/1/args/from "fetched.body"
        routes.unique_ids /api/routes/1/id "upload"
        routes.path /api/routes/1/path "/vendor/{release}/{board}"
        routes.path /api/routes/1/path "/-/{board}"
        routes.path /api/routes/1/path "/schema/{board}"
        pipeline.apply /replication/apply_pipelines/add/- {"op": "respond.json"}
        pipeline.apply /replication/apply_pipelines/add/2
        "#,
    );
}

#[test]
fn readers_cannot_write() {
    assert_reported(
        r#"
        auth.scope_actions /api/routes/0/tags []
        auth.scope_actions /api/routes/0/tags ["proxy"]
        auth.scope_actions /api/routes/2/tags []
        auth.scope_actions /api/routes/2/pipeline/1/args/from "request.body"
        auth.scope_actions /api/routes/2/pipeline/0/args/when {"is_null": "{board}"}
        auth.scope_actions /api/routes/1/pipeline/1 {"op": "emit.event", "args": {"type": "image.added", "payload": {}}}
        auth.scope_actions /auth/policies/0/require/scopes/- "read"
        layout.unsupported /auth/policies/0/effect "deny"
        auth.policy_actions /auth/scopes/1/policy_actions ["coffer:ReadPackage"]
        auth.scope_required /auth/scopes/0/name "look"
        "#,
    );
}

#[test]
fn upstreams_are_bounded_and_hold_no_secrets() {
    assert_reported(
        r#"
        upstreams.bounded /upstreams/vendor/timeouts_ms
        upstreams.bounded /upstreams/vendor/retry/max_attempts 6
        upstreams.url /upstreams/vendor/base_url "file:///x"
        upstreams.url /upstreams/vendor/base_url "https://"
        upstreams.url /upstreams/vendor/base_url "https://a.invalid:0"
        upstreams.url /upstreams/vendor/base_url "https://a.invalid/%2e%2e"
        upstreams.url /api/routes/2/pipeline/0/args/path "//other.invalid/"
        upstreams.secret /upstreams/vendor/auth/key_env "COFFER_ROOT_KEY"
        upstreams.secret /upstreams/vendor/auth/key_secret "vendor"
        layout.invalid_value /upstreams/vendor/auth/header "Host"
        "#,
    );
}

#[test]
fn declared_checks_are_evaluated() {
    assert_reported(
        r#"
        fw.channels_stay /features/mutable_tags true
        fw.write_once /api/routes/0/pipeline/4/args {"doc": "image", "key": "image/x", "value": 1, "expected": null}
        fw.names /validation/load_time_checks/0/require {"unique": ["api.routes[].method"]}
        invariants.assertion /entities/versioning/latest_policy/monotonic
        invariants.assertion /invariants/global/0/assert {}
        invariants.assertion /invariants/global/0/assert/implies/1
        "#,
    );
}

#[test]
fn versions_cannot_be_replaceable_and_immutable() {
    let document = with("/features/allow_overwrite_artifacts", json!(true));
    let document = changed(document, "/gc/retention/immutable_after_publish", Some(json!(true)));
    let document = changed(document, "/capabilities", None);
    assert_eq!(checks(&problems(document.to_string())), ["features.consistent"]);
}

#[test]
fn the_regular_expressions_of_a_document_are_limited() {
    let rules = vec![json!({"field": "name", "regex": "a"}); 64];
    let mut document = firmware();
    for name in ["a", "b", "c", "d", "e"] {
        document["entities"][name] = json!({"fields": {"name": {}}, "constraints": rules});
    }
    assert_eq!(checks(&problems(document.to_string())), ["limits.exceeded"]);
}

//! The ids of the built-in checks. They are part of the interface: scripts match on them.

macro_rules! checks {
    ($($name:ident $id:literal)*) => {
        $(pub(crate) const $name: &str = $id;)*

        /// The ids of all built-in load-time checks.
        pub const CHECK_IDS: &[&str] = &[$($id),*];
    };
}

checks! {
    JSON_SIZE "json.size"
    JSON_SYNTAX "json.syntax"
    DUPLICATE_KEY "json.duplicate_key"
    UNKNOWN_KEY "layout.unknown_key"
    MISSING_KEY "layout.missing_key"
    INVALID_VALUE "layout.invalid_value"
    INVALID_NAME "layout.invalid_name"
    DUPLICATE_NAME "layout.duplicate_name"
    UNKNOWN_REFERENCE "layout.unknown_reference"
    UNSUPPORTED "layout.unsupported"
    LIMIT "limits.exceeded"
    CAPABILITIES "capabilities.declared"
    ENTITY "entities.valid"
    ENTITY_REFERENCES "entities.references"
    JSON_SCHEMA "json_schema.valid"
    TEMPLATE "template.valid"
    CONDITION "condition.valid"
    ROOT "storage.root"
    OVERLAP "storage.overlap"
    BLOB_PATH "storage.blob_path"
    KEY "storage.key"
    INDEX_FIELDS "indexes.fields"
    UNIQUE_INDEX_KEYS "indexes.unique_keys"
    PACKAGES "packages.consistent"
    FEATURES "features.consistent"
    MARKS "gc.marks"
    SCHEDULE "gc.schedule"
    CLOSED_WORLD "ops.closed_world"
    ALLOWED_OPS "ops.allowed"
    PIPELINE_LENGTH "pipeline.length"
    VARIABLES "pipeline.variables"
    RESPONDS "pipeline.responds"
    TRANSACTIONS "pipeline.transactions"
    APPLY "pipeline.apply"
    HEADERS "pipeline.headers"
    UNIQUE_ROUTE_IDS "routes.unique_ids"
    ROUTE_PATH "routes.path"
    BOUNDED_UPSTREAM "upstreams.bounded"
    UPSTREAM_URL "upstreams.url"
    UPSTREAM_SECRET "upstreams.secret"
    SCOPE_REQUIRED "auth.scope_required"
    SCOPE_ACTIONS "auth.scope_actions"
    POLICY_ACTIONS "auth.policy_actions"
    ASSERTION "invariants.assertion"
}

//! The parts of a schema as tables of text, which the console and the command line show as they are.

use std::fmt::Display;
use std::time::Duration;

use coffer_mgmt_api::DescriptionTable;
use coffer_package_registries::RepositoryState;
use coffer_repo_schema::entity::{Field, Normalizer};
use coffer_repo_schema::sort_key::{Direction, Order};
use coffer_repo_schema::{Caching, Gc, IndexKey, Limits, NamedEntity, Schema, ScopeId};
use coffer_types::Timestamp;

pub(super) fn overview(schema: &Schema) -> Vec<DescriptionTable> {
    let packages = schema.packages.as_ref().map(|packages| packages.name_fields.join("/"));
    let header = [
        ("Type", schema.type_id.clone()),
        ("Description", schema.description.clone()),
        ("Package names", packages.unwrap_or_else(|| "none".to_owned())),
    ];
    let counts = [
        ("Entities", schema.entities.len()),
        ("Blob stores", schema.blob_stores.len()),
        ("Document types", schema.documents.len()),
        ("Indexes", schema.indexes.len()),
        ("Routes", schema.routes.len()),
        ("Scopes", schema.scopes.len()),
        ("Upstreams", schema.upstreams.len()),
        ("Event types", schema.events.len()),
    ];
    let counts = counts.map(|(part, count)| [part.to_owned(), count.to_string()]);
    let invariants = schema.invariants.iter().map(|it| [it.id.clone(), it.description.clone()]);
    vec![
        settings("Schema", header),
        table("Contents", ["Part", "Count"], counts),
        table("Invariants", ["ID", "Description"], invariants),
    ]
}

pub(super) fn entities(schema: &Schema) -> Vec<DescriptionTable> {
    let (versioning, latest) = (&schema.versioning, schema.versioning.latest_policy);
    let ordering = match versioning.ordering {
        Order::Text => "text",
        Order::Number => "number",
        Order::Semver => "semver",
    };
    let versioning = [
        ("Ordering", ordering.to_owned()),
        ("Prereleases allowed", yes_or_no(versioning.allow_prerelease)),
        ("Latest enabled", yes_or_no(latest.enabled)),
        ("Latest never decreases", yes_or_no(latest.monotonic)),
        ("Latest skips prereleases", yes_or_no(latest.exclude_prerelease)),
    ];
    schema.entities.iter().map(entity).chain([settings("Versioning", versioning)]).collect()
}

fn entity(NamedEntity { name, entity, .. }: &NamedEntity) -> DescriptionTable {
    let normalizer = |normalizer: &Normalizer| match normalizer {
        Normalizer::Trim => "trim".to_owned(),
        Normalizer::Lower => "lower".to_owned(),
        Normalizer::Replace { from, to } => format!("replace:{from}:{to}"),
    };
    let row = |field: &Field| {
        [
            field.name.clone(),
            field.kind.name().to_owned(),
            yes_or_no(field.optional),
            yes_or_no(entity.primary_key.contains(&field.name)),
            list(field.normalizers.iter().map(normalizer)),
            list(field.constraints.iter().map(|constraint| constraint.regex.as_str())),
        ]
    };
    let columns = ["Field", "Type", "Optional", "Primary key", "Normalizers", "Must match"];
    table(&format!("Entity {name}"), columns, entity.fields.iter().map(row))
}

pub(super) fn storage(schema: &Schema) -> Vec<DescriptionTable> {
    let blob_stores = schema.blob_stores.iter().map(|it| {
        let (smallest, largest) = (size(it.min_blob_bytes), size(it.max_blob_bytes));
        [it.name.clone(), it.root.clone(), it.path_template.clone(), smallest, largest]
    });
    let kv_stores = schema.kv_stores.iter().map(|it| [it.name.clone(), it.root.clone()]);
    let documents = schema.documents.iter().map(|it| {
        let (store, json_schema) = (schema[it.store].name.clone(), it.schema_name.clone());
        [it.name.clone(), store, it.key_template.clone(), json_schema.unwrap_or_default()]
    });
    let indexes = schema.indexes.iter().flat_map(|index| {
        index.keys.iter().map(|key| {
            let (name, source) = (index.name.clone(), schema[index.source].name.clone());
            [name, source, key.name.clone(), list(&key.fields), sort(key), yes_or_no(key.unique)]
        })
    });
    vec![
        table("Blob stores", ["Name", "Root", "Path", "Smallest", "Largest"], blob_stores),
        table("Key-value stores", ["Name", "Root"], kv_stores),
        table("Documents", ["Name", "Store", "Key", "JSON Schema"], documents),
        table("Indexes", ["Name", "Document", "Key", "Fields", "Sort", "Unique"], indexes),
    ]
}

fn sort(key: &IndexKey) -> String {
    list(key.sort.iter().map(|sort| match sort.direction {
        Direction::Ascending => format!("{} ascending", sort.field),
        Direction::Descending => format!("{} descending", sort.field),
    }))
}

pub(super) fn policies(schema: &Schema) -> Vec<DescriptionTable> {
    let rows = schema.policies.iter();
    let rows = rows.map(|it| [it.name.clone(), list(&it.tags), any_scope(schema, &it.scopes)]);
    vec![table("Policies", ["Name", "Route tags", "Required scope"], rows)]
}

/// Scopes of which the caller needs one.
pub(super) fn any_scope(schema: &Schema, scopes: &[ScopeId]) -> String {
    scopes.iter().map(|scope| &*schema[*scope].name).collect::<Vec<_>>().join(" or ")
}

pub(super) fn features(schema: &Schema) -> Vec<DescriptionTable> {
    let flags = [
        ("mutable_tags", schema.features.mutable_tags),
        ("allow_overwrite_artifacts", schema.features.allow_overwrite_artifacts),
        ("proxy_enabled", schema.features.proxy_enabled),
    ];
    let flags = flags.map(|(flag, is_on)| [flag.to_owned(), yes_or_no(is_on)]);
    let events = schema.events.iter().map(|event| {
        let apply = event.apply.map(|index| schema.replication.apply_pipelines[index].name.clone());
        [event.name.clone(), event.description.clone(), apply.unwrap_or_default()]
    });
    vec![
        table("Feature flags", ["Flag", "Enabled"], flags),
        caching(&schema.caching),
        limits(schema.limits),
        retention(&schema.gc),
        table("Events", ["Type", "Description", "Apply pipeline"], events),
    ]
}

fn caching(Caching { response, blob }: &Caching) -> DescriptionTable {
    let rows = [
        ("Response cache enabled", yes_or_no(response.enabled)),
        ("Response lifetime", duration(response.default_ttl)),
        ("Responses vary by", list(&response.vary_headers)),
        ("Largest response", size(response.max_entry_bytes)),
        ("Blob cache enabled", yes_or_no(blob.enabled)),
        ("Blob cache size", size(blob.max_bytes)),
        ("A hit renews a blob's lifetime", yes_or_no(blob.pin_on_access)),
    ];
    settings("Caching", rows)
}

fn limits(limits: Limits) -> DescriptionTable {
    let rows = [
        ("Steps per pipeline", limits.max_pipeline_ops.to_string()),
        ("Request body", size(limits.max_request_body_bytes)),
        ("JSON value", size(limits.max_json_bytes as u64)),
        ("Document", size(limits.max_kv_value_bytes as u64)),
        ("CPU time per request", format!("{} ms", limits.max_cpu.as_millis())),
        ("Storage operations per request", limits.max_io_ops.to_string()),
    ];
    settings("Limits", rows)
}

fn retention(gc: &Gc) -> DescriptionTable {
    let kept =
        gc.keep_last_n_versions.map(|count| format!("the last {count}, and all tagged ones"));
    let schedule = gc.schedule.as_ref().map_or("only on request", |schedule| schedule.as_str());
    let rows = [
        ("Sweeps enabled", yes_or_no(gc.enabled)),
        ("Schedule", schedule.to_owned()),
        ("Versions kept", kept.unwrap_or_else(|| "all".to_owned())),
        ("Versions are immutable", yes_or_no(gc.immutable_after_publish)),
        ("Grace period of unreferenced blobs", duration(gc.grace)),
    ];
    settings("Retention", rows)
}

pub(super) fn status(state: &RepositoryState) -> Vec<DescriptionTable> {
    let caches = state.caches.iter();
    let caches =
        caches.map(|it| [it.kind.name().to_owned(), it.entries.to_string(), size(it.bytes)]);
    let last = state.sweeps.last.as_ref();
    let sweeps = [
        ("Last sweep", last.map_or_else(|| "never".to_owned(), |last| time(last.time))),
        ("Versions deleted", last.map_or(0, |last| last.versions).to_string()),
        ("Blobs deleted", last.map_or(0, |last| last.blobs).to_string()),
        ("Next sweep", state.sweeps.next.map_or_else(|| "not scheduled".to_owned(), time)),
    ];
    vec![table("Caches", ["Cache", "Entries", "Size"], caches), settings("Sweeps", sweeps)]
}

fn table<const N: usize>(
    title: &str,
    columns: [&str; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> DescriptionTable {
    DescriptionTable {
        title: title.to_owned(),
        columns: columns.map(str::to_owned).into(),
        rows: rows.into_iter().map(Vec::from).collect(),
    }
}

fn settings<const N: usize>(title: &str, rows: [(&str, String); N]) -> DescriptionTable {
    table(title, ["Name", "Value"], rows.map(|(name, value)| [name.to_owned(), value]))
}

fn list(values: impl IntoIterator<Item = impl Display>) -> String {
    values.into_iter().map(|value| value.to_string()).collect::<Vec<_>>().join(", ")
}

fn yes_or_no(value: bool) -> String {
    if value { "yes" } else { "no" }.to_owned()
}

fn size(bytes: u64) -> String {
    in_largest_unit(
        bytes,
        &[(1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")],
        "B",
    )
}

fn duration(duration: Duration) -> String {
    in_largest_unit(duration.as_secs(), &[(86_400, "d"), (3_600, "h"), (60, "min")], "s")
}

/// A limit is never rounded: it is shown in the largest unit that divides it.
fn in_largest_unit(number: u64, units: &[(u64, &str)], smallest: &str) -> String {
    let unit = units.iter().find(|(factor, _)| number > 0 && number.is_multiple_of(*factor));
    let (factor, name) = unit.copied().unwrap_or((1, smallest));
    format!("{} {name}", number / factor)
}

fn time(time: Timestamp) -> String {
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    let time = jiff::Timestamp::from_second(seconds).unwrap_or(jiff::Timestamp::MAX);
    time.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()
}

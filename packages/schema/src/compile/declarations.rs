//! Everything that a pipeline can refer to, compiled before the pipelines are.

use serde_json::Value as Json;

use super::auth::{self, Auth};
use super::index::{self, VersionOrder};
use super::settings::{self, Ops};
use super::storage::{self, Storage};
use super::table::Table;
use super::{expression, upstream};
use crate::check::id;
use crate::check::node::Node;
use crate::model::{Caching, Category, EventType, Index, NamedEntity, Upstream, Versioning};

const MAX_ENTITIES: usize = 32;
const MAX_EVENT_TYPES: usize = 64;

pub(super) struct Declarations {
    pub(super) entities: Table<NamedEntity>,
    pub(super) versioning: Versioning,
    pub(super) storage: Storage,
    pub(super) indexes: Table<Index>,
    pub(super) auth: Auth,
    pub(super) upstreams: Table<Upstream>,
    pub(super) caching: Caching,
    pub(super) ops: Ops,
    pub(super) events: Table<EventType>,
}

pub(super) fn declarations(root: &Node<'_>) -> Declarations {
    let stored = root.within(Category::Storage);
    let entities = entities(&stored.at("entities"));
    let versioning = settings::versioning(&stored.at("entities"));
    let storage = storage::storage(&stored);
    // `packages` is compiled last, because it refers to indexes and routes.
    let version_field =
        root.json.pointer("/packages/versions/version_field").and_then(Json::as_str);
    let order =
        VersionOrder { field: version_field.unwrap_or("version"), order: versioning.ordering };
    Declarations {
        indexes: index::indexes(&stored, &storage, &order),
        auth: auth::auth(&root.within(Category::Authorization)),
        upstreams: upstream::upstreams(&root.within(Category::Routes)),
        caching: settings::caching(&stored),
        ops: settings::ops(&root.within(Category::Operations)),
        events: event_types(&stored, &storage),
        entities,
        versioning,
        storage,
    }
}

fn entities(node: &Node<'_>) -> Table<NamedEntity> {
    // `versioning` is a setting, which the layout puts among the entities.
    let mut entries = node.entries(MAX_ENTITIES + usize::from(node.has("versioning")));
    entries.retain(|entry| entry.name != "versioning");
    Table::new("entity").unknown_fails(id::ENTITY_REFERENCES).of_entries(entries, |name, node| {
        let entity = expression::entity(node)?;
        Some(NamedEntity { name, description: node.description(), entity })
    })
}

fn event_types(root: &Node<'_>, storage: &Storage) -> Table<EventType> {
    let types = root.section("events", &["types"]).list("types", MAX_EVENT_TYPES);
    Table::new("event type").of_items(&types, "name", |name, node| {
        node.object(&["name", "durable", "schema"])?;
        node.fixed_flag("durable", true, "every event is stored with the change that it describes");
        let schema = node.optional("schema", |schema| storage.json_schema(schema))?;
        Some(EventType { name, description: node.description(), schema, apply: None })
    })
}

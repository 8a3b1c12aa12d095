//! Compiles `indexes`.

use serde_json::Value as Json;

use super::storage::Storage;
use super::table::Table;
use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Node, is_identifier};
use crate::model::{Document, DocumentId, Index, IndexKey, SortField};
use crate::sort_key::{Direction, Order};

const MAX_INDEXES: usize = 32;
const MAX_KEYS: usize = 4;
const MAX_FIELDS: usize = 8;

/// What decides how a sort field compares, if the index does not say.
pub(super) struct VersionOrder<'a> {
    pub(super) field: &'a str,
    pub(super) order: Order,
}

struct Compiler<'a> {
    storage: &'a Storage,
    versions: &'a VersionOrder<'a>,
}

pub(super) fn indexes(
    root: &Node<'_>,
    storage: &Storage,
    versions: &VersionOrder<'_>,
) -> Table<Index> {
    let compiler = Compiler { storage, versions };
    let mut key_names = Vec::new();
    Table::new("index").of_entries(root.at("indexes").entries(MAX_INDEXES), |name, node| {
        let index = compiler.index(name, node)?;
        for (position, key) in index.keys.iter().enumerate() {
            if key_names.contains(&key.name) {
                let message = format!("another index key is also called {}", quote(&key.name));
                let place = node.at("keys").item(position).at("name");
                place.reject(id::UNIQUE_INDEX_KEYS, message, "Rename one of them");
            }
            key_names.push(key.name.clone());
        }
        Some(index)
    })
}

impl Compiler<'_> {
    fn index(&self, name: String, node: &Node<'_>) -> Option<Index> {
        node.object(&["name", "source_document", "keys", "materialization"])?;
        let materialization = node.section("materialization", &["mode", "trigger"]);
        materialization.fixed("mode", &["incremental"]);
        materialization.fixed("trigger", &["on_commit"]);
        let source =
            node.required("source_document", |name| self.storage.documents.resolve(name))?;
        let document = &self.storage.documents.items[source];
        let keys = node.require("keys")?.non_empty(MAX_KEYS, |key| self.key(key, document))?;
        Some(Index { name, description: node.description(), source: DocumentId(source), keys })
    }

    fn key(&self, node: &Node<'_>, document: &Document) -> Option<IndexKey> {
        node.object(&["name", "fields", "sort", "unique"])?;
        let name = node.required("name", Node::name);
        let fields = node.required("fields", |fields| fields.all(MAX_FIELDS, Node::identifier));
        let sort = node.optional("sort", |sort| {
            sort.all(MAX_FIELDS, |field| self.sort_field(field, document))
        });
        let mut key = IndexKey {
            unique: node.flag("unique", false),
            name: name?,
            fields: fields?,
            sort: sort?.unwrap_or_default(),
            rest: Vec::new(),
        };
        let named: Vec<&str> = key.row_fields().collect();
        if let Some(position) = (0..named.len()).find(|at| named[..*at].contains(&named[*at])) {
            let message = format!("the field {} occurs twice", quote(named[position]));
            return node.fail(id::INDEX_FIELDS, message, "Name it once, in `fields` or in `sort`");
        }
        let rest = document.key_fields.iter().filter(|field| !named.contains(&field.as_str()));
        key.rest = rest.cloned().collect();
        if key.row_fields().next().is_none() {
            return node.fail(id::INDEX_FIELDS, "the key has no fields", "Add one to `fields`");
        }
        Some(key)
    }

    /// Reads `field`, `field:direction` or `field:direction:order`.
    fn sort_field(&self, node: &Node<'_>, document: &Document) -> Option<SortField> {
        let written = node.string()?;
        let mut parts = written.splitn(3, ':');
        let field = parts.next().filter(|field| is_identifier(field));
        let direction = match parts.next() {
            None | Some("asc") => Some(Direction::Ascending),
            Some("desc") => Some(Direction::Descending),
            Some(_) => None,
        };
        let order = match parts.next() {
            None => field.map(|field| self.default_order(field, document)),
            Some(name) => ORDERS.into_iter().find(|known| order_name(*known) == name),
        };
        let (Some(field), Some(direction), Some(order)) = (field, direction, order) else {
            let remedy = "Write `field:asc` or `field:desc`, optionally followed by `:text`, \
                          `:number` or `:semver`";
            return node.fail(
                id::INDEX_FIELDS,
                format!("{} is not a sort order", quote(written)),
                remedy,
            );
        };
        Some(SortField { field: field.to_owned(), order, direction })
    }

    fn default_order(&self, field: &str, document: &Document) -> Order {
        if field == self.versions.field {
            return self.versions.order;
        }
        let schema = document.schema.as_ref();
        let declared = schema.map(|schema| &schema.source()["properties"][field]["type"]);
        match declared.and_then(Json::as_str) {
            Some("integer" | "number") => Order::Number,
            _ => Order::Text,
        }
    }
}

pub(super) const ORDERS: [Order; 3] = [Order::Semver, Order::Number, Order::Text];

pub(super) const fn order_name(order: Order) -> &'static str {
    match order {
        Order::Semver => "semver",
        Order::Number => "number",
        Order::Text => "text",
    }
}

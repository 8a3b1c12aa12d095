//! Compiles `storage`: the stores, the named JSON Schemas and the document types.

use std::sync::Arc;

use super::expression;
use super::table::Table;
use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Node, is_name};
use crate::json_schema::JsonSchema;
use crate::model::{BlobStore, Document, KvStore, KvStoreId, Limits, PathPart};
use crate::template::{Part, Reference, Text};

const MAX_STORES: usize = 16;
const MAX_DOCUMENTS: usize = 64;
const MAX_SCHEMAS: usize = 64;
/// With a document's name and the longest key, this still fits into an object key.
const MAX_PREFIX_BYTES: usize = 96;
const MAX_BLOB_PATH_BYTES: usize = 256;
const DIGEST_DIGITS: usize = 64;

pub(super) struct Storage {
    pub(super) blob_stores: Table<BlobStore>,
    pub(super) kv_stores: Table<KvStore>,
    schemas: Table<NamedSchema>,
    pub(super) documents: Table<Document>,
}

/// An entry of `storage.schemas`.
struct NamedSchema {
    name: String,
    schema: Arc<JsonSchema>,
}

impl Storage {
    /// A JSON Schema that is written in place, or named by a string.
    pub(super) fn json_schema(&self, node: &Node<'_>) -> Option<Arc<JsonSchema>> {
        if node.json.is_string() {
            Some(Arc::clone(&self.schemas.items[self.schemas.resolve(node)?].schema))
        } else {
            expression::json_schema(node)
        }
    }
}

pub(super) fn storage(root: &Node<'_>) -> Storage {
    let node = root.section("storage", &["blob_stores", "kv_stores", "documents", "schemas"]);
    let mut roots = Roots::default();
    let blob_stores = Table::new("blob store")
        .of_entries(node.at("blob_stores").entries(MAX_STORES), |name, node| {
            blob_store(name, node, &mut roots)
        });
    let kv_stores = Table::new("kv store")
        .of_entries(node.at("kv_stores").entries(MAX_STORES), |name, node| {
            kv_store(name, node, &mut roots)
        });
    let schemas = Table::new("JSON Schema").of_entries(
        node.at("schemas").entries(MAX_SCHEMAS),
        |name, node| {
            let schema = expression::json_schema(node)?;
            Some(NamedSchema { name, schema })
        },
    );
    let documents = Table::new("document")
        .of_entries(node.at("documents").entries(MAX_DOCUMENTS), |name, node| {
            document(name, node, &kv_stores, &schemas)
        });
    Storage { blob_stores, kv_stores, schemas, documents }
}

/// The roots that stores have claimed so far.
#[derive(Default)]
struct Roots(Vec<String>);

impl Roots {
    fn claim(&mut self, node: &Node<'_>) -> Option<String> {
        let root = prefix(node)?;
        let contains =
            |outer: &str, inner: &str| format!("{inner}/").starts_with(&format!("{outer}/"));
        if let Some(other) =
            self.0.iter().find(|other| contains(other, &root) || contains(&root, other))
        {
            let message =
                format!("{} overlaps {}, the root of another store", quote(&root), quote(other));
            return node.fail(id::OVERLAP, message, "Give each store a root outside all others");
        }
        self.0.push(root.clone());
        Some(root)
    }
}

/// A prefix inside the repository, without its leading and trailing `/`.
pub(super) fn prefix(node: &Node<'_>) -> Option<String> {
    let written = node.string()?;
    let prefix = written.strip_prefix('/').unwrap_or(written);
    let prefix = prefix.strip_suffix('/').unwrap_or(prefix);
    if prefix.len() <= MAX_PREFIX_BYTES && prefix.split('/').all(is_name) {
        return Some(prefix.to_owned());
    }
    let remedy = format!(
        "Write a prefix such as `data/blobs`: at most {MAX_PREFIX_BYTES} letters, digits, `_`, `-`, \
         `.` and `/`, with no segment that is empty or begins with `.`"
    );
    node.fail(id::ROOT, format!("{} is not a prefix inside the repository", quote(written)), remedy)
}

fn blob_store(name: String, node: &Node<'_>, roots: &mut Roots) -> Option<BlobStore> {
    node.object(&["name", "kind", "root", "addressing", "limits", "features"])?;
    node.fixed("kind", &["objects", "filesystem"]);
    let features = node.section("features", &["compression", "encryption", "deduplication"]);
    features.fixed_flag("compression", false, "a schema cannot turn on compression");
    features.fixed_flag("encryption", false, "a schema cannot turn on encryption");
    features.fixed_flag("deduplication", true, "equal blobs are always stored once");

    let limits = node.section("limits", &["min_blob_bytes", "max_blob_bytes"]);
    let max_blob_bytes = limits.limit("max_blob_bytes", 1..=Limits::HIGHEST.max_request_body_bytes);
    let min_blob_bytes = limits.number_or("min_blob_bytes", 0, 0..=max_blob_bytes);

    let addressing = node.section("addressing", &["mode", "digest", "path_template"]);
    addressing.fixed("mode", &["content_addressed"]);
    addressing.fixed("digest", &["sha256"]);
    let root = node.required("root", |root| roots.claim(root));
    let path = match addressing.optional("path_template", expression::text)? {
        Some(path) => path,
        None => Text::parse("sha256/{digest}").expect("the default is a valid template"),
    };
    let path_parts = blob_path(&path, &addressing.at("path_template"))?;
    Some(BlobStore {
        name,
        description: node.description(),
        root: root?,
        path_template: path.source().to_owned(),
        min_blob_bytes,
        max_blob_bytes,
        path_parts,
    })
}

fn blob_path(template: &Text, node: &Node<'_>) -> Option<Vec<PathPart>> {
    let fail = |message: &str| {
        let remedy = "Write a path such as `sha256/{digest:0:2}/{digest}`";
        node.fail(id::BLOB_PATH, message, remedy)
    };
    let mut parts = Vec::new();
    let mut sample = String::new();
    let mut has_whole_digest = false;
    for part in template.parts() {
        match part {
            Part::Literal(text) => {
                sample.push_str(text);
                parts.push(PathPart::Literal(text.clone()));
            }
            Part::Reference(reference) => {
                let Some(digits) = digest_range(reference) else {
                    return fail(
                        "the path may refer only to `{digest}` and to slices of its 64 digits",
                    );
                };
                has_whole_digest |= digits.len() == DIGEST_DIGITS;
                sample.push_str(&"0".repeat(digits.len()));
                parts.push(PathPart::Digest(digits));
            }
        }
    }
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-./".contains(&byte);
    if !has_whole_digest {
        fail("the path lacks the whole `{digest}`, so different blobs would share it")
    } else if sample.len() > MAX_BLOB_PATH_BYTES {
        fail(&format!("the path would be longer than {MAX_BLOB_PATH_BYTES} bytes"))
    } else if !sample.bytes().all(is_plain) {
        fail("the path has a character other than letters, digits, `_`, `-`, `.` and `/`")
    } else if sample.split('/').any(|segment| segment.is_empty() || segment.starts_with('.')) {
        fail("the path has a segment that is empty or begins with `.`")
    } else {
        Some(parts)
    }
}

fn digest_range(reference: &Reference) -> Option<std::ops::Range<usize>> {
    if reference.field() != Some("digest") || !reference.path.is_empty() || reference.optional {
        return None;
    }
    let Some(slice) = reference.slice else { return Some(0..DIGEST_DIGITS) };
    let end = slice.start.checked_add(slice.length)?;
    (slice.length > 0 && end <= DIGEST_DIGITS).then_some(slice.start..end)
}

fn kv_store(name: String, node: &Node<'_>, roots: &mut Roots) -> Option<KvStore> {
    node.object(&["name", "kind", "root"])?;
    node.fixed("kind", &["objects", "rocksdb"]);
    let root = node.required("root", |root| roots.claim(root))?;
    Some(KvStore { name, description: node.description(), root })
}

fn document(
    name: String,
    node: &Node<'_>,
    stores: &Table<KvStore>,
    schemas: &Table<NamedSchema>,
) -> Option<Document> {
    node.object(&["name", "store", "key_template", "schema"])?;
    let store = node.required("store", |store| stores.resolve(store));
    let schema = node.optional("schema", |schema| schemas.resolve(schema));
    let key = node.required("key_template", expression::key)?;
    let key_fields = key_fields(&key, &node.at("key_template"))?;
    let (store, schema) = (store?, schema?.map(|position| &schemas.items[position]));
    Some(Document {
        prefix: format!("{}/{name}/", stores.items[store].root),
        name,
        description: node.description(),
        store: KvStoreId(store),
        key_template: key.source().to_owned(),
        key_prefix: key.literal_prefix().to_owned(),
        key_fields,
        key,
        schema_name: schema.map(|named| named.name.clone()),
        schema: schema.map(|named| Arc::clone(&named.schema)),
    })
}

fn key_fields(key: &Text, node: &Node<'_>) -> Option<Vec<String>> {
    let mut fields: Vec<String> = Vec::new();
    for reference in key.references() {
        let is_whole = reference.path.is_empty() && reference.slice.is_none();
        match reference.field() {
            Some(field) if is_whole && !fields.iter().any(|other| other == field) => {
                fields.push(field.to_owned());
            }
            _ => {
                let message =
                    format!("{} cannot be part of a key template", quote(&reference.to_string()));
                return node.fail(
                    id::KEY,
                    message,
                    "Use only `{field}` and `{field?}`, each field once",
                );
            }
        }
    }
    Some(fields)
}

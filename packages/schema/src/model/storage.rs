//! Blob stores, key-value stores, document types and indexes.

use std::sync::Arc;

use super::id::{DocumentId, KvStoreId};
use crate::json_schema::JsonSchema;
use crate::sort_key::{Direction, Order};
use crate::template::Text;

/// An entry of `storage.blob_stores`. Blobs are always addressed by SHA-256.
#[derive(Debug)]
pub struct BlobStore {
    /// Its key in `storage.blob_stores`.
    pub name: String,
    /// What it holds.
    pub description: String,
    /// A prefix inside the repository, without a leading or trailing `/`. No two roots overlap.
    pub root: String,
    /// The path of a blob below the root, as written. It contains the whole digest.
    pub path_template: String,
    /// The smallest blob that it accepts.
    pub min_blob_bytes: u64,
    /// The largest blob that it accepts.
    pub max_blob_bytes: u64,
    pub(crate) path_parts: Vec<PathPart>,
}

/// A part of a blob store's path template.
#[derive(Debug)]
pub(crate) enum PathPart {
    Literal(String),
    Digest(std::ops::Range<usize>),
}

impl BlobStore {
    /// The key of a blob in the repository, root included. `hex` is its 64 hexadecimal digits.
    pub fn path_of(&self, hex: &str) -> String {
        let mut path = format!("{}/", self.root);
        for part in &self.path_parts {
            path.push_str(match part {
                PathPart::Literal(text) => text,
                PathPart::Digest(range) => hex.get(range.clone()).unwrap_or_default(),
            });
        }
        path
    }
}

/// An entry of `storage.kv_stores`.
#[derive(Debug)]
pub struct KvStore {
    /// Its key in `storage.kv_stores`.
    pub name: String,
    /// What it holds.
    pub description: String,
    /// A prefix inside the repository, without a leading or trailing `/`. No two roots overlap.
    pub root: String,
}

/// An entry of `storage.documents`.
#[derive(Debug)]
pub struct Document {
    /// Its key in `storage.documents`.
    pub name: String,
    /// What it holds.
    pub description: String,
    /// The store that holds it.
    pub store: KvStoreId,
    /// Where its keys are in the repository: `{root}/{name}/`.
    pub prefix: String,
    /// The shape of its keys, as written.
    pub key_template: String,
    /// The literal start of `key_template`, with which every key must begin.
    pub key_prefix: String,
    /// The fields of `key_template`, in order.
    pub key_fields: Vec<String>,
    /// `key_template`, for `eval_key`.
    pub key: Text,
    /// The name of `schema` in `storage.schemas`.
    pub schema_name: Option<String>,
    /// What its values must satisfy.
    pub schema: Option<Arc<JsonSchema>>,
}

/// An entry of `indexes`.
#[derive(Debug)]
pub struct Index {
    /// Its key in `indexes`.
    pub name: String,
    /// What it is for.
    pub description: String,
    /// The document type that its rows describe.
    pub source: DocumentId,
    /// The orders in which it keeps its rows. Never empty. An upsert writes one row in each.
    pub keys: Vec<IndexKey>,
}

/// One order of an index. A row is identified by `fields`, `sort` and `rest` together.
#[derive(Debug, PartialEq, Eq)]
pub struct IndexKey {
    /// Unique in the whole schema.
    pub name: String,
    /// The fields that select a partition. A query gives the first few, or all.
    pub fields: Vec<String>,
    /// The order inside a partition.
    pub sort: Vec<SortField>,
    /// The source document's key fields that are in neither `fields` nor `sort`.
    pub rest: Vec<String>,
    /// Whether a partition may hold only one row.
    pub unique: bool,
}

impl IndexKey {
    /// The names of all fields that identify a row, in order.
    pub fn row_fields(&self) -> impl Iterator<Item = &str> {
        let sorted = self.sort.iter().map(|sort| &sort.field);
        self.fields.iter().chain(sorted).chain(&self.rest).map(String::as_str)
    }
}

/// An entry of an index key's `sort`.
#[derive(Debug, PartialEq, Eq)]
pub struct SortField {
    /// The member of the row.
    pub field: String,
    /// How its values compare.
    pub order: Order,
    /// Whether the lowest or the highest comes first.
    pub direction: Direction,
}

//! The objects of indexes.
//!
//! ```text
//! .coffer/declarative/indexes/INDEX/KEY/COLUMN.COLUMN.   {"fields":{…},"value":…}
//! .coffer/declarative/entries/INDEX/COLUMN.COLUMN.       the fields of a document's rows
//! ```
//!
//! A column is the `sort_key` of one field, so a listing returns rows in the index's order. An
//! entry exists only for indexes in which a document's rows can move.

use std::collections::BTreeSet;

use coffer_repo_schema::sort_key::{Direction, Order, sort_key};
use coffer_repo_schema::value::Object;
use coffer_repo_schema::{Document, Index, IndexKey, Value};

use super::documents::{self, text_of};
use crate::failure::{Failure, Kind};

/// Ends each column. It is not in the alphabet of sort keys.
pub(super) const COLUMN_END: char = '.';

/// A stored row.
pub(super) struct Row {
    /// The values from which the paths of this row and its siblings under other keys follow.
    pub(super) fields: Value,
    /// What the pipeline upserted.
    pub(super) value: Value,
}

impl Row {
    pub(super) fn from_stored(stored: &Value) -> Self {
        let member = |name| stored.get(name).cloned().unwrap_or_default();
        Self { fields: member("fields"), value: member("value") }
    }

    pub(super) fn parse(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        Ok(Self::from_stored(&documents::parse(name, bytes)?))
    }

    pub(super) fn to_stored(&self) -> Value {
        Value::object([("fields", self.fields.clone()), ("value", self.value.clone())])
    }
}

/// The prefix of all rows of an index.
pub(crate) fn index_prefix(index: &Index) -> String {
    format!(".coffer/declarative/indexes/{}/", index.name)
}

/// The fields that make up a row's path under this key.
pub(super) fn columns(key: &IndexKey) -> impl Iterator<Item = &str> {
    key.row_fields().take(if key.unique { key.fields.len() } else { usize::MAX })
}

/// The prefix of the rows that match the leading columns in `fields`.
pub(super) fn prefix(index: &Index, key: &IndexKey, fields: &Value) -> String {
    let given = columns(key).take_while(|name| fields.get(name).is_some()).count();
    path_up_to(index, key, fields, given)
}

pub(super) fn path(index: &Index, key: &IndexKey, fields: &Value) -> String {
    path_up_to(index, key, fields, usize::MAX)
}

fn path_up_to(index: &Index, key: &IndexKey, fields: &Value, count: usize) -> String {
    let mut path = index_prefix(index);
    path.push_str(&key.name);
    path.push('/');
    for (at, name) in columns(key).take(count).enumerate() {
        let sort = at.checked_sub(key.fields.len()).and_then(|at| key.sort.get(at));
        path.push_str(&match sort {
            Some(sort) => {
                let value = fields.get(name).filter(|value| !value.is_empty());
                sort_key(value.unwrap_or(&Value::Null), sort.order, sort.direction)
            }
            None => text_column(fields, name),
        });
        path.push(COLUMN_END);
    }
    path
}

/// As text, because a field from a URL must find the row that was written with a JSON number.
fn text_column(fields: &Value, name: &str) -> String {
    sort_key(&text_of(fields, name).into(), Order::Text, Direction::Ascending)
}

/// The entry that records where a document's rows are. `None` if its key alone decides that, or if
/// the fields do not identify a document.
pub(super) fn entry_path(index: &Index, source: &Document, fields: &Value) -> Option<String> {
    let is_key_field = |name: &str| source.key_fields.iter().any(|field| field == name);
    let can_move = !index.keys.iter().flat_map(columns).all(is_key_field);
    (can_move && missing_key_field(source, fields).is_none()).then(|| {
        let mut path = format!(".coffer/declarative/entries/{}/", index.name);
        for name in &source.key_fields {
            path.push_str(&text_column(fields, name));
            path.push(COLUMN_END);
        }
        path
    })
}

/// The fields of a new row: those of `key`, and the missing ones from `value`.
pub(super) fn fields_of(
    index: &Index,
    source: &Document,
    key: &Value,
    value: &Value,
) -> Result<Value, Failure> {
    let names = index.keys.iter().flat_map(columns);
    let names: BTreeSet<&str> = names.chain(source.key_fields.iter().map(String::as_str)).collect();
    let given = |name| Some((name, key.get(name).or_else(|| value.get(name))?.clone()));
    let fields = Value::object(names.into_iter().filter_map(given).filter(|(_, it)| !it.is_null()));
    check_scalars(index, &fields)?;
    let mut partition = index.keys.iter().flat_map(|key| &key.fields).map(String::as_str);
    let missing = partition.find(|name| fields.get(name).is_none() && !is_optional(source, name));
    // Without its document's key, a row could not be told from the others in its partition.
    let needs_identity = index.keys.iter().any(|key| !key.unique);
    match missing.or_else(|| missing_key_field(source, &fields).filter(|_| needs_identity)) {
        Some(name) => Err(Failure::new(
            Kind::Unprocessable,
            format!("a row of the index {} needs the field {name} in its key or value", index.name),
        )),
        None => Ok(fields),
    }
}

pub(super) fn check_scalars(index: &Index, fields: &Value) -> Result<(), Failure> {
    let mut members = fields.as_object().into_iter().flat_map(Object::iter);
    match members.find(|(_, value)| !value.is_null() && value.to_text().is_none()) {
        Some((name, value)) => Err(documents::invalid_value(format!(
            "the field {name} of the index {} is {}, but must be a string, number or boolean",
            index.name,
            value.kind()
        ))),
        None => Ok(()),
    }
}

/// Whether two sets of fields belong to the same source document.
pub(super) fn same_document(source: &Document, one: &Value, other: &Value) -> bool {
    source.key_fields.iter().all(|name| text_of(one, name) == text_of(other, name))
}

fn missing_key_field<'d>(source: &'d Document, fields: &Value) -> Option<&'d str> {
    let mut names = source.key_fields.iter().map(String::as_str);
    names.find(|name| fields.get(name).is_none() && !is_optional(source, name))
}

fn is_optional(source: &Document, name: &str) -> bool {
    source.key.references().iter().any(|it| it.optional && it.field() == Some(name))
}

#[cfg(test)]
mod tests {
    use coffer_repo_schema::{DocumentId, SortField};

    use super::*;

    #[test]
    fn golden_path_and_bytes() {
        let sort = SortField {
            field: "version".into(),
            order: Order::Semver,
            direction: Direction::Descending,
        };
        let key = IndexKey {
            name: "by_name".into(),
            fields: vec!["name".into()],
            sort: vec![sort],
            rest: vec!["variant".into()],
            unique: false,
        };
        let index = Index {
            name: "versions".into(),
            description: String::new(),
            source: DocumentId(0),
            keys: vec![key],
        };
        let golden = br#"{"fields":{"name":"a","version":"1.2.3"},"value":{"size":5}}"#;
        let row = Row::parse("row", golden).expect("valid");
        assert_eq!(row.to_stored().to_vec(100).expect("small"), golden);
        assert_eq!(
            path(&index, &index.keys[0], &row.fields),
            ".coffer/declarative/indexes/versions/by_name/-L3-.zEvyzjryzErz.-F-."
        );
    }
}

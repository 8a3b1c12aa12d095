//! Compiles the arguments of `index.query`, `index.upsert` and `index.delete`.

use super::expression::template;
use super::table::Table;
use crate::check::findings::{quote, quote_all};
use crate::check::id;
use crate::check::node::{Node, all};
use crate::model::{Index, IndexId, IndexKey, KeyField, Op};
use crate::sort_key::Direction;
use crate::template::Template;

pub(super) fn query(args: &Node<'_>, indexes: &Table<Index>) -> Option<Op> {
    let limit = args.optional("limit", limit);
    let after = args.optional("after", template);
    let out = args.required("out", Node::identifier);
    let next_out = args.optional("next_out", Node::identifier);
    let latest = args.flag("latest", false);
    let mut key = key_fields(args)?;
    let position = args.required("index", |name| indexes.resolve(name))?;
    let index = &indexes.items[position];

    let fits = |order: &IndexKey| is_leading_part(&key, order.fields.iter().map(String::as_str));
    let by = match args.get("by") {
        Some(name) => key_named(&name, index)?,
        None => index.keys.iter().position(fits).unwrap_or(0),
    };
    let order = &index.keys[by];
    if !fits(order) {
        let message =
            format!("the fields are not a leading part of the index key {}", quote(&order.name));
        let remedy = format!("Give all or the first few of: {}", quote_all(&order.fields));
        return args.at("key").fail(id::INDEX_FIELDS, message, remedy);
    }
    sort_like(&mut key, order);
    if latest {
        check_latest(args, order, key.len())?;
    }
    let index = IndexId(position);
    Some(Op::IndexQuery {
        index,
        by,
        key,
        limit: limit?,
        latest,
        after: after?,
        out: out?,
        next_out: next_out?,
    })
}

pub(super) fn upsert(args: &Node<'_>, indexes: &Table<Index>) -> Option<Op> {
    let (key, value) = (key_fields(args), args.required("value", template));
    let position = args.required("index", |name| indexes.resolve(name))?;
    let (index, key, value) = (&indexes.items[position], key?, value?);
    let mut known: Vec<&str> = index.keys.iter().flat_map(IndexKey::row_fields).collect();
    known.sort_unstable();
    known.dedup();
    if let Some(unknown) = key.iter().find(|field| !known.contains(&field.name.as_str())) {
        let message = format!("{} is not a field of the index", quote(&unknown.name));
        let remedy = args.suggest(&unknown.name, &known).unwrap_or_default();
        return args.at("key").at(&unknown.name).fail(id::INDEX_FIELDS, message, remedy);
    }
    // The members of a value that is a reference are known only at run time.
    if let Some(members) = value.members() {
        let is_given = |name: &String| {
            key.iter().any(|field| field.name == *name)
                || members.iter().any(|member| *member.name == **name)
        };
        let mut needed = (index.keys.iter())
            .flat_map(|order| order.fields.iter().chain(order.sort.iter().map(|sort| &sort.field)));
        if let Some(missing) = needed.find(|name| !is_given(name)) {
            let message = format!("the index needs the field {}", quote(missing));
            return args.fail(id::INDEX_FIELDS, message, "Add it to `key` or to `value`");
        }
    }
    Some(Op::IndexUpsert { index: IndexId(position), key, value })
}

pub(super) fn delete(args: &Node<'_>, indexes: &Table<Index>) -> Option<Op> {
    let key = key_fields(args);
    let position = args.required("index", |name| indexes.resolve(name))?;
    let (order, mut key) = (&indexes.items[position].keys[0], key?);
    let fewest = order.fields.len().max(1);
    if key.len() < fewest || !is_leading_part(&key, order.row_fields()) {
        let remedy =
            format!("Give at least the first {fewest} of: {}", quote_all(order.row_fields()));
        return args.at("key").fail(
            id::INDEX_FIELDS,
            "the fields do not select rows of the index",
            remedy,
        );
    }
    sort_like(&mut key, order);
    Some(Op::IndexDelete { index: IndexId(position), key })
}

fn key_fields(args: &Node<'_>) -> Option<Vec<KeyField>> {
    let key = args.at("key");
    let names = key.any_object()?.json.as_object()?.keys();
    all(names.map(|name| Some(KeyField { name: name.clone(), value: template(&key.at(name))? })))
}

fn key_named(node: &Node<'_>, index: &Index) -> Option<usize> {
    let name = node.string()?;
    let names: Vec<&str> = index.keys.iter().map(|key| key.name.as_str()).collect();
    names.iter().position(|other| *other == name).or_else(|| {
        let message = format!("the index has no key {}", quote(name));
        node.fail(id::UNKNOWN_REFERENCE, message, node.suggest(name, &names).unwrap_or_default())
    })
}

/// Whether `given`, which has no duplicates, is the first few of `fields` in any order.
fn is_leading_part<'a>(given: &[KeyField], fields: impl Iterator<Item = &'a str>) -> bool {
    let leading: Vec<&str> = fields.take(given.len()).collect();
    given.iter().all(|field| leading.contains(&field.name.as_str()))
}

fn sort_like(key: &mut [KeyField], order: &IndexKey) {
    key.sort_by_key(|field| order.row_fields().position(|name| name == field.name));
}

fn limit(node: &Node<'_>) -> Option<Template> {
    let limit = template(node)?;
    if !matches!(limit, Template::Reference(_)) {
        node.number(1..=Op::MAX_QUERY_LIMIT)?;
    }
    Some(limit)
}

fn check_latest(args: &Node<'_>, order: &IndexKey, given: usize) -> Option<()> {
    let descends = order.sort.first().is_some_and(|sort| sort.direction == Direction::Descending);
    if !descends || given < order.fields.len() {
        let message =
            "`latest` needs one whole partition of a key that is sorted in descending order";
        let remedy = "Give all of the key's `fields`, and begin its `sort` with `version:desc`";
        return args.at("latest").fail(id::INDEX_FIELDS, message, remedy);
    }
    match ["after", "next_out"].into_iter().find_map(|name| args.get(name)) {
        Some(paging) => {
            paging.fail(id::INVALID_VALUE, "a query with `latest` has no pages", "Remove it")
        }
        None => Some(()),
    }
}

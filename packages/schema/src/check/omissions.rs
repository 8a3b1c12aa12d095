//! Warns of steps that a route probably lacks. It would succeed without them, but what it stores
//! could not be found or would break the schema's own rules.

use super::findings::quote;
use super::id;
use super::node::Node;
use crate::entity::Field;
use crate::model::{Document, DocumentId, Op, OpKind, Packages, Route, Schema, Step};
use crate::template::{Source, Template, Text};

pub(super) fn check(root: &Node<'_>, schema: &Schema) {
    unwritten_indexes(root, schema);
    for (position, route) in schema.routes.iter().enumerate() {
        let pipeline = root.at("api").at("routes").item(position).at("pipeline");
        for (position, step) in route.steps.iter().enumerate() {
            misshapen_key(&pipeline.item(position), step, schema);
        }
        let Some(packages) = &schema.packages else { continue };
        let versions: Vec<_> =
            route.steps.iter().filter_map(|it| stored(it, packages.versions.document)).collect();
        if !versions.is_empty() {
            unapplied_rules(&pipeline, route, packages, schema);
            missing_key_member(&pipeline, &versions, &schema[packages.versions.document]);
            unrecorded_digest(&pipeline, route, &versions, &packages.versions.digest_field);
        }
    }
}

/// The value that the step stores as a document of this type.
fn stored(step: &Step, document: DocumentId) -> Option<&Template> {
    match &step.op {
        Op::KvPut { doc, value, .. } | Op::KvCasPut { doc, value, .. } if *doc == document => {
            Some(value)
        }
        _ => None,
    }
}

/// Databases maintain their indexes themselves, so authors expect that here too.
fn unwritten_indexes(root: &Node<'_>, schema: &Schema) {
    let applied = schema.replication.apply_pipelines.iter().flat_map(|it| &it.steps);
    let steps: Vec<_> = schema.routes.iter().flat_map(|it| &it.steps).chain(applied).collect();
    for (position, index) in schema.indexes.iter().enumerate() {
        let writes_row =
            |step: &&Step| matches!(step.op, Op::IndexUpsert { index, .. } if index.0 == position);
        if steps.iter().any(|it| stored(it, index.source).is_some())
            && !steps.iter().any(writes_row)
        {
            let message = "no pipeline writes rows to this index, so it stays empty";
            let remedy = "Add `index.upsert` after the step that stores its source document";
            root.at("indexes").at(&index.name).warn(id::INDEX_FIELDS, message, remedy);
        }
    }
}

/// A key that leaves out fields of the key template, or has them in another order.
fn misshapen_key(node: &Node<'_>, step: &Step, schema: &Schema) {
    let (Op::KvGet { doc, key, .. }
    | Op::KvPut { doc, key, .. }
    | Op::KvCasPut { doc, key, .. }
    | Op::KvDelete { doc, key }) = &step.op
    else {
        return;
    };
    let document = &schema[*doc];
    let Some(fields) = only_fields(key) else { return };
    let positions = fields.iter().map(|it| document.key_fields.iter().position(|own| own == *it));
    let is_reordered = positions.collect::<Option<Vec<_>>>().is_some_and(|it| !it.is_sorted());
    let mandatory = document.key_template.split('/').filter(|it| !it.ends_with("?}")).count();
    if is_reordered || key.source().split('/').count() < mandatory {
        let message = format!("the key does not fit the key template of {}", quote(&document.name));
        let remedy = format!("Write it like {}", quote(&document.key_template));
        node.at("args").at("key").warn(id::KEY, message, remedy);
    }
}

/// `None` if the key has other references, which can stand for several segments.
fn only_fields(key: &Text) -> Option<Vec<&String>> {
    let fields = key.references().into_iter().map(|reference| match &reference.source {
        Source::Field(name) => Some(name),
        _ => None,
    });
    fields.collect()
}

/// The console and the commands always apply the entity, so they cannot name a version that was
/// stored without it.
fn unapplied_rules(node: &Node<'_>, route: &Route, packages: &Packages, schema: &Schema) {
    let named = &schema[packages.entity];
    let check = |kind: OpKind, rules: &str, has_rules: fn(&Field) -> bool| {
        let mut fields = route.path_fields.iter().filter_map(|name| named.entity.field(name));
        if !route.steps.iter().any(|step| step.op.kind() == kind)
            && let Some(field) = fields.find(|field| has_rules(field))
        {
            let message = format!(
                "the route stores a version but ignores the {rules} of {}",
                quote(&field.name)
            );
            let remedy = format!("Add `{}` for {} near its start", kind.name(), quote(&named.name));
            node.warn(id::PACKAGES, message, remedy);
        }
    };
    check(OpKind::NormalizeEntity, "normalizers", |field| !field.normalizers.is_empty());
    check(OpKind::ValidateEntity, "constraints", |field| !field.constraints.is_empty());
}

/// Whether the value is written as an object, and has no such member.
fn lacks(value: &Template, name: &str) -> bool {
    value.members().is_some_and(|members| members.iter().all(|it| *it.name != *name))
}

fn missing_key_member(node: &Node<'_>, versions: &[&Template], document: &Document) {
    let is_mandatory = |field: &&String| document.key_template.contains(&format!("{{{field}}}"));
    let mut fields = document.key_fields.iter().filter(is_mandatory);
    if let Some(field) = fields.find(|field| versions.iter().any(|it| lacks(it, field))) {
        let message =
            format!("the stored version has no {}, so storing it will fail", quote(field));
        node.warn(id::PACKAGES, message, "Repeat each field of its key as a member of `value`");
    }
}

fn unrecorded_digest(node: &Node<'_>, route: &Route, versions: &[&Template], field: &str) {
    if route.steps.iter().any(|step| step.op.kind() == OpKind::BlobPut)
        && versions.iter().all(|it| lacks(it, field))
    {
        let message = format!("the stored version has no {}, so it has no file", quote(field));
        let remedy =
            "Store the digest there, or name its member in `packages.versions.digest_field`";
        node.warn(id::PACKAGES, message, remedy);
    }
}

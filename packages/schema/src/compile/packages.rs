//! Compiles `packages`, or infers it from conventional names.

use serde_json::{Value as Json, json};

use super::declarations::Declarations;
use super::table::Table;
use crate::check::findings::{Findings, quote, quote_all};
use crate::check::id;
use crate::check::node::{Node, is_identifier};
use crate::model::{
    Document, DocumentId, EntityId, EventTypeId, IndexId, IndexKey, Packages, Route, RouteId,
    TagDocument, VersionDocument,
};

pub(super) fn packages(
    root: &Node<'_>,
    declared: &Declarations,
    routes: &Table<Route>,
) -> Option<Packages> {
    let compiler = Compiler { declared, routes };
    match root.get("packages") {
        Some(node) => compiler.packages(&node),
        None => compiler.infer(),
    }
}

struct Compiler<'a> {
    declared: &'a Declarations,
    routes: &'a Table<Route>,
}

impl Compiler<'_> {
    /// Builds a `packages` section from the conventional names, keeping each part that is valid.
    fn infer(&self) -> Option<Packages> {
        let attempt = |section: &Json| {
            let findings = Findings::default();
            self.packages(&Node::root(section, &findings)).filter(|_| !findings.has_problems())
        };
        let mut section = json!({
            "entity": "artifact",
            "name": "{namespace}/{name}",
            "versions": { "document": "artifact_meta" },
        });
        attempt(&section)?;
        for (part, key, name) in [
            ("versions", "index", "artifact_versions"),
            ("tags", "document", "tag_map"),
            ("tags", "index", "tags"),
            ("routes", "publish", "publish_artifact_blob"),
            ("routes", "fetch", "fetch_artifact_blob"),
            ("routes", "tag", "set_tag"),
            ("events", "version_deleted", "artifact.deleted"),
            ("events", "tag_deleted", "tag.deleted"),
        ] {
            let mut extended = section.clone();
            extended[part][key] = name.into();
            if attempt(&extended).is_some() {
                section = extended;
            }
        }
        attempt(&section)
    }

    fn packages(&self, node: &Node<'_>) -> Option<Packages> {
        node.object(&["entity", "name", "versions", "tags", "routes", "events"])?;
        let entity = node.required("entity", |name| self.declared.entities.resolve(name));
        let name_fields = node.required("name", name_fields)?;
        let versions = node.required("versions", |node| self.versions(node, &name_fields));
        let tags = node.optional("tags", |node| self.tags(node, &name_fields, versions.as_ref()));
        let events = node.section("events", &["version_deleted", "tag_deleted"]);
        let event =
            |key| events.optional(key, |name| self.declared.events.resolve(name).map(EventTypeId));
        let (deletion_event, tag_deletion_event) = (event("version_deleted"), event("tag_deleted"));
        let (entity, versions, tags) = (entity?, versions?, tags?);

        let named = &self.declared.entities.items[entity];
        if let Some(field) = name_fields.iter().find(|field| named.entity.field(field).is_none()) {
            let message =
                format!("the entity {} has no field {}", quote(&named.name), quote(field));
            return node.at("name").fail(
                id::ENTITY_REFERENCES,
                message,
                "Use only the entity's fields",
            );
        }
        let routes = node.section("routes", &["publish", "fetch", "tag"]);
        let route = |key, document, writes| {
            routes.optional(key, |name| self.route(name, document, writes, &name_fields))
        };
        let publish_route = route("publish", Some(versions.document), true);
        let fetch_route = route("fetch", Some(versions.document), false);
        let tag_route = route("tag", tags.as_ref().map(|tags| tags.document), true);
        Some(Packages {
            entity: EntityId(entity),
            name_fields,
            versions,
            tags,
            publish_route: publish_route?,
            fetch_route: fetch_route?,
            tag_route: tag_route?,
            deletion_event: deletion_event?,
            tag_deletion_event: tag_deletion_event?,
        })
    }

    fn document(&self, id: DocumentId) -> &Document {
        &self.declared.storage.documents.items[id.0]
    }

    /// Checks that the document's key ends with the fields `expected`, each as one segment.
    fn keyed_by(&self, node: &Node<'_>, id: DocumentId, expected: &[String]) -> Option<()> {
        let document = self.document(id);
        let segments =
            document.key_template.split('/').skip_while(|segment| !segment.contains('{'));
        let fields =
            segments.map(|segment| whole_field(segment).map(|field| field.trim_end_matches('?')));
        if fields.eq(expected.iter().map(|field| Some(field.as_str()))) {
            return Some(());
        }
        let message = format!("the key template of {} does not fit", quote(&document.name));
        let remedy = format!("End it with these fields, separated by `/`: {}", quote_all(expected));
        node.at("document").fail(id::PACKAGES, message, remedy)
    }

    fn document_id(&self, node: &Node<'_>) -> Option<DocumentId> {
        node.required("document", |name| self.declared.storage.documents.resolve(name))
            .map(DocumentId)
    }

    fn versions(&self, node: &Node<'_>, name_fields: &[String]) -> Option<VersionDocument> {
        node.object(&[
            "document",
            "index",
            "version_field",
            "variant_field",
            "digest_field",
            "size_field",
            "time_field",
            "author_field",
            "description_field",
            "labels_field",
        ])?;
        let document = self.document_id(node)?;
        let version_field = node.identifier_or("version_field", "version")?;
        let after_version = self.document(document).key_fields.get(name_fields.len() + 1);
        let variant_field =
            node.optional("variant_field", Node::identifier)?.or(after_version.cloned());
        let mut key_fields = name_fields.to_vec();
        key_fields.push(version_field.clone());
        key_fields.extend(variant_field.clone());
        self.keyed_by(node, document, &key_fields)?;

        let fits = |key: &IndexKey| {
            key.fields == name_fields
                && key.sort.first().is_some_and(|sort| sort.field == version_field)
        };
        let remedy = format!(
            "Give its first key the package's name fields, and sort it by `{version_field}`"
        );
        Some(VersionDocument {
            document,
            index: node.optional("index", |name| self.index(name, document, fits, &remedy))?,
            variant_field,
            digest_field: node.identifier_or("digest_field", "blob_digest")?,
            size_field: node.identifier_or("size_field", "blob_size")?,
            time_field: node.identifier_or("time_field", "created_at")?,
            author_field: node.identifier_or("author_field", "created_by")?,
            description_field: node.identifier_or("description_field", "description")?,
            labels_field: node.identifier_or("labels_field", "labels")?,
            version_field,
        })
    }

    fn tags(
        &self,
        node: &Node<'_>,
        name_fields: &[String],
        versions: Option<&VersionDocument>,
    ) -> Option<TagDocument> {
        node.object(&[
            "document",
            "index",
            "tag_field",
            "target_field",
            "time_field",
            "author_field",
            "version_argument",
            "variant_argument",
        ])?;
        let document = self.document_id(node)?;
        let tag_field = node.identifier_or("tag_field", "tag")?;
        self.keyed_by(node, document, &[name_fields, std::slice::from_ref(&tag_field)].concat())?;
        let fits = |key: &IndexKey| key.fields.starts_with(name_fields);
        let remedy = "Begin the `fields` of its first key with the package's name fields";
        // So that replacing a field's name throughout the default schema gives one that works.
        let version = versions.map_or("version", |it| &it.version_field);
        let variant = versions.and_then(|it| it.variant_field.as_deref()).unwrap_or("variant");
        Some(TagDocument {
            document,
            index: node.optional("index", |name| self.index(name, document, fits, remedy))?,
            tag_field,
            target_field: node.identifier_or("target_field", "target_key")?,
            time_field: node.identifier_or("time_field", "updated_at")?,
            author_field: node.identifier_or("author_field", "updated_by")?,
            version_argument: node
                .identifier_or("version_argument", &format!("target_{version}"))?,
            variant_argument: node
                .identifier_or("variant_argument", &format!("target_{variant}"))?,
        })
    }

    fn index(
        &self,
        node: &Node<'_>,
        source: DocumentId,
        fits: impl Fn(&IndexKey) -> bool,
        remedy: &str,
    ) -> Option<IndexId> {
        let position = self.declared.indexes.resolve(node)?;
        let index = &self.declared.indexes.items[position];
        if index.source != source {
            let remedy = format!("Name an index of {}", quote(&self.document(source).name));
            node.fail(id::PACKAGES, "the index has another source document", remedy)
        } else if fits(&index.keys[0]) {
            Some(IndexId(position))
        } else {
            node.fail(id::PACKAGES, "the index cannot list the rows of one package", remedy)
        }
    }

    /// A route that the console can call, knowing only the key fields of `document`.
    fn route(
        &self,
        node: &Node<'_>,
        document: Option<DocumentId>,
        writes: bool,
        name_fields: &[String],
    ) -> Option<RouteId> {
        let position = self.routes.resolve(node)?;
        let route = &self.routes.items[position];
        let Some(document) = document else {
            return node.fail(
                id::PACKAGES,
                "there is a tag route but no `tags`",
                "Add `packages.tags`",
            );
        };
        let key_fields = &self.document(document).key_fields;
        let is_subset =
            |some: &[String], all: &[String]| some.iter().all(|field| all.contains(field));
        if !is_subset(name_fields, &route.path_fields) || !is_subset(&route.path_fields, key_fields)
        {
            let remedy = format!("Use a route whose path has the fields {}", quote_all(key_fields));
            node.fail(id::PACKAGES, "the route's path does not identify the document", remedy)
        } else if writes && (!route.writes || route.is_ingest) {
            node.fail(
                id::PACKAGES,
                "the route stores nothing from its caller",
                "Name the route that does",
            )
        } else {
            Some(RouteId(position))
        }
    }
}

/// What is between the braces of `segment`, if that is all that it has.
fn whole_field(segment: &str) -> Option<&str> {
    segment.strip_prefix('{')?.strip_suffix('}')
}

/// Any other separator could occur inside a field, and give two packages the same name.
fn name_fields(node: &Node<'_>) -> Option<Vec<String>> {
    let fields = (node.string()?.split('/')).map(|segment| {
        whole_field(segment).filter(|field| is_identifier(field)).map(str::to_owned)
    });
    fields.collect::<Option<_>>().or_else(|| {
        let remedy = "Write fields separated by `/`, such as `{namespace}/{name}`";
        node.fail(id::PACKAGES, "this is not a template for package names", remedy)
    })
}

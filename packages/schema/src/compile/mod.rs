//! Turns a schema document into a [`Schema`].
//!
//! Each section is compiled after those that it refers to. A part that has a problem is left out
//! and the rest is still compiled, so that one run reports all problems. Such a partial schema
//! never leaves the crate.

mod auth;
mod declarations;
mod expression;
mod gc;
mod index;
mod index_step;
mod json;
mod packages;
mod replication;
mod response;
mod route;
mod settings;
mod step;
mod storage;
mod table;
#[cfg(test)]
mod tests;
mod upstream;
mod validation;

use crate::check::consistency;
use crate::check::findings::Findings;
use crate::check::node::Node;
use crate::model::{Category, Rejection, Schema};

const SECTIONS: [&str; 19] = [
    "schema_version",
    "type_id",
    "capabilities",
    "entities",
    "storage",
    "indexes",
    "auth",
    "upstreams",
    "caching",
    "ops",
    "api",
    "events",
    "replication",
    "gc",
    "features",
    "packages",
    "invariants",
    "validation",
    // Editors use it to offer completions.
    "$schema",
];

impl Schema {
    /// Compiles and checks a schema document: UTF-8 JSON, with or without a byte order mark.
    pub fn compile(bytes: &[u8]) -> Result<Self, Rejection> {
        Self::checked(bytes, Findings::default())
    }

    /// Compiles a document that a repository already has. What earlier releases accepted is only a
    /// warning here, so that the repository keeps working.
    pub fn compile_stored(bytes: &[u8]) -> Result<Self, Rejection> {
        Self::checked(bytes, Findings::for_stored())
    }

    fn checked(bytes: &[u8], findings: Findings) -> Result<Self, Rejection> {
        let schema = compile(bytes, &findings);
        let found = findings.finish();
        match schema {
            Some(schema) if found.problems.is_empty() => {
                Ok(Self { warnings: found.warnings, ..schema })
            }
            _ => Err(Rejection { problems: found.problems }),
        }
    }
}

/// `None` if `bytes` is not a JSON object. The schema is complete only if `findings` has no problem.
pub(crate) fn compile(bytes: &[u8], findings: &Findings) -> Option<Schema> {
    let json = json::parse(bytes, findings)?;
    let root = Node::root(&json, findings).object(&SECTIONS)?;
    root.required("schema_version", |version| version.keyword(&["1.0"]));
    let type_id = root.required("type_id", Node::name).unwrap_or_default();
    let (stored, asserted) = (root.within(Category::Storage), root.within(Category::Invariants));

    let runtime_checks = validation::runtime_checks(&asserted);
    let mut declared = declarations::declarations(&root);
    let mut routes = route::routes(&root.within(Category::Routes), &declared, &runtime_checks);
    let replication = replication::replication(&stored, &mut declared, &runtime_checks);
    let packages = packages::packages(&stored, &declared, &routes.table);
    if let Some(packages) = &packages {
        for route in &mut routes.table.items {
            route.names_package =
                packages.name_fields.iter().all(|field| route.path_fields.contains(field));
        }
    }
    let schema = Schema {
        type_id,
        description: root.description(),
        features: settings::features(&stored),
        gc: gc::gc(&stored, &declared.storage.documents, packages.as_ref(), &routes.table.items),
        invariants: validation::invariants(&asserted),
        entities: declared.entities.items,
        versioning: declared.versioning,
        blob_stores: declared.storage.blob_stores.items,
        kv_stores: declared.storage.kv_stores.items,
        documents: declared.storage.documents.items,
        indexes: declared.indexes.items,
        scopes: declared.auth.scopes.items,
        policies: declared.auth.policies,
        upstreams: declared.upstreams.items,
        caching: declared.caching,
        limits: declared.ops.limits,
        routes: routes.table.items,
        router: routes.router,
        events: declared.events.items,
        replication,
        packages,
        runtime_checks,
        warnings: Vec::new(),
    };
    consistency::check(&root, &schema);
    Some(schema)
}

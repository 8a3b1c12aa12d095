//! Parses templates, conditions, entities and JSON Schemas, and reports their errors as problems.

use std::sync::Arc;

use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::Node;
use crate::condition::Condition;
use crate::entity::{Entity, EntityError};
use crate::json_schema::JsonSchema;
use crate::template::{Part, Template, Text, check_key};

/// Each one takes time to compile and memory for as long as the schema is loaded.
const MAX_PATTERNS: usize = 256;
/// A failed attempt may have compiled some, so it is charged too.
const PATTERNS_OF_A_FAILURE: usize = 16;

pub(super) fn template(node: &Node<'_>) -> Option<Template> {
    Template::parse(node.json)
        .map_err(|error| node.reject(id::TEMPLATE, &error, error.remedy()))
        .ok()
}

pub(super) fn text(node: &Node<'_>) -> Option<Text> {
    let parsed = Text::parse(node.string()?);
    parsed.map_err(|error| node.reject(id::TEMPLATE, &error, error.remedy())).ok()
}

/// A template for a key. Its literal parts must not make every key invalid.
pub(super) fn key(node: &Node<'_>) -> Option<Text> {
    let key = text(node)?;
    let sample: String = (key.parts().iter())
        .map(|part| if let Part::Literal(literal) = part { literal } else { "x" })
        .collect();
    if let Err(error) = check_key(&sample) {
        let remedy = "Write a relative key such as `item/{name}`";
        return node.fail(id::KEY, format!("in {}, {error}", quote(key.source())), remedy);
    }
    Some(key)
}

pub(super) fn condition(node: &Node<'_>) -> Option<Condition> {
    let parsed = Condition::parse(node.json);
    parsed.map_err(|error| node.reject(id::CONDITION, &error, error.remedy())).ok()
}

pub(super) fn json_schema(node: &Node<'_>) -> Option<Arc<JsonSchema>> {
    let compile = || {
        let compiled = JsonSchema::compile(node.json);
        compiled
            .map_err(|error| {
                node.below(&error.path).reject(id::JSON_SCHEMA, &error.message, error.remedy);
            })
            .ok()
    };
    with_patterns(node, compile, JsonSchema::patterns).map(Arc::new)
}

pub(super) fn entity(node: &Node<'_>) -> Option<Entity> {
    let mut definition = node.any_object()?.json.clone();
    definition.as_object_mut()?.remove("name");
    let report = |errors: Vec<EntityError>| {
        for error in errors {
            node.below(&error.path).reject(id::ENTITY, &error.message, error.remedy);
        }
    };
    with_patterns(node, || Entity::compile(&definition).map_err(report).ok(), Entity::patterns)
}

/// Compiles something that has regular expressions, within the budget of the whole document.
fn with_patterns<T>(
    node: &Node<'_>,
    compile: impl FnOnce() -> Option<T>,
    count: impl FnOnce(&T) -> usize,
) -> Option<T> {
    let spent = &node.findings.patterns;
    if spent.get() > MAX_PATTERNS {
        return None;
    }
    let compiled = compile();
    spent.set(spent.get() + compiled.as_ref().map_or(PATTERNS_OF_A_FAILURE, count));
    if spent.get() > MAX_PATTERNS && compiled.is_some() {
        let message = format!("the schema has more than {MAX_PATTERNS} regular expressions");
        return node.fail(id::LIMIT, message, "Remove some, or share a JSON Schema by its name");
    }
    compiled
}

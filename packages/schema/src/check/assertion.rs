//! Evaluates the assertions that a schema makes about its own document.
//!
//! A path that selects nothing is a problem rather than false: a typo in the premise of `implies`
//! would otherwise make the assertion hold for ever.

use std::cell::Cell;
use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::findings::{printable, quote};
use super::id;
use super::node::{ANNOTATIONS, Node, all};

const PREDICATES: [&str; 11] = [
    "all",
    "any",
    "not",
    "implies",
    "equals",
    "unique",
    "route_requires",
    "pipelines_only_use_ops_in",
    "all_entity_refs_exist",
    "proxy_fetch_requires_timeouts",
    "proxy_fetch_requires_retry_bounds",
];
const MAX_OPERANDS: usize = 64;
/// The most predicates and selected values in all assertions of a document together.
const MAX_WORK: usize = 20_000;

/// Whether an assertion holds, and the facts that decide it.
pub(crate) struct Verdict {
    pub(crate) holds: bool,
    pub(crate) reason: String,
}

impl Verdict {
    /// The verdict of `all` if `decisive` is false, and of `any` if it is true.
    fn combine(mut parts: Vec<Self>, decisive: bool) -> Self {
        if let Some(position) = parts.iter().position(|part| part.holds == decisive) {
            return parts.swap_remove(position);
        }
        let reasons: Vec<String> = parts.into_iter().map(|part| part.reason).collect();
        Self { holds: !decisive, reason: reasons.join(" and ") }
    }

    fn negated(self) -> Self {
        Self { holds: !self.holds, ..self }
    }
}

pub(crate) struct Evaluator<'a> {
    document: &'a Json,
    work: Cell<usize>,
}

impl<'a> Evaluator<'a> {
    pub(crate) const fn new(document: &'a Json) -> Self {
        Self { document, work: Cell::new(0) }
    }

    /// An object of predicates holds if all of them do. `None` if it is malformed.
    pub(crate) fn evaluate(&self, node: &Node<'_>) -> Option<Verdict> {
        node.object(&PREDICATES)?;
        let present: Vec<&str> = PREDICATES.into_iter().filter(|name| node.has(name)).collect();
        if present.is_empty() {
            return node.fail(
                id::ASSERTION,
                "the assertion has no predicate",
                "Add one, such as `equals`",
            );
        }
        let verdicts = all(present.into_iter().map(|name| self.predicate(name, &node.at(name))))?;
        Some(Verdict::combine(verdicts, false))
    }

    fn predicate(&self, name: &str, operand: &Node<'_>) -> Option<Verdict> {
        self.spend(1, operand)?;
        let nested = || operand.non_empty(MAX_OPERANDS, |part| self.evaluate(part));
        match name {
            "all" => Some(Verdict::combine(nested()?, false)),
            "any" => Some(Verdict::combine(nested()?, true)),
            "not" => self.evaluate(operand).map(Verdict::negated),
            "implies" => {
                let [premise, conclusion] = pair(operand)?.map(|part| self.evaluate(&part));
                Some(Verdict::combine(vec![premise?.negated(), conclusion?], true))
            }
            "equals" => self.equals(operand),
            "unique" => Some(Verdict::combine(
                operand.non_empty(MAX_OPERANDS, |path| self.unique(path))?,
                false,
            )),
            "route_requires" => self.route_requires(operand),
            "pipelines_only_use_ops_in" => {
                operand.keyword(&["ops.allowed"]).map(|_| built_in(operand, id::ALLOWED_OPS))
            }
            _ if !operand.boolean()? => {
                operand.fail(id::UNSUPPORTED, "this check cannot be turned off", "Set it to true")
            }
            "all_entity_refs_exist" => Some(built_in(operand, id::ENTITY_REFERENCES)),
            _ => Some(built_in(operand, id::BOUNDED_UPSTREAM)),
        }
    }

    fn spend(&self, amount: usize, node: &Node<'_>) -> Option<()> {
        let before = self.work.replace(self.work.get().saturating_add(amount));
        if before <= MAX_WORK && self.work.get() > MAX_WORK {
            node.reject(
                id::LIMIT,
                "the assertions take too long to evaluate",
                "Remove some of them",
            );
        }
        (self.work.get() <= MAX_WORK).then_some(())
    }

    fn equals(&self, operand: &Node<'_>) -> Option<Verdict> {
        let [path, expected] = pair(operand)?;
        let written = path.string()?;
        let found = self.select(written, &path)?;
        let other = found.iter().find(|value| **value != expected.json);
        let Some(shown) = other.or(found.first()) else {
            let message = format!("the document has no value at {}", quote(written));
            return path.fail(id::ASSERTION, message, "Correct the path, or write the value out");
        };
        Some(Verdict {
            holds: other.is_none(),
            reason: format!("{} is {}", quote(written), show(shown)),
        })
    }

    fn unique(&self, path: &Node<'_>) -> Option<Verdict> {
        let written = path.string()?;
        let mut seen = BTreeSet::new();
        for value in self.select(written, path)? {
            let Some(text) = value.as_str() else {
                let message = format!("{} selects something other than strings", quote(written));
                return path.fail(
                    id::ASSERTION,
                    message,
                    "Select names, such as `api.routes[].id`",
                );
            };
            if !seen.insert(text) {
                let reason = format!("{} occurs twice in {}", quote(text), quote(written));
                return Some(Verdict { holds: false, reason });
            }
        }
        Some(Verdict { holds: true, reason: format!("{} has no duplicates", quote(written)) })
    }

    /// The values at a dotted path, in which `*` is every member and `[]` every item.
    fn select(&self, path: &str, node: &Node<'_>) -> Option<Vec<&'a Json>> {
        let mut values = vec![self.document];
        for segment in path.split('.') {
            let name = segment.strip_suffix("[]").unwrap_or(segment);
            values = if name == "*" {
                let members = values.iter().filter_map(|value| value.as_object()).flatten();
                let members = members.filter(|(name, _)| !ANNOTATIONS.contains(&name.as_str()));
                members.map(|(_, value)| value).collect()
            } else {
                values.iter().filter_map(|value| value.get(name)).collect()
            };
            self.spend(values.len(), node)?;
            if name != segment {
                values = values.iter().filter_map(|value| value.as_array()).flatten().collect();
                self.spend(values.len(), node)?;
            }
        }
        Some(values)
    }

    /// Each named route has, for each pattern, a step that matches it.
    fn route_requires(&self, operand: &Node<'_>) -> Option<Verdict> {
        let routes = self.document["api"]["routes"].as_array().map_or(&[][..], Vec::as_slice);
        let verdicts = operand.entries(MAX_OPERANDS).into_iter().map(|entry| {
            self.spend(routes.len(), operand)?;
            let name = quote(entry.name);
            let Some(route) = routes.iter().find(|route| route["id"] == entry.name) else {
                return Some(Verdict { holds: false, reason: format!("there is no route {name}") });
            };
            let steps = route["pipeline"].as_array().map_or(&[][..], Vec::as_slice);
            let patterns = entry.node.non_empty(MAX_OPERANDS, |pattern| {
                self.spend(steps.len(), pattern)?;
                let op = pattern.object(&["op", "args_contains"])?.require("op")?.string()?;
                let args = pattern.at("args_contains").any_object()?.json;
                let holds =
                    steps.iter().any(|step| step["op"] == op && contains(&step["args"], args));
                let article = if holds { "a" } else { "no" };
                let reason = format!("the route {name} has {article} matching step {}", quote(op));
                Some(Verdict { holds, reason })
            })?;
            Some(Verdict::combine(patterns, false))
        });
        Some(Verdict::combine(all(verdicts)?, false))
    }
}

fn built_in(node: &Node<'_>, check: &str) -> Verdict {
    let holds = !node.findings.has_failed(check);
    Verdict {
        holds,
        reason: format!("the check `{check}` {}", if holds { "passed" } else { "failed" }),
    }
}

fn pair<'a>(node: &Node<'a>) -> Option<[Node<'a>; 2]> {
    let operands = node.items(MAX_OPERANDS)?.try_into().ok();
    operands.or_else(|| {
        node.fail(id::ASSERTION, "the predicate takes two operands", "Give exactly two")
    })
}

/// Whether `value` equals `pattern`, ignoring the members of objects that `pattern` lacks.
fn contains(value: &Json, pattern: &Json) -> bool {
    match pattern.as_object() {
        Some(members) => members
            .iter()
            .all(|(name, inner)| value.get(name).is_some_and(|value| contains(value, inner))),
        None => value == pattern,
    }
}

fn show(value: &Json) -> String {
    match value {
        Json::Array(_) => "an array".to_owned(),
        Json::Object(_) => "an object".to_owned(),
        Json::String(text) => format!("\"{}\"", printable(text, 40)),
        scalar => scalar.to_string(),
    }
}

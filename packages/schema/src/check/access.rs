//! Checks that a route does nothing that its caller's scopes do not allow.

use super::findings::quote_all;
use super::id;
use super::node::Node;
use crate::model::{OpKind, Route, Scope};

/// The tag by which a route asks to write on behalf of the store.
const INGEST_TAG: &str = "proxy";

/// Whether the route lets a reader copy from an upstream into the repository. The reader chooses
/// what is fetched, but supplies none of the content.
pub(crate) fn is_ingest(route: &Route, scopes: &[Scope]) -> bool {
    let fetches_first = (route.steps.iter())
        .take_while(|step| !step.op.kind().writes())
        .any(|step| step.op.kind() == OpKind::ProxyFetch && step.when.is_none());
    route.writes
        && route.tags.iter().any(|tag| tag == INGEST_TAG)
        && !route.reads_body
        && fetches_first
        && !every_caller_holds(route, scopes, |scope| !scope.is_read_only())
}

pub(crate) fn check_route(node: &Node<'_>, route: &Route, scopes: &[Scope]) {
    let mut reported = Vec::new();
    for (position, step) in route.steps.iter().enumerate() {
        let kind = step.op.kind();
        // No scope lists `emit.event`, but a reader must not write the event log either.
        let allows = |scope: &Scope| {
            if kind.is_storage() { scope.actions.contains(&kind) } else { !scope.is_read_only() }
        };
        let is_governed = if kind.writes() { !route.is_ingest } else { kind.is_storage() };
        if !is_governed || reported.contains(&kind) || every_caller_holds(route, scopes, allows) {
            continue;
        }
        reported.push(kind);
        let mut lacking: Vec<&str> = (route.required.iter().flatten().map(|id| &scopes[id.0]))
            .filter(|scope| !allows(scope))
            .map(|scope| scope.name.as_str())
            .collect();
        lacking.sort_unstable();
        lacking.dedup();
        let message =
            format!("the route admits {}, which may not use `{}`", quote_all(lacking), kind.name());
        let remedy = if kind.writes() && route.tags.iter().any(|tag| tag == INGEST_TAG) {
            "Require a scope that may write, or write only after an unconditional `proxy.fetch` and \
             do not read the request body"
        } else if kind.writes() && !every_caller_holds(route, scopes, |it| !it.is_read_only()) {
            // Extending the readers' scope instead would change who may read.
            "Require a scope that may write, with `auth.require_scopes` as the first step"
        } else {
            "Add the operation to the scope's `actions`, or require another scope"
        };
        node.at("pipeline").item(position).reject(id::SCOPE_ACTIONS, message, remedy);
    }
}

/// Whether every caller that the route admits holds a scope with `property`.
///
/// A caller holds one scope of each list and may pick the weakest, so some list must have the
/// property throughout.
fn every_caller_holds(route: &Route, scopes: &[Scope], property: impl Fn(&Scope) -> bool) -> bool {
    route.required.iter().any(|any_of| any_of.iter().all(|id| property(&scopes[id.0])))
}

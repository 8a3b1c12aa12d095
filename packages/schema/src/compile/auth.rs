//! Compiles `auth`: scopes, and policies by route tag.

use super::table::Table;
use crate::check::findings::{quote, quote_all};
use crate::check::id;
use crate::check::node::Node;
use crate::model::{OpKind, PolicyAction, Scope, ScopeId, TagPolicy};

const MAX_SCOPES: usize = 32;
const MAX_POLICIES: usize = 32;
pub(super) const MAX_TAGS: usize = 16;

pub(super) struct Auth {
    pub(super) scopes: Table<Scope>,
    pub(super) policies: Vec<TagPolicy>,
    /// False if a policy failed to compile. What a route requires is then unknown.
    pub(super) has_all_policies: bool,
}

pub(super) fn auth(root: &Node<'_>) -> Auth {
    let node = root.section("auth", &["principals", "scopes", "policies"]);
    node.section("principals", &["source"]).fixed("source", &["coffer", "jwt"]);
    let scopes = if node.has("scopes") {
        Table::new("scope").of_items(&node.list("scopes", MAX_SCOPES), "name", scope)
    } else {
        default_scopes()
    };
    let listed = node.list("policies", MAX_POLICIES);
    let policies = Table::new("policy")
        .of_items(&listed, "name", |name, node| policy(name, node, &scopes))
        .items;
    Auth { scopes, has_all_policies: policies.len() == listed.len(), policies }
}

/// A list of scope names, any one of which suffices.
pub(super) fn scope_list(node: &Node<'_>, scopes: &Table<Scope>) -> Option<Vec<ScopeId>> {
    let mut list = node.non_empty(MAX_SCOPES, |name| scopes.resolve(name).map(ScopeId))?;
    list.sort_unstable();
    list.dedup();
    Some(list)
}

fn storage_ops() -> impl Iterator<Item = OpKind> {
    OpKind::ALL.into_iter().filter(|op| op.is_storage())
}

fn default_scopes() -> Table<Scope> {
    let mut scopes = Table::new("scope");
    for (name, action) in [
        ("read", PolicyAction::ReadPackage),
        ("write", PolicyAction::PublishPackage),
        ("admin", PolicyAction::AdministerRepository),
    ] {
        let scope = Scope {
            name: name.to_owned(),
            description: String::new(),
            actions: storage_ops().filter(|op| action.changes_packages() || !op.writes()).collect(),
            policy_actions: vec![action],
        };
        scopes.add(name, Some(scope));
    }
    scopes
}

fn scope(name: String, node: &Node<'_>) -> Option<Scope> {
    node.object(&["name", "actions", "policy_actions"])?;
    let declared = node.optional("policy_actions", |list| {
        list.non_empty(PolicyAction::ALL.len(), |name| {
            name.choice(&PolicyAction::ALL, PolicyAction::name)
        })
    });
    let listed = node.require("actions")?.all(OpKind::ALL.len(), action)?;
    let has_wildcard = listed.contains(&"*");
    let actions: Vec<OpKind> =
        storage_ops().filter(|op| has_wildcard || listed.contains(&op.name())).collect();
    let write = actions.iter().find(|op| op.writes());
    let policy_actions = declared?.unwrap_or_else(|| match write {
        Some(_) if has_wildcard => vec![PolicyAction::AdministerRepository],
        Some(_) => vec![PolicyAction::PublishPackage],
        None => vec![PolicyAction::ReadPackage],
    });
    if let Some(write) = write
        && !policy_actions.iter().any(|action| action.changes_packages())
    {
        let message =
            format!("the scope allows `{}`, but every reader would hold it", write.name());
        let remedy = "Add `coffer:PublishPackage`, or remove the write operations from `actions`";
        return node.at("policy_actions").fail(id::POLICY_ACTIONS, message, remedy);
    }
    Some(Scope { name, description: node.description(), actions, policy_actions })
}

fn action<'a>(node: &Node<'a>) -> Option<&'a str> {
    let name = node.string()?;
    if name == "*" || OpKind::from_name(name).is_some_and(OpKind::is_storage) {
        return Some(name);
    }
    let remedy = format!("Use `*` or one of {}", quote_all(storage_ops().map(OpKind::name)));
    node.fail(id::SCOPE_ACTIONS, format!("{} is not a storage operation", quote(name)), remedy)
}

fn policy(name: String, node: &Node<'_>, scopes: &Table<Scope>) -> Option<TagPolicy> {
    node.object(&["name", "effect", "when", "require"])?;
    node.fixed("effect", &["allow"]);
    let tags = node.required("when", |when| {
        when.object(&["route.tags"])?.require("route.tags")?.non_empty(MAX_TAGS, Node::name)
    });
    let scopes = node.required("require", |require| {
        scope_list(&require.object(&["scopes"])?.require("scopes")?, scopes)
    });
    Some(TagPolicy { name, tags: tags?, scopes: scopes? })
}

//! Compiles `invariants` and `validation`: the checks that a document declares about itself.

use super::table::Table;
use crate::check::assertion::Evaluator;
use crate::check::node::Node;
use crate::model::{Invariant, OpKind, RuntimeChecks};

const MAX_CHECKS: usize = 64;
const VERIFIED: &str = "all_blob_puts_followed_by";
const IN_TRANSACTION: &str = "all_kv_or_index_writes_inside_txn";

/// Both run-time checks always apply, so an entry only gives one of them another id.
pub(super) fn runtime_checks(root: &Node<'_>) -> RuntimeChecks {
    let validation = root.section("validation", &["load_time_checks", "runtime_checks"]);
    let mut checks = RuntimeChecks::default();
    Table::new("check").of_items(
        &validation.list("runtime_checks", MAX_CHECKS),
        "id",
        |name, node| {
            node.object(&["id", "require", "on_fail"])?;
            node.fixed("on_fail", &["abort_request"]);
            let require = node.require("require")?.object(&[VERIFIED, IN_TRANSACTION])?;
            require.fixed(VERIFIED, &[OpKind::BlobVerifyDigest.name()]);
            require.fixed_flag(IN_TRANSACTION, true, "writes always need a transaction");
            if require.has(VERIFIED) {
                checks.digest_verified.clone_from(&name);
            }
            if require.has(IN_TRANSACTION) {
                checks.writes_in_transaction = name;
            }
            Some(())
        },
    );
    checks
}

/// Evaluates the declared checks. It runs last, because some of them ask about built-in checks.
pub(super) fn invariants(root: &Node<'_>) -> Vec<Invariant> {
    let evaluator = Evaluator::new(root.json);
    let evaluate = |id: String, node: &Node<'_>, key: &str| {
        let invariant = Invariant { id, description: node.description() };
        let verdict = evaluator.evaluate(&node.require(key)?)?;
        if !verdict.holds {
            let mut message = format!("the assertion does not hold, because {}", verdict.reason);
            if !invariant.description.is_empty() {
                message = format!("{message} ({})", invariant.description.trim_end_matches('.'));
            }
            node.reject(&invariant.id, message, "Change these values, or the assertion");
        }
        Some(invariant)
    };
    let global = root.section("invariants", &["global"]).list("global", MAX_CHECKS);
    let load_time = root.at("validation").list("load_time_checks", MAX_CHECKS);
    let table = Table::new("check");
    let table = table.of_items(&global, "id", |id, node| {
        evaluate(id, &node.object(&["id", "assert"])?, "assert")
    });
    let table = table.of_items(&load_time, "id", |id, node| {
        node.fixed("on_fail", &["reject_config"]);
        evaluate(id, &node.object(&["id", "require", "on_fail"])?, "require")
    });
    table.items
}

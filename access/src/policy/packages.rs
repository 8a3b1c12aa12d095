//! Questions about the packages of a repository as a whole.
//!
//! No condition key depends on the package, so conditions and variables are evaluated exactly. Only
//! the package is unknown.

use std::borrow::Borrow;

use super::decide::Policies;
use super::effect::Effect;
use super::request::{Caller, Context};
use super::resource::Extent;
use super::{ActionName, Policy};

/// Whether the policies may allow an action on any package of a repository, or surely allow it on
/// every one. The caller must belong to the repository's account.
pub(crate) fn allows_packages<P: Borrow<Policy>>(
    policies: &Policies<'_, P>,
    context: &Context<'_>,
    action: ActionName,
    repository: &str,
    extent: Extent,
) -> bool {
    let has = |policy: &Policy, effect, extent| {
        let mut statements = policy.statements().iter().filter(|it| it.effect() == effect);
        statements.any(|it| it.applies_to_packages(action, repository, extent, context))
    };
    let allows = |policy| has(policy, Effect::Allow, extent);
    let denies = |policy| has(policy, Effect::Deny, extent.opposite());
    let identity = || policies.identity.iter().map(Borrow::borrow);
    (matches!(context.caller, Caller::Root(_)) || identity().any(allows))
        && policies.limits().all(allows)
        && !identity().chain(policies.limits()).any(denies)
        && !context.budget.is_exhausted()
}

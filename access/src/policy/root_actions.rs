//! The actions that are equivalent to root, and what wildcards mean for them.
//!
//! A wildcard grows with each action that a release adds, and its author cannot have meant one that
//! hands over the whole store. So an Allow has to name such an action. A Deny needs no such care.

use super::names::ActionSet;
use super::warning::Concern;
use super::{ActionName, Effect, Policy, Statement};

/// Released versions let wildcards allow these, and stored policies keep their meaning. Never add
/// to this list.
pub const ROOT_BY_WILDCARD: [&str; 5] = [
    "coffer:CreateBackup",
    "coffer:RestoreBucket",
    "coffer:RotateRootKey",
    "coffer:RotateStoreKey",
    "coffer:SetBackupRemote",
];

/// Every later action that yields root's credentials, the store key or the data of all accounts, or
/// that lets callers raise their own permissions. `iam/tests/upgrade.rs` asks about each new one.
pub const ROOT_BY_NAME: &[&str] = &["coffer:ManageSite", "coffer:ManageTiers"];

fn find_all(names: &[&str]) -> impl Iterator<Item = ActionName> {
    names.iter().map(|name| ActionName::find(name).expect("it is in the table"))
}

impl Policy {
    /// Takes these actions out of each Allow that does not name them.
    pub(super) fn require_names(&mut self, names: &[&str]) {
        let actions =
            find_all(names).map(ActionSet::only).fold(ActionSet::default(), ActionSet::or);
        for statement in self.statements.iter_mut().filter(|it| it.effect() == Effect::Allow) {
            statement.require_names(actions);
        }
    }

    /// Whether it may allow one of the actions of [`ROOT_BY_WILDCARD`].
    pub(crate) fn may_allow_root(&self) -> bool {
        find_all(&ROOT_BY_WILDCARD).any(|action| self.allowing_on_server(action).next().is_some())
    }

    /// Warns if only a wildcard or `NotAction` allows one of the actions of [`ROOT_BY_WILDCARD`].
    pub(super) fn warn_about_root(&mut self) {
        let (mut first, mut names) = (None, Vec::new());
        for action in find_all(&ROOT_BY_WILDCARD) {
            let is_named = self.allowing_on_server(action).any(|it| it.names(action));
            if let Some(statement) = self.allowing_on_server(action).next().filter(|_| !is_named) {
                first = first.or(Some(statement));
                names.push(action.as_str());
            }
        }
        let Some(statement) = first else { return };
        let message = format!(
            "this allows {} without naming them, which in the root account is equivalent to root: \
             deny them, or name them in Action if that is intended",
            names.join(", ")
        );
        let warning = statement.warning(Concern::RootByWildcard, message);
        self.warnings.insert(0, warning);
    }

    fn allowing_on_server(&self, action: ActionName) -> impl Iterator<Item = &Statement> {
        let is_denied = self.denies_everywhere(action);
        self.statements.iter().filter(move |statement| {
            !is_denied
                && statement.effect() == Effect::Allow
                && statement.has_any(&[action])
                && statement.may_name_server()
        })
    }
}

//! Finds the credentials that were created here during a move, for example in a rehearsal.

use std::collections::BTreeSet;

use coffer_access::directory::Directory;
use coffer_access::{Authorized, Entity, KeyOrigin, Server, User, action};
use coffer_types::{AccountId, Timestamp, UserId};

use super::ledger::Ledger;
use crate::iam::{Iam, IamError};

impl Iam {
    /// The users, keys, roles and tokens that were created since then, and by no import. They are
    /// named like `user/anna`. Users who sign up or in by themselves are left out, and so are the keys
    /// of imported and of new users. An older user or role that was changed since then counts as new,
    /// and so does such a group or policy of theirs. So does the password of an imported user, as
    /// `password/anna`, since no import sets or resets one.
    pub fn created_since(
        &self,
        _: &Authorized<action::ImportBuckets, Server>,
        account: AccountId,
        since: Timestamp,
    ) -> Result<BTreeSet<String>, IamError> {
        let (ledger, directory) = (Ledger::read(&self.0)?, self.0.access.snapshot());
        let is_local = |user: &User| {
            user.account.id == account
                && user.external.is_none()
                && user.registration.is_none()
                && !ledger.has(user)
        };
        let is_older = |id: &UserId| {
            directory.users.get(id).is_some_and(|it| is_local(it) && it.created < since)
        };
        // Only an administrator can give inline policies to a self-registered or SSO user.
        let has_inline = |user: &User| {
            user.account.id == account
                && !ledger.has(user)
                && !directory
                    .details_of(&Entity::User(user.name.clone()).of(account))
                    .inline
                    .is_empty()
        };
        let users = directory.users.values().filter(|it| is_local(it) || has_inline(it));
        let is_new = |user: &User| is_local(user) && user.created >= since;
        let mut permissions = permissions_in_use(&directory, account, since, &is_new);
        permissions.retain(|(_, entry)| !ledger.has_entry(entry));
        let keys = directory.keys.values().filter(|it| {
            it.account.id == account
                && it.origin == KeyOrigin::Made
                && it.user.as_ref().is_none_or(is_older)
        });
        let now = self.0.now();
        let tokens =
            directory.tokens.values().filter(|it| it.account == account && it.expires > now);
        let with_password = directory.users.values().filter(|it| it.has_password());
        let passwords = with_password.filter(|it| it.account.id == account && ledger.has(it));
        let all = users
            .map(|it| (it.changed, format!("user/{}", it.name)))
            .chain(passwords.map(|it| (it.changed, format!("password/{}", it.name))))
            .chain(keys.map(|it| (it.created, format!("key/{}", it.id))))
            .chain(directory.roles_in(account).map(|it| (it.changed, format!("role/{}", it.name))))
            .chain(permissions)
            .chain(tokens.map(|it| (it.created, format!("token/{}", it.id))));
        Ok(all.filter_map(|(created, entry)| (created >= since).then_some(entry)).collect())
    }
}

/// The groups and policies of the users and roles that are not new, each with the time of its last change.
fn permissions_in_use(
    directory: &Directory,
    account: AccountId,
    since: Timestamp,
    is_new: &dyn Fn(&User) -> bool,
) -> Vec<(Timestamp, String)> {
    let (mut groups, mut policies, mut all) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    for user in directory.users.values().filter(|it| it.account.id == account && !is_new(it)) {
        groups.extend(user.groups.iter().cloned());
        policies.extend(user.policies.iter().cloned());
    }
    for role in directory.roles_in(account).filter(|it| it.created < since) {
        policies.extend(role.policies.iter().cloned());
    }
    for group in groups.into_iter().filter_map(|name| directory.groups.get(&(account, name))) {
        policies.extend(group.policies.iter().cloned());
        all.push((group.changed, format!("group/{}", group.name)));
    }
    for policy in policies.into_iter().filter_map(|name| directory.policies.get(&(account, name))) {
        all.push((policy.changed, format!("policy/{}", policy.name)));
    }
    all
}

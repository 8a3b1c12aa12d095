//! Finds the credentials that were created here during a move, for example in a rehearsal.

use std::collections::BTreeSet;

use coffer_access::{Authorized, KeyOrigin, Server, User, action};
use coffer_types::{AccountId, Timestamp, UserId};

use super::ledger::Ledger;
use crate::iam::{Iam, IamError};

impl Iam {
    /// The users, keys, roles and tokens that were created since then, and by no import. They are
    /// named like `user/anna`. Users who sign up or in by themselves are left out, and so are the keys
    /// of imported and of new users. An older user who was changed since then counts as new. So does
    /// the password of an imported user, as `password/anna`, since no import sets or resets one.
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
        let users = directory.users.values().filter(|it| is_local(it));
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
            .chain(directory.roles_in(account).map(|it| (it.created, format!("role/{}", it.name))))
            .chain(tokens.map(|it| (it.created, format!("token/{}", it.id))));
        Ok(all.filter_map(|(created, entry)| (created >= since).then_some(entry)).collect())
    }
}

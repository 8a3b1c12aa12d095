//! Reading all users, groups and policies of an account at one point in time.

use std::sync::Arc;

use super::policy::of_account;
use super::{People, PeopleError, PolicyInfo};
use crate::identity::{Group, PeopleOf, PolicyOf, User};
use crate::{Authorized, DocumentStore, action};

/// The IAM entities of an account, each sorted by name.
#[derive(Debug)]
pub struct Export {
    /// Its own policies, without where they are attached.
    pub policies: Vec<PolicyInfo>,
    /// Its groups.
    pub groups: Vec<Arc<Group>>,
    /// Its users.
    pub users: Vec<Arc<User>>,
}

impl<S: DocumentStore> People<S> {
    /// Exports everything or fails: the caller has to be allowed to read all of it.
    pub fn export(
        &self,
        list: &Authorized<action::ListUsers, PeopleOf>,
    ) -> Result<Export, PeopleError> {
        let (directory, account) = (self.0.access.snapshot(), list.input().0);
        self.0.also(list, action::ListGroups, list.input())?;
        self.0.also(list, action::ListPolicies, list.input())?;
        let mut policies = Vec::new();
        for policy in directory.policies.values().filter(|policy| policy.account == account) {
            self.0.also(
                list,
                action::GetPolicy,
                PolicyOf { account, name: policy.name.clone() },
            )?;
            policies.push(of_account(policy));
        }
        let groups = directory.groups.values().filter(|group| group.account == account);
        let users = directory.users.values().filter(|user| user.account.id == account);
        let mut users: Vec<_> = users.cloned().collect();
        users.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(Export { policies, groups: groups.cloned().collect(), users })
    }
}

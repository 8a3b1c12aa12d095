//! Creating, changing and deleting roles.

use std::ops::RangeInclusive;
use std::sync::Arc;

use coffer_access::action::Action;
use coffer_access::directory::Directory;
use coffer_access::model::credentials::draw_id;
use coffer_access::policy::{AccountNumber, Principal, TrustPolicy};
use coffer_access::{Authorized, IamOf, Role, RoleName, RoleOf, action};
use coffer_types::{AccountId, PolicyName, Timestamp, UserId};
use futures::future::BoxFuture;

use super::draft::{Draft, check_name, check_seen, next};
use super::target::Target;
use super::user::{check_policies, has_more};
use super::web_identity::check_trust;
use super::{Iam, IamError, Inner, Missing};

pub(super) const ROLES_MAX: usize = 1_000;
const DESCRIPTION_MAX: usize = 1_000;
const TRUST_BYTES_MAX: usize = 4_096;
/// The values that a role's longest session may have.
const MAX_SESSION_SECONDS: RangeInclusive<u32> = 3_600..=43_200;

/// A role to be created.
#[derive(Clone, Debug, Default)]
pub struct NewRole {
    /// The trust policy document.
    pub trust: String,
    /// What it is for.
    pub description: String,
    /// One hour by default.
    pub max_session_seconds: Option<u32>,
    /// The policies to attach.
    pub policies: Vec<PolicyName>,
}

/// One change to a role.
#[derive(Clone, Debug)]
pub enum RoleEdit {
    /// Sets the description.
    Description(String),
    /// Sets the longest duration of new sessions.
    MaxSessionSeconds(u32),
    /// Ends all current sessions.
    RevokeSessions,
    /// Replaces the trust policy. The sessions of principals that it no longer names end, and all
    /// sessions if it is stricter in another way.
    Trust(String),
    /// Attaches a policy.
    Attach(PolicyName),
    /// Detaches a policy.
    Detach(PolicyName),
    /// Replaces the list of attached policies.
    Policies(Vec<PolicyName>),
}

impl Iam {
    /// The roles of an account, by name.
    pub fn roles(&self, list: &Authorized<action::ListRoles, IamOf>) -> Vec<Arc<Role>> {
        self.0.access.snapshot().roles_in(list.input().0).cloned().collect()
    }

    /// A role.
    pub fn role<A: Action>(&self, get: &Authorized<A, RoleOf>) -> Result<Arc<Role>, IamError> {
        find(&self.0.access.snapshot(), get.input())
    }

    /// The ID of the account's role with this name.
    pub fn role_id(&self, account: AccountId, name: &str) -> Option<UserId> {
        let wanted = RoleOf { account, name: RoleName::parse(name).ok()? };
        find(&self.0.access.snapshot(), &wanted).ok().map(|role| role.id.clone())
    }

    /// Creates a role.
    pub fn create_role(
        &self,
        create: Authorized<action::CreateRole, RoleOf>,
        new: NewRole,
    ) -> BoxFuture<'_, Result<Arc<Role>, IamError>> {
        let change = move |people: Arc<Inner>| async move {
            let mut draft = people.draft();
            let role = people.add_role(&mut draft, &create, new)?;
            people.commit(&create, draft, Target::Role(&role.name)).await?;
            Ok(role)
        };
        self.0.in_order(change)
    }

    /// Applies all edits or none. Each needs the permission for its own action. `seen` is the time
    /// of the last change that the caller knows.
    pub fn edit_role<A: Action + Send + Sync + 'static>(
        &self,
        proof: Authorized<A, RoleOf>,
        edits: Vec<RoleEdit>,
        seen: Option<Timestamp>,
    ) -> BoxFuture<'_, Result<Arc<Role>, IamError>> {
        let change = move |people: Arc<Inner>| async move {
            let mut draft = people.draft();
            let old = find(&draft.directory, proof.input())?;
            check_seen(old.changed, seen)?;
            let mut role = Role { changed: next(old.changed, people.now()), ..Role::clone(&old) };
            for edit in edits {
                people.apply_role_edit(&proof, &draft.directory, &mut role, edit)?;
            }
            people.check_role(&proof, &draft.directory, &role, &old.policies)?;
            if role.generation != old.generation || has_more(&old.policies, &role.policies) {
                draft.use_reserve();
            }
            let role = draft.put_role(role);
            people.commit(&proof, draft, Target::Role(&role.name)).await?;
            Ok(role)
        };
        self.0.in_order(change)
    }

    /// Deletes a role, which ends its sessions.
    pub fn delete_role(
        &self,
        delete: Authorized<action::DeleteRole, RoleOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        let change = move |people: Arc<Inner>| async move {
            let mut draft = people.draft();
            let role = find(&draft.directory, delete.input())?;
            draft.remove_role(&role);
            draft.use_reserve();
            people.commit(&delete, draft, Target::Role(&role.name)).await
        };
        self.0.in_order(change)
    }
}

impl Inner {
    /// Adds a new role to a draft.
    pub(super) fn add_role(
        &self,
        draft: &mut Draft,
        create: &Authorized<action::CreateRole, RoleOf>,
        new: NewRole,
    ) -> Result<Arc<Role>, IamError> {
        let RoleOf { account, name } = create.input().clone();
        let directory = &draft.directory;
        check_name(name.as_str())?;
        let is_namesake = |role: &Arc<Role>| role.name.as_str().eq_ignore_ascii_case(name.as_str());
        if directory.roles_in(account).any(is_namesake) {
            return Err(IamError::NameTaken("role", name.to_string()));
        }
        if directory.roles_in(account).count() >= ROLES_MAX {
            return Err(IamError::TooMany("roles", ROLES_MAX));
        }
        // Bucket policies know roles by name, and a new one must not inherit from a deleted one.
        let named = Principal::Role(AccountNumber::of(account.as_bytes()), name.as_str().into());
        let buckets = directory.rules.values().filter_map(|it| it.bucket_shared_with(&named));
        if let Some(bucket) = buckets.min() {
            return Err(IamError::Invalid(format!(
                "the policy of the bucket {bucket} gives access to a role of this name: remove the \
                 name there first, or choose another"
            )));
        }
        let trust = parse_trust(directory, account, &new.trust)?;
        let now = self.now();
        let role = Role {
            id: UserId::parse(&draw_id(&*self.world.rand, "CU")).expect("it was drawn as one"),
            account,
            name,
            created: now,
            changed: now,
            description: new.description,
            max_session_seconds: new.max_session_seconds.unwrap_or(*MAX_SESSION_SECONDS.start()),
            trusted_ids: trusted_ids(directory, &trust)?,
            trust,
            policies: new.policies,
            generation: 0,
        };
        self.check_role(create, directory, &role, &[])?;
        Ok(draft.put_role(role))
    }

    fn apply_role_edit<A: Action>(
        &self,
        proof: &Authorized<A, RoleOf>,
        directory: &Directory,
        role: &mut Role,
        edit: RoleEdit,
    ) -> Result<(), IamError> {
        use RoleEdit::{Description, MaxSessionSeconds, RevokeSessions};
        if matches!(edit, Description(_) | MaxSessionSeconds(_) | RevokeSessions) {
            self.also(proof, action::UpdateRole, proof.input())?;
        }
        match edit {
            Description(description) => role.description = description,
            MaxSessionSeconds(seconds) => role.max_session_seconds = seconds,
            RevokeSessions => role.generation += 1,
            RoleEdit::Trust(text) => {
                self.also(proof, action::UpdateAssumeRolePolicy, proof.input())?;
                let trust = parse_trust(directory, role.account, &text)?;
                if trust.is_stricter_than(&role.trust) {
                    role.generation += 1;
                }
                role.trust = trust;
                role.trusted_ids = trusted_ids(directory, &role.trust)?;
            }
            RoleEdit::Attach(policy) if role.policies.contains(&policy) => {}
            RoleEdit::Attach(policy) => role.policies.push(policy),
            RoleEdit::Detach(policy) if role.policies.contains(&policy) => {
                role.policies.retain(|name| *name != policy);
            }
            RoleEdit::Detach(_) => return Err(IamError::Missing(Missing::Policy)),
            RoleEdit::Policies(policies) => role.policies = policies,
        }
        Ok(())
    }

    /// Validates a role, and authorizes the difference from the policies that it had.
    fn check_role<A: Action>(
        &self,
        proof: &Authorized<A, RoleOf>,
        directory: &Directory,
        role: &Role,
        old_policies: &[PolicyName],
    ) -> Result<(), IamError> {
        if has_more(&role.policies, old_policies) {
            self.also(proof, action::AttachRolePolicy, proof.input())?;
            check_policies(directory, role.account, &role.policies)?;
        }
        if has_more(old_policies, &role.policies) {
            self.also(proof, action::DetachRolePolicy, proof.input())?;
        }
        if (1..role.policies.len()).any(|at| role.policies[..at].contains(&role.policies[at])) {
            return Err(IamError::Invalid("a policy is listed twice".to_owned()));
        }
        if role.description.chars().count() > DESCRIPTION_MAX {
            return Err(IamError::TooMany("characters in a description", DESCRIPTION_MAX));
        }
        if !MAX_SESSION_SECONDS.contains(&role.max_session_seconds) {
            let message = "the maximum session duration must be between 1 and 12 hours";
            return Err(IamError::Invalid(message.to_owned()));
        }
        Ok(())
    }
}

fn find(directory: &Directory, wanted: &RoleOf) -> Result<Arc<Role>, IamError> {
    let found = directory.roles.get(&(wanted.account, wanted.name.clone()));
    found.cloned().ok_or(IamError::Missing(Missing::Role))
}

/// Compiles a new trust policy, which has to meet more than a stored one.
fn parse_trust(
    directory: &Directory,
    account: AccountId,
    text: &str,
) -> Result<Arc<TrustPolicy>, IamError> {
    if text.len() > TRUST_BYTES_MAX {
        return Err(IamError::TooMany("bytes in a trust policy", TRUST_BYTES_MAX));
    }
    let trust = TrustPolicy::parse(text)?;
    check_trust(directory, account, &trust)?;
    if let Some(mistake) = trust.compiled().mistake() {
        return Err(mistake.clone().into());
    }
    Ok(Arc::new(trust))
}

/// The IDs of the users and roles that a trust policy allows by name. All of them have to exist.
fn trusted_ids(directory: &Directory, trust: &TrustPolicy) -> Result<Vec<UserId>, IamError> {
    let account = |number| directory.accounts.values().find(|it| it.number() == number);
    let user = |number, name: &str| {
        Some(directory.user_in(account(number)?.id, &RoleName::parse(name).ok()?)?.id.clone())
    };
    let role = |number, name: &str| {
        Some(directory.roles.get(&(account(number)?.id, RoleName::parse(name).ok()?))?.id.clone())
    };
    let ids = trust.trusted().filter_map(|principal| {
        let id = match principal {
            Principal::User(number, name) => user(*number, name),
            Principal::Role(number, name) | Principal::RoleSession { number, role: name, .. } => {
                role(*number, name)
            }
            _ => return None,
        };
        Some(id.ok_or_else(|| IamError::UnknownPrincipal(principal.to_string())))
    });
    ids.collect()
}

//! Creates policies, groups, users and their existing access keys in one commit.
//!
//! An entry that exists with the same contents is skipped, so an import can be repeated. One that
//! differs is a conflict, unless an earlier import from the same source has created it.

mod ledger;
mod leftovers;
mod removal;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use coffer_access::model::entry::properties;
use coffer_access::policy::WrittenPolicy;
use coffer_access::{
    AccessKey, Account, Attached, Authorized, Entity, EntityDetails, Group, GroupOf, IamOf,
    KeyOrigin, KeyTerms, PolicyOf, Secret, User, UserOf, action,
};
use coffer_types::{AccessKeyId, GroupName, PolicyName, UserId, UserName};
use futures::future::BoxFuture;

pub use self::ledger::IMPORTED_KEY;
use self::ledger::{Entries, Ledger};
use super::draft::{Draft, check_name, next};
use super::key::{KEYS_MAX, check_about, check_end, check_within};
use super::target::Target;
use super::user::{USERS_MAX, check_attached, check_no_heir, check_policies};
use super::{Iam, IamError, Inner};

/// The most entries that the audit entry of an import names.
const AUDITED_MAX: usize = 500;

/// What to import.
#[derive(Clone, Debug, Default)]
pub struct Import {
    /// Identifies the server that it was read from; `None` for a file.
    pub source: Option<String>,
    /// What happens to the entries of an earlier import that differ now.
    pub changes: Changes,
    /// The users and keys that stay as they are here, whatever the source has.
    pub skipped: Vec<String>,
    /// The policies.
    pub policies: Vec<ImportedPolicy>,
    /// The groups.
    pub groups: Vec<ImportedGroup>,
    /// The users.
    pub users: Vec<ImportedUser>,
}

/// What happens to an imported entry that has changed on either side, or that the source has removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Changes {
    /// A changed one prevents the import, and a removed one is reported.
    #[default]
    Reject,
    /// Both are reported.
    Report,
    /// It is changed or removed here too.
    Follow,
}

/// A policy to import.
#[derive(Clone, Debug)]
pub struct ImportedPolicy {
    /// Its name.
    pub name: PolicyName,
    /// Its document.
    pub written: Arc<WrittenPolicy>,
}

/// A group to import.
#[derive(Clone, Debug)]
pub struct ImportedGroup {
    /// Its name.
    pub name: GroupName,
    /// Its policies.
    pub policies: Vec<PolicyName>,
}

/// A user to import.
#[derive(Clone, Debug)]
pub struct ImportedUser {
    /// The name.
    pub name: UserName,
    /// Whether the user is enabled.
    pub active: bool,
    /// The user's policies and groups.
    pub attached: Attached,
    /// The user's access keys.
    pub keys: Vec<ImportedKey>,
}

/// An access key to import.
#[derive(Clone, Debug)]
pub struct ImportedKey {
    /// Its ID, from [`crate::parse_given_key_id`].
    pub id: AccessKeyId,
    /// Its secret.
    pub secret: Secret,
    /// Its status and limits.
    pub terms: KeyTerms,
}

/// The result of an import. Entries are named like `user/anna` and `key/ID`.
#[derive(Debug, Default)]
pub struct ImportOutcome {
    /// The entries that are new.
    pub created: Vec<String>,
    /// The entries that were changed.
    pub updated: Vec<String>,
    /// The entries that were deleted.
    pub removed: Vec<String>,
    /// The entries that differ, and were left as they are.
    pub differing: Vec<String>,
    /// The imported entries that stay here, although the source no longer has them.
    pub outdated: Vec<String>,
    /// The keys of imported users that neither the source has, nor an import is known to have created.
    pub extra_keys: Vec<String>,
    /// How many entries already exist with the same contents.
    pub unchanged: usize,
    /// If there are any, nothing was committed.
    pub rejected: Vec<RejectedEntry>,
}

/// An entry that prevents an import.
#[derive(Debug)]
pub struct RejectedEntry {
    /// Its kind and name.
    pub entry: String,
    /// The reason.
    pub error: IamError,
}

impl Iam {
    /// Imports everything or nothing. The caller needs the permissions of the separate calls.
    pub fn import(
        &self,
        create: Authorized<action::CreateUser, IamOf>,
        import: Import,
        dry_run: bool,
    ) -> BoxFuture<'_, Result<ImportOutcome, IamError>> {
        self.0.in_order(move |iam| async move {
            iam.check_may_choose_ids(&create)?;
            let mut ledger = Ledger::read(&iam)?;
            let mut importer = Importer::new(&iam, &create, import.changes);
            (importer.owned, importer.deleted) =
                ledger.take(&import, &importer.draft.directory, importer.account.id);
            importer.run(&import)?;
            let Importer { mut draft, outcome, owned, deleted, .. } = importer;
            let record = ledger.store(&import, deleted.into_iter().chain(owned).collect());
            let ImportOutcome { created, updated, removed, .. } = &outcome;
            let has_changes = record.is_some() || created.len() + updated.len() > 0;
            if !dry_run && outcome.rejected.is_empty() && has_changes {
                let named = |all: &[String]| all[..all.len().min(AUDITED_MAX)].join(" ");
                let mut summary =
                    properties([("count", created.len().to_string()), ("created", named(created))]);
                let further = [("updated", updated), ("removed", removed)];
                for (what, all) in further.into_iter().filter(|(_, all)| !all.is_empty()) {
                    summary.extend(properties([(what, named(all))]));
                }
                if let Some(record) = record {
                    draft.put_document(record);
                }
                iam.commit(&create, draft, Target::Import(&summary)).await?;
            }
            Ok(outcome)
        })
    }
}

enum Added {
    New,
    Unchanged,
    Updated,
    Differing,
}

struct Importer<'a> {
    iam: &'a Inner,
    request: &'a Authorized<action::CreateUser, IamOf>,
    changes: Changes,
    account: Arc<Account>,
    draft: Draft,
    outcome: ImportOutcome,
    /// What imports from this source have created.
    owned: Entries,
    /// The users and keys that they created, and that were deleted here since.
    deleted: Entries,
    /// By lower-case name. This and the counts avoid a scan of the directory for each entry.
    users: HashMap<String, Arc<User>>,
    user_count: usize,
    key_counts: HashMap<UserId, usize>,
}

impl<'a> Importer<'a> {
    fn new(
        iam: &'a Inner,
        request: &'a Authorized<action::CreateUser, IamOf>,
        changes: Changes,
    ) -> Self {
        let account = iam.access.account(request.input().0).expect("accounts are never removed");
        let (outcome, owned, deleted, users, user_count, key_counts) = Default::default();
        let draft = iam.draft();
        Self {
            iam,
            request,
            changes,
            account,
            draft,
            outcome,
            owned,
            deleted,
            users,
            user_count,
            key_counts,
        }
    }

    /// Users and keys go first, which frees their names. Groups and policies go once they are unused.
    fn run(&mut self, import: &Import) -> Result<(), IamError> {
        let outdated = self.outdated(import);
        self.remove_credentials(&outdated)?;
        self.index();
        self.add_all(import)?;
        self.remove_permissions(&outdated)?;
        self.outcome.outdated =
            outdated.into_iter().filter(|it| self.owned.contains_key(it)).collect();
        self.outcome.extra_keys = self.extra_keys(import);
        Ok(())
    }

    fn index(&mut self) {
        let directory = &self.draft.directory;
        for user in directory.users.values() {
            self.users.insert(user.name.as_str().to_ascii_lowercase(), Arc::clone(user));
            self.user_count += usize::from(user.account.id == self.account.id);
        }
        for owner in directory.keys.values().filter_map(|key| key.user.clone()) {
            *self.key_counts.entry(owner).or_default() += 1;
        }
    }

    fn add_all(&mut self, import: &Import) -> Result<(), IamError> {
        for policy in &import.policies {
            let entry = format!("policy/{}", policy.name);
            let added = self.add_policy(&entry, policy);
            self.record(entry, String::new(), added)?;
        }
        for group in &import.groups {
            let entry = format!("group/{}", group.name);
            let added = self.add_group(&entry, group);
            self.record(entry, String::new(), added)?;
        }
        for user in &import.users {
            let entry = format!("user/{}", user.name);
            let added = self.add_user(&entry, user);
            let owner = self.user_named(user.name.as_str()).filter(|_| added.is_ok()).cloned();
            self.record(
                entry,
                owner.as_ref().map(|it| it.id.to_string()).unwrap_or_default(),
                added,
            )?;
            let Some(owner) = owner else { continue };
            for key in &user.keys {
                let entry = format!("key/{}", key.id);
                let added = self.add_key(&entry, &owner, key);
                let stored = self.draft.directory.keys.get(key.id.as_str());
                self.record(entry, stored.map(|it| ledger::id_of(it)).unwrap_or_default(), added)?;
            }
        }
        Ok(())
    }

    /// Collects conflicts instead of stopping at the first, so that one dry run shows them all.
    fn record(
        &mut self,
        entry: String,
        id: String,
        added: Result<Added, IamError>,
    ) -> Result<(), IamError> {
        if added.is_ok() {
            self.owned.insert(entry.clone(), id);
        }
        match added {
            // It undoes a revocation, so it needs the confirmation of a change.
            Ok(Added::New) if self.deleted.contains_key(&entry) => self.outcome.updated.push(entry),
            Ok(Added::New) => self.outcome.created.push(entry),
            Ok(Added::Unchanged) => self.outcome.unchanged += 1,
            Ok(Added::Updated) => self.outcome.updated.push(entry),
            Ok(Added::Differing) => self.outcome.differing.push(entry),
            Err(error @ (IamError::Denied(_) | IamError::Store(_))) => return Err(error),
            Err(error) => self.outcome.rejected.push(RejectedEntry { entry, error }),
        }
        Ok(())
    }

    /// What becomes of an entry that exists; `None` if it is to be replaced.
    fn keep(
        &self,
        entry: &str,
        is_same: bool,
        difference: &str,
    ) -> Result<Option<Added>, IamError> {
        let advice = match self.changes {
            _ if is_same => return Ok(Some(Added::Unchanged)),
            _ if !self.owned.contains_key(entry) => "",
            Changes::Reject => "; --follow replaces it",
            Changes::Report => return Ok(Some(Added::Differing)),
            Changes::Follow => return Ok(None),
        };
        Err(IamError::Invalid(format!("it already exists here, with {difference}{advice}")))
    }

    /// Whether a missing user or key stays missing, because it was deleted here.
    fn stays_deleted(&self, entry: &str) -> Result<bool, IamError> {
        let is_deleted = self.deleted.contains_key(entry);
        if is_deleted && self.changes == Changes::Reject {
            let message =
                "it was deleted here; --skip leaves it out, and --follow creates it again";
            return Err(IamError::Invalid(message.to_owned()));
        }
        Ok(is_deleted && self.changes == Changes::Report)
    }

    fn add_policy(&mut self, entry: &str, new: &ImportedPolicy) -> Result<Added, IamError> {
        let named = PolicyOf { account: self.account.id, name: new.name.clone() };
        self.iam.also(self.request, action::CreatePolicy, &named)?;
        let written = Arc::clone(&new.written);
        let old = self.draft.directory.policies.get(&(named.account, new.name.clone())).cloned();
        let Some(old) = old else {
            self.iam.add_policy(&mut self.draft, named, written)?;
            return Ok(Added::New);
        };
        if let Some(kept) = self.keep(entry, old.written == written, "another document")? {
            return Ok(kept);
        }
        self.iam.also(self.request, action::CreatePolicyVersion, &named)?;
        self.iam.revise_policy(&mut self.draft, &old, written)?;
        Ok(Added::Updated)
    }

    fn add_group(&mut self, entry: &str, new: &ImportedGroup) -> Result<Added, IamError> {
        let named = GroupOf { account: self.account.id, name: new.name.clone() };
        self.iam.also(self.request, action::CreateGroup, &named)?;
        let policies = new.policies.clone();
        let old = self.draft.directory.groups.get(&(named.account, new.name.clone())).cloned();
        let Some(old) = old else {
            self.iam.add_group(self.request, &mut self.draft, &named, policies)?;
            return Ok(Added::New);
        };
        let entity = Entity::Group(new.name.clone());
        let is_same =
            is_same_set(&old.policies, &policies) && !self.has_inline_policies(entity.clone());
        if let Some(kept) = self.keep(entry, is_same, "other policies")? {
            return Ok(kept);
        }
        self.iam.also(self.request, action::UpdateGroup, &named)?;
        self.iam.may_give(self.request, &named, &old.policies, &policies)?;
        check_policies(&self.draft.directory, named.account, &policies)?;
        if self.has_inline_policies(entity.clone()) {
            self.iam.also(self.request, action::DetachGroupPolicy, &named)?;
            self.remove_inline_policies(entity);
        }
        let changed = next(old.changed, self.iam.now());
        self.draft.put_group(Group { changed, policies, ..Group::clone(&old) });
        Ok(Added::Updated)
    }

    fn add_user(&mut self, entry: &str, new: &ImportedUser) -> Result<Added, IamError> {
        let named = UserOf { account: self.account.id, name: new.name.clone() };
        self.iam.also(self.request, action::CreateUser, &named)?;
        self.iam.also(self.request, action::CreateAccessKey, &named)?;
        self.iam.may_attach(self.request, &named, &Attached::default(), &new.attached)?;
        if let Some(old) = self.user_named(new.name.as_str()).cloned() {
            return self.update_user(entry, &old, new);
        }
        if self.stays_deleted(entry)? {
            return Ok(Added::Differing);
        }
        if self.user_count >= USERS_MAX {
            return Err(IamError::TooMany("users", USERS_MAX));
        }
        check_name(new.name.as_str())?;
        check_attached(&self.draft.directory, named.account, &new.attached)?;
        check_no_heir(&self.draft.directory, &self.account, &new.name)?;
        let Attached { policies, groups } = new.attached.clone();
        let user = self.iam.new_user(Arc::clone(&self.account), named.name);
        let user = self.draft.put_user(User { active: new.active, policies, groups, ..user });
        self.users.insert(new.name.as_str().to_ascii_lowercase(), user);
        self.user_count += 1;
        Ok(Added::New)
    }

    fn update_user(
        &mut self,
        entry: &str,
        old: &User,
        new: &ImportedUser,
    ) -> Result<Added, IamError> {
        // Without a record of its import, only a shared key shows that it is not a namesake.
        let shares_key = new.keys.iter().any(|key| self.held_by(old, key).is_some());
        if old.name != new.name || !(shares_key || self.owned.contains_key(entry)) {
            return Err(IamError::NameTaken("user", old.name.to_string()));
        }
        let (Attached { policies, groups }, active) = (new.attached.clone(), new.active);
        let entity = Entity::User(new.name.clone());
        let is_same = old.active == active
            && is_same_set(&old.policies, &policies)
            && is_same_set(&old.groups, &groups)
            && !self.has_inline_policies(entity.clone());
        let difference = "another status, other policies or other groups";
        if let Some(kept) = self.keep(entry, is_same, difference)? {
            return Ok(kept);
        }
        let named = UserOf { account: self.account.id, name: new.name.clone() };
        let before = Attached { policies: old.policies.clone(), groups: old.groups.clone() };
        self.iam.also(self.request, action::UpdateUser, &named)?;
        self.iam.may_attach(self.request, &named, &before, &new.attached)?;
        check_attached(&self.draft.directory, named.account, &new.attached)?;
        if self.has_inline_policies(entity.clone()) {
            self.iam.also(self.request, action::DetachUserPolicy, &named)?;
            self.remove_inline_policies(entity);
        }
        if !active {
            self.draft.lock_out(&old.id);
        }
        let changed = next(old.changed, self.iam.now());
        self.draft.put_user(User { changed, active, policies, groups, ..old.clone() });
        Ok(Added::Updated)
    }

    fn add_key(&mut self, entry: &str, owner: &User, new: &ImportedKey) -> Result<Added, IamError> {
        let (now, terms) = (self.iam.now(), new.terms.clone());
        let held = self.held_by(owner, new);
        let exists = held.is_some() || self.owned.contains_key(entry);
        if exists {
            let is_same = held.is_some_and(|old| {
                old.terms == KeyTerms { about: old.terms.about.clone(), ..terms.clone() }
            });
            let difference = if held.is_some() {
                "another status, expiry or policy"
            } else {
                "another secret or user"
            };
            if let Some(kept) = self.keep(entry, is_same, difference)? {
                return Ok(kept);
            }
            // Its sessions and tokens end with it.
            if let Some(count) =
                self.remove_key(new.id)?.and_then(|id| self.key_counts.get_mut(&id))
            {
                *count -= 1;
            }
        }
        self.iam.check_id_free(&self.draft.directory, new.id.as_str())?;
        if !exists && self.stays_deleted(entry)? {
            return Ok(Added::Differing);
        }
        if let Some(user) = self.user_named(new.id.as_str()).filter(|user| user.id != owner.id) {
            return Err(IamError::NameTaken("user", user.name.to_string()));
        }
        check_about(&terms)?;
        check_end(&terms, None, now)?;
        check_within(self.request.principal(), Some(&owner.id), &terms)?;
        let count = self.key_counts.entry(owner.id.clone()).or_default();
        if *count >= KEYS_MAX {
            return Err(IamError::TooMany("access keys per owner", KEYS_MAX));
        }
        *count += 1;
        let (account, user) = (Arc::clone(&self.account), Some(owner.id.clone()));
        let key = AccessKey::new(new.id, new.secret.clone(), account, KeyOrigin::Made);
        self.draft.put_key(AccessKey { user, created: now, changed: now, terms, ..key });
        Ok(if exists { Added::Updated } else { Added::New })
    }

    fn user_named(&self, name: &str) -> Option<&Arc<User>> {
        self.users.get(&name.to_ascii_lowercase())
    }

    /// The user's key with this ID and secret.
    fn held_by(&self, user: &User, key: &ImportedKey) -> Option<&Arc<AccessKey>> {
        self.draft.directory.keys.get(key.id.as_str()).filter(|old| {
            old.account.id == self.account.id
                && old.user.as_ref() == Some(&user.id)
                && old.secret == key.secret
        })
    }

    fn has_inline_policies(&self, entity: Entity) -> bool {
        !self.draft.directory.details_of(&entity.of(self.account.id)).inline.is_empty()
    }

    fn remove_inline_policies(&mut self, entity: Entity) {
        let of = entity.of(self.account.id);
        let mut details = EntityDetails::clone(&self.draft.directory.details_of(&of));
        details.inline.clear();
        self.draft.put_details(&of, details);
    }
}

fn is_same_set<T: Ord>(left: &[T], right: &[T]) -> bool {
    left.iter().collect::<BTreeSet<_>>() == right.iter().collect::<BTreeSet<_>>()
}

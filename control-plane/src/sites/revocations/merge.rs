//! Applies the other site's revocations to a directory, with all that depends on them. It has no I/O.
//!
//! Taking a policy away must not lift its denials, and one that the other site has added may consist of
//! nothing else. In both cases the Deny statements become an inline policy.

use std::borrow::Borrow;
use std::sync::Arc;

use coffer_access::directory::Directory;
use coffer_access::model::identity::NamedPolicy;
use coffer_access::policy::{Effect, Policy, WrittenPolicy};
use coffer_access::record::share::SHARE;
use coffer_access::record::{self, REPOSITORY};
use coffer_access::{
    AccessKey, EntityDetails, EntityOf, Group, KeyOrigin, Role, SigningKey, User, documents,
};
use coffer_storage_engine::documents::PutDocument;
use coffer_types::{AccountId, GroupName, PolicyName, Timestamp, UserId};

use super::items::{self, Holder, Item, Source, State, digest};
use super::narrow;
use crate::iam::draft::{Draft, next};

/// The key that takes the place of this site's root key if that is revoked.
pub(super) struct Successor {
    pub(super) key: AccessKey,
    /// Keeps outdated settings from bringing the old one back.
    pub(super) retirement: PutDocument,
}

pub(super) struct Merge {
    pub(super) draft: Draft,
    successor: Option<Successor>,
    now: Timestamp,
}

fn text(state: Option<&State>) -> Option<&str> {
    if let Some(State::Policy(text)) = state { text.as_deref() } else { None }
}

impl Merge {
    pub(super) fn new(directory: Directory, successor: Option<Successor>, now: Timestamp) -> Self {
        Self { draft: Draft::new(directory), successor, now }
    }

    /// Takes away what an item allows here, and not in the state `theirs`. Returns `None` if there is
    /// nothing to do, often because an earlier item has taken this one with it.
    pub(super) fn apply(&mut self, item: &Item, theirs: Option<&State>) -> Option<()> {
        let directory = &self.draft.directory;
        match (item, theirs) {
            (Item::User(id), None) => {
                directory.users.get(id)?;
                self.draft.remove_user(id);
            }
            (Item::User(id), Some(state)) => {
                self.change_user(id, |user| user.active &= *state == State::Enabled(true))?;
            }
            // The new one is not adopted, because an intruder may have chosen it.
            (Item::Password(id), _) => self.change_user(id, |user| user.password = None)?,
            (Item::SecondFactor(id), Some(state)) => {
                self.change_user(id, |user| *user = narrow::second_factor(user, state))?;
            }
            (Item::Key(id), _) => self.narrow_key(id, theirs)?,
            (Item::Role(id), None) => {
                let role = items::role(directory, id)?;
                self.draft.remove_role(&role);
            }
            (Item::Role(id), Some(state)) => {
                self.change_role(id, |role| *role = narrow::role(role, state))?;
            }
            (Item::Grant(holder, source), _) => self.narrow_grant(holder, source, theirs)?,
            (Item::Group(account, name), None) => self.remove_group(*account, name)?,
            (Item::Policy(account, name), _) => self.narrow_policy(*account, name, text(theirs))?,
            (Item::Token(id), None) => {
                directory.tokens.get(id)?;
                self.draft.remove_tokens(|token| token.id.as_str() == id.as_str());
            }
            (Item::SigningKey(id), Some(State::Ends(ends))) => {
                let key = directory.signing_keys.get(id)?.clone();
                let retires = narrow::earlier(key.retires, *ends);
                self.draft.put_signing_key(SigningKey { retires, ..key });
            }
            (Item::SigningKey(id), _) => self.draft.remove_signing_key(id),
            (Item::Share(id), None) => self.draft.put_document(documents::remove(SHARE, id)),
            (Item::Repository(name, created), _) => {
                let own = directory.repositories.by_name.get(name)?;
                let narrowed =
                    (own.created == *created).then(|| narrow::repository(own, theirs))?;
                let bytes = record::encode_repository(&narrowed);
                self.draft.put_document(documents::write(REPOSITORY, name, bytes));
            }
            (Item::SecondFactor(_), None)
            | (Item::Group(..) | Item::Token(_) | Item::Share(_), Some(_))
            | (
                Item::EncryptionKey(..) | Item::Bucket(..) | Item::Document(..) | Item::Labels(_),
                _,
            ) => return None,
        }
        Some(())
    }

    /// Denies everything to a user or a role.
    pub(super) fn suspend(&mut self, holder: &Holder) {
        const DENIAL: &str = r#"{"Statement":{"Effect":"Deny","Action":"*","Resource":"*"}}"#;
        if let Some(of) = holder.entity(&self.draft.directory) {
            self.deny(&of, &[DENIAL.to_owned()]);
        }
    }

    fn change_user(&mut self, id: &UserId, change: impl FnOnce(&mut User)) -> Option<()> {
        let old = Arc::clone(self.draft.directory.users.get(id)?);
        let mut new = User::clone(&old);
        change(&mut new);
        if new != *old {
            self.draft.put_user(User { changed: next(old.changed, self.now), ..new });
        }
        Some(())
    }

    fn change_role(&mut self, id: &UserId, change: impl FnOnce(&mut Role)) -> Option<()> {
        let old = items::role(&self.draft.directory, id)?;
        let mut new = old.clone();
        change(&mut new);
        if new != old {
            self.draft.put_role(Role { changed: next(old.changed, self.now), ..new });
        }
        Some(())
    }

    fn narrow_key(&mut self, id: &str, theirs: Option<&State>) -> Option<()> {
        let mut key = AccessKey::clone(self.draft.directory.keys.get(id)?);
        let terms = narrow::key(&key, theirs);
        if terms.as_ref() == Some(&key.terms) {
            return None;
        }
        let successor = self.successor.take_if(|_| key.origin == KeyOrigin::Root);
        if successor.is_some() {
            key.origin = KeyOrigin::Made;
            tracing::warn!(
                "the other site has revoked this site's root key, so its own takes the place"
            );
        } else if key.origin == KeyOrigin::Root {
            tracing::warn!(
                "the other site has revoked this site's root key, which stays valid here, because \
                 the other's root key is revoked too: run `coffer root-key rotate`"
            );
            return None;
        }
        match terms {
            Some(terms) => _ = self.draft.update_key(AccessKey { terms, ..key }, self.now),
            None => self.draft.remove_key(&key),
        }
        // Last, because it may have the same ID.
        let Successor { key, retirement } = successor?;
        self.draft.put_key(key);
        self.draft.put_document(retirement);
        Some(())
    }

    fn narrow_grant(
        &mut self,
        holder: &Holder,
        source: &Source,
        theirs: Option<&State>,
    ) -> Option<()> {
        let of = holder.entity(&self.draft.directory)?;
        match (source, theirs) {
            (Source::Inline(name), _) => {
                let mut details = EntityDetails::clone(&self.draft.directory.details_of(&of));
                let own = details.inline.remove(name);
                let both = narrow::inline(own.as_ref().map(|it| it.text()), text(theirs));
                details.inline.extend(both.map(|policy| (name.clone(), policy)));
                self.draft.put_details(&of, details);
            }
            // The items of the policy or the group narrow a grant that both sites have.
            (_, Some(State::Denials(denials))) if !self.holds(holder, source) => {
                self.deny(&of, denials);
            }
            (_, None) if self.holds(holder, source) => self.take_away(holder, source, &of)?,
            _ => return None,
        }
        Some(())
    }

    fn holds(&self, holder: &Holder, source: &Source) -> bool {
        let directory = &self.draft.directory;
        let held = match (holder, source) {
            (Holder::User(id), Source::Group(name)) => {
                directory.users.get(id).map(|it| it.groups.contains(name))
            }
            (Holder::User(id), Source::Policy(name)) => {
                directory.users.get(id).map(|it| it.policies.contains(name))
            }
            (Holder::Role(id), Source::Policy(name)) => {
                items::role(directory, id).map(|it| it.policies.contains(name))
            }
            (Holder::Group(account, group), Source::Policy(name)) => directory
                .groups
                .get(&(*account, group.clone()))
                .map(|it| it.policies.contains(name)),
            _ => None,
        };
        held == Some(true)
    }

    /// Leaves a grant that only denies.
    fn take_away(&mut self, holder: &Holder, source: &Source, of: &EntityOf) -> Option<()> {
        let policies = source.policies(&self.draft.directory, of.account);
        let allows = |policy: &Arc<WrittenPolicy>| {
            let statements = Borrow::<Policy>::borrow(&**policy).statements();
            statements.iter().any(|it| it.effect() == Effect::Allow)
        };
        if !policies.is_empty() && !policies.iter().any(allows) {
            return None;
        }
        self.deny(of, &items::denials(&policies));
        let stays = |name: &PolicyName| *source != Source::Policy(name.clone());
        match holder {
            Holder::User(id) => self.change_user(id, |user| {
                user.policies.retain(stays);
                user.groups.retain(|name| *source != Source::Group(name.clone()));
            }),
            Holder::Role(id) => self.change_role(id, |role| role.policies.retain(stays)),
            Holder::Group(account, name) => {
                let mut group =
                    Group::clone(self.draft.directory.groups.get(&(*account, name.clone()))?);
                group.policies.retain(stays);
                self.draft.put_group(Group { changed: next(group.changed, self.now), ..group });
                Some(())
            }
        }
    }

    fn deny(&mut self, of: &EntityOf, denials: &[String]) {
        let mut details = EntityDetails::clone(&self.draft.directory.details_of(of));
        for text in denials {
            let name = format!("merged-denial-{:016x}", digest(text));
            let name = PolicyName::parse(&name).expect("letters, digits and hyphens");
            details.inline.extend(narrow::inline(None, Some(text)).map(|policy| (name, policy)));
        }
        self.draft.put_details(of, details);
    }

    fn remove_group(&mut self, account: AccountId, name: &GroupName) -> Option<()> {
        let group = Arc::clone(self.draft.directory.groups.get(&(account, name.clone()))?);
        let members = self.draft.directory.users.values();
        let members = members.filter(|it| it.account.id == account && it.groups.contains(name));
        for member in members.map(|it| Holder::User(it.id.clone())).collect::<Vec<_>>() {
            let of = member.entity(&self.draft.directory)?;
            self.take_away(&member, &Source::Group(name.clone()), &of)?;
        }
        self.draft.remove_group(&group);
        Some(())
    }

    /// A deleted policy that is still attached keeps only its denials: a missing one would deny all.
    fn narrow_policy(
        &mut self,
        account: AccountId,
        name: &PolicyName,
        theirs: Option<&str>,
    ) -> Option<()> {
        let directory = &self.draft.directory;
        let old = Arc::clone(directory.policies.get(&(account, name.clone()))?);
        let written = narrow::policy(old.written.text(), theirs);
        if theirs.is_none() && !crate::iam::policy::is_attached(directory, &old) {
            self.draft.remove_policy(&old);
        } else if written != old.written {
            let changed = next(old.changed, self.now);
            self.draft.put_policy(NamedPolicy { account, name: name.clone(), changed, written });
        }
        Some(())
    }
}

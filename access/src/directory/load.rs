//! Reads the directory, or the parts of it that have changed, from documents.

mod patch;
mod preview;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Display;
use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::{Document, DocumentError, DocumentKind};
use coffer_types::{AccountId, SessionId, UserId};

pub(super) use self::patch::Patch;
use self::patch::{invalid, patched};
use super::Directory;
use crate::AccessError;
use crate::documents::DocumentStore;
use crate::model::account::{AccessKey, Account, KeyOrigin};
use crate::model::connections::RepositoryConnections;
use crate::model::identity::{EntityOf, User};
use crate::model::rate::RateRules;
use crate::model::rules::{AllRules, BucketRules};
use crate::record::audit_file::{AUDITED_BUCKETS, decode_buckets};
use crate::record::site::{SITE, decode_site};
use crate::record::{
    self, ACCESS_KEY, ACCOUNT, BEARER_TOKEN, BUCKET_RULES, CONNECTIONS, DELETED_DEFAULT,
    ENTITY_DETAILS, GROUP, LINK, OWNERSHIP, POLICY, PUBLIC_ACCESS, RATE_LIMITS, REPOSITORY, ROLE,
    RecordError, SESSION, SIGNING_KEY, USER, decode_details,
};

/// A store, or a view of one.
pub trait DocumentSource {
    /// All documents of a kind, by name.
    fn read_kind(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError>;

    /// What has changed since the directory was read; `None` if all documents have to be read.
    fn read_changes(&self, _kind: DocumentKind) -> Result<Option<Patch>, DocumentError> {
        Ok(None)
    }
}

impl DocumentSource for &dyn DocumentStore {
    fn read_kind(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        self.documents(kind)
    }
}

impl DocumentSource for Engine {
    fn read_kind(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        self.documents(kind)
    }
}

impl Directory {
    pub(super) fn read(store: &impl DocumentSource) -> Result<Self, AccessError> {
        let mut directory = Self::default();
        directory.update(store, |_| true)?;
        Ok(directory)
    }

    /// Reads the parts that depend on a changed kind of document, and returns whether there were
    /// any. Uses of keys, users and sessions that are not stored yet are kept.
    pub(super) fn update(
        &mut self,
        store: &impl DocumentSource,
        has_changed: impl Fn(DocumentKind) -> bool,
    ) -> Result<bool, AccessError> {
        let mut is_updated = false;
        let mut is_stale = |kinds: &[DocumentKind]| {
            let is_stale = kinds.iter().any(|kind| has_changed(*kind));
            is_updated |= is_stale;
            is_stale
        };
        if is_stale(&[ACCOUNT]) {
            self.accounts = Arc::new(each(store, ACCOUNT, |document| {
                let account = record::decode_account(&document.bytes)?;
                Ok((account.id, Arc::new(account)))
            })?);
        }
        if is_stale(&[ACCOUNT, ACCESS_KEY]) {
            self.read_keys(store)?;
        }
        let users_need_grants = is_stale(&[ACCOUNT, USER]) && self.read_users(store)?;
        self.update_temporary(store, &mut is_stale)?;
        if is_stale(&[SESSION]) {
            self.read_sessions(store)?;
        }
        if is_stale(&[LINK]) {
            self.links = Arc::new(each(store, LINK, |document| {
                Ok((SessionId::parse(&document.name)?, record::decode_link(&document.bytes)?))
            })?);
        }
        if is_stale(&[GROUP]) {
            self.groups = patched(store, GROUP, &self.groups, scoped_name, |document| {
                let group = record::decode_group(&document.bytes)?;
                Ok(((group.account, group.name.clone()), Arc::new(group)))
            })?;
        }
        if is_stale(&[POLICY]) {
            self.policies = patched(store, POLICY, &self.policies, scoped_name, |document| {
                let policy = record::decode_policy(&document.bytes)?;
                Ok(((policy.account, policy.name.clone()), Arc::new(policy)))
            })?;
        }
        if is_stale(&[ENTITY_DETAILS]) {
            let name_of = |of: &EntityOf| record::name_in(of.account, &of.entity);
            let decode = |document: &Document| decode_details(&document.bytes);
            self.details = patched(store, ENTITY_DETAILS, &self.details, name_of, decode)?;
        }
        self.update_operator_settings(store, &mut is_stale)?;
        if is_stale(&[BUCKET_RULES, DELETED_DEFAULT]) {
            self.rules = Arc::new(read_rules(store)?);
        }
        if is_stale(&[REPOSITORY]) {
            self.repositories = Arc::new(each(store, REPOSITORY, |document| {
                record::decode_repository(&document.bytes).map(Arc::new)
            })?);
        }
        if is_stale(&[CONNECTIONS]) {
            self.connections = Arc::new(read_connections(store)?);
        }
        if is_stale(&[GROUP, ROLE, POLICY, ENTITY_DETAILS, REPOSITORY]) || users_need_grants {
            self.grant();
        }
        Ok(is_updated)
    }

    /// The part of [`Self::update`] for roles and tokens.
    fn update_temporary(
        &mut self,
        store: &impl DocumentSource,
        mut is_stale: impl FnMut(&[DocumentKind]) -> bool,
    ) -> Result<(), AccessError> {
        if is_stale(&[ROLE]) {
            self.roles = patched(store, ROLE, &self.roles, scoped_name, |document| {
                let role = record::decode_role(&document.bytes)?;
                Ok(((role.account, role.name.clone()), Arc::new(role)))
            })?;
        }
        if is_stale(&[BEARER_TOKEN]) {
            self.tokens = patched(store, BEARER_TOKEN, &self.tokens, String::clone, |document| {
                // Tokens never change, so known ones keep their compiled policy.
                let token = match self.tokens.get(&document.name) {
                    Some(known) => Arc::clone(known),
                    None => Arc::new(record::decode_token(&document.bytes)?),
                };
                Ok((document.name.clone(), token))
            })?;
        }
        if is_stale(&[SIGNING_KEY]) {
            self.signing_keys = Arc::new(each(store, SIGNING_KEY, |document| {
                Ok((document.name.clone(), record::decode_signing_key(&document.bytes)?))
            })?);
        }
        Ok(())
    }

    /// The part of [`Self::update`] for what the operator sets for all accounts.
    fn update_operator_settings(
        &mut self,
        store: &impl DocumentSource,
        mut is_stale: impl FnMut(&[DocumentKind]) -> bool,
    ) -> Result<(), AccessError> {
        if is_stale(&[RATE_LIMITS]) {
            self.rate_limits = read_rate_limits(store)?;
        }
        if is_stale(&[SITE]) {
            let mut sites: Vec<_> = each(store, SITE, |document| decode_site(&document.bytes))?;
            self.site = sites.pop().map(Arc::new);
        }
        if is_stale(&[AUDITED_BUCKETS]) {
            let mut lists: Vec<_> =
                each(store, AUDITED_BUCKETS, |document| decode_buckets(&document.bytes))?;
            self.audited_buckets = Arc::new(lists.pop().unwrap_or_default());
        }
        Ok(())
    }

    fn read_keys(&mut self, store: &impl DocumentSource) -> Result<(), AccessError> {
        let patch = Patch::read(store, ACCESS_KEY)?;
        let mut keys = self.decode_keys(&patch)?;
        if !patch.is_complete() {
            // A configured key can open an account, whose other keys are not in memory.
            let names = patch.written.iter().map(|document| &document.name).chain(&patch.removed);
            let replaced = names.filter_map(|name| self.keys.get(name.as_str()));
            if replaced.chain(keys.values()).all(|key| key.origin == KeyOrigin::Made) {
                let written = std::mem::replace(&mut keys, HashMap::clone(&self.keys));
                keys.extend(written);
                for name in &patch.removed {
                    keys.remove(name.as_str());
                }
            } else {
                keys = self.decode_keys(&Patch::complete(store, ACCESS_KEY)?)?;
            }
        }
        self.open = Arc::new(open_accounts(&keys));
        keys.retain(|_, key| self.open.contains(&key.account.id));
        self.keys = Arc::new(keys);
        Ok(())
    }

    fn decode_keys(&self, patch: &Patch) -> Result<HashMap<Box<str>, Arc<AccessKey>>, AccessError> {
        let mut keys = HashMap::new();
        for document in &patch.written {
            let invalid = invalid(ACCESS_KEY, document);
            let key = record::decode_access_key(&document.bytes).map_err(&invalid)?;
            let id = key.id();
            let account = owner(&self.accounts, ACCESS_KEY, id.as_str(), key.account())?;
            let key = key.of(account).map_err(&invalid)?;
            if let Some(old) = self.keys.get(id.as_str()) {
                key.used.note(old.used.day());
            }
            keys.insert(id.as_str().into(), Arc::new(key));
        }
        Ok(keys)
    }

    /// Returns whether grants may have changed. Most writes only renew a lease or note a use.
    fn read_users(&mut self, store: &impl DocumentSource) -> Result<bool, AccessError> {
        let patch = Patch::read(store, USER)?;
        let users = patch.apply(&self.users, ToString::to_string, |document| {
            let invalid = invalid(USER, document);
            let id = UserId::parse(&document.name).map_err(|error| invalid(error.into()))?;
            let user = record::decode_user(&document.bytes).map_err(&invalid)?;
            let account = owner(&self.accounts, USER, id.as_str(), user.account())?;
            let user = user.of(id.clone(), account);
            if let Some(old) = self.users.get(&id) {
                user.used.note(old.used.day());
            }
            Ok((id, Arc::new(user)))
        })?;
        let keeps_grants = users.len() == self.users.len()
            && (self.users.values().zip(users.values()))
                .all(|(old, new)| Arc::ptr_eq(old, new) || is_renewal(old, new));
        self.users = users;
        Ok(!keeps_grants)
    }

    fn read_sessions(&mut self, store: &impl DocumentSource) -> Result<(), AccessError> {
        self.sessions = patched(store, SESSION, &self.sessions, ToString::to_string, |document| {
            let stored = record::decode_session(&document.name, &document.bytes)?;
            // Only the time of last use can have changed.
            let session = match self.sessions.get(&stored.id) {
                Some(known) => {
                    known.note_stored_use(stored.used());
                    Arc::clone(known)
                }
                None => Arc::new(stored),
            };
            Ok((session.id.clone(), session))
        })?;
        Ok(())
    }
}

/// Whether a user differs at most in the last use, and in the provider's lease and token.
fn is_renewal(old: &User, new: &User) -> bool {
    let renewed = User { used: new.used.clone(), external: new.external.clone(), ..old.clone() };
    renewed == *new && old.mapped_policies() == new.mapped_policies()
}

fn scoped_name<N: Display>((account, name): &(AccountId, N)) -> String {
    record::name_in(*account, name)
}

/// The rules of all buckets. Earlier releases only noted that the block of public access or the
/// object ownership was deleted.
fn read_rules(store: &impl DocumentSource) -> Result<AllRules, AccessError> {
    let deleted: Vec<String> = each(store, DELETED_DEFAULT, |document| Ok(document.name.clone()))?;
    let lacking = |setting: &'static str| {
        let names = deleted.iter().filter(move |name| name.ends_with(setting));
        names.filter_map(|name| record::bucket_of(name))
    };
    let unblocked = BucketRules { block: None, ..BucketRules::NEW };
    let mut rules: HashMap<_, _> =
        lacking(PUBLIC_ACCESS).map(|id| (id, unblocked.clone())).collect();
    let known: Vec<_> = each(store, BUCKET_RULES, |document| {
        let rules = record::decode_rules(&document.bytes)?;
        Ok(record::bucket_of(&document.name).map(|id| (id, rules)))
    })?;
    rules.extend(known.into_iter().flatten());
    for id in lacking(OWNERSHIP) {
        rules.entry(id).or_insert(BucketRules::NEW).delete_ownership_without_acls();
    }
    let mut all = AllRules::default();
    for (id, rules) in rules {
        all.insert(id, Arc::new(rules));
    }
    Ok(all)
}

fn read_rate_limits(store: &impl DocumentSource) -> Result<Arc<RateRules>, AccessError> {
    let mut stored: Vec<_> = each(store, RATE_LIMITS, |it| record::decode_rate_limits(&it.bytes))?;
    Ok(Arc::new(stored.pop().unwrap_or_default()))
}

fn read_connections(
    store: &impl DocumentSource,
) -> Result<BTreeMap<String, Arc<RepositoryConnections>>, AccessError> {
    each(store, CONNECTIONS, |document| {
        Ok((document.name.clone(), Arc::new(record::decode_connections(&document.bytes)?)))
    })
}

/// Decodes all documents of a kind.
pub fn each<T, All: FromIterator<T>>(
    store: &impl DocumentSource,
    kind: DocumentKind,
    decode: impl Fn(&Document) -> Result<T, RecordError>,
) -> Result<All, AccessError> {
    let documents = store.read_kind(kind)?;
    documents.iter().map(|document| decode(document).map_err(invalid(kind, document))).collect()
}

fn owner(
    accounts: &BTreeMap<AccountId, Arc<Account>>,
    kind: DocumentKind,
    name: &str,
    account: AccountId,
) -> Result<Arc<Account>, AccessError> {
    let orphan = || AccessError::Orphan { kind, name: name.to_owned(), account };
    accounts.get(&account).cloned().ok_or_else(orphan)
}

/// A start gives a key to root and to each account that the configuration names, and to no other.
fn open_accounts(keys: &HashMap<Box<str>, Arc<AccessKey>>) -> BTreeSet<AccountId> {
    let given = keys.values().filter(|key| key.origin != KeyOrigin::Made);
    given.map(|key| key.account.id).collect()
}

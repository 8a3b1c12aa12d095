//! Reads the directory, or the parts of it that have changed, from documents.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use coffer_storage_engine::documents::{Document, DocumentError};
use coffer_types::{AccountId, SessionId, UserId};

use super::Directory;
use crate::AccessError;
use crate::account::{AccessKey, Account, KeyOrigin};
use crate::connections::RepositoryConnections;
use crate::documents::DocumentStore;
use crate::rate::RateRules;
use crate::record::audit_file::{AUDITED_BUCKETS, decode_buckets};
use crate::record::{
    self, ACCESS_KEY, ACCOUNT, BEARER_TOKEN, BUCKET_RULES, CONNECTIONS, DELETED_DEFAULT,
    ENTITY_DETAILS, GROUP, LINK, OWNERSHIP, POLICY, PUBLIC_ACCESS, RATE_LIMITS, REPOSITORY, ROLE,
    RecordError, SESSION, SIGNING_KEY, USER, decode_details,
};
use crate::rules::{AllRules, BucketRules};

/// A store, or a view of one.
pub(crate) trait DocumentSource {
    /// All documents of a kind, by name.
    fn read_kind(&self, kind: &str) -> Result<Vec<Document>, DocumentError>;
}

impl<S: DocumentStore> DocumentSource for S {
    fn read_kind(&self, kind: &str) -> Result<Vec<Document>, DocumentError> {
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
        has_changed: impl Fn(&str) -> bool,
    ) -> Result<bool, AccessError> {
        let mut is_updated = false;
        let mut is_stale = |kinds: &[&str]| {
            let is_stale = kinds.iter().any(|kind| has_changed(kind));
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
        if is_stale(&[ACCOUNT, USER]) {
            self.read_users(store)?;
        }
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
            self.groups = Arc::new(each(store, GROUP, |document| {
                let group = record::decode_group(&document.bytes)?;
                Ok(((group.account, group.name.clone()), Arc::new(group)))
            })?);
        }
        if is_stale(&[POLICY]) {
            self.policies = Arc::new(each(store, POLICY, |document| {
                let policy = record::decode_policy(&document.bytes)?;
                Ok(((policy.account, policy.name.clone()), Arc::new(policy)))
            })?);
        }
        if is_stale(&[ENTITY_DETAILS]) {
            self.details = Arc::new(each(store, ENTITY_DETAILS, |it| decode_details(&it.bytes))?);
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
        if is_stale(&[USER, GROUP, ROLE, POLICY, ENTITY_DETAILS, REPOSITORY]) {
            self.grant();
        }
        Ok(is_updated)
    }

    /// The part of [`Self::update`] for roles and tokens.
    fn update_temporary(
        &mut self,
        store: &impl DocumentSource,
        mut is_stale: impl FnMut(&[&str]) -> bool,
    ) -> Result<(), AccessError> {
        if is_stale(&[ROLE]) {
            self.roles = Arc::new(each(store, ROLE, |document| {
                let role = record::decode_role(&document.bytes)?;
                Ok(((role.account, role.name.clone()), Arc::new(role)))
            })?);
        }
        if is_stale(&[BEARER_TOKEN]) {
            self.tokens = Arc::new(each(store, BEARER_TOKEN, |document| {
                // Tokens never change, so known ones keep their compiled policy.
                let token = match self.tokens.get(&document.name) {
                    Some(known) => Arc::clone(known),
                    None => Arc::new(record::decode_token(&document.bytes)?),
                };
                Ok((document.name.clone(), token))
            })?);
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
        mut is_stale: impl FnMut(&[&str]) -> bool,
    ) -> Result<(), AccessError> {
        if is_stale(&[RATE_LIMITS]) {
            self.rate_limits = read_rate_limits(store)?;
        }
        if is_stale(&[AUDITED_BUCKETS]) {
            let mut lists: Vec<_> =
                each(store, AUDITED_BUCKETS, |document| decode_buckets(&document.bytes))?;
            self.audited_buckets = Arc::new(lists.pop().unwrap_or_default());
        }
        Ok(())
    }

    fn read_keys(&mut self, store: &impl DocumentSource) -> Result<(), AccessError> {
        let stored: Vec<_> =
            each(store, ACCESS_KEY, |document| record::decode_access_key(&document.bytes))?;
        let mut keys: HashMap<Box<str>, _> = HashMap::new();
        for key in stored {
            let id = key.id();
            let account = owner(&self.accounts, ACCESS_KEY, id.as_str(), key.account())?;
            let key = key.of(account).map_err(|source| AccessError::Record {
                kind: ACCESS_KEY,
                name: id.to_string(),
                source,
            })?;
            if let Some(old) = self.keys.get(id.as_str()) {
                key.used.note(old.used.day());
            }
            keys.insert(id.as_str().into(), Arc::new(key));
        }
        self.open = Arc::new(open_accounts(&keys));
        keys.retain(|_, key| self.open.contains(&key.account.id));
        self.keys = Arc::new(keys);
        Ok(())
    }

    fn read_users(&mut self, store: &impl DocumentSource) -> Result<(), AccessError> {
        let stored: Vec<_> = each(store, USER, |document| {
            Ok((UserId::parse(&document.name)?, record::decode_user(&document.bytes)?))
        })?;
        let mut users = BTreeMap::new();
        for (id, user) in stored {
            let account = owner(&self.accounts, USER, id.as_str(), user.account())?;
            let user = user.of(id.clone(), account);
            if let Some(old) = self.users.get(&id) {
                user.used.note(old.used.day());
            }
            users.insert(id, Arc::new(user));
        }
        self.users = Arc::new(users);
        Ok(())
    }

    fn read_sessions(&mut self, store: &impl DocumentSource) -> Result<(), AccessError> {
        self.sessions = Arc::new(each(store, SESSION, |document| {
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
        })?);
        Ok(())
    }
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
pub(crate) fn each<T, All: FromIterator<T>>(
    store: &impl DocumentSource,
    kind: &'static str,
    decode: impl Fn(&Document) -> Result<T, RecordError>,
) -> Result<All, AccessError> {
    let documents = store.read_kind(kind)?;
    let decoded = documents.iter().map(|document| {
        decode(document).map_err(|source| {
            let name = document.name.clone();
            AccessError::Record { kind, name, source }
        })
    });
    decoded.collect()
}

fn owner(
    accounts: &BTreeMap<AccountId, Arc<Account>>,
    kind: &'static str,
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

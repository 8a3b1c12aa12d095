//! Every start ensures that the root account, its key, and the accounts that the configuration
//! names exist. Every step can be repeated, and if a crash interrupts one start, the next one
//! completes it: accounts are written before their keys, and one command replaces a key.

pub(crate) mod inherited;
mod user_key;

use std::sync::Arc;

use coffer_access::action::{Action, CreateAccessKey, DeleteAccessKey};
use coffer_access::documents;
use coffer_access::internal::DirectoryWriter;
use coffer_access::model::entry::properties;
use coffer_access::model::identity::Who;
use coffer_access::record::share::{self, SHARE};
use coffer_access::record::{self, ACCESS_KEY, ACCOUNT, BEARER_TOKEN, LINK, SESSION};
use coffer_access::{
    Access, AccessError, AccessKey, Account, Credentials, DocumentStore, Entry, KeyOrigin,
    RefusedCredentials, Secret,
};
use coffer_storage_engine::documents::PutDocument;
use coffer_types::{AccessKeyId, AccountId, AccountName, AuditTopic, Rand};
use futures::future::BoxFuture;

use crate::iam::retired_keys::{self, is_retired_root_key};

/// The name of the root account.
pub const ROOT_NAME: &str = "root";
/// The tokens and share links that one command revokes.
const REVOKE_BATCH: usize = 100;

/// An account that the configuration names.
#[derive(Clone, Debug)]
pub struct BootstrapAccount {
    /// Its name.
    pub name: AccountName,
    /// Its canonical id.
    pub id: AccountId,
    /// Its only access key.
    pub credentials: Credentials,
}

/// What was done with a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyChange {
    /// It existed already.
    Unchanged,
    /// It was generated now, so the operator does not know its secret yet.
    Generated,
    /// It was stored as given. It replaces other keys of the same account and origin.
    Stored,
}

/// An access key that was ensured to exist.
#[derive(Clone, Debug)]
pub struct EnsuredKey {
    /// The account that it belongs to.
    pub account: AccountId,
    /// Its public half.
    pub access_key: String,
    /// Its secret half, for the credentials file.
    pub secret: Secret,
    /// What was done with it.
    pub change: KeyChange,
}

/// Writes the accounts and keys that a start needs. No other change may run meanwhile.
#[derive(Clone, Copy)]
pub struct Bootstrap<'a> {
    access: &'a Access,
}

impl<'a> Bootstrap<'a> {
    /// For the accounts that `access` has loaded.
    pub fn new(access: &'a Access) -> Self {
        Self { access }
    }

    /// Ensures that the root account and its key exist. If credentials are `given`, they become the
    /// only key of the root account. Otherwise the present key stays, or a new one is generated.
    /// Credentials that a rotation has replaced are ignored.
    pub fn ensure_root(
        self,
        store: &'a dyn DocumentStore,
        rand: &'a dyn Rand,
        given: Option<Credentials>,
    ) -> BoxFuture<'a, Result<EnsuredKey, AccessError>> {
        Box::pin(async move {
            if let Some(given) = &given {
                given.check()?;
            }
            let account = match self.access.snapshot().root() {
                Some(root) => Arc::clone(root),
                None => self.create_root(store, rand).await?,
            };
            let present = self.access.keys_of(account.id, KeyOrigin::Root);
            let given = match given {
                Some(given) if is_retired_root_key(store, &given)? => None,
                given => given,
            };
            match (given, present.first()) {
                (Some(given), _) => {
                    self.free_id(store, &given).await?;
                    self.replace_key(store, account, KeyOrigin::Root, given).await
                }
                (None, Some(key)) => Ok(ensured(key, KeyChange::Unchanged)),
                (None, None) => {
                    let drawn = Credentials::generate(rand);
                    let key = self.replace_key(store, account, KeyOrigin::Root, drawn).await?;
                    Ok(EnsuredKey { change: KeyChange::Generated, ..key })
                }
            }
        })
    }

    /// Removes a previous root key whose id the settings use again, with another secret, or the copy
    /// of a paired site's root key that becomes this site's too.
    async fn free_id(
        self,
        store: &dyn DocumentStore,
        given: &Credentials,
    ) -> Result<(), AccessError> {
        let id = given.access_key.as_str();
        let is_copy = |key: &AccessKey| {
            self.access.snapshot().site.is_some()
                && key.account.root
                && key.user.is_none()
                && key.secret == given.secret
        };
        if let Some(key) = self.access.key(id).filter(|key| key.origin == KeyOrigin::Made)
            && (is_copy(&key) || !retired_keys::digests(store, id)?.is_empty())
        {
            store.commit(self.removal(key.id), &entry(DeleteAccessKey, &key)).await?;
            self.access.reload(store)?;
        }
        Ok(())
    }

    /// Creates the root account again after its record was lost, with the id that its buckets name
    /// as their owner.
    pub fn restore_root(
        self,
        store: &'a dyn DocumentStore,
        id: AccountId,
    ) -> BoxFuture<'a, Result<(), AccessError>> {
        Box::pin(async move { self.put_account(store, root_account(id)).await.map(drop) })
    }

    /// Ensures that an account that the configuration names exists, with the given key as its only
    /// one.
    pub fn ensure_account(
        self,
        store: &'a dyn DocumentStore,
        wanted: BootstrapAccount,
    ) -> BoxFuture<'a, Result<EnsuredKey, AccessError>> {
        Box::pin(async move {
            wanted.credentials.check()?;
            let directory = self.access.snapshot();
            let BootstrapAccount { name, id, credentials } = wanted;
            let same_name = |other: &&Arc<Account>| other.name == name && other.id != id;
            if let Some(other) = directory.accounts.values().find(same_name) {
                return Err(AccessError::NameTaken { id: other.id, name });
            }
            self.check_key_free(&credentials.access_key, id, KeyOrigin::Bootstrap)?;
            let account = match directory.accounts.get(&id) {
                Some(present) if present.root => return Err(AccessError::IsRoot(id)),
                Some(present) if present.name == name => Arc::clone(present),
                Some(_) | None => {
                    self.put_account(store, Account { id, name, root: false }).await?
                }
            };
            self.replace_key(store, account, KeyOrigin::Bootstrap, credentials).await
        })
    }

    /// Ensures that all accounts that the configuration names exist, and removes the keys of
    /// accounts that it no longer names. Those accounts stay, because they may own buckets.
    pub fn ensure_accounts(
        self,
        store: &'a dyn DocumentStore,
        wanted: Vec<BootstrapAccount>,
    ) -> BoxFuture<'a, Result<(), AccessError>> {
        Box::pin(async move {
            let named: Vec<AccountId> = wanted.iter().map(|account| account.id).collect();
            self.open_accounts(store, wanted).await?;
            let directory = self.access.snapshot();
            let stale = directory.keys.values().filter(|key| {
                key.origin == KeyOrigin::Bootstrap && !named.contains(&key.account.id)
            });
            for key in stale {
                self.revoke_issued(store, key.id).await?;
                store.commit(self.removal(key.id), &entry(DeleteAccessKey, key)).await?;
            }
            self.access.reload(store)
        })
    }

    async fn create_root(
        self,
        store: &dyn DocumentStore,
        rand: &dyn Rand,
    ) -> Result<Arc<Account>, AccessError> {
        let mut id = [0; 32];
        rand.fill(&mut id);
        self.put_account(store, root_account(AccountId::from_bytes(id))).await
    }

    async fn put_account(
        self,
        store: &dyn DocumentStore,
        account: Account,
    ) -> Result<Arc<Account>, AccessError> {
        let put = documents::write(ACCOUNT, account.id, record::encode_account(&account));
        let mut entry =
            Entry::new(account.id, AuditTopic::Identity, "coffer:PutAccount", "account".to_owned());
        entry.before =
            properties(self.access.account(account.id).map(|old| ("name", old.name.to_string())));
        entry.after = properties([("name", account.name.to_string())]);
        store.commit(vec![put], &entry).await?;
        self.access.reload(store)?;
        Ok(Arc::new(account))
    }

    /// Stores a key and removes the others of the same account and origin.
    async fn replace_key(
        self,
        store: &dyn DocumentStore,
        account: Arc<Account>,
        origin: KeyOrigin,
        credentials: Credentials,
    ) -> Result<EnsuredKey, AccessError> {
        let Credentials { access_key, secret } = credentials;
        let id = AccessKeyId::parse(&access_key).map_err(|_| RefusedCredentials::AccessKey)?;
        self.check_key_free(&access_key, account.id, origin)?;
        let present = self.access.key(&access_key);
        let unchanged = present.is_some_and(|present| present.secret == secret);
        let key = AccessKey::new(id, secret, account, origin);
        let old = self.access.keys_of(key.account.id, origin);
        if !unchanged || old.len() > 1 {
            for ended in &old {
                if ended.id != id || !unchanged {
                    self.revoke_issued(store, ended.id).await?;
                }
            }
            let mut puts: Vec<_> = old.iter().flat_map(|old| self.removal(old.id)).collect();
            puts.push(documents::write(ACCESS_KEY, key.id, record::encode_access_key(&key)));
            let after = properties(old.iter().map(|old| ("replaces", old.id.to_string())));
            store.commit(puts, &Entry { after, ..entry(CreateAccessKey, &key) }).await?;
        }
        self.access.reload(store)?;
        let change = if unchanged { KeyChange::Unchanged } else { KeyChange::Stored };
        Ok(ensured(&key, change))
    }

    /// Refuses an access key that already exists with another account or another origin.
    fn check_key_free(
        self,
        access_key: &str,
        account: AccountId,
        origin: KeyOrigin,
    ) -> Result<(), AccessError> {
        match self.access.key(access_key) {
            Some(other) if other.account.id != account || other.origin != origin => {
                Err(AccessError::KeyTaken(access_key.to_owned()))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Revokes the bearer tokens and share links of a key that is about to end. They would otherwise
    /// work again if the settings went back to it.
    async fn revoke_issued(
        self,
        store: &dyn DocumentStore,
        key: AccessKeyId,
    ) -> Result<(), AccessError> {
        // A standby has the primary's, where the key may still be valid.
        if self.access.is_standby() {
            return Ok(());
        }
        self.revoke_issued_in_any_role(store, key).await
    }

    /// The same, also at a primary that is handing over.
    pub(crate) async fn revoke_issued_in_any_role(
        self,
        store: &dyn DocumentStore,
        key: AccessKeyId,
    ) -> Result<(), AccessError> {
        let (who, directory) = (Who::Key(key), self.access.snapshot());
        let tokens = directory.tokens.values().filter(|token| token.source.who == who);
        let mut puts: Vec<_> = tokens.map(|it| documents::remove(BEARER_TOKEN, it.id)).collect();
        for document in store.documents(SHARE)? {
            let Ok(mut link) = share::decode(&document.bytes) else { continue };
            // Without its fingerprint, a link matches no key.
            if link.creator.who == who && link.creator.key_fingerprint.take().is_some() {
                puts.push(documents::write(SHARE, &document.name, share::encode(&link)));
            }
        }
        while !puts.is_empty() {
            store.put_documents(puts.split_off(puts.len().saturating_sub(REVOKE_BATCH))).await?;
        }
        Ok(())
    }

    /// What removes a key with its sessions and links. They would otherwise be valid for a later key
    /// with the same id.
    fn removal(self, key: AccessKeyId) -> Vec<PutDocument> {
        let (who, directory) = (Who::Key(key), self.access.snapshot());
        let sessions = directory.sessions.values().filter(|session| session.who == who);
        let links = directory.links.iter().filter(|(_, link)| link.who == who);
        let sessions = sessions.map(|session| documents::remove(SESSION, &session.id));
        let links = links.map(|(id, _)| documents::remove(LINK, id));
        sessions.chain(links).chain([documents::remove(ACCESS_KEY, key)]).collect()
    }
}

/// The entry of the audit for what a start does to a key.
fn entry(action: impl Action, key: &AccessKey) -> Entry {
    Entry::new(key.account.id, AuditTopic::Identity, action.name(), format!("key/{}", key.id))
}

fn root_account(id: AccountId) -> Account {
    let name = AccountName::parse(ROOT_NAME).expect("four letters are a valid account name");
    Account { id, name, root: true }
}

fn ensured(key: &AccessKey, change: KeyChange) -> EnsuredKey {
    EnsuredKey {
        account: key.account.id,
        access_key: key.id.to_string(),
        secret: key.secret.clone(),
        change,
    }
}

#[cfg(test)]
pub(crate) mod tests;

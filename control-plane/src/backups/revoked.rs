//! Keeps an older backup from bringing back credentials that a later one shows as revoked.
//!
//! A credential works in the restored store only if it works in both backups. No secret is taken from
//! the later one, because an intruder may have chosen it. Users and keys are only disabled, because
//! their deletion may be the reason for the restore.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::documents::{remove, write};
use coffer_access::model::entry::properties;
use coffer_access::policy::TrustPolicy;
use coffer_access::record::retired_root_key::RETIRED_ROOT_KEY;
use coffer_access::record::share::SHARE;
use coffer_access::record::{
    self, ACCESS_KEY, ACCOUNT, BEARER_TOKEN, ROLE, SETTINGS, SIGNING_KEY, USER,
};
use coffer_access::{AccessKey, Account, Entry, KeyOrigin, User};
use coffer_storage_engine::audit::AuditEntry;
use coffer_storage_engine::backup::{Backup, BackupError, SavedDocuments};
use coffer_storage_engine::documents::{DocumentKind, PutDocument};
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_storage_engine::keys::{KEY_DOCUMENTS, disabled_since};
use coffer_types::{AccountId, AuditTopic, Timestamp, UserId};
use futures::future::BoxFuture;

use crate::provision::KEY_MARKER;

/// What is read from both backups.
const KINDS: &[DocumentKind] = &[
    ACCOUNT,
    ACCESS_KEY,
    USER,
    BEARER_TOKEN,
    SIGNING_KEY,
    SHARE,
    ROLE,
    RETIRED_ROOT_KEY,
    SETTINGS,
    KEY_DOCUMENTS,
];

/// The trust policy of a role that is disabled.
const NOBODY: &str = r#"{"Statement":{"Effect":"Deny","Action":"sts:*","Principal":"*"}}"#;

/// The credentials in a backup that is later than the restored one.
pub struct LaterCredentials {
    /// The moment that it shows.
    pub time: Timestamp,
    documents: SavedDocuments,
}

/// The revocations that a restore repeats.
#[derive(Default)]
pub struct Revoked {
    /// A line for each.
    pub lines: Vec<String>,
    /// The entry for the audit log, unless there are none.
    pub entry: Option<AuditEntry>,
}

/// A change to a document, and its description for the operator.
type Revocation = (PutDocument, String);
type Accounts = BTreeMap<AccountId, Arc<Account>>;

impl LaterCredentials {
    /// Reads them with the store key of that backup.
    pub fn read<'a>(
        backup: &'a Backup,
        key: &'a StoreKey,
    ) -> BoxFuture<'a, Result<Self, BackupError>> {
        Box::pin(async move {
            Ok(Self { time: backup.summary().time, documents: backup.documents(KINDS, key).await? })
        })
    }

    /// [Amends](Backup::amend) an earlier backup, which has this store key, with the revocations.
    pub fn revoke_in<'a>(
        &'a self,
        backup: &'a mut Backup,
        key: &'a StoreKey,
    ) -> BoxFuture<'a, Result<Revoked, BackupError>> {
        Box::pin(async move {
            let saved = backup.documents(KINDS, key).await?;
            let accounts: Accounts = (saved.of(ACCOUNT).values())
                .filter_map(|bytes| record::decode_account(bytes).ok())
                .map(|account| (account.id, Arc::new(account)))
                .collect();
            let mut all = self.of_keys_and_users(&saved, &accounts);
            all.extend(self.of_tokens_and_links(&saved));
            all.extend(self.of_roles(&saved));
            all.extend(self.of_encryption_keys(&saved, &accounts));
            all.extend(self.of_declared_keys(&saved, &accounts));
            all.sort_by(|one, other| one.1.cmp(&other.1));
            let (mut puts, lines): (Vec<_>, Vec<_>) = all.into_iter().unzip();
            // Otherwise outdated settings would install a root key that a rotation has replaced.
            for (id, digests) in self.documents.of(RETIRED_ROOT_KEY) {
                puts.push(write(RETIRED_ROOT_KEY, id, digests.clone()));
            }
            backup.amend(puts);
            let root = accounts.values().find(|account| account.root && !lines.is_empty());
            let entry = root.map(|root| {
                let (action, target) = ("coffer:RestoreStore", "server".to_owned());
                record::encode_entry(&Entry {
                    after: properties([("revoked credentials", lines.len().to_string())]),
                    ..Entry::new(root.id, AuditTopic::Identity, action, target)
                })
            });
            Ok(Revoked { lines, entry })
        })
    }

    /// This includes the keys of closed accounts, which a start may open again. A record that does not
    /// decode lets nobody in.
    fn of_keys_and_users(&self, saved: &SavedDocuments, accounts: &Accounts) -> Vec<Revocation> {
        let keys = saved.of(ACCESS_KEY).values().filter_map(|bytes| {
            let key = record::decode_access_key(bytes).ok()?;
            let account = Arc::clone(accounts.get(&key.account())?);
            self.of_key(&key.of(account).ok()?)
        });
        let users = saved.of(USER).iter().filter_map(|(id, bytes)| {
            let user = record::decode_user(bytes).ok()?;
            let account = Arc::clone(accounts.get(&user.account())?);
            self.of_user(&user.of(UserId::parse(id).ok()?, account))
        });
        keys.chain(users).collect()
    }

    fn of_key(&self, key: &AccessKey) -> Option<Revocation> {
        let later = self.documents.of(ACCESS_KEY).get(key.id.as_str()).and_then(|bytes| {
            record::decode_access_key(bytes).ok()?.of(Arc::clone(&key.account)).ok()
        });
        let later = later.filter(|later| later.secret == key.secret && later.terms.active);
        match key.origin {
            // The next start takes the root key from its settings, or else generates one.
            KeyOrigin::Root => {
                later.is_none_or(|later| later.origin != KeyOrigin::Root).then(|| {
                    (
                        remove(ACCESS_KEY, key.id),
                        format!("root key {}: replaced at the start", key.id),
                    )
                })
            }
            // Each start takes these from its settings.
            KeyOrigin::Bootstrap | KeyOrigin::Site => None,
            KeyOrigin::Made => {
                let mut limited = key.clone();
                let what = if let Some(later) = later {
                    limited.terms.ends = key.terms.ends.into_iter().chain(later.terms.ends).min();
                    match (&key.terms.policy, later.terms.policy) {
                        (None, Some(policy)) => {
                            limited.terms.policy = Some(policy);
                            "restricted as in the later backup"
                        }
                        // A key has one policy, and either of the two may allow more.
                        (Some(own), Some(policy)) if *own != policy => {
                            limited.terms.active = false;
                            "disabled, because its policy was changed"
                        }
                        _ => "expires earlier",
                    }
                } else {
                    limited.terms.active = false;
                    "disabled"
                };
                (limited.terms != key.terms).then(|| {
                    let put = write(ACCESS_KEY, key.id, record::encode_access_key(&limited));
                    (put, format!("access key {}: {what}", key.id))
                })
            }
        }
    }

    fn of_user(&self, user: &User) -> Option<Revocation> {
        let later = self.documents.of(USER).get(user.id.as_str()).and_then(|bytes| {
            Some(record::decode_user(bytes).ok()?.of(user.id.clone(), Arc::clone(&user.account)))
        });
        let has_factor = |user: &User| user.totp.as_ref().is_some_and(|totp| totp.is_confirmed);
        let is_password_outdated = later.as_ref().is_some_and(|later| {
            later.password != user.password || (has_factor(later) && !has_factor(user))
        });
        let limited = User {
            active: user.active && later.is_some_and(|later| later.active),
            password: user.password.clone().filter(|_| !is_password_outdated),
            ..user.clone()
        };
        let what = match (limited.active == user.active, limited.password == user.password) {
            (true, true) => return None,
            (true, false) => "password removed",
            (false, true) => "disabled",
            (false, false) => "disabled, password removed",
        };
        let line = format!("user {} of account {}: {what}", user.name, user.account.name);
        Some((write(USER, &user.id, record::encode_user(&limited)), line))
    }

    /// The next start would create a key that was declared after the restored backup, without the
    /// limits that it has got since.
    fn of_declared_keys(&self, saved: &SavedDocuments, accounts: &Accounts) -> Vec<Revocation> {
        let mut all = Vec::new();
        for (name, marker) in self.documents.of(SETTINGS) {
            if let Some(id) = name.strip_prefix(KEY_MARKER)
                && !saved.of(SETTINGS).contains_key(name)
                && !saved.of(ACCESS_KEY).contains_key(id)
                && self.unlimited_key(id, accounts).is_none()
            {
                let put = write(SETTINGS, name, marker.clone());
                all.push((put, format!("access key {id}: not provisioned again")));
            }
        }
        all
    }

    /// A user's key, if it works and has neither an expiry nor a policy.
    fn unlimited_key(&self, id: &str, accounts: &Accounts) -> Option<AccessKey> {
        let key = record::decode_access_key(self.documents.of(ACCESS_KEY).get(id)?).ok()?;
        let account = accounts.get(&key.account())?;
        let key = key.of(Arc::clone(account)).ok()?;
        let owner = key.user.clone()?;
        let user = record::decode_user(self.documents.of(USER).get(owner.as_str())?).ok()?;
        let works = key.terms.active && user.of(owner, Arc::clone(account)).active;
        (works && key.terms.ends.is_none() && key.terms.policy.is_none()).then_some(key)
    }

    fn of_encryption_keys(&self, saved: &SavedDocuments, accounts: &Accounts) -> Vec<Revocation> {
        let keys = saved.of(KEY_DOCUMENTS).iter().filter_map(|(name, bytes)| {
            let later = self.documents.of(KEY_DOCUMENTS).get(name);
            let (key, bytes) = disabled_since(bytes, later.map(|it| it.as_slice()))?;
            let owner = &accounts.get(&key.owner)?.name;
            let line = format!("encryption key {} of account {owner}: disabled", key.name);
            Some((write(KEY_DOCUMENTS, name, bytes), line))
        });
        keys.collect()
    }

    /// A role gets the narrower of its two trust policies. If neither is, or if the role was deleted,
    /// it trusts nobody. Its sessions end unless it keeps its own.
    fn of_roles(&self, saved: &SavedDocuments) -> Vec<Revocation> {
        let mut all = Vec::new();
        for (name, bytes) in saved.of(ROLE) {
            let Ok(mut role) = record::decode_role(bytes) else { continue };
            let later = self.documents.of(ROLE).get(name);
            let later = later.and_then(|bytes| record::decode_role(bytes).ok());
            let (generation, what) = match later.filter(|later| later.id == role.id) {
                Some(later) if later.trust == role.trust || role.trust.is_within(&later.trust) => {
                    (later.generation, String::new())
                }
                Some(later) if later.trust.is_within(&role.trust) => {
                    (role.trust, role.trusted_ids) = (later.trust, later.trusted_ids);
                    (later.generation + 1, ", trust restricted as in the later backup".to_owned())
                }
                later => {
                    let words: Vec<_> = role.trust.text().split_whitespace().collect();
                    let what = format!(", trusts nobody instead of {}", words.join(" "));
                    role.trust = Arc::new(TrustPolicy::parse(NOBODY).expect("a valid policy"));
                    role.trusted_ids.clear();
                    (later.map_or(role.generation, |later| later.generation) + 1, what)
                }
            };
            if generation > role.generation {
                role.generation = generation;
                let put = write(ROLE, name, record::encode_role(&role));
                all.push((put, format!("role {}: sessions revoked{what}", role.name)));
            }
        }
        all
    }

    fn of_tokens_and_links(&self, saved: &SavedDocuments) -> Vec<Revocation> {
        let mut all = Vec::new();
        for (kind, what) in
            [(BEARER_TOKEN, "bearer token"), (SIGNING_KEY, "signing key"), (SHARE, "share link")]
        {
            for (name, bytes) in saved.of(kind) {
                match self.documents.of(kind).get(name) {
                    None => all.push((remove(kind, name), format!("{what} {name}: deleted"))),
                    // The only changes are that a signing key gets an end, and that a link counts its uses.
                    Some(later) if later != bytes => {
                        let put = write(kind, name, later.clone());
                        all.push((put, format!("{what} {name}: limits updated")));
                    }
                    Some(_) => {}
                }
            }
        }
        all
    }
}

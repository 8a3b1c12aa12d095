//! Keeps an older backup from bringing back credentials that a later one shows as revoked.
//!
//! A credential works in the restored store only if it works in both backups. No secret is taken from
//! the later one, because an intruder may have chosen it. Users and keys are only disabled, because
//! their deletion may be the reason for the restore.

use std::sync::Arc;

use coffer_access::directory::Directory;
use coffer_access::documents::{remove, write};
use coffer_access::model::entry::properties;
use coffer_access::record::retired_root_key::RETIRED_ROOT_KEY;
use coffer_access::record::share::SHARE;
use coffer_access::record::{self, ACCESS_KEY, BEARER_TOKEN, ROLE, SIGNING_KEY, USER};
use coffer_access::{Access, AccessError, AccessKey, DocumentStore, Entry, KeyOrigin, User};
use coffer_storage_engine::Engine;
use coffer_storage_engine::backup::{Backup, BackupError, SavedDocuments};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_types::{AuditTopic, Timestamp};
use futures::future::BoxFuture;

/// Documents that one command changes.
const AT_ONCE: usize = 100;

/// The credentials in a backup that is later than the restored one.
pub struct LaterCredentials {
    /// The moment that it shows.
    pub time: Timestamp,
    keys: SavedDocuments,
    users: SavedDocuments,
    tokens: SavedDocuments,
    signing_keys: SavedDocuments,
    shares: SavedDocuments,
    roles: SavedDocuments,
    retired_root_keys: SavedDocuments,
}

/// A change to a document, and its description for the operator.
type Revocation = (PutDocument, String);

impl LaterCredentials {
    /// Reads them with the store key of that backup.
    pub fn read<'a>(
        backup: &'a Backup,
        key: &'a StoreKey,
    ) -> BoxFuture<'a, Result<Self, BackupError>> {
        Box::pin(async move {
            Ok(Self {
                time: backup.summary().time,
                keys: backup.documents(ACCESS_KEY, key).await?,
                users: backup.documents(USER, key).await?,
                tokens: backup.documents(BEARER_TOKEN, key).await?,
                signing_keys: backup.documents(SIGNING_KEY, key).await?,
                shares: backup.documents(SHARE, key).await?,
                roles: backup.documents(ROLE, key).await?,
                retired_root_keys: backup.documents(RETIRED_ROOT_KEY, key).await?,
            })
        })
    }

    /// Repeats the revocations in a restored store that does not serve yet. Returns a line for each.
    pub fn revoke_in<'a>(
        &'a self,
        engine: &'a Engine,
    ) -> BoxFuture<'a, Result<Vec<String>, AccessError>> {
        Box::pin(async move {
            let engine = &engine.unfenced().urgent();
            let directory = Access::load(engine)?.snapshot();
            let mut all = self.of_keys_and_users(&directory);
            all.extend(self.of_tokens_and_links(engine)?);
            all.extend(self.of_roles(engine)?);
            all.sort_by(|one, other| one.1.cmp(&other.1));
            let (mut puts, lines): (Vec<_>, Vec<_>) = all.into_iter().unzip();
            let Some(root) = directory.root().filter(|_| !lines.is_empty()) else {
                return Ok(Vec::new());
            };
            // Otherwise outdated settings would install a root key that a rotation has replaced.
            for (id, digests) in &self.retired_root_keys {
                puts.push(write(RETIRED_ROOT_KEY, id, digests.clone()));
            }
            while puts.len() > AT_ONCE {
                let some = puts.split_off(puts.len() - AT_ONCE);
                engine.put_documents(&some).await?;
            }
            let entry = Entry {
                after: properties([("revoked credentials", lines.len().to_string())]),
                ..Entry::new(
                    root.id,
                    AuditTopic::Identity,
                    "coffer:RestoreStore",
                    "server".to_owned(),
                )
            };
            engine.commit(puts, &entry).await?;
            Ok(lines)
        })
    }

    fn of_keys_and_users(&self, directory: &Directory) -> Vec<Revocation> {
        let keys = directory.keys.values().filter_map(|key| self.of_key(key));
        keys.chain(directory.users.values().filter_map(|user| self.of_user(user))).collect()
    }

    fn of_key(&self, key: &AccessKey) -> Option<Revocation> {
        let later = self.keys.get(key.id.as_str()).and_then(|bytes| {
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
                    "expires earlier"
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
        let later = self.users.get(user.id.as_str()).and_then(|bytes| {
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

    /// A role that was deleted stays, but its sessions end as they did then.
    fn of_roles(&self, engine: &Engine) -> Result<Vec<Revocation>, AccessError> {
        let mut all = Vec::new();
        for document in engine.documents(ROLE)? {
            let Ok(mut role) = record::decode_role(&document.bytes) else { continue };
            let later = self.roles.get(&document.name).and_then(|it| record::decode_role(it).ok());
            let later = later.filter(|later| later.id == role.id);
            let generation = later.map_or(role.generation + 1, |later| later.generation);
            if generation > role.generation {
                role.generation = generation;
                let put = write(ROLE, &document.name, record::encode_role(&role));
                all.push((put, format!("role {}: sessions revoked", role.name)));
            }
        }
        Ok(all)
    }

    fn of_tokens_and_links(&self, engine: &Engine) -> Result<Vec<Revocation>, AccessError> {
        let mut all = Vec::new();
        for (kind, later, what) in [
            (BEARER_TOKEN, &self.tokens, "bearer token"),
            (SIGNING_KEY, &self.signing_keys, "signing key"),
            (SHARE, &self.shares, "share link"),
        ] {
            for document in engine.documents(kind)? {
                let name = document.name;
                match later.get(&name) {
                    None => all.push((remove(kind, &name), format!("{what} {name}: deleted"))),
                    // The only changes are that a signing key gets an end, and that a link counts its uses.
                    Some(bytes) if *bytes != document.bytes => {
                        let put = write(kind, &name, bytes.clone());
                        all.push((put, format!("{what} {name}: limits updated")));
                    }
                    Some(_) => {}
                }
            }
        }
        Ok(all)
    }
}

//! Each site has a root key of its own, which is an ordinary key at the other site once it was sent
//! there. A site remembers which of its root keys the other has, so that a revocation at either
//! site ends that key at both.

use coffer_access::record::share::{self, SHARE};
use coffer_access::record::site::SITE_PROGRESS;
use coffer_access::record::{self, ACCESS_KEY};
use coffer_access::{AccessKey, DocumentStore, KeyOrigin, KeyTerms, documents};
use coffer_storage_engine::documents::PutDocument;
use coffer_types::Timestamp;

use super::protocol::{self, Fingerprint, Report, Section, from_text, to_text};
use super::{Result, SiteError, Sites, Snapshot};
use crate::Bootstrap;
use crate::iam::retired_keys;

/// The name of the document with the fingerprint of the root key that the other site has.
pub(super) const SHARED: &str = "shared-root-key";

pub(super) fn fingerprint(key: &AccessKey) -> Fingerprint {
    Fingerprint { id: key.id, secret: protocol::digest_of(key.secret.expose().as_bytes()) }
}

fn put(section: &mut Section, key: &AccessKey) {
    section.insert(key.id.to_string(), to_text(&record::encode_access_key(key)));
}

fn note(key: Option<&Fingerprint>) -> PutDocument {
    match key {
        Some(key) => documents::write(SITE_PROGRESS, SHARED, protocol::encode(key).into()),
        None => documents::remove(SITE_PROGRESS, SHARED),
    }
}

/// Two keys cannot have one id.
pub(super) fn collision(key: &Fingerprint) -> SiteError {
    SiteError::Rejected(format!(
        "the standby's root key has the ID {}, and so has a key of the primary with another \
         secret: give the standby another root key",
        key.id
    ))
}

impl Sites {
    pub(super) fn root_key(&self) -> Option<Fingerprint> {
        self.store.access.keys_of(self.root(), KeyOrigin::Root).first().map(|it| fingerprint(it))
    }

    /// The ids of both root keys, in which the sites may differ.
    pub(super) fn root_key_ids(&self, snapshot: &Snapshot) -> Vec<String> {
        let theirs = self.observed().peer.as_ref().and_then(|it| it.root_key.clone());
        snapshot.root_key.iter().chain(&theirs).map(|it| it.id.to_string()).collect()
    }

    pub(super) fn shared_root_key(&self) -> Result<Option<Fingerprint>> {
        let stored = self.engine.document(SITE_PROGRESS, SHARED)?;
        Ok(stored.and_then(|it| serde_json::from_slice(&it.bytes).ok()))
    }

    /// Turns the root key in a section into what the other site stores, and returns it. A start
    /// replaces the root key, so there it must be an ordinary one.
    pub(super) fn share_root_key(
        &self,
        section: &mut Section,
        since: Timestamp,
    ) -> Result<Option<Fingerprint>> {
        let own = self.root_key().map(|own| self.decode(section, &own)).transpose()?.flatten();
        // The root key was rotated while the section was read.
        let own = own.filter(|it| it.origin == KeyOrigin::Root).ok_or(SiteError::Changed)?;
        let terms = KeyTerms { about: "root key of a paired site".into(), ..KeyTerms::default() };
        let created = if own.created == Timestamp::default() { since } else { own.created };
        // What is older than an ordinary key does not work with it, and a root key's date may be late.
        let created = self.first_issued()?.map_or(created, |first| first.min(created));
        put(section, &AccessKey { origin: KeyOrigin::Made, terms, created, ..own.clone() });
        Ok(Some(fingerprint(&own)))
    }

    /// No temporary key, token or share link is older than this.
    fn first_issued(&self) -> Result<Option<Timestamp>> {
        let (links, directory) = (self.engine.documents(SHARE)?, self.store.access.snapshot());
        let links = links.iter().filter_map(|it| share::decode(&it.bytes).ok());
        let signing_keys = directory.signing_keys.values().map(|key| key.created);
        Ok(links.map(|link| link.created_at).chain(signing_keys).min())
    }

    /// Remembers that the standby has this root key.
    pub(super) async fn note_shared(&self, key: Option<&Fingerprint>) -> Result<()> {
        if self.shared_root_key()?.as_ref() != key {
            DocumentStore::put_document(&self.engine.urgent(), note(key)).await?;
        }
        Ok(())
    }

    /// Gives the primary's keys the root key that this standby is to have. Returns further writes,
    /// which must follow those of the keys, and why one of the keys is left out.
    pub(super) fn merge_root_key(
        &self,
        theirs: &mut Section,
        primary: &Report,
    ) -> Result<(Vec<PutDocument>, Option<SiteError>)> {
        let own = self.store.access.keys_of(self.root(), KeyOrigin::Root).pop();
        let own = own.ok_or(SiteError::Changed)?;
        let (current, mut shared) = (fingerprint(&own), self.shared_root_key()?);
        let mut puts = Vec::new();
        if let Some(old) = shared.clone().filter(|old| *old != current) {
            // It was replaced here. The primary deletes its copy, unless that is its own root key.
            let is_there = self.decode(theirs, &old)?.is_some_and(|it| fingerprint(&it) == old);
            if is_there && primary.root_key.as_ref() != Some(&old) {
                theirs.remove(old.id.as_str());
            } else {
                shared = None;
            }
        }
        let twin = self.decode(theirs, &current)?;
        let is_valid_there = twin.as_ref().is_some_and(|it| {
            fingerprint(it) == current && it.terms.active && it.terms.ends.is_none()
        });
        let mut problem = None;
        if shared.as_ref() == Some(&current) && !is_valid_there {
            // The primary has revoked or rotated it. Its own root key takes the place.
            let new = primary.root_key.as_ref().map(|it| self.decode(theirs, it)).transpose()?;
            let new = new.flatten().ok_or(SiteError::Changed)?;
            let retired = self.store.access.root_key().ok_or(SiteError::Changed)?;
            puts.push(retired_keys::retire(&self.engine, &retired)?);
            shared = Some(fingerprint(&new));
            put(theirs, &AccessKey { origin: KeyOrigin::Root, terms: KeyTerms::default(), ..new });
        } else {
            if is_valid_there {
                shared = shared.or(Some(current));
            } else if twin.is_some_and(|it| fingerprint(&it) != current) {
                problem = Some(collision(&current));
            }
            put(theirs, &own);
        }
        if shared != self.shared_root_key()? {
            puts.push(note(shared.as_ref()));
        }
        Ok((puts, problem))
    }

    /// Deletes this primary's copy of a root key that the standby has replaced, with its tokens and links.
    pub(super) async fn revoke_copy(&self, replaced: &Fingerprint) -> Result<()> {
        let is_copy = || {
            let key = self.store.access.key(replaced.id.as_str());
            key.is_some_and(|it| it.origin == KeyOrigin::Made && fingerprint(&it) == *replaced)
        };
        if is_copy() {
            let _changes = self.changes.lock().await;
            if is_copy() {
                let (bootstrap, engine) =
                    (Bootstrap::new(&self.store.access), self.engine.urgent());
                bootstrap.revoke_issued_in_any_role(&engine, replaced.id).await?;
                self.put_identity(vec![documents::remove(ACCESS_KEY, replaced.id)]).await?;
                self.reload()?;
            }
        }
        Ok(())
    }

    /// The key of a section that has this id. It is taken to be one of the root account.
    fn decode(&self, section: &Section, key: &Fingerprint) -> Result<Option<AccessKey>> {
        let Some(text) = section.get(key.id.as_str()) else { return Ok(None) };
        let root = self.store.access.root().expect("an open store has a root account");
        Ok(Some(record::decode_access_key(&from_text(text)?)?.of(root)?))
    }
}

//! The beginning and the end of a pair.

use std::sync::Arc;

use coffer_access::action::ManageSite;
use coffer_access::record::site::{
    PAIR, SITE, SITE_BUCKET, SITE_LEDGER, SITE_PROGRESS, decode_site, encode_site,
};
use coffer_access::record::{self, ACCESS_KEY, ACCOUNT, REPOSITORY_NAME, SIGNING_KEY};
use coffer_access::{AccessKey, Authorized, Credentials, Entry, KeyOrigin, Server, documents};
use coffer_storage_engine::engine::WriteFence;
use coffer_types::{AccessKeyId, Timestamp};
use futures::future::BoxFuture;

use super::protocol::{Call, Reply, Request, from_text, to_text};
use super::{
    Result, Site, SiteError, SiteRole, Sites, buckets, reject, roles, root_keys, snapshot,
};
use crate::iam::ensure::inherited;
use crate::targets::{Protocol, S3Settings, Target, TargetSecret};

type Allowed = Authorized<ManageSite, Server>;

impl Sites {
    /// The record of a new pair with the store at `standby`, and the call that makes that store join.
    /// `own` is how it reaches this one. Nothing is stored.
    pub fn propose(&self, allowed: &Allowed, own: Target, standby: Target) -> Result<(Site, Call)> {
        require_root(allowed)?;
        let Credentials { access_key, secret } = Credentials::generate(&*self.changes.world.rand);
        let key = AccessKeyId::parse(&access_key).expect("it was generated");
        let site = Site {
            role: SiteRole::Primary,
            since: self.now(),
            epoch: 1,
            serial: 0,
            peer_serial: 0,
            deadline: Timestamp::default(),
            url: own.url.clone(),
            peer: with_key(standby, key, secret.expose()),
            key,
            peer_store: String::new(),
            kept: Vec::new(),
            has_diverged: false,
        };
        let theirs = Site {
            role: SiteRole::Standby,
            url: site.peer.url.clone(),
            peer: with_key(own, key, secret.expose()),
            peer_store: self.store_id(),
            ..site.clone()
        };
        let root = self.store.access.root().expect("an open store has a root account");
        let root = to_text(&record::encode_account(&root));
        Ok((site, Call::Join { site: to_text(&encode_site(&theirs)), root }))
    }

    /// Stores a proposed record, after the standby has joined.
    pub fn begin<'a>(&'a self, allowed: &'a Allowed, site: Site) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            self.commit(
                roles::puts(&site, 0, self.level()),
                self.entry(Some(allowed), None, Some(&site)),
            )
            .await?;
            self.begin_term();
            Ok(())
        })
    }

    /// A record that reaches the other site at this target, with the key of the pair.
    pub fn readdressed(site: &Site, target: Target) -> Site {
        Site { peer: with_key(target, site.key, site.secret()), ..site.clone() }
    }

    /// Stores the address of the other site, after that has proved its identity there. A primary also
    /// asks about each version again, since a standby of the previous release may have moved as an
    /// older copy of its disks.
    pub fn set_peer<'a>(&'a self, allowed: &'a Allowed, peer: Target) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            require_root(allowed)?;
            let _changes = self.changes.lock().await;
            self.change(Some(allowed), |site| Ok(Some(Site { peer, ..site.clone() }))).await?;
            for feed in self.engine.bucket_feeds()? {
                buckets::compare(&feed).await?;
            }
            Ok(())
        })
    }

    /// Handles [`Call::Join`]. This store's root account is replaced by the primary's, because ACLs
    /// and policies name accounts by id. Its own root key moves to that account.
    pub fn join<'a>(
        &'a self,
        allowed: &'a Allowed,
        request: Request,
    ) -> BoxFuture<'a, Result<Reply>> {
        Box::pin(async move {
            require_root(allowed)?;
            let Call::Join { site, root } = request.call else { return Err(SiteError::Malformed) };
            let site = Site { since: self.now(), ..decode_site(&from_text(&site)?)? };
            let root = Arc::new(record::decode_account(&from_text(&root)?)?);
            if site.role != SiteRole::Standby || !root.root {
                return Err(SiteError::Malformed);
            }
            let _changes = self.changes.lock().await;
            if site.peer_store == self.store_id() {
                return Err(SiteError::Rejected("it is this store itself".to_owned()));
            }
            self.check_empty()?;
            if let Some((own, theirs)) = self.root_key().zip(request.from.root_key)
                && own.id == theirs.id
                && own != theirs
            {
                return Err(root_keys::collision(&own));
            }
            let (mut puts, directory) =
                (roles::puts(&site, 0, self.level()), self.store.access.snapshot());
            // Accounts from the configuration own nothing yet, and the primary's take their place.
            let keys = directory.keys.values().filter(|key| key.origin == KeyOrigin::Bootstrap);
            puts.extend(keys.map(|key| documents::remove(ACCESS_KEY, key.id)));
            let accounts = directory.accounts.keys().filter(|id| **id != root.id);
            puts.extend(accounts.map(|id| documents::remove(ACCOUNT, id)));
            puts.push(documents::write(ACCOUNT, root.id, record::encode_account(&root)));
            for key in self.store.access.keys_of(self.root(), KeyOrigin::Root) {
                let key = AccessKey { account: Arc::clone(&root), ..AccessKey::clone(&key) };
                puts.push(documents::write(ACCESS_KEY, key.id, record::encode_access_key(&key)));
            }
            let entry = Entry { owner: root.id, ..self.entry(Some(allowed), None, Some(&site)) };
            self.commit(puts, entry).await?;
            self.begin_term();
            Ok(Reply {
                from: self.report(&site)?,
                applied: None,
                problems: Vec::new(),
                answer: None,
            })
        })
    }

    /// Ends the pair at this site, which from then on accepts writes. The other site is not told.
    pub fn unpair<'a>(&'a self, allowed: &'a Allowed) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            if self.site()?.is_some_and(|site| site.role == SiteRole::Restored) {
                // Its backup may have been made during one.
                self.discard_rehearsal().await?;
            }
            let _changes = self.changes.lock().await;
            let site = self.site()?.ok_or(SiteError::NotPaired)?;
            if self.engine.is_rehearsing()? {
                let text =
                    "this site has the writes of a rehearsal: run `coffer site rehearse --end`";
                return Err(SiteError::Rejected(text.to_owned()));
            }
            self.vouch_for_kept(&site).await?;
            self.remove_standby_rules().await?;
            if site.role != SiteRole::Primary {
                self.prepare_for_writes(&site, false).await?;
            }
            let mut notes = Vec::new();
            for kind in [SITE_BUCKET, SITE_LEDGER] {
                let stored = self.engine.documents(kind)?.into_iter();
                notes.extend(stored.map(|it| documents::remove(kind, it.name)));
            }
            self.put_in_batches(notes).await?;
            let progress = self.engine.documents(SITE_PROGRESS)?.into_iter();
            let progress = progress.filter(|it| it.name != inherited::NOTE);
            let mut puts: Vec<_> =
                progress.map(|it| documents::remove(SITE_PROGRESS, it.name)).collect();
            puts.push(documents::remove(SITE, PAIR));
            puts.push(documents::remove(WriteFence::KIND, WriteFence::NAME));
            self.commit(puts, self.entry(Some(allowed), Some(&site), None)).await?;
            self.begin_term();
            Ok(())
        })
    }

    /// Following the primary would delete whatever this store has.
    fn check_empty(&self) -> Result<()> {
        if self.site()?.is_some() {
            return reject("it is paired already: run `coffer site unpair` there");
        }
        if !self.engine.bucket_owners()?.is_empty() {
            return reject("a standby must be empty, and it has buckets");
        }
        if self.store.access.snapshot().keys.values().any(|key| key.origin == KeyOrigin::Made) {
            return reject("a standby must be empty, and it has access keys");
        }
        // A start makes accounts, their keys and signing keys by itself, and no command removes the
        // name of a deleted repository.
        let ignored = [ACCOUNT, ACCESS_KEY, SIGNING_KEY, REPOSITORY_NAME];
        for kind in snapshot::kinds().filter(|it| !ignored.contains(it)) {
            if !self.engine.documents(kind)?.is_empty() {
                return reject(&format!(
                    "a standby must be empty, and it has records of the kind {kind}"
                ));
            }
        }
        Ok(())
    }
}

/// A pair shares the root account, and the data and the secrets of all others.
fn require_root(allowed: &Allowed) -> Result<()> {
    if allowed.principal().is_account() { Ok(()) } else { Err(SiteError::NotRoot) }
}

fn with_key(mut target: Target, key: AccessKeyId, secret: &str) -> Target {
    target.protocol = Protocol::S3(S3Settings {
        access_key: key.to_string(),
        secret: TargetSecret(coffer_access::Secret::new(secret)),
        bucket: None,
        ..target.s3().cloned().unwrap_or_default()
    });
    target
}

//! Puts back the users, keys, buckets and other settings that only the other site had. It only adds, and
//! never what the site that won has deleted.

use std::collections::BTreeSet;

use coffer_access::record::{
    self, ACCESS_KEY, ACCOUNT, CONNECTIONS, REPOSITORY, REPOSITORY_NAME, USER,
};
use coffer_access::{KeyOrigin, documents};
use coffer_storage_engine::bucket::{BucketError, BucketRef, CreateBucket};
use coffer_storage_engine::configuration::BucketConfiguration;
use coffer_storage_engine::documents::kinds::KEYRING;
use coffer_storage_engine::documents::{DocumentKind, PutDocument};
use coffer_storage_engine::keys::KEY_DOCUMENTS;
use coffer_types::{BucketName, UserId};

use super::Step;
use super::run::{Holder, Kept, Outcome, Run, left};
use crate::sites::buckets::BucketNote;
use crate::sites::keep::settings::{Saved, restorable};
use crate::sites::protocol::from_text;
use crate::sites::snapshot::{BUCKETS, BucketCopy};
use crate::sites::{Result, SiteError};

/// The document that the engine rewrites with each change of an encryption key.
const KEYRING_REVISION: &str = "revision";
const DELETED: &str = "it was deleted at the site that took over";

impl Run<'_> {
    /// An error ends the pass, since a user must not return without the settings that limit them.
    pub(super) async fn settings(&mut self, kept: &[Kept]) -> Result<()> {
        for holder in [Holder::Standby, Holder::Primary] {
            let mut pending = Vec::<Saved>::new();
            loop {
                let after = pending.last().map(|it| it.id.clone()).unwrap_or_default();
                let page: Vec<Saved> = self.ask(holder, Step::Settings { after }).await?;
                if page.is_empty() {
                    break;
                }
                pending.extend(page);
            }
            pending.retain(|saved| kept.iter().any(|it| it.name.as_str() == saved.kept));
            pending.sort_by_key(|saved| {
                let all = DocumentKind::ALL;
                all.iter().position(|kind| kind.name() == saved.section).unwrap_or(all.len())
            });
            self.add_settings(holder, pending).await?;
        }
        Ok(())
    }

    /// Repeats while that adds something, because settings refer to each other.
    async fn add_settings(&mut self, holder: Holder, mut pending: Vec<Saved>) -> Result<()> {
        let subject = |saved: &Saved| match saved.section.as_str() {
            BUCKETS => format!("bucket {}", saved.name),
            section => format!("{section} {}", saved.name),
        };
        loop {
            let (mut ids, mut omitted) = (Vec::new(), Vec::new());
            for saved in std::mem::take(&mut pending) {
                let outcome = match restorable(&saved.section) {
                    Some(kind) => self.document(holder, kind, &saved).await?,
                    None => self.bucket(holder, &saved).await?,
                };
                if let Outcome::Left(_) = outcome {
                    omitted.push((subject(&saved), outcome));
                    pending.push(saved);
                    continue;
                }
                if outcome == Outcome::Setting {
                    self.added.insert((saved.section.clone(), saved.name.clone()));
                }
                self.count(subject(&saved), outcome);
                ids.push(saved.id);
            }
            if ids.is_empty() {
                for (subject, outcome) in omitted {
                    self.count(subject, outcome);
                }
                return Ok(());
            }
            if !self.is_preview {
                self.ask::<bool>(holder, Step::Forget { ids }).await?;
            }
        }
    }

    pub(super) fn has_added(&self, section: &str, name: &str) -> bool {
        self.added.contains(&(section.to_owned(), name.to_owned()))
    }

    /// The site that has saved a setting has removed it when it followed, so only the other can tell.
    async fn was_deleted(&self, holder: Holder, saved: &Saved, token: u64) -> Result<bool> {
        let winner = if holder == Holder::Primary { Holder::Standby } else { Holder::Primary };
        let (section, name) = (saved.section.clone(), saved.name.clone());
        self.ask(winner, Step::HasDeleted { section, name, token }).await
    }

    async fn document(
        &mut self,
        holder: Holder,
        kind: DocumentKind,
        saved: &Saved,
    ) -> Result<Outcome> {
        let (sites, bytes) = (self.sites, from_text(&saved.value)?);
        let was_deleted = self.was_deleted(holder, saved, 0).await?;
        let _changes = sites.changes.lock().await;
        sites.check_unchanged(&self.site)?;
        match sites.engine.document(kind, &saved.name)? {
            Some(own) if own.bytes == bytes => return Ok(Outcome::Present),
            Some(_) => return Ok(left("the primary has another value")),
            None if was_deleted => return Ok(left(DELETED)),
            None => {}
        }
        let put = documents::write(kind, &saved.name, bytes);
        self.planned.push(PutDocument { expected_revision: Some(0), ..put });
        if let Some(reason) = self.obstacle(kind, saved)? {
            self.planned.pop();
            return Ok(Outcome::Left(reason));
        }
        if !self.is_preview {
            let mut puts = std::mem::take(&mut self.planned);
            if kind == KEY_DOCUMENTS {
                // `follow_keys` would undo a concurrent change of another key.
                puts.push(documents::write(KEYRING, KEYRING_REVISION, Vec::new().into()));
            }
            sites.engine.put_documents(&puts).await?;
            sites.reload()?;
        }
        Ok(Outcome::Setting)
    }

    /// Why the last planned document must not be written.
    fn obstacle(&self, kind: DocumentKind, saved: &Saved) -> Result<Option<String>> {
        let (sites, name) = (self.sites, saved.name.as_str());
        let after = match sites.store.access.preview(&sites.engine, &self.planned) {
            Ok(after) => after,
            Err(error) => return Ok(Some(error.to_string())),
        };
        let reason = if kind == ACCESS_KEY {
            match after.keys.get(name) {
                None => Some("its account is closed"),
                Some(key) if key.origin != KeyOrigin::Made => {
                    Some("it comes from the configuration of the other site")
                }
                Some(key) if key.user.as_ref().is_some_and(|id| !after.users.contains_key(id)) => {
                    Some("its user does not exist")
                }
                Some(key) => {
                    let mut makers = key.lineage.creator.iter().chain(&key.lineage.ends_with);
                    makers
                        .any(|id| after.keys.get(id.as_str()).is_none_or(|it| !it.terms.active))
                        .then_some("the key that has created it was revoked")
                }
            }
        } else if kind == USER {
            let user = UserId::parse(name).ok().and_then(|id| after.users.get(&id));
            let user = user.ok_or(SiteError::Malformed)?;
            let (account, mut users) = (user.account.id, after.users.values());
            if users.any(|it| it.id != user.id && it.account.id == account && it.name == user.name)
            {
                Some("the primary has another user of this name")
            } else {
                let has_groups =
                    user.groups.iter().all(|it| after.groups.contains_key(&(account, it.clone())));
                (!has_groups).then_some("one of its groups does not exist")
            }
        } else if kind == ACCOUNT {
            let names: BTreeSet<_> =
                after.accounts.values().map(|it| it.name.to_string()).collect();
            (names.len() < after.accounts.len())
                .then_some("the primary has another account of this name")
        } else if kind == REPOSITORY {
            self.obstacle_to_repository(saved)?
        } else {
            let is_of_repository = [CONNECTIONS, REPOSITORY_NAME].contains(&kind);
            (is_of_repository && !self.has_added(REPOSITORY.name(), name))
                .then_some("its repository was not put back")
        };
        Ok(reason.map(str::to_owned))
    }

    fn obstacle_to_repository(&self, saved: &Saved) -> Result<Option<&'static str>> {
        let (engine, now) = (&self.sites.engine, self.sites.store.access.snapshot());
        let new = record::decode_repository(&from_text(&saved.value)?)?;
        let holder = engine.document(REPOSITORY_NAME, &saved.name)?;
        let holder = holder.map(|it| record::decode_name_holder(&it.bytes)).transpose()?;
        let overlaps = now.repositories.in_bucket(&new.bucket).iter().any(|it| {
            it.prefix.starts_with(new.prefix.as_str()) || new.prefix.starts_with(it.prefix.as_str())
        });
        let has_bucket = self.has_added(BUCKETS, new.bucket.as_str())
            || engine.bucket(&new.bucket).is_ok_and(|it| it.owner == new.owner);
        Ok(if holder.is_some_and(|holder| holder != new.owner) {
            Some("another account has its name")
        } else if overlaps {
            Some("another repository has its place in the bucket")
        } else {
            (!has_bucket).then_some("its bucket does not exist")
        })
    }

    /// The bucket gets all its settings before its first object, and until then it is private.
    async fn bucket(&self, holder: Holder, saved: &Saved) -> Result<Outcome> {
        let name = BucketName::parse(&saved.name).or(Err(SiteError::Malformed))?;
        let copy: BucketCopy =
            serde_json::from_slice(&from_text(&saved.value)?).or(Err(SiteError::Malformed))?;
        let (sites, was_deleted) = (self.sites, self.was_deleted(holder, saved, copy.token).await?);
        let _changes = sites.changes.lock().await;
        sites.check_unchanged(&self.site)?;
        let spared = match sites.engine.bucket(&name) {
            Ok(own) if sites.note(&own)?.token != copy.token => {
                return Ok(left("the primary has another bucket of this name"));
            }
            Ok(own) if !sites.is_closed(&own) => return Ok(Outcome::Present),
            Ok(own) => Some(own),
            Err(BucketError::NotFound(_)) if was_deleted => return Ok(left(DELETED)),
            Err(BucketError::NotFound(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let has_owner = sites.store.access.snapshot().accounts.contains_key(&copy.owner);
        if !has_owner && !self.has_added(ACCOUNT.name(), &copy.owner.to_string()) {
            return Ok(left("its account does not exist"));
        }
        if self.is_preview {
            return Ok(Outcome::Setting);
        }
        if let Some(own) = spared {
            sites.apply_rules(&own, &copy.rules).await?;
            return sites.reload().map(|()| Outcome::Setting);
        }
        let BucketCopy { owner, location, versioning, lock, encryption, compression, .. } = copy;
        let create = CreateBucket { name, owner, location, object_lock: false };
        let own = sites.engine.create_bucket(create).await?;
        let (lifecycle, quota) = (copy.lifecycle, None);
        let wanted =
            BucketConfiguration { versioning, lock, encryption, lifecycle, quota, compression };
        sites.engine.configure(&BucketRef::from(&own), wanted).await?;
        sites.apply_rules(&own, &copy.rules).await?;
        sites.reload()?;
        sites
            .set_note(&own, &BucketNote { waiting: Some(copy.waiting), ..sites.note(&own)? })
            .await?;
        sites.prepare_for_writes(&self.site, false).await?;
        Ok(Outcome::Setting)
    }
}

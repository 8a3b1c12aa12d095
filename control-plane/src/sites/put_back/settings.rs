//! Puts back the users, keys, buckets and other settings that only the other site had. It only adds, and
//! never what the site that won has deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coffer_access::directory::Directory;
use coffer_access::record::{
    self, ACCESS_KEY, ACCOUNT, BEARER_TOKEN, CONNECTIONS, ENTITY_DETAILS, GROUP, POLICY,
    REPOSITORY, REPOSITORY_NAME, ROLE, USER,
};
use coffer_access::{Entity, KeyOrigin, documents};
use coffer_storage_engine::bucket::{BucketError, BucketRef, CreateBucket};
use coffer_storage_engine::documents::kinds::KEYRING;
use coffer_storage_engine::documents::{DocumentKind, PutDocument};
use coffer_storage_engine::keys::KEY_DOCUMENTS;
use coffer_types::{BucketName, UserId};

use super::Step;
use super::rights::Meanings;
use super::run::{Digest, Holder, Kept, Outcome, Run, digest, left};
use crate::sites::buckets::BucketNote;
use crate::sites::keep::names::{NAMES, Names, SAVED, of_shared};
use crate::sites::keep::settings::{PREFIX, Saved, restorable};
use crate::sites::protocol::from_text;
use crate::sites::snapshot::{BUCKETS, BucketCopy};
use crate::sites::{Result, SiteError};

/// The document that the engine rewrites with each change of an encryption key.
const KEYRING_REVISION: &str = "revision";
const DELETED: &str = "it was deleted at the site that took over";
static NO_NAMES: Names = Names::new();

/// The saved inline policies and tags in base64, by kept bucket and document.
type Details = BTreeMap<(String, String), String>;

fn bucket_copy(saved: &Saved) -> Result<BucketCopy> {
    serde_json::from_slice(&from_text(&saved.value)?).or(Err(SiteError::Malformed))
}

/// The ledger shows that a document was deleted, also if it is saved again in another epoch. It cannot
/// for a bucket, which returns with a new token.
fn receipt(saved: &Saved) -> Result<Digest> {
    if saved.section == BUCKETS {
        return Ok(digest(&(&saved.name, bucket_copy(saved)?.token)));
    }
    Ok(digest(&saved.id))
}

impl Run<'_> {
    /// An error ends the pass, since a user must not return without the settings that limit them.
    pub(super) async fn settings(&mut self, kept: &[Kept]) -> Result<()> {
        for holder in self.holders() {
            let all = self.documents(holder, PREFIX).await?;
            let mut pending: Vec<_> =
                all.into_iter().filter_map(|(id, value)| Saved::new(id, value)).collect();
            pending.retain(|saved| kept.iter().any(|it| it.name.as_str() == saved.kept));
            for piece in pending.extract_if(.., |it| it.section == NAMES) {
                let entries: Vec<(String, String)> =
                    serde_json::from_slice(&from_text(&piece.value)?)
                        .or(Err(SiteError::Malformed))?;
                self.names.entry(piece.kept).or_default().extend(entries);
            }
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
        let details = pending.iter().filter(|it| it.section == ENTITY_DETAILS.name());
        let details: Details =
            details.map(|it| ((it.kept.clone(), it.name.clone()), it.value.clone())).collect();
        loop {
            let (mut ids, mut receipts, mut omitted) = (Vec::new(), Vec::new(), Vec::new());
            for saved in std::mem::take(&mut pending) {
                let receipt = receipt(&saved)?;
                let outcome = match restorable(&saved.section) {
                    _ if self.receipts.contains(&(holder, receipt)) => Outcome::Present,
                    Some(kind) => self.document(holder, kind, &saved, &details).await?,
                    None => self.bucket(holder, &saved).await?,
                };
                let owner = self.owner(&saved);
                let subject = self.subject(&saved.section, &saved.name, owner);
                if let Outcome::Left(_) = outcome {
                    omitted.push((subject, outcome));
                    pending.push(saved);
                    continue;
                }
                if outcome == Outcome::Setting {
                    self.added.insert((saved.section.clone(), saved.name.clone()));
                }
                self.count(subject, outcome);
                ids.push(saved.id);
                receipts.push(receipt);
            }
            if ids.is_empty() {
                for (subject, outcome) in omitted {
                    self.count(subject, outcome);
                }
                return Ok(());
            }
            self.send_receipts(holder, receipts).await?;
            if !self.is_preview {
                self.ask::<bool>(holder, Step::Forget { ids }).await?;
            }
        }
    }

    /// The user of a saved key or token.
    fn owner(&self, saved: &Saved) -> Option<UserId> {
        let bytes = from_text(&saved.value).ok()?;
        if saved.section == ACCESS_KEY.name() {
            // Its own account may not exist here, and does not matter.
            record::decode_access_key(&bytes).ok()?.of(self.sites.store.access.root()?).ok()?.user
        } else if saved.section == BEARER_TOKEN.name() {
            record::decode_token(&bytes).ok()?.user
        } else {
            None
        }
    }

    /// The name that a user has at the primary, or had at the other site.
    fn user_name(&self, id: &str) -> String {
        let own = UserId::parse(id).ok().and_then(|id| self.directory.users.get(&id));
        let saved = || {
            let (key, _) = self.names.values().flatten().find(|(_, value)| *value == id)?;
            key.split('/').nth(1)
        };
        own.map(|it| it.name.as_str()).or_else(saved).unwrap_or(id).to_owned()
    }

    /// What the report calls a setting.
    pub(super) fn subject(&self, section: &str, name: &str, owner: Option<UserId>) -> String {
        if section == USER.name() {
            return format!("user {}", self.user_name(name));
        }
        let key = self.directory.keys.get(name).filter(|_| section == ACCESS_KEY.name());
        if let Some(owner) = owner.or_else(|| key?.user.clone()) {
            return format!("{section} {name} of user {}", self.user_name(&owner.to_string()));
        }
        let section = if section == BUCKETS { "bucket" } else { section };
        let scoped = name.split_once('/').and_then(|(id, rest)| {
            Some((self.directory.accounts.values().find(|it| it.id.to_string() == id)?, rest))
        });
        match scoped {
            Some((account, name)) if account.root => format!("{section} {name}"),
            Some((account, name)) => format!("{section} {name} of account {}", account.name),
            None => format!("{section} {name}"),
        }
    }

    fn meanings(&self, saved: &Saved, after: &Directory) -> Result<Meanings<'_>> {
        let then = self.names.get(&saved.kept).unwrap_or(&NO_NAMES);
        let mut meanings = Meanings { then, now: self.sites.names(after)? };
        for (_, name) in self.added.iter().filter(|(section, _)| section == BUCKETS) {
            meanings.assume_bucket(name);
        }
        Ok(meanings)
    }

    /// The write of the inline policies and tags of an entity. They belong to its name, so alone they
    /// could pass to another, and without them it could lack a denial.
    fn details_for(
        &self,
        kind: DocumentKind,
        saved: &Saved,
        details: &Details,
    ) -> Result<Option<PutDocument>> {
        let name = if kind == USER {
            let user = record::decode_user(&from_text(&saved.value)?)?;
            let (id, root) = (UserId::parse(&saved.name).ok(), self.directory.root());
            let (id, root) = id.zip(root).ok_or(SiteError::Malformed)?;
            let account = user.account();
            record::name_in(account, &Entity::User(user.of(id, Arc::clone(root)).name))
        } else if [GROUP, ROLE, POLICY].contains(&kind) {
            saved.name.replacen('/', &format!("/{kind}/"), 1)
        } else {
            return Ok(None);
        };
        let Some(value) = details.get(&(saved.kept.clone(), name.clone())) else { return Ok(None) };
        if self.sites.engine.document(ENTITY_DETAILS, &name)?.is_some() {
            return Ok(None);
        }
        Ok(Some(documents::write(ENTITY_DETAILS, name, from_text(value)?)))
    }

    pub(super) fn has_added(&self, section: &str, name: &str) -> bool {
        self.added.contains(&(section.to_owned(), name.to_owned()))
    }

    /// The site that has saved a setting has removed it when it followed, so only the other can tell.
    async fn was_deleted(&self, holder: Holder, saved: &Saved, token: u64) -> Result<bool> {
        let kept = BucketName::parse(&saved.kept).or(Err(SiteError::Malformed))?;
        let is_of_pair = self.site.as_ref().is_some_and(|it| self.sites.is_chosen_name(it, &kept));
        if holder == Holder::Primary && !(is_of_pair && self.peer.is_some()) {
            // That site is lost. If it ever had the setting, it lacked it because it had deleted it.
            let names = self.names.get(&saved.kept).unwrap_or(&NO_NAMES);
            let shared = of_shared(&saved.section, &saved.name);
            return Ok(!names.contains_key(SAVED) || names.contains_key(&shared));
        }
        let (section, name) = (saved.section.clone(), saved.name.clone());
        self.ask(holder.other(), Step::HasDeleted { section, name, token }).await
    }

    async fn document(
        &mut self,
        holder: Holder,
        kind: DocumentKind,
        saved: &Saved,
        details: &Details,
    ) -> Result<Outcome> {
        let (sites, bytes) = (self.sites, from_text(&saved.value)?);
        let was_deleted = self.was_deleted(holder, saved, 0).await?;
        let _changes = sites.changes.lock().await;
        sites.check_role(self.site.as_ref())?;
        let planned = self.planned.iter().find(|it| it.kind == kind && it.name == saved.name);
        let stored = sites.engine.document(kind, &saved.name)?.map(|it| it.bytes);
        match stored.or_else(|| planned?.bytes.clone()) {
            Some(own) if own == bytes => return Ok(Outcome::Present),
            Some(_) => return Ok(left("the primary has another value")),
            None if was_deleted => return Ok(left(DELETED)),
            None => {}
        }
        let (put, before) = (documents::write(kind, &saved.name, bytes), self.planned.len());
        for put in self.details_for(kind, saved, details)?.into_iter().chain([put]) {
            self.planned.push(PutDocument { expected_revision: Some(0), ..put });
        }
        if let Some(reason) = self.obstacle(kind, saved)? {
            self.planned.truncate(before);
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
            users
                .any(|it| it.id != user.id && it.account.id == account && it.name == user.name)
                .then_some("the primary has another user of this name")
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
        if let Some(reason) = reason {
            return Ok(Some(reason.to_owned()));
        }
        let bytes = from_text(&saved.value)?;
        Ok(self.meanings(saved, &after)?.document(&after, kind, name, &bytes).err())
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
        let copy = bucket_copy(saved)?;
        let (sites, was_deleted) = (self.sites, self.was_deleted(holder, saved, copy.token).await?);
        let _changes = sites.changes.lock().await;
        sites.check_role(self.site.as_ref())?;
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
        if let Some(policy) = record::decode_rules(&from_text(&copy.rules)?)?.policy {
            let after = sites.store.access.preview(&sites.engine, &self.planned)?;
            if let Err(reason) = self.meanings(saved, &after)?.statements(&policy.text, "Principal")
            {
                return Ok(Outcome::Left(reason));
            }
        }
        if self.is_preview {
            return Ok(Outcome::Setting);
        }
        if let Some(own) = spared {
            sites.apply_rules(&own, &copy.rules).await?;
            return sites.reload().map(|()| Outcome::Setting);
        }
        let (owner, location) = (copy.owner, copy.location.clone());
        let create = CreateBucket { name, owner, location, object_lock: false };
        let own = sites.engine.create_bucket(create).await?;
        sites.note_return(&own, copy.token).await?;
        sites.engine.configure(&BucketRef::from(&own), copy.configuration()).await?;
        sites.apply_rules(&own, &copy.rules).await?;
        sites.reload()?;
        sites
            .set_note(&own, &BucketNote { waiting: Some(copy.waiting), ..sites.note(&own)? })
            .await?;
        sites.end_waiting(&own).await?;
        Ok(Outcome::Setting)
    }
}

//! Makes a standby's settings equal to the primary's. Every step can be repeated.

pub(super) mod early;

use std::collections::BTreeSet;

use coffer_access::model::identity::Who;
use coffer_access::record::target::TARGET;
use coffer_access::record::{
    self, ACCESS_KEY, ACCOUNT, BUCKET_RULES, DELETED_DEFAULT, LINK, OWNERSHIP, SESSION,
};
use coffer_access::{DocumentStore, documents};
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, CreateBucket};
use coffer_storage_engine::documents::PutDocument;
use coffer_storage_engine::keys::KEY_DOCUMENTS;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_types::{BucketName, UserId};

use super::buckets::BucketNote;
use super::protocol::{Report, Section, Sections, digest, from_text};
use super::revocations::Stamps;
use super::snapshot::{
    BUCKET, BUCKETS, BucketCopy, SETTINGS, copied, is_for_standby, takes, translated,
};
use super::{History, Result, Site, SiteError, Sites};

/// The bytes of the documents of one command, unless a single one is larger.
const BATCH_BYTES: usize = 32 << 10;

fn parse_bucket(name: &str, section: &Section) -> Result<(BucketName, BucketCopy)> {
    let name = name.strip_prefix(BUCKET).and_then(|name| BucketName::parse(name).ok());
    let copy = section.get(SETTINGS).and_then(|json| serde_json::from_str(json).ok());
    name.zip(copy).ok_or(SiteError::Malformed)
}

impl Sites {
    /// Returns why sections of buckets were not applied. Those hold up neither each other nor users
    /// and keys, which come first.
    pub(super) async fn apply(
        &self,
        from: &Report,
        mut sections: Sections,
        early: &BTreeSet<String>,
        stamps: &Stamps,
    ) -> Result<Vec<String>> {
        let _changes = self.changes.lock().await;
        let (site, history) = self.site_with_history()?.ok_or(SiteError::NotPaired)?;
        let (primary, tip) = (&from.standing, from.standing.history.tip());
        let takes_all = sections.keys().all(|name| takes(site.role, name));
        if !(takes_all
            && primary.role.leads()
            && primary.epoch == site.epoch
            && history.anchor() == tip)
        {
            return Err(super::not_following());
        }
        if site.has_diverged {
            self.list_differences(&site, &sections, primary.history.promoted_at).await?;
        }
        self.hold_back(site.role, from, &mut sections, early, stamps)?;
        if history.stepped_down_for.is_some() {
            // The primary sends settings only after it has merged this site's revocations.
            let adopt = |_: &mut Site, history: &mut History| {
                history.adopt(&primary.history);
                Ok(())
            };
            self.update(None, Vec::new(), adopt).await?;
        }
        self.applied().retain(|name, _| !sections.contains_key(name));
        let stored = self.apply_documents(from, &sections).await;
        self.reload()?;
        let (mut key_problem, mut problems, mut has_buckets) = (stored?, Vec::new(), true);
        // All buckets exist before any gets its reports, which name other buckets.
        let is_created = |name: &str| name.starts_with(BUCKET) && site.role.receives();
        for (name, section) in sections.iter().filter(|(name, _)| is_created(name)) {
            // The next loop meets an error again, and reports it.
            has_buckets &= self.ensure_bucket(name, section).await.is_ok();
        }
        // Before the divergence ends, because afterwards a missing bucket counts as a deleted one.
        if let Some(tokens) = sections.get(BUCKETS).filter(|_| site.has_diverged) {
            has_buckets &= self.remove_other_buckets(tokens).await.is_ok();
        }
        if site.has_diverged && has_buckets && is_for_standby(&sections) {
            self.change(None, |it| Ok(Some(Site { has_diverged: false, ..it.clone() }))).await?;
        }
        for (name, section) in &sections {
            let result = match name.as_str() {
                BUCKETS if site.role.rehearses() => self.revoke_other_buckets(section).await,
                BUCKETS => self.remove_other_buckets(section).await,
                _ if is_created(name) => self.apply_bucket(name, section).await,
                _ if name.starts_with(BUCKET) => self.apply_in_rehearsal(name, section).await,
                kind if kind == ACCESS_KEY.name() => key_problem.take().map_or(Ok(()), Err),
                kind if copied().chain([KEY_DOCUMENTS]).any(|it| it.name() == kind) => Ok(()),
                other => match translated::kind_of(other) {
                    Some(kind) => self.apply_translated(kind, section).await,
                    None => Err(SiteError::Malformed),
                },
            };
            match result {
                Ok(()) => _ = self.applied().insert(name.clone(), digest(section)),
                Err(error) => problems.push(format!("{name}: {error}")),
            }
        }
        self.reload()?;
        self.stamp_received(tip.position, stamps).await.map(|()| problems)
    }

    /// Removals come first, so that a revocation takes effect even if the rest fails. Accounts go
    /// last, since a store with a key of a missing account does not start. Returns why an access key
    /// was left out.
    async fn apply_documents(
        &self,
        from: &Report,
        sections: &Sections,
    ) -> Result<Option<SiteError>> {
        let (mut removals, mut writes, mut last) = (Vec::new(), Vec::new(), Vec::new());
        let mut key_problem = None;
        // The primary does not know the tiers of this site, and may delete a target that they need.
        let tiers = self.engine.tiers().map_err(ObjectError::from)?;
        let has_tier = |target: &str| tiers.iter().any(|it| it.tier.location.target == target);
        for (kind, theirs) in copied().filter_map(|kind| Some((kind, sections.get(kind.name())?))) {
            let mut theirs = theirs.clone();
            if kind == ACCESS_KEY {
                let notes;
                (notes, key_problem) = self.merge_root_key(&mut theirs, from)?;
                last.extend(notes);
            }
            for own in self.engine.documents(kind)? {
                match theirs.remove(&own.name).as_deref().map(from_text).transpose()? {
                    Some(bytes) if bytes == own.bytes => {}
                    Some(bytes) => writes.push(documents::write(kind, own.name, bytes)),
                    None if kind == TARGET && has_tier(&own.name) => {}
                    None if kind == ACCOUNT => last.push(documents::remove(kind, own.name)),
                    None => removals.push(documents::remove(kind, own.name)),
                }
            }
            for (name, text) in theirs {
                writes.push(documents::write(kind, name, from_text(&text)?));
            }
        }
        self.put_identity(removals.into_iter().chain(writes).chain(last).collect()).await?;
        if let Some(keys) = sections.get(KEY_DOCUMENTS.name()) {
            let mut all: Vec<_> =
                keys.values().map(|text| from_text(text)).collect::<Result<_>>()?;
            for name in self.keys_of_leftovers()? {
                if !keys.contains_key(&name) {
                    all.extend(self.engine.document(KEY_DOCUMENTS, &name)?.map(|own| own.bytes));
                }
            }
            self.engine.urgent().follow_keys(&all).await?;
        }
        Ok(key_problem)
    }

    /// Stores users and keys, and first ends the sessions whose credentials that revokes.
    pub(super) async fn put_identity(&self, puts: Vec<PutDocument>) -> Result<()> {
        let old = self.store.access.snapshot();
        let new = self.store.access.preview(&self.engine, &puts)?;
        let is_active = |id: &UserId| new.users.get(id).is_some_and(|user| user.active);
        let stays = |who: &Who| match who {
            Who::User(id) => old.users.get(id).zip(new.users.get(id)).is_some_and(|(a, b)| {
                b.active && a.password == b.password && a.has_totp() == b.has_totp()
            }),
            Who::Key(id) => {
                old.keys.get(id.as_str()).zip(new.keys.get(id.as_str())).is_some_and(|(a, b)| {
                    b.terms.active && a.secret == b.secret && b.user.as_ref().is_none_or(is_active)
                })
            }
        };
        let sessions = old.sessions.values().filter(|session| !stays(&session.who));
        let links = old.links.iter().filter(|(_, link)| !stays(&link.who));
        let sessions = sessions.map(|session| documents::remove(SESSION, &session.id));
        let links = links.map(|(id, _)| documents::remove(LINK, id));
        let all = sessions.chain(links).chain(puts).collect();
        self.put_in_batches(all).await
    }

    pub(super) async fn put_in_batches(&self, puts: Vec<PutDocument>) -> Result<()> {
        let (engine, mut batch, mut bytes) = (self.engine.urgent(), Vec::new(), 0);
        for put in puts {
            let len = 64 + put.name.len() + put.bytes.as_ref().map_or(0, |bytes| bytes.len());
            if bytes + len > BATCH_BYTES && !batch.is_empty() {
                DocumentStore::put_documents(&engine, std::mem::take(&mut batch)).await?;
                bytes = 0;
            }
            bytes += len;
            batch.push(put);
        }
        if !batch.is_empty() {
            DocumentStore::put_documents(&engine, batch).await?;
        }
        Ok(())
    }

    async fn remove_other_buckets(&self, tokens: &Section) -> Result<()> {
        let site = self.site()?.ok_or(SiteError::NotPaired)?;
        let is_listed = |name: &str| tokens.contains_key(name);
        self.applied().retain(|name, _| name.strip_prefix(BUCKET).is_none_or(is_listed));
        let mut result = Ok(());
        for bucket in self.buckets()? {
            let is_kept = site.kept.contains(&bucket.name);
            if is_listed(bucket.name.as_str())
                || (is_kept && self.is_kept_name(&site, &bucket.name))
            {
                continue;
            }
            let is_removed = if is_kept {
                Ok(false)
            } else {
                self.remove_bucket(&bucket, !site.has_diverged).await
            };
            result = result.and(match is_removed {
                Ok(false) => self.spare(&bucket).await,
                other => other.map(drop),
            });
        }
        result
    }

    /// Keeps a bucket that the primary lacks, and that a lock holds here. Its owner can no longer change
    /// its rules, so they let nobody else in.
    async fn spare(&self, bucket: &BucketInfo) -> Result<()> {
        self.set_kept(&bucket.name, true).await?;
        self.set_note(bucket, &BucketNote { rules: None, ..self.note(bucket)? }).await?;
        if self.is_closed(bucket) { Ok(()) } else { self.close_bucket(bucket).await }
    }

    /// Removes all that no lock holds, and returns whether the bucket is gone. `is_authorized` says that
    /// the primary has deleted it, and so its objects, although those deletions may not have arrived.
    pub(super) async fn remove_bucket(
        &self,
        info: &BucketInfo,
        is_authorized: bool,
    ) -> Result<bool> {
        let (engine, bucket, mut is_empty) = (&self.engine, BucketRef::from(info), true);
        if info.lock.is_none() {
            engine.drop_prefix(&bucket, "", engine.moment(&bucket)?).await?;
        }
        let (prefix, delimiter) = Default::default();
        let mut list =
            ListVersions { bucket: bucket.clone(), prefix, delimiter, after: None, limit: 1_000 };
        loop {
            let (page, mut keys) = (engine.list_versions(list.clone()).await?, BTreeSet::new());
            for entry in page.entries {
                if let ListEntry::Item(version) = entry {
                    keys.insert(version.key);
                }
            }
            for key in keys {
                for version in engine.history(&bucket, &key)? {
                    is_empty &= self.remove_version(info, &version.info, is_authorized).await?;
                }
            }
            let Some((last, _)) = page.next else { break };
            list.after = Some((last, None));
        }
        if is_empty {
            engine.delete_bucket(&bucket).await?;
            let rules = documents::remove(BUCKET_RULES, record::name_of(info.id));
            let note = documents::remove(record::site::SITE_BUCKET, &info.name);
            self.put_in_batches(vec![rules, note]).await?;
        }
        Ok(is_empty)
    }

    /// The local bucket for a section, which is created if need be, and the section's settings.
    async fn ensure_bucket(
        &self,
        name: &str,
        section: &Section,
    ) -> Result<(BucketInfo, BucketCopy)> {
        let (name, copy) = parse_bucket(name, section)?;
        let own = match self.engine.bucket(&name) {
            Ok(own) if self.note(&own)?.token == copy.token => Some(own),
            Ok(earlier) => self.make_room(earlier, &copy).await?,
            Err(BucketError::NotFound(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let bucket = match own {
            Some(own) => own,
            None => {
                let (owner, location) = (copy.owner, copy.location.clone());
                let create = CreateBucket { name, owner, location, object_lock: false };
                self.engine.create_bucket(create).await?
            }
        };
        self.set_note(&bucket, &BucketNote { token: copy.token, ..self.note(&bucket)? }).await?;
        let site = self.site()?.ok_or(SiteError::NotPaired)?;
        if site.kept.contains(&bucket.name) && !self.is_kept_name(&site, &bucket.name) {
            self.set_kept(&bucket.name, false).await?;
        }
        Ok((bucket, copy))
    }

    /// Removes a bucket whose name the primary has given to another. Returns it if its locked versions
    /// stay beside those of the primary.
    async fn make_room(
        &self,
        earlier: BucketInfo,
        copy: &BucketCopy,
    ) -> Result<Option<BucketInfo>> {
        let (site, name) = (self.site()?.ok_or(SiteError::NotPaired)?, &earlier.name);
        let is_kept = site.kept.contains(name);
        if is_kept && self.is_kept_name(&site, name) {
            return Err(SiteError::Rejected(
                "the standby has kept changes under this name: delete the primary's bucket"
                    .to_owned(),
            ));
        }
        if self.remove_bucket(&earlier, !is_kept && !site.has_diverged).await? {
            return Ok(None);
        }
        let is_public = record::decode_rules(&from_text(&copy.rules)?)?.is_public();
        if earlier.owner == copy.owner && !(is_public && self.has_leftovers(name)?) {
            return Ok(Some(earlier));
        }
        self.spare(&earlier).await?;
        Err(SiteError::Rejected(
            "the standby has locked versions in an earlier bucket of this name, which the public or \
             another account must not read: see `coffer site put-back`, or use another name"
                .to_owned(),
        ))
    }

    async fn apply_bucket(&self, name: &str, section: &Section) -> Result<()> {
        let (own, copy) = self.ensure_bucket(name, section).await?;
        self.apply_rules(&own, &copy.rules).await?;
        let wanted = copy.configuration();
        let (waiting, rules) = (Some(copy.waiting), Some(copy.rules));
        self.set_note(&own, &BucketNote { waiting, rules, ..self.note(&own)? }).await?;
        let bucket = BucketRef::from(&own);
        self.engine.configure(&bucket, wanted).await?;
        // It had them as a primary, and they cannot be turned off.
        let applied = self.engine.configuration(&bucket)?;
        let remedy = match applied.versioning {
            _ if applied.lock != copy.lock => "enable versioning and object lock",
            other if other != copy.versioning => "enable or suspend versioning",
            _ => return Ok(()),
        };
        Err(SiteError::Rejected(format!(
            "the standby cannot turn off a setting that only it has: {remedy} at the primary"
        )))
    }

    /// A bucket that the primary closes must not stay open here. The rest waits for the rehearsal's end,
    /// and [`Self::hold_back`] has taken out what would open it.
    async fn apply_in_rehearsal(&self, name: &str, section: &Section) -> Result<()> {
        let (name, copy) = parse_bucket(name, section)?;
        let own = match self.engine.bucket(&name) {
            Err(BucketError::NotFound(_)) => return Ok(()),
            other => other?,
        };
        let note = self.note(&own)?;
        if note.token == copy.token && note.rules.as_ref().is_some_and(|it| *it != copy.rules) {
            self.apply_rules(&own, &copy.rules).await?;
            self.set_note(&own, &BucketNote { rules: Some(copy.rules), ..note }).await?;
        }
        Ok(())
    }

    /// A bucket that the primary has deleted stays until the rehearsal's end, or for good after a forced
    /// promotion. The rehearsal's own buckets have no rules of the primary.
    async fn revoke_other_buckets(&self, tokens: &Section) -> Result<()> {
        for bucket in self.buckets()? {
            let note = self.note(&bucket)?;
            let is_listed = tokens.get(bucket.name.as_str()) == Some(&note.token.to_string());
            if note.rules.is_some() && !is_listed {
                self.revoke_bucket(&bucket).await?;
            }
        }
        Ok(())
    }

    /// Stores the [rules](BucketCopy::rules) of the primary's bucket.
    pub(super) async fn apply_rules(&self, own: &BucketInfo, text: &str) -> Result<()> {
        let mut rules = record::decode_rules(&from_text(text)?)?;
        self.map_reports(&mut rules, own.id, |_, found| Some(found));
        if rules == *self.store.access.rules_of(own.id) {
            return Ok(());
        }
        let bytes = record::encode_rules(&own.name, &rules);
        // An earlier release's note would override the rules.
        let note = documents::remove(DELETED_DEFAULT, record::deleted_default(own.id, OWNERSHIP));
        self.put_in_batches(vec![
            documents::write(BUCKET_RULES, record::name_of(own.id), bytes),
            note,
        ])
        .await
    }
}

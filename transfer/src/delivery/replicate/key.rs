//! Brings one key up to date: new versions oldest first, then their attributes, then deletions.

use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_s3_gateway::replication::protocol::{Action, Hints};
use coffer_storage_engine::attributes::{AttributeChange, Tag, Tags};
use coffer_storage_engine::feed::{
    ChangeTimes, FeedReader, KeyState, Placement, RemoteChange, ReplicaRecord, ReplicationRule,
    Scan, Scope, SharedAttributes, TrackedVersion, VersionIdentity,
};
use coffer_storage_engine::keys::EncryptionInfo;
use coffer_storage_engine::object::VersionId;
use coffer_types::{ObjectKey, Timestamp};
use futures::FutureExt;

use super::error::{ReplicationError, Result};
use super::matching::History;
use super::presence::{is_only_present, is_unsent_replica};
use super::remote::{Remote, SMALL_MAX};
use super::{content, native, newer, plain};

/// For this long after a write, another store is not asked whether it has something newer.
const RECENT: Duration = Duration::from_secs(10);

/// A reason to look at a key.
pub(super) struct Task {
    pub(super) key: ObjectKey,
    pub(super) scope: Scope,
    /// The version that was removed here.
    pub(super) removed: Option<VersionIdentity>,
    /// The version that a client has just written here. It is not a restored or imported one.
    pub(super) written: Option<VersionIdentity>,
    /// Whether the access control list of the version in `scope` has changed.
    pub(super) has_new_acl: bool,
    /// Whether the destination may have versions of which there is no record.
    pub(super) may_be_there: bool,
    pub(super) scan: Scan,
}

pub(super) struct Run<'a> {
    pub(super) remote: &'a Remote<'a>,
    pub(super) reader: &'a FeedReader,
    pub(super) task: &'a Task,
    /// `None` if the destination is a Coffer store.
    pub(super) plain: Option<plain::Object<'a>>,
}

pub(super) async fn replicate(remote: &Remote<'_>, task: &Task) -> Result<()> {
    let (reader, key) = (&remote.worker.reader, &task.key);
    remote.check_authors(Some(key))?;
    let plain = (!remote.traits().is_coffer).then_some(plain::Object { remote, key: key.as_str() });
    let (run, mut state) = (Run { remote, reader, task, plain }, reader.key(key, task.scope)?);
    let (had_failed, was_left_out) = (state.failure.is_some(), state.is_left_out);
    run.adopt_removed(&mut state).await?;
    let mut is_left_out = false;
    if run.rule(None).is_some() {
        run.adopt_replicas(&mut state.versions).await?;
        is_left_out = run.find_replicas(&mut state).boxed().await?;
        run.update(state).await?;
    }
    if is_left_out != was_left_out {
        reader.set_left_out(key, is_left_out).await?;
    }
    if had_failed {
        reader.set_failure(key, None).await?;
    }
    Ok(())
}

impl<'a> Run<'a> {
    fn rule(&self, tags: Option<&[Tag]>) -> Option<&'a ReplicationRule> {
        self.reader.rules.select(&self.reader.reader.destination, &self.task.key, tags)
    }

    /// The rule that selects a version. A marker has no tags, so it follows the versions that it hides.
    pub(super) fn covering_rule(
        &self,
        version: &TrackedVersion,
        is_key_there: bool,
    ) -> Option<&'a ReplicationRule> {
        let TrackedVersion { info, attributes, .. } = version;
        self.rule(Some(&attributes.tags))
            .or_else(|| self.rule(None).filter(|_| info.is_delete_marker && is_key_there))
            .filter(|rule| rule.markers || !info.is_delete_marker)
    }

    /// The rule that sends it. Sending a replica back could revive what its source has deleted.
    fn rule_for(
        &self,
        version: &TrackedVersion,
        is_key_there: bool,
    ) -> Option<&'a ReplicationRule> {
        self.covering_rule(version, is_key_there).filter(|_| !is_unsent_replica(version))
    }

    async fn update(&self, mut state: KeyState) -> Result<()> {
        if self.remote.traits().is_minio && self.task.key.as_str().starts_with('/') {
            let is_wanted = state.versions.iter().any(|it| self.rule_for(it, false).is_some());
            return if is_wanted { Err(ReplicationError::LeadingSlash) } else { Ok(()) };
        }
        let verifies = self.task.scan.verifies || state.failure.is_some();
        let is_uncertain = |it: &TrackedVersion| {
            it.remote().is_none()
                && (self.may_be_there() || it.record.is_some())
                && self.rule_for(it, true).is_some()
        };
        let has_doubt = || {
            state.versions.iter().any(is_uncertain)
                || state.removed.iter().any(|it| it.remote.is_none())
        };
        if verifies || (self.plain.is_some() && has_doubt()) {
            state = self.compare().boxed().await?;
        }
        let mut result = Ok(());
        for version in &state.versions {
            result = result.and(self.update_acl(version).await);
            // A comparison has corrected it already.
            if !verifies {
                result = result.and(self.update_class(version).await);
            }
        }
        result = self.add_all(&mut state.versions).await.and(result);
        for version in &mut state.versions {
            result = result.and(self.update_attributes(version).await);
        }
        // The destination keeps its last copy until a successor has arrived.
        if result.is_err() && state.versions.iter().all(|it| it.remote().is_none()) {
            return result;
        }
        for record in &state.removed {
            result = result.and(self.remove(record, state.versions.is_empty()).await);
        }
        result
    }

    /// Gives a record to a removed version, so that a retry finds it. Only its event knows of it, so
    /// a paused rule does this too.
    async fn adopt_removed(&self, state: &mut KeyState) -> Result<()> {
        let key = &self.task.key;
        if let Some(version) = &self.task.removed
            && (self.plain.is_none() || !self.remote.was_greeted())
            && self.reader.rules.replication.iter().any(|rule| {
                rule.deletions
                    && rule.covers(key)
                    && (rule.filter.tags.is_empty() || version.id != VersionId::Null)
            })
            && !state.versions.iter().any(|it| version.is_replaced_by(&it.info))
            && state.removed.iter().all(|it| it.version != *version || is_only_present(it))
        {
            // If the clock went back, the null version that was sent last has the later date.
            let sent = state.removed.iter().map(|it| &it.version).find(|it| version.stands_for(it));
            let latest = sent.filter(|it| it.modified > version.modified).unwrap_or(version);
            let record = ReplicaRecord { version: latest.clone(), remote: None, attributes: None };
            self.reader.set_record(key, record.clone()).await?;
            state.removed.retain(|it| !version.stands_for(&it.version));
            state.removed.push(record);
        }
        Ok(())
    }

    /// Corrects the records by what the destination has.
    async fn compare(&self) -> Result<KeyState> {
        let Task { key, scan, .. } = self.task;
        let mut state = self.reader.key(key, Scope::All)?;
        let mut history = match self.plain {
            Some(_) => Some(History::read(self.remote, key.as_str(), &state).await?),
            None => None,
        };
        if let Some(history) = &mut history {
            for record in state.removed.iter_mut().filter(|it| it.remote.is_none()) {
                record.remote = history.find_removed(record).await?;
            }
        }
        let mut compared = Vec::new();
        for version in state
            .versions
            .iter_mut()
            .filter(|it| !is_unsent_replica(it))
            .filter(|it| it.record.is_some() || self.rule_for(it, true).is_some())
        {
            compared.push((self.find(version, history.as_mut()).await?, version));
        }
        // The destination may expire old versions by its own rules. They are sent again only by a
        // resync, or if it has lost the whole of a key that failed.
        let repairs = scan.verifies
            || (state.failure.is_some() && compared.iter().all(|(found, _)| found.is_none()));
        for (found, version) in compared {
            let forwards =
                self.rule_for(version, true).is_some_and(|it| it.options.forwards_replicas);
            let is_wanted = repairs
                && (version.info.replication.is_none() || scan.includes_replicas || forwards);
            let repeats_attributes =
                scan.verifies && version.attributes != SharedAttributes::default();
            if (found.is_some() || is_wanted)
                && (found.as_deref() != version.remote() || repeats_attributes)
            {
                self.store(version, found, None).await?;
            }
        }
        Ok(state)
    }

    /// The id of a version there. A resync also removes tags that only its replica has.
    async fn find(
        &self,
        version: &TrackedVersion,
        history: Option<&mut History<'_>>,
    ) -> Result<Option<String>> {
        let TrackedVersion { info, attributes, .. } = version;
        let clears =
            self.task.scan.verifies && attributes.tags.is_empty() && !info.is_delete_marker;
        let no_tags = AttributeChange::Tags(Tags::default());
        let Some((history, object)) = history.zip(self.plain) else {
            let action = if clears {
                Action::Change(RemoteChange::Attribute(no_tags, attributes.changed.tags))
            } else {
                Action::Find
            };
            // Without a time, the version has had no tags since it was written.
            let hints = self.hints(attributes.changed.tags.max(info.modified));
            let hints = Hints { class: native::class_of(self.remote, info), ..hints };
            let version = VersionIdentity::of(info);
            return Ok(native::call(self.remote, &info.key, version, action, hints).await?.id);
        };
        let found = history.find(version).await?;
        if let Some(id) = &found
            && clears
            && !self.hints(attributes.changed.tags.max(info.modified)).keeps_later
            && history.has_tags(id).await?
        {
            object.change(id, &no_tags).await?;
        }
        Ok(found)
    }

    /// For a change of attributes that was made at this time.
    fn hints(&self, changed: Timestamp) -> Hints {
        let keeps_later = self.rule(None).is_some_and(|it| it.options.may_be_outdated(changed));
        Hints { keeps_later, ..Hints::default() }
    }

    /// A failure holds back newer versions, unless no retry could end it.
    async fn add_all(&self, versions: &mut [TrackedVersion]) -> Result<()> {
        let newest_there = versions.iter().rposition(|it| it.remote().is_some());
        let (mut result, mut previous, mut is_key_there) = (Ok(()), None, false);
        for (index, version) in versions.iter_mut().enumerate() {
            let previous = previous.replace(VersionIdentity::of(&version.info));
            match self.rule_for(version, is_key_there).filter(|_| version.remote().is_none()) {
                None => {}
                Some(_)
                    if self.plain.is_some()
                        && version.info.encryption == Some(EncryptionInfo::Customer) =>
                {
                    result = Err(ReplicationError::CustomerKey);
                }
                Some(rule) if rule.options.is_checked && !self.may_read(version) => {
                    result = Err(ReplicationError::OtherOwner);
                }
                Some(_) if self.plain.is_some() && Some(index) < newest_there => {
                    result = Err(ReplicationError::OutOfOrder);
                }
                Some(rule) => match self.add(version, rule, previous).boxed().await {
                    Err(error) if !error.is_obsolete() => return Err(error),
                    _ => {}
                },
            }
            is_key_there |= version.remote().is_some() || version.info.replication.is_some();
        }
        result
    }

    fn may_read(&self, version: &TrackedVersion) -> bool {
        let (feeds, bucket) = (self.remote.feeds, self.reader.feed.bucket());
        version.info.attributes.as_ref().is_none_or(|it| feeds.may_replicate(bucket, it))
    }

    async fn add(
        &self,
        version: &mut TrackedVersion,
        rule: &ReplicationRule,
        previous: Option<VersionIdentity>,
    ) -> Result<()> {
        if version.info.version != VersionId::Null && !self.remote.traits().is_versioned {
            return Err(ReplicationError::NeedsVersioning);
        }
        let identity = VersionIdentity::of(&version.info);
        let is_written = self.task.written.as_ref() == Some(&identity);
        let replaces = version.replaced.clone().filter(|_| is_written);
        let age = self.remote.worker.activity.world.clock.wall().since(identity.modified);
        if self.plain.is_some() && (!is_written || self.task.may_be_there || age > RECENT) {
            let previous = replaces.as_ref().or(previous.as_ref());
            let change = newer::Change { version: &identity, previous };
            newer::check(self.remote, self.task.key.as_str(), change).await?;
        }
        // The list of a restored version may be older than that of a copy which is there already.
        let mut sends_acl = version.info.attributes.as_ref().is_some_and(|it| it.access.is_some());
        let doubts_acl = sends_acl
            && rule.options.acls
            && !(is_written || rule.is_for_standby() || version.record.is_some());
        if doubts_acl {
            sends_acl = native::find(self.remote, &version.info).await?.id.is_none();
        }
        if (self.plain.is_some() || (doubts_acl && sends_acl)) && version.record.is_none() {
            // After a crash, this says that the destination must be asked first.
            self.store(version, None, None).await?;
        }
        let (info, content) = (&version.info, content::of(version, rule));
        let _turn =
            if info.size > SMALL_MAX { self.remote.large.acquire().await.ok() } else { None };
        let id = match self.plain {
            Some(object) => object.add(info, content).boxed().await?,
            None => {
                let placement = Placement { previous, is_latest: info.is_latest };
                native::add(self.remote, info, content, placement, replaces).await?
            }
        };
        self.note(if info.is_delete_marker { "Delete marker" } else { "Version" }, &id, info.size);
        if sends_acl {
            self.send_acl(version).await?;
        }
        // Attributes that may differ are sent again.
        let may_differ = match self.plain {
            Some(object) => !object.has_kept(&id, &version.attributes).boxed().await,
            // A Coffer store may have had it already, with older ones.
            None => self.may_be_there() && version.attributes != SharedAttributes::default(),
        };
        let attributes = (!may_differ).then(|| version.attributes.clone());
        self.store(version, Some(id), attributes).await
    }

    fn may_be_there(&self) -> bool {
        self.task.may_be_there || self.remote.is_scanning.load(Ordering::Relaxed)
    }

    /// A record has no class, so it is sent whenever a standby site may have missed a transition. None
    /// leads to the standard class, and a new version changes the class of no other.
    async fn update_class(&self, version: &TrackedVersion) -> Result<()> {
        let class = native::class_of(self.remote, &version.info);
        if class.is_some_and(|class| class != 0)
            && version.remote().is_some()
            && self.task.scope != Scope::Recent
        {
            native::find(self.remote, &version.info).boxed().await?;
        }
        Ok(())
    }

    async fn update_attributes(&self, version: &mut TrackedVersion) -> Result<()> {
        let Some(ReplicaRecord { version: identity, remote: Some(id), attributes }) =
            version.record.clone()
        else {
            return Ok(());
        };
        // Of a replica that is only present there, changes follow to a Coffer store, which finds a
        // version by its identity whichever of the two wrote it.
        let is_unchanged = version.attributes.changed == ChangeTimes::default();
        let stays = is_unsent_replica(version) && (self.plain.is_some() || is_unchanged);
        if attributes.as_ref() == Some(&version.attributes) || stays {
            return Ok(());
        }
        // Tags that fail must not hold back a lock.
        let (mut outcome, is_standby) = (Ok(()), self.reader.reader.destination.is_standby());
        for (mut change, time) in
            content::changes(&attributes.unwrap_or_default(), &version.attributes, is_standby)
        {
            let mut result = self.change(&identity, &id, &change, time).boxed().await;
            // A bypass needs its own permission there, so it is requested only when it is needed.
            if let (Err(error), AttributeChange::Retention { bypass_governance, .. }) =
                (&result, &mut change)
                && matches!(error.rejection(), Some((400 | 403, _)))
            {
                *bypass_governance = true;
                result = self.change(&identity, &id, &change, time).boxed().await.or(result);
            }
            if result.is_ok() {
                self.note("Attributes", &id, 0);
            }
            outcome = outcome.and(result);
        }
        outcome?;
        self.store(version, Some(id), Some(version.attributes.clone())).await
    }

    async fn change(
        &self,
        version: &VersionIdentity,
        id: &str,
        change: &AttributeChange,
        time: Timestamp,
    ) -> Result<()> {
        if let Some(object) = self.plain {
            return object.change(id, change).await;
        }
        let mut hints = self.hints(time.max(version.modified));
        // Only a resync or a change here overrides a later change there. The version may be a restored one.
        hints.keeps_later |= (time == Timestamp::default() || self.task.may_be_there)
            && !self.task.scan.verifies
            && !self.reader.reader.destination.is_standby();
        let action = Action::Change(RemoteChange::Attribute(change.clone(), time));
        native::call(self.remote, &self.task.key, version.clone(), action, hints).await.map(drop)
    }

    async fn remove(&self, record: &ReplicaRecord, is_key_gone: bool) -> Result<()> {
        let (ReplicaRecord { version, remote, attributes }, key) = (record, &self.task.key);
        let rule =
            self.rule(attributes.as_ref().map(|it| &it.tags[..])).or_else(|| self.rule(None));
        if let Some(rule) = rule.filter(|rule| rule.deletions && !is_only_present(record)) {
            // Without an id of its own, the copy is whatever the key has there.
            let is_by_key = (is_key_gone && version.id == VersionId::Null)
                || remote.as_deref().is_some_and(|id| id == "null");
            if self.plain.is_some() && is_by_key {
                let change = newer::Change { version, previous: None };
                newer::check(self.remote, key.as_str(), change).await?;
            }
            match (self.plain, remote) {
                (None, _) => {
                    _ = native::call(
                        self.remote,
                        key,
                        version.clone(),
                        Action::Change(RemoteChange::Removed),
                        Hints::default(),
                    )
                    .boxed()
                    .await?;
                }
                // Removing its copy by id would uncover the copy of the object that it replaced.
                (Some(object), _) if is_key_gone && version.id == VersionId::Null => {
                    object.remove(None).boxed().await?;
                }
                (Some(object), Some(id)) => object.remove(Some(id)).boxed().await?,
                (Some(_), None) => {}
            }
            self.restore_current(rule, version).boxed().await?;
            self.note("Deletion", &remote.clone().unwrap_or_else(|| version.id.to_string()), 0);
        }
        Ok(self.reader.remove_record(key, version).await?)
    }

    /// Sends the newest version again if a removal has left another one current. A store may keep one
    /// copy for several markers or folders, and has the copies of null versions that were replaced.
    async fn restore_current(
        &self,
        rule: &ReplicationRule,
        removed: &VersionIdentity,
    ) -> Result<()> {
        let Some(object) = self.plain else { return Ok(()) };
        let newest = self.reader.key(&self.task.key, Scope::Recent)?.versions.pop();
        let newest = newest.filter(|it| it.remote().is_some() && !is_unsent_replica(it));
        let Some(mut newest) = newest else { return Ok(()) };
        let is_right = match self.remote.current(object.key).await? {
            None => newest.info.is_delete_marker,
            Some(current) => {
                !newest.info.is_delete_marker
                    && (removed.id != VersionId::Null
                        || current.version.as_deref() == newest.remote())
            }
        };
        if is_right {
            return Ok(());
        }
        self.add(&mut newest, rule, Some(removed.clone())).await?;
        self.update_attributes(&mut newest).await
    }

    pub(super) async fn store(
        &self,
        version: &mut TrackedVersion,
        remote: Option<String>,
        attributes: Option<SharedAttributes>,
    ) -> Result<()> {
        let record =
            ReplicaRecord { version: VersionIdentity::of(&version.info), remote, attributes };
        version.record = Some(record.clone());
        Ok(self.reader.set_record(&self.task.key, record).await?)
    }

    fn note(&self, what: &str, id: &str, bytes: u64) {
        self.remote.worker.activity.succeeded(
            what,
            self.task.key.as_str(),
            format!("version {id}"),
            bytes,
        );
    }
}

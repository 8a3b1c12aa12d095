//! Carries the settings of a bucket over. A setting follows the source until it is changed here:
//! the import remembers what it last set, and compares both sides with that.

mod left_out;
mod lifecycle;
mod local;
mod policy;
mod remote;
mod value;

use std::collections::BTreeMap;

use coffer_storage_engine::bucket::{BucketInfo, Versioning};
use coffer_types::{BucketId, BucketName, Timestamp};
use futures::FutureExt;
use serde::{Deserialize, Serialize};

use self::value::{Setting, Value};
use super::acl;
use super::consent::{NOT_SHOWN, Removal};
use super::context::{Bucket, Run};
use super::error::{ImportError, Result};
use super::expiry::Expiries;
use super::report::Severity;

/// What versions depend on.
const EARLY: [Setting; 3] = [Setting::Versioning, Setting::Ownership, Setting::Block];
/// The policy is last, because it may deny the other changes.
const LATE: [Setting; 9] = [
    Setting::Encryption,
    Setting::Acl,
    Setting::Cors,
    Setting::Tags,
    Setting::Website,
    Setting::Quota,
    Setting::Retention,
    Setting::Lifecycle,
    Setting::Policy,
];

/// What one import of a bucket leaves for the next, as JSON.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct State {
    /// A bucket that is deleted and created again starts afresh.
    bucket: Option<BucketId>,
    /// The name and URL of the last target. One that differs in both is another store.
    target: String,
    source: String,
    /// The id of the MinIO server, which it has under every address.
    #[serde(default)]
    deployment: Option<String>,
    /// The name of the bucket there, if it is another.
    #[serde(default)]
    renamed_from: Option<BucketName>,
    has_several_sources: bool,
    /// When the first import began; the epoch if the bucket was empty. Older releases did not store it.
    #[serde(default)]
    since: Option<Timestamp>,
    /// The date of the newest version in any complete listing of the source.
    #[serde(default)]
    newest: Option<Timestamp>,
    /// The source was emptied of the versions before this date, by its clock.
    #[serde(default)]
    pub(super) emptied_before: Timestamp,
    /// The job that created the bucket, if one did.
    pub(super) created_by: Option<u64>,
    /// The digest of each value that both sides last agreed on.
    agreed: BTreeMap<Setting, String>,
}

impl State {
    /// The name that a bucket has at this source, if it was imported from there alone.
    pub(super) fn source_of(&self, local: &BucketInfo, run: &Run) -> Option<BucketName> {
        let is_same = self.source == run.source_url || self.is_same_deployment(run) == Some(true);
        (self.bucket == Some(local.id) && is_same && !self.has_several_sources)
            .then(|| self.renamed_from.as_ref().unwrap_or(&local.name).clone())
    }

    /// `None` unless both runs know their MinIO server.
    pub(super) fn is_same_deployment(&self, run: &Run) -> Option<bool> {
        Some(self.deployment.as_ref()? == run.deployment.get()?)
    }

    /// Versions that clients wrote before this time were there first.
    pub(super) fn imported_since(&self, run: &Run) -> Timestamp {
        self.since.or(self.created_by.map(|_| Timestamp::default())).unwrap_or(run.started)
    }

    /// Records the dates in a complete listing. That the source has nothing left of the earlier ones
    /// shows only once, so it is remembered for the run that deletes.
    pub(super) fn record_listing(&mut self, oldest: Option<Timestamp>, newest: Timestamp) {
        if let Some(oldest) = oldest
            && self.newest.is_some_and(|known| oldest > known)
        {
            self.emptied_before = oldest;
        }
        self.newest = self.newest.max(Some(newest));
    }

    pub(super) fn load(bucket: &Bucket, is_new: bool, is_empty: bool) -> Result<Self> {
        let (run, id) = (&bucket.run, bucket.local.as_ref().map(|local| local.id));
        let stored = bucket.store().import_state(&run.allowed, &bucket.local_name)?;
        let stored = stored.and_then(|bytes| serde_json::from_slice::<Self>(&bytes).ok());
        let (target, source) = (run.request.target.to_string(), run.source_url.clone());
        let renamed_from = Some(bucket.name.clone()).filter(|name| *name != bucket.local_name);
        if let Some(mut stored) = stored.filter(|stored| stored.bucket == id) {
            if stored.is_same_deployment(run) == Some(true) {
                stored.source.clone_from(&source);
            }
            stored.deployment = run.deployment.get().cloned().or(stored.deployment);
            stored.has_several_sources |= (stored.source != source && stored.target != target)
                || stored.renamed_from != renamed_from;
            if run.request.delete && stored.has_several_sources {
                return Err(ImportError::SeveralSources);
            }
            if run.request.delete && stored.source != source {
                return Err(ImportError::OtherSource(stored.source));
            }
            return Ok(Self { target, source, since: Some(stored.imported_since(run)), ..stored });
        }
        let mut state = Self {
            bucket: id,
            target,
            source,
            deployment: run.deployment.get().cloned(),
            renamed_from,
            since: Some(if is_empty { Timestamp::default() } else { run.started }),
            created_by: is_new.then_some(run.job),
            ..Self::default()
        };
        // Nobody chose the defaults of a new bucket.
        for setting in [Setting::Ownership, Setting::Block].into_iter().filter(|_| is_new) {
            state.agreed.extend(local::read(bucket, setting)?.map(|it| (setting, it.digest())));
        }
        let surprises = [
            (
                Setting::Lifecycle,
                true,
                "it has lifecycle rules here, which count from the source's dates",
            ),
            (
                Setting::Retention,
                true,
                "it has a default retention here, which imported versions do not get",
            ),
            (
                Setting::Versioning,
                !bucket.traits.is_versioned,
                "it has versioning only here, so later runs replace what the source overwrites",
            ),
        ];
        for (setting, applies, message) in surprises {
            if applies && local::read(bucket, setting)?.is_some() {
                bucket.note(None, message);
            }
        }
        Ok(state)
    }

    async fn save(&self, bucket: &Bucket) -> Result<()> {
        if !bucket.is_dry_run() {
            let json = serde_json::to_vec(self).expect("plain fields always become JSON");
            bucket
                .store()
                .set_import_state(&bucket.run.allowed, bucket.local_name.as_str(), json)
                .await?;
        }
        Ok(())
    }
}

/// What the lifecycle rules here do.
pub(super) async fn expiries(bucket: &Bucket) -> Expiries {
    // A preview has not replaced the rules of a rehearsal, but must show what follows from that.
    let rules = if bucket.is_dry_run() && bucket.run.source_wins() && has_lifecycle(bucket) {
        remote::read(bucket, Setting::Lifecycle).await
    } else {
        local::read(bucket, Setting::Lifecycle)
    };
    // An error is reported when that setting has its turn.
    let Ok(Some(Value::Lifecycle(rules))) = rules else { return Expiries::default() };
    Expiries::new(&rules, bucket.run.services.lifecycle_day)
}

pub(super) fn has_lifecycle(bucket: &Bucket) -> bool {
    local::read(bucket, Setting::Lifecycle).is_ok_and(|it| it.is_some())
}

/// The digests of the settings here.
pub(super) fn local_digests(bucket: &Bucket) -> Result<Vec<Option<String>>> {
    let digest = |setting| Ok(local::read(bucket, setting)?.as_ref().map(Value::digest));
    EARLY.into_iter().chain(LATE).map(digest).collect()
}

pub(super) async fn early(bucket: &Bucket, state: &mut State) -> Result<()> {
    carry_all(bucket, state, &EARLY).await?;
    // Errors of these steps are reported when their settings have their turn.
    if state.agreed.contains_key(&Setting::Quota) {
        carry(bucket, state, Setting::Quota, false).boxed().await.ok();
    }
    // What rules from a rehearsal have deleted must not pass for an expiry that the source shares.
    if bucket.run.source_wins() && has_lifecycle(bucket) {
        carry(bucket, state, Setting::Lifecycle, true).boxed().await.ok();
    }
    // Only this job may lift the block, and it may not get as far as the policy.
    if bucket.may_open && policy::is_public(bucket).await {
        acl::allow_public(bucket).await.ok();
    }
    state.save(bucket).await
}

pub(super) async fn late(bucket: &Bucket, state: &mut State) -> Result<()> {
    carry_all(bucket, state, &LATE).await?;
    if !bucket.traits.has_lock && bucket.local.as_ref().is_some_and(|it| it.lock.is_some()) {
        differ(bucket, "it has object lock only here, which cannot be turned off");
    }
    left_out::report(bucket, state).boxed().await?;
    state.save(bucket).await
}

async fn carry_all(bucket: &Bucket, state: &mut State, settings: &[Setting]) -> Result<()> {
    for &setting in settings {
        if let Err(error) = carry(bucket, state, setting, true).boxed().await {
            let message =
                format!("its {} is not imported: {}", setting.name(), bucket.run.tolerate(error)?);
            // A local value shows that an administrator has handled it.
            let own = local::read(bucket, setting).ok().flatten().map(|it| it.digest());
            let is_replaced = own.is_some() && own.as_ref() != state.agreed.get(&setting);
            if is_replaced { differ(bucket, &message) } else { bucket.warn(None, &message) }
        }
    }
    Ok(())
}

/// Reports a difference that stays, which fails a verification.
fn differ(bucket: &Bucket, message: &str) {
    if bucket.run.difference() == Severity::Note {
        bucket.note(None, message);
    } else {
        bucket.warn(None, message);
    }
}

/// Only on its turn is a setting compared with what was changed here.
async fn carry(
    bucket: &Bucket,
    state: &mut State,
    setting: Setting,
    is_its_turn: bool,
) -> Result<()> {
    let value = remote::read(bucket, setting).await?;
    let is_compared = is_its_turn && bucket.run.difference() != Severity::Note;
    // A store that lacks these has nothing to say about them.
    let is_unknown =
        EARLY.contains(&setting) || (setting == Setting::Quota && !bucket.traits.is_minio);
    if value.is_none() && is_unknown {
        let is_versioning = setting == Setting::Versioning && is_compared;
        return if is_versioning { suspend_versioning(bucket).await } else { Ok(()) };
    }
    let (theirs, agreed) = (value.as_ref().map(Value::digest), state.agreed.get(&setting));
    if theirs.as_ref() == agreed && !is_compared {
        return Ok(());
    }
    let ours = local::read(bucket, setting)?.as_ref().map(Value::digest);
    if ours != theirs {
        let (name, is_changed_here) = (setting.name(), ours.as_ref() != agreed);
        if is_changed_here && !bucket.run.source_wins() {
            if is_its_turn {
                differ(
                    bucket,
                    &format!("its {name} was set here, and is kept although the source's differs"),
                );
            }
            return Ok(());
        }
        // Nobody chose the defaults of a bucket that this run has created.
        let own = ours.filter(|_| is_changed_here && state.created_by != Some(bucket.run.job));
        if own.as_deref().is_some_and(|own| !bucket.may_remove(|id| Removal::Setting(id, own))) {
            bucket.warn(None, &format!("its {name} was changed here: {NOT_SHOWN}"));
            return Ok(());
        }
        local::write(bucket, setting, value).await?;
        if is_changed_here {
            bucket.note(
                None,
                &format!("its {name} was changed here, and that is undone because the source wins"),
            );
        }
    }
    match theirs {
        Some(digest) => state.agreed.insert(setting, digest),
        None => state.agreed.remove(&setting),
    };
    Ok(())
}

/// The source has no versioning. It cannot be turned off here, but suspended it acts the same.
async fn suspend_versioning(bucket: &Bucket) -> Result<()> {
    if bucket.local.as_ref().is_none_or(|it| it.versioning != Versioning::Enabled) {
        return Ok(());
    }
    if bucket.run.source_wins() {
        let suspended = Value::Versioning(Versioning::Suspended);
        local::write(bucket, Setting::Versioning, Some(suspended)).await?;
        bucket.note(None, "its versioning is suspended, because the source has none");
    } else {
        differ(bucket, "it has versioning only here");
    }
    Ok(())
}

//! Carries the settings of a bucket over. A setting follows the source until it is changed here:
//! the import remembers what it last set, and compares both sides with that.

mod local;
mod remote;
mod value;

use std::collections::BTreeMap;

use coffer_types::BucketId;
use futures::FutureExt;
use serde::{Deserialize, Serialize};

use self::value::{Setting, Value};
use super::context::Bucket;
use super::error::{ImportError, Result};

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
    source: String,
    /// Whether the bucket was empty, and no import of it has reached its end yet.
    pub(super) is_first: bool,
    /// The digest of each value that both sides last agreed on.
    agreed: BTreeMap<Setting, String>,
}

impl State {
    pub(super) fn load(bucket: &Bucket, is_empty: bool) -> Result<Self> {
        let (run, id) = (&bucket.run, bucket.local.as_ref().map(|local| local.id));
        let stored = bucket.store().import_state(&run.allowed, &bucket.name)?;
        let stored = stored.and_then(|bytes| serde_json::from_slice::<Self>(&bytes).ok());
        let source = run.source_url.clone();
        if let Some(stored) = stored.filter(|stored| stored.bucket == id) {
            if run.request.delete && stored.source != source {
                return Err(ImportError::OtherSource(stored.source));
            }
            return Ok(Self { source, ..stored });
        }
        let mut state = Self { bucket: id, source, is_first: is_empty, ..Self::default() };
        // Nobody chose the defaults of a new bucket.
        for setting in [Setting::Ownership, Setting::Block].into_iter().filter(|_| is_empty) {
            state.agreed.extend(local::read(bucket, setting)?.map(|it| (setting, it.digest())));
        }
        if local::read(bucket, Setting::Lifecycle)?.is_some() {
            bucket.note(None, "it has lifecycle rules here, which count from the source's dates");
        }
        Ok(state)
    }

    async fn save(&self, bucket: &Bucket) -> Result<()> {
        if !bucket.is_dry_run() {
            let json = serde_json::to_vec(self).expect("plain fields always become JSON");
            bucket.store().set_import_state(&bucket.run.allowed, &bucket.name, json).await?;
        }
        Ok(())
    }
}

pub(super) async fn early(bucket: &Bucket, state: &mut State) -> Result<()> {
    carry_all(bucket, state, &EARLY).await?;
    state.save(bucket).await
}

pub(super) async fn late(bucket: &Bucket, state: &mut State) -> Result<()> {
    carry_all(bucket, state, &LATE).await?;
    for name in ["notification", "replication", "logging"] {
        if bucket.source.setting(name).await.is_ok_and(|it| it.iter().any(remote::has_text)) {
            bucket.note(None, &format!("its {name} configuration is not imported"));
        }
    }
    state.is_first = false;
    state.save(bucket).await
}

async fn carry_all(bucket: &Bucket, state: &mut State, settings: &[Setting]) -> Result<()> {
    for &setting in settings {
        if let Err(error) = carry(bucket, state, setting).boxed().await {
            let message =
                format!("its {} is not imported: {}", setting.name(), bucket.run.tolerate(error)?);
            // A value of its own shows that somebody has dealt with it.
            let own = local::read(bucket, setting).ok().flatten().map(|it| it.digest());
            let is_replaced = own.is_some() && own.as_ref() != state.agreed.get(&setting);
            if is_replaced { bucket.note(None, &message) } else { bucket.miss(None, &message) }
        }
    }
    Ok(())
}

async fn carry(bucket: &Bucket, state: &mut State, setting: Setting) -> Result<()> {
    let value = remote::read(bucket, setting).await?;
    let (theirs, agreed) = (value.as_ref().map(Value::digest), state.agreed.get(&setting));
    // A store that lacks these three has nothing to say about them.
    if theirs.as_ref() == agreed || (value.is_none() && EARLY.contains(&setting)) {
        return Ok(());
    }
    let ours = local::read(bucket, setting)?.as_ref().map(Value::digest);
    if ours != theirs {
        if ours.as_ref() != agreed {
            bucket.note(
                None,
                &format!(
                    "its {} was set here, and is kept although the source's differs",
                    setting.name()
                ),
            );
            return Ok(());
        }
        local::write(bucket, setting, value).await?;
    }
    match theirs {
        Some(digest) => state.agreed.insert(setting, digest),
        None => state.agreed.remove(&setting),
    };
    Ok(())
}

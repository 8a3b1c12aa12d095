//! Reports the settings that an import neither copies nor resets. A move cannot be finished while
//! one of them is in force on only one side, since it was then forgotten or is left from a rehearsal.
//! Any other verification fails only for one that the source has, or may have, and this store lacks.

use coffer_access::SimpleSetting;
use coffer_access::action::BucketSetting;
use coffer_control_plane::feeds::Feeds;
use coffer_control_plane::reports::{Inventories, Logging};

use super::value::{Setting, Value};
use super::{State, local, remote};
use crate::import::context::Bucket;
use crate::import::error::Result;

const UNDO: &str = "undo that, or use --accept-differences";

/// Whether a bucket here has a certain setting.
type IsSet = fn(&Bucket) -> Result<bool>;

pub(super) async fn report(bucket: &Bucket, state: &State) -> Result<()> {
    if !bucket.run.request.options.finish {
        return report_missing(bucket).await;
    }
    let settings: [(&str, IsSet); 3] = [
        ("replication", replicates),
        ("logging", is_set::<Logging>),
        ("inventory", is_set::<Inventories>),
    ];
    for (name, is_set_here) in settings {
        let message = match is_set_at_source(bucket, name).await {
            Ok(theirs) if theirs == (bucket.local.is_some() && is_set_here(bucket)?) => continue,
            Ok(true) => "is not imported: set it up here, or use --accept-differences".to_owned(),
            Ok(false) => format!("exists only here: {UNDO}"),
            Err(error) => format!("cannot be read: {}", bucket.run.tolerate(error)?),
        };
        bucket.warn(None, &format!("its {name} configuration {message}"));
    }
    report_protections(bucket, state)
}

async fn report_missing(bucket: &Bucket) -> Result<()> {
    let request = &bucket.run.request;
    let settings: [(&str, IsSet); 3] =
        [("replication", replicates), ("logging", is_set::<Logging>), ("notification", notifies)];
    // A move from MinIO imports the notifications when it finishes.
    for (name, is_set_here) in &settings[..settings.len() - usize::from(request.options.minio)] {
        let message = match is_set_at_source(bucket, name).await {
            Ok(true) if !request.verify => {
                bucket.note(None, &format!("its {name} configuration is not imported"));
                continue;
            }
            Ok(true) if bucket.local.is_none() || !is_set_here(bucket)? => {
                "is not imported: set it up here, or remove it at the source".to_owned()
            }
            Err(error) if request.verify => {
                format!("cannot be read: {}", bucket.run.tolerate(error)?)
            }
            _ => continue,
        };
        bucket.warn(None, &format!("its {name} configuration {message}"));
    }
    Ok(())
}

/// MinIO has neither setting, so it has no value to which they could return.
fn report_protections(bucket: &Bucket, state: &State) -> Result<()> {
    for setting in [Setting::Ownership, Setting::Block] {
        let Some(value) = local::read(bucket, setting)? else { continue };
        let is_off = matches!(&value, Value::Block(it)
            if !(it.acls || it.ignore_acls || it.policy || it.restrict));
        let is_changed = state.agreed.get(&setting) != Some(&value.digest());
        if state.created_by.is_some() && is_changed && !is_off {
            bucket.warn(None, &format!("its {} was changed here: {UNDO}", setting.name()));
        }
    }
    Ok(())
}

async fn is_set_at_source(bucket: &Bucket, name: &str) -> Result<bool> {
    Ok(bucket.source.setting(name).await?.iter().any(remote::has_text))
}

fn replicates(bucket: &Bucket) -> Result<bool> {
    let get = bucket.may(BucketSetting::GetReplicationConfiguration)?;
    Ok(!Feeds::new(bucket.store()).rules(&get)?.0.replication.is_empty())
}

fn notifies(bucket: &Bucket) -> Result<bool> {
    let get = bucket.may(BucketSetting::GetBucketNotification)?;
    Ok(!Feeds::new(bucket.store()).rules(&get)?.0.notifications.is_empty())
}

fn is_set<S: SimpleSetting>(bucket: &Bucket) -> Result<bool> {
    Ok(bucket.run.services.bucket_settings.get::<S>(&bucket.may(S::GET)?).is_some())
}

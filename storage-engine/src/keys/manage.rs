//! Listing and changing the keys of an account.

use std::time::Duration;

use coffer_types::{AccountId, GroupId, Rand, Timestamp};

use super::usage::{self, Bucket};
use super::{DELETION_DAYS, KeyChange, KeyError, KeyInfo, KeyRef, KeyState, external, ring};
use crate::encryption::external::ExternalSecret;
use crate::encryption::{KeyRecord, KeySet};
use crate::model::ClockHistory;
use crate::store::Store;

/// The most keys that an account can create. All keys are held in memory.
const KEYS_MAX: usize = 1_000;
/// The most versions that rotation gives a key. They share one document.
const VERSIONS_MAX: usize = 1_000;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// The keys of an account, by name.
pub(crate) fn list(store: &Store, owner: AccountId) -> Result<Vec<KeyInfo>, KeyError> {
    let (keys, buckets) = (ring::load(store)?, usage::buckets(store)?);
    Ok(keys.of_owner(owner).map(|record| info(store, record, &buckets)).collect())
}

fn info(store: &Store, record: &KeyRecord, buckets: &[Bucket]) -> KeyInfo {
    let default_of = buckets.iter().filter(|bucket| bucket.defaults_to(record));
    KeyInfo {
        name: record.name.clone(),
        state: record.state,
        created: record.created,
        rotated: record.rotated,
        versions: record.versions().count(),
        default_of: default_of.map(|bucket| bucket.name.clone()).collect(),
        external: external::info(store, record),
    }
}

/// Changes a key, and returns it as it is afterwards; a deleted one as it was.
pub(crate) async fn change(
    store: &Store,
    key: &KeyRef,
    change: KeyChange,
) -> Result<KeyInfo, KeyError> {
    change_with(store, key, change, None).await
}

/// The same. A key that it creates depends on `secret`, if there is one.
pub(super) async fn change_with(
    store: &Store,
    key: &KeyRef,
    change: KeyChange,
    secret: Option<&ExternalSecret>,
) -> Result<KeyInfo, KeyError> {
    // A key has to be disabled on a full drive too, and enabled to read its objects. Only new key
    // material takes more space.
    let adds_version = matches!(change, KeyChange::Create | KeyChange::Rotate);
    let store = &if adds_version { store.clone() } else { store.urgent() };
    for _ in 0..ring::TRIES {
        let (keys, mut buckets) = (ring::load(store)?, usage::buckets(store)?);
        let mut record = changed(&keys, key, change, &store.clock_history(), store.rand())?;
        if let Some(secret) = secret {
            record.bind(record.current.id, secret);
        }
        let info = info(store, &record, &buckets);
        if let (KeyChange::ScheduleDeletion { .. } | KeyChange::Delete, Some(bucket)) =
            (change, info.default_of.first())
        {
            return Err(KeyError::IsDefault { name: info.name, bucket: bucket.clone() });
        }
        let command = if change == KeyChange::Delete {
            // Without its key, a locked version is as good as removed.
            buckets.retain(|bucket| bucket.row.lock.is_some());
            if let Some(usage) = usage::among(store, buckets, &record).await?.into_iter().next() {
                return Err(KeyError::ProtectsLocked { name: info.name, bucket: usage.bucket });
            }
            ring::remove(&keys, &record)
        } else {
            ring::put(store, &keys, &record)
        };
        if store.commit(GroupId::SYSTEM, command).await?.took_effect() {
            return Ok(info);
        }
    }
    Err(KeyError::Conflict)
}

/// When a waiting period ends by the present clock. Its length is not stored, so this is the latest
/// end of all lengths that it can have.
fn end_of_waiting(stored: Timestamp, clock: &ClockHistory) -> Timestamp {
    let end_after = |days| {
        let millis = u64::from(days) * DAY_MS;
        let start = Timestamp::from_millis(stored.as_millis().saturating_sub(millis));
        clock.counts_from(start).plus(Duration::from_millis(millis))
    };
    DELETION_DAYS.map(end_after).max().expect("the range is not empty")
}

/// The key after a change, if its state allows that.
fn changed(
    keys: &KeySet,
    key: &KeyRef,
    change: KeyChange,
    clock: &ClockHistory,
    rand: &dyn Rand,
) -> Result<KeyRecord, KeyError> {
    let (name, now) = (key.name.clone(), clock.now());
    let Some(mut record) = keys.named(key.owner, name.as_str()).cloned() else {
        return match change {
            KeyChange::Create if name.is_managed() => Err(KeyError::Managed(name)),
            KeyChange::Create if keys.of_owner(key.owner).count() >= KEYS_MAX => {
                Err(KeyError::TooManyKeys(KEYS_MAX))
            }
            KeyChange::Create => Ok(KeyRecord::generate(key.owner, name, now, rand)),
            _ => Err(KeyError::NotFound(name)),
        };
    };
    match (change, record.state) {
        (KeyChange::Create, _) => return Err(KeyError::Exists(name)),
        (KeyChange::Rotate, KeyState::Enabled) => {
            if record.versions().count() >= VERSIONS_MAX {
                return Err(KeyError::TooManyVersions(VERSIONS_MAX));
            }
            record.rotate(now, rand);
        }
        _ if name.is_managed() => return Err(KeyError::Managed(name)),
        (KeyChange::Delete, KeyState::PendingDeletion { after }) => {
            let after = end_of_waiting(after, clock);
            if now < after {
                return Err(KeyError::NotDue { name, after });
            }
        }
        (KeyChange::CancelDeletion, KeyState::PendingDeletion { .. })
        | (KeyChange::Disable, KeyState::Enabled | KeyState::Disabled) => {
            record.state = KeyState::Disabled;
        }
        (_, KeyState::PendingDeletion { .. }) => return Err(KeyError::PendingDeletion(name)),
        (KeyChange::Delete | KeyChange::CancelDeletion, _) => {
            return Err(KeyError::NotScheduled(name));
        }
        (KeyChange::Rotate, _) => return Err(KeyError::Disabled(name)),
        (KeyChange::Enable, _) => record.state = KeyState::Enabled,
        (KeyChange::ScheduleDeletion { days }, _) => {
            if !DELETION_DAYS.contains(&days) {
                return Err(KeyError::InvalidWaitingPeriod);
            }
            let after = Timestamp::from_millis(now.as_millis() + u64::from(days) * DAY_MS);
            record.state = KeyState::PendingDeletion { after };
        }
    }
    Ok(record)
}

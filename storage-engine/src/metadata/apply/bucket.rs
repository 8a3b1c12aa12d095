//! Buckets: a bucket is opened in its group, then named in group 0; to delete it, it is sealed,
//! then its name is freed, then its rows are removed.

use coffer_types::{AccountId, BucketId, BucketName, GroupId};

use super::{LogPoint, Tables, lifecycle, rehearsal, sweep};
use crate::metadata::MetadataError;
use crate::metadata::command::{BucketSetting, Outcome};
use crate::metadata::rows::{BucketRow, BucketState, LoadRow, NameRow, Route, StatsRow};
use crate::metadata::tables::UPLOADS;
use crate::model::Versioning;

pub(super) fn open(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
) -> Result<Outcome, MetadataError> {
    let key = bucket.to_bytes();
    if tables.get::<BucketRow>(&key)?.is_some() {
        return Ok(Outcome::NoBucket);
    }
    rehearsal::opened(tables, bucket);
    tables.put(&key, &BucketRow::new(at.times.clock));
    tables.put(&key, &StatsRow { written: at.index, ..StatsRow::default() });
    Ok(Outcome::Done)
}

/// Seals an empty bucket: it accepts no more changes. Its open uploads are swept.
pub(super) fn seal(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
) -> Result<Outcome, MetadataError> {
    let key = bucket.to_bytes();
    let Some(mut row) = tables.open_bucket(bucket)? else {
        return Ok(Outcome::NoBucket);
    };
    let counts = tables.get::<StatsRow>(&key)?.unwrap_or_default().counts;
    if counts.versions + counts.delete_markers > 0 {
        return Ok(Outcome::NotEmpty);
    }
    row.state = BucketState::Sealed;
    tables.put(&key, &row);
    if tables.first_key(UPLOADS, &key)?.is_some() {
        sweep::begin(tables, at, (bucket, "", at.index), false);
    }
    Ok(Outcome::Done)
}

pub(super) fn drop_rows(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
) -> Result<Outcome, MetadataError> {
    let key = bucket.to_bytes();
    match tables.get::<BucketRow>(&key)? {
        Some(row) if row.state == BucketState::Sealed => {
            lifecycle::forget_bucket(tables, at, bucket)?;
            tables.remove::<BucketRow>(&key);
            tables.remove::<StatsRow>(&key);
            Ok(Outcome::Done)
        }
        _ => Ok(Outcome::NoBucket),
    }
}

pub(super) fn take_name(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    name: &BucketName,
    bucket: BucketId,
    owner: AccountId,
    group: GroupId,
    location: Option<&str>,
) -> Result<Outcome, MetadataError> {
    let key = name.as_str().as_bytes();
    if tables.get::<NameRow>(key)?.is_some() {
        return Ok(Outcome::NameTaken);
    }
    let routing = vec![Route { start_key: String::new(), group }];
    let (created, location) = (at.times.clock, location.map(str::to_owned));
    tables.put(key, &NameRow { bucket, owner, created, routing, location });
    change_load(tables, group, 1)?;
    Ok(Outcome::Named { created })
}

pub(super) fn free_name(
    tables: &mut Tables<'_, '_>,
    name: &BucketName,
    bucket: BucketId,
) -> Result<Outcome, MetadataError> {
    let key = name.as_str().as_bytes();
    match tables.get::<NameRow>(key)? {
        Some(row) if row.bucket == bucket => {
            change_load(tables, row.group()?, -1)?;
            tables.remove::<NameRow>(key);
            Ok(Outcome::Done)
        }
        _ => Ok(Outcome::NoBucket),
    }
}

fn change_load(tables: &mut Tables<'_, '_>, group: GroupId, by: i64) -> Result<(), MetadataError> {
    let key = group.0.to_be_bytes();
    let mut load = tables.get::<LoadRow>(&key)?.unwrap_or_default();
    load.buckets = load.buckets.saturating_add_signed(by);
    tables.put(&key, &load);
    Ok(())
}

pub(super) fn set_versioning(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    versioning: Versioning,
) -> Result<Outcome, MetadataError> {
    let Some(mut row) = tables.open_bucket(bucket)? else {
        return Ok(Outcome::NoBucket);
    };
    if row.lock.is_some() && versioning != Versioning::Enabled {
        return Ok(Outcome::LockNeedsVersioning);
    }
    row.versioning = versioning;
    tables.put(&bucket.to_bytes(), &row);
    Ok(Outcome::Done)
}

pub(super) fn set(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    setting: &BucketSetting,
) -> Result<Outcome, MetadataError> {
    let Some(mut row) = tables.open_bucket(bucket)? else {
        return Ok(Outcome::NoBucket);
    };
    match setting {
        BucketSetting::Lock(_) if row.versioning != Versioning::Enabled => {
            return Ok(Outcome::LockNeedsVersioning);
        }
        BucketSetting::Lock(lock) => row.lock = Some(*lock),
        BucketSetting::Encryption(encryption) => row.encryption.clone_from(encryption),
        BucketSetting::Quota(bytes) => row.quota = *bytes,
        BucketSetting::Compression(compression) => row.compression = *compression,
    }
    tables.put(&bucket.to_bytes(), &row);
    Ok(Outcome::Done)
}

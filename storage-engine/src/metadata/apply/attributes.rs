//! Attributes: a row beside the version's own, which exists only if the version has any.
//!
//! The table is read only for buckets whose row says that they have ever had attributes.

use std::time::Duration;

use coffer_types::{BucketId, ObjectKey, Timestamp, VersionSeq};

use super::events::Changed;
use super::{LogPoint, Tables, key_changed, rehearsal};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{replicates, times_key};
use crate::metadata::command::{Encoded, Outcome, SetAttribute, WriteExtras};
use crate::metadata::rows::{AttributesRow, BucketRow, ObjectRow, Transform, VersionRow};
use crate::metadata::tables::{object_key, version_key};
use crate::model::{AttributeChange, Attributes, ChangeTimes, EventKind, LegalHold, VersionName};

/// What a write stores in addition to the fields of its command.
#[derive(Clone, Copy, Default)]
pub(super) struct Extras<'c> {
    pub(super) attributes: Option<&'c Attributes>,
    pub(super) encoded: Option<&'c Encoded>,
    /// The date of the version in a backup or another store, if it comes from there.
    pub(super) saved_date: Option<Timestamp>,
    /// Its id in another store, if it is imported.
    pub(super) imported: Option<VersionName>,
    /// Whether it is a replica to which the bucket's default retention applies.
    pub(super) is_replica: bool,
    pub(super) is_copy: bool,
}

impl<'c> From<&'c WriteExtras> for Extras<'c> {
    fn from(extras: &'c WriteExtras) -> Self {
        let (attributes, encoded) = (extras.attributes.as_deref(), extras.encoded.as_ref());
        Self { attributes, encoded, ..Self::default() }
    }
}

impl Extras<'_> {
    /// The date of the new version.
    pub(super) fn date(&self, at: LogPoint) -> Timestamp {
        self.saved_date.unwrap_or(at.times.clock)
    }

    /// The bytes in the extents, for a plaintext of this size.
    pub(super) fn stored_size(&self, size: u64) -> u64 {
        self.encoded.map_or(size, |encoded| encoded.stored_size)
    }

    pub(super) fn envelope(&self) -> Option<Vec<u8>> {
        self.encoded?.envelope.clone()
    }

    pub(super) fn transform(&self) -> Transform {
        let Some(Encoded { compressed, .. }) = self.encoded else { return Transform::None };
        compressed.clone().map_or(Transform::Encrypted, Transform::Compressed)
    }

    /// Rejects a retention or a legal hold in a bucket without object lock.
    pub(super) fn check(&self, bucket: &BucketRow) -> Result<(), Outcome> {
        let has_lock = self.attributes.is_some_and(Attributes::has_lock);
        if has_lock && bucket.lock.is_none() { Err(Outcome::LockNotEnabled) } else { Ok(()) }
    }

    /// The requested attributes as a row.
    pub(super) fn row(&self, at: LogPoint) -> Option<AttributesRow> {
        let mut attributes = self.attributes.filter(|it| !it.is_empty())?.clone();
        if let (Some(hold), None) = (&mut attributes.legal_hold, self.saved_date) {
            hold.since = at.times.clock;
        }
        Some(AttributesRow::new(attributes, at.times))
    }

    /// Adds what the bucket's settings give to a new version. A restored version keeps exactly the
    /// lock that it had.
    pub(super) fn with_defaults(
        &self,
        row: Option<AttributesRow>,
        at: LogPoint,
        bucket: &BucketRow,
    ) -> Option<AttributesRow> {
        // An imported version also expires when it would have at its source.
        if self.imported.is_some() && !self.is_replica {
            return row;
        }
        if self.saved_date.is_some() && !self.is_replica {
            let restored = bucket.lifecycle.map(|_| at.times.clock);
            return Some(AttributesRow { restored, ..row.unwrap_or_default() });
        }
        let Some(default) = bucket.lock.and_then(|lock| lock.default) else { return row };
        let mut row = row.unwrap_or_default();
        if row.attributes.retention.is_none() {
            row.replace_retention(Some(default.starting(at.times.clock)), at.times);
        }
        Some(row)
    }
}

/// The attributes of a version, if it has any.
pub(super) fn read(
    tables: &Tables<'_, '_>,
    settings: &BucketRow,
    version_key: &[u8],
) -> Result<Option<AttributesRow>, MetadataError> {
    if settings.has_attributes { tables.get(version_key) } else { Ok(None) }
}

/// Stores a row that is not empty, and notes in the bucket's row that it has attributes.
pub(super) fn write(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    settings: &mut BucketRow,
    version_key: &[u8],
    row: &AttributesRow,
) {
    tables.put(version_key, row);
    if !settings.has_attributes {
        settings.has_attributes = true;
        tables.put(&bucket.to_bytes(), settings);
    }
}

/// Changes one attribute of a version.
pub(super) fn set(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: &SetAttribute,
) -> Result<Outcome, MetadataError> {
    let SetAttribute { bucket, ref key, position, must_be_current, ref change } = *command;
    let Some(mut settings) = tables.open_bucket(bucket)? else { return Ok(Outcome::NoBucket) };
    if change.is_of_lock() && settings.lock.is_none() {
        return Ok(Outcome::LockNotEnabled);
    }
    let row_key = version_key(bucket, key.as_bytes(), position);
    let version = tables.get::<VersionRow>(&row_key)?;
    let version = version.filter(|row| !row.delete_marker && position.0 > settings.floor(key));
    let is_replaced = must_be_current && current(tables, bucket, key)? != Some(position);
    let Some(version) = version.filter(|_| !is_replaced) else { return Ok(Outcome::VersionGone) };
    let mut row = read(tables, &settings, &row_key)?.unwrap_or_default();
    match change {
        AttributeChange::Tags(tags) => row.attributes.tags = tags.clone(),
        AttributeChange::Access(access) => row.attributes.access.clone_from(access),
        AttributeChange::LegalHold(hold) => {
            row.attributes.legal_hold = Some(LegalHold { since: at.times.clock, ..hold.clone() });
        }
        AttributeChange::Retention { retention, bypass_governance } => {
            if let Err(reason) = row.change_retention(*retention, at.times, *bypass_governance) {
                return Ok(Outcome::Locked(Box::new(reason)));
            }
        }
    }
    let changed = Changed { bucket, key, seq: position, row: &version };
    rehearsal::changing(tables, changed)?;
    row.revision = at.index;
    if row.is_empty() {
        tables.remove::<AttributesRow>(&row_key);
    } else {
        write(tables, bucket, &mut settings, &row_key, &row);
    }
    announce(tables, at, &settings, changed, change)?;
    key_changed(tables, at, bucket, &settings, key)?;
    Ok(Outcome::AttributesSet(Box::new(row.attributes)))
}

/// Records the event, and the time by which other stores order the change.
fn announce(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    settings: &BucketRow,
    version: Changed<'_>,
    change: &AttributeChange,
) -> Result<(), MetadataError> {
    let key = times_key(version.bucket, version.key, version.row.name(version.seq).into());
    let known = tables.get::<ChangeTimes>(&key)?;
    // Also without a rule: one may be added later, and an undated change would lose to an older one.
    if known.is_some() || version.row.is_replica() || replicates(&*tables.tx, version.bucket)? {
        let mut times = known.unwrap_or_default();
        if !settings.has_attributes {
            tables.put(
                &version.bucket.to_bytes(),
                &BucketRow { has_attributes: true, ..settings.clone() },
            );
        }
        if let Some(time) = times.of(change) {
            // It must be later than the change that it replaces, whichever clock dated that.
            *time = at.times.clock.max(time.plus(Duration::from_millis(1)));
            tables.put(&key, &times);
        }
    }
    let kind = match change {
        AttributeChange::Tags(tags) if tags.is_empty() => EventKind::Untagged,
        AttributeChange::Tags(_) => EventKind::Tagged,
        AttributeChange::Access(_) => EventKind::AccessChanged,
        AttributeChange::Retention { .. } => EventKind::RetentionChanged,
        AttributeChange::LegalHold(_) => EventKind::HoldChanged,
    };
    version.record(tables, at, kind)
}

fn current(
    tables: &Tables<'_, '_>,
    bucket: BucketId,
    key: &ObjectKey,
) -> Result<Option<VersionSeq>, MetadataError> {
    Ok(tables.get::<ObjectRow>(&object_key(bucket, key.as_bytes()))?.map(|row| row.version))
}

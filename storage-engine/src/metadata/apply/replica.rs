//! Changes that arrive from another store. Each can be repeated, and two stores that apply each
//! other's changes end in the same state.

use std::ops::Bound;

use coffer_types::{BucketId, ObjectKey, Timestamp, VersionSeq};

use super::attributes::{self, Extras};
use super::version::{self, Change, Deletion};
use super::{LogPoint, Tables, extent, restore};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{
    LeftOutCountRow, LeftOutRow, left_out_count_key, left_out_key, replicates, times_key,
};
use crate::metadata::command::{
    NewReplica, Outcome, RemoteChange, RestoreVersion, Restored, SetAttribute,
};
use crate::metadata::query::FoundVersion;
use crate::metadata::rows::{AttributesRow, Row, VersionRow};
use crate::metadata::tables::{VERSIONS, parse_version_key, version_key, version_prefix};
use crate::model::{
    AttributeChange, Attributes, Cause, ChangeTimes, RetentionMode, VersionId, VersionIdentity,
    VersionName, WriteCondition,
};

/// Adds a replica. A history is ordered by position, so the versions that must stay above it move
/// to new positions, under their old ids.
pub(super) fn add(
    tables: &mut Tables<'_, '_>,
    last: LogPoint,
    restore: &RestoreVersion,
    replica: &NewReplica,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    tables.cause = Cause::Replication;
    let (bucket, key) = restore.version.place();
    let mut at = LogPoint { index: last.index.saturating_sub(replica.slots.into()), ..last };
    let name = match Change::begin(tables, at, bucket, key)? {
        Some(change) => admit(tables, &change, &replica.version, restore)?,
        None => Err(Outcome::NoBucket),
    };
    let name = match name {
        Ok(name) => name,
        Err(outcome) => {
            if let Restored::Whole(put) = &restore.version {
                extent::refuse(tables, at, &put.extents);
            }
            return Ok(outcome);
        }
    };
    let newer = newer_versions(tables, bucket, key, replica)?;
    let outcome = restore::add(tables, at, restore, Extras { imported: Some(name), ..extras })?;
    for seq in newer.into_iter().rev().filter(|_| outcome.took_effect()) {
        at.index += 1;
        if let Some(change) = Change::begin(tables, at, bucket, key)? {
            change.raise(tables, seq)?;
        }
    }
    Ok(outcome)
}

/// The id that the replica gets, or why it is not added.
fn admit(
    tables: &Tables<'_, '_>,
    change: &Change<'_>,
    version: &VersionIdentity,
    restore: &RestoreVersion,
) -> Result<Result<VersionName, Outcome>, MetadataError> {
    if find(tables, change, version)?.is_some() {
        return Ok(Err(Outcome::Repeated));
    }
    // The proposer has compared the dates with the null version at this position only.
    if let Some(seen) = restore.after
        && let Some((seq, row)) = change.find(tables, VersionName::Null)?
        && row.is_replica()
        && seq != seen
    {
        return Ok(Err(Outcome::Repeated));
    }
    let is_marker = matches!(restore.version, Restored::Marker(..));
    let [own, renamed] = version.ids().map(VersionName::from);
    let name = if change.find(tables, own)?.is_some() { renamed } else { own };
    let may_replace =
        |seq, row: &VersionRow| restore.after == Some(seq) || supersedes(change, version, seq, row);
    Ok(change.admit_import(tables, name, is_marker, may_replace)?.map_or(Ok(name), Err))
}

/// Whether the other store's null version takes the place of this one. With versioning, what a
/// client wrote here is never replaced.
fn supersedes(
    change: &Change<'_>,
    version: &VersionIdentity,
    seq: VersionSeq,
    row: &VersionRow,
) -> bool {
    row.is_replica() || (change.writes_null() && row.identity(seq).rank() < version.rank())
}

fn find(
    tables: &Tables<'_, '_>,
    change: &Change<'_>,
    version: &VersionIdentity,
) -> Result<Option<FoundVersion>, MetadataError> {
    for id in version.ids() {
        if let Some((seq, row)) = change.find(tables, id.into())?
            && row.is(version)
        {
            return Ok(Some((seq, row)));
        }
    }
    Ok(None)
}

/// The versions that belong above the replica, newest first. Dates decide only where the source's
/// own order does not, because clocks differ.
fn newer_versions(
    tables: &Tables<'_, '_>,
    bucket: BucketId,
    key: &ObjectKey,
    replica: &NewReplica,
) -> Result<Vec<VersionSeq>, MetadataError> {
    let NewReplica { version, placement, slots } = replica;
    let (prefix, mut newer) = (version_prefix(bucket, key.as_bytes()), Vec::new());
    for (row_key, row) in
        tables.page(VERSIONS, Bound::Included(&prefix), Some(&prefix), (*slots).into())?
    {
        let (_, seq) =
            parse_version_key(&row_key).ok_or(MetadataError::Row { table: "versions" })?;
        let row = VersionRow::decode(&row)?;
        let other = row.identity(seq);
        if other.rank() < version.rank()
            || placement.previous.as_ref().is_some_and(|previous| previous.rank() == other.rank())
            || (placement.is_latest && row.is_replica())
        {
            break;
        }
        newer.push(seq);
    }
    Ok(newer)
}

/// Gives a version the id in `version`. Two primaries give out the same ids, so a version that only
/// this site has may hold it. That one gets the id that it would get at the other site.
pub(super) fn set_id(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
    version: &VersionIdentity,
) -> Result<Outcome, MetadataError> {
    let Some(change) = Change::begin(tables, at, bucket, key)? else {
        return Ok(Outcome::NoBucket);
    };
    let Some((seq, row)) = find(tables, &change, version)? else { return Ok(Outcome::VersionGone) };
    let wanted = VersionName::from(version.id);
    if row.name(seq) == wanted {
        return Ok(Outcome::Done);
    }
    if let Some((holder_seq, holder)) = change.find(tables, wanted)? {
        let [_, renamed] = holder.identity(holder_seq).ids().map(VersionName::from);
        if change.find(tables, renamed)?.is_some() {
            return Ok(Outcome::PreconditionFailed("version id"));
        }
        change.rename(tables, holder_seq, holder, renamed)?;
    }
    change.rename(tables, seq, row, wanted)?;
    Ok(Outcome::Done)
}

/// A change that another store has made to a version.
#[derive(Clone, Copy)]
pub(super) struct Followed<'a> {
    pub(super) key: &'a ObjectKey,
    pub(super) version: &'a VersionIdentity,
    pub(super) change: &'a RemoteChange,
    /// Whether its command is `FollowExactly`.
    pub(super) is_exact: bool,
}

/// Applies a change of an existing version.
pub(super) fn follow(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    Followed { key, version, change: remote, is_exact }: Followed<'_>,
) -> Result<Outcome, MetadataError> {
    let Some(object) = Change::begin(tables, at, bucket, key)? else {
        return Ok(Outcome::NoBucket);
    };
    let is_two_way = replicates(&*tables.tx, bucket)?;
    let mut found = find(tables, &object, version)?;
    // The source may have replaced its null version, and deleted it before that was sent.
    let is_null_removal = version.id == VersionId::Null && *remote == RemoteChange::Removed;
    if found.is_none() && is_null_removal && !is_exact {
        found = object.find(tables, VersionName::Null)?.filter(|(seq, row)| {
            row.is_replica() || (is_two_way && supersedes(&object, version, *seq, row))
        });
    }
    let Some((position, row)) = found else { return Ok(Outcome::VersionGone) };
    let RemoteChange::Attribute(change, time) = remote else {
        let deletion = Deletion {
            version: Some(row.name(position)),
            condition: &WriteCondition::default(),
            bypass_governance: false,
        };
        return version::delete(tables, at, bucket, key, deletion);
    };
    let own = tables
        .get::<AttributesRow>(&version_key(bucket, key.as_bytes(), position))?
        .unwrap_or_default()
        .attributes;
    let times_key = times_key(bucket, key, row.name(position).into());
    let mut times = tables.get::<ChangeTimes>(&times_key)?.unwrap_or_default();
    let (key, must_be_current) = (key.clone(), false);
    let set = SetAttribute { bucket, key, position, must_be_current, change: change.clone() };
    let Some(own_time) = times.of(change) else {
        // Access data has no time, so the last one to arrive counts.
        let differs = *change != AttributeChange::Access(own.access);
        return if is_exact && differs {
            attributes::set(tables, at, &set)
        } else {
            Ok(Outcome::Done)
        };
    };
    // In one direction, the source's tags count. A lock that was set here stays in either case.
    let compares_times = is_exact || is_two_way || change.is_of_lock();
    let rival = if compares_times { *own_time } else { Timestamp::default() };
    if prevails(change, *time, &own, rival, at.times.clock) {
        let outcome = attributes::set(tables, at, &set)?;
        if !outcome.took_effect() {
            return Ok(outcome);
        }
        *own_time = (*own_time).max(*time);
        tables.put(&times_key, &times);
    }
    Ok(Outcome::Done)
}

pub(super) fn mark_left_out(
    tables: &mut Tables<'_, '_>,
    reader: u64,
    key: &ObjectKey,
    is_left_out: bool,
) -> Result<Outcome, MetadataError> {
    let (row_key, count_key) = (left_out_key(reader, key.as_bytes()), left_out_count_key(reader));
    if tables.get::<LeftOutRow>(&row_key)?.is_some() == is_left_out {
        return Ok(Outcome::Done);
    }
    let LeftOutCountRow(count) = tables.get(&count_key)?.unwrap_or_default();
    if is_left_out {
        tables.put(&row_key, &LeftOutRow);
        tables.put(&count_key, &LeftOutCountRow(count + 1));
    } else {
        tables.remove::<LeftOutRow>(&row_key);
        tables.put(&count_key, &LeftOutCountRow(count.saturating_sub(1)));
    }
    Ok(Outcome::Done)
}

/// The later change wins, and at the same time the greater value.
fn prevails(
    change: &AttributeChange,
    time: Timestamp,
    own: &Attributes,
    own_time: Timestamp,
    now: Timestamp,
) -> bool {
    let order = match change {
        AttributeChange::Tags(tags) => tags[..].cmp(&own.tags[..]),
        AttributeChange::LegalHold(hold) => {
            Some(hold.is_on).cmp(&own.legal_hold.as_ref().map(|it| it.is_on))
        }
        AttributeChange::Retention { retention, .. } => {
            let both = [*retention, own.retention];
            let [new, old] =
                both.map(|it| it.map(|it| (it.until, it.mode == RetentionMode::Compliance)));
            // Neither store can weaken a compliance retention, so only the longest can hold in both.
            let [new_end, old_end] = [new, old]
                .map(|it| it.filter(|&(until, is_compliance)| is_compliance && until > now));
            if new_end.or(old_end).is_some() {
                return new_end > old_end;
            }
            new.cmp(&old)
        }
        AttributeChange::Access(_) => return false,
    };
    if own_time == Timestamp::default() {
        order.is_ne()
    } else {
        time.cmp(&own_time).then(order).is_gt()
    }
}

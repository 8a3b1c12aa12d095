//! Events: kept for readers, written in the transaction that makes the change.

use std::ops::Bound;

use coffer_types::{BucketId, ObjectKey};

use super::{LogPoint, Tables};
use crate::index::TableId;
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::MARK;
use crate::metadata::command::{Command, DropOnce, Outcome};
use crate::metadata::rows::{EventRow, FeedRow, FeedsRow, Row};
use crate::metadata::tables::{EVENTS, FEEDS};
use crate::model::{Change, Origin, VersionName};

/// The key of [`FeedsRow`].
pub(crate) const ALL: &[u8] = &[];

/// Records the event of an applied command, if the feed has readers.
pub(super) fn tell(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: &Command,
    outcome: &Outcome,
) -> Result<(), MetadataError> {
    let feeds = tables.get::<FeedsRow>(ALL)?.filter(|feeds| feeds.readers > 0);
    let Some(mut feeds) = feeds else { return Ok(()) };
    let Some(change) = change(command, outcome) else { return Ok(()) };
    tables.put(&at.index.to_be_bytes(), &EventRow { time: at.times.clock, change });
    feeds.events += 1;
    if feeds.events > feeds.keep {
        for position in oldest(tables, u64::MAX, 1)? {
            tables.remove::<EventRow>(&position.to_be_bytes());
            feeds.events -= 1;
            feeds.lost = position;
        }
    }
    tables.put(ALL, &feeds);
    Ok(())
}

/// What a command changed that clients may see.
fn change(command: &Command, outcome: &Outcome) -> Option<Change> {
    Some(match (command, outcome) {
        (Command::TakeName { name, bucket, .. }, Outcome::Named { .. }) => {
            Change::BucketCreated { name: name.clone(), bucket: *bucket }
        }
        (Command::FreeName { name, bucket }, Outcome::Done) => {
            Change::BucketDeleted { name: name.clone(), bucket: *bucket }
        }
        (Command::SetVersioning { bucket, versioning }, Outcome::Done) => {
            Change::VersioningSet { bucket: *bucket, versioning: *versioning }
        }
        (Command::PutVersion(put), _) => version_put(put.bucket, &put.key, Origin::Put, outcome)?,
        (Command::CopyVersion(copy), _) => {
            version_put(copy.bucket, &copy.key, Origin::Copy, outcome)?
        }
        (Command::CompleteUpload(done), _) => {
            version_put(done.bucket, &done.key, Origin::Upload, outcome)?
        }
        (
            Command::DeleteVersion { bucket, key, version: named, .. },
            Outcome::Deleted { version, delete_marker, changed: true },
        ) => {
            let (bucket, key) = (*bucket, key.clone());
            let version = version.unwrap_or(VersionName::Null);
            if named.is_none() && *delete_marker {
                Change::MarkerPut { bucket, key, version }
            } else {
                Change::VersionRemoved { bucket, key, version, delete_marker: *delete_marker }
            }
        }
        (
            Command::DeleteGoverned { bucket, key, version, .. },
            &Outcome::Deleted { delete_marker, changed: true, .. },
        ) => Change::VersionRemoved {
            bucket: *bucket,
            key: key.clone(),
            version: *version,
            delete_marker,
        },
        (Command::DropPrefix { bucket, prefix }, Outcome::Done) => {
            Change::PrefixDropped { bucket: *bucket, prefix: prefix.clone() }
        }
        (
            Command::DropUpTo(asked) | Command::DropOnce(DropOnce { drop: asked, .. }),
            Outcome::Done,
        ) => Change::PrefixDroppedUpTo {
            bucket: asked.bucket,
            prefix: asked.prefix.clone(),
            up_to: asked.up_to,
        },
        (Command::RestoreVersion(it), _) => return change(&it.version.command(), outcome),
        (Command::Extended(it), _) => return change(&it.write.command(), outcome),
        (Command::Audited(_, command) | Command::Ordered(_, command), _) => {
            return change(command, outcome);
        }
        _ => return None,
    })
}

fn version_put(
    bucket: BucketId,
    key: &ObjectKey,
    origin: Origin,
    outcome: &Outcome,
) -> Option<Change> {
    let &Outcome::Put { version, size, ref etag, .. } = outcome else { return None };
    Some(Change::VersionPut { bucket, key: key.clone(), version, size, etag: etag.clone(), origin })
}

/// Creates a reader, or finds the existing one.
pub(super) fn open(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    name: &str,
    keep: u64,
) -> Result<Outcome, MetadataError> {
    if let Some(reader) = tables.get::<FeedRow>(name.as_bytes())? {
        return Ok(Outcome::FeedAt { after: reader.after });
    }
    let mut feeds = tables.get::<FeedsRow>(ALL)?.unwrap_or_default();
    feeds.readers += 1;
    feeds.keep = feeds.keep.max(keep);
    tables.put(ALL, &feeds);
    tables.put(name.as_bytes(), &FeedRow { after: at.index });
    Ok(Outcome::FeedAt { after: at.index })
}

/// Records how far a reader has read, and deletes events that no reader needs any more.
pub(super) fn advance(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    name: &str,
    to: u64,
    limit: u32,
) -> Result<Outcome, MetadataError> {
    let (Some(reader), Some(feeds)) =
        (tables.get::<FeedRow>(name.as_bytes())?, tables.get::<FeedsRow>(ALL)?)
    else {
        return Ok(Outcome::NoFeed);
    };
    let after = reader.after.max(to).min(at.index);
    tables.put(name.as_bytes(), &FeedRow { after });
    let mut slowest = after;
    for row in tables.tx.range(FEEDS, Bound::Excluded(ALL), Bound::Excluded(&[MARK])) {
        slowest = slowest.min(FeedRow::decode(&row?.1)?.after);
    }
    trim(tables, feeds, slowest, limit)?;
    Ok(Outcome::FeedAt { after })
}

/// Removes a reader. After the last one, all events are swept.
pub(super) fn close(tables: &mut Tables<'_, '_>, name: &str) -> Result<Outcome, MetadataError> {
    let (Some(_), Some(mut feeds)) =
        (tables.get::<FeedRow>(name.as_bytes())?, tables.get::<FeedsRow>(ALL)?)
    else {
        return Ok(Outcome::NoFeed);
    };
    feeds.readers -= 1;
    tables.remove::<FeedRow>(name.as_bytes());
    tables.put(ALL, &feeds);
    Ok(Outcome::Done)
}

/// Sweeps the events if there are no readers; returns whether there is nothing left to sweep.
pub(super) fn sweep(tables: &mut Tables<'_, '_>, limit: u32) -> Result<bool, MetadataError> {
    let Some(feeds) = tables.get::<FeedsRow>(ALL)?.filter(|feeds| feeds.readers == 0) else {
        return Ok(true);
    };
    let left = trim(tables, feeds, u64::MAX, limit)?;
    if left.events == 0 {
        tables.remove::<FeedsRow>(ALL);
    }
    Ok(left.events == 0)
}

fn trim(
    tables: &mut Tables<'_, '_>,
    mut feeds: FeedsRow,
    to: u64,
    limit: u32,
) -> Result<FeedsRow, MetadataError> {
    for position in oldest(tables, to, limit as usize)? {
        tables.remove::<EventRow>(&position.to_be_bytes());
        feeds.events -= 1;
    }
    tables.put(ALL, &feeds);
    Ok(feeds)
}

/// Positions of the oldest events, none after `to`.
fn oldest(tables: &Tables<'_, '_>, to: u64, limit: usize) -> Result<Vec<u64>, MetadataError> {
    const TABLE: TableId = EVENTS;
    let mut positions = Vec::new();
    for (key, _) in tables.page(TABLE, Bound::Unbounded, Some(&[0]), limit)? {
        let position = key.as_slice().try_into().map(u64::from_be_bytes);
        let position = position.map_err(|_| MetadataError::Row { table: "events" })?;
        if position > to {
            break;
        }
        positions.push(position);
    }
    Ok(positions)
}

//! Batches of writes: all of them, or none. Those to objects are tried one after the other, so that
//! each sees the earlier ones, and undone if one is refused.

use std::ops::Bound;

use coffer_types::{BucketId, ObjectKey};

use super::attributes::Extras;
use super::quota::BatchQuota;
use super::version::Change;
use super::{LogPoint, Tables, change, copy, document, extent, upload};
use crate::metadata::MetadataError;
use crate::metadata::command::{Command, Outcome, Write};
use crate::metadata::rows::{ObjectRow, Row};
use crate::metadata::tables::{OBJECTS, object_key};
use crate::planted::PlantedBug;

/// How many dropped rows are looked at below a prefix that has to be empty. With more, it counts as
/// occupied until they are swept.
const DROPPED_MAX: usize = 64;

pub(super) fn apply(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    writes: &[Write],
) -> Result<Outcome, MetadataError> {
    let before = tables.tx.savepoint();
    let quota = BatchQuota::before(tables, writes)?;
    tables.deferred_quota = quota.as_ref().map(|quota| quota.bucket);
    let mut refusal = try_all(tables, at, writes)?;
    tables.deferred_quota = None;
    if let Some(quota) = quota.filter(|_| refusal.is_none()) {
        refusal = quota.rejection(tables)?;
    }
    if let Some(refusal) = refusal {
        if tables.planted.is(PlantedBug::HalfCommitted) {
            return Ok(refusal);
        }
        tables.tx.roll_back(before);
        for write in writes {
            extent::refuse(tables, at, write.new_extents());
        }
        return Ok(refusal);
    }
    // Only now, because their conditions are about the revisions before the batch.
    for write in writes {
        if let Write::Document(write) = write {
            document::write(tables, at, write);
        }
    }
    let only_removed = writes.iter().all(Write::frees_space);
    Ok(Outcome::Batch { revision: if only_removed { 0 } else { at.index } })
}

/// Returns the first refusal.
fn try_all(
    tables: &mut Tables<'_, '_>,
    last: LogPoint,
    writes: &[Write],
) -> Result<Option<Outcome>, MetadataError> {
    let mut at = LogPoint { index: last.index - Write::positions(writes) as u64, ..last };
    for (number, write) in writes.iter().enumerate() {
        at.index += u64::from(write.takes_position());
        let refusal = match write {
            Write::Document(write) => match document::conflict(tables, write)? {
                Some(actual) => {
                    return Ok(Some(Outcome::DocumentConflict { write: number, actual }));
                }
                None => None,
            },
            Write::Put(put) => run(tables, at, &Command::PutVersion(put.clone()))?,
            Write::Copy(copy) => run(tables, at, &Command::CopyVersion(copy.clone()))?,
            Write::Move(moved) => rejection(copy::moved(tables, at, moved)?),
            Write::Part(part) => run(tables, at, &Command::PutPart(part.clone()))?,
            Write::Extended(write) => run(tables, at, &Command::Extended(write.clone()))?,
            Write::Delete(bucket, key, condition) => {
                let (bucket, key, condition) = (*bucket, key.clone(), condition.clone());
                run(tables, at, &Command::DeleteVersion { bucket, key, version: None, condition })?
            }
            Write::Complete(completion, key) => {
                let outcome = upload::complete_as(tables, at, completion, key, Extras::default())?;
                rejection(outcome)
            }
            Write::Require(bucket, key, condition) => {
                match Change::begin(tables, at, *bucket, key)? {
                    Some(object) => object.check(condition).err(),
                    None => Some(Outcome::NoBucket),
                }
            }
            Write::RequireEmpty(bucket, prefix) => occupied(tables, *bucket, prefix)?,
        };
        if let Some(why) = refusal {
            return Ok(Some(Outcome::WriteRefused { write: number, why: Box::new(why) }));
        }
    }
    Ok(None)
}

/// Applies a write as the command that it stands for. Returns the outcome if it is a refusal.
pub(super) fn run(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: &Command,
) -> Result<Option<Outcome>, MetadataError> {
    change(tables, at, command).map(rejection)
}

fn rejection(outcome: Outcome) -> Option<Outcome> {
    let is_done = outcome.took_effect() || matches!(outcome, Outcome::Deleted { .. });
    (!is_done).then_some(outcome)
}

/// The refusal, if anything lies below a prefix.
fn occupied(
    tables: &Tables<'_, '_>,
    bucket: BucketId,
    prefix: &str,
) -> Result<Option<Outcome>, MetadataError> {
    let Some(settings) = tables.open_bucket(bucket)? else { return Ok(Some(Outcome::NoBucket)) };
    let start = object_key(bucket, prefix.as_bytes());
    let rows = tables.page(OBJECTS, Bound::Included(&start), Some(&start), DROPPED_MAX)?;
    let mut is_occupied = rows.len() == DROPPED_MAX;
    for (key, row) in rows {
        let key =
            str::from_utf8(&key[BucketId::LEN..]).ok().and_then(|it| ObjectKey::parse(it).ok());
        let key = key.ok_or(MetadataError::Row { table: "objects" })?;
        is_occupied |= ObjectRow::decode(&row)?.version.0 > settings.floor(&key);
    }
    Ok(is_occupied.then_some(Outcome::NotEmpty))
}

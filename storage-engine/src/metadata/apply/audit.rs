//! Entries of the audit: appended in the transaction that makes the change, and removed oldest first.

use super::{LogPoint, Tables};
use crate::metadata::MetadataError;
use crate::metadata::command::Outcome;
use crate::metadata::rows::{AuditRow, TrailRow};
use crate::metadata::tables::{audit_key, trail_key};
use crate::model::{AuditEntry, Trail};

pub(super) fn append(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    entry: &AuditEntry,
) -> Result<(), MetadataError> {
    let key = trail_key(entry.trail);
    let span = tables.get::<TrailRow>(&key)?.unwrap_or_default();
    let (time, logged) = (at.times.clock, at.times.log);
    let row = AuditRow { time, logged, index: at.index, bytes: entry.bytes.clone() };
    tables.put(&audit_key(entry.trail, span.next), &row);
    tables.put(&key, &TrailRow { next: span.next + 1, ..span });
    Ok(())
}

pub(super) fn trim(
    tables: &mut Tables<'_, '_>,
    trail: Trail,
    before: u64,
) -> Result<Outcome, MetadataError> {
    let key = trail_key(trail);
    if let Some(span) = tables.get::<TrailRow>(&key)? {
        let first = before.min(span.next).max(span.first);
        for number in span.first..first {
            tables.remove::<AuditRow>(&audit_key(trail, number));
        }
        tables.put(&key, &TrailRow { first, ..span });
    }
    Ok(Outcome::Done)
}

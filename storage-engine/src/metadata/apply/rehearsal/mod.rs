//! Rehearsals: which commands a group takes during one. [`crate::metadata::rehearsal`] has the rows.
//!
//! The write fence is in another group, so a command can be ordered long after it has passed it.
//! That is why its proposer marks it, and the group decides: a marked command takes effect only
//! between `Begin` and `Stop`, and no other changes a bucket until all is undone.

mod record;
mod undo;

use coffer_types::BucketId;

use super::{LogPoint, Tables, cluster, extent};
use crate::metadata::MetadataError;
use crate::metadata::command::{
    BucketSetting, Changed, Command, Completion, DropOnce, DropUpTo, LifecycleCommand, NewPart,
    Outcome, RehearsalCommand, Write,
};
use crate::metadata::lifecycle::ConfigurationRow;
use crate::metadata::rehearsal::{ChangesRow, RehearsalRow};
use crate::metadata::rows::BucketRow;

pub(super) use record::{begun, changing, keeps_removed, opened, written};

pub(super) fn apply(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: RehearsalCommand,
) -> Result<Outcome, MetadataError> {
    let row = match (command, tables.get::<RehearsalRow>(RehearsalRow::KEY)?) {
        (RehearsalCommand::Begin, None) => RehearsalRow { since: at.index, is_stopped: false },
        (RehearsalCommand::Stop, Some(row)) => RehearsalRow { is_stopped: true, ..row },
        (RehearsalCommand::Undo { limit }, Some(RehearsalRow { since, is_stopped: true })) => {
            let idle = undo::step(tables, at, since, limit as usize)?;
            return Ok(Outcome::Swept { idle, prefix: None });
        }
        _ => return Ok(Outcome::Done),
    };
    tables.put(RehearsalRow::KEY, &row);
    Ok(Outcome::Done)
}

/// Whether a command may be applied. Outside a rehearsal, that costs one lookup.
pub(super) fn admit(tables: &mut Tables<'_, '_>, command: &Command) -> Result<bool, MetadataError> {
    let Some(row) = tables.get::<RehearsalRow>(RehearsalRow::KEY)? else {
        return Ok(!command.is_rehearsed());
    };
    if command.is_rehearsed() {
        tables.rehearsed_since = Some(row.since);
        return Ok(!row.is_stopped && is_undoable(tables, row.since, command.innermost())?);
    }
    Ok(match command.innermost() {
        // That is also how a bucket that never got its name is removed.
        Command::SealBucket { bucket } => changes(tables, *bucket)?.is_none_or(|it| it.is_new),
        other => !matches!(Changed::by(other), Changed::Data),
    })
}

/// Applies a command that is not admitted.
pub(super) fn refuse(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: &Command,
) -> Result<Outcome, MetadataError> {
    if let Command::Ordered(order, command) = command {
        cluster::record_entry(tables, at, *order, command)?;
    }
    command.clone().each_new_extent(&mut |new| {
        extent::refuse(tables, at, std::slice::from_ref(new));
    });
    Ok(Outcome::Fenced)
}

fn changes(tables: &Tables<'_, '_>, bucket: BucketId) -> Result<Option<ChangesRow>, MetadataError> {
    tables.get(&ChangesRow::key(bucket))
}

/// Whether the end of the rehearsal would leave nothing of the command. Documents are their owner's.
fn is_undoable(
    tables: &Tables<'_, '_>,
    since: u64,
    command: &Command,
) -> Result<bool, MetadataError> {
    let is_new = |bucket| changes(tables, bucket).map(|row| row.is_some_and(|row| row.is_new));
    let may_set = |bucket, is_set: &dyn Fn(&BucketRow) -> bool| -> Result<bool, MetadataError> {
        Ok(is_new(bucket)? || tables.open_bucket(bucket)?.is_none_or(|row| is_set(&row)))
    };
    match command {
        Command::OpenBucket { .. }
        | Command::TakeName { .. }
        | Command::PutVersion(_)
        | Command::CopyVersion(_)
        | Command::DeleteVersion { .. }
        | Command::DeleteGoverned { .. }
        | Command::SetAttribute(_)
        | Command::BeginUpload(_) => Ok(true),
        Command::PutPart(NewPart { upload, .. })
        | Command::CompleteUpload(Completion { upload, .. }) => Ok(upload.0 > since),
        Command::Extended(extended) => is_undoable(tables, since, &extended.write.command()),
        Command::WriteBatch(writes) => writes.iter().try_fold(true, |are_all, write| {
            Ok(are_all && is_write_undoable(tables, since, write)?)
        }),
        Command::SealBucket { bucket }
        | Command::DropUpTo(DropUpTo { bucket, .. })
        | Command::DropOnce(DropOnce { drop: DropUpTo { bucket, .. }, .. }) => is_new(*bucket),
        Command::SetVersioning { bucket, versioning } => {
            may_set(*bucket, &|row| row.versioning == *versioning)
        }
        Command::SetBucket { bucket, setting } => may_set(*bucket, &|row| match setting {
            BucketSetting::Lock(lock) => row.lock == Some(*lock),
            BucketSetting::Encryption(encryption) => row.encryption == *encryption,
            BucketSetting::Quota(bytes) => row.quota == *bytes,
            BucketSetting::Compression(compression) => row.compression == *compression,
        }),
        Command::Lifecycle(LifecycleCommand::Set { bucket, rules, .. }) => {
            let stored = tables.get::<ConfigurationRow>(&ConfigurationRow::key(*bucket))?;
            may_set(*bucket, &|_| stored.as_ref().is_some_and(|it| it.rules == *rules))
        }
        Command::Lifecycle(LifecycleCommand::Remove { bucket }) => {
            may_set(*bucket, &|row| row.lifecycle.is_none())
        }
        _ => Ok(false),
    }
}

fn is_write_undoable(
    tables: &Tables<'_, '_>,
    since: u64,
    write: &Write,
) -> Result<bool, MetadataError> {
    match write {
        Write::Part(NewPart { upload, .. }) | Write::Complete(Completion { upload, .. }, _) => {
            Ok(upload.0 > since)
        }
        Write::Extended(extended) => is_undoable(tables, since, &extended.write.command()),
        Write::Document(_)
        | Write::Put(_)
        | Write::Copy(_)
        | Write::Move(_)
        | Write::Delete(..)
        | Write::Require(..)
        | Write::RequireEmpty(..) => Ok(true),
    }
}

//! The state machine: a command and a group's tables give new tables and an outcome.
//!
//! Deterministic: nothing but the command, its log position and the group's own tables is read. A
//! refused command changes nothing except `gc`, which then lists its new extents, and its receipt
//! if it gets one. Only reads can fail. So an error means that the tables could not be read: the
//! transaction is dropped, and the node must stop.

mod attributes;
mod audit;
mod batch;
mod bucket;
mod bucket_feed;
mod cluster;
mod copy;
mod document;
mod drop;
mod events;
mod extent;
mod lifecycle;
mod pack;
mod quota;
mod receipt;
mod rehearsal;
mod rejected;
mod replica;
mod restore;
mod sweep;
mod tier;
mod upload;
mod version;

#[cfg(test)]
mod tests;

use std::ops::Bound;

use coffer_types::{BucketId, GroupId, ObjectKey};

use self::attributes::Extras;
use self::upload::abort;
use self::version::Deletion;
use super::MetadataError;
use super::command::{
    BucketSetting, Command, DocumentWrite, ExtendedWrite, ObjectWrite, Order, Outcome, Write,
};
use super::rows::{BucketRow, BucketState, Row};
use crate::format::command_header::LogTimes;
use crate::index::{TableId, Transaction};
use crate::model::{AuditEntry, Cause, LockConfiguration, Requester, Versioning};
use crate::planted::{Planted, PlantedBug};

/// The place of a command in the log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogPoint {
    /// Its group.
    pub(crate) group: GroupId,
    /// Its index in the group: the sequence of a version it makes.
    pub(crate) index: u64,
    /// When: by the clock, for dates that clients see, and by the log, for durations.
    pub(crate) times: LogTimes,
}

/// Applies one command.
pub(crate) fn apply(
    tx: &mut Transaction<'_>,
    at: LogPoint,
    command: &Command,
    planted: Planted,
) -> Result<Outcome, MetadataError> {
    let mut tables = Tables::new(tx, planted);
    if rehearsal::admit(&mut tables, command)? {
        change(&mut tables, at, command)
    } else {
        rehearsal::refuse(&mut tables, at, command)
    }
}

/// Opens a bucket whose creation is missing from the log, unless it exists. It is unknown whether
/// the bucket kept versions. So versioning is enabled, and no new version replaces another one.
/// Object lock is enabled if a later command shows that the bucket `has_lock`.
pub(crate) fn open_lost_bucket(
    tx: &mut Transaction<'_>,
    at: LogPoint,
    bucket: BucketId,
    has_lock: bool,
) -> Result<(), MetadataError> {
    let mut tables = Tables::new(tx, Planted::default());
    if bucket::open(&mut tables, at, bucket)? == Outcome::Done {
        bucket::set_versioning(&mut tables, bucket, Versioning::Enabled)?;
    }
    if has_lock && tables.open_bucket(bucket)?.is_some_and(|row| row.lock.is_none()) {
        bucket::set_versioning(&mut tables, bucket, Versioning::Enabled)?;
        bucket::set(&mut tables, bucket, &BucketSetting::Lock(LockConfiguration::default()))?;
    }
    Ok(())
}

fn change(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: &Command,
) -> Result<Outcome, MetadataError> {
    let plain = Extras::default();
    match command {
        Command::OpenBucket { bucket } => bucket::open(tables, at, *bucket),
        Command::SealBucket { bucket } => bucket::seal(tables, at, *bucket),
        Command::DropBucket { bucket } => bucket::drop_rows(tables, at, *bucket),
        Command::TakeName { name, bucket, owner, group, location } => {
            bucket::take_name(tables, at, name, *bucket, *owner, *group, location.as_deref())
        }
        Command::FreeName { name, bucket } => bucket::free_name(tables, name, *bucket),
        Command::SetVersioning { bucket, versioning } => {
            bucket::set_versioning(tables, *bucket, *versioning)
        }
        Command::PutVersion(put) => version::put(tables, at, put, plain),
        Command::DeleteVersion { bucket, key, version, condition } => {
            let deletion = Deletion { version: *version, condition, bypass_governance: false };
            version::delete(tables, at, *bucket, key, deletion)
        }
        Command::DeleteGoverned { bucket, key, version, condition } => {
            let deletion = Deletion { version: Some(*version), condition, bypass_governance: true };
            version::delete(tables, at, *bucket, key, deletion)
        }
        Command::Collected { rows } => extent::collected(tables, at, rows),
        Command::Pack(new) => pack::create(tables, at, new),
        Command::Tier(class, command) => tier::apply(tables, at, *class, command),
        Command::MoveExtents(moves) => extent::moved(tables, at, moves),
        &Command::PutDocument { ref kind, ref name, expected_revision, sealed, ref bytes } => {
            let (kind, name, bytes) = (kind.clone(), name.clone(), bytes.clone());
            let document = DocumentWrite { kind, name, expected_revision, sealed, bytes };
            batch::apply(tables, at, &[Write::Document(document)])
        }
        Command::BeginUpload(new) => upload::begin(tables, at, new, plain),
        Command::PutPart(part) => upload::put_part(tables, at, part, plain),
        Command::CompleteUpload(completion) => upload::complete(tables, at, completion, plain),
        Command::AbortUpload { bucket, key, upload } => abort(tables, at, *bucket, key, *upload),
        Command::CopyVersion(copy) => copy::version(tables, at, copy, plain),
        Command::ForgetCompletions { limit } => upload::forget(tables, at, *limit),
        Command::DropPrefix { bucket, prefix } => drop::prefix(tables, at, *bucket, prefix),
        Command::Sweep { limit } => sweep::step(tables, at, *limit),
        Command::OpenFeed { .. } | Command::AdvanceFeed { .. } | Command::CloseFeed { .. } => {
            Ok(Outcome::NoFeed)
        }
        Command::DropUpTo(asked) => drop::up_to(tables, at, asked),
        Command::DropOnce(request) => receipt::drop_once(tables, at, request),
        Command::WriteBatch(writes) => batch::apply(tables, at, writes),
        Command::TrimAudit { trail, before } => audit::trim(tables, *trail, *before),
        Command::RestoreVersion(restore) => restore::version(tables, at, restore, plain),
        Command::Extended(write) => extended(tables, at, write),
        Command::SetBucket { bucket, setting } => bucket::set(tables, *bucket, setting),
        Command::SetAttribute(set) => attributes::set(tables, at, set),
        Command::ImportAttribute(set) => restore::attribute(tables, at, set),
        Command::Lifecycle(command) => lifecycle::apply(tables, at, command),
        Command::BucketFeed(bucket, command) => bucket_feed::apply(tables, at, *bucket, command),
        Command::Noop => Ok(Outcome::Done),
        Command::FoundCluster(first) => Ok(cluster::set_topology(tables, (**first).clone())),
        Command::ChangeTopology(change) => cluster::change_topology(tables, change),
        Command::Orphans(extents) => cluster::orphans(tables, at, extents),
        Command::Rehearsal(command) => rehearsal::apply(tables, at, *command),
        Command::Rehearsed(command) => change(tables, at, command),
        Command::Ordered(order, command) => ordered(tables, at, *order, command),
        Command::Audited(entry, command) => audited(tables, at, entry, command),
        Command::Requested(requester, command) => requested(tables, at, requester, command),
    }
}

fn ordered(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    order: Order,
    command: &Command,
) -> Result<Outcome, MetadataError> {
    cluster::record_entry(tables, at, order, command)?;
    change(tables, at, command)
}

fn requested(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    requester: &Requester,
    command: &Command,
) -> Result<Outcome, MetadataError> {
    tables.requester = Some(requester.clone());
    change(tables, at, command)
}

fn audited(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    entry: &AuditEntry,
    command: &Command,
) -> Result<Outcome, MetadataError> {
    let outcome = change(tables, at, command)?;
    if outcome.took_effect() || tables.planted.is(PlantedBug::EntryWithoutChange) {
        audit::append(tables, at, entry)?;
    }
    if let (Outcome::Batch { .. }, Some(bucket)) = (&outcome, command.writes_to()) {
        events::committed(tables, at, bucket, entry)?;
    }
    Ok(outcome)
}

fn extended(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    extended: &ExtendedWrite,
) -> Result<Outcome, MetadataError> {
    let extras = Extras::from(&extended.extras);
    match &extended.write {
        ObjectWrite::Put(put) => version::put(tables, at, put, extras),
        ObjectWrite::Rewrite(put) => {
            version::put(tables, at, put, Extras { is_copy: true, ..extras })
        }
        ObjectWrite::Copy(copy) => copy::version(tables, at, copy, extras),
        ObjectWrite::Begin(new) => upload::begin(tables, at, new, extras),
        ObjectWrite::Part(part) => upload::put_part(tables, at, part, extras),
        ObjectWrite::Complete(completion) => upload::complete(tables, at, completion, extras),
        ObjectWrite::CompleteAs(completion, key) => {
            upload::complete_as(tables, at, completion, key, extras)
        }
        ObjectWrite::Restore(restore) => restore::version(tables, at, restore, extras),
        ObjectWrite::RestoreOverQuota(restore) => {
            tables.deferred_quota = Some(restore.version.place().0);
            restore::version(tables, at, restore, extras)
        }
        ObjectWrite::PartOverQuota(part) => {
            tables.deferred_quota = Some(part.bucket);
            upload::put_part(tables, at, part, extras)
        }
        ObjectWrite::Replica(restore, new) => {
            replica::add(tables, at, restore, new, Extras { is_replica: true, ..extras })
        }
        ObjectWrite::ExactReplica(restore, new) => replica::add(tables, at, restore, new, extras),
        ObjectWrite::Import(restore, name) => {
            restore::version(tables, at, restore, Extras { imported: Some(*name), ..extras })
        }
    }
}

/// Tells the lifecycle rules of a bucket, if it has any, that the versions or uploads of a key have
/// changed.
fn key_changed(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    settings: &BucketRow,
    key: &ObjectKey,
) -> Result<(), MetadataError> {
    if settings.lifecycle.is_some() && settings.state == BucketState::Open {
        lifecycle::key_changed(tables, at, bucket, key)?;
    }
    Ok(())
}

/// A group's tables, typed.
pub(super) struct Tables<'tx, 'index> {
    tx: &'tx mut Transaction<'index>,
    planted: Planted,
    /// The bucket whose quota the running batch decides at its end, or the running command may exceed.
    deferred_quota: Option<BucketId>,
    /// What events name as the cause of the running command.
    cause: Cause,
    /// Whom they name.
    requester: Option<Requester>,
    /// If the running command is part of a rehearsal, the position at which that began.
    rehearsed_since: Option<u64>,
}

impl<'tx, 'index> Tables<'tx, 'index> {
    fn new(tx: &'tx mut Transaction<'index>, planted: Planted) -> Self {
        let cause = Cause::Request;
        Self { tx, planted, deferred_quota: None, cause, requester: None, rehearsed_since: None }
    }

    fn get<R: Row>(&self, key: &[u8]) -> Result<Option<R>, MetadataError> {
        self.tx.get(R::TABLE, key)?.map(|bytes| R::decode(&bytes)).transpose()
    }

    fn put<R: Row>(&mut self, key: &[u8], row: &R) {
        self.tx.put(R::TABLE, key, &row.encode());
    }

    fn remove<R: Row>(&mut self, key: &[u8]) {
        self.tx.remove(R::TABLE, key);
    }

    /// The settings of a bucket; `None` if it is not open.
    fn open_bucket(&self, bucket: BucketId) -> Result<Option<BucketRow>, MetadataError> {
        let row = self.get::<BucketRow>(&bucket.to_bytes())?;
        Ok(row.filter(|row| row.state == BucketState::Open))
    }

    /// The first row whose key begins with `prefix`, and the rest of its key.
    fn first<R: Row>(&self, prefix: &[u8]) -> Result<Option<(Vec<u8>, R)>, MetadataError> {
        match self.first_key(R::TABLE, prefix)? {
            Some((key, value)) => Ok(Some((key, R::decode(&value)?))),
            None => Ok(None),
        }
    }

    /// The first row whose key begins with `prefix`.
    fn first_key(&self, table: TableId, prefix: &[u8]) -> Result<Option<Pair>, MetadataError> {
        Ok(self.page(table, Bound::Included(prefix), Some(prefix), 1)?.pop())
    }

    /// At most `limit` rows from a bound on, of those whose key begins with `prefix` if one is
    /// given.
    fn page(
        &self,
        table: TableId,
        from: Bound<&[u8]>,
        prefix: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<Pair>, MetadataError> {
        let end = prefix.and_then(super::tables::prefix_end);
        let end = end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let rows = self.tx.range(table, from, end).take(limit);
        rows.map(|row| row.map(|(key, value)| (key.to_vec(), value.to_vec())))
            .collect::<Result<_, _>>()
            .map_err(MetadataError::from)
    }
}

/// A key and a value.
type Pair = (Vec<u8>, Vec<u8>);

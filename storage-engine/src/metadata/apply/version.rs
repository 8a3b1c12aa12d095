//! Versions: putting and deleting, with versioning off, enabled and suspended.
//!
//! The current version of a key is its newest row of `versions`; `objects` shows it unless it is a
//! delete marker. The null version is the one that `objects` shows with its null flag, or else the
//! one that `nulls` names; there is at most one. Counters change with the rows they count.
//!
//! A bucket with object lock always has versioning enabled and accepts no drops. So a locked
//! version could only be removed by its id, which `delete_version` checks, or by an imported null
//! version, which `admit_import` checks. Only the end of a rehearsal ignores locks, those of its own
//! versions.

use coffer_types::{BucketId, ObjectKey, Timestamp, VersionSeq};

use super::attributes::{self, Extras};
use super::events::Changed;
use super::{LogPoint, Tables, drop, extent, key_changed, quota, rehearsal, sweep, tier};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::times_key;
use crate::metadata::command::{Outcome, PutVersion};
use crate::metadata::condition;
use crate::metadata::rows::{
    AliasRow, AttributesRow, BucketRow, NullRow, ObjectRow, Owner, StatsRow, VersionRow,
};
use crate::metadata::tables::{
    alias_key, object_key, parse_version_key, version_key, version_prefix,
};
use crate::model::{
    Cause, ChangeTimes, EventKind, ForeignId, LockReason, Origin, PartLayout, VersionId,
    VersionName, Versioning, WriteCondition,
};
use crate::planted::PlantedBug;

/// One key of an open bucket while a command changes it.
pub(super) struct Change<'c> {
    at: LogPoint,
    bucket: BucketId,
    key: &'c ObjectKey,
    object_key: Vec<u8>,
    settings: BucketRow,
    /// Versions up to this position were dropped and no longer exist.
    floor: u64,
    current: Option<ObjectRow>,
    /// Whether `objects` still has a row of this key that was dropped but is still counted.
    counts_dropped: bool,
    /// The id of the new version, if it is imported.
    imported: Option<VersionName>,
    pub(super) stats: StatsRow,
}

impl<'c> Change<'c> {
    /// Reads the state of the key; `None` if the bucket is not open.
    pub(super) fn begin(
        tables: &Tables<'_, '_>,
        at: LogPoint,
        bucket: BucketId,
        key: &'c ObjectKey,
    ) -> Result<Option<Self>, MetadataError> {
        let id = bucket.to_bytes();
        let Some(row) = tables.open_bucket(bucket)? else { return Ok(None) };
        let floor = row.floor(key);
        let stats = tables.get::<StatsRow>(&id)?.unwrap_or_default();
        let object_key = object_key(bucket, key.as_bytes());
        let current = tables.get::<ObjectRow>(&object_key)?;
        let counts_dropped = drop::counts_row(&row, key, current.as_ref());
        Ok(Some(Self {
            at,
            bucket,
            key,
            object_key,
            settings: row,
            floor,
            current: current.filter(|current| current.version.0 > floor),
            counts_dropped,
            imported: None,
            stats,
        }))
    }

    /// Gives the new version the id that it has in another store, if it is imported.
    pub(super) fn named(self, imported: Option<VersionName>) -> Self {
        Self { imported, ..self }
    }

    /// Why a version with this id cannot be imported. It can replace only a null version.
    pub(super) fn admit_import(
        &self,
        tables: &Tables<'_, '_>,
        name: VersionName,
        is_marker: bool,
        may_replace: impl Fn(VersionSeq, &VersionRow) -> bool,
    ) -> Result<Option<Outcome>, MetadataError> {
        let is_null = name == VersionName::Null;
        if (is_marker || !is_null) && self.settings.versioning == Versioning::Off {
            return Ok(Some(Outcome::PreconditionFailed("versioning")));
        }
        Ok(match self.find(tables, name)? {
            None => None,
            Some((seq, row)) if is_null && may_replace(seq, &row) => {
                self.lock_of(tables, seq, false)?.map(|reason| Outcome::Locked(Box::new(reason)))
            }
            Some(_) => Some(Outcome::PreconditionFailed("version id")),
        })
    }

    /// Whether no drop covers what was written at this position.
    pub(super) fn shows(&self, position: u64) -> bool {
        position > self.floor
    }

    /// Decides a condition on the current version.
    pub(super) fn check(&self, condition: &WriteCondition) -> Result<(), Outcome> {
        condition::check(condition, self.current.as_ref())
    }

    /// Decides whether a new version with these extras may be written.
    pub(super) fn admit(
        &self,
        condition: &WriteCondition,
        extras: Extras<'_>,
    ) -> Result<(), Outcome> {
        extras.check(&self.settings)?;
        self.check(condition)
    }

    /// The rejection of a new version of this size, if it does not fit the bucket's quota.
    pub(super) fn over_quota(
        &self,
        tables: &Tables<'_, '_>,
        size: u64,
    ) -> Result<Option<Outcome>, MetadataError> {
        quota::rejection(tables, self.bucket, &self.settings, || {
            let replaced = if self.writes_null() { self.null_version(tables)? } else { None };
            let replaced = replaced.map(|seq| self.read(tables, seq)).transpose()?;
            Ok(size.saturating_sub(replaced.map_or(0, |row| row.size)))
        })
    }

    /// Commits a new version. The caller has already added its references to extents. So extents
    /// that it shares with the version that it replaces are not released in between.
    pub(super) fn commit(
        mut self,
        tables: &mut Tables<'_, '_>,
        mut row: VersionRow,
        attributes: Option<AttributesRow>,
        extras: Extras<'_>,
    ) -> Result<Outcome, MetadataError> {
        row.null = self.writes_null();
        self.make_room(tables)?;
        let seq = VersionSeq(self.at.index);
        let row_key = self.version_key(seq);
        let attributes = extras.with_defaults(attributes, self.at, &self.settings);
        let attributes = attributes.filter(|it| !it.is_empty());
        row.foreign_version = self.add_alias(tables)?;
        row.imported = self.import_mark(tables, attributes.as_ref().map_or(0, |_| self.at.index));
        tables.put(&row_key, &row);
        tier::labelled(tables, self.at, row.class, &row_key)?;
        if let Some(attributes) = attributes {
            let attributes = AttributesRow { revision: self.at.index, ..attributes };
            attributes::write(tables, self.bucket, &mut self.settings, &row_key, &attributes);
        }
        self.stats.counts.versions += 1;
        self.stats.counts.bytes += row.size;
        self.stats.saved_bytes += row.saved_bytes();
        self.show(tables, Some(row.summary(seq)));
        let origin = match (extras.is_copy, &row.parts) {
            (true, _) => Origin::Copy,
            (false, Some(_)) => Origin::Upload,
            (false, None) if tables.requester.as_ref().is_some_and(|it| it.is_form) => Origin::Form,
            (false, None) => Origin::Put,
        };
        self.announce(tables, seq, &row, EventKind::Created(origin))?;
        let versioned = self.settings.versioning != Versioning::Off;
        self.finish(tables)?;
        let version = row.name(seq);
        let VersionRow { size, etag, modified, .. } = row;
        Ok(Outcome::Put { version, versioned, modified, size, etag })
    }

    /// Makes a noncurrent version the newest, with its id, date and attributes.
    pub(super) fn raise(
        mut self,
        tables: &mut Tables<'_, '_>,
        from: VersionSeq,
    ) -> Result<(), MetadataError> {
        let row = tables.get::<VersionRow>(&self.version_key(from))?;
        let Some(mut row) = row.filter(|_| self.shows(from.0)) else { return Ok(()) };
        let attributes = attributes::read(tables, &self.settings, &self.version_key(from))?;
        let (seq, stats) = (VersionSeq(self.at.index), self.stats);
        extent::hold(tables, &row.extents, Owner { bucket: self.bucket, version: seq, part: 0 })?;
        // Parts are held under a position of their own, and stay where they are.
        extent::release(
            tables,
            self.at,
            &row.extents,
            Owner { bucket: self.bucket, version: from, part: 0 },
        )?;
        self.unlink(tables, from, &row)?;
        (self.stats, self.imported) = (stats, Some(row.name(from)));
        self.make_room(tables)?;
        row.foreign_version = self.add_alias(tables)?;
        tables.put(&self.version_key(seq), &row);
        if row.class != 0 {
            tier::renumbered(tables, self.at, &self.version_key(from), &self.version_key(seq))?;
        }
        if let Some(attributes) = attributes {
            tables.put(&self.version_key(seq), &AttributesRow { revision: seq.0, ..attributes });
        }
        if row.null && row.delete_marker {
            tables.put(&self.object_key, &NullRow { version: seq });
        }
        self.show(tables, (!row.delete_marker).then(|| row.summary(seq)));
        self.finish(tables)
    }

    /// Gives a version another id, which must be free. Neither id may be null.
    pub(super) fn rename(
        &self,
        tables: &mut Tables<'_, '_>,
        seq: VersionSeq,
        mut row: VersionRow,
        name: VersionName,
    ) -> Result<(), MetadataError> {
        let [old, new] =
            [row.name(seq), name].map(|it| times_key(self.bucket, self.key, it.into()));
        if let Some(times) = tables.get::<ChangeTimes>(&old)? {
            tables.remove::<ChangeTimes>(&old);
            tables.put(&new, &times);
        }
        if let Some(old) = row.foreign_version {
            tables.remove::<AliasRow>(&self.alias_key(old));
        }
        row.foreign_version = (name != VersionName::Seq(seq)).then_some(name);
        if row.foreign_version.is_some() {
            tables.put(&self.alias_key(name), &AliasRow { version: seq });
        }
        tables.put(&self.version_key(seq), &row);
        Ok(())
    }

    /// Removes a version of a rehearsal, whatever its lock and without an event.
    pub(super) fn erase(
        mut self,
        tables: &mut Tables<'_, '_>,
        seq: VersionSeq,
    ) -> Result<(), MetadataError> {
        let row = tables.get::<VersionRow>(&self.version_key(seq))?;
        // One that was dropped is left to its sweep.
        let Some(row) = row.filter(|_| self.shows(seq.0)) else { return Ok(()) };
        self.remove(tables, seq, &row)?;
        show_newest(tables, &mut self)?;
        self.finish(tables)
    }

    /// Puts back a version that a rehearsal has removed, without an event. It still holds its bytes.
    /// The key must have no other version with its id.
    pub(super) fn reinstate(
        mut self,
        tables: &mut Tables<'_, '_>,
        seq: VersionSeq,
        row: &VersionRow,
    ) -> Result<(), MetadataError> {
        tables.put(&self.version_key(seq), row);
        if let Some(name) = row.foreign_version {
            tables.put(&self.alias_key(name), &AliasRow { version: seq });
        }
        if row.delete_marker {
            self.stats.counts.delete_markers += 1;
        } else {
            self.stats.counts.versions += 1;
            self.stats.counts.bytes += row.size;
            self.stats.saved_bytes += row.saved_bytes();
        }
        // `show_newest` removes this row again if the null version is the one to show.
        let null = if row.null { Some(seq) } else { self.null_version(tables)? };
        if let Some(version) = null {
            tables.put(&self.object_key, &NullRow { version });
        }
        show_newest(tables, &mut self)?;
        self.finish(tables)
    }

    /// The value of [`VersionRow::imported`] for a new version.
    fn import_mark(&self, tables: &Tables<'_, '_>, revision: u64) -> Option<u64> {
        if tables.cause == Cause::Replication {
            VersionRow::REPLICA
        } else {
            self.imported.map(|_| revision)
        }
    }

    fn announce(
        &self,
        tables: &mut Tables<'_, '_>,
        seq: VersionSeq,
        row: &VersionRow,
        kind: EventKind,
    ) -> Result<(), MetadataError> {
        Changed { bucket: self.bucket, key: self.key, seq, row }.record(tables, self.at, kind)
    }

    /// Prepares for a new version or delete marker. A new null version replaces the old one. Any
    /// other keeps the old null version, and if that was the current version, `nulls` must name it
    /// from now on.
    fn make_room(&mut self, tables: &mut Tables<'_, '_>) -> Result<(), MetadataError> {
        drop::mark_written(tables, self.bucket, &mut self.settings, self.key);
        self.stats.written = self.at.index;
        rehearsal::written(tables, self.at, self.bucket, self.key)?;
        if self.writes_null() {
            return self.remove_null(tables);
        }
        if let Some(current) = self.current.as_ref().filter(|current| current.null) {
            tables.put(&self.object_key, &NullRow { version: current.version });
        }
        Ok(())
    }

    /// Whether a new version becomes the null version, without an id of its own.
    pub(super) fn writes_null(&self) -> bool {
        let by_default = self.settings.versioning != Versioning::Enabled;
        self.imported.map_or(by_default, |name| name == VersionName::Null)
    }

    /// Records the id of the new version, unless it is null or derived from its position.
    fn add_alias(&self, tables: &mut Tables<'_, '_>) -> Result<Option<VersionName>, MetadataError> {
        if self.writes_null() {
            return Ok(None);
        }
        let position = VersionSeq(self.at.index);
        let mut name = self.imported.unwrap_or(VersionName::Seq(position));
        // A version from another Coffer store may have the id that this position would give.
        while self.imported.is_none() && self.alias(tables, name)?.is_some() {
            name = VersionName::Foreign(ForeignId::digest_of(&VersionId::from(name).to_string()));
        }
        if name == VersionName::Seq(position) {
            return Ok(None);
        }
        tables.put(&self.alias_key(name), &AliasRow { version: position });
        Ok(Some(name))
    }

    fn alias(
        &self,
        tables: &Tables<'_, '_>,
        name: VersionName,
    ) -> Result<Option<VersionSeq>, MetadataError> {
        let alias = tables.get::<AliasRow>(&self.alias_key(name))?;
        Ok(alias.map(|alias| alias.version).filter(|seq| self.shows(seq.0)))
    }

    fn alias_key(&self, name: VersionName) -> Vec<u8> {
        alias_key(self.bucket, self.key.as_bytes(), name)
    }

    /// The version with this id, and its position.
    pub(super) fn find(
        &self,
        tables: &Tables<'_, '_>,
        name: VersionName,
    ) -> Result<Option<(VersionSeq, VersionRow)>, MetadataError> {
        let seq = match name {
            VersionName::Null => self.null_version(tables)?,
            VersionName::Seq(seq) => self.alias(tables, name)?.or(Some(seq)),
            VersionName::Foreign(_) => self.alias(tables, name)?,
        };
        let Some(seq) = seq.filter(|seq| self.shows(seq.0)) else { return Ok(None) };
        let row = tables.get::<VersionRow>(&self.version_key(seq))?;
        Ok(row.filter(|row| row.name(seq) == name).map(|row| (seq, row)))
    }

    fn null_version(&self, tables: &Tables<'_, '_>) -> Result<Option<VersionSeq>, MetadataError> {
        match &self.current {
            Some(current) if current.null => Ok(Some(current.version)),
            _ if self.settings.versioning == Versioning::Off => Ok(None),
            _ => {
                let named = tables.get::<NullRow>(&self.object_key)?.map(|row| row.version);
                Ok(named.filter(|seq| self.shows(seq.0)))
            }
        }
    }

    fn version_key(&self, seq: VersionSeq) -> Vec<u8> {
        version_key(self.bucket, self.key.as_bytes(), seq)
    }

    /// Removes a version's row and what only it holds. `objects` is left to the caller.
    fn remove(
        &mut self,
        tables: &mut Tables<'_, '_>,
        seq: VersionSeq,
        row: &VersionRow,
    ) -> Result<(), MetadataError> {
        let version = Changed { bucket: self.bucket, key: self.key, seq, row };
        if !rehearsal::keeps_removed(tables, version)? {
            release_bytes(tables, self.at, self.bucket, seq, row)?;
        }
        if self.settings.has_attributes {
            version.forget_times(tables)?;
        }
        self.unlink(tables, seq, row)
    }

    /// Removes the rows that lead to a version at this position.
    fn unlink(
        &mut self,
        tables: &mut Tables<'_, '_>,
        seq: VersionSeq,
        row: &VersionRow,
    ) -> Result<(), MetadataError> {
        let row_key = self.version_key(seq);
        tables.remove::<VersionRow>(&row_key);
        if attributes::read(tables, &self.settings, &row_key)?.is_some() {
            tables.remove::<AttributesRow>(&row_key);
        }
        if let Some(name) = row.foreign_version {
            tables.remove::<AliasRow>(&self.alias_key(name));
        }
        if row.null && self.settings.versioning != Versioning::Off {
            tables.remove::<NullRow>(&self.object_key);
        }
        if row.delete_marker {
            self.stats.counts.delete_markers -= 1;
        } else {
            self.stats.counts.versions -= 1;
            self.stats.counts.bytes -= row.size;
            self.stats.saved_bytes -= row.saved_bytes();
        }
        Ok(())
    }

    /// Why a version cannot be removed now; `None` if it can.
    fn lock_of(
        &self,
        tables: &Tables<'_, '_>,
        seq: VersionSeq,
        bypass_governance: bool,
    ) -> Result<Option<LockReason>, MetadataError> {
        let mut now = self.at.times;
        if tables.planted.is(PlantedBug::RetentionByClockAlone) {
            now.log = Timestamp::from_millis(u64::MAX);
        }
        let row = attributes::read(tables, &self.settings, &self.version_key(seq))?;
        Ok(row.and_then(|row| row.lock_against(now, bypass_governance)))
    }

    /// Removes the null version, if there is one.
    fn remove_null(&mut self, tables: &mut Tables<'_, '_>) -> Result<(), MetadataError> {
        if let Some(seq) = self.null_version(tables)? {
            let row = self.read(tables, seq)?;
            self.remove(tables, seq, &row)?;
        }
        Ok(())
    }

    fn read(&self, tables: &Tables<'_, '_>, seq: VersionSeq) -> Result<VersionRow, MetadataError> {
        let row = tables.get::<VersionRow>(&self.version_key(seq))?;
        row.ok_or(MetadataError::Row { table: "versions" })
    }

    /// Sets what a read without a version id finds.
    fn show(&mut self, tables: &mut Tables<'_, '_>, shown: Option<ObjectRow>) {
        match &shown {
            Some(row) => {
                tables.put(&self.object_key, row);
                self.stats.counts.objects -= u64::from(std::mem::take(&mut self.counts_dropped));
            }
            None if self.current.is_some() => tables.remove::<ObjectRow>(&self.object_key),
            None => {}
        }
        self.stats.counts.objects -= u64::from(self.current.is_some());
        self.stats.counts.objects += u64::from(shown.is_some());
        self.current = shown;
    }

    pub(super) fn finish(self, tables: &mut Tables<'_, '_>) -> Result<(), MetadataError> {
        tables.put(&self.bucket.to_bytes(), &self.stats);
        key_changed(tables, self.at, self.bucket, &self.settings, self.key)
    }
}

/// Releases what a version holds: its extents at once, its parts in the background.
pub(super) fn release_bytes(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    seq: VersionSeq,
    row: &VersionRow,
) -> Result<(), MetadataError> {
    extent::release(tables, at, &row.extents, Owner { bucket, version: seq, part: 0 })?;
    if let Some(parts) = &row.parts {
        sweep::begin_parts(tables, at, bucket, parts.holder, PartLayout::default());
    }
    Ok(())
}

/// Commits a new version of a key.
pub(super) fn put(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    put: &PutVersion,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let refused = |tables: &mut Tables<'_, '_>, outcome| {
        extent::refuse(tables, at, &put.extents);
        Ok(outcome)
    };
    let Some(change) = Change::begin(tables, at, put.bucket, &put.key)? else {
        return refused(tables, Outcome::NoBucket);
    };
    let change = change.named(extras.imported);
    if let Err(outcome) = change.admit(&put.condition, extras) {
        return refused(tables, outcome);
    }
    if let Some(outcome) = change.over_quota(tables, put.size)? {
        return refused(tables, outcome);
    }
    let owner = Owner { bucket: put.bucket, version: VersionSeq(at.index), part: 0 };
    for new in &put.extents {
        extent::adopt(tables, new, owner);
    }
    let row = VersionRow {
        class: put.class,
        size: put.size,
        stored_size: extras.stored_size(put.size),
        etag: put.etag.clone(),
        headers: put.headers.clone(),
        user_metadata: put.user_metadata.clone(),
        checksums: put.checksums.clone(),
        extents: put.extents.iter().map(extent::whole).collect(),
        transform: extras.transform(),
        key_envelope: extras.envelope(),
        ..VersionRow::empty(extras.date(at))
    };
    change.commit(tables, row, extras.row(at), extras)
}

/// What a command deletes of a key.
#[derive(Clone, Copy)]
pub(super) struct Deletion<'c> {
    /// Which version; `None` is the current one.
    pub(super) version: Option<VersionName>,
    pub(super) condition: &'c WriteCondition,
    pub(super) bypass_governance: bool,
}

/// Deletes the version that is named. If none is named, deletes the object, or hides it with a
/// delete marker if the bucket keeps or kept versions.
pub(super) fn delete(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
    deletion: Deletion<'_>,
) -> Result<Outcome, MetadataError> {
    let Some(change) = Change::begin(tables, at, bucket, key)? else {
        return Ok(Outcome::NoBucket);
    };
    match deletion.version {
        Some(version) => delete_version(tables, change, version, deletion),
        None => {
            if let Err(outcome) = change.check(deletion.condition) {
                return Ok(outcome);
            }
            delete_current(tables, change, at.times.clock)
        }
    }
}

/// Deletes the object, or hides it with a delete marker of this date.
pub(super) fn delete_current(
    tables: &mut Tables<'_, '_>,
    mut change: Change<'_>,
    date: Timestamp,
) -> Result<Outcome, MetadataError> {
    if change.settings.versioning == Versioning::Off {
        let changed = change.current.is_some();
        if let Some(seq) = change.null_version(tables)? {
            let row = change.read(tables, seq)?;
            change.remove(tables, seq, &row)?;
            change.announce(tables, seq, &row, EventKind::Removed)?;
            change.show(tables, None);
            change.finish(tables)?;
        }
        return Ok(Outcome::Deleted { version: None, delete_marker: false, changed });
    }
    let null = change.writes_null();
    let seq = VersionSeq(change.at.index);
    change.make_room(tables)?;
    if null {
        tables.put(&change.object_key, &NullRow { version: seq });
    }
    let row = VersionRow {
        foreign_version: change.add_alias(tables)?,
        imported: change.import_mark(tables, 0),
        ..VersionRow::marker(null, date)
    };
    tables.put(&change.version_key(seq), &row);
    change.stats.counts.delete_markers += 1;
    change.announce(tables, seq, &row, EventKind::MarkerCreated)?;
    change.show(tables, None);
    change.finish(tables)?;
    let version = row.name(seq);
    Ok(Outcome::Deleted { version: Some(version), delete_marker: true, changed: true })
}

fn delete_version(
    tables: &mut Tables<'_, '_>,
    mut change: Change<'_>,
    version: VersionName,
    deletion: Deletion<'_>,
) -> Result<Outcome, MetadataError> {
    let found = change.find(tables, version)?;
    let shown = found.as_ref().filter(|(_, row)| !row.delete_marker);
    let summary = shown.map(|(seq, row)| row.summary(*seq));
    if let Err(outcome) = condition::check(deletion.condition, summary.as_ref()) {
        return Ok(outcome);
    }
    let Some((seq, row)) = found else {
        let version = Some(version);
        return Ok(Outcome::Deleted { version, delete_marker: false, changed: false });
    };
    if let Some(reason) = change.lock_of(tables, seq, deletion.bypass_governance)? {
        return Ok(Outcome::Locked(Box::new(reason)));
    }
    let hid_or_was_current = change.current.as_ref().is_none_or(|current| current.version == seq);
    change.remove(tables, seq, &row)?;
    change.announce(tables, seq, &row, EventKind::Removed)?;
    if hid_or_was_current {
        show_newest(tables, &mut change)?;
    }
    change.finish(tables)?;
    let delete_marker = row.delete_marker;
    Ok(Outcome::Deleted { version: Some(version), delete_marker, changed: true })
}

/// Makes the newest remaining version the current one.
fn show_newest(tables: &mut Tables<'_, '_>, change: &mut Change<'_>) -> Result<(), MetadataError> {
    let prefix = version_prefix(change.bucket, change.key.as_bytes());
    let Some((key, row)) = tables.first::<VersionRow>(&prefix)? else {
        change.show(tables, None);
        return Ok(());
    };
    let damaged = MetadataError::Row { table: "versions" };
    let (_, seq) = parse_version_key(&key).ok_or(damaged)?;
    if row.delete_marker || !change.shows(seq.0) {
        change.show(tables, None);
    } else {
        if row.null {
            tables.remove::<NullRow>(&change.object_key);
        }
        change.show(tables, Some(row.summary(seq)));
    }
    Ok(())
}

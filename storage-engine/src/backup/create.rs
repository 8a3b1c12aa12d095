//! Making a backup. The rows are copied first, because an index file grows as long as an old view of
//! it exists; the extents to copy are then read from those copies.

use coffer_types::{ExtentId, GroupId};
use futures::future::BoxFuture;
use zeroize::Zeroizing;

use super::packs::Packer;
use super::prune::Retention;
use super::repository::row_files_of;
use super::store_keys::last_with_key;
use super::table_copy::{TableCopy, candidates};
use super::tiers::TierCheck;
use super::writer::Writer;
use super::{BackupError, Progress, Repository, Snapshot, Stage, chunks, passphrase};
use crate::background::index_check::{self, NotPassed};
use crate::commit::Baseline;
use crate::format::backup::{Blob, Manifest, Rows, Summary, Tiered};
use crate::format::identity::CLUSTER;
use crate::index::{Position, TableId};
use crate::metadata::rows::{Row, StatsRow};
use crate::metadata::tables::{EXTENTS, TABLES};
use crate::metadata::{MetadataError, query};
use crate::model::all_groups;

/// How to make a backup.
#[derive(Default)]
pub struct BackupOptions {
    /// How many backups the target keeps, this one included; 0 for all.
    pub keep: usize,
    /// Whether to refuse an empty target, because it should have backups: its mount may be missing.
    pub continues: bool,
    /// Whether to go on although another copy of the store has made the last backup.
    pub takes_over: bool,
    /// If there is one, the store key goes along under it.
    pub passphrase: Option<Zeroizing<String>>,
    /// Whether to copy the bytes that are in tiers, too.
    pub includes_tiers: bool,
    /// See [`Summary::notes`].
    pub notes: Vec<String>,
}

/// A backup that is durable.
#[derive(Debug)]
pub struct Made {
    /// Its number in its target.
    pub number: u64,
    /// What it holds.
    pub summary: Summary,
    /// Whether it has the store key, under a passphrase.
    pub has_key: bool,
    /// If it lacks the key because that has changed: the last backup that includes its own.
    pub last_with_key: Option<u64>,
    /// Why older backups were not removed, if they were not.
    pub not_pruned: Option<BackupError>,
    /// How many of the extents that it lacks are on drives that are away, and not known to be damaged.
    pub unavailable: u64,
    /// Why it lacks data in a tier, or does not know whether that data is still there.
    pub tier_problem: Option<String>,
    /// Files of earlier backups that it has found damaged, and does not use.
    pub damaged_files: u64,
    /// Old backups that were kept only because the store made them on another volume.
    pub protected: usize,
    /// See [`Target::is_versioned`](crate::ports::Target::is_versioned).
    pub is_versioned: bool,
}

/// What is in the target before the commit.
struct Copied {
    /// Without its writer, its notes and the sealed key.
    manifest: Manifest,
    unavailable: u64,
    /// See [`Summary::unreached`].
    unreached: u64,
    tier_problem: Option<String>,
    /// The manifest of the backup that it builds on.
    previous: Option<Blob>,
}

impl Snapshot {
    /// Copies to the target what it lacks. Whatever an attempt has copied counts for the next one.
    pub fn back_up<'a>(
        self,
        repository: &'a Repository,
        options: BackupOptions,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<Made, BackupError>> {
        Box::pin(async move {
            let store = self.store.clone();
            if index_check::percent_done(&store).is_some() {
                progress.begin(Stage::Waiting, 0);
            }
            index_check::passed(&store).await.map_err(|reason| match reason {
                NotPassed::Damaged(why) => BackupError::Index(why),
                NotPassed::DrivesFailed => BackupError::Index(
                    "a drive failed before the index was verified; restart the server".to_owned(),
                ),
                NotPassed::Closing => BackupError::Stopped,
            })?;
            progress.begin(Stage::Preparing, 0);
            // Both write documents.
            let mut writer =
                self.term.scope(Writer::open(repository, &store, !options.continues)).await?;
            let made = self.term.scope(Box::pin(self.commit(&mut writer, options, progress))).await;
            writer.unlock().await;
            // A failed checkpoint closes the views of its index, which looks like a store that stops.
            made.map_err(|error| match (error, crate::status::failure(&store)) {
                (BackupError::Store(_), Some(failure)) => BackupError::Index(failure.why),
                (error, _) => error,
            })
        })
    }

    async fn commit(
        &self,
        writer: &mut Writer<'_>,
        options: BackupOptions,
        progress: &Progress,
    ) -> Result<Made, BackupError> {
        let repository = writer.repository;
        writer.lock().await?;
        let mut listed = repository.listed().await?;
        let last = repository.first_whole(&listed).await?;
        if options.continues && listed.is_empty() {
            return Err(BackupError::Emptied);
        }
        let link = match last.as_ref().filter(|_| !options.takes_over) {
            Some(last) => writer.lineage.follow(&last.writer, listed[0].number)?,
            None => None,
        };
        let mut retention = Retention {
            keep: options.keep,
            protected: link.map_or(0, |link| link.protected),
            last_with_key: last_with_key(repository, &listed).await?,
        };
        writer.look().await?;
        let damaged_files = match &last {
            Some(last) => writer.check(last, progress).await?,
            None => 0,
        };
        // So that a lower `keep` makes room in a full target. If it fails, so does the later one.
        if options.keep > 0 && listed.len() > options.keep {
            let _ = self.prune(writer, &listed, retention, false).await;
            writer.look().await?;
            listed.truncate(options.keep);
        }
        let Copied { mut manifest, unavailable, unreached, tier_problem, previous } =
            self.copy(writer, last.as_ref(), options.includes_tiers, progress).await?;
        self.confirm_term().await?;
        self.seal_key(&mut manifest, options.passphrase, last);
        if manifest.sealed_key.is_some() {
            retention.last_with_key = None;
        }
        manifest.summary.set_notes(options.notes, unreached);
        manifest.writer = writer.lineage.advance(link).await?;
        let number = listed.first().map_or(1, |it| it.number + 1);
        self.pin(&manifest).await?;
        listed.insert(0, writer.commit(number, &manifest).await?);
        let baseline = Baseline { manifest: listed[0].blob, changed: self.changed.clone() };
        self.store.baselines().replace(previous, baseline);
        progress.begin(Stage::Pruning, 0);
        let pruned = self.prune(writer, &listed, retention, true).await;
        Ok(Made {
            number,
            has_key: manifest.sealed_key.is_some(),
            last_with_key: retention.last_with_key,
            summary: manifest.summary,
            unavailable,
            tier_problem,
            damaged_files,
            protected: *pruned.as_ref().unwrap_or(&0),
            not_pruned: pruned.err(),
            is_versioned: repository.target.is_versioned(),
        })
    }

    /// Includes the store key under a new passphrase, or as the last backup has it.
    fn seal_key(
        &self,
        manifest: &mut Manifest,
        passphrase: Option<Zeroizing<String>>,
        last: Option<Manifest>,
    ) {
        let sealed = passphrase.map(|it| passphrase::seal(&self.store, &self.key, &it));
        let had_key = last.as_ref().is_some_and(|last| last.sealed_key.is_some());
        manifest.sealed_key =
            sealed.or_else(|| last.filter(|it| it.key == manifest.key)?.sealed_key);
        if had_key && manifest.sealed_key.is_none() {
            tracing::warn!(
                "the store key has changed, so backups to this target no longer include it: run \
                 `coffer backup create` once with --passphrase-file"
            );
        }
    }

    /// Copies rows and extents.
    async fn copy(
        &self,
        writer: &mut Writer<'_>,
        last: Option<&Manifest>,
        includes_tiers: bool,
        progress: &Progress,
    ) -> Result<Copied, BackupError> {
        progress.begin(Stage::Rows, 0);
        let mut summary = self.summary()?;
        let pieces = self.tier_counts()?;
        let is_included = includes_tiers && pieces.bytes > 0;
        summary.tiered = Tiered { bytes: pieces.bytes, is_included };
        let new_bytes = self.bytes_since(last, summary.tiered)?;
        let previous = last.map(|last| Blob::of(&last.encode()));
        let mut groups = Vec::new();
        for group in all_groups() {
            groups.push(self.copy_rows(writer, group, last, previous, progress).await?);
            self.held(|hold| hold.rows_copied(group))?;
        }
        let mut packer = Packer::new(self, writer, last, progress).await?;
        packer.includes_tiers = includes_tiers;
        progress.begin(Stage::Bytes, new_bytes.saturating_sub(packer.unfinished_bytes));
        for (group, rows) in all_groups().zip(&mut groups) {
            for chunk in &mut rows.chunks {
                chunk.packed = packer.pack(group, chunk).await?;
                summary.lacking += chunk.packed.as_ref().map_or(0, |packed| packed.lacking);
            }
        }
        let Packer { unavailable, mut unreached, mut tier_problem, .. } = packer;
        // If the hold has ended by now, nothing is missed.
        let _ = self.held(|hold| hold.copies_from(GroupId(u16::MAX), self.newer));
        if summary.tiered.left_out() > 0 {
            // A backup that refers to lost pieces must not replace one that has their bytes.
            let TierCheck { damaged, unchecked, problem } =
                self.check_tiers(writer, &groups).await?;
            // Those that were known to be damaged may be among the unchecked.
            let lacking = (damaged + unchecked).max(pieces.damaged);
            unreached = lacking - damaged.max(pieces.damaged);
            summary.lacking += lacking;
            tier_problem = problem;
            writer.lock().await?;
        }
        summary.written = writer.written;
        let identity = self.store.identity();
        // The backup of a cluster is that of a store without peers.
        let (features, store, key) =
            (self.store.marks() & !CLUSTER, identity.store, self.key.id().0);
        let (sealed_key, writer, newer) = (None, String::new(), self.newer);
        let manifest =
            Manifest { features, store, key, sealed_key, writer, newer, summary, groups };
        Ok(Copied { manifest, unavailable, unreached, tier_problem, previous })
    }

    async fn copy_rows(
        &self,
        writer: &mut Writer<'_>,
        group: GroupId,
        last: Option<&Manifest>,
        previous: Option<Blob>,
        progress: &Progress,
    ) -> Result<Rows, BackupError> {
        let Position { term, index, .. } = self.view(group)?.position();
        // A restored store takes its epochs from above this term.
        let term = term.max(self.next_epoch.map_or(0, |epoch| epoch.0.into()));
        // Only within one process does a position prove the rows: a copy of the store counts alike.
        let process = |id: ExtentId| (id.epoch, id.counter >> 32);
        if let Some(last) = last.filter(|last| process(last.newer) == process(self.newer))
            && let rows = &last.groups[usize::from(group.0)]
            && (rows.term, rows.index) == (term, index)
            && rows.chunks.iter().flat_map(row_files_of).all(|file| writer.has(file))
        {
            return Ok(rows.clone());
        }
        // This includes keys written after the snapshot. They do no harm: values come from its view.
        let keys = previous
            .and_then(|manifest| self.store.baselines().changed_since(manifest, group)?.read());
        let changed = keys.as_ref().map(|keys| keys.by_table(TABLES.len()));
        let mut all = Vec::new();
        for table in (0..).take(TABLES.len()).map(TableId) {
            let reusable = match (last, &changed) {
                (Some(last), Some(changed)) => {
                    let before = &last.groups[usize::from(group.0)].chunks;
                    candidates(before, table, &changed[usize::from(table.0)])
                }
                _ => Vec::new(),
            };
            let copy = TableCopy { snapshot: self, writer, progress, group, table };
            all.extend(copy.run(&reusable).await?);
        }
        Ok(Rows { term, index, chunks: all })
    }

    fn summary(&self) -> Result<Summary, BackupError> {
        let mut summary = Summary { time: self.time, ..Summary::default() };
        for group in self.store.data_groups() {
            summary.buckets += query::load(&self.view(GroupId::SYSTEM)?, group.0)?.buckets;
            let view = self.view(group)?;
            let mut rows = query::with_prefix(&view, StatsRow::TABLE, &[]);
            while let Some((_, StatsRow { counts, .. })) = query::next_row(&mut rows)? {
                summary.objects += counts.objects;
                summary.bytes += counts.bytes;
            }
        }
        Ok(summary)
    }

    /// About how many bytes were stored since the last backup.
    fn bytes_since(&self, last: Option<&Manifest>, tiered: Tiered) -> Result<u64, BackupError> {
        let Some(last) = last else {
            return Ok(crate::status::object_bytes(&self.store).saturating_sub(tiered.left_out()));
        };
        let saved = last.summary.tiered.bytes - last.summary.tiered.left_out();
        let mut bytes = (tiered.bytes - tiered.left_out()).saturating_sub(saved);
        let counter = if self.next_epoch.is_some() { 0 } else { last.newer.counter };
        let from = ExtentId { counter, ..last.newer }.to_bytes();
        for group in self.store.data_groups() {
            for row in chunks::rows_after(&self.view(group)?, EXTENTS, Some(&from)) {
                let (key, value) = row.map_err(MetadataError::from)?;
                bytes += chunks::extent(&key, &value)?.len;
            }
        }
        Ok(bytes)
    }
}

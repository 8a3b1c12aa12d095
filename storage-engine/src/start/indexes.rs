//! Opening the index of each group, or building it from its newest dump.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use coffer_types::GroupId;

use super::clean_stop::CleanStop;
use super::{Member, StartReport, refused};
use crate::commit::group_name;
use crate::drive::pool::SegmentPool;
use crate::error::OpenError;
use crate::index::{
    self, Index, IndexCopy, IndexOptions, IndexWriter, OpenIndexError, Position, RunOptions, dump,
    set_aside,
};
use crate::limits::Limits;
use crate::metadata::state_machine::Group;
use crate::metadata::tables::{RUN_TABLES, TABLES};
use crate::model::all_groups;
use crate::planted::PlantedBug;
use crate::ports::FileSystem;

/// The files of indexes and dumps on all drives.
pub(super) struct Indexes<'a> {
    members: &'a [Member],
    limits: &'a Limits,
    /// The drive on which each index is opened, unless its copies are adopted.
    homes: RefCell<BTreeMap<GroupId, &'a SegmentPool>>,
    /// The copies that a clean stop left identical. That holds only until the index is first opened.
    identical: RefCell<BTreeMap<GroupId, Vec<IndexCopy>>>,
}

/// Orders positions in a group's log. A history that was abandoned has an older term, no matter how
/// long it is.
pub(super) fn rank(position: Position) -> (u64, u64) {
    (position.term, position.index)
}

fn copy_on(pool: &SegmentPool, group: GroupId) -> IndexCopy {
    IndexCopy {
        slot: pool.slot(),
        file_system: Arc::clone(&pool.world().file_system),
        path: pool.paths().index(&group_name(group)),
    }
}

impl<'a> Indexes<'a> {
    /// Finds the copies that a clean stop has recorded. Opens no file.
    pub(super) fn find(
        members: &'a [Member],
        limits: &'a Limits,
        stop: Option<&CleanStop>,
    ) -> Self {
        let mut found =
            Self { members, limits, homes: RefCell::default(), identical: RefCell::default() };
        for group in all_groups() {
            let copies = stop.map(|stop| found.copies(stop, group)).unwrap_or_default();
            if !copies.is_empty() {
                found.identical.get_mut().insert(group, copies);
            }
        }
        found
    }

    /// The drive whose copy of an index is furthest ahead. Any other is only older. The first call
    /// opens every copy, so the index must not be open.
    fn home(&self, group: GroupId) -> &'a SegmentPool {
        let worth = |pool: &&SegmentPool| {
            let position =
                (self.members.len() > 1).then(|| self.position_on(pool, group)).flatten();
            (position.map(|it| (rank(it), it.sequence)), pool.can_checkpoint())
        };
        self.homes.borrow_mut().entry(group).or_insert_with(|| {
            let pools = self.members.iter().rev().map(|member| &*member.pool);
            pools.max_by_key(worth).expect("a store has a drive")
        })
    }

    fn copies(&self, stop: &CleanStop, group: GroupId) -> Vec<IndexCopy> {
        let holders = self.members.iter().filter(|member| stop.has_copy(member.pool.slot(), group));
        holders.map(|member| copy_on(&member.pool, group)).collect()
    }

    /// The copies of a long index that a crash has left at its newest commit, if there are several. A
    /// single one is verified and copied before the store serves: writes would end with its drive.
    fn newest_copies(&self, group: GroupId) -> Option<Vec<IndexCopy>> {
        // The background check needs space for the pages that change meanwhile.
        if self.members.len() < 2
            || !self.members.iter().all(|it| it.pool.can_checkpoint())
            || self.limits.index_check_max == u64::MAX
        {
            return None;
        }
        let newest = copy_on(self.home(group), group)
            .last_commit()
            .filter(|it| it.file_len > self.limits.index_check_max)?;
        let takes_any = self.limits.planted.is(PlantedBug::OlderIndexCopyAdopted);
        let mut copies: Vec<_> = self.members.iter().map(|it| copy_on(&it.pool, group)).collect();
        copies.retain(|copy| copy.last_commit().is_some_and(|it| it == newest || takes_any));
        (copies.len() > 1).then_some(copies)
    }

    fn file(&self, group: GroupId) -> (&Arc<dyn FileSystem>, PathBuf) {
        let home = self.home(group);
        (&home.world().file_system, home.paths().index(&group_name(group)))
    }

    fn options(&self, group: GroupId) -> IndexOptions {
        IndexOptions {
            name: group_name(group),
            tables: TABLES,
            cache_bytes: self.limits.index_cache,
            runs: RunOptions {
                tables: RUN_TABLES,
                run_len: self.limits.run_len(),
                from_the_start: self.limits.creates_runs,
                planted: self.limits.planted,
            },
        }
    }

    /// Opens a group's index. If the file is missing, damaged or of another group, or if `rebuild`
    /// gives a reason, a new index is built from the newest intact dump, or an empty one if there is
    /// no dump. The log that follows is replayed into it later.
    pub(super) fn open(
        &self,
        group: GroupId,
        rebuild: Option<&str>,
        report: &mut StartReport,
    ) -> Result<Group, OpenError> {
        let options = self.options(group);
        let identical = self.identical.borrow_mut().remove(&group);
        // After an error, the full check below finds out what is wrong.
        if rebuild.is_none()
            && let Some(copies) = identical.or_else(|| self.newest_copies(group))
            && let Ok((index, writer)) =
                Index::adopt(&copies, &options, self.limits.index_check_max)
        {
            return Ok(Group { id: group, index, writer });
        }
        let (file_system, path) = self.file(group);
        let opened = |(index, writer): (Index, IndexWriter)| {
            index.mirror().is_on(self.home(group).slot());
            Group { id: group, index, writer }
        };
        let is_there = file_system.exists(&path).map_err(|error| refused(&error))?;
        let why = match rebuild {
            Some(why) if is_there => why.to_owned(),
            Some(_) => OpenIndexError::Absent.to_string(),
            None => {
                // With several drives, this copy will replace the others.
                let most =
                    if self.members.len() > 1 { u64::MAX } else { self.limits.index_check_max };
                match Index::open_checked(file_system, &path, &options, most) {
                    Ok(found) => return Ok(opened(found)),
                    Err(
                        error @ (OpenIndexError::Absent
                        | OpenIndexError::Damaged(_)
                        | OpenIndexError::Foreign { .. }),
                    ) => error.to_string(),
                    Err(error) => return Err(refused(&error)),
                }
            }
        };
        if is_there {
            set_aside(file_system, &path).map_err(|error| refused(&error))?;
        }
        // One that is only to be rebuilt may be intact, and the last that knows of a loss.
        if rebuild.is_none() {
            index::make_room(file_system, &path).map_err(|error| refused(&error))?;
        }
        let built = opened(self.build(group, report)?);
        if !report.formatted {
            let (name, from) = (&options.name, built.index.view().position().index);
            let rebuilt =
                format!("{name}: {why}; rebuilt by replaying the log after command {from}");
            report.rebuilt_indexes.push(rebuilt);
        }
        Ok(built)
    }

    /// The position in the log up to which a group's index is complete, if it opens.
    pub(super) fn position(&self, group: GroupId) -> Option<Position> {
        self.position_on(self.home(group), group)
    }

    fn position_on(&self, pool: &SegmentPool, group: GroupId) -> Option<Position> {
        let options = self.options(group);
        index::position(&pool.world().file_system, &pool.paths().index(&options.name), &options)
            .ok()
    }

    /// Restores the index that was set aside.
    pub(super) fn put_back(&self, group: GroupId) -> Result<(), OpenError> {
        let (file_system, path) = self.file(group);
        index::put_back(file_system, &path).map_err(|error| refused(&error))
    }

    /// The position of a group's newest dump.
    pub(super) fn newest_dump(&self, group: GroupId) -> Result<Option<Position>, OpenError> {
        let mut newest = Vec::new();
        for Member { pool, .. } in self.members {
            let kept =
                dump::kept(&pool.world().file_system, &pool.paths().dumps(), &group_name(group));
            newest.extend(
                kept.map_err(|error| refused(&error))?.intact.first().map(|it| it.position),
            );
        }
        Ok(newest.into_iter().max_by_key(|position| rank(*position)))
    }

    fn build(
        &self,
        group: GroupId,
        report: &mut StartReport,
    ) -> Result<(Index, IndexWriter), OpenError> {
        let ((file_system, path), options, mut intact) =
            (self.file(group), self.options(group), Vec::new());
        for Member { pool, .. } in self.members {
            let survey = dump::newest_intact(file_system, &pool.paths().dumps(), &options.name);
            let survey = survey.map_err(|error| refused(&error))?;
            for (path, error) in &survey.damaged {
                report
                    .damage
                    .push(format!("the index snapshot {} is damaged: {error}", path.display()));
            }
            intact.extend(survey.intact);
        }
        match intact.iter().max_by_key(|dump| rank(dump.position)) {
            Some(found) => dump::restore(file_system, &found.path, &path, &options)
                .map_err(|error| refused(&error)),
            None => Index::create(file_system, &path, &options).map_err(|error| refused(&error)),
        }
    }
}

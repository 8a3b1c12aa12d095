//! The offline check: every index page, every row and counter, every dump, the log, and every byte
//! of versions and uploads. Problems are reported in words, with bucket and key.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;

use crate::commit::{DumpBook, group_name};
use crate::drive::layout::DrivePaths;
use crate::error::{OpenError, chain};
use crate::extents::Extent;
use crate::index::dump;
use crate::metadata::state_machine::StateMachines;
use crate::metadata::tables::EXTENTS;
use crate::metadata::{MetadataError, invariants, query};
use crate::model::all_groups;
use crate::ports::World;
use crate::shadow::ShadowFileSystem;
use crate::start::{
    self, DrivesBySlot, EngineConfig, Load, Loaded, Member, StartReport, check_bytes, refused,
};
use crate::tasks::blocking;

pub use crate::start::CheckReport;

/// Checks a stopped store. If the store is read-only or has an older format, everything that the
/// check has to write is kept in memory: up to a whole index, if one is damaged.
pub fn check(
    config: EngineConfig,
    world: World,
) -> BoxFuture<'static, Result<CheckReport, OpenError>> {
    Box::pin(async move {
        let work_world = world.clone();
        blocking(&world, move || run(config, work_world)).await?
    })
}

/// Rebuilds all indexes of a stopped store from dumps and log, and a lost identity of its drive
/// from the segments; returns what was rebuilt. If the log has lost commands and the loss is
/// accepted, each group continues with the index or dump that is furthest ahead.
pub fn rebuild_index(
    config: EngineConfig,
    world: World,
) -> BoxFuture<'static, Result<Vec<String>, OpenError>> {
    Box::pin(async move {
        let (asked, work_world) = (config.clone(), world.clone());
        let rebuilt = blocking(&world, move || rebuild(asked, work_world)).await?;
        if !config.accept_loss || !matches!(rebuilt, Err(OpenError::Lost(_))) {
            return rebuilt;
        }
        // The log itself has to record where it continues, so the store is opened and closed once.
        let (store, report) = match start::open(config, world).await {
            // Only its cluster can replace what a member has lost, and the first error says how.
            Err(OpenError::Member) => return rebuilt,
            opened => opened?,
        };
        start::close(&store).await.map_err(|error| refused(&error))?;
        Ok(told(report))
    })
}

fn rebuild(config: EngineConfig, world: World) -> Result<Vec<String>, OpenError> {
    let config = EngineConfig { accept_loss: false, ..config };
    let rebuild: BTreeSet<_> = all_groups().collect();
    // The pages of the old indexes need no check, because all indexes are rebuilt.
    let load = Load { rebuild, rebuild_shards: true, ..Load::of(world, config) };
    let Loaded { mut states, members, end, report, .. } = start::load_explained(load)?;
    // Otherwise the next start replays the end of the log again, and writes its last batch anew.
    if end.doubtful.is_none() {
        crate::commit::checkpoint_all(states.groups_mut()).map_err(|error| refused(&error))?;
    }
    for Member { pool, shards } in &members {
        shards.checkpoint_now().and(shards.close()).map_err(|error| refused(&error))?;
        // The other copies of the old indexes must not be opened in place of the new ones.
        for index in states.indexes().iter().filter(|it| it.mirror().slots() != [pool.slot()]) {
            let (fs, path) = (&pool.world().file_system, pool.paths().index(&index.options().name));
            if fs.exists(&path).map_err(|error| refused(&error))? {
                crate::index::set_aside(fs, &path).map_err(|error| refused(&error))?;
            }
        }
    }
    Ok(told(report))
}

/// Everything that was rebuilt, and everything that is missing or damaged.
fn told(report: StartReport) -> Vec<String> {
    [report.left_out, report.mended, report.rebuilt_indexes, report.damage, report.gone].concat()
}

fn run(config: EngineConfig, world: World) -> Result<CheckReport, OpenError> {
    let mut report = CheckReport::default();
    let config = EngineConfig { accept_loss: true, ..config };
    let shadow = (!is_writable(&config, &world) || start::has_older_format(&config, &world))
        .then(|| Arc::new(ShadowFileSystem::over(Arc::clone(&world.file_system))));
    let world = match &shadow {
        Some(shadow) => World { file_system: Arc::clone(shadow) as _, ..world },
        None => world,
    };
    let loaded = start::load(Load { only_checks: true, ..Load::of(world, config) })?;
    report.notes.extend(shadow.and_then(|shadow| shadow.unlocked()).map(|why| {
        format!(
            "the store is read-only, so it is unknown whether a server is running on it ({why}): \
             if there is one, stop it and check again"
        )
    }));
    report.notes.extend(loaded.report.left_out.iter().cloned());
    if DrivesBySlot::of(&loaded).is_ok_and(|drives| drives.topology.is_some()) {
        let note = "this is one node of a cluster, so only the shards on its own drives were read; \
                    `coffer scrub` and `coffer object unreadable` cover a running cluster";
        report.notes.push(note.to_owned());
    }
    report.missing_drives = loaded.segments.set().members().away().count();
    report.replayed_commands = loaded.report.replayed_commands;
    report.problems.extend(loaded.report.mended.iter().cloned());
    report.problems.extend(loaded.report.damage.iter().chain(&loaded.report.gone).cloned());
    // A damaged index is set aside; the following checks use the one that was built in its place.
    let indexes = loaded.report.rebuilt_indexes.iter();
    report.problems.extend(indexes.map(|why| format!("the index {why}")));
    check_dumps(&loaded, &mut report);
    for Member { pool, .. } in loaded.members.iter().filter(|it| it.pool.is_one_of_many()) {
        report.problems.extend(pool.headless().into_iter().map(|id| {
            let path = pool.paths().segment(id);
            format!("{} has no header: start the server, which replaces it", path.display())
        }));
    }
    let checked = check_tables(&loaded.states, &mut report)
        .and_then(|()| check_bytes(&loaded, &mut report, &|_, _, _| true))
        .and_then(|()| start::check_uploads(&loaded, &mut report))
        .and_then(|()| unnamed_bytes(&loaded).map(|bytes| report.unnamed_bytes = bytes));
    if let Err(error) = checked {
        report.problems.push(chain(&error));
    }
    if report.tiered_bytes > 0 {
        let bytes = report.tiered_bytes;
        report.notes.push(format!(
            "{bytes} bytes are in tiers, and were not read: `coffer scrub` looks for them there"
        ));
    }
    if report.healable > 0 {
        let shards = report.healable;
        report.problems.push(format!(
            "{shards} shards are damaged or missing, but their objects can be read: start the \
             server and run `coffer scrub` to heal them"
        ));
    }
    Ok(report)
}

/// Whether this process may write everything that a start has to write.
fn is_writable(config: &EngineConfig, world: &World) -> bool {
    let fs = &world.file_system;
    config.drives.iter().map(DrivePaths::new).all(|paths| {
        let written = [paths.root().to_owned(), paths.id(), paths.segments(), paths.indexes()];
        // After an I/O error, ext4 becomes read-only although its files still look writable. Only an
        // attempt shows it, and syncing is one that changes nothing.
        let refuses = |error: io::Error| error.kind() == io::ErrorKind::ReadOnlyFilesystem;
        let is_read_only = fs.sync_dir(paths.root()).is_err_and(refuses);
        // Unknown or missing is not the same as not permitted.
        !is_read_only && written.iter().all(|path| fs.is_writable(path).unwrap_or(true))
    })
}

fn check_dumps(loaded: &Loaded, report: &mut CheckReport) {
    let folders = loaded.members.iter().map(|member| member.pool.paths().dumps());
    for (folder, group) in folders.flat_map(|it| all_groups().map(move |group| (it.clone(), group)))
    {
        match dump::newest_intact(&loaded.world.file_system, &folder, &group_name(group)) {
            Ok(survey) => report.problems.extend(survey.damaged.iter().map(|(path, error)| {
                format!("the index snapshot {} is damaged: {}", path.display(), chain(error))
            })),
            Err(error) => report.problems.push(format!("index snapshots cannot be read: {error}")),
        }
    }
    let book = DumpBook::load(&loaded.segments);
    for group in book.iter().flat_map(DumpBook::missing) {
        report.problems.push(format!(
            "the index snapshots of {} are gone, so its index cannot be rebuilt: the next start writes them",
            group_name(group)
        ));
    }
}

fn unnamed_bytes(loaded: &Loaded) -> Result<u64, MetadataError> {
    let mut left: u64 = loaded.members.iter().map(|member| member.shards.live_bytes()).sum();
    let drives = DrivesBySlot::of(loaded)?;
    for (group, view) in loaded.states.views() {
        for row in query::with_prefix(&view, EXTENTS, &[]) {
            let (key, value) = row?;
            let Some(extent) = Extent::of_row(group, &key, &value)? else { continue };
            let here = extent.layout.drives.iter().filter_map(|slot| drives.get(*slot));
            left = left.saturating_sub(here.count() as u64 * extent.shard_len());
        }
    }
    Ok(left)
}

fn check_tables(states: &StateMachines, report: &mut CheckReport) -> Result<(), MetadataError> {
    let views: Vec<_> = states.views().collect();
    let Some(((_, system), groups)) = views.split_first() else { return Ok(()) };
    report.problems.append(&mut invariants::check_names(system, groups)?);
    for (_, view) in groups {
        report.problems.append(&mut invariants::check_group(view)?);
    }
    Ok(())
}

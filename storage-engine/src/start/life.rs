//! The life of a drive in a running store: it joins, fails and returns, is drained, and leaves.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use coffer_types::{DriveId, NodeId};

use super::StartReport;
use super::assemble::{has_left, why_unusable};
use super::history;
use super::member::{DriveIndex, LoadMember, Member};
use crate::background::cluster::space::{self, DrainEstimate};
use crate::background::cluster::throttle;
use crate::background::{self, presence, scrub};
use crate::backoff::Backoff;
use crate::drive::layout::member::{Content, MemberFolder};
use crate::drive::members::Members;
use crate::drive::pool::SegmentPool;
use crate::drive::{DriveRefused, LocalDrive, capacity, placement, ranges};
use crate::error::OpenError;
use crate::format::identity::Identity;
use crate::format::roster::{Roster, Seat, Slot};
use crate::jobs::Step;
use crate::ports::DriveError;
use crate::status;
use crate::store::Store;
use crate::tasks::{apart, blocking};

/// How many drives a store may ever have had.
const SLOTS_MAX: Slot = 1_000;
/// After so many checks of its folder a drive that has failed is tried again; after twice as many
/// each time that it has returned before.
const RETURN_AFTER: u32 = 5;

/// Why the drives were not changed, and what to do.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct DriveChangeError(String);

impl From<DriveError> for DriveChangeError {
    fn from(error: DriveError) -> Self {
        Self(error.to_string())
    }
}

impl From<OpenError> for DriveChangeError {
    fn from(error: OpenError) -> Self {
        Self(error.to_string())
    }
}

impl From<DriveRefused> for DriveChangeError {
    fn from(error: DriveRefused) -> Self {
        Self(why_unusable(&error).1)
    }
}

fn refuse<T>(root: &Path, why: &str) -> Result<T, DriveChangeError> {
    Err(DriveChangeError(format!("{} {why}", root.display())))
}

/// What draining a drive means.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drain {
    /// The bytes that it has.
    pub bytes: u64,
    /// How many drives may be lost before.
    pub parity_before: u8,
    /// And afterwards.
    pub parity_after: u8,
    /// The folders of the drives that stay, and about how many bytes more each will hold. In a
    /// cluster, the addresses of the nodes instead.
    pub gains: Vec<(String, u64)>,
}

/// The directories that an absolute path stands for. Those of a range that are in service already are
/// left out, so that a request that has failed halfway can be repeated.
pub(crate) async fn directories_to_add(
    store: &Store,
    path: &Path,
) -> Result<Vec<PathBuf>, DriveChangeError> {
    let (own, path) = (store.clone(), path.to_owned());
    let expand = move || {
        let fs = &*own.world().file_system;
        let all = ranges::expand(fs, Path::new(""), &path)
            .map_err(|error| DriveChangeError(error.to_string()))?;
        let serving = own.drives().serving();
        let in_service: Vec<_> = serving.iter().map(|it| fs.absolute(it.paths().root())).collect();
        let mut new = all.clone();
        new.retain(|root| !in_service.contains(&fs.absolute(root)));
        // If there is nothing to add, the attempt says why.
        Ok(if new.is_empty() { all } else { new })
    };
    blocking(store.world(), expand).await?
}

/// Takes a folder into service.
pub(crate) async fn add(store: &Store, root: &Path) -> Result<(), DriveChangeError> {
    let (own, root) = (store.clone(), store.world().file_system.absolute(root));
    apart(store.world(), async move { take(&own, &root, true).await }).await?
}

/// Blocks.
async fn take(store: &Store, root: &Path, may_join: bool) -> Result<(), DriveChangeError> {
    let folder = MemberFolder { world: store.world(), root, limits: store.limits() };
    if store.drives().set().is_read_only() {
        store.drives().members().may_write()?;
    }
    // Before the lock is taken, because the drive may hang.
    let own = store.clone();
    folder.in_time(move |folder| try_out(&own, folder, may_join))??;
    let _turn = store.drives().opening.lock().await;
    let drive = match known_slot(store, folder)? {
        Some(slot) => {
            close(store, slot);
            // The last drive stays open and locked until another one is back, and none can be.
            if store.drives().get(slot).is_some()
                && store.drives().members().roster.counted().eq([slot])
            {
                store.drives().needs_restart.store(true, Ordering::Relaxed);
                return refuse(
                    root,
                    "was the last drive in service, and is back: restart the server",
                );
            }
            let drive = open(store, folder, slot, false).await?;
            store.extents().catch_up(&*drive).await;
            // It may be at another path now. If too few are back yet, the next start writes that down.
            let _ = store
                .drives()
                .set()
                .change(|_, roster| {
                    sit(store.world(), roster, drive.pool());
                    Ok::<_, DriveError>(())
                })
                .await;
            drive
        }
        None if may_join => join(store, folder).await?,
        None => return refuse(root, "is empty"),
    };
    tracing::info!(drive = %root.display(), "a drive is in service");
    background::start_drive(store, &drive);
    Ok(())
}

/// Whether a folder could be taken into service, and takes a write.
fn try_out(
    store: &Store,
    folder: MemberFolder<'_>,
    may_join: bool,
) -> Result<(), DriveChangeError> {
    match known_slot(store, folder)? {
        Some(_) => {}
        None if may_join => seat_for(store, folder).and_then(|_| Ok(folder.check_room()?))?,
        None => return refuse(folder.root, "is empty"),
    }
    Ok(folder.probe().map_err(DriveRefused::io("write to", folder.root))?)
}

/// The slot of the member that has returned to a folder; `None` if the folder can join.
fn known_slot(store: &Store, folder: MemberFolder<'_>) -> Result<Option<Slot>, DriveChangeError> {
    let (root, ours) = (folder.root, store.identity());
    let is_file = || {
        let id = store.world().file_system.folder_id(root);
        id.is_err_and(|error| error.kind() == std::io::ErrorKind::NotADirectory)
    };
    let content = match folder.content() {
        Err(DriveRefused::IdentityLost { .. }) if is_file() => {
            return refuse(root, "is not a directory: name an empty directory");
        }
        content => content?,
    };
    let found = match content {
        Content::Absent => {
            return refuse(root, "does not exist on the server's machine: create or mount it");
        }
        Content::Empty => return Ok(None),
        Content::Drive(found) => found,
    };
    let members = store.drives().members();
    if store.cluster().is_some() && found.store == ours.store && found.node != ours.node {
        return refuse(
            root,
            "belongs to another node of this cluster: return it, or name an empty directory",
        );
    }
    if (found.store, found.node) != (ours.store, ours.node) {
        return refuse(root, "belongs to another store: name an empty directory");
    }
    match members.roster.slot(found.drive) {
        Some(slot) if !members.roster.has(slot) => Err(DriveChangeError(has_left(root))),
        Some(slot) if members.serves(slot) || !members.roster.is_many() => refuse(
            root,
            "is a drive of this store already, or a copy of one: name an empty directory",
        ),
        _ if history::has_parted(&members.roster, &found) => Err(parted(&members, root)),
        slot => Ok(slot),
    }
}

fn parted(members: &Members, root: &Path) -> DriveChangeError {
    let others = members.roster.names(members.in_service().map(|pool| pool.slot()));
    DriveChangeError(history::refusal(&root.display().to_string(), &others))
}

/// Loads a drive, and starts its writers.
async fn open(
    store: &Store,
    folder: MemberFolder<'_>,
    slot: Slot,
    is_new: bool,
) -> Result<Arc<LocalDrive>, DriveChangeError> {
    let ours = Identity {
        roster: store.drives().members().roster.clone(),
        incompatible: store.marks(),
        ..store.identity().clone()
    };
    let open = || {
        let (ours, key) = (ours.clone(), store.key());
        folder.in_time(move |folder| folder.open(&ours, &key, is_new))?
    };
    let mut opened = open();
    // Its lock is released when the last task has let go of it.
    for _ in 0..2 * RETURN_AFTER {
        if matches!(opened, Err(DriveRefused::Locked { .. })) && !store.is_closing() {
            store.sleep(store.limits().look_every / 4).await;
            opened = open();
        }
    }
    let (opened, MemberFolder { world, limits, .. }) = (opened?, folder);
    if store.local().keeps_key {
        folder.keep_key(&store.key())?;
    }
    let how = LoadMember { world, limits, drive_index: DriveIndex::Recover, only_checks: false };
    let Member { pool, shards } = how.scanned(opened, slot, &mut StartReport::default())?;
    if history::goes_beyond(&ours.roster, &pool).map_err(DriveChangeError)? {
        return Err(parted(&store.drives().members(), folder.root));
    }
    // It may have been away when the store was upgraded, or became a member of a cluster.
    pool.add_marks(ours.incompatible);
    pool.write_roster(&ours.roster).map_err(DriveRefused::io("write to", folder.root))?;
    let log = &store.local().log.segments;
    log.adopt_returned(&pool);
    let drive = Arc::new(LocalDrive::start(limits, &pool, &shards, log, store.epoch().0.into()));
    store.dump_book().forget(slot);
    scrub::rejoin(&drive);
    if let Err(error) = store.drives().insert(&drive).await {
        drive.close().await;
        return Err(error.into());
    }
    if store.is_closing() {
        drive.close().await;
    }
    Ok(drive)
}

/// Lets go of a drive that has failed or left. Its lock and its files are released when it answers.
fn close(store: &Store, slot: Slot) {
    let Some(drive) = store.drives().get(slot) else { return };
    // One that has failed may hang.
    let is_departing = !store.drives().members().roster.has(slot) && !drive.pool().has_failed();
    drive.pool().health().fail("it is no member");
    presence::note_failure(store, &drive);
    store.drives().remove(slot);
    let left = is_departing.then(|| store.clone());
    let close = async move {
        // While its files are open, so that it cannot be unmounted before.
        if let Some(store) = left {
            erase_secrets(&store, drive.paths().root(), drive.pool().drive());
        }
        drive.close().await;
        // What it has not written is found again by a scan.
        let _ = drive.shards().close();
    };
    store.world().runtime.spawn_writer("drives", Box::pin(close));
}

/// Erases the secrets of a drive that has left. The drives in service get its store keys. Blocks.
pub(super) fn erase_secrets(store: &Store, root: &Path, id: DriveId) {
    let folder = MemberFolder { world: store.world(), root, limits: store.limits() };
    // Its replacement may be mounted there by now.
    if !matches!(folder.content(), Ok(Content::Drive(found)) if found.drive == id) {
        return;
    }
    let staying = store.drives().serving();
    folder.erase_secrets(store.local().keeps_key, |contents| {
        if staying.is_empty() {
            return Err(std::io::Error::other("no other drive is in service"));
        }
        staying.iter().try_for_each(|drive| {
            MemberFolder { root: drive.paths().root(), ..folder }.keep_copy(contents)
        })
    });
}

/// Closes the drives that have left, and those that have failed unless they have something to
/// rescue: only then can they be unmounted.
fn close_unneeded(store: &Store) {
    let Ok(_turn) = store.drives().opening.try_lock() else { return };
    let failed: Vec<_> = store.drives().members().away().collect();
    let is_rescued = store.extents().is_counted() && !store.extents().census().needs_rescue;
    let members = store.drives().members();
    for drive in store.drives().all() {
        if !members.roster.has(drive.slot()) {
            tracing::info!(drive = %drive.paths().root().display(), "a drive has left the store");
            scrub::hand_over(store, &drive);
            close(store, drive.slot());
        } else if is_rescued && failed.contains(&drive.slot()) && members.in_service().count() > 0 {
            close(store, drive.slot());
        }
    }
}

async fn join(
    store: &Store,
    folder: MemberFolder<'_>,
) -> Result<Arc<LocalDrive>, DriveChangeError> {
    let (slot, replaced) = seat_for(store, folder)?;
    store.drives().set().go_on_degraded().await?;
    let drive = open(store, folder, slot, true).await?;
    // A member's own parity applies only to its metadata.
    let stored = if store.cluster().is_some() { 0 } else { status::object_bytes(store) };
    let joined = store.drives().set().change(|members, roster| {
        let parity_before = members.parity_for(roster);
        roster.drives.push(drive.pool().drive());
        roster.seats.resize(roster.drives.len(), Seat::default());
        members.pools().for_each(|pool| sit(store.world(), roster, pool));
        if let Some(replaced) = replaced {
            roster.seats[usize::from(replaced)].is_draining = true;
        }
        // Otherwise one more drive could stop the store before any has a copy.
        roster.seats[usize::from(slot)].is_behind = roster.parity == 0;
        // Whoever adds a drive to a full store wants space, which a higher parity would take away.
        let parity = members.parity_for(roster);
        if parity > parity_before.max(1) {
            let mut staying = store.drives().all();
            staying.retain(|it| !it.pool().has_failed() && !roster.is_draining(it.slot()));
            roster.is_parity_held = !capacity::affords_parity(&staying, stored, parity);
        }
        Ok::<_, DriveError>(())
    });
    if let Err(error) = joined.await {
        close(store, slot);
        return Err(error.into());
    }
    Ok(drive)
}

/// The slot of a new drive, and the missing one whose place it takes.
fn seat_for(
    store: &Store,
    folder: MemberFolder<'_>,
) -> Result<(Slot, Option<Slot>), DriveChangeError> {
    let (members, root) = (store.drives().members(), folder.root);
    let roster = &members.roster;
    members.may_grow()?;
    let fs = &store.world().file_system;
    let is_drive = |id| {
        members.in_service().any(|it| fs.folder_id(it.paths().root()).is_ok_and(|own| own == id))
    };
    if root.ancestors().filter_map(|folder| fs.folder_id(folder).ok()).any(is_drive) {
        return refuse(root, "is in the directory of another drive: name one of its own");
    }
    let is_mount = fs.is_mount_point(root).map_err(DriveRefused::io("access", root))?;
    let was_here = |slot: &Slot| root == Path::new(&roster.names([*slot]));
    let fits = |slot: &Slot| is_mount || roster.seat(*slot).is_none_or(|seat| !seat.is_mount);
    if !is_mount && was_mount_point(roster, root) {
        return refuse(
            root,
            "was a mount point and is none now, so it is not used: mount its drive",
        );
    }
    let missing = members.away().filter(|slot| !roster.is_draining(*slot) && fits(slot));
    match Slot::try_from(roster.drives.len()) {
        Ok(slot) if slot < SLOTS_MAX => Ok((slot, missing.max_by_key(was_here))),
        _ => refuse(root, "cannot join: the store has had too many drives"),
    }
}

/// Whether the last drive at this absolute path was mounted there.
pub(super) fn was_mount_point(roster: &Roster, root: &Path) -> bool {
    roster
        .seats
        .iter()
        .rfind(|seat| root == Path::new(&seat.path))
        .is_some_and(|seat| seat.is_mount)
}

/// Notes in a roster where a drive is.
pub(super) fn sit(world: &crate::ports::World, roster: &mut Roster, pool: &SegmentPool) {
    if let Some(seat) = roster.seats.get_mut(usize::from(pool.slot())) {
        seat.path = world.file_system.absolute(pool.paths().root()).to_string_lossy().into_owned();
        (seat.is_mount, seat.is_unsought) = (pool.is_mount(), false);
    }
}

/// Notes in a roster where the drives of a start are. If all have moved, this may be a copy of the
/// store, and a missing drive that is not `named` would be found among those of the original.
pub(super) fn sit_all(world: &crate::ports::World, members: &Members, named: &[PathBuf]) -> Roster {
    let (old, mut roster) = (&members.roster, members.roster.clone());
    members.pools().for_each(|pool| sit(world, &mut roster, pool));
    let have_moved = members.pools().all(|it| roster.names([it.slot()]) != old.names([it.slot()]));
    for slot in members.away().filter(|_| old.is_many()) {
        let seat = &mut roster.seats[usize::from(slot)];
        let is_it = |root: &PathBuf| world.file_system.absolute(root) == Path::new(&seat.path);
        seat.is_unsought = (seat.is_unsought || have_moved) && !named.iter().any(is_it);
    }
    roster
}

/// Takes drives back that have returned to their folders, and lets go of those that have left.
pub(super) async fn watch(store: Store) {
    let first_wait = store.limits().look_every * RETURN_AFTER;
    let waits = Backoff::new(first_wait, first_wait * 1_024);
    let mut returns = BTreeMap::<Slot, Arc<AtomicU32>>::new();
    loop {
        store.sleep(store.limits().look_every).await;
        let step = Step::begin();
        let (roster, now) =
            (store.drives().members().roster.clone(), store.world().clock.monotonic());
        close_unneeded(&store);
        let absences = store.drives().absences().clone();
        let is_sought =
            |slot| roster.has(slot) && roster.seat(slot).is_some_and(|it| !it.is_unsought);
        for (slot, absence) in absences.into_iter().filter(|(slot, _)| is_sought(*slot)) {
            // Each drive is tried by a task of its own, because it may hang; the task has a clone.
            let returns = Arc::clone(returns.entry(slot).or_default());
            let wait = waits.pause_after(returns.load(Ordering::Relaxed));
            if Arc::strong_count(&returns) == 2 && now >= absence.since + wait {
                let (own, root) = (store.clone(), roster.names([slot]).into());
                let attempt = async move {
                    returns.fetch_add(try_again(&own, slot, root).await.into(), Ordering::Relaxed);
                };
                store.world().runtime.spawn("return", background::until_closing(&store, attempt));
            }
        }
        step.succeed();
    }
}

/// Returns whether the drive is in its folder.
async fn try_again(store: &Store, slot: Slot, root: PathBuf) -> bool {
    let (own, path) = (store.clone(), root.clone());
    let look = move || {
        let folder = MemberFolder { world: own.world(), root: &path, limits: own.limits() };
        let found = known_slot(&own, folder);
        if let (Err(error), Ok(true)) = (&found, own.world().file_system.exists(&path)) {
            own.drives().absences().entry(slot).and_modify(|it| it.why = error.to_string());
        }
        found.is_ok_and(|found| found == Some(slot)) && folder.probe().is_ok()
    };
    if store.drives().set().is_read_only() || !blocking(store.world(), look).await.unwrap_or(false)
    {
        return false;
    }
    let own = store.clone();
    if let Ok(Err(error)) =
        apart(store.world(), async move { take(&own, &root, false).await }).await
    {
        tracing::info!(%error, "a drive could not be taken back");
        store.drives().absences().entry(slot).and_modify(|it| it.why = error.to_string());
    }
    true
}

/// The member at a path; of two, the newer one.
fn find(store: &Store, roster: &Roster, root: &Path) -> Result<Slot, DriveChangeError> {
    if !roster.is_many() {
        return refuse(
            root,
            "cannot be drained, the store has only one drive: add another one first",
        );
    }
    let root = store.world().file_system.absolute(root);
    let found = roster.slots().filter(|slot| root == Path::new(&roster.names([*slot]))).last();
    let all = || format!("is no drive of this store, which has {}", roster.names(roster.slots()));
    found.map_or_else(|| refuse(&root, &all()), Ok)
}

pub(crate) fn preview(store: &Store, root: &Path) -> Result<Drain, DriveChangeError> {
    let members = store.drives().members();
    members.may_write()?;
    mark_draining(store, &members, &mut members.roster.clone(), root)
}

pub(crate) async fn drain(store: &Store, root: &Path) -> Result<Drain, DriveChangeError> {
    let mut drain = Drain::default();
    let mark = |members: &_, roster: &mut _| {
        mark_draining(store, members, roster, root).map(|it| drain = it)
    };
    store.drives().set().change(mark).await?;
    Ok(drain)
}

pub(crate) async fn cancel(store: &Store, root: &Path) -> Result<(), DriveChangeError> {
    let cancelled = store.drives().set().change(|_, roster| {
        let slot = find(store, roster, root)?;
        let was_draining = std::mem::take(&mut roster.seats[usize::from(slot)].is_draining);
        if was_draining { Ok(()) } else { refuse(root, "is not being drained") }
    });
    cancelled.await
}

/// Sets the share of its time that the mover works while clients are served.
pub(crate) async fn set_pace(store: &Store, percent: u8) -> Result<(), DriveChangeError> {
    let refuse = |why: &str| Err(DriveChangeError(why.to_owned()));
    if store.cluster().is_some() && percent <= 100 {
        return throttle::set(store, percent).await.or_else(|error| refuse(&error.to_string()));
    }
    let set = store.drives().set().change(|_, roster| {
        if !roster.is_many() && store.cluster().is_none() {
            return refuse("a store of one drive moves nothing: add another drive first");
        }
        if percent > 100 {
            return refuse("the throttle is a percentage: give a number from 0 to 100");
        }
        roster.pace = Some(percent);
        Ok(())
    });
    set.await
}

fn mark_draining(
    store: &Store,
    members: &Members,
    roster: &mut Roster,
    root: &Path,
) -> Result<Drain, DriveChangeError> {
    let (slot, parity_before) = (find(store, roster, root)?, members.parity_for(roster));
    if members.in_service().any(|pool| pool.slot() != slot && roster.is_draining(pool.slot())) {
        return refuse(root, "has to wait, another drive is being drained: see `coffer status`");
    }
    // Of a pair, the other drive goes on alone.
    let is_pair = roster.is_pair();
    let seat = &mut roster.seats[usize::from(slot)];
    (seat.is_draining, seat.is_behind) = (true, seat.is_behind || is_pair);
    let parity_after = members.parity_for(&Roster { parity: 0, ..roster.clone() });
    roster.parity = roster.parity.min(if is_pair { 0 } else { parity_after });
    let stays = |slot: &Slot| members.serves(*slot) && !roster.is_draining(*slot);
    let missing = roster.counted().filter(|slot| !members.serves(*slot)).count();
    if roster.counted().filter(stays).count() <= roster.parity.into()
        || missing > roster.parity.into()
    {
        return refuse(
            root,
            "cannot be drained, too few drives would be left: add one, and wait until `coffer status` says that the store is healthy",
        );
    }
    if let Some(cluster) = store.extents().cluster() {
        // Its shards may go to any node, and the parity that matters is the cluster's.
        let view = cluster.view();
        let estimate =
            space::estimate_drain(&view, status::totals(store), |drive| drive.local == Some(slot));
        check_capacity(&root.display().to_string(), &estimate)?;
        return Ok(Drain {
            bytes: store.drives().get(slot).map_or(0, |drive| drive.shards().live_bytes()),
            parity_before: view.topology.parity,
            parity_after: estimate.parity,
            gains: estimate.gains,
        });
    }
    let drives = store.drives().serving();
    let left: Vec<_> = drives.iter().filter(|it| stays(&it.slot())).cloned().collect();
    let rooms = capacity::sizes(&left);
    let stored = capacity::max_object_bytes(&drives, members.parity());
    let shares = placement::shares(stored, &rooms, parity_after);
    let fits = placement::usable(rooms, parity_after);
    if fits < stored {
        let (stored, fits) = (stored >> 20, fits >> 20);
        return refuse(
            root,
            &format!(
                "cannot be drained, the other drives can hold about {fits} MiB of up to {stored} MiB: add a drive, or delete something"
            ),
        );
    }
    let gain = |(it, share): (&Arc<LocalDrive>, u64)| {
        (roster.names([it.slot()]), share.saturating_sub(it.shards().live_bytes()))
    };
    let gains: Vec<_> = left.iter().zip(shares).map(gain).collect();
    // What a missing drive had is known only from what the others lack.
    let lacked = || gains.iter().map(|(_, bytes)| bytes).sum();
    let bytes = store.drives().get(slot).map_or_else(lacked, |it| it.shards().live_bytes());
    Ok(Drain { bytes, parity_before, parity_after, gains })
}

/// Fails if the other nodes of the cluster cannot hold everything.
pub(crate) fn check_node_drain(store: &Store, node: NodeId) -> Result<(), DriveChangeError> {
    let Some(cluster) = store.extents().cluster() else { return Ok(()) };
    let (view, objects) = (cluster.view(), status::totals(store));
    check_capacity("the node", &space::estimate_drain(&view, objects, |drive| drive.node == node))
}

fn check_capacity(subject: &str, estimate: &DrainEstimate) -> Result<(), DriveChangeError> {
    if estimate.stored <= estimate.capacity {
        return Ok(());
    }
    Err(DriveChangeError(format!(
        "{subject} cannot be drained, the other drives in service can hold about {} MiB of up to \
         {} MiB: add a node or a drive, or delete something",
        estimate.capacity >> 20,
        estimate.stored.div_ceil(1 << 20),
    )))
}

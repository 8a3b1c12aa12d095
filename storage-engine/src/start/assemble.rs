//! From the folders that were named to the drives of one store. Everything here blocks.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::accepted::MEMBER_ADVICE;
use super::loss::Loss;
use super::member::{LoadMember, Member};
use super::{EngineConfig, StartReport, history, refused};
use crate::drive::DriveRefused;
use crate::drive::drives::Absence;
use crate::drive::health::Fault;
use crate::drive::layout::member::{Content, MemberFolder};
use crate::error::{OpenError, chain};
use crate::format::clean_stop::StopRecord;
use crate::format::identity::{CLUSTER, Identity};
use crate::format::roster::{Roster, Slot};
use crate::format::store_key::StoreKey;
use crate::limits::Limits;
use crate::ports::World;

const NOT_FOUND: &str = "it was not found at the start; if it does not return by itself, name it with \
                         `coffer drive add PATH`";

/// What the folders hold.
pub(super) struct Folders<'a> {
    world: &'a World,
    limits: &'a Limits,
    drives: Vec<(PathBuf, Identity)>,
    empty: Vec<PathBuf>,
    absent: Vec<PathBuf>,
    unreadable: Vec<(PathBuf, DriveRefused)>,
}

/// The drives of a store that has several.
pub(super) struct Assembled {
    pub(super) key: StoreKey,
    pub(super) members: Vec<Member>,
    pub(super) absences: BTreeMap<Slot, Absence>,
    pub(super) stop_records: BTreeMap<Slot, StopRecord>,
}

fn refuse<T>(why: &str) -> Result<T, OpenError> {
    Err(OpenError::Refused(format!("{why}; nothing was changed")))
}

impl<'a> Folders<'a> {
    /// Looks into the folders that are named, and where the roster has last seen the others.
    pub(super) fn look(
        world: &'a World,
        limits: &'a Limits,
        named: &[PathBuf],
    ) -> Result<Self, OpenError> {
        let fs = &world.file_system;
        let (drives, empty, absent, unreadable) = Default::default();
        let mut all = Self { world, limits, drives, empty, absent, unreadable };
        for (at, root) in named.iter().enumerate() {
            // Without the only folder that is named, not even the others are known.
            let folder = all.folder(root);
            let content = if named.len() > 1 { folder.content_in_time() } else { folder.content() };
            let is_same = |other: &&PathBuf| {
                let ids = fs.folder_id(other).ok().zip(fs.folder_id(root).ok());
                ids.map_or_else(|| fs.absolute(other) == fs.absolute(root), |(a, b)| a == b)
            };
            if let Some(other) = named[..at].iter().find(is_same) {
                return refuse(&format!(
                    "{} and {} are the same directory: name it once",
                    other.display(),
                    root.display()
                ));
            }
            match content {
                Ok(Content::Drive(identity)) => all.add(root, *identity)?,
                Ok(Content::Empty) => all.empty.push(root.clone()),
                Ok(Content::Absent) => all.absent.push(root.clone()),
                Err(error) if named.len() == 1 || is_of_one_drive(&error, root) => {
                    all.unreadable.push((root.clone(), error));
                }
                Err(error) => return Err(refused(&error)),
            }
        }
        while let Some((root, identity)) = all.unnamed() {
            all.add(&root, identity)?;
        }
        Ok(all)
    }

    fn folder<'f>(&'f self, root: &'f Path) -> MemberFolder<'f> {
        MemberFolder { world: self.world, root, limits: self.limits }
    }

    fn add(&mut self, root: &Path, new: Identity) -> Result<(), OpenError> {
        for (other, known) in &self.drives {
            let both = format!("{} and {}", other.display(), root.display());
            let is_member = (known.incompatible | new.incompatible) & CLUSTER != 0;
            if known.store == new.store && known.node != new.node && is_member {
                return refuse(&format!(
                    "{both} belong to different nodes of a cluster: give each node only its own \
                     drives"
                ));
            }
            if (known.store, known.node) != (new.store, new.node) {
                return refuse(&format!(
                    "{both} belong to different stores: name the drives of one"
                ));
            }
            if known.drive == new.drive {
                return refuse(&format!(
                    "{both} are copies of the same drive: name the one that was used last, and an \
                     empty directory for a new drive"
                ));
            }
        }
        self.drives.push((root.to_owned(), new));
        Ok(())
    }

    /// A member that is where the roster says. Not if any has moved: it may be a copy of the store,
    /// which must not meet the drives of the original.
    fn unnamed(&mut self) -> Option<(PathBuf, Identity)> {
        let roster = self.newest()?.roster;
        let seat = |id| roster.seat(roster.slot(id)?);
        let has_moved = |(root, it): &(PathBuf, Identity)| {
            seat(it.drive)
                .is_some_and(|seat| self.world.file_system.absolute(root) != Path::new(&seat.path))
        };
        let ids = roster.slots().map(|slot| roster.drives[usize::from(slot)]);
        let unnamed =
            ids.filter(|id| self.drives.iter().all(|it| it.1.drive != *id && !has_moved(it)));
        let path = |id| seat(id).filter(|seat| !seat.is_unsought).map(|it| PathBuf::from(&it.path));
        let unnamed: Vec<_> = unnamed.filter_map(|id| Some((id, path(id)?))).collect();
        for (id, root) in unnamed {
            if self.error_in(&root).is_some() {
                continue;
            }
            match self.folder(&root).content_in_time() {
                Ok(Content::Drive(found)) if found.drive == id => return Some((root, *found)),
                Ok(_) => {}
                Err(error) => self.unreadable.push((root, error)),
            }
        }
        None
    }

    /// Why the folder with this absolute path could not be read.
    fn error_in(&self, path: &Path) -> Option<&DriveRefused> {
        let is_it = |root: &Path| self.world.file_system.absolute(root) == path;
        self.unreadable.iter().find(|(root, _)| is_it(root)).map(|(_, error)| error)
    }

    /// The identity with the newest roster, and in it the highest numbers that any drive has.
    pub(super) fn newest(&self) -> Option<Identity> {
        let all = || self.drives.iter().map(|(_, identity)| identity);
        let mut newest = all().max_by_key(|identity| identity.roster.epoch)?.clone();
        // Marks are written without a new roster.
        newest.incompatible |= all().fold(0, |bits, drive| bits | drive.incompatible) & !CLUSTER;
        let Roster { start, starts, epoch, .. } = &mut newest.roster;
        for Identity { roster, .. } in all().filter(|identity| identity.roster.is_many()) {
            start.term = start.term.max(roster.start.term);
            start.generation = start.generation.max(roster.start.generation);
            roster.starts.after(epoch.term).for_each(|it| starts.add(it));
        }
        Some(newest)
    }

    pub(super) fn all_have_marks(&self, marks: u64) -> bool {
        self.drives.iter().all(|(_, identity)| identity.has_marks(marks))
    }

    /// The directories of the drives that have not left.
    pub(super) fn members(&self) -> Vec<&Path> {
        let removed = self.newest().map(|newest| newest.roster.removed).unwrap_or_default();
        let members = self.drives.iter().filter(|(_, it)| !removed.contains(&it.drive));
        members.map(|(root, _)| root.as_path()).collect()
    }

    /// How many of the folders are drives.
    pub(super) fn drive_count(&self) -> usize {
        self.drives.len()
    }

    /// The folder of a store that has one drive so far, or none. For a new store all are created.
    pub(super) fn only(
        &mut self,
        named: &[PathBuf],
        may_format: bool,
    ) -> Result<PathBuf, OpenError> {
        let Some(first) = named.first() else { return refuse("no drive is named") };
        if named.len() == 1 {
            (self.empty, self.absent) = Default::default();
            return Ok(first.clone());
        }
        if let Some((_, error)) = self.unreadable.first() {
            return Err(refused(error));
        }
        if let Some(Identity { roster, .. }) = self.newest() {
            let only = self.drives.iter().find(|(_, it)| roster.slot(it.drive).is_some());
            let missing = || {
                refuse(
                    "the drive that holds this store is not among these directories: name it, too",
                )
            };
            return only.map_or_else(missing, |(root, _)| Ok(root.clone()));
        }
        for folder in named.iter().filter(|_| may_format).map(|root| self.folder(root)) {
            folder.create().and_then(|()| folder.check_room()).map_err(|error| refused(&error))?;
        }
        (self.empty, self.absent) = (named[1..].to_vec(), Vec::new());
        Ok(first.clone())
    }

    /// The drives that get another key. Not while one is missing that may have the old one.
    pub(super) fn for_new_key(mut self, config: &EngineConfig) -> Result<Vec<PathBuf>, OpenError> {
        let Some(Identity { roster, .. }) = self.newest().filter(|it| it.roster.is_many()) else {
            return Ok(vec![self.only(&config.drives, false)?]);
        };
        self.drives.retain(|(_, it)| roster.slot(it.drive).is_some_and(|slot| roster.has(slot)));
        let is_missing =
            |slot: &Slot| self.drives.iter().all(|it| roster.slot(it.1.drive) != Some(*slot));
        let missing = roster.names(roster.slots().filter(is_missing));
        if !missing.is_empty() && !config.protection.accept_degraded {
            return refuse(&format!(
                "the key may still be on {missing}: bring every drive back or, if that is \
                 impossible, add --accept-degraded"
            ));
        }
        Ok(self.drives.into_iter().map(|(root, _)| root).collect())
    }

    /// The folders that are to join. Says why each of the others is not used.
    pub(super) fn joining(&self, roster: &Roster, report: &mut StartReport) -> Vec<PathBuf> {
        let is_seat = |root: &Path| {
            let root = self.world.file_system.absolute(root);
            roster
                .slots()
                .filter_map(|slot| roster.seat(slot))
                .any(|seat| root == Path::new(&seat.path))
        };
        let absent = self.absent.iter().filter(|root| !is_seat(root));
        report.left_out.extend(absent.map(|root| {
            format!("{} does not exist: create it, if it is to become a drive", root.display())
        }));
        let unreadable =
            self.unreadable.iter().filter(|(root, _)| !is_seat(root) && roster.is_many());
        report.left_out.extend(unreadable.map(|(_, error)| why_unusable(error).1));
        let removed = self.drives.iter().filter(|(_, it)| roster.removed.contains(&it.drive));
        for (root, identity) in removed {
            report.left_out.push(has_left(root));
            // One that the store had to go on without may have later writes, and needs its key.
            let seat = roster.slot(identity.drive).and_then(|slot| roster.seat(slot));
            if seat.is_some_and(|seat| seat.left_at.is_none()) {
                report.departed.push((root.clone(), identity.drive));
            }
        }
        let unseated = self.drives.iter().filter(|(_, it)| roster.slot(it.drive).is_none());
        unseated.map(|(root, _)| root).chain(&self.empty).cloned().collect()
    }

    /// Loads the members of a roster. One that cannot be loaded is missing.
    pub(super) fn load(
        &self,
        newest: &Identity,
        config: &EngineConfig,
        how: LoadMember<'_>,
        report: &mut StartReport,
    ) -> Result<Assembled, OpenError> {
        let (roster, key) = (&newest.roster, self.key(newest, config)?);
        let found = |slot| self.drives.iter().find(|(_, it)| roster.slot(it.drive) == Some(slot));
        let parted =
            self.drives.iter().map(|(root, it)| (&**root, history::has_parted(roster, it)));
        history::check(parted).or_else(|why| refuse(&why))?;
        let (mut members, mut absences) = (Vec::new(), BTreeMap::new());
        let mut stop_records = BTreeMap::new();
        // A server that has ended keeps the lock of a drive that hangs. No server can write with one
        // drive, except for one of a pair.
        let mut spares_locked = true;
        let mut may_be_locked = |slot| {
            let is_needed = roster.counts(slot) && roster.counted().count() <= 2;
            std::mem::take(&mut spares_locked) && !is_needed && !how.only_checks
        };
        for slot in roster.slots() {
            let opened = found(slot).map(|(root, seen)| {
                let drive = self.folder(root).open(newest, &key, false)?;
                if drive.identity != *seen {
                    return Err(DriveRefused::Locked { folder: root.clone() });
                }
                if config.given_key().is_none()
                    && !how.only_checks
                    && !newest.may_have_rotated_key()
                {
                    self.folder(root).keep_key(&key)?;
                }
                Ok(drive)
            });
            let loaded = match opened {
                Some(Ok(drive)) => {
                    let (how, record) = how.after_stop(&drive.paths);
                    stop_records.extend(record.map(|record| (slot, record)));
                    how.scanned(drive, slot, report).map_err(|it| (Fault::Io, it.to_string()))
                }
                Some(Err(error @ DriveRefused::Locked { .. })) if !may_be_locked(slot) => {
                    return Err(refused(&error));
                }
                Some(Err(error)) => Err(why_unusable(&error)),
                None => Err(self.why_missing(&roster.names([slot]))),
            };
            match loaded {
                Ok(member) => members.push(member),
                Err((fault, why)) => {
                    report
                        .left_out
                        .push(format!("the drive {} is missing: {why}", roster.names([slot])));
                    absences
                        .insert(slot, Absence { fault, why, since: self.world.clock.monotonic() });
                }
            }
        }
        let pools = members.iter().map(|it| &it.pool);
        let parted = pools.map(|it| Ok((it.paths().root(), history::goes_beyond(roster, it)?)));
        let parted = parted.collect::<Result<Vec<_>, String>>();
        parted.and_then(history::check).or_else(|why| refuse(&why))?;
        Ok(Assembled { key, members, absences, stop_records })
    }

    fn why_missing(&self, path: &str) -> (Fault, String) {
        let not_found = || (Fault::Gone, NOT_FOUND.to_owned());
        self.error_in(Path::new(path)).map_or_else(not_found, why_unusable)
    }

    /// The key that is given, or else that of any drive.
    fn key(&self, newest: &Identity, config: &EngineConfig) -> Result<StoreKey, OpenError> {
        let on_drives = self.drives.iter().map(|(root, _)| self.folder(root).key(newest.store_key));
        let key = match config.given_key() {
            // Any key will do until the log is replayed.
            given if newest.may_have_rotated_key() => given.map(Ok).or_else(|| {
                let keys = self.drives.iter().map(|(root, _)| self.folder(root).any_key());
                keys.min_by_key(Result::is_err)
            }),
            Some(given) => (given.id() == newest.store_key).then_some(Ok(given)),
            None => on_drives.min_by_key(Result::is_err),
        };
        key.unwrap_or(Err(DriveRefused::WrongKey)).map_err(|error| refused(&error))
    }
}

/// Whether a folder is a drive that is broken, rather than the wrong folder.
fn is_of_one_drive(error: &DriveRefused, root: &Path) -> bool {
    match error {
        DriveRefused::NotOurs { folder, .. } => folder != root,
        DriveRefused::Newer { .. }
        | DriveRefused::Features { .. }
        | DriveRefused::Unfinished { .. } => false,
        _ => true,
    }
}

/// The remedies for the only drive of a store are not those for one of several.
pub(super) fn why_unusable(error: &DriveRefused) -> (Fault, String) {
    match error {
        DriveRefused::Io { source, .. } => (Fault::of(source), chain(error)),
        DriveRefused::IdentityLost { folder, .. }
        | DriveRefused::IdentityForeign { folder, .. }
        | DriveRefused::SegmentsMissing { folder } => {
            let why = format!(
                "files in {} are missing or damaged: empty the drive and add it again",
                folder.display()
            );
            (Fault::Io, why)
        }
        DriveRefused::WrongKey | DriveRefused::KeyOnDrive { .. } => {
            let why = "its store key is not that of the other drives: empty it and add it again";
            (Fault::Io, why.to_owned())
        }
        _ => (Fault::Io, chain(error)),
    }
}

pub(super) fn has_left(root: &Path) -> String {
    format!(
        "{} has left the store, which has its data on other drives: empty the directory to use it again",
        root.display()
    )
}

/// Whether the drives that are there have all that was acknowledged. Returns the loss if that is
/// not known, and accepted.
pub(super) fn check_quorum(
    identity: &Identity,
    found: &Assembled,
    config: &EngineConfig,
    only_checks: bool,
) -> Result<Option<Loss>, OpenError> {
    let roster = &identity.roster;
    let missing: Vec<_> =
        roster.counted().filter(|slot| found.absences.contains_key(slot)).collect();
    let told = |slot: &Slot| format!("{} ({})", roster.names([*slot]), found.absences[slot].why);
    let told = missing.iter().map(told).collect::<Vec<_>>().join(", ");
    let is_accepted = only_checks || config.protection.accept_degraded;
    if missing.len() > roster.parity.into() {
        if is_accepted && config.accept_loss && !found.members.is_empty() {
            return Ok(Some(Loss::Drives(roster.names(missing))));
        }
        if identity.incompatible & CLUSTER != 0 {
            return refuse(&format!(
                "too many drives are missing, the node can do without {}: {told}. Bring them back; \
                 if they are lost for good, run `coffer serve` once with --accept-loss. \
                 {MEMBER_ADVICE}",
                roster.parity
            ));
        }
        return refuse(&format!(
            "too many drives are missing, the store can do without {}: {told}. Bring them back; if \
             they are lost for good, restore a backup, or start once with --accept-degraded \
             --accept-loss to continue with what is left",
            roster.parity
        ));
    }
    if roster.is_pair() && !missing.is_empty() && !is_accepted {
        return refuse(&format!(
            "the other drive of this mirror is missing, and may have gone on alone: {told}. Bring it \
             back; if it is lost for good, start once with --accept-degraded"
        ));
    }
    Ok(None)
}

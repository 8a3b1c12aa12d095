//! The identity of the drive in a folder: from `drive.id`, from its copy, or from the segments.
//!
//! `drive.id` is used if it is intact and the segments do not belong to another drive. If it is
//! missing, damaged or unfinished although segments were used, the copy is used, provided that it
//! names the drive of the segments. So a copy that was left behind in a folder without segments, or
//! that came from another drive, is ignored. Once a start has read the segments and seen that they
//! belong to this drive, [`keep`] writes both files again where needed. Earlier versions wrote no
//! copy; the next start creates it.
//!
//! A `drive.id` of another store is not damage: files were mixed up, and only the operator knows
//! which of them are in the wrong place. So a start refuses it, and a rebuild trusts the segments.
//!
//! If neither file can be used, a rebuild makes an identity ([`Search::anew`]) from the segment
//! headers (drive id and segment length) and from the store key. The ids of store and node are new:
//! in a store of one drive nothing else refers to them.

use std::collections::BTreeSet;
use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};

use coffer_types::{DriveId, NodeId, StoreId};

use super::{
    DrivePaths, ID, ID_COPY, OpenDrive, list_if_there, new_segment, read_key, read_small,
    replace_file, segment_id,
};
use crate::drive::refused::DriveRefused;
use crate::format::FormatError;
use crate::format::identity::{FORMAT_6, FormState, Identity, KNOWN_INCOMPATIBLE};
use crate::format::roster::{Roster, RosterEpoch};
use crate::format::segment::{DATA_START, SegmentHeader};
use crate::format::store_key::StoreKeyId;
use crate::ports::{FileSystem, OpenMode, World};

/// What was found in a folder.
pub(super) enum Found {
    /// A drive, and a description of what was wrong with its `drive.id`, if anything.
    Formed(Box<Identity>, Option<String>),
    /// No segment was ever used.
    Empty,
}

/// The content of a file with an identity.
enum Read {
    Formed(Box<Identity>),
    Forming,
    Missing,
    Damaged,
}

/// A search for the identity of a drive.
pub(super) struct Search<'a> {
    pub(super) world: &'a World,
    pub(super) paths: &'a DrivePaths,
    pub(super) open: &'a OpenDrive<'a>,
}

impl Search<'_> {
    /// Finds the identity of the drive. Changes nothing.
    pub(super) fn run(&self) -> Result<Found, DriveRefused> {
        let found = self.identity()?;
        let folder = self.paths.segments();
        let is_segment = |name: &String| segment_id(name).is_some();
        if matches!(found, Found::Formed(..))
            && !list_if_there(&*self.world.file_system, &folder)?.iter().any(is_segment)
        {
            // The first start created segments before it wrote `drive.id`, and a store never
            // deletes all of them.
            return Err(DriveRefused::SegmentsMissing { folder });
        }
        Ok(found)
    }

    fn identity(&self) -> Result<Found, DriveRefused> {
        let (fs, paths) = (&*self.world.file_system, self.paths);
        let (what, may_be_first) = match read(fs, paths.id())? {
            Read::Formed(identity) if !is_foreign(fs, paths, identity.drive)? => {
                return Ok(Found::Formed(identity, None));
            }
            Read::Formed(_) if !self.open.may_rebuild => {
                let (path, folder) = (paths.id(), paths.root().to_owned());
                return Err(DriveRefused::IdentityForeign { path, folder });
            }
            Read::Formed(_) => ("belonged to another store", false),
            Read::Forming => ("was incomplete", true),
            Read::Missing => ("was missing", true),
            Read::Damaged => ("was damaged", false),
        };
        let traces = Traces::of(fs, paths)?;
        if may_be_first && !traces.is_used {
            return Ok(Found::Empty);
        }
        let path = paths.id();
        if let Read::Formed(copy) = read(fs, paths.id_copy())?
            && traces.drives.iter().all(|drive| *drive == copy.drive)
        {
            let mended = format!("{} {what}: written again from its copy", path.display());
            return Ok(Found::Formed(copy, Some(mended)));
        }
        if !self.open.may_rebuild {
            return Err(DriveRefused::IdentityLost { path, folder: paths.root().to_owned() });
        }
        let mended = format!("{} {what}: rebuilt from the segments", path.display());
        Ok(Found::Formed(Box::new(self.anew(&traces)?), Some(mended)))
    }

    fn anew(&self, traces: &Traces) -> Result<Identity, DriveRefused> {
        let mut drives = traces.drives.iter();
        let (Some(drive), None) = (drives.next(), drives.next()) else {
            let (path, named) = (self.paths.id(), traces.drives.len());
            return Err(DriveRefused::IdentityUntold { path, named });
        };
        let fs = &*self.world.file_system;
        // A key on the drive is the one that it was formatted with, so it takes precedence over a
        // given key.
        let from_drive = OpenDrive { given_key: None, ..self.open.clone() };
        let key = match read_key(fs, self.paths, &from_drive) {
            Err(DriveRefused::KeyMissing { .. }) => read_key(fs, self.paths, self.open)?,
            key => key?,
        };
        if self.open.given_key.as_ref().is_some_and(|given| given.id() != key.id()) {
            return Err(DriveRefused::KeyOnDrive { path: self.paths.store_key() });
        }
        // The segments of a first start may be shorter than those that come later.
        let is_first = traces.longest == new_segment::first_len(self.open.limits);
        let segment_len = if is_first { self.open.limits.segment_len } else { traces.longest };
        only_drive(self.world, self.paths, *drive, (key.id(), segment_len))
            // The segments do not say whether the key was rotated.
            .map(|identity| Identity { incompatible: KNOWN_INCOMPATIBLE, ..identity })
            .map_err(DriveRefused::io("access", self.paths.root()))
    }
}

/// A new identity for the only drive of a store, when the drive is formatted or its identity is
/// rebuilt.
pub(super) fn only_drive(
    world: &World,
    paths: &DrivePaths,
    drive: DriveId,
    (store_key, segment_len): (StoreKeyId, u64),
) -> io::Result<Identity> {
    Ok(Identity {
        drive,
        store: StoreId::random(&*world.rand),
        node: NodeId::random(&*world.rand),
        store_key,
        state: FormState::Formed,
        mount_point: world.file_system.is_mount_point(paths.root())?,
        segment_len,
        compatible: 0,
        incompatible: FORMAT_6,
        roster: Roster {
            parity: 0,
            epoch: RosterEpoch { term: 1, counter: 0 },
            drives: vec![drive],
            ..Roster::default()
        },
    })
}

/// Writes `drive.id` and its copy again if they do not hold this identity.
pub fn keep(fs: &dyn FileSystem, paths: &DrivePaths, identity: &Identity) -> io::Result<()> {
    let bytes = identity.encode();
    let (id, copy) = (&paths.id(), &paths.id_copy());
    for (name, path, other) in [(ID, id, copy), (ID_COPY, copy, id)] {
        if read_small(fs, path).is_ok_and(|found| found == bytes) {
            continue;
        }
        let is_intact = || read_small(fs, other).is_ok_and(|it| Identity::parse(&it).is_ok());
        match replace_file(fs, paths.root(), name, &bytes) {
            // Without its roster a drive counts for no quorum, and then nothing could be deleted. If
            // the power is cut meanwhile, a start uses the other file.
            Err(error) if error.kind() == io::ErrorKind::StorageFull && is_intact() => {
                fs.open(other, OpenMode::ReadWrite)?.sync_data()?;
                overwrite(fs, path, &bytes).map_err(|_| error)?;
            }
            replaced => replaced?,
        }
    }
    Ok(())
}

fn overwrite(fs: &dyn FileSystem, path: &Path, bytes: &[u8]) -> io::Result<()> {
    let file = fs.open(path, OpenMode::ReadWrite)?;
    file.write_all_at(&mut [IoSlice::new(bytes)], 0)?;
    file.set_len(bytes.len() as u64)?;
    file.sync_data()
}

/// The drive that `drive.id` names, or its copy if `drive.id` is missing or damaged; `None` if
/// neither is intact.
pub fn named_drive(fs: &dyn FileSystem, paths: &DrivePaths) -> io::Result<Option<DriveId>> {
    for path in [paths.id(), paths.id_copy()] {
        match read_small(fs, &path) {
            Ok(bytes) => {
                if let Ok(identity) = Identity::parse(&bytes) {
                    return Ok(Some(identity.drive));
                }
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

fn read(fs: &dyn FileSystem, path: PathBuf) -> Result<Read, DriveRefused> {
    let bytes = match read_small(fs, &path) {
        Ok(bytes) => bytes,
        Err(error) => match error.kind() {
            io::ErrorKind::NotFound => return Ok(Read::Missing),
            // These errors say nothing about the content of the file.
            io::ErrorKind::PermissionDenied
            | io::ErrorKind::ResourceBusy
            | io::ErrorKind::OutOfMemory => return Err(DriveRefused::io("read", &path)(error)),
            _ => return Ok(Read::Damaged),
        },
    };
    match Identity::parse(&bytes) {
        Ok(identity) if identity.state == FormState::Formed => Ok(Read::Formed(Box::new(identity))),
        Ok(_) => Ok(Read::Forming),
        Err(FormatError::Version(version)) => Err(DriveRefused::Newer { path, version }),
        Err(_) => Ok(Read::Damaged),
    }
}

/// Whether there are segments of other drives, and none of this one. On a healthy drive, the first
/// segment that can be read decides this. A single foreign segment is refused, and an unreadable
/// one is reported, later, when all of them are opened.
fn is_foreign(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    drive: DriveId,
) -> Result<bool, DriveRefused> {
    let mut others = false;
    for id in list_if_there(fs, &paths.segments())?.iter().filter_map(|name| segment_id(name)) {
        match read_header(fs, &paths.segment(id)) {
            Ok(Some(Ok(header))) if header.drive == drive => return Ok(false),
            Ok(Some(Ok(_))) => others = true,
            _ => {}
        }
    }
    Ok(others)
}

/// Reads and parses the header of a segment; `None` if the file is too short for one.
fn read_header(
    fs: &dyn FileSystem,
    path: &Path,
) -> io::Result<Option<Result<SegmentHeader, FormatError>>> {
    let file = fs.open(path, OpenMode::Read)?;
    if file.len()? < DATA_START {
        return Ok(None);
    }
    let mut pages = vec![0; usize::try_from(DATA_START).expect("two pages")];
    file.read_exact_at(&mut pages, 0)?;
    Ok(Some(SegmentHeader::parse(&pages)))
}

/// What the segments say about their drive.
#[derive(Default)]
struct Traces {
    /// The drives that their headers name; one, unless files were mixed up.
    drives: BTreeSet<DriveId>,
    /// Whether any was ever activated. One with a damaged header counts as used.
    is_used: bool,
    /// Length of the longest.
    longest: u64,
}

impl Traces {
    fn of(fs: &dyn FileSystem, paths: &DrivePaths) -> Result<Self, DriveRefused> {
        let mut traces = Self::default();
        for name in list_if_there(fs, &paths.segments())? {
            let Some(id) = segment_id(&name) else { continue };
            let path = paths.segment(id);
            let header = read_header(fs, &path).map_err(DriveRefused::io("read", &path))?;
            let Some(header) = header else { continue };
            match header {
                Ok(header) => {
                    traces.drives.insert(header.drive);
                    traces.is_used |= header.generation.counter > 0;
                    traces.longest = traces.longest.max(header.len);
                }
                Err(FormatError::Version(version)) => {
                    return Err(DriveRefused::Newer { path, version });
                }
                Err(_) => traces.is_used = true,
            }
        }
        Ok(traces)
    }
}

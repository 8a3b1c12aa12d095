//! The folder of one of several drives: what is in it, and opening it as a part of a known store.

use std::io;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::identity::{Found, Search};
use super::{CREDENTIALS, DrivePaths, OpenDrive, OpenedDrive, STORE_KEY, replace_file};
use crate::drive::DriveRefused;
use crate::format::identity::Identity;
use crate::format::store_key::{StoreKey, StoreKeyId};
use crate::format::wrapped_key::{self, WrappedKey};
use crate::limits::Limits;
use crate::ports::World;
use crate::tasks::abandonable;

/// A drive that is not open yet is waited for as long as so many checks of a folder take. Disks have
/// to spin up.
const PATIENCE: u32 = 25;
/// The reserve, the segments that writers hold, and some for data.
const SEGMENTS_MIN: u64 = 12;

/// What a folder holds.
#[derive(Clone, Debug)]
pub(crate) enum Content {
    /// There is no such folder.
    Absent,
    Empty,
    Drive(Box<Identity>),
}

/// A folder that is, or may become, one of several drives. All calls block.
#[derive(Clone, Copy)]
pub(crate) struct MemberFolder<'a> {
    pub(crate) world: &'a World,
    pub(crate) root: &'a Path,
    pub(crate) limits: &'a Limits,
}

impl MemberFolder<'_> {
    fn how(&self, given_key: Option<StoreKey>, may_format: bool) -> OpenDrive<'_> {
        OpenDrive {
            root: self.root,
            given_key,
            limits: self.limits,
            may_format,
            may_rebuild: false,
        }
    }

    /// Changes nothing, and takes no lock.
    pub(crate) fn content(&self) -> Result<Content, DriveRefused> {
        let (fs, paths) = (&*self.world.file_system, &DrivePaths::new(self.root));
        if !fs.exists(self.root).map_err(DriveRefused::io("access", self.root))? {
            return Ok(Content::Absent);
        }
        super::refuse_unfinished(fs, self.root)?;
        match (Search { world: self.world, paths, open: &self.how(None, false) }).run()? {
            Found::Formed(it, _) => super::check_features(paths, &it).map(|()| Content::Drive(it)),
            Found::Empty => super::check_ours(fs, paths).map(|()| Content::Empty),
        }
    }

    /// The same, but a drive that hangs, if only in writes, is an error.
    pub(crate) fn content_in_time(&self) -> Result<Content, DriveRefused> {
        self.in_time(|folder| {
            let content = folder.content();
            if let Ok(Content::Drive(_)) = content {
                // Any answer will do: a check reads drives that are read-only.
                let _ = folder.probe();
            }
            content
        })?
    }

    /// Does short work in it. If that hangs, it is left to itself, and its result is dropped.
    pub(crate) fn in_time<T: Send + 'static>(
        &self,
        work: impl FnOnce(MemberFolder<'_>) -> T + Send + 'static,
    ) -> Result<T, DriveRefused> {
        let (world, root, limits) = (self.world.clone(), self.root.to_owned(), self.limits.clone());
        let work = move || work(MemberFolder { world: &world, root: &root, limits: &limits });
        let (clock, patience) = (&self.world.clock, self.limits.look_every * PATIENCE);
        let until = clock.monotonic() + patience;
        abandonable(&*self.world.runtime, work, || clock.monotonic() < until).ok_or_else(|| {
            let why = format!("it has not responded for {} s", patience.as_secs());
            DriveRefused::io("access", self.root)(io::Error::new(io::ErrorKind::TimedOut, why))
        })
    }

    pub(crate) fn create(&self) -> Result<(), DriveRefused> {
        super::create_root(&*self.world.file_system, &DrivePaths::new(self.root))
    }

    /// Refuses a folder that is too small to join.
    pub(crate) fn check_room(&self) -> Result<(), DriveRefused> {
        let space = self.world.file_system.space(self.root);
        let available = space.map_err(DriveRefused::io("access", self.root))?.available;
        let needed = SEGMENTS_MIN * self.limits.segment_len + self.limits.reserve_bytes();
        if available < needed {
            return Err(DriveRefused::TooSmall { folder: self.root.to_owned(), available, needed });
        }
        Ok(())
    }

    /// The store key in it.
    pub(crate) fn any_key(&self) -> Result<StoreKey, DriveRefused> {
        let paths = DrivePaths::new(self.root);
        super::read_key(&*self.world.file_system, &paths, &self.how(None, false))
    }

    /// The store key in it, if it is the one with this id.
    pub(crate) fn key(&self, id: StoreKeyId) -> Result<StoreKey, DriveRefused> {
        let key = self.any_key()?;
        if key.id() == id { Ok(key) } else { Err(DriveRefused::WrongKey) }
    }

    /// A key that [`Self::keep_key`] has set aside.
    pub(crate) fn replaced_key(&self, id: StoreKeyId) -> Option<StoreKey> {
        let path = self.root.join(format!("{STORE_KEY}.{id}"));
        let bytes = super::read_small(&*self.world.file_system, &path).ok()?;
        StoreKey::parse(&Zeroizing::new(bytes)).ok()
    }

    /// Writes the store key into it, unless it is there. Another key is set aside first, because
    /// it may be the only copy of the key for older backups.
    pub(crate) fn keep_key(&self, key: &StoreKey) -> Result<(), DriveRefused> {
        let fs = &*self.world.file_system;
        let write = |name: &str, key: &StoreKey| replace_file(fs, self.root, name, &key.encode());
        let written = match self.any_key() {
            Ok(found) if found == *key => Ok(()),
            Ok(found) => write(&format!("{STORE_KEY}.{}", found.id()), &found)
                .and_then(|()| write(STORE_KEY, key)),
            Err(_) => write(STORE_KEY, key),
        };
        written.map_err(DriveRefused::io("write to", self.root))
    }

    /// The wrapped store key in it, unless that is missing or damaged.
    pub(crate) fn wrapped_key(&self) -> Option<WrappedKey> {
        let path = self.root.join(wrapped_key::FILE_NAME);
        WrappedKey::parse(&super::read_small(&*self.world.file_system, &path).ok()?)
    }

    /// The files in it that hold a store key in plaintext: the current one, replaced ones, and leftovers.
    pub(crate) fn plaintext_keys(&self) -> Vec<PathBuf> {
        let names = self.world.file_system.list_dir(self.root).unwrap_or_default().into_iter();
        names.filter(|name| name.starts_with(STORE_KEY)).map(|name| self.root.join(name)).collect()
    }

    /// Removes the store keys from a drive that has left. Each is first secured on the drives that stay,
    /// because older backups may need a replaced key that only this drive has.
    pub(crate) fn hand_over_keys(&self, staying: &[PathBuf]) -> io::Result<()> {
        let fs = &*self.world.file_system;
        for path in self.plaintext_keys() {
            if let Ok(key) = StoreKey::parse(&Zeroizing::new(super::read_small(fs, &path)?)) {
                if staying.is_empty() {
                    return Err(io::Error::other("no other drive is in service"));
                }
                for root in staying {
                    let other = MemberFolder { root, ..*self };
                    if other.key(key.id()).is_err() && other.replaced_key(key.id()).is_none() {
                        replace_file(
                            fs,
                            root,
                            &format!("{STORE_KEY}.{}", key.id()),
                            &key.encode(),
                        )?;
                    }
                }
            }
            fs.remove_file(&path)?;
        }
        fs.sync_dir(self.root)
    }

    /// Removes the copy of the root key, which the store itself has too.
    pub(crate) fn remove_credentials(&self) -> io::Result<()> {
        let (fs, path) = (&*self.world.file_system, self.root.join(CREDENTIALS));
        if fs.exists(&path)? {
            fs.remove_file(&path)?;
            fs.sync_dir(self.root)?;
        }
        Ok(())
    }

    /// Makes sure that it durably has this wrapped key.
    pub(crate) fn keep_wrapped_key(&self, key: &WrappedKey) -> Result<(), DriveRefused> {
        let fs = &*self.world.file_system;
        let written = if self.wrapped_key().as_ref() == Some(key) {
            // An earlier attempt may have renamed the file without making that durable.
            fs.sync_dir(self.root)
        } else {
            replace_file(fs, self.root, wrapped_key::FILE_NAME, key.encode().as_bytes())
        };
        written.map_err(DriveRefused::io("write to", self.root))
    }

    /// Tries whether it can be written to and flushed.
    pub(crate) fn probe(&self) -> io::Result<()> {
        super::probe(&*self.world.file_system, &DrivePaths::new(self.root), None)?.sync_data()
    }

    /// Opens it as a drive of the store that `other` belongs to.
    pub(crate) fn open(
        &self,
        other: &Identity,
        key: &StoreKey,
        may_format: bool,
    ) -> Result<OpenedDrive, DriveRefused> {
        super::open_beside(self.world, &self.how(Some(key.clone()), may_format), Some(other))
    }
}

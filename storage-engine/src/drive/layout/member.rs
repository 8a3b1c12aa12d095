//! The folder of one of several drives: what is in it, and opening it as a part of a known store.

use std::io;
use std::path::Path;

use zeroize::Zeroizing;

use super::identity::{Found, Search};
use super::{CREDENTIALS, DrivePaths, OpenDrive, OpenedDrive, STORE_KEY, TEMPORARY, replace_file};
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

    /// Makes sure that it has the contents of another drive's key file. Older backups may need a
    /// replaced key that only that drive has, and a damaged file may yet be repaired.
    pub(crate) fn keep_copy(&self, contents: &[u8]) -> io::Result<()> {
        let suffix = match StoreKey::parse(contents).map(|key| key.id()) {
            Ok(id) if self.key(id).is_ok() || self.replaced_key(id).is_some() => return Ok(()),
            Ok(id) => id.to_string(),
            Err(_) => format!("damaged-{}", &blake3::hash(contents).to_hex().as_str()[..16]),
        };
        let name = format!("{STORE_KEY}.{suffix}");
        replace_file(&*self.world.file_system, self.root, &name, contents)
    }

    /// Erases the secrets of a drive that has left, and logs those that stay. The store itself has the
    /// root key. A store key file goes only if `secure` confirms that its contents are kept elsewhere.
    /// None goes if the key is configured, because the setting may be read from that file.
    pub(crate) fn erase_secrets(&self, keeps_key: bool, secure: impl Fn(&[u8]) -> io::Result<()>) {
        let fs = &*self.world.file_system;
        let erase = |name: &str, path: &Path| -> io::Result<()> {
            if name.starts_with(STORE_KEY) {
                if !keeps_key {
                    return Err(io::Error::other("it may be the only copy"));
                }
                secure(Zeroizing::new(super::read_small(fs, path)?).as_slice())?;
            } else if name.strip_suffix(TEMPORARY).unwrap_or(name) != CREDENTIALS {
                return Ok(());
            }
            fs.erase_file(path)
        };
        let warn = |path: &Path, error: &io::Error| {
            let file = path.display();
            tracing::warn!(%file, %error, "a drive that has left still holds a key: move it away");
        };
        let names = fs.list_dir(self.root).inspect_err(|error| warn(self.root, error));
        for name in names.unwrap_or_default() {
            let path = self.root.join(&name);
            if let Err(error) = erase(&name, &path) {
                warn(&path, &error);
            }
        }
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

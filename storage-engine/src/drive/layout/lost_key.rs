//! Gives a drive another store key, because its own is lost. The key is written before the identity
//! that names it, so the next attempt finishes one that was interrupted.

use super::identity::{Found, Search};
use super::{
    DrivePaths, OpenDrive, check_formed, check_identity, keep, new_key, read_key, take_lock,
};
use crate::drive::refused::DriveRefused;
use crate::ports::World;

/// From now on the drive accepts the given key, else the one in its folder, else a new one. Nothing
/// is changed if its own key is in one of these places.
pub(crate) fn replace_lost_key(world: &World, open: &OpenDrive<'_>) -> Result<(), DriveRefused> {
    let (fs, paths) = (&*world.file_system, DrivePaths::new(open.root));
    let search = Search { world, paths: &paths, open };
    check_formed(fs, &search)?;
    let _lock = take_lock(fs, &paths)?;
    let Found::Formed(mut identity, _) = search.run()? else { return Ok(()) };
    check_identity(&paths, &identity)?;
    let on_drive = read_key(fs, &paths, &OpenDrive { given_key: None, ..open.clone() });
    if on_drive.iter().chain(&open.given_key).any(|key| key.id() == identity.store_key) {
        return Ok(());
    }
    let failed = DriveRefused::io("write to", paths.root());
    let key = match open.given_key.clone().map_or(on_drive, Ok) {
        Err(DriveRefused::KeyMissing { .. }) => new_key(world, &paths).map_err(&failed)?,
        Err(DriveRefused::Damaged { path, .. }) => {
            // Most of it may be intact, and older backups need it.
            fs.rename(&path, &path.with_added_extension("damaged")).map_err(&failed)?;
            new_key(world, &paths).map_err(&failed)?
        }
        found => found?,
    };
    identity.store_key = key.id();
    keep(fs, &paths, &identity).map_err(&failed)
}

//! Formats the first drive of a node that joins a cluster.

use coffer_types::{DriveId, StoreId};

use super::identity::{Found, Search, only_drive};
use super::{
    DrivePaths, ID, OpenDrive, STORE_KEY, check_ours, new_segment, replace_file, take_lock,
};
use crate::drive::DriveRefused;
use crate::format::identity::{CLUSTER, FORMAT_5};
use crate::format::store_key::StoreKey;
use crate::ports::World;

/// Makes an empty directory the only drive of a new node of `store`. The key is written to it unless
/// `open` has it. `drive.id` is the commit point, and has the mark `CLUSTER` from the start,
/// so the drive can never serve as an empty store of its own. Blocks.
pub(crate) fn format(
    world: &World,
    open: &OpenDrive<'_>,
    store: StoreId,
    key: &StoreKey,
) -> Result<(), DriveRefused> {
    let (fs, paths) = (&*world.file_system, &DrivePaths::new(open.root));
    let _lock = take_lock(fs, paths)?;
    if let Found::Formed(..) = (Search { world, paths, open }).run()? {
        // It was empty when this process began to wait for the cluster.
        return Err(DriveRefused::Locked { folder: open.root.to_owned() });
    }
    check_ours(fs, paths)?;
    let write = || {
        for directory in [paths.segments(), paths.indexes(), paths.dumps()] {
            fs.create_dir(&directory)?;
        }
        fs.sync_dir(open.root)?;
        if open.given_key.is_none() {
            replace_file(fs, open.root, STORE_KEY, &key.encode())?;
        }
        let drive = DriveId::random(&*world.rand);
        let mut identity = only_drive(world, paths, drive, (key.id(), open.limits.segment_len))?;
        identity.store = store;
        // The cluster may still have nodes of the previous release.
        identity.incompatible = FORMAT_5 | CLUSTER;
        new_segment::create_first(fs, paths, drive, open.limits)?;
        replace_file(fs, open.root, ID, &identity.encode())
    };
    write().map_err(DriveRefused::io("format", open.root))
}

//! A standby site gives its versions the classes that they have at the primary.

use super::propose;
use crate::bucket::BucketRef;
use crate::metadata::command::{Command, FeedCommand, TierCommand};
use crate::metadata::query;
use crate::metadata::tables::version_key;
use crate::metadata::tier::is_tiered;
use crate::model::topology::LEVEL;
use crate::object::{ObjectError, VersionInfo, find};
use crate::store::Store;

/// The precondition that fails until a version's bytes have come back from a tier.
pub const STILL_IN_TIER: &str = "still in tier";
/// Each attempt renews the restore, so this only limits one whose sender has given up.
const RESTORE_DAYS: u32 = 30;

/// Whether all nodes can read the command and the event for a change of class.
pub(crate) fn is_supported(store: &Store) -> bool {
    store.cluster().is_none_or(|cluster| cluster.topology().level >= LEVEL)
}

/// Does nothing in a store that does not support it yet; the primary compares again once it does.
pub(crate) async fn follow(
    store: &Store,
    bucket: &BucketRef,
    info: &VersionInfo,
    class: u8,
) -> Result<(), ObjectError> {
    if info.class == class || info.is_delete_marker || !is_supported(store) {
        return Ok(());
    }
    let find::Target { bucket: id, group, .. } = find::target(store, bucket)?;
    // Nothing looks for a version of the standard class in a tier, so its bytes come back first.
    if class == 0 {
        let version = version_key(id, info.key.as_bytes(), info.position);
        let until = store.lifecycle().day().after(store.world().clock.wall(), RESTORE_DAYS);
        propose(store, group, info.class, TierCommand::Restore { version, until }).await?;
        let target = find::target(store, bucket)?;
        if let Some((_, row)) = query::version(target.key(&info.key), info.version.into())?
            && is_tiered(&target.view, id, &row)?
        {
            return Err(ObjectError::PreconditionFailed(STILL_IN_TIER));
        }
    }
    let command = FeedCommand::SetClass { key: info.key.clone(), position: info.position, class };
    let outcome = store.commit(group, Command::BucketFeed(id, Box::new(command))).await?;
    // An older replica may have moved it to another position meanwhile.
    if outcome.took_effect() { Ok(()) } else { Err(ObjectError::Conflict) }
}

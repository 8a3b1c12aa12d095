//! Takes over the keys of a primary site.

use coffer_types::GroupId;
use zeroize::Zeroizing;

use super::{KeyError, KeyName, ring};
use crate::encryption::KeyRecord;
use crate::metadata::command::Command;
use crate::metadata::{MetadataError, Outcome};
use crate::store::Store;

/// Makes the keys those of these documents. Versions that only this store has stay as retired ones,
/// and so do its built-in keys, since objects here may be encrypted with them.
pub(crate) async fn follow(store: &Store, theirs: &[Zeroizing<Vec<u8>>]) -> Result<(), KeyError> {
    let decode = |bytes: &Zeroizing<Vec<u8>>| {
        KeyRecord::decode(bytes).ok_or(MetadataError::Row { table: "documents" })
    };
    let theirs: Vec<KeyRecord> = theirs.iter().map(decode).collect::<Result<_, _>>()?;
    let stored = ring::records(&store.view(GroupId::SYSTEM), &store.keys()?.sealer)?;
    for own in stored.iter().flatten().filter(|own| !is_built_in(&own.name)) {
        if !theirs.iter().any(|it| it.owner == own.owner && it.name == own.name) {
            commit(store, ring::remove(&*ring::load(store)?, own)).await?;
        }
    }
    for mut record in theirs {
        let keys = ring::load(store)?;
        let own = keys.named(record.owner, record.name.as_str());
        if let Some(own) = own {
            for version in own.versions() {
                if record.versions().all(|it| it.id != version.id) {
                    record.adopt(own, version);
                }
            }
        }
        if own.is_none_or(|own| own.encode() != record.encode()) {
            commit(store, ring::put(store, &keys, &record)).await?;
        }
    }
    Ok(())
}

/// A write creates these by itself.
fn is_built_in(name: &KeyName) -> bool {
    name.is_managed() || name.as_str() == KeyName::DEFAULT
}

async fn commit(store: &Store, command: Command) -> Result<(), KeyError> {
    match store.propose(GroupId::SYSTEM, command).await? {
        Outcome::Batch { .. } => Ok(()),
        _ => Err(KeyError::Conflict),
    }
}

//! Removes old backups: first their manifests, then the files that no other one names. Files with
//! names that are not ours are left alone.

use std::collections::BTreeSet;

use super::BackupError;
use super::repository::{
    BACKUPS, DAMAGED, Listed, PACKS, PLACES, ROWS, UNFINISHED, files_of, if_whole,
};
use super::writer::Writer;
use crate::format::backup::{Blob, Manifest};
use crate::tier::backups::{Pin, TargetContents, chain_of};

/// Which backups stay.
#[derive(Clone, Copy)]
pub(super) struct Retention {
    /// The newest so many; 0 for all.
    pub(super) keep: usize,
    /// And all up to this number.
    pub(super) protected: u64,
    /// And this one, which is the last that its passphrase restores.
    pub(super) last_with_key: Option<u64>,
}

/// Keeps the newest `keep` backups, the newest that is whole, and the newest that was complete when
/// it was made: even a damaged pack of it may have the last copy of what the later ones lack. What
/// interrupted backups have left is kept, too, until one `has_finished`. The `known` ones count even
/// if a listing that lags lacks them. Returns how many backups stay only because they are protected.
pub(super) async fn prune(
    writer: &mut Writer<'_>,
    known: &[Listed],
    retention: Retention,
    has_finished: bool,
    contents: &mut TargetContents,
) -> Result<usize, BackupError> {
    let (keep, mut protected) = (retention.keep, 0);
    let repository = writer.repository;
    let all: BTreeSet<_> = [&repository.listed().await?, known].concat().into_iter().collect();
    let (mut needed, mut has_whole, mut has_complete) = (BTreeSet::new(), false, false);
    for (newer, listed) in all.into_iter().rev().enumerate() {
        let is_new = keep == 0 || newer < keep;
        let manifest = if_whole(repository.manifest(listed).await)?;
        let files: Vec<_> = manifest.iter().flat_map(Manifest::chunks).flat_map(files_of).collect();
        let name = listed.blob.name();
        contents.chains.extend(manifest.as_ref().and_then(chain_of));
        contents.kept.insert(name.clone(), manifest.as_ref().and_then(Pin::needed_by));
        let was_complete = match manifest {
            Some(it) => it.summary.lacking == 0,
            None if is_new => return Err(BackupError::Unknown(listed.path())),
            None => false,
        };
        let is_whole = was_complete && files.iter().all(|file| writer.has(*file));
        let has_last_key = retention.last_with_key == Some(listed.number);
        if is_new || has_last_key || (is_whole && !has_whole) || (was_complete && !has_complete) {
            has_complete |= was_complete;
            has_whole |= is_whole;
            needed.extend(files.iter().map(|(_, blob)| blob.hash));
        } else if listed.number <= retention.protected {
            protected += 1;
            needed.extend(files.iter().map(|(_, blob)| blob.hash));
        } else {
            writer.remove(&listed.path()).await?;
            contents.kept.remove(&name);
            contents.removed.insert(name);
        }
    }
    if has_finished {
        sweep(writer, UNFINISHED, &BTreeSet::new()).await?;
    }
    for blob in repository.blobs(UNFINISHED).await? {
        let places = if_whole(repository.places((UNFINISHED, blob)).await)?;
        needed.extend(places.iter().flat_map(|places| &places.packs).map(|(pack, _)| pack.hash));
    }
    // The notes of damage go after their files.
    for folder in [BACKUPS, PLACES, ROWS, PACKS, DAMAGED] {
        sweep(writer, folder, &needed).await?;
    }
    Ok(protected)
}

/// Removes the files of a folder that are not needed, and those that a crash left half written.
async fn sweep(
    writer: &mut Writer<'_>,
    folder: &str,
    needed: &BTreeSet<[u8; 32]>,
) -> Result<(), BackupError> {
    for (name, len) in writer.repository.target.list(folder).await? {
        let goes = match name.strip_suffix(".tmp").and_then(|name| name.rsplit('-').next()) {
            Some(hash) => Blob::named(hash, len).is_some(),
            None => Blob::named(&name, len).is_some_and(|blob| !needed.contains(&blob.hash)),
        };
        if goes {
            writer.remove(&format!("{folder}/{name}")).await?;
        }
    }
    Ok(())
}

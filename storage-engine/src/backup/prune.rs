//! Removes old backups: first their manifests, then the files that no other one names. Files with
//! names that are not ours are left alone.

use std::collections::BTreeSet;

use super::BackupError;
use super::repository::{BACKUPS, DAMAGED, PACKS, PLACES, ROWS, UNFINISHED, files_of, if_whole};
use super::writer::Writer;
use crate::format::backup::Blob;

/// Keeps the newest `keep` backups, and the newest that lacks nothing. What interrupted backups have
/// left is kept, too, until one `has_finished`.
pub(super) async fn prune(
    writer: &mut Writer<'_>,
    keep: usize,
    has_finished: bool,
) -> Result<(), BackupError> {
    let repository = writer.repository;
    let (mut needed, mut has_complete) = (BTreeSet::new(), false);
    for (newer, listed) in repository.listed().await?.into_iter().enumerate() {
        let manifest = if keep == 0 || newer < keep {
            // If it is not known what this one needs, nothing may go.
            Some(repository.manifest(listed).await?)
        } else if has_complete {
            None
        } else {
            if_whole(repository.manifest(listed).await)?.filter(|it| it.summary.lacking == 0)
        };
        let Some(manifest) = manifest else {
            writer.remove(&listed.path()).await?;
            continue;
        };
        has_complete |= manifest.summary.lacking == 0;
        needed.extend(manifest.chunks().flat_map(files_of).map(|(_, blob)| blob.hash));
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
    Ok(())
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

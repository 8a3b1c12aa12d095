//! Many incremental backups with few changes between them, so that chunks get deltas.
//!
//! Backups alternate between targets, run under writes, are cancelled, and meet damaged files and
//! power cuts. Each is compared row by row with a full scan of its snapshot. The last one is restored,
//! and compared with the source.

use std::path::{Path, PathBuf};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use coffer_storage_engine::backup::{
    Backup, BackupOptions, FolderTarget, Progress, Repository, Which,
};
use coffer_storage_engine::bucket::Versioning;
use coffer_storage_engine::format::backup::Manifest;
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_storage_engine::{Engine, EngineConfig, Protection, Sizes, StoreKeySource};
use futures::future::{Either, select, try_join};

use super::process::{Process, bucket_of, describe};
use super::rig::Rig;
use super::{Checked, wrong};
use crate::failure::{Failure, FailureKind};
use crate::workload::picture;

const TARGETS: [&str; 3] = ["/target-0", "/target-1", "/target-2"];
const KEYS: u64 = 160;
const ROUNDS: u64 = 14;

pub(super) fn incremental(rig: &mut Rig) -> Checked {
    let site = Rc::get_mut(&mut rig.site).expect("no process has started");
    site.limits.chunk_rows = site.pick(&[4, 8, 16, 32]);
    site.limits.changed_keys_max = site.pick(&[600, 1 << 20, 1 << 20]);
    let site = Rc::clone(&rig.site);
    site.drives_are_sound.set(true);
    let targets = &TARGETS[..site.pick(&[1, 1, 2, 3])];
    rig.create(vec![site.new_roomy_drive()])?;
    rig.uninterrupted(async |store| {
        let versioned = bucket_of("0");
        store.engine.set_versioning(&versioned, Versioning::Enabled).await.map_err(failed)?;
        change(store, KEYS).await
    })?;
    for _ in 0..ROUNDS {
        if site.chance(1, 16) {
            rig.stop();
        }
        rig.attempt(async |store| Box::pin(round(store, site.pick(targets))).await)?;
    }
    rig.uninterrupted(async |store| {
        change(store, 4).await?;
        compare_restored(store, &back_up(store, targets[0]).await?).await
    })?;
    rig.finish()
}

fn failed(error: impl std::error::Error + 'static) -> Failure {
    Failure::new(FailureKind::Wrong, describe(&error))
}

/// Creates, overwrites and deletes random objects.
async fn change(store: &Process, count: u64) -> Checked {
    let site = &store.site;
    for _ in 0..count {
        let key = site.between(0, KEYS).to_string();
        if site.chance(1, 4) {
            store.delete(&key).await?;
        } else {
            store.put(&key, site.blob(site.between(0, 40))).await?;
        }
    }
    Ok(())
}

async fn round(store: &Process, target: &str) -> Checked {
    let site = &store.site;
    change(store, site.pick(&[0, 1, 3, 6, 12])).await?;
    match site.between(0, 9) {
        0 => {
            store.drop_prefix(&site.between(2, 15).to_string()).await?;
        }
        1 => {
            let files = site.disk().files_below(&Path::new(target).join("rows"));
            for (path, len) in site.sample(files, 4) {
                // Backups read only the files of their predecessor again.
                if newest_manifest(store, target).is_some_and(|newest| needs(&newest, &path)) {
                    site.disk().flip(&path, site.between(0, len - 1), 1);
                    site.count("backup file damaged");
                }
            }
        }
        2 => {
            let backup = Box::pin(back_up(store, target));
            match select(backup, pin!(change(store, 2))).await {
                Either::Left((made, _)) => drop(made?),
                Either::Right((changed, _)) => {
                    changed?;
                    site.count("backup cancelled");
                }
            }
        }
        _ => {}
    }
    try_join(back_up(store, target), change(store, site.between(0, 3))).await.map(drop)
}

fn newest_manifest(store: &Process, target: &str) -> Option<Manifest> {
    let disk = store.site.disk();
    let files = disk.files_below(&Path::new(target).join("backups"));
    let paths = files.into_iter().map(|(path, _)| path);
    let newest = paths.filter(|path| path.extension().is_none()).max()?;
    Manifest::parse(&disk.bytes_of(&newest)?).ok()
}

fn needs(manifest: &Manifest, path: &Path) -> bool {
    let mut files = manifest.chunks().flat_map(|chunk| chunk.delta.into_iter().chain([chunk.rows]));
    files.any(|file| path.ends_with(file.name()))
}

pub(super) async fn back_up(store: &Process, target: &str) -> Checked<Backup> {
    back_up_after(store, target, async { Ok(()) }).await
}

pub(super) async fn back_up_after(
    store: &Process,
    target: &str,
    changes: impl Future<Output = Checked>,
) -> Checked<Backup> {
    let options = BackupOptions { keep: store.site.pick(&[1, 2]), ..BackupOptions::default() };
    back_up_with(store, target, options, changes).await
}

/// Makes a backup of the store as it was before `changes`, and checks its rows after older ones were
/// pruned.
pub(super) async fn back_up_with(
    store: &Process,
    target: &str,
    options: BackupOptions,
    changes: impl Future<Output = Checked>,
) -> Checked<Backup> {
    let site = &store.site;
    let folder = FolderTarget::new(site.ports().file_system, PathBuf::from(target));
    let repository = Repository::new(Arc::new(folder));
    let snapshot = store.engine.snapshot(u64::MAX).map_err(failed)?;
    let expected = snapshot.rows_digest().map_err(failed)?;
    changes.await?;
    let made = Box::pin(snapshot.back_up(&repository, options, &Progress::default())).await;
    let number = made.map_err(failed)?.number;
    let backup = repository.find(Which::Number(number)).await.map_err(failed)?;
    if backup.rows_digest().await.map_err(failed)? != expected {
        return wrong(format!("backup {number} in {target} differs from its snapshot"));
    }
    let manifest = newest_manifest(store, target);
    let chunks = manifest.iter().flat_map(Manifest::chunks);
    if chunks.filter_map(|chunk| chunk.packed.as_ref()).any(|packed| packed.lacking > 0) {
        return wrong(format!("backup {number} in {target} lacks some extents"));
    }
    let has_deltas = manifest.iter().flat_map(Manifest::chunks).any(|chunk| chunk.delta.is_some());
    site.count(if has_deltas { "backup with deltas" } else { "backup without deltas" });
    Ok(backup)
}

/// Restores a backup to a new drive, and starts that store beside its source.
pub(super) async fn open_restored(source: &Process, backup: &Backup) -> Checked<Process> {
    let site = &source.site;
    let key = site.drives().iter().find_map(|it| site.disk().bytes_of(&it.join("store.key")));
    let key = *StoreKey::parse(&key.unwrap_or_default()).map_err(failed)?.as_bytes();
    let config = EngineConfig {
        drives: vec![site.new_roomy_drive()],
        store_key: StoreKeySource::Given(key.into()),
        sizes: Sizes::Given(site.limits.clone()),
        accept_loss: false,
        protection: Protection::default(),
        progress: coffer_storage_engine::StartProgress::default(),
    };
    let ports = site.ports();
    let restored = backup.restore_drives(config.clone(), true, &ports, &Progress::default()).await;
    restored.map_err(failed)?;
    let (engine, _) = Engine::open(config, ports).await.map_err(failed)?;
    Ok(Process::new(engine, site))
}

/// Restores a backup after which nothing has changed, and compares all versions and objects.
pub(super) async fn compare_restored(source: &Process, backup: &Backup) -> Checked {
    let restored = open_restored(source, backup).await?;
    let found = picture(&restored.engine);
    if found.is_none() || found != picture(&source.engine) {
        return wrong("the restored store lists other versions than its source");
    }
    restored.verify().await?;
    source.site.count("backup restored");
    restored.engine.close().await.map_err(failed)
}

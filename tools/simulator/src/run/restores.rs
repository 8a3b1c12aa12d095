//! The end of a run with backups: each one that the target has is restored, with faults, and has to
//! hold what the store held at its snapshot. The last one is also judged by the model, byte by byte.

use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

use coffer_storage_engine::backup::{Backup, Progress, RestoreObjects, Which};
use coffer_storage_engine::bucket::{BucketInfo, CreateBucket, Versioning};
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ReadCondition, ReadOptions, VersionId, VersionInfo};
use coffer_storage_engine::ports::World;
use coffer_storage_engine::{Engine, EngineConfig, StoreKeySource, check, rebuild_index};
use coffer_types::{BucketName, VersionSeq};
use futures::TryStreamExt;

use super::{Ended, Failure, Run};
use crate::disk::Fault;
use crate::place::{Place, RESTORED};
use crate::workload::{Backups, Client, Picture, observe, picture};
use crate::world::Restart;

fn failed(error: impl Display) -> Failure {
    Failure::of(format!("restore: {error}"))
}

impl Run {
    pub(super) fn restore_all(&mut self, backups: &Backups) -> Result<(), Failure> {
        self.world.disk().make_folder(Path::new(RESTORED));
        // A drive that has left has no key.
        let drives = self.config().drives;
        let key = drives.iter().find_map(|it| self.world.disk().bytes_of(&it.join("store.key")));
        let key = *StoreKey::parse(&key.unwrap_or_default()).map_err(failed)?.as_bytes();
        let list =
            async |ports| Backups::repository(&ports, Duration::ZERO).list().await.map_err(failed);
        for (newer, (number, listed)) in self.attempts(0, list)?.into_iter().enumerate() {
            if backups.is_incomplete(number) {
                continue;
            }
            let expected = backups.picture_of(&listed.map_err(failed)?.summary.notes);
            let count = if self.fleet.is_some() { self.rng.between(1, 6) } else { 1 };
            let drives =
                (0..count).map(|it| Path::new(RESTORED).join(format!("{number}-{it}"))).collect();
            let config = EngineConfig { drives, ..self.config() };
            let with_key =
                EngineConfig { store_key: StoreKeySource::Given(key.into()), ..config.clone() };
            // Between the commit points of two drives, somebody has to empty the first.
            let faults = if count == 1 { 2 } else { 0 };
            self.attempts(faults, async |ports| {
                restore_drive(number, with_key.clone(), ports).await
            })?;
            let (session, watch) = (self.session.clone(), self.world.watch());
            self.attempts(0, async |ports: World| {
                let (engine, _) =
                    Engine::open(config.clone(), ports.clone()).await.map_err(failed)?;
                let found = picture(&engine).ok_or_else(|| failed("it cannot be listed"))?;
                if found != expected {
                    return Err(failed(format!(
                        "TORN: {number} has\n{found:?}\nnot\n{expected:?}"
                    )));
                }
                if newer == 0 {
                    let (watch, session) = (watch.clone(), session.clone());
                    observe(&Client { engine, ports, watch, session }).await;
                }
                Ok(())
            })?;
            if self.rng.chance(1, 3) {
                self.attempts(0, async |ports| {
                    rebuild_index(config.clone(), ports).await.map_err(failed)
                })?;
            }
            self.attempts(2, async |ports| {
                restore_buckets(number, config.clone(), ports, &expected).await
            })?;
            self.check(config)?;
        }
        Ok(())
    }

    /// Repeats work in new processes until no fault ends one. Each begins after a power cut, or after
    /// the fault.
    fn attempts<T>(
        &mut self,
        mut faults: u32,
        work: impl AsyncFn(World) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.world.restart(Restart::PowerCut);
        loop {
            self.world.disk().disarm();
            if faults > 0 {
                faults -= 1;
                let fault = *self.rng.pick(&[Fault::Kill, Fault::PowerCut, Fault::PowerCut]);
                self.aim(Place::Restore, fault);
            }
            if let Ended::With(result) = self.part(work(self.world.ports()))? {
                self.world.disk().disarm();
                return result;
            }
        }
    }
}

async fn find(number: u64, ports: &World) -> Result<Backup, Failure> {
    Backups::repository(ports, Duration::ZERO).find(Which::Number(number)).await.map_err(failed)
}

async fn restore_drive(number: u64, config: EngineConfig, ports: World) -> Result<(), Failure> {
    // What an interrupted restore has left is refused, or is the whole store.
    if check(config.clone(), ports.clone()).await.is_err() {
        let backup = find(number, &ports).await?;
        backup.restore_drives(config, true, &ports, &Progress::default()).await.map_err(failed)?;
    }
    Ok(())
}

/// Brings each bucket back under another name, beside the one that the whole restore has made.
async fn restore_buckets(
    number: u64,
    config: EngineConfig,
    ports: World,
    expected: &Picture,
) -> Result<(), Failure> {
    let backup = &find(number, &ports).await?;
    let (has_copies, runtime) = (config.drives.len() > 1, std::sync::Arc::clone(&ports.runtime));
    let (engine, _) = Engine::open(config, ports).await.map_err(failed)?;
    for (bucket, _) in expected {
        let name = BucketName::parse(&format!("{}-again", bucket.name)).map_err(failed)?;
        if engine.bucket(&name).is_err() {
            let create = CreateBucket {
                name: name.clone(),
                owner: bucket.owner,
                location: None,
                object_lock: false,
            };
            engine.create_bucket(create).await.map_err(failed)?;
        }
        if bucket.versioning != Versioning::Off {
            engine
                .set_versioning(&name.clone().into(), Versioning::Enabled)
                .await
                .map_err(failed)?;
        }
        let from = &backup.bucket(&bucket.name).await.map_err(failed)?;
        let into = &engine.bucket(&name).map_err(failed)?;
        let restore = RestoreObjects { backup, from, prefix: "", into };
        let done = engine.restore_objects(restore, &Progress::default()).await.map_err(failed)?;
        if done.newer > 0 || contents(&engine, into).await? != contents(&engine, bucket).await? {
            return Err(failed(format!("TORN: {name} is not as in backup {number}: {done:?}")));
        }
    }
    // A write that a power cut has interrupted can lack a copy, until the rebalancer has had its turn.
    if has_copies {
        runtime.sleep(Duration::from_secs(8)).await;
    }
    engine.close().await.map_err(failed)
}

/// All versions of a bucket without their ids and positions, and their bytes.
async fn contents(
    engine: &Engine,
    bucket: &BucketInfo,
) -> Result<Vec<(VersionInfo, Vec<u8>)>, Failure> {
    let found = picture(engine).into_iter().flatten().find(|(it, _)| it.id == bucket.id);
    let mut all = Vec::new();
    for mut info in found.ok_or_else(|| failed("a bucket cannot be listed"))?.1 {
        let mut pieces = Vec::new();
        if !info.is_delete_marker {
            let (key, version, condition) =
                (info.key, Some(info.version), ReadCondition::default());
            let get = GetObject {
                bucket: bucket.into(),
                key,
                version,
                range: None,
                part: None,
                condition,
                options: ReadOptions::default(),
            };
            let read = engine.get_object(get).await.map_err(failed)?;
            (info, pieces) = (read.info, read.body.try_collect().await.map_err(failed)?);
        }
        all.push((
            VersionInfo { version: VersionId::Null, position: VersionSeq(0), ..info },
            pieces.concat(),
        ));
    }
    Ok(all)
}

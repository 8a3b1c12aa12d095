//! Backups while clients work, to a target so slow that garbage is collected meanwhile. What each
//! has to hold is read from the store in the instant of its snapshot.

use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::Engine;
use coffer_storage_engine::backup::{
    BackupError, BackupOptions, FolderTarget, Progress, Repository, Which,
};
use coffer_storage_engine::bucket::{BucketInfo, ListBuckets};
use coffer_storage_engine::object::VersionInfo;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::ports::{Target, World};
use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};

use super::client::{Client, OWNER};
use crate::place::TARGET;
use crate::rng::Rng;

/// Every bucket with all its versions.
pub(crate) type Picture = Vec<(BucketInfo, Vec<VersionInfo>)>;

/// The backups of a run. It outlives the processes.
#[derive(Clone)]
pub(crate) struct Backups(Arc<Mutex<State>>);

struct State {
    rng: Rng,
    /// Of each backup that was begun. Its note is its place here.
    pictures: Vec<Picture>,
    /// The number of the one that may lack objects.
    incomplete: Option<u64>,
    /// The number of the last one that was acknowledged.
    acknowledged: u64,
}

impl Backups {
    pub(crate) fn new(seed: u64) -> Self {
        let state = State {
            rng: Rng::new(seed, "backups"),
            pictures: Vec::new(),
            incomplete: None,
            acknowledged: 0,
        };
        Self(Arc::new(Mutex::new(state)))
    }

    pub(crate) fn repository(ports: &World, delay: Duration) -> Repository {
        let folder = FolderTarget::new(Arc::clone(&ports.file_system), TARGET.into());
        Repository::new(Arc::new(Slow {
            folder,
            ports: ports.clone(),
            delay,
            fresh: Mutex::default(),
        }))
    }

    /// Whether a backup has other rows than its snapshot. A fault may keep it from being read.
    pub(crate) async fn differs(ports: &World, number: u64, expected: [u8; 32]) -> bool {
        let found = Self::repository(ports, Duration::ZERO).find(Which::Number(number)).await;
        let Ok(backup) = found else { return false };
        backup.rows_digest().await.is_ok_and(|digest| digest != expected)
    }

    pub(crate) fn is_incomplete(&self, number: u64) -> bool {
        self.lock().incomplete == Some(number)
    }

    /// What the backup with these notes has to hold.
    pub(crate) fn picture_of(&self, notes: &[String]) -> Picture {
        self.lock().pictures[notes[0].parse::<usize>().expect("a note of ours")].clone()
    }

    pub(crate) async fn make_while_clients_work(&self, client: &Client) {
        for _ in 0..4 {
            let (pause, hold_max) = {
                let rng = &mut self.lock().rng;
                let bits = rng.between(10, 18);
                (rng.below(1 << bits), *rng.pick(&[10_000, u64::MAX, u64::MAX]))
            };
            client.ports.runtime.sleep(Duration::from_micros(pause)).await;
            self.make(client, hold_max).await;
            let session = client.session.lock();
            if session.stopping || session.budget == 0 {
                return;
            }
        }
    }

    pub(crate) async fn make(&self, client: &Client, hold_max: u64) {
        let made = self.try_make(client, hold_max).await;
        let mut session = client.session.lock();
        match made {
            Err(BackupError::HeldTooMuch) if hold_max < u64::MAX => {}
            Err(BackupError::NoRoom) if session.full_drives > 0 => {}
            Err(BackupError::Target(_) | BackupError::Index(_)) if session.may_fail => {}
            Err(error) if !client.watch.is_over() => session.violated(format!("backup: {error}")),
            _ => {}
        }
    }

    async fn try_make(&self, client: &Client, hold_max: u64) -> Result<(), BackupError> {
        let lost = |what: String| Err(BackupError::Store(format!("LOST: {what}")));
        let (keep, delay, acknowledged) = {
            let State { rng, acknowledged, .. } = &mut *self.lock();
            (2 + rng.index(2), Duration::from_millis(*rng.pick(&[0, 1, 200])), *acknowledged)
        };
        // Whatever has happened since the last backup, all that can be seen are whole.
        match Self::repository(&client.ports, Duration::ZERO).verify(&Progress::default()).await {
            Ok(it)
                if it.damaged.iter().all(|number| self.is_incomplete(*number))
                    && it.whole.last().copied().unwrap_or(0) >= acknowledged => {}
            Err(BackupError::NoBackup) if acknowledged == 0 => {}
            other => return lost(format!("after backup {acknowledged}: {other:?}")),
        }
        let snapshot = client.engine.snapshot(hold_max)?;
        // The index of a drive that has failed may not be readable.
        let Some(picture) = picture(&client.engine) else { return Ok(()) };
        let Ok(expected) = snapshot.rows_digest() else { return Ok(()) };
        let had_no_parity = client.engine.status().is_ok_and(|it| it.safety.parity == 0);
        let notes = vec![self.lock().pictures.len().to_string()];
        self.lock().pictures.push(picture);
        let options = BackupOptions { keep, notes, ..BackupOptions::default() };
        let repository = Self::repository(&client.ports, delay);
        let made = snapshot.back_up(&repository, options, &Progress::default()).await?;
        // Deleted extents that the backup holds get no copy on a new drive, so they go with the old
        // one. The backup has to report that.
        let has_parity = client.engine.status().is_ok_and(|it| it.safety.parity > 0);
        if made.summary.lacking > 0 && had_no_parity && has_parity {
            self.lock().incomplete = Some(made.number);
            return Ok(());
        }
        if made.summary.lacking > 0 {
            return lost(format!("{} extents were gone before their copy", made.summary.lacking));
        }
        if !client.watch.is_over() {
            self.lock().acknowledged = made.number;
        }
        if Self::differs(&client.ports, made.number, expected).await {
            return lost(format!("backup {} differs from its snapshot", made.number));
        }
        made.not_pruned.map_or(Ok(()), Err)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("a panic ends the run")
    }
}

/// Lists everything, without letting another task run.
pub(crate) fn picture(engine: &Engine) -> Option<Picture> {
    let list = ListBuckets { owner: OWNER, prefix: String::new(), after: None, limit: 1_000 };
    let with_versions = |info: BucketInfo| {
        let (mut versions, mut after) = (Vec::new(), None);
        loop {
            let (bucket, prefix, delimiter) = ((&info).into(), String::new(), String::new());
            let list = ListVersions { bucket, prefix, delimiter, after, limit: 1_000 };
            let page = engine.list_versions(list).now_or_never().expect("it never waits").ok()?;
            for entry in page.entries {
                if let ListEntry::Item(version) = entry {
                    versions.push(version);
                }
            }
            after = page.next;
            if after.is_none() {
                return Some((info, versions));
            }
        }
    };
    engine.list_buckets(&list).ok()?.buckets.into_iter().map(with_versions).collect()
}

struct Slow {
    folder: FolderTarget,
    ports: World,
    delay: Duration,
    /// The manifest that was just written: listings lag, and lack it.
    fresh: Mutex<String>,
}

impl Target for Slow {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, io::Result<Vec<(String, u64)>>> {
        let fresh = self.fresh.lock().expect("a panic ends the run").clone();
        let listed = self.folder.list(folder).map_ok(move |mut names| {
            names.retain(|(name, _)| *name != fresh);
            names
        });
        listed.boxed()
    }

    fn get<'a>(&'a self, name: &'a str, range: Range<u64>) -> BoxFuture<'a, io::Result<Bytes>> {
        self.folder.get(name, range)
    }

    fn put<'a>(&'a self, name: &'a str, bytes: Bytes) -> BoxFuture<'a, io::Result<()>> {
        if let Some(manifest) = name.strip_prefix("backups/") {
            manifest.clone_into(&mut self.fresh.lock().expect("a panic ends the run"));
        }
        self.ports.runtime.sleep(self.delay).then(|()| self.folder.put(name, bytes)).boxed()
    }

    fn remove<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<()>> {
        self.folder.remove(name)
    }
}

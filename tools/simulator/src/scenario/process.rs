//! Requests to a running store, recorded in the ledger, and the checks that every scenario needs.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::bucket::{BucketRef, CreateBucket};
use coffer_storage_engine::engine::{DriveState, EngineStatus};
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::body::Body;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::{ListEntry, ListObjects};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ObjectError, ReadCondition, ReadOptions, StoredHeader, WriteCondition, WriteOptions,
};
use coffer_storage_engine::ports::Runtime;
use coffer_storage_engine::{Engine, ErrorKind};
use coffer_types::{BucketName, ObjectKey};
use futures::StreamExt;

use super::ledger::{Blob, Entry, Value};
use super::site::Site;
use super::{Checked, wrong};
use crate::failure::{Failure, FailureKind};
use crate::workload::{OWNER, body};

/// Virtual time within which the store must recover by itself.
pub(super) const RECOVERY_TIME: Duration = Duration::from_mins(3);

/// A key belongs to the bucket that its last byte selects, so that several groups are in use.
pub(super) const BUCKETS: [&str; 2] = ["first", "second"];

/// The outcome of a write. One that was rejected may still take effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Acknowledged,
    Full,
    Unavailable(String),
}

/// What a status says: any `parity` of these drives may be lost.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    pub(super) members: Vec<PathBuf>,
    pub(super) parity: usize,
    /// Whether the status has added that the indexes are not checked yet.
    pub(super) is_unchecked: bool,
}

/// A running store.
#[derive(Clone)]
pub(super) struct Process {
    pub(super) engine: Engine,
    pub(super) runtime: Arc<dyn Runtime>,
    pub(super) site: Rc<Site>,
}

pub(super) fn bucket_name(name: &str) -> BucketName {
    BucketName::parse(name).expect("a valid name")
}

pub(super) fn bucket_of(key: &str) -> BucketRef {
    let last = key.bytes().last().map_or(0, usize::from);
    bucket_name(BUCKETS[last % BUCKETS.len()]).into()
}

pub(super) fn object_key(key: &str) -> ObjectKey {
    ObjectKey::parse(key).expect("a valid key")
}

/// An error with its causes.
pub(crate) fn describe(error: &(dyn std::error::Error + 'static)) -> String {
    let chain = std::iter::successors(Some(error), |error| error.source());
    chain.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

impl Process {
    pub(super) fn new(engine: Engine, site: &Rc<Site>) -> Self {
        if let Some(remote) = &*site.tier.borrow() {
            engine.start_tiers(remote.connect(site.ports().runtime));
        }
        Self { engine, runtime: site.ports().runtime, site: Rc::clone(site) }
    }

    pub(super) async fn sleep(&self, duration: Duration) {
        self.runtime.sleep(duration).await;
    }

    pub(super) async fn create_buckets(&self) -> Checked {
        for name in BUCKETS {
            let create = CreateBucket {
                name: bucket_name(name),
                owner: OWNER,
                location: None,
                object_lock: false,
            };
            let created = self.engine.create_bucket(create).await;
            created.map(drop).or_else(|error| wrong(format!("no bucket: {}", describe(&error))))?;
        }
        Ok(())
    }

    /// The status. On sound drives it must not report a failure or damage, however full they are.
    pub(super) fn status(&self) -> Checked<EngineStatus> {
        let status = self.engine.status();
        let status = status.or_else(|error| wrong(format!("no status: {}", describe(&error))))?;
        if self.site.drives_are_sound.get() {
            let failed = status.drives.iter().find(|it| matches!(it.state, DriveState::Failed(_)));
            let failed = failed.map(|it| format!("{} has failed: {:?}", it.path, it.why));
            let problem = self.engine.failure().map(|failure| failure.why).or(failed);
            if let Some(problem) = problem.or_else(|| status.damage.first().cloned()) {
                return wrong(format!("the drives are sound, but the status says: {problem}"));
            }
        }
        Ok(status)
    }

    /// Whether the status claims the full parity, and no failure is still unknown to the store.
    pub(super) fn is_safe(&self, status: &EngineStatus) -> bool {
        let has_failed = |path: &str| self.site.has_failed(Path::new(path));
        status.safety.is_safe && !status.drives.iter().any(|drive| has_failed(&drive.path))
    }

    /// The claim of the status now, if it says that a drive may be lost.
    pub(super) fn claim(&self) -> Checked<Option<Claim>> {
        let status = self.status()?;
        let members = status.drives.iter().map(|drive| PathBuf::from(&drive.path)).collect();
        let parity = usize::from(status.safety.parity);
        let claim = Claim { members, parity, is_unchecked: status.safety.is_unchecked };
        Ok((self.is_safe(&status) && parity > 0).then_some(claim))
    }

    /// The status and the files of each drive, for the description of a failure.
    pub(super) fn describe(&self) -> String {
        let Ok(status) = self.engine.status() else { return "no status".to_owned() };
        let safety = &status.safety;
        let mut text = format!(
            "refusal {:?}, parity {}, safe {}, counted {}, lacks room {}, {:?}; segments: {} log, \
             {} bulk, {} free",
            status.write_refusal,
            safety.parity,
            safety.is_safe,
            safety.is_counted,
            safety.lacks_room,
            safety
                .redundancy
                .map(|it| [it.full, it.reduced, it.last_copy, it.unreadable].map(|it| it.extents)),
            status.segments_log,
            status.segments_bulk,
            status.segments_free
        );
        for drive in &status.drives {
            let root = Path::new(&drive.path);
            let [seg, idx, dump] = ["seg", "idx", "dump"].map(|name| {
                let files = self.site.disk().files_below(&root.join(name));
                files.iter().map(|(_, len)| len).sum::<u64>() >> 10
            });
            let (free, live) = (self.site.space(root).available >> 10, drive.live >> 10);
            let leaving = if drive.is_leaving { " leaving" } else { "" };
            let _ = write!(
                text,
                "; {} {:?}{leaving} {}(KiB: {free} free, {live} live, seg {seg}, idx {idx}, dump {dump})",
                drive.path,
                drive.state,
                drive.why.as_deref().unwrap_or_default()
            );
        }
        text
    }

    /// Polls until a condition holds, at growing intervals; returns whether it did in time.
    pub(super) async fn wait(
        &self,
        timeout: Duration,
        mut holds: impl AsyncFnMut() -> Checked<bool>,
    ) -> Checked<bool> {
        let began = self.site.world.now();
        while !holds().await? {
            let waited = self.site.world.now().saturating_sub(began);
            if waited > timeout {
                return Ok(false);
            }
            if waited > Duration::from_secs(10) {
                self.site.world.watch().tell("waiting", 0, || self.describe());
            }
            self.sleep((waited / 4).max(Duration::from_millis(2))).await;
        }
        Ok(true)
    }

    /// Requires a condition to hold within [`RECOVERY_TIME`].
    pub(super) async fn eventually(
        &self,
        otherwise: &str,
        holds: impl AsyncFnMut() -> Checked<bool>,
    ) -> Checked {
        if self.wait(RECOVERY_TIME, holds).await? {
            return Ok(());
        }
        wrong(format!("{otherwise}: {}", self.describe()))
    }

    pub(super) async fn until_safe(&self) -> Checked {
        let is_safe = async || Ok(self.is_safe(&self.status()?));
        self.eventually("the store does not become healthy", is_safe).await
    }

    /// Classifies the result of a write, which must not be an error that no fault explains.
    pub(super) fn outcome<T>(
        &self,
        key: &str,
        result: &Result<T, ObjectError>,
    ) -> Checked<Outcome> {
        self.site.operations.set(self.site.operations.get() + 1);
        let Err(error) = result else { return Ok(Outcome::Acknowledged) };
        let is_overload = matches!(error, ObjectError::Metadata(MetadataError::Unavailable));
        self.site.world.watch().tell("rejected", 0, || format!("{key}: {error}"));
        match error.kind() {
            ErrorKind::Full => Ok(Outcome::Full),
            ErrorKind::Unavailable if is_overload || !self.site.drives_are_sound.get() => {
                Ok(Outcome::Unavailable(describe(error)))
            }
            _ => wrong(format!("a write of {key} fails: {}", describe(error))),
        }
    }

    /// Runs a request that changes a key, and records it.
    pub(super) async fn write<T>(
        &self,
        key: &str,
        value: Value,
        request: impl Future<Output = Result<T, ObjectError>>,
    ) -> Checked<Outcome> {
        self.site.ledger.borrow_mut().begin(key, value);
        let outcome = self.outcome(key, &request.await)?;
        // A response that is produced while the power goes off reaches no client.
        if outcome == Outcome::Acknowledged && !self.site.world.watch().is_over() {
            self.site.ledger.borrow_mut().acknowledge(key, value);
        }
        Ok(outcome)
    }

    pub(super) async fn put(&self, key: &str, blob: Blob) -> Checked<Outcome> {
        self.put_body(key, blob, pin!(body::plain(blob.bytes(), Arc::clone(&self.runtime)))).await
    }

    pub(super) async fn put_body(
        &self,
        key: &str,
        blob: Blob,
        body: Pin<&mut (dyn Body + '_)>,
    ) -> Checked<Outcome> {
        let put = PutObject {
            bucket: bucket_of(key),
            key: object_key(key),
            length: self.site.chance(3, 4).then_some(blob.size),
            headers: blob.headers(),
            user_metadata: Vec::new(),
            class: self.site.class.get(),
            condition: WriteCondition::default(),
            options: WriteOptions::default(),
        };
        self.write(key, Some(blob), self.engine.put_object(put, body)).await
    }

    /// Writes an object, with retries: space may be in the middle of being reclaimed.
    pub(super) async fn must_put(&self, key: &str, blob: Blob) -> Checked {
        let is_accepted = async || Ok(self.put(key, blob).await? == Outcome::Acknowledged);
        self.eventually("the store does not accept writes", is_accepted).await
    }

    pub(super) async fn delete(&self, key: &str) -> Checked<Outcome> {
        let (bucket, condition) = (bucket_of(key), WriteCondition::default());
        let delete = DeleteObject {
            bucket,
            key: object_key(key),
            version: None,
            condition,
            bypass_governance: false,
        };
        self.write(key, None, self.engine.delete_object(delete)).await
    }

    /// Deletes all keys with a prefix, in one command for each bucket.
    pub(super) async fn drop_prefix(&self, prefix: &str) -> Checked<bool> {
        let keys = self.site.ledger.borrow().present(prefix);
        for key in &keys {
            self.site.ledger.borrow_mut().begin(key, None);
        }
        for bucket in BUCKETS.map(|name| BucketRef::from(bucket_name(name))) {
            let drop = async {
                self.engine.drop_prefix(&bucket, prefix, self.engine.moment(&bucket)?).await
            };
            match drop.await {
                Ok(()) => {}
                Err(error) if error.kind() == ErrorKind::Full => return Ok(false),
                Err(error) => return wrong(format!("dropping {prefix}: {}", describe(&error))),
            }
        }
        if !self.site.world.watch().is_over() {
            for key in &keys {
                self.site.ledger.borrow_mut().acknowledge(key, None);
            }
        }
        Ok(true)
    }

    /// Writes, overwrites and deletes a few objects. Any of these requests may be rejected.
    pub(super) async fn mixed_writes(&self, count: u64) -> Checked {
        for _ in 0..count {
            let key = format!("mixed/{}", self.site.between(0, 40));
            if self.site.chance(1, 6) {
                self.delete(&key).await?;
            } else {
                self.put(&key, self.site.any_blob()).await?;
            }
        }
        Ok(())
    }

    /// Checks every key against the ledger, and the listings against the keys.
    pub(super) async fn verify(&self) -> Checked {
        self.complete_open_uploads().await?;
        let (keys, mut found) = (self.site.ledger.borrow().keys.clone(), BTreeSet::new());
        for (key, entry) in keys {
            if self.verify_key(&key, &entry).await? {
                found.insert(key);
            }
        }
        let mut listed = BTreeSet::new();
        for name in BUCKETS {
            listed.append(&mut self.list(name).await?);
        }
        match listed.symmetric_difference(&found).next() {
            Some(key) => wrong(format!("listings and reads disagree about {key}")),
            None => Ok(()),
        }
    }

    /// The stored headers and the bytes of an object.
    pub(super) async fn read(
        &self,
        key: &str,
    ) -> Result<(Vec<StoredHeader>, Vec<u8>), ObjectError> {
        let get = GetObject {
            bucket: bucket_of(key),
            key: object_key(key),
            version: None,
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions::default(),
        };
        let (mut read, mut bytes) = (self.engine.get_object(get).await?, Vec::new());
        while let Some(piece) = read.body.next().await {
            bytes.extend_from_slice(&piece?);
        }
        Ok((read.info.headers, bytes))
    }

    /// Returns whether the key exists.
    pub(super) async fn verify_key(&self, key: &str, entry: &Entry) -> Checked<bool> {
        self.site.operations.set(self.site.operations.get() + 1);
        let found = match self.read(key).await {
            Ok((headers, bytes)) => {
                let is_it = |blob: &Blob| blob.bytes() == bytes && blob.headers() == headers;
                if entry.allowed.iter().flatten().any(is_it) {
                    return Ok(true);
                }
                format!("it has {} other bytes", bytes.len())
            }
            Err(ObjectError::NoSuchKey { .. }) if entry.allowed.contains(&None) => {
                return Ok(false);
            }
            Err(
                ObjectError::Corrupt
                | ObjectError::Missing
                | ObjectError::Unreadable(_)
                | ObjectError::OutOfReach(_),
            ) if entry.may_be_unreadable => {
                return Ok(true);
            }
            Err(error) => describe(&error),
        };
        let sizes: Vec<_> = entry.allowed.iter().map(|it| it.map(|blob| blob.size)).collect();
        let text =
            format!("{key} is lost (expected sizes {sizes:?}): {found}: {}", self.describe());
        Err(Failure::new(FailureKind::Lost, text))
    }

    async fn list(&self, bucket: &str) -> Checked<BTreeSet<String>> {
        let (mut keys, mut after) = (BTreeSet::new(), None);
        loop {
            let (bucket, prefix, delimiter) =
                (bucket_name(bucket).into(), String::new(), String::new());
            let list = ListObjects { bucket, prefix, delimiter, after, limit: 1_000 };
            let page = self.engine.list_objects(list).await;
            let page = page.or_else(|error| wrong(format!("no listing: {}", describe(&error))))?;
            keys.extend(page.entries.iter().filter_map(|entry| match entry {
                ListEntry::Item(item) => Some(item.key.as_str().to_owned()),
                ListEntry::CommonPrefix(_) => None,
            }));
            after = page.next;
            if after.is_none() {
                return Ok(keys);
            }
        }
    }

    /// Adds a drive, which later starts name as well. A repeated step finds it added already.
    pub(super) async fn add_drive(&self, root: &Path) -> Checked {
        if self.is_member(root)? {
            return Ok(());
        }
        self.site.note(format!("add {}", root.display()));
        if !self.site.drives().iter().any(|named| named == root) {
            self.site.named.borrow_mut().push(root.to_owned());
        }
        match self.engine.add_drive(root).await {
            Ok(()) => Ok(()),
            Err(error) => {
                wrong(format!("adding a drive is rejected: {error}: {}", self.describe()))
            }
        }
    }

    pub(super) fn is_member(&self, root: &Path) -> Checked<bool> {
        Ok(self.status()?.drives.iter().any(|drive| Path::new(&drive.path) == root))
    }

    /// The state of a member.
    pub(super) fn state_of(&self, root: &Path) -> Checked<Option<DriveState>> {
        let drives = self.status()?.drives;
        Ok(drives.iter().find(|drive| Path::new(&drive.path) == root).map(|drive| drive.state))
    }

    /// Fails as many drives as the status says that writes can do without, and tries some.
    pub(super) async fn test_write_tolerance(&self) -> Checked {
        self.until_safe().await?;
        let EngineStatus { drives, safety, .. } = self.status()?;
        self.site.note(format!("status: writes survive {} failures", safety.write_tolerance));
        for drive in self.site.sample(drives, safety.write_tolerance) {
            self.site.fail(Path::new(&drive.path));
        }
        for key in ["last/0", "last/1"] {
            // The drives that are left may be the full ones.
            let is_served = async || {
                Ok(!matches!(self.put(key, self.site.any_blob()).await?, Outcome::Unavailable(_)))
            };
            self.eventually("writes stop before the status said they would", is_served).await?;
        }
        Ok(())
    }

    /// Waits until the store has noticed that a drive has failed.
    pub(super) async fn until_out_of_service(&self, root: &Path) -> Checked {
        let is_out =
            async || Ok(matches!(self.state_of(root)?, None | Some(DriveState::Failed(_))));
        self.eventually("a failed drive stays in service", is_out).await
    }
}

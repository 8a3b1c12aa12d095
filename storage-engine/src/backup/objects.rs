//! Brings objects of a backup back into a running store. They keep their bytes, parts, entity tags,
//! dates, metadata, attributes and locks; their versions get new ids. Encrypted bytes are copied as
//! they are, and the keys that the store lacks are taken from the backup. Other bytes are compressed
//! and encrypted like a new upload to the bucket.
//!
//! Nothing that is there is replaced or hidden. So clients may write meanwhile, and a restore that
//! was interrupted is finished by the next one.

use std::collections::BTreeSet;
use std::pin::pin;

use coffer_types::{ObjectKey, Timestamp, UploadId, VersionSeq};
use futures::stream::{FuturesOrdered, StreamExt};
use tokio::sync::Semaphore;

use super::saved::{Contents, History, SavedBucket, SavedVersion};
use super::unfinished::Unfinished;
use super::{Backup, BackupError, Progress, Stage};
use crate::bucket::{BucketInfo, Versioning};
use crate::encryption::DataKey;
use crate::keys::{self, ForeignKeys};
use crate::lifecycle::{Expiry, Rule, rules};
use crate::metadata::command::{
    Command, Completion, Encoded, NewPart, NewUpload, Outcome, PartBytes, PutVersion,
    RestoreVersion, Restored, WriteExtras,
};
use crate::metadata::rows::{ExtentRun, PartRow, PartsRef, Transform, VersionRow};
use crate::metadata::tables::{
    PARTS, VERSIONS, parse_version_key, parts_prefix, version_key_stem, version_prefix,
};
use crate::metadata::{Applied, query};
use crate::model::{Compressed, WriteCondition};
use crate::multipart::part::toggle_digests;
use crate::object::intake::{self, Reception, Taken};
use crate::object::{ObjectError, find};
use crate::ports::SmallShard;
use crate::store::Store;

/// Keys that are restored at once, so that they share flushes.
const AT_ONCE: usize = 32;
/// Damaged keys that are named.
const NAMED_MAX: usize = 100;

/// What to bring back.
pub struct RestoreObjects<'a> {
    /// From which backup.
    pub backup: &'a Backup,
    /// From which of its buckets.
    pub from: &'a SavedBucket,
    /// What the keys begin with.
    pub prefix: &'a str,
    /// Into which bucket. Unless it keeps versions, only the current ones come back.
    pub into: &'a BucketInfo,
}

/// What has become of the keys.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RestoredObjects {
    /// Keys that came back.
    pub restored: u64,
    /// Keys that were as in the backup.
    pub same: u64,
    /// Versions of the other keys that the bucket lacks: it keeps none, or has newer ones.
    pub left_out: u64,
    /// Keys that were changed since the backup, and stay as they are.
    pub newer: u64,
    /// Versions in the bucket whose encryption key neither the store nor the backup has.
    pub without_key: u64,
    /// Keys whose bytes are damaged in the backup.
    pub damaged: u64,
    /// The first of those.
    pub damaged_keys: Vec<ObjectKey>,
}

enum Fate {
    Restored,
    Same,
    Newer,
    Damaged(ObjectKey),
}

/// What has become of one key.
struct KeyResult {
    fate: Fate,
    /// Its saved versions that the bucket still lacks.
    left_out: usize,
    /// Its versions in the bucket that cannot be decrypted.
    without_key: u64,
}

pub(crate) async fn restore_objects(
    store: &Store,
    restore: RestoreObjects<'_>,
    progress: &Progress,
) -> Result<RestoredObjects, BackupError> {
    let RestoreObjects { backup, from, prefix, into } = restore;
    if from.info.lock.is_some() && into.lock.is_none() {
        return Err(BackupError::NoLock(into.name.clone()));
    }
    let foreign = backup.encryption_keys(store).await?;
    let foreign = foreign.as_ref();
    let stem = version_key_stem(from.info.id, prefix.as_bytes());
    let chunks = backup.chunks(from.info.group, VERSIONS, &stem);
    let (mut keys, mut bytes) = (Vec::new(), 0);
    for chunk in &chunks {
        backup.histories(from, (chunk, &stem), &mut keys).await?;
        bytes += keys.drain(..).map(|(_, versions)| size(&versions)).sum::<u64>();
    }
    progress.begin(Stage::Bytes, bytes);
    let over_quota = super::settings::may_exceed_quota(store, &restore).await?;
    let unfinished = Unfinished::begin(store, &restore).await?;
    let dated = rules_past_their_date(store, into)?;
    let (mut done, mut expiry) = (RestoredObjects::default(), None);
    for (at, chunk) in chunks.iter().enumerate() {
        backup.histories(from, (chunk, &stem), &mut keys).await?;
        // The next chunk may have more versions of the last key.
        let open = keys.pop_if(|_| at + 1 < chunks.len());
        let contents = Contents::of(store, backup, from, &keys).await?;
        expiry = expiry.or_else(|| describe_expiry(&dated, &keys, &contents));
        let memory = Semaphore::new(store.limits().pack_max);
        let unfinished = &unfinished;
        Restorer { store, into, over_quota, unfinished, contents, foreign, memory, progress }
            .all(&keys, &mut done)
            .await?;
        keys = open.into_iter().collect();
    }
    // Otherwise another backup may have the versions that this one could not give.
    if done.damaged == 0 {
        unfinished.finish(store, prefix).await?;
        if let Some(expiry) = expiry {
            return Err(BackupError::Store(expiry));
        }
    }
    Ok(done)
}

/// Days count from the restore, but a date that has passed expires a restored object at once.
fn rules_past_their_date(store: &Store, into: &BucketInfo) -> Result<Vec<Rule>, BackupError> {
    let now = store.world().clock.wall();
    let all = rules::get(store, &into.into()).map_err(BackupError::store)?;
    let mut dated = all.map_or_else(Vec::new, |it| it.rules().to_vec());
    dated.retain(|it| it.is_enabled && matches!(it.expiry, Some(Expiry::Date(at)) if at <= now));
    Ok(dated)
}

/// A message about the first of these objects that one of those rules expires.
fn describe_expiry(dated: &[Rule], keys: &[History], contents: &Contents<'_>) -> Option<String> {
    keys.iter().find_map(|(key, versions)| {
        let current = versions.first().filter(|it| !it.row.delete_marker)?;
        let tags = contents.attributes(current).map_or(&[][..], |it| &it.tags);
        let rule = dated.iter().find(|Rule { filter, .. }| {
            key.as_str().starts_with(filter.key_prefix()) && filter.accepts(current.row.size, tags)
        })?;
        Some(format!(
            "the date of the lifecycle rule {:?} has passed, so it expires restored objects such as \
             {:?} at once; the others stay. Delete the rule and restore again, or restore under \
             another name (--as)",
            rule.id,
            key.as_str()
        ))
    })
}

fn size(versions: &[SavedVersion]) -> u64 {
    versions.iter().map(|version| version.row.size).sum()
}

/// The stored bytes of a saved version or part.
struct SavedBytes<'r> {
    extents: &'r [ExtentRun],
    size: u64,
    stored_size: u64,
    transform: &'r Transform,
    envelope: Option<&'r [u8]>,
}

impl<'r> SavedBytes<'r> {
    fn of_version(row: &'r VersionRow) -> Self {
        let VersionRow { ref extents, size, stored_size, ref transform, .. } = *row;
        Self { extents, size, stored_size, transform, envelope: row.key_envelope.as_deref() }
    }

    fn of_part(row: &'r PartRow) -> Self {
        let PartRow { ref extents, size, stored_size, ref transform, .. } = *row;
        Self { extents, size, stored_size, transform, envelope: row.key_envelope.as_deref() }
    }
}

/// A version's parts, after they were put into an upload.
struct RestoredParts {
    completion: Completion,
    stored_size: u64,
    compressed: Option<Compressed>,
}

/// What tells a version from the others of its key, without its id.
fn mark(version: &VersionRow) -> (Timestamp, String) {
    (version.modified, version.etag.to_etag().to_string())
}

/// The versions to add, if a key has those that are `present`. Both lists have the newest first.
/// A history gets the rest of its versions only up to the position `continues_to`: others would hide a
/// version that was made current on purpose.
fn missing<'v>(
    saved: &'v [SavedVersion],
    present: &[VersionRow],
    continues_to: Option<VersionSeq>,
) -> Result<&'v [SavedVersion], Fate> {
    let same = |(one, other): (&SavedVersion, _)| mark(&one.row) == mark(other);
    let lacking = &saved[..saved.len().saturating_sub(present.len())];
    if saved.iter().rev().zip(present.iter().rev()).all(same)
        && let Some(at) = lacking.iter().position(|it| Some(it.position) <= continues_to)
    {
        // Versions above a delete marker hide nothing.
        return Ok(if lacking[at].row.delete_marker { lacking } else { &lacking[at..] });
    }
    let current = |newest: Option<&VersionRow>| newest.is_some_and(|it| !it.delete_marker);
    match (current(saved.first().map(|it| &it.row)), current(present.first())) {
        (true, false) => Ok(&saved[..1]),
        (false, false) => Err(Fate::Same),
        (true, true) if same((&saved[0], &present[0])) => Err(Fate::Same),
        (_, true) => Err(Fate::Newer),
    }
}

struct Restorer<'a> {
    store: &'a Store,
    into: &'a BucketInfo,
    /// Whether its writes may exceed the quota of that bucket.
    over_quota: bool,
    unfinished: &'a Unfinished,
    contents: Contents<'a>,
    /// `None` if the keys of the backup cannot be opened.
    foreign: Option<&'a ForeignKeys>,
    /// Bytes of extents that may be in memory.
    memory: Semaphore,
    progress: &'a Progress,
}

impl Restorer<'_> {
    async fn all(&self, keys: &[History], done: &mut RestoredObjects) -> Result<(), BackupError> {
        let (mut keys, mut running) = (keys.iter(), FuturesOrdered::new());
        loop {
            for (key, versions) in keys.by_ref().take(AT_ONCE - running.len()) {
                running.push_back(self.key(key, versions));
            }
            let Some(result) = running.next().await.transpose()? else { return Ok(()) };
            let KeyResult { fate, left_out, without_key } = result;
            done.without_key += without_key;
            if matches!(fate, Fate::Restored | Fate::Same) {
                done.left_out += left_out as u64;
            }
            match fate {
                Fate::Restored => done.restored += 1,
                Fate::Same => done.same += 1,
                Fate::Newer => done.newer += 1,
                Fate::Damaged(key) => {
                    done.damaged += 1;
                    done.damaged_keys.push(key);
                    done.damaged_keys.truncate(NAMED_MAX);
                }
            }
        }
    }

    async fn key(&self, key: &ObjectKey, all: &[SavedVersion]) -> Result<KeyResult, BackupError> {
        let (mut after, present) = self.present(key).map_err(BackupError::store)?;
        let saved = match self.into.versioning {
            Versioning::Enabled => all,
            _ => &all[..usize::from(!all[0].row.delete_marker)],
        };
        let continues_to = match after {
            Some(newest) => self.unfinished.continues_to(key, newest),
            None => Some(VersionSeq(u64::MAX)),
        };
        let missing = missing(saved, &present, continues_to);
        let (missing, mut fate) =
            missing.map_or_else(|fate| (&[][..], fate), |it| (it, Fate::Restored));
        self.progress.advance(size(all) - size(missing));
        for version in missing.iter().rev() {
            match self.version(key, version, after).await {
                Ok(None) => {
                    return Ok(KeyResult { fate: Fate::Newer, left_out: 0, without_key: 0 });
                }
                Ok(added) => after = added,
                Err(BackupError::Damaged(_)) => fate = Fate::Damaged(key.clone()),
                Err(error) => return Err(error),
            }
        }
        let rows: Vec<_> = present.iter().chain(missing.iter().map(|it| &it.row)).collect();
        let has: BTreeSet<_> = rows.iter().copied().map(mark).collect();
        let is_lacking =
            |it: &&SavedVersion| !it.row.delete_marker && !has.contains(&mark(&it.row));
        let left_out = all.iter().filter(is_lacking).count();
        Ok(KeyResult { fate, left_out, without_key: self.import_keys(&rows).await? })
    }

    /// Imports the encryption keys that these versions lack, because a key can be lost while its
    /// objects remain. Returns how many versions are still without theirs.
    async fn import_keys(&self, versions: &[&VersionRow]) -> Result<u64, BackupError> {
        let mut without_key = 0;
        for version in versions {
            let Some(envelope) = &version.key_envelope else { continue };
            match self.import_key(envelope).await {
                Err(BackupError::KeyMissing(_)) => without_key += 1,
                imported => imported?,
            }
        }
        Ok(without_key)
    }

    async fn import_key(&self, envelope: &[u8]) -> Result<(), BackupError> {
        Ok(keys::import(self.store, self.into.owner, envelope, self.foreign).await?)
    }

    /// The versions that the key has, and the position of the newest.
    fn present(
        &self,
        key: &ObjectKey,
    ) -> Result<(Option<VersionSeq>, Vec<VersionRow>), ObjectError> {
        let target = find::target(self.store, &self.into.into())?;
        let prefix = version_prefix(target.bucket, key.as_bytes());
        let mut rows = query::with_prefix(&target.view, VERSIONS, &prefix);
        let (mut newest, mut all) = (None, Vec::new());
        while let Some((row, version)) = query::next_row(&mut rows)?
            && let Some((_, seq)) = parse_version_key(&row)
            && seq.0 > target.row.floor(key)
        {
            newest.get_or_insert(seq);
            all.push(version);
        }
        Ok((newest, all))
    }

    /// Adds a version after that one, and returns its position; `None` if a client came first.
    async fn version(
        &self,
        key: &ObjectKey,
        saved: &SavedVersion,
        after: Option<VersionSeq>,
    ) -> Result<Option<VersionSeq>, BackupError> {
        let row = &saved.row;
        let (bucket, modified) = (self.into.id, row.modified);
        let attributes = self.contents.attributes(saved).cloned().map(Box::new);
        let commit = |version, encoded, small| async move {
            let extras = WriteExtras { attributes, encoded };
            let command =
                Command::RestoreVersion(Box::new(RestoreVersion { after, modified, version }));
            let applied = self.propose(self.with_extras(command, extras), small).await?;
            Ok(applied.outcome.took_effect().then_some(VersionSeq(applied.index)))
        };
        if row.delete_marker {
            return commit(Restored::Marker(bucket, key.clone()), None, Vec::new()).await;
        }
        let VersionRow { size, etag, headers, user_metadata, mut checksums, class, .. } =
            row.clone();
        let new_key = match &row.key_envelope {
            Some(envelope) => self.require_key(envelope).await.map(|()| None)?,
            None => self.default_key().await?,
        };
        if let Some(new_key) = &new_key {
            new_key.toggle_checksums(&mut checksums, row.checksum_kind, &etag.to_etag());
        }
        let Some(parts) = &row.parts else {
            let (Taken { extents, small, written, .. }, encoded) =
                self.take(SavedBytes::of_version(row), new_key).await?;
            self.progress.advance(size);
            let _epoch = written.hand_over();
            let (key, condition) = (key.clone(), WriteCondition::default());
            let put = PutVersion {
                bucket,
                key,
                size,
                etag,
                headers,
                user_metadata,
                checksums,
                extents,
                condition,
                class,
            };
            return commit(Restored::Whole(put), encoded, small).await;
        };
        let new_envelope = new_key.map(|key| key.envelope().encode());
        let envelope = row.key_envelope.clone().or_else(|| new_envelope.clone());
        let begin =
            NewUpload { bucket, key: key.clone(), headers, user_metadata, checksum: None, class };
        let extras =
            WriteExtras { attributes: None, encoded: Encoded::new(0, envelope.clone(), None) };
        let begin = Command::BeginUpload(begin).with_extras(extras);
        let upload = UploadId(self.propose(begin, Vec::new()).await?.index);
        let added = match self.parts(key, upload, row, parts, new_envelope.as_deref()).await {
            Ok(RestoredParts { completion, stored_size, compressed }) => {
                let version = Restored::Parts(Completion { checksums, ..completion });
                commit(version, Encoded::new(stored_size, envelope, compressed), Vec::new()).await
            }
            Err(error) => Err(error),
        };
        if !matches!(added, Ok(Some(_))) {
            self.propose(Command::AbortUpload { bucket, key: key.clone(), upload }, Vec::new())
                .await?;
        }
        added
    }

    /// Puts the parts of a version, and returns what completes their upload. With `new_envelope`,
    /// they are encrypted under its master key.
    async fn parts(
        &self,
        key: &ObjectKey,
        upload: UploadId,
        row: &VersionRow,
        parts: &PartsRef,
        new_envelope: Option<&[u8]>,
    ) -> Result<RestoredParts, BackupError> {
        let (bucket, mut changed) = (self.into.id, upload.0);
        let (mut stored_size, mut compressed) = (0, None);
        for number in parts.layout.iter().map(|part| part.number).collect::<Vec<_>>() {
            let mut saved = self.contents.part(parts.holder, number)?.clone();
            if let Some(envelope) = &saved.key_envelope {
                self.require_key(envelope).await?;
            }
            let new_key =
                keys::for_part(self.store, new_envelope, None).map_err(BackupError::store)?;
            if let Some(new_key) = &new_key {
                toggle_digests(&mut saved, new_key);
            }
            let (Taken { extents, small, written, .. }, encoded) =
                self.take(SavedBytes::of_part(&saved), new_key).await?;
            stored_size += encoded.as_ref().map_or(saved.size, |it| it.stored_size);
            if encoded.as_ref().is_some_and(|it| it.compressed.is_some()) {
                compressed = Some(Compressed::Parts);
            }
            let extras = WriteExtras { attributes: None, encoded };
            self.progress.advance(saved.size);
            let _epoch = written.hand_over();
            let PartRow { size, etag, crc64, checksums, .. } = saved;
            let (key, bytes) = (key.clone(), PartBytes::New(extents));
            let part = NewPart { bucket, key, upload, number, size, etag, crc64, checksums, bytes };
            let command = self.with_extras(Command::PutPart(part), extras);
            changed = self.propose(command, small).await?.index;
        }
        // Clients can list the upload, and could have sent parts to it. Any later one changes it.
        if !self.has_only(upload, parts)? {
            return Err(BackupError::store(ObjectError::Conflict));
        }
        let completion = Completion {
            bucket,
            key: key.clone(),
            upload,
            changed,
            layout: parts.layout.clone(),
            leaves_parts: false,
            etag: row.etag.clone(),
            checksums: row.checksums.clone(),
            checksum_kind: row.checksum_kind,
            list: [0; 16],
            remember_ms: 0,
            condition: WriteCondition::default(),
        };
        Ok(RestoredParts { completion, stored_size, compressed })
    }

    /// Whether the parts of the upload are exactly the saved ones.
    fn has_only(&self, upload: UploadId, parts: &PartsRef) -> Result<bool, BackupError> {
        let view = self.store.view(self.into.group);
        let mut rows = query::with_prefix(&view, PARTS, &parts_prefix(self.into.id, upload.0));
        for place in parts.layout.iter() {
            let saved = self.contents.part(parts.holder, place.number)?;
            let found = query::next_row::<PartRow>(&mut rows)?;
            if found.is_none_or(|(_, it)| (it.size, &it.etag) != (saved.size, &saved.etag)) {
                return Ok(false);
            }
        }
        Ok(rows.next().is_none())
    }

    /// A fresh key for bytes that were saved unencrypted, if the bucket or the store encrypts by
    /// default.
    async fn default_key(&self) -> Result<Option<Box<DataKey>>, BackupError> {
        let bucket = self.into.into();
        let request = find::target(self.store, &bucket)
            .map(|target| keys::effective(self.store, &target.row, None))
            .map_err(BackupError::store)?;
        keys::for_write(self.store, &bucket, request).await.map_err(BackupError::store)
    }

    /// Imports the key of saved bytes that are encrypted.
    async fn require_key(&self, envelope: &[u8]) -> Result<(), BackupError> {
        match self.import_key(envelope).await {
            // The key was deleted before the backup. The version returns as unreadable as it was,
            // and an older backup may still supply the key.
            Err(BackupError::KeyMissing(_)) if self.foreign.is_some() => Ok(()),
            imported => imported,
        }
    }

    /// Stores saved bytes, and returns what a command says about them. Ciphertext stays as it is;
    /// other bytes are encrypted with `key`, if there is one.
    async fn take(
        &self,
        saved: SavedBytes<'_>,
        key: Option<Box<DataKey>>,
    ) -> Result<(Taken, Option<Encoded>), BackupError> {
        let SavedBytes { extents, size, stored_size, transform, envelope } = saved;
        let (store, group) = (self.store, self.into.group);
        let share = self.contents.longest(extents).min(store.limits().pack_max as u64);
        let _memory = self.memory.acquire_many(share.try_into().expect("a pack is bounded")).await;
        let taken = if let Some(envelope) = envelope {
            let compressed = transform.compressed().cloned();
            let encoded = Encoded::new(stored_size, Some(envelope.to_vec()), compressed);
            let body = pin!(self.contents.body(extents));
            intake::take(store, group, Some(stored_size), body).await.map(|it| (it, encoded))
        } else {
            let compression = find::target(store, &self.into.into())
                .map(|target| store.compression_of(&target.row))
                .map_err(BackupError::store)?;
            let body =
                self.contents.plain_body(store.codec(), extents, size, transform.frames())?;
            let (announced, algorithms) = (Some(size), Vec::new());
            let how = Reception { group, announced, algorithms, key, compression };
            intake::take_with(store, how, pin!(body)).await.map(|taken| {
                let encoded = taken.recorded().encoded;
                (taken, encoded)
            })
        };
        taken.map_err(|error| match error {
            ObjectError::Body(error) => *error.downcast().expect("the error of a saved body"),
            other => BackupError::store(other),
        })
    }

    fn with_extras(&self, command: Command, extras: WriteExtras) -> Command {
        if self.over_quota { command.over_quota_with(extras) } else { command.with_extras(extras) }
    }

    async fn propose(
        &self,
        command: Command,
        small: Vec<SmallShard>,
    ) -> Result<Applied, BackupError> {
        let applied = self.store.propose_for_position(self.into.group, command, small).await?;
        if applied.outcome == Outcome::NoBucket {
            return Err(BackupError::store(ObjectError::NoSuchBucket(self.into.name.clone())));
        }
        if applied.outcome == Outcome::QuotaExceeded {
            return Err(BackupError::store(ObjectError::QuotaExceeded));
        }
        Ok(applied)
    }
}

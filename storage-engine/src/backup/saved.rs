//! A bucket as a backup has it: its versions, their parts, and their bytes.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use coffer_types::{BucketName, ExtentId, GroupId, ObjectKey, PartNumber, VersionSeq};
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt};

use super::repository::{PACKS, PLACES, if_whole, path};
use super::tiers::SavedPieces;
use super::{Backup, BackupError};
use crate::bucket::{BucketInfo, create};
use crate::compression::{BodyDecompressor, Codec};
use crate::documents::DocumentKind;
use crate::format::backup::{Blob, Chunk, Extent};
use crate::format::crc64;
use crate::metadata::MetadataError;
use crate::metadata::rows::{
    AttributesRow, BucketRow, BucketState, DocumentRow, ExtentRun, NameRow, PartRow, Row,
    VersionRow,
};
use crate::metadata::tables::{
    EXTENTS, VERSIONS, document_key, parse_part_key, parse_version_key, part_key, version_key,
    version_key_stem,
};
use crate::model::Attributes;
use crate::model::FrameIndex;
use crate::object::body::{Body, BodyError, ExpectedDigests};
use crate::store::Store;

/// A bucket in a backup.
pub struct SavedBucket {
    /// How it was.
    pub info: BucketInfo,
    pub(super) row: BucketRow,
}

/// A version in a backup.
pub(super) struct SavedVersion {
    pub(super) position: VersionSeq,
    pub(super) row: VersionRow,
}

/// A key with its versions, the newest first.
pub(super) type History = (ObjectKey, Vec<SavedVersion>);

impl Backup {
    /// The bucket that had this name.
    pub fn bucket<'a>(
        &'a self,
        name: &'a BucketName,
    ) -> BoxFuture<'a, Result<SavedBucket, BackupError>> {
        Box::pin(async move {
            let missing = || BackupError::NoBucket(name.clone(), self.number);
            let named = self.row::<NameRow>(GroupId::SYSTEM, name.as_str().as_bytes()).await?;
            let named = named.ok_or_else(missing)?;
            let row = self.row::<BucketRow>(named.group()?, &named.bucket.to_bytes()).await?;
            let row = row.filter(|row| row.state == BucketState::Open).ok_or_else(missing)?;
            Ok(SavedBucket { info: create::info(name.clone(), named, row.clone())?, row })
        })
    }

    /// The names of all buckets, sorted.
    pub fn bucket_names(&self) -> BoxFuture<'_, Result<Vec<String>, BackupError>> {
        Box::pin(async move {
            let mut names = Vec::new();
            for chunk in self.chunks(GroupId::SYSTEM, NameRow::TABLE, &[]) {
                let table = self.repository.table(chunk).await?;
                names.extend(table.rows().map(|(name, _)| String::from_utf8_lossy(name).into()));
            }
            Ok(names)
        })
    }

    /// Whether a key with this prefix has a version that is not a delete marker.
    pub fn has_objects<'a>(
        &'a self,
        bucket: &'a SavedBucket,
        prefix: &'a str,
    ) -> BoxFuture<'a, Result<bool, BackupError>> {
        Box::pin(async move {
            let stem = version_key_stem(bucket.info.id, prefix.as_bytes());
            for chunk in self.chunks(bucket.info.group, VERSIONS, &stem) {
                let mut keys = Vec::new();
                self.histories(bucket, (chunk, &stem), &mut keys).await?;
                if keys.iter().flat_map(|(_, versions)| versions).any(|it| !it.row.delete_marker) {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }

    /// A document that is not sealed.
    pub fn document<'a>(
        &'a self,
        kind: DocumentKind,
        name: &'a str,
    ) -> BoxFuture<'a, Result<Option<Vec<u8>>, BackupError>> {
        Box::pin(async move {
            let row = self.row::<DocumentRow>(GroupId::SYSTEM, &document_key(kind, name)).await?;
            Ok(row.filter(|row| !row.sealed).map(|row| row.bytes))
        })
    }

    /// Those of the wanted rows that it has. Each of its files is read at most once.
    async fn rows<R: Row>(
        &self,
        group: GroupId,
        wanted: &BTreeSet<Vec<u8>>,
    ) -> Result<BTreeMap<Vec<u8>, R>, BackupError> {
        let mut rows = BTreeMap::new();
        for chunk in having(self.chunks(group, R::TABLE, &[]), wanted) {
            let table = self.repository.table(chunk).await?;
            for (key, value) in table.rows().filter(|(key, _)| wanted.contains(*key)) {
                rows.insert(key.to_vec(), R::decode(value)?);
            }
        }
        Ok(rows)
    }

    /// The runs that held the stored bytes of these versions, by the keys of their rows.
    pub(super) async fn stored_runs(
        &self,
        bucket: &BucketInfo,
        wanted: &BTreeSet<Vec<u8>>,
    ) -> Result<BTreeMap<Vec<u8>, Vec<ExtentRun>>, BackupError> {
        let versions = self.rows::<VersionRow>(bucket.group, wanted).await?;
        let wanted = versions.values().flat_map(|version| part_keys(bucket, version)).collect();
        let parts = self.rows::<PartRow>(bucket.group, &wanted).await?;
        let runs = |version: &VersionRow| {
            let parts = part_keys(bucket, version).into_iter().filter_map(|key| parts.get(&key));
            version.extents.iter().chain(parts.flat_map(|part| &part.extents)).copied().collect()
        };
        Ok(versions.into_iter().map(|(key, version)| (key, runs(&version))).collect())
    }

    /// Appends the versions of a chunk whose rows begin with `stem`.
    pub(super) async fn histories(
        &self,
        bucket: &SavedBucket,
        (chunk, stem): (&Chunk, &[u8]),
        all: &mut Vec<History>,
    ) -> Result<(), BackupError> {
        let table = self.repository.table(chunk).await?;
        for (key, value) in table.rows().filter(|(key, _)| key.starts_with(stem)) {
            let (key, seq) =
                parse_version_key(key).ok_or(MetadataError::Row { table: "versions" })?;
            if seq.0 <= bucket.row.floor(&key) {
                continue;
            }
            let version = SavedVersion { position: seq, row: VersionRow::decode(value)? };
            match all.last_mut() {
                Some((last, versions)) if *last == key => versions.push(version),
                _ => all.push((key, vec![version])),
            }
        }
        Ok(())
    }
}

/// The attributes, parts and places of some versions. They are looked up together, so that each file of the
/// backup is read once for all of them.
pub(super) struct Contents<'a> {
    attributes: BTreeMap<VersionSeq, Attributes>,
    parts: BTreeMap<(u64, PartNumber), PartRow>,
    extents: SavedExtents<'a>,
}

impl<'a> Contents<'a> {
    pub(super) async fn of(
        store: &'a Store,
        backup: &'a Backup,
        saved: &SavedBucket,
        all: &[History],
    ) -> Result<Self, BackupError> {
        let (bucket, attributes) = (&saved.info, attributes_of(backup, saved, all).await?);
        let versions: Vec<_> =
            all.iter().flat_map(|(_, versions)| versions).map(|it| &it.row).collect();
        let wanted = versions.iter().flat_map(|version| part_keys(bucket, version)).collect();
        let mut parts = BTreeMap::new();
        for (key, row) in backup.rows::<PartRow>(bucket.group, &wanted).await? {
            let (_, holder, number) = parse_part_key(&key).expect("made by `part_key`");
            parts.insert((holder, number), row);
        }
        let wanted = (versions.iter().flat_map(|version| &version.extents))
            .chain(parts.values().flat_map(|part| &part.extents))
            .map(|run| run.extent)
            .collect();
        let extents = SavedExtents::find(store, backup, bucket.group, wanted).await?;
        Ok(Self { attributes, parts, extents })
    }

    pub(super) fn attributes(&self, version: &SavedVersion) -> Option<&Attributes> {
        self.attributes.get(&version.position)
    }

    pub(super) fn part(&self, holder: u64, number: PartNumber) -> Result<&PartRow, MetadataError> {
        self.parts.get(&(holder, number)).ok_or(MetadataError::Row { table: "parts" })
    }

    /// The most bytes that reading these runs has in memory: only a whole extent can be verified.
    pub(super) fn longest(&self, runs: &[ExtentRun]) -> u64 {
        let extents = runs.iter().filter_map(|run| self.extents.places.get(&run.extent));
        let tiered = runs.iter().filter(|run| self.extents.tiered.has(run.extent));
        extents.map(|(extent, ..)| extent.len).chain(tiered.map(|run| run.len)).max().unwrap_or(0)
    }

    /// The bytes of these runs. Its errors are [`BackupError`]s.
    pub(super) fn body<'b>(&'b self, runs: &[ExtentRun]) -> impl Body + use<'b, 'a> {
        SavedBody(stream::iter(runs.to_vec()).then(move |run| self.extents.read(run)).boxed())
    }

    /// The same for the `size` plain bytes of an unencrypted body, which may be compressed.
    pub(super) fn plain_body<'b>(
        &'b self,
        codec: &Arc<Codec>,
        runs: &[ExtentRun],
        size: u64,
        frames: Option<&FrameIndex>,
    ) -> Result<impl Body + use<'b, 'a>, BackupError> {
        let damaged = || BackupError::Damaged(PACKS.to_owned());
        let stored = stream::iter(runs.to_vec()).then(move |run| self.extents.read(run)).boxed();
        if frames.is_none() {
            return Ok(SavedBody(stored));
        }
        let mut decompressor = BodyDecompressor::new(Arc::clone(codec));
        decompressor.push(frames, size, 0..size).map_err(|_| damaged())?;
        Ok(SavedBody(decompressor.stream(stored, damaged).boxed()))
    }
}

/// Where a backup has some extents.
pub(super) struct SavedExtents<'a> {
    backup: &'a Backup,
    places: BTreeMap<ExtentId, (Extent, Blob, u64)>,
    tiered: SavedPieces<'a>,
}

impl<'a> SavedExtents<'a> {
    pub(super) async fn find(
        store: &'a Store,
        backup: &'a Backup,
        group: GroupId,
        wanted: Vec<ExtentId>,
    ) -> Result<Self, BackupError> {
        let wanted: BTreeSet<_> = wanted.into_iter().map(|id| id.to_bytes().to_vec()).collect();
        let (mut places, mut tiered) = (BTreeMap::new(), SavedPieces::new(store));
        for chunk in having(backup.chunks(group, EXTENTS, &[]), &wanted) {
            tiered.add(backup, chunk, &wanted).await?;
            let Some(packed) = &chunk.packed else { continue };
            let file = if_whole(backup.repository.places((PLACES, packed.places)).await)?;
            let all = file.iter().flat_map(|file| file.iter().map(|place| (place.0.id, place)));
            places.extend(all.filter(|(id, _)| wanted.contains(&id.to_bytes()[..])));
        }
        Ok(Self { backup, places, tiered })
    }

    /// Whether the backup has the bytes of this extent, or refers to them in a tier.
    pub(super) fn has(&self, id: ExtentId) -> bool {
        self.places.contains_key(&id) || self.tiered.has(id)
    }

    pub(super) async fn read(&self, run: ExtentRun) -> Result<Bytes, BackupError> {
        let Some(&(extent, pack, at)) = self.places.get(&run.extent) else {
            return self.tiered.read(run).await;
        };
        let name = path((PACKS, pack));
        let bytes = self.backup.repository.unverified(&name, at..at + extent.len).await?;
        let cut = || bytes.get(run.offset.try_into().ok()?..)?.get(..run.len.try_into().ok()?);
        let cut = cut().filter(|_| crc64(&bytes) == extent.crc64);
        cut.map(|cut| bytes.slice_ref(cut)).ok_or(BackupError::Damaged(name))
    }
}

/// The attributes of these versions, by their positions.
async fn attributes_of(
    backup: &Backup,
    saved: &SavedBucket,
    all: &[History],
) -> Result<BTreeMap<VersionSeq, Attributes>, BackupError> {
    let mut attributes = BTreeMap::new();
    if !saved.row.has_attributes {
        return Ok(attributes);
    }
    let mut wanted = BTreeSet::new();
    for (key, versions) in all {
        wanted.extend(
            versions.iter().map(|it| version_key(saved.info.id, key.as_bytes(), it.position)),
        );
    }
    for (key, row) in backup.rows::<AttributesRow>(saved.info.group, &wanted).await? {
        let (_, position) = parse_version_key(&key).expect("made by `version_key`");
        attributes.insert(position, row.attributes);
    }
    Ok(attributes)
}

/// The keys of a version's parts, in their order.
fn part_keys(bucket: &BucketInfo, version: &VersionRow) -> Vec<Vec<u8>> {
    let Some(parts) = &version.parts else { return Vec::new() };
    parts.layout.iter().map(|part| part_key(bucket.id, parts.holder, part.number.get())).collect()
}

/// The chunks that span any of these keys.
fn having<'c>(mut chunks: Vec<&'c Chunk>, keys: &BTreeSet<Vec<u8>>) -> Vec<&'c Chunk> {
    chunks.retain(|it| keys.range(it.first.clone()..).next().is_some_and(|key| *key <= it.last));
    chunks
}

struct SavedBody<'a>(BoxStream<'a, Result<Bytes, BackupError>>);

impl Body for SavedBody<'_> {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        self.0.poll_next_unpin(context).map_err(BodyError::from)
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

//! Importing one version: in one piece, in parts, or as a delete marker.

use std::pin::Pin;

use coffer_types::{ChecksumValue, PartNumber, Timestamp, VersionSeq};
use futures::future::BoxFuture;

use super::replica::{self, Arrival, Planned};
use crate::keys;
use crate::metadata::command::{
    Command, Completion, Encoded, ExtendedWrite, ObjectWrite, Outcome, PutVersion, RestoreVersion,
    Restored, WriteExtras, staging_key,
};
use crate::metadata::query;
use crate::model::{
    ChecksumKind, ETag, TagRow, UploadChecksum, VersionId, VersionIdentity, WriteCondition,
    WriteOptions,
};
use crate::multipart::{self, BeginUpload, CompleteUpload, ListedPart, PutPart, UploadRef};
use crate::object::body::Body;
use crate::object::intake::{self, Reception, Recorded, Taken};
use crate::object::put::{Destination, PutObject};
use crate::object::{self, ObjectError, find};
use crate::ports::SmallShard;
use crate::store::Store;

/// What a version keeps of its source, and where it goes in the history of its key.
#[derive(Clone, Debug)]
pub struct Origin {
    /// Its id. A null version replaces the null version that was imported before.
    pub id: VersionId,
    /// Its date.
    pub modified: Timestamp,
    /// Its entity tag.
    pub etag: ETag,
    /// The position of the newest version that the key must have; `None` if it must have none.
    pub after: Option<VersionSeq>,
}

/// The result of a commit: the position of the new version.
pub(super) type Committed<'a> = BoxFuture<'a, Result<VersionSeq, ObjectError>>;

/// One version on its way in. Nothing is visible before one of its methods returns a position.
pub struct VersionImport {
    pub(super) store: Store,
    pub(super) put: PutObject,
    pub(super) origin: Origin,
    pub(super) upload: Option<UploadRef>,
    /// The position of the last change of an upload of encrypted parts.
    pub(super) changed: u64,
    parts: Vec<ListedPart>,
    hides_digests: bool,
    /// Set for a replica.
    arrival: Option<Arrival>,
}

impl VersionImport {
    pub(crate) fn new(
        store: Store,
        put: PutObject,
        origin: Origin,
        arrival: Option<Arrival>,
    ) -> Self {
        Self {
            store,
            put,
            origin,
            upload: None,
            changed: 0,
            parts: Vec::new(),
            hides_digests: false,
            arrival,
        }
    }

    /// Lets a replica replace this null version, although that may have a later date.
    #[must_use]
    pub fn replacing(mut self, replaced: Option<VersionIdentity>) -> Self {
        if let Some(arrival) = &mut self.arrival {
            arrival.replaces = replaced;
        }
        self
    }

    /// Adds it as a delete marker.
    pub fn marker(&self) -> Committed<'_> {
        Box::pin(async move {
            let to = self.prepare()?;
            self.commit(to, Restored::Marker(to.bucket, self.put.key.clone()), None, Vec::new())
                .await
        })
    }

    /// Adds it in one piece.
    pub fn whole<'a>(&'a self, body: Pin<&'a mut (dyn Body + '_)>) -> Committed<'a> {
        Box::pin(async move {
            let (to, Self { store, put, origin, .. }) = (self.prepare()?, self);
            let requested = put.options.encryption.as_ref();
            let (encryption, compression) = {
                let bucket = find::target(store, &put.bucket)?.row;
                (keys::effective(store, &bucket, requested), store.compression_of(&bucket))
            };
            let key = keys::for_write(store, &put.bucket, encryption).await?;
            let algorithms = body.algorithms();
            let how =
                Reception { group: to.group, announced: put.length, algorithms, key, compression };
            let taken = intake::take_with(store, how, body).await?;

            let Recorded { etag, encoded, .. } = taken.recorded();
            let Taken { size, mut verified, extents, small, written, key, .. } = taken;
            if let Some(key) = key {
                key.toggle_checksums(
                    &mut verified.checksums,
                    ChecksumKind::FullObject,
                    &origin.etag,
                );
            }
            let version = Restored::Whole(PutVersion {
                bucket: to.bucket,
                key: put.key.clone(),
                size,
                etag: self.kept_etag(etag),
                headers: put.headers.clone(),
                user_metadata: put.user_metadata.clone(),
                checksums: verified.checksums,
                extents,
                condition: WriteCondition::default(),
                class: put.class,
            });
            let _epoch = written.hand_over();
            self.commit(to, version, encoded, small).await
        })
    }

    /// Starts to receive it in parts. End with [`Self::complete`], or else with [`Self::abort`].
    pub fn begin(
        &mut self,
        checksum: Option<UploadChecksum>,
    ) -> BoxFuture<'_, Result<(), ObjectError>> {
        Box::pin(async move {
            let PutObject { bucket, headers, user_metadata, class, options, .. } = self.put.clone();
            let (key, options) = (staging_key(), WriteOptions { attributes: None, ..options });
            let begin =
                BeginUpload { bucket, key, headers, user_metadata, class, checksum, options };
            let upload = multipart::begin::begin(&self.store, begin).await?;
            let bucket = self.put.bucket.clone();
            self.upload =
                Some(UploadRef { bucket, key: staging_key(), upload, customer_key: None });
            Ok(())
        })
    }

    /// Receives the next part. A part that failed can be sent again.
    pub fn part<'a>(
        &'a mut self,
        number: PartNumber,
        length: u64,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(async move {
            let upload = self.upload.clone().ok_or(ObjectError::NoSuchUpload)?;
            let part = PutPart { upload, number, length: Some(length) };
            let done = multipart::part::put(&self.store, part, body).await?;
            self.hides_digests = done.encryption.is_some_and(|it| it.hides_digests());
            self.parts.push(ListedPart { number, etag: done.etag, checksums: done.checksums });
            Ok(())
        })
    }

    /// The entity tags of its parts, if those are their MD5 digests.
    pub fn part_digests(&self) -> Option<Vec<ETag>> {
        (!self.hides_digests).then(|| self.parts.iter().map(|part| part.etag.clone()).collect())
    }

    /// Adds it from its parts, if they have this checksum.
    pub fn complete(&self, checksum: Option<ChecksumValue>) -> Committed<'_> {
        Box::pin(async move {
            let to = self.prepare()?;
            let (completion, encoded) = self.completion(checksum)?;
            self.commit(to, Restored::Parts(completion), encoded, Vec::new()).await
        })
    }

    /// Removes the parts that it has received.
    pub fn abort(&self) -> BoxFuture<'_, Result<(), ObjectError>> {
        Box::pin(async move {
            let Some(upload) = self.upload.clone() else { return Ok(()) };
            multipart::abort::abort(&self.store, upload).await
        })
    }

    fn completion(
        &self,
        checksum: Option<ChecksumValue>,
    ) -> Result<(Completion, Option<Encoded>), ObjectError> {
        let Self { store, put, origin, .. } = self;
        let upload = self.upload.clone().ok_or(ObjectError::NoSuchUpload)?;
        let target = find::target(store, &put.bucket)?;
        let row = query::upload(target.key(&upload.key), upload.upload)?;
        let row = row.ok_or(ObjectError::NoSuchUpload)?;
        let complete = CompleteUpload {
            upload,
            parts: self.parts.clone(),
            size: put.length,
            checksum,
            checksum_kind: None,
            small_parts: true,
            condition: WriteCondition::default(),
        };
        let plan = multipart::complete::plan(store, &target, &complete, &row, [0; 16])?;
        // Stored checksums are masked with the entity tag, and this one replaces the plan's.
        let mut checksums = plan.done.checksums;
        if let Some(key) = keys::for_read(store, row.key_envelope.as_deref(), None)? {
            key.toggle_checksums(&mut checksums, plan.done.checksum_kind, &origin.etag);
        }
        let (key, etag) = (put.key.clone(), TagRow::Text(origin.etag.to_string()));
        Ok((Completion { key, etag, checksums, ..plan.completion }, plan.extras.encoded))
    }

    /// Copies take [`TagRow::Md5`] for the digest of the bytes, which the source's tag may not be.
    fn kept_etag(&self, computed: TagRow) -> TagRow {
        let kept = &self.origin.etag;
        if computed.to_etag() == *kept { computed } else { TagRow::Text(kept.to_string()) }
    }

    pub(super) fn prepare(&self) -> Result<Destination, ObjectError> {
        self.store.refuse_if_full()?;
        Ok(Destination::of(&find::target(&self.store, &self.put.bucket)?))
    }

    pub(super) async fn commit(
        &self,
        to: Destination,
        version: Restored,
        encoded: Option<Encoded>,
        small: Vec<SmallShard>,
    ) -> Result<VersionSeq, ObjectError> {
        let Origin { id, modified, after, .. } = self.origin;
        let mut restore = Box::new(RestoreVersion { after, modified, version });
        let extras = WriteExtras { attributes: self.put.options.attributes.clone(), encoded };
        let write = match self.arrival.clone() {
            None => ObjectWrite::Import(restore, id.into()),
            Some(arrival) => {
                let is_guarded = id == VersionId::Null;
                let version = VersionIdentity { id, modified, etag: self.origin.etag.clone() };
                let Planned { replica, null_position } =
                    replica::plan(&self.store, &self.put.bucket, &self.put.key, version, arrival)?;
                restore.after = is_guarded.then_some(null_position);
                if self.store.is_unfenced() {
                    ObjectWrite::ExactReplica(restore, Box::new(replica))
                } else {
                    ObjectWrite::Replica(restore, Box::new(replica))
                }
            }
        };
        let write = ExtendedWrite { write, extras };
        let command = self.store.with_entry(Command::Extended(Box::new(write)));
        let applied = self.store.propose_for_position(to.group, command, small).await?;
        match applied.outcome {
            Outcome::Put { .. } | Outcome::Deleted { .. } => Ok(VersionSeq(applied.index)),
            Outcome::NoUpload | Outcome::UploadChanged | Outcome::Repeated => {
                Err(ObjectError::Conflict)
            }
            rejected => Err(object::refusal(rejected, &self.put.bucket)),
        }
    }
}

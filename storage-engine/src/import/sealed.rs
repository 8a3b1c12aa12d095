//! Adds a version that is encrypted with a customer's key, from its ciphertext.

use std::pin::Pin;

use coffer_types::UploadId;
use futures::future::BoxFuture;

use super::version::{Committed, VersionImport};
use crate::feed::{SealedBody, SealedPart, SealedVersion};
use crate::metadata::command::{
    Command, Completion, Encoded, NewPart, NewUpload, Outcome, PartBytes, PutVersion, Restored,
    WriteExtras, staging_key,
};
use crate::model::{ChecksumKind, PartLayout, TagRow, WriteCondition};
use crate::multipart::{self, UploadRef};
use crate::object::body::Body;
use crate::object::intake::{self, Taken};
use crate::object::put::PutObject;
use crate::object::{self, ObjectError};

impl SealedBody {
    fn seal(&self) -> Encoded {
        Encoded::encrypted(self.stored_size(), self.envelope.clone())
    }
}

impl VersionImport {
    /// Adds it in one piece.
    pub fn whole_sealed<'a>(
        &'a self,
        sealed: &'a SealedBody,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> Committed<'a> {
        Box::pin(async move {
            let to = self.prepare()?;
            let Taken { extents, small, written, .. } =
                intake::take(&self.store, to.group, Some(sealed.stored_size()), body).await?;
            let PutObject { key, headers, user_metadata, class, .. } = self.put.clone();
            let version = Restored::Whole(PutVersion {
                bucket: to.bucket,
                key,
                size: sealed.size,
                etag: TagRow::Text(self.origin.etag.to_string()),
                headers,
                user_metadata,
                checksums: sealed.checksums.clone(),
                extents,
                condition: WriteCondition::default(),
                class,
            });
            let _epoch = written.hand_over();
            self.commit(to, version, Some(sealed.seal()), small).await
        })
    }

    /// Starts to receive it in parts. End with [`Self::complete_sealed`], or with [`Self::abort`].
    pub fn begin_sealed<'a>(
        &'a mut self,
        whole: &'a SealedBody,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(async move {
            let to = self.prepare()?;
            let PutObject { bucket, headers, user_metadata, class, .. } = self.put.clone();
            let (key, checksum) = (staging_key(), None);
            let begin =
                NewUpload { bucket: to.bucket, key, headers, user_metadata, checksum, class };
            let extras = WriteExtras { attributes: None, encoded: Some(whole.seal()) };
            let command = Command::BeginUpload(begin).with_extras(extras);
            let applied = self.store.propose_for_position(to.group, command, Vec::new()).await?;
            if !applied.outcome.took_effect() {
                return Err(object::refusal(applied.outcome, &bucket));
            }
            let upload = UploadId(applied.index);
            self.upload =
                Some(UploadRef { bucket, key: staging_key(), upload, customer_key: None });
            Ok(())
        })
    }

    /// Receives the next part.
    pub fn part_sealed<'a>(
        &'a mut self,
        part: &'a SealedPart,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(async move {
            let to = self.prepare()?;
            let upload = self.upload.as_ref().ok_or(ObjectError::NoSuchUpload)?.upload;
            let Taken { extents, small, written, .. } =
                intake::take(&self.store, to.group, Some(part.body.stored_size()), body).await?;
            let command = Command::PutPart(NewPart {
                bucket: to.bucket,
                key: staging_key(),
                upload,
                number: part.number,
                size: part.body.size,
                etag: TagRow::Text(part.etag.to_string()),
                crc64: part.crc64,
                checksums: part.body.checksums.clone(),
                bytes: PartBytes::New(extents),
            })
            .with_extras(WriteExtras { attributes: None, encoded: Some(part.body.seal()) });
            let _epoch = written.hand_over();
            let applied = self.store.propose_for_position(to.group, command, small).await?;
            self.changed = applied.index;
            match applied.outcome {
                Outcome::PartPut { .. } => Ok(()),
                rejected => Err(multipart::refusal(rejected, &self.put.bucket)),
            }
        })
    }

    /// Adds it from the parts that it has received, which must be those of `layout`.
    pub fn complete_sealed<'a>(
        &'a self,
        sealed: &'a SealedVersion,
        layout: PartLayout,
        checksum_kind: ChecksumKind,
    ) -> Committed<'a> {
        Box::pin(async move {
            let to = self.prepare()?;
            let completion = Completion {
                bucket: to.bucket,
                key: self.put.key.clone(),
                upload: self.upload.as_ref().ok_or(ObjectError::NoSuchUpload)?.upload,
                changed: self.changed,
                layout,
                leaves_parts: false,
                etag: TagRow::Text(self.origin.etag.to_string()),
                checksums: sealed.whole.checksums.clone(),
                checksum_kind,
                list: [0; 16],
                remember_ms: 0,
                condition: WriteCondition::default(),
            };
            let seal = Encoded { stored_size: sealed.stored_size(), ..sealed.whole.seal() };
            self.commit(to, Restored::Parts(completion), Some(seal), Vec::new()).await
        })
    }
}

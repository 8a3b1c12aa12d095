//! Receives a body and computes its digests. A small body stays in memory until it is written in
//! the batch of its command; a large one is written to bulk segments, fragment by fragment.
//!
//! At most these are in memory: one fragment that is being filled, the bounded backlog of the MD5,
//! and the fragments in the drive's bounded queue. When memory is short, a fragment is written
//! before it is full, and a small body as if it were a large one. Nothing is committed here. The
//! extents that were written for a failed body are released at once.
//!
//! Compression and then encryption happen between the digests and the writer, so the log and the
//! drives get only ciphertext.

use std::pin::Pin;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_types::{ChecksumAlgorithm, ChecksumValue, GroupId};

use super::ObjectError;
use super::body::{Body, Next, next};
use super::crc::CombinedCrc;
use super::digest::{Digests, Verified};
use crate::compression::BodyCompressor;
use crate::encryption::DataKey;
use crate::encryption::frames::{FRAME_LEN, STORED_FRAME_LEN, stored_size};
use crate::extents::{ExtentWriter, Pieces, Written};
use crate::keys::BodySealer;
use crate::limits::OBJECT_MAX;
use crate::metadata::MetadataError;
use crate::metadata::command::{Encoded, NewExtent};
use crate::model::{ChecksumKind, Compressed, Compression, EncryptionInfo, FrameIndex, TagRow};
use crate::ports::SmallShard;
use crate::store::Store;

/// A body that was received completely and matches the digests that its sender claimed. Its
/// fragments are durable; a small body is still in memory.
pub(crate) struct Taken {
    pub(crate) size: u64,
    pub(crate) verified: Verified,
    pub(crate) extents: Vec<NewExtent>,
    pub(crate) small: Vec<SmallShard>,
    pub(crate) written: Written,
    /// The key that encrypts it, if one does.
    pub(crate) key: Option<Box<DataKey>>,
    /// Its frames, if it is compressed.
    pub(crate) frames: Option<Box<FrameIndex>>,
}

/// What a command stores about a body, apart from its extents.
pub(crate) struct Recorded {
    pub(crate) etag: TagRow,
    pub(crate) checksums: Vec<ChecksumValue>,
    pub(crate) crc64: u64,
    pub(crate) encoded: Option<Encoded>,
}

impl Recorded {
    /// For a body that is stored as it is.
    pub(crate) fn plain(verified: &Verified) -> Self {
        let Verified { md5, checksums, crc64 } = verified;
        Self { etag: TagRow::Md5(*md5), checksums: checksums.clone(), crc64: *crc64, encoded: None }
    }
}

impl Taken {
    /// Its digests as they are stored, and its envelope.
    pub(crate) fn recorded(&self) -> Recorded {
        let mut recorded = Recorded::plain(&self.verified);
        if let Some(key) = self.key.as_ref().filter(|key| key.envelope().master.hides_digests()) {
            recorded.etag = key.etag(self.verified.md5);
            let etag = recorded.etag.to_etag();
            key.toggle_checksums(&mut recorded.checksums, ChecksumKind::FullObject, &etag);
            recorded.crc64 = key.toggle_crc64(recorded.crc64, &etag);
        }
        let stored_size = self.extents.iter().map(|extent| extent.len).sum();
        let envelope = self.key.as_ref().map(|key| key.envelope().encode());
        let compressed = self.frames.clone().map(Compressed::Body);
        Recorded { encoded: Encoded::new(stored_size, envelope, compressed), ..recorded }
    }

    /// How it is encrypted, if it is.
    pub(crate) fn encryption(&self) -> Option<EncryptionInfo> {
        self.key.as_ref().map(|key| key.envelope().master.info())
    }

    /// Writes a small body as if it were a large one: there is no room for it in the log.
    pub(crate) async fn spill(
        &mut self,
        store: &Store,
        group: GroupId,
    ) -> Result<(), MetadataError> {
        let Some(SmallShard { mut bytes, .. }) = self.small.pop() else { return Ok(()) };
        let mut writer = store.extents().writer(group).urgent(store.is_urgent());
        while !bytes.is_empty() {
            let fragment = bytes.split_to(bytes.len().min(store.limits().fragment_max));
            writer.append(vec![fragment], bytes.is_empty()).await?;
        }
        (self.extents, self.written) = writer.flush().await?;
        Ok(())
    }
}

/// Receives a body, and stores its bytes as they are.
pub(crate) async fn take(
    store: &Store,
    group: GroupId,
    announced: Option<u64>,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<Taken, ObjectError> {
    let algorithms = body.algorithms();
    // Stored bytes may be longer than their object: ciphertext, or frames that did not shrink.
    let limit = stored_size(OBJECT_MAX + OBJECT_MAX / 16);
    let how = Reception { group, announced, algorithms, key: None, compression: Compression::Off };
    receive(store, how, limit, body).await
}

/// How to receive a body.
pub(crate) struct Reception {
    pub(crate) group: GroupId,
    /// The length that it must have, if one was announced.
    pub(crate) announced: Option<u64>,
    /// The checksums to compute.
    pub(crate) algorithms: Vec<ChecksumAlgorithm>,
    /// The key to encrypt it with, which must not have encrypted anything else.
    pub(crate) key: Option<Box<DataKey>>,
    /// The setting of its bucket.
    pub(crate) compression: Compression,
}

/// Whether a setting allows compression of a body with this key. One with a customer's key is never
/// compressed: replication sends its ciphertext, whose length the receiver derives from its size.
pub(crate) fn may_compress(setting: Compression, key: Option<&DataKey>) -> bool {
    match setting {
        Compression::Off => false,
        Compression::Unencrypted => key.is_none(),
        Compression::All => key.is_none_or(|key| key.envelope().master.stored().is_some()),
    }
}

/// Receives the body of an object or a part.
pub(crate) fn take_with(
    store: &Store,
    how: Reception,
    body: Pin<&mut (dyn Body + '_)>,
) -> impl Future<Output = Result<Taken, ObjectError>> {
    receive(store, how, OBJECT_MAX, body)
}

async fn receive(
    store: &Store,
    Reception { group, announced, algorithms, key, compression }: Reception,
    size_max: u64,
    mut body: Pin<&mut (dyn Body + '_)>,
) -> Result<Taken, ObjectError> {
    let awaits_sample = may_compress(compression, key.as_deref());
    let mut intake =
        Intake { awaits_sample, ..Intake::new(store, group, Digests::new(algorithms), key) };
    let limit = announced.unwrap_or(u64::MAX);
    // The last fragment of an extent has to be marked as the last. Only an announced length shows
    // whether it is, so without one a byte is kept back.
    let kept = usize::from(announced.is_none());
    // How many of the waiting bytes are copies that the last early write has left.
    let mut left_over = 0;
    loop {
        let holds = intake.waiting.len > left_over;
        let piece = match next(body.as_mut(), holds).await.map_err(ObjectError::Body)? {
            Next::Piece(piece) => piece,
            Next::Short => {
                intake.write_early(kept, announced == Some(intake.digests.len())).await?;
                left_over = intake.waiting.len;
                continue;
            }
            Next::End => break,
        };
        left_over = 0;
        let actual = intake.digests.len() + piece.len() as u64;
        if actual > limit {
            return Err(ObjectError::WrongLength { expected: limit, actual });
        }
        if actual > size_max {
            return Err(ObjectError::TooLarge { limit: OBJECT_MAX });
        }
        intake.push(piece).await?;
    }
    let size = intake.digests.len();
    if let Some(expected) = announced.filter(|expected| *expected != size) {
        return Err(ObjectError::WrongLength { expected, actual: size });
    }
    let expected = body.as_mut().expected().map_err(ObjectError::Body)?;
    intake.finish(size, &expected).await
}

struct Intake<'s> {
    store: &'s Store,
    digests: Digests,
    /// Plaintext that is not written yet.
    waiting: Pieces,
    /// Bytes at the end of `waiting` that the MD5 has not been given. They are whole pieces, because
    /// [`Self::hash`] is called before anything is taken from there.
    unhashed: usize,
    writer: ExtentWriter,
    sealing: Option<Box<Sealing>>,
    /// Whether it may be compressed, and its first frame has yet to decide that.
    awaits_sample: bool,
    compressing: Option<Box<Compressing>>,
}

struct Compressing {
    compressor: BodyCompressor,
    /// Compressed bytes that do not fill a frame of the cipher yet.
    unsealed: Pieces,
}

struct Sealing {
    key: Box<DataKey>,
    sealer: BodySealer,
}

impl<'s> Intake<'s> {
    fn new(store: &'s Store, group: GroupId, digests: Digests, key: Option<Box<DataKey>>) -> Self {
        let sealing = key.map(|key| {
            let sealer = BodySealer::new(key.cipher(), store.frame_buffers().clone());
            Box::new(Sealing { key, sealer })
        });
        let writer = store.extents().writer(group).urgent(store.is_urgent());
        let (waiting, awaits_sample, compressing) = (Pieces::default(), false, None);
        Self { store, digests, waiting, unhashed: 0, writer, sealing, awaits_sample, compressing }
    }

    /// The plain length of its compressed frames, as long as it may have any.
    fn compressed_frame_len(&self) -> Option<usize> {
        (self.awaits_sample || self.compressing.is_some())
            .then(|| BodyCompressor::frame_len_for(self.store.limits().fragment_max))
    }

    /// Decides whether to compress, once the first frame or the whole body has arrived.
    fn sample(&mut self, is_end: bool) {
        let Some(frame_len) = self.compressed_frame_len() else { return };
        if self.awaits_sample && (is_end || self.waiting.len >= frame_len) {
            self.awaits_sample = false;
            self.compressing =
                BodyCompressor::try_new(self.store.codec(), frame_len, &self.waiting).map(
                    |compressor| Box::new(Compressing { compressor, unsealed: Pieces::default() }),
                );
        }
    }

    /// The plaintext to write at once: what fills a fragment, but at least one frame.
    fn batch_len(&self) -> usize {
        let fragment_max = self.store.limits().fragment_max;
        if let Some(frame_len) = self.compressed_frame_len() {
            return (fragment_max / frame_len).max(1) * frame_len;
        }
        match self.sealing {
            None => fragment_max,
            Some(_) => (fragment_max / STORED_FRAME_LEN).max(1) * FRAME_LEN,
        }
    }

    async fn push(&mut self, piece: Bytes) -> Result<(), ObjectError> {
        self.digests.update(&piece);
        self.unhashed += piece.len();
        self.waiting.push(piece);
        self.sample(false);
        let batch_len = self.batch_len();
        // The MD5 is the slowest stage, so it does not wait for a whole fragment.
        if self.unhashed >= self.store.limits().md5_apart_min || self.waiting.len > batch_len {
            self.hash().await?;
        }
        // One fragment always stays in memory: it may be the last one of the extent, which has to
        // be marked as such.
        while self.waiting.len > batch_len {
            let pieces = self.waiting.take(batch_len);
            self.append(pieces, false).await?;
        }
        Ok(())
    }

    /// Gives the MD5 the pieces that have arrived since the last call.
    async fn hash(&mut self) -> Result<(), MetadataError> {
        let mut first = self.waiting.list.len();
        while self.unhashed > 0 {
            first -= 1;
            self.unhashed -= self.waiting.list[first].len();
        }
        self.digests.update_md5(self.store, &self.waiting.list[first..]).await
    }

    /// Gives up the pieces of the body because memory is short. All but `kept` bytes are written,
    /// except for a frame that is not full yet.
    async fn write_early(&mut self, kept: usize, is_end: bool) -> Result<(), MetadataError> {
        self.hash().await?;
        self.digests.drain_md5();
        self.sample(is_end);
        let mut len = self.waiting.len - kept;
        let frame_len = self.compressed_frame_len().or(self.sealing.as_ref().map(|_| FRAME_LEN));
        if let Some(frame_len) = frame_len.filter(|_| !is_end) {
            len -= len % frame_len;
        }
        let pieces = self.waiting.take(len);
        // A copy, so that the rest does not keep the memory of its whole pieces.
        let rest = std::mem::take(&mut self.waiting).list.concat();
        self.waiting.push(rest.into());
        if pieces.len == 0 { Ok(()) } else { self.append(pieces, is_end).await }
    }

    async fn append(&mut self, pieces: Pieces, is_end: bool) -> Result<(), MetadataError> {
        match self.encode(&pieces, is_end) {
            None => Ok(self.writer.append(pieces.list, is_end).await?),
            Some(frames) => Box::pin(self.append_frames(frames, pieces, is_end)).await,
        }
    }

    /// The plaintext is held until the drives have taken its frames, because only it counts against
    /// the memory of uploads.
    async fn append_frames(
        &mut self,
        mut frames: Pieces,
        plain: Pieces,
        is_end: bool,
    ) -> Result<(), MetadataError> {
        while frames.len > 0 {
            let fragment = frames.take(frames.len.min(self.store.limits().fragment_max));
            self.writer.append(fragment.list, is_end && frames.len == 0).await?;
        }
        drop(plain);
        Ok(())
    }

    /// The stored form of the next plain bytes; `None` if they are stored as they are.
    fn encode(&mut self, plain: &Pieces, is_end: bool) -> Option<Pieces> {
        let Some(Compressing { compressor, unsealed }) = self.compressing.as_deref_mut() else {
            return self.seal(plain, is_end);
        };
        compressor.compress(plain, unsealed);
        let left = if self.sealing.is_some() && !is_end { unsealed.len % FRAME_LEN } else { 0 };
        let compressed = unsealed.take(unsealed.len - left);
        Some(self.seal(&compressed, is_end).unwrap_or(compressed))
    }

    /// The frames of the next plaintext; `None` if the body is not encrypted.
    fn seal(&mut self, plain: &Pieces, is_end: bool) -> Option<Pieces> {
        let frames = self.sealing.as_mut()?.sealer.seal(plain, is_end);
        self.store.keyring().encrypted_bytes.fetch_add(plain.len as u64, Ordering::Relaxed);
        Some(frames)
    }

    async fn finish(
        mut self,
        size: u64,
        expected: &super::body::ExpectedDigests,
    ) -> Result<Taken, ObjectError> {
        self.hash().await?;
        self.digests.drain_md5();
        self.sample(true);
        let rest = std::mem::take(&mut self.waiting);
        let mut small = Vec::new();
        if rest.len > 0 {
            let encoded = self.encode(&rest, true);
            let len = encoded.as_ref().unwrap_or(&rest).len;
            if self.writer.is_empty() && len <= self.store.limits().small_max {
                small.push(self.writer.small(encoded.unwrap_or(rest).join()));
            } else if let Some(frames) = encoded {
                Box::pin(self.append_frames(frames, rest, true)).await?;
            } else {
                self.writer.append(rest.list, true).await.map_err(MetadataError::from)?;
            }
        }
        let (extents, written) = self.writer.flush().await.map_err(MetadataError::from)?;
        let crc64 = match (&self.compressing, &self.sealing) {
            (Some(compressing), _) => compressing.compressor.crc64(),
            (None, Some(sealing)) => sealing.sealer.crc64(),
            (None, None) => crc64_of(&extents),
        };
        let verified = self.digests.verify(expected, crc64).await?;
        let key = self.sealing.map(|it| it.key);
        let frames = self.compressing.map(|it| Box::new(it.compressor.into_index()));
        Ok(Taken { size, verified, extents, small, written, key, frames })
    }
}

/// The CRC64 of the bytes of extents in order.
fn crc64_of(extents: &[NewExtent]) -> u64 {
    if let [only] = extents {
        return only.crc64;
    }
    let mut combined = CombinedCrc::new(ChecksumAlgorithm::Crc64Nvme).expect("a CRC");
    for extent in extents {
        combined.push(extent.crc64, extent.len);
    }
    combined.value()
}

//! Receives a body and computes its digests. A small body stays in memory until it is written in
//! the batch of its command; a large one is written to bulk segments, fragment by fragment.
//!
//! At most these are in memory: one fragment that is being filled, the bounded backlog of the MD5,
//! and the fragments in the drive's bounded queue. When memory is short, a fragment is written
//! before it is full, and a small body as if it were a large one. Nothing is committed here. The
//! extents that were written for a failed body are released at once.
//!
//! Encryption happens between the digests and the writer, so the log and the drives get only
//! ciphertext.

use std::pin::Pin;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_types::{ChecksumAlgorithm, ChecksumValue, GroupId};

use super::ObjectError;
use super::body::{Body, Next, next};
use super::crc::CombinedCrc;
use super::digest::{Digests, Verified};
use crate::encryption::DataKey;
use crate::encryption::frames::{FRAME_LEN, STORED_FRAME_LEN, stored_len, stored_size};
use crate::extents::{ExtentWriter, Pieces, Written};
use crate::keys::BodySealer;
use crate::limits::OBJECT_MAX;
use crate::metadata::MetadataError;
use crate::metadata::command::{NewExtent, Sealed};
use crate::model::{ChecksumKind, EncryptionInfo, TagRow};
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
}

/// What a command stores about a body, apart from its extents.
pub(crate) struct Recorded {
    pub(crate) etag: TagRow,
    pub(crate) checksums: Vec<ChecksumValue>,
    pub(crate) crc64: u64,
    pub(crate) sealed: Option<Sealed>,
}

impl Recorded {
    /// For a body that is not encrypted.
    pub(crate) fn plain(verified: &Verified) -> Self {
        let Verified { md5, checksums, crc64 } = verified;
        Self { etag: TagRow::Md5(*md5), checksums: checksums.clone(), crc64: *crc64, sealed: None }
    }
}

impl Taken {
    /// Its digests as they are stored, and its envelope.
    pub(crate) fn recorded(&self) -> Recorded {
        let mut recorded = Recorded::plain(&self.verified);
        let Some(key) = &self.key else { return recorded };
        if key.envelope().master.hides_digests() {
            recorded.etag = key.etag(self.verified.md5);
            let etag = recorded.etag.to_etag();
            key.toggle_checksums(&mut recorded.checksums, ChecksumKind::FullObject, &etag);
            recorded.crc64 = key.toggle_crc64(recorded.crc64, &etag);
        }
        let (stored_size, envelope) = (stored_size(self.size), key.envelope().encode());
        Recorded { sealed: Some(Sealed { stored_size, envelope }), ..recorded }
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
    // Stored bytes may be ciphertext, which is longer than its object.
    let limit = stored_size(OBJECT_MAX);
    receive(store, Reception { group, announced, algorithms, key: None }, limit, body).await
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
    Reception { group, announced, algorithms, key }: Reception,
    size_max: u64,
    mut body: Pin<&mut (dyn Body + '_)>,
) -> Result<Taken, ObjectError> {
    let mut intake = Intake::new(store, group, Digests::new(algorithms), key);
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
        Self { store, digests, waiting: Pieces::default(), unhashed: 0, writer, sealing }
    }

    /// The plaintext to write at once: what fills a fragment, but at least one frame.
    fn batch_len(&self) -> usize {
        let fragment_max = self.store.limits().fragment_max;
        match self.sealing {
            None => fragment_max,
            Some(_) => (fragment_max / STORED_FRAME_LEN).max(1) * FRAME_LEN,
        }
    }

    async fn push(&mut self, piece: Bytes) -> Result<(), ObjectError> {
        self.digests.update(&piece);
        self.unhashed += piece.len();
        self.waiting.push(piece);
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
        let mut len = self.waiting.len - kept;
        if self.sealing.is_some() && !is_end {
            len -= len % FRAME_LEN;
        }
        let pieces = self.waiting.take(len);
        // A copy, so that the rest does not keep the memory of its whole pieces.
        let rest = std::mem::take(&mut self.waiting).list.concat();
        self.waiting.push(rest.into());
        if pieces.len == 0 { Ok(()) } else { self.append(pieces, is_end).await }
    }

    async fn append(&mut self, pieces: Pieces, is_end: bool) -> Result<(), MetadataError> {
        match self.seal(&pieces, is_end) {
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
        let rest = std::mem::take(&mut self.waiting);
        let rest_len = if self.sealing.is_some() { stored_len(rest.len) } else { rest.len };
        let is_small = self.writer.is_empty() && rest_len <= self.store.limits().small_max;
        let mut small = Vec::new();
        if is_small && rest.len > 0 {
            let bytes = self.seal(&rest, true).unwrap_or(rest).join();
            small.push(self.writer.small(bytes));
        } else if rest.len > 0 {
            self.append(rest, true).await?;
        }
        let (extents, written) = self.writer.flush().await.map_err(MetadataError::from)?;
        let crc64 =
            self.sealing.as_ref().map_or_else(|| crc64_of(&extents), |it| it.sealer.crc64());
        let verified = self.digests.verify(expected, crc64).await?;
        Ok(Taken { size, verified, extents, small, written, key: self.sealing.map(|it| it.key) })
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

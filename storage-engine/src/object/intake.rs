//! Receives a body and computes its digests. A small body stays in memory until it is written in
//! the batch of its command; a large one is written to bulk segments, fragment by fragment.
//!
//! At most these are in memory: one fragment that is being filled, one whose MD5 is being computed,
//! and the fragments in the drive's bounded queue. When memory is short, a fragment is written
//! before it is full, and a small body as if it were a large one. Nothing is committed here. The
//! extents that were written for a failed body are released at once.

use std::pin::Pin;

use bytes::Bytes;
use coffer_types::{ChecksumAlgorithm, GroupId};

use super::ObjectError;
use super::body::{Body, Next, next};
use super::crc::CombinedCrc;
use super::digest::{Digests, Verified};
use crate::extents::{ExtentWriter, Pieces, Written};
use crate::limits::OBJECT_MAX;
use crate::metadata::MetadataError;
use crate::metadata::command::NewExtent;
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
}

impl Taken {
    /// Writes a small body as if it were a large one: there is no room for it in the log.
    pub(crate) async fn spill(
        &mut self,
        store: &Store,
        group: GroupId,
    ) -> Result<(), MetadataError> {
        let Some(SmallShard { mut bytes, .. }) = self.small.pop() else { return Ok(()) };
        let mut writer = store.extents().writer(group);
        while !bytes.is_empty() {
            let fragment = bytes.split_to(bytes.len().min(store.limits().fragment_max));
            writer.append(vec![fragment], bytes.is_empty()).await?;
        }
        (self.extents, self.written) = writer.flush().await?;
        Ok(())
    }
}

/// Receives a body.
pub(crate) async fn take(
    store: &Store,
    group: GroupId,
    announced: Option<u64>,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<Taken, ObjectError> {
    let algorithms = body.algorithms();
    take_with(store, group, announced, algorithms, body).await
}

/// Receives a body and computes these checksums of it.
pub(crate) async fn take_with(
    store: &Store,
    group: GroupId,
    announced: Option<u64>,
    algorithms: Vec<ChecksumAlgorithm>,
    mut body: Pin<&mut (dyn Body + '_)>,
) -> Result<Taken, ObjectError> {
    let mut intake = Intake::new(store, group, Digests::new(algorithms));
    let limit = announced.unwrap_or(u64::MAX);
    loop {
        // The last fragment of an extent has to be marked as the last. Only an announced length
        // shows whether it is, so without one a byte is kept back.
        let kept = usize::from(announced.is_none());
        let holds = intake.waiting.len > kept;
        let piece = match next(body.as_mut(), holds).await.map_err(ObjectError::Body)? {
            Next::Piece(piece) => piece,
            Next::Short => {
                let pieces = intake.waiting.take(intake.waiting.len - kept);
                // A copy, so that the byte does not keep the memory of its whole piece.
                let rest = std::mem::take(&mut intake.waiting).join();
                intake.waiting.push(Bytes::copy_from_slice(&rest));
                drop(rest);
                let is_end = announced == Some(intake.digests.len());
                intake.append(pieces, is_end).await?;
                continue;
            }
            Next::End => break,
        };
        let actual = intake.digests.len() + piece.len() as u64;
        if actual > limit {
            return Err(ObjectError::WrongLength { expected: limit, actual });
        }
        if actual > OBJECT_MAX {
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
    waiting: Pieces,
    writer: ExtentWriter,
}

impl<'s> Intake<'s> {
    fn new(store: &'s Store, group: GroupId, digests: Digests) -> Self {
        Self { store, digests, waiting: Pieces::default(), writer: store.extents().writer(group) }
    }

    async fn push(&mut self, piece: Bytes) -> Result<(), ObjectError> {
        self.digests.update(&piece);
        self.waiting.push(piece);
        let fragment_max = self.store.limits().fragment_max;
        // One fragment always stays in memory: it may be the last one of the extent, which has to
        // be marked as such.
        while self.waiting.len > fragment_max {
            let pieces = self.waiting.take(fragment_max);
            self.append(pieces, false).await?;
        }
        Ok(())
    }

    async fn append(&mut self, pieces: Pieces, is_end: bool) -> Result<(), MetadataError> {
        self.digests.update_md5(self.store, &pieces.list).await?;
        Ok(self.writer.append(pieces.list, is_end).await?)
    }

    async fn finish(
        mut self,
        size: u64,
        expected: &super::body::ExpectedDigests,
    ) -> Result<Taken, ObjectError> {
        let rest = std::mem::take(&mut self.waiting);
        let is_small = self.writer.is_empty() && rest.len <= self.store.limits().small_max;
        let mut small = Vec::new();
        if is_small && rest.len > 0 {
            let bytes = rest.join();
            self.digests.update_md5(self.store, std::slice::from_ref(&bytes)).await?;
            small.push(self.writer.small(bytes));
        } else if rest.len > 0 {
            self.append(rest, true).await?;
        }
        let (extents, written) = self.writer.flush().await.map_err(MetadataError::from)?;
        let verified = self.digests.verify(expected, crc64_of(&extents)).await?;
        Ok(Taken { size, verified, extents, small, written })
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

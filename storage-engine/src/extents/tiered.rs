//! Reads pieces from their tiers. Each block is compared with the checksum in the piece's row before
//! any of it is returned, so a tier is never trusted.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::{FutureExt, TryStreamExt};
use tokio::sync::oneshot;

use super::{Extents, Place, RunReader};
use crate::format::Crc64;
use crate::metadata::MetadataError;
use crate::metadata::rows::ExtentRun;
use crate::metadata::tier::{StoredPiece, StoredTier};
use crate::model::{Tier, TierProblem, TierReadError};
use crate::planted::PlantedBug;
use crate::ports::{ReadError, TierBody, TierStore};
use crate::remote::first;

/// How many failed reads of one tier wait to be examined.
const SUSPECTS_MAX: usize = 100;

/// This node's way to all tiers, and what it has seen of them.
#[derive(Default)]
pub(crate) struct TierLink {
    pub(crate) store: OnceLock<Arc<dyn TierStore>>,
    observed: Mutex<BTreeMap<u8, Observed>>,
}

/// What this node has seen of one tier. Only the leader knows more than its own reads.
#[derive(Clone, Default)]
pub(crate) struct Observed {
    /// Pieces whose reads have failed, until they are read again or found damaged.
    pub(crate) suspects: BTreeMap<(GroupId, ExtentId), TierProblem>,
    pub(crate) unavailable: Option<String>,
    pub(crate) upload_error: Option<String>,
    pub(crate) recall_error: Option<String>,
    pub(crate) removal_error: Option<String>,
    pub(crate) other_copies: usize,
}

impl fmt::Debug for TierLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TierLink").finish_non_exhaustive()
    }
}

impl TierLink {
    pub(crate) fn store(&self) -> Result<&Arc<dyn TierStore>, TierProblem> {
        let why = || TierProblem::Unavailable("only a running server connects to tiers".to_owned());
        self.store.get().ok_or_else(why)
    }

    pub(crate) fn observed(&self) -> MutexGuard<'_, BTreeMap<u8, Observed>> {
        crate::sync::lock(&self.observed)
    }

    /// Whether any tier is down, or has failed a read that was not repeated successfully.
    pub(crate) fn has_outage(&self) -> bool {
        self.observed().values().any(|it| it.unavailable.is_some() || !it.suspects.is_empty())
    }

    /// Whether the last heartbeat of a tier has failed.
    pub(crate) fn is_down(&self, class: u8) -> bool {
        self.observed().get(&class).is_some_and(|it| it.unavailable.is_some())
    }

    /// Whether its tier is down, or the last read of this piece has failed.
    pub(crate) fn is_offline(&self, class: u8, group: GroupId, id: ExtentId) -> bool {
        let fails =
            |it: &Observed| it.unavailable.is_some() || it.suspects.contains_key(&(group, id));
        self.observed().get(&class).is_some_and(fails)
    }
}

impl Extents {
    pub(crate) fn tiers(&self) -> &TierLink {
        &self.tiers
    }

    /// The reader of a run whose id is that of a piece. A restore may have made it local.
    pub(super) fn reader_of_piece(
        self: &Arc<Self>,
        group: GroupId,
        run: ExtentRun,
    ) -> Result<RunReader, ReadError> {
        let index = |error: MetadataError| ReadError::Index(crate::error::chain(&error));
        let piece = match Place::get(&self.view(group), group, run.extent).map_err(index)? {
            Some(Place::InTier(piece)) => piece,
            Some(Place::Shards(_) | Place::InPack(_)) | None => {
                return Ok(self.reader_for_client(group, run));
            }
        };
        let tier =
            StoredTier::get(&self.view(GroupId::SYSTEM), piece.piece.class).map_err(index)?;
        let tier = tier.ok_or(ReadError::Absent { extent: run.extent, offset: run.offset })?.tier;
        let reader = self.piece_reader(&tier, piece, run.offset..run.offset + run.len);
        Ok(RunReader::Tiered(Box::new(PieceReader { reports_for: Some(group), ..reader })))
    }

    pub(crate) fn piece_reader(
        self: &Arc<Self>,
        tier: &Tier,
        stored: StoredPiece,
        wanted: Range<u64>,
    ) -> PieceReader {
        let block_len = u64::from(stored.piece.block_len.max(1));
        PieceReader {
            extents: Arc::clone(self),
            tier: Arc::new(tier.clone()),
            reports_for: None,
            position: wanted.start - wanted.start % block_len,
            end: wanted.end.next_multiple_of(block_len).min(stored.len),
            stored,
            wanted,
            requested: None,
            body: None,
            unread: Bytes::new(),
            verified: VecDeque::new(),
        }
    }
}

/// Reads a range of one piece.
pub(crate) struct PieceReader {
    extents: Arc<Extents>,
    tier: Arc<Tier>,
    /// Set if a failure makes the piece of this group a suspect.
    reports_for: Option<GroupId>,
    stored: StoredPiece,
    wanted: Range<u64>,
    /// Where the next block begins, and where the last one ends.
    position: u64,
    end: u64,
    requested: Option<oneshot::Receiver<Result<TierBody, TierProblem>>>,
    body: Option<TierBody>,
    /// Received, and part of later blocks.
    unread: Bytes,
    verified: VecDeque<Bytes>,
}

impl PieceReader {
    /// Sends the request for the remaining blocks. It runs as a task, because a slow client may not
    /// poll this reader for longer than the request's timeout.
    pub(super) fn request(&mut self) {
        if self.requested.is_some() || self.body.is_some() {
            return;
        }
        let (mut sender, receiver) = oneshot::channel();
        self.requested = Some(receiver);
        let (extents, tier) = (Arc::clone(&self.extents), Arc::clone(&self.tier));
        let name = tier.piece_name(self.stored.id, self.stored.piece.nonce);
        let range = self.position..self.end;
        let task = async move {
            let get = async { extents.tiers.store()?.get(&tier.location, &name, range).await };
            if let Some(result) = first(get.map(Some), sender.closed().map(|()| None)).await {
                // The reader may be gone by now.
                let _ = sender.send(result);
            }
        };
        self.extents.runtime.spawn("tier-read", Box::pin(task));
    }

    /// The next verified bytes; `None` at the end.
    pub(crate) async fn try_next(&mut self) -> Result<Option<Bytes>, TierProblem> {
        while self.verified.is_empty() && self.position < self.end {
            self.open().await?;
            if self.read_block().await.is_err() {
                // A server closes the connection of a slow reader, and bytes can change on the way.
                (self.body, self.unread) = (None, Bytes::new());
                self.open().await?;
                self.read_block().await?;
            }
        }
        Ok(self.verified.pop_front())
    }

    /// Reads and discards everything.
    pub(crate) async fn verify(mut self) -> Result<(), TierProblem> {
        while self.try_next().await?.is_some() {}
        Ok(())
    }

    pub(super) async fn next(&mut self) -> Option<Result<Bytes, ReadError>> {
        let mut problem = match self.try_next().await {
            Ok(bytes) => return bytes.map(Ok),
            Err(problem) => problem,
        };
        if let Some(group) = self.reports_for {
            let mut observed = self.extents.tiers.observed();
            let Observed { suspects, unavailable, .. } =
                observed.entry(self.tier.class).or_default();
            // The target may lead to another server, which says nothing about the file.
            if let (TierProblem::Missing, Some(why)) = (&problem, unavailable) {
                problem = TierProblem::Unavailable(why.clone());
            }
            if suspects.len() < SUSPECTS_MAX {
                suspects.insert((group, self.stored.id), problem.clone());
            }
        }
        let error = TierReadError { tier: self.tier.name.clone(), problem };
        Some(Err(ReadError::Tier(Box::new(error))))
    }

    async fn open(&mut self) -> Result<(), TierProblem> {
        self.request();
        if let Some(requested) = self.requested.take() {
            let stopped = |_| TierProblem::Unavailable("the server is stopping".to_owned());
            self.body = Some(requested.await.map_err(stopped)??);
        }
        Ok(())
    }

    async fn read_block(&mut self) -> Result<(), TierProblem> {
        let body = self.body.as_mut().expect("it was opened");
        let block_len = u64::from(self.stored.piece.block_len.max(1));
        let end = (self.position + block_len).min(self.end);
        let (mut crc, mut at, mut wanted) = (Crc64::new(), self.position, VecDeque::new());
        while at < end {
            if self.unread.is_empty() {
                self.unread = body.try_next().await?.ok_or(TierProblem::Corrupt)?;
            }
            let len = self.unread.len();
            let within = |offset: u64| usize::try_from(offset.saturating_sub(at)).unwrap_or(len);
            let bytes = self.unread.split_to(within(end).min(len));
            crc.update(&bytes);
            let part = within(self.wanted.start)..within(self.wanted.end).min(bytes.len());
            if !part.is_empty() {
                wanted.push_back(bytes.slice(part));
            }
            at += bytes.len() as u64;
        }
        let number = usize::try_from(self.position / block_len).unwrap_or(usize::MAX);
        if self.stored.piece.checksums.get(number) != Some(&crc.finalize())
            && !self.extents.limits.planted.is(PlantedBug::TierBytesTrusted)
        {
            return Err(TierProblem::Corrupt);
        }
        (self.position, self.verified) = (end, wanted);
        Ok(())
    }
}

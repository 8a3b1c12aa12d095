//! Moves the bytes of versions into a tier, or back, in batches. One command commits each batch, so
//! an interruption costs at most that batch.

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::stream::{FuturesUnordered, StreamExt, TryStreamExt};
use tokio::sync::Semaphore;

use super::plan::{Goal, Unit};
use super::rejected::Rejected;
use super::{WorkError, batch_len, copies, propose, unique_number};
use crate::drive::{capacity, placement};
use crate::error::chain;
use crate::extents::{Opened, Pieces, Written};
use crate::format::Crc64;
use crate::metadata::command::{Direction, Replacement, Swap, TierCommand, VersionKey};
use crate::metadata::rows::{Piece, VersionRow};
use crate::metadata::tier::StoredPiece;
use crate::metadata::{Command, MetadataError, query};
use crate::model::{PieceId, Tier, TierProblem};
use crate::planted::PlantedBug;
use crate::ports::ReadError;
use crate::store::Store;

/// How many whole pieces may be in memory, for each tier and direction.
const PIECES_AT_ONCE: u64 = 4;
/// How many requests may run at once if the pieces are small.
const REQUESTS_AT_ONCE: u64 = 16;
/// The blocks of a whole piece. A range costs at least one block, and each block 8 bytes of index.
const BLOCKS: u64 = 64;

/// The work in one group.
pub(super) struct Transfer<'a> {
    pub(super) store: &'a Store,
    pub(super) tier: &'a Tier,
    pub(super) group: GroupId,
    pub(super) goal: &'a Goal,
    pub(super) failures: &'a mut Failures,
    /// Whether any bytes have moved.
    pub(super) has_moved: bool,
}

/// What the loop of one tier and direction remembers of its failures.
pub(super) struct Failures {
    /// Set after a failure, so that a tier that still fails gets one piece, and not a whole batch.
    pub(super) is_cautious: bool,
    /// Why the last version of this pass that could not be read was skipped.
    pub(super) skipped: Option<String>,
    pub(super) rejected: Rejected,
}

impl Failures {
    /// What keeps single versions from moving.
    pub(super) fn problem(&self) -> Option<String> {
        self.rejected.problem().or_else(|| self.skipped.clone())
    }
}

/// A swap whose bytes are in place.
struct Ready {
    swap: Swap,
    written: Option<Written>,
}

impl Transfer<'_> {
    /// Moves what has to move of these versions.
    pub(super) async fn versions(&mut self, versions: &[VersionKey]) -> Result<(), WorkError> {
        let mut batch = Vec::new();
        for version in versions {
            if self.failures.rejected.contains(version) {
                continue;
            }
            let mut part = 0;
            loop {
                let planned = self.goal.next_units(&self.store.view(self.group), version, part)?;
                let Some((units, next)) = planned else { break };
                part = next;
                for unit in units {
                    batch.push(unit);
                    if self.failures.is_cautious || batch.len() == batch_len(self.store) {
                        self.batch(std::mem::take(&mut batch)).await?;
                    }
                }
            }
        }
        if batch.is_empty() { Ok(()) } else { self.batch(batch).await }
    }

    /// Retries the rejected versions that are due, until one fails again.
    pub(super) async fn retry_rejected(&mut self) -> Result<(), WorkError> {
        let (store, group) = (self.store, self.group);
        let now = || store.world().clock.monotonic();
        while let Some(version) = self.failures.rejected.take_due(group, now()) {
            self.failures.is_cautious = true;
            match self.versions(&[version]).await {
                Err(WorkError::Rejected { .. }) => break,
                result => result?,
            }
        }
        Ok(())
    }

    async fn batch(&mut self, units: Vec<Unit>) -> Result<(), WorkError> {
        let (store, class, nonce) = (self.store, self.tier.class, unique_number(self.store));
        let reserved_at = if self.goal.direction == Direction::Out {
            let lens = units.iter().map(|unit| unit.range.len()).collect();
            let reserve = Command::Tier(class, Box::new(TierCommand::Reserve { nonce, lens }));
            let applied = store.propose_for_position(self.group, reserve, Vec::new()).await?;
            if !applied.outcome.took_effect() {
                return Ok(());
            }
            Some(applied.index)
        } else {
            check_space(store, units.iter().map(|unit| unit.range.len()).sum())?;
            None
        };
        let (mut ready, skipped, mut failure) = self.move_all(units, reserved_at, nonce).await;
        self.failures.skipped = skipped.or(self.failures.skipped.take());
        // A tier can go on accepting files that its key may no longer read, or decrypt.
        if let Some(Swap { range, to: Replacement::Piece { id, .. } }) =
            ready.first().map(|it| &it.swap)
        {
            let remote = store.extents().tiers().store()?;
            let name = self.tier.piece_name(*id, nonce);
            if let Err(problem) = copies::read_first_byte(&**remote, self.tier, &name).await {
                let rejected = self.reject(range.version.clone(), "cannot be read", problem).await;
                failure = rejected.err().or(failure);
                ready.clear();
            }
        }
        if !ready.is_empty() {
            // A backup would have to retain the local bytes, and is aborted if those are too many.
            while reserved_at.is_some()
                && store.hold().as_ref().is_some_and(|hold| hold.released().is_none())
            {
                store.sleep(store.limits().look_every).await;
            }
            let (swaps, written): (Vec<_>, Vec<_>) =
                ready.into_iter().map(|it| (it.swap, it.written)).unzip();
            let _epochs: Vec<_> = written.into_iter().flatten().map(Written::hand_over).collect();
            propose(store, self.group, class, TierCommand::Swap(swaps)).await?;
            (self.failures.is_cautious, self.has_moved) = (false, true);
        }
        if let Some(WorkError::Rejected { version, why }) = &failure {
            let now = store.world().clock.monotonic();
            self.failures.rejected.add(self.group, version.clone(), why.clone(), now);
            self.failures.is_cautious = true;
        }
        failure.map_or(Ok(()), Err)
    }

    /// Returns what is ready, why the last unreadable version was skipped, and the failure that ended it.
    async fn move_all(
        &self,
        units: Vec<Unit>,
        reserved_at: Option<u64>,
        nonce: u64,
    ) -> (Vec<Ready>, Option<String>, Option<WorkError>) {
        let budget = PIECES_AT_ONCE * self.goal.piece_max;
        let memory = Semaphore::new(usize::try_from(budget).expect("it is bounded"));
        let mut running = FuturesUnordered::new();
        for (number, unit) in (0..).zip(units) {
            let share = unit.range.len().clamp(budget / REQUESTS_AT_ONCE, budget);
            let memory = memory.acquire_many(share.try_into().expect("it is bounded"));
            running.push(async move {
                let _memory = memory.await;
                match reserved_at {
                    Some(at) => self.upload(unit, PieceId::at(self.group, at, number), nonce).await,
                    None => self.download(unit).await,
                }
            });
        }
        let (mut ready, mut skipped) = (Vec::new(), None);
        while let Some(result) = running.next().await {
            match result {
                Ok(moved) => ready.extend(moved),
                Err(WorkError::Version(why)) => skipped = Some(why),
                Err(error) => return (ready, skipped, Some(error)),
            }
        }
        (ready, skipped, None)
    }

    async fn upload(
        &self,
        unit: Unit,
        id: ExtentId,
        nonce: u64,
    ) -> Result<Option<Ready>, WorkError> {
        let Some(body) = self.read(&unit).await? else { return Ok(None) };
        let block_len = u32::try_from(self.goal.piece_max / BLOCKS).expect("it is bounded");
        let (checksums, crc64) = checksums(&body.list, block_len as usize);
        let (class, is_first) = (self.tier.class, unit.is_first);
        let piece = Piece { class, nonce, is_first, block_len, checksums };
        let stored = StoredPiece { id, len: unit.range.len(), piece: piece.clone() };
        if let Err(problem) = put_verified(self.store, self.tier, stored, body.list).await {
            return self.reject(unit.range.version, "has failed", problem).await.map(|()| None);
        }
        let swap = Swap { range: unit.range, to: Replacement::Piece { id, crc64, piece } };
        Ok(Some(Ready { swap, written: None }))
    }

    /// Fails with the error for an upload that is of no use, unless its version was deleted meanwhile.
    async fn reject(
        &self,
        version: VersionKey,
        what: &str,
        problem: TierProblem,
    ) -> Result<(), WorkError> {
        self.probe().await?;
        let Some(name) = self.name_of(&version)? else { return Ok(()) };
        let why = format!("the upload of {name} {what}: {problem}");
        Err(WorkError::Rejected { version, why })
    }

    async fn download(&self, unit: Unit) -> Result<Option<Ready>, WorkError> {
        let Some(mut body) = self.read(&unit).await? else { return Ok(None) };
        let mut writer = self.store.extents().writer(self.group);
        while body.len > 0 {
            let fragment = body.take(self.store.limits().fragment_max);
            writer.append(fragment.list, body.len == 0).await.map_err(MetadataError::from)?;
        }
        let (extents, written) = writer.flush().await.map_err(MetadataError::from)?;
        let [extent] = extents.try_into().expect("a piece is far below the size of an extent");
        let swap = Swap { range: unit.range, to: Replacement::Local(extent) };
        Ok(Some(Ready { swap, written: Some(written) }))
    }

    /// The verified bytes of a unit; `None` if its version was deleted meanwhile.
    async fn read(&self, unit: &Unit) -> Result<Option<Pieces>, WorkError> {
        let mut body = Pieces::default();
        let read = async {
            match self.store.extents().open(self.group, &unit.range.runs).await? {
                Opened::Whole(bytes) => body.push(bytes),
                Opened::Pieces(mut pieces) => {
                    while let Some(bytes) = pieces.try_next().await? {
                        body.push(bytes);
                    }
                }
            }
            Ok(())
        };
        let why = match read.await {
            Ok(()) if body.len as u64 == unit.range.len() => return Ok(Some(body)),
            Ok(()) => "it is shorter than its row says".to_owned(),
            Err(ReadError::Tier(error))
                if self.goal.direction == Direction::Back && !error.problem.is_damage() =>
            {
                // The tier may reject only this file, which must not hold up the others.
                self.probe().await?;
                error.problem.to_string()
            }
            Err(error) => chain(&error),
        };
        let Some(name) = self.name_of(&unit.range.version)? else { return Ok(None) };
        Err(WorkError::Version(format!("{name} cannot be read: {why}")))
    }

    /// Fails if the tier as a whole is unavailable.
    async fn probe(&self) -> Result<(), TierProblem> {
        copies::probe(&**self.store.extents().tiers().store()?, self.tier).await
    }

    /// How messages name a version; `None` if it was deleted meanwhile.
    fn name_of(&self, version: &[u8]) -> Result<Option<String>, MetadataError> {
        let Some(row) = query::get::<VersionRow>(&self.store.view(self.group), version)? else {
            return Ok(None);
        };
        let names = query::bucket_names(&self.store.view(GroupId::SYSTEM))?;
        let (_, name) = query::named_version(&names, version, &row)?;
        Ok(Some(name.to_string()))
    }
}

/// Data that comes back is safe where it is, so it leaves a twentieth of the space to uploads. In a
/// cluster, this node's drives stand for all, because they fill evenly.
pub(super) fn check_space(store: &Store, len: u64) -> Result<(), MetadataError> {
    store.refuse_if_full()?;
    let members = store.drives().members();
    let usable = |spaces| placement::usable(spaces, members.parity_for(&members.roster));
    let free = capacity::free_space(members.targets().map(|pool| &**pool)).into_iter();
    let free = usable(free.map(|bytes| bytes.saturating_sub(store.extents().headroom())).collect());
    let reserve = usable(capacity::sizes(&store.drives().serving())) / 20;
    if free >= len + reserve { Ok(()) } else { Err(MetadataError::DriveFull) }
}

/// Uploads a piece. A server that ignores checksums can confirm a write and store something else, so
/// the piece is then read back.
pub(super) async fn put_verified(
    store: &Store,
    tier: &Tier,
    stored: StoredPiece,
    body: Vec<Bytes>,
) -> Result<(), TierProblem> {
    let name = tier.piece_name(stored.id, stored.piece.nonce);
    let remote = store.extents().tiers().store()?;
    remote.put(&tier.location, &name, body).await?;
    if remote.verifies_checksums(&tier.location, &tier.test_file()).await
        || store.limits().planted.is(PlantedBug::TierUploadNotVerified)
    {
        return Ok(());
    }
    let whole = 0..stored.len;
    store.extents().piece_reader(tier, stored, whole).verify().await
}

/// The checksum of each block, and that of all bytes.
fn checksums(body: &[Bytes], block_len: usize) -> (Vec<u64>, u64) {
    let (mut blocks, mut block, mut filled, mut whole) =
        (Vec::new(), Crc64::new(), 0, Crc64::new());
    for mut rest in body.iter().map(|bytes| &bytes[..]) {
        while !rest.is_empty() {
            let (bytes, later) = rest.split_at(rest.len().min(block_len - filled));
            block.update(bytes);
            whole.update(bytes);
            (filled, rest) = (filled + bytes.len(), later);
            if filled == block_len {
                blocks.push(block.finalize());
                (block, filled) = (Crc64::new(), 0);
            }
        }
    }
    blocks.extend((filled > 0).then(|| block.finalize()));
    (blocks, whole.finalize())
}

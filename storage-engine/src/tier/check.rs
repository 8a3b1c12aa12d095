//! Finds pieces that are missing or corrupt, and those that are intact again.
//!
//! A piece counts as damaged only if a read of it fails while its tier otherwise works.

use std::collections::VecDeque;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};

use super::transfer::put_verified;
use super::{WorkError, copies, heartbeat, propose, status};
use crate::error::chain;
use crate::jobs::{self, Step};
use crate::metadata::MetadataError;
use crate::metadata::command::TierCommand;
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::{ExtentRow, Row};
use crate::metadata::tables::{EXTENTS, parse_extent_key};
use crate::metadata::tier::{self, StoredPiece, StoredTier};
use crate::model::{PieceId, Tier, TierProblem};
use crate::ports::TierFile;
use crate::store::Store;

/// Each node's job: examines the pieces whose reads have failed on this node.
pub(super) async fn run(store: Store) {
    loop {
        let step = Step::begin();
        let classes: Vec<_> = store.extents().tiers().observed().keys().copied().collect();
        for class in classes {
            // The suspect stays, with its problem, which the status reports.
            let _ = examine_suspects(&store, class).await;
        }
        step.succeed();
        store.sleep(heartbeat(&store).min(store.limits().look_every * 5)).await;
    }
}

async fn examine_suspects(store: &Store, class: u8) -> Result<(), WorkError> {
    let link = store.extents().tiers();
    let suspects = link.observed().get(&class).map(|it| it.suspects.clone()).unwrap_or_default();
    for ((group, id), problem) in suspects {
        let tier = StoredTier::get(&store.view(GroupId::SYSTEM), class)?;
        let piece = StoredPiece::live(&store.view(group), id)?;
        let mut result = Ok(());
        if let Some((StoredTier { tier, .. }, piece)) = tier.zip(piece)
            && !tier::is_damaged(&store.view(group), id)?
        {
            // One block shows whether an outage has ended.
            let len = if problem.is_damage() { piece.len } else { 1 };
            result = examine(store, &tier, group, piece, len).await.map(drop);
        }
        let mut observed = link.observed();
        let suspects = &mut observed.entry(class).or_default().suspects;
        match result {
            Ok(()) => drop(suspects.remove(&(group, id))),
            Err(WorkError::Version(why)) => {
                suspects.insert((group, id), TierProblem::Unavailable(why));
            }
            Err(WorkError::Tier(problem)) => {
                suspects.insert((group, id), problem.clone());
                return Err(problem.into());
            }
            Err(other) => return Err(other),
        }
    }
    Ok(())
}

/// Reads the first `len` bytes of a piece, and records the result. Returns whether it is damaged.
async fn examine(
    store: &Store,
    tier: &Tier,
    group: GroupId,
    piece: StoredPiece,
    len: u64,
) -> Result<bool, WorkError> {
    let (id, file) = (piece.id, tier.piece_name(piece.id, piece.piece.nonce));
    let problem = store.extents().piece_reader(tier, piece, 0..len).verify().await.err();
    if let Some(problem) = &problem {
        copies::probe(&**store.extents().tiers().store()?, tier).await?;
        if !problem.is_damage() {
            return Err(WorkError::Version(format!(
                "it responds, but not with the file {file} ({problem}); `coffer object unreadable` \
                 names its object"
            )));
        }
    }
    let is_damaged = problem.is_some();
    if is_damaged != tier::is_damaged(&store.view(group), id)? {
        // A tier that has lost everything must not fill the log.
        let is_first = status::counts(store, tier.class)?.damaged == 0;
        let command = TierCommand::SetDamaged { pieces: vec![id], is_damaged };
        propose(store, group, tier.class, command).await?;
        if let Some(problem) = problem
            && is_first
            && is_listed(store, group, id)?
        {
            let tier = &tier.name;
            tracing::error!(tier, file, %problem, "a tier is damaged: see `coffer object unreadable`");
        }
    }
    Ok(is_damaged)
}

/// A piece that was deleted meanwhile does not get on the list.
fn is_listed(store: &Store, group: GroupId, id: ExtentId) -> Result<bool, MetadataError> {
    tier::is_damaged(&store.view(group), id)
}

/// The scrub's part: looks for every piece in the listing of its tier. Returns how many are damaged.
pub(crate) async fn scrub(store: &Store) -> Result<u64, MetadataError> {
    let mut damaged = 0;
    if store.leader_term().is_none() || store.extents().tiers().store().is_err() {
        return Ok(damaged);
    }
    for StoredTier { tier, .. } in StoredTier::all(&store.view(GroupId::SYSTEM))? {
        for group in store.data_groups() {
            let checked = async {
                check_group(store, &tier, group, &mut damaged).await?;
                Ok::<_, WorkError>(propose(store, group, tier.class, TierCommand::Checked).await?)
            };
            if let Err(error) = checked.await {
                let (tier, error) = (&tier.name, chain(&error));
                tracing::warn!(tier, error, "the scrub could not check a tier");
                break;
            }
        }
    }
    Ok(damaged)
}

async fn check_group(
    store: &Store,
    tier: &Tier,
    group: GroupId,
    damaged: &mut u64,
) -> Result<(), WorkError> {
    let (mut listing, mut after) = (Listing::new(store, tier, group), None);
    loop {
        let page = next_pieces(store, group, &mut after)?;
        for piece in page.into_iter().filter(|it| it.piece.class == tier.class) {
            let id = piece.id;
            *damaged += u64::from(listing.is_damaged(piece).await? && is_listed(store, group, id)?);
        }
        jobs::progress();
        if after.is_none() {
            return Ok(());
        }
        store.world().runtime.pause().await;
    }
}

/// The files of one group in a tier. Their names sort like the ids of pieces, so it is read once.
pub(crate) struct Listing<'a> {
    store: &'a Store,
    tier: &'a Tier,
    group: GroupId,
    files: VecDeque<TierFile>,
    /// The last name that was read; `None` at the end.
    listed_to: Option<String>,
}

impl<'a> Listing<'a> {
    pub(crate) fn new(store: &'a Store, tier: &'a Tier, group: GroupId) -> Self {
        Self { store, tier, group, files: VecDeque::new(), listed_to: Some(String::new()) }
    }

    /// Looks for the file of a piece, and records the result. Pieces must come in the order of their ids.
    pub(crate) async fn is_damaged(&mut self, piece: StoredPiece) -> Result<bool, WorkError> {
        let (store, tier, group) = (self.store, self.tier, self.group);
        let name = tier.piece_name(piece.id, piece.piece.nonce);
        while let Some(last) = self.listed_to.as_ref().filter(|last| **last < name) {
            let (remote, prefix) = (store.extents().tiers().store()?, tier.piece_prefix(group));
            self.files = remote.list(&tier.location, &prefix, last).await?.into();
            self.listed_to = self.files.back().map(|file| file.name.clone()).filter(|it| it > last);
        }
        while self.files.pop_front_if(|file| file.name < name).is_some() {}
        let is_there = self.files.front().is_some_and(|it| it.name == name && it.len == piece.len);
        if is_there && !is_listed(store, group, piece.id)? {
            return Ok(false);
        }
        // A piece that was written after its page of the listing is found by the read.
        let len = piece.len;
        examine(store, tier, group, piece, len).await
    }
}

/// The pieces among the next rows. `after` becomes `None` at the end.
fn next_pieces(
    store: &Store,
    group: GroupId,
    after: &mut Option<Vec<u8>>,
) -> Result<Vec<StoredPiece>, MetadataError> {
    let (view, mut pieces) = (store.view(group), Vec::new());
    let rows = view.below(EXTENTS, &PieceId::PREFIX, after.take().as_deref());
    for row in rows.take(store.limits().sweep_rows as usize) {
        let (key, value) = row?;
        pieces.extend(StoredPiece::of(parse_extent_key(&key)?, &ExtentRow::decode(&value)?));
        *after = Some(key.to_vec());
    }
    Ok(pieces)
}

/// Uploads a damaged piece again, with bytes from a backup.
pub(crate) async fn repair(
    store: &Store,
    group: GroupId,
    piece: StoredPiece,
    bytes: Bytes,
) -> Result<(), WorkError> {
    let (class, id) = (piece.piece.class, piece.id);
    let stored =
        StoredTier::get(&store.view(GroupId::SYSTEM), class)?.ok_or(TierProblem::Missing)?;
    put_verified(store, &stored.tier, piece, vec![bytes]).await?;
    let command = TierCommand::SetDamaged { pieces: vec![id], is_damaged: false };
    propose(store, group, class, command).await?;
    Ok(())
}

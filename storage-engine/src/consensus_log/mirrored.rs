//! Keeps the copies of the consensus log equal, and on the drives where they belong.

use std::ops::Range;
use std::sync::Arc;

use futures::future::join_all;

use super::copy::LogCopy;
use super::format::{Header, Revision};
use super::{ConsensusLogError, CopyLocations, LogWrite};
use crate::drive::members::Stamp;
use crate::drive::pool::SegmentPool;
use crate::drive::set::DriveSet;
use crate::ports::{DriveError, WriteClass};

/// One in so many calls of [`ConsensusLog::rebalance`] looks for files that are mostly empty.
pub(super) const SHRINK_EVERY: u64 = 30;

/// The consensus log of this node. Only one may be open for a store. If the future of a call is
/// dropped, the log must not be used again.
#[derive(Debug)]
pub struct ConsensusLog {
    drives: Arc<DriveSet>,
    locations: CopyLocations,
    /// Each has all acknowledged writes.
    copies: Vec<LogCopy>,
    /// As of the last acknowledged write.
    header: Header,
    damage: Option<String>,
    /// Whether the last commit repeats the one before it.
    is_sealed: bool,
    /// The state of the drives when surplus copies were last removed.
    cleaned_at: Option<Stamp>,
    rebalances: u64,
}

impl ConsensusLog {
    /// Opens the newest copies. They may end with a write that was never acknowledged, which counts
    /// only after the next [`Self::write`].
    pub(crate) async fn open(
        drives: Arc<DriveSet>,
        locations: CopyLocations,
    ) -> Result<Self, ConsensusLogError> {
        let Search { copies, damage } = search(&drives).await?;
        let header = copies.first().map(|copy| copy.header.clone()).unwrap_or_default();
        Ok(Self {
            drives,
            locations,
            copies,
            header,
            damage,
            is_sealed: true,
            cleaned_at: None,
            rebalances: 0,
        })
    }

    /// The caller's state; empty if there is no readable copy.
    pub fn state(&self) -> &[u8] {
        &self.header.state
    }

    /// The indexes of the entries.
    pub fn indexes(&self) -> Range<u64> {
        self.header.entries.clone()
    }

    /// Why acknowledged writes may have been missing when the log was opened.
    pub fn damage(&self) -> Option<&str> {
        self.damage.as_deref()
    }

    /// Whether the log should shrink, because only the reserve is left on one of its drives.
    pub fn is_short_of_space(&self) -> bool {
        self.copies.iter().any(|copy| !copy.pool.admits(WriteClass::Normal))
    }

    /// The entries from an index on: at least one if there is any, and about `max_bytes`.
    pub async fn read(
        &mut self,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<Vec<u8>>, ConsensusLogError> {
        if !self.indexes().contains(&from) {
            return Ok(Vec::new());
        }
        self.reopen_if_closed().await?;
        loop {
            let error = match self.copies[0].read(from..self.header.entries.end, max_bytes).await {
                Ok(entries) => return Ok(entries),
                Err(error) => error,
            };
            self.discard(0, &error);
            if self.copies.is_empty() {
                return Err(error);
            }
        }
    }

    /// Makes a change durable on a quorum of the drives. After an error the change may or may not
    /// have happened, and the next write must be the same one, or one that keeps no entries.
    pub async fn write(&mut self, write: &LogWrite) -> Result<(), ConsensusLogError> {
        self.check_drives()?;
        let Revision { start, sequence } = self.header.revision;
        let start = start.max(self.drives.members().roster.start.term);
        let header = Header {
            revision: Revision { start, sequence: sequence + 1 },
            entries: write.keep_from..write.append_at + write.entries.len() as u64,
            state: write.state.clone(),
        };
        if self.copies.is_empty() && write.keep_from == write.append_at {
            let pool = self.missing().into_iter().next().ok_or_else(no_quorum)?;
            self.copies.push(LogCopy::create(&pool, &header, Arc::clone(&write.entries)).await?);
        } else {
            self.reopen_if_closed().await?;
            self.commit(&header, &write.entries).await?;
        }
        if !self.has_quorum().await? {
            let added = self.add_copies().await;
            if !self.has_quorum().await? {
                return added.and(Err(no_quorum()));
            }
        }
        self.header = header;
        self.is_sealed = false;
        Ok(())
    }

    /// Repeats the last write, which must have succeeded. Damage in the last commit looks like a torn
    /// write, so a start silently returns to the commit before. After this call that loses nothing,
    /// so callers make it when they are idle, and before they stop.
    pub async fn seal(&mut self) -> Result<(), ConsensusLogError> {
        if !self.is_sealed && !self.copies.is_empty() {
            // The revision stays, so it does not matter which copies this reaches.
            self.commit(&self.header.clone(), &Arc::default()).await?;
            self.is_sealed = true;
        }
        Ok(())
    }

    /// Brings the log to the metadata drives that lack it, and then removes it from the others. To be
    /// called about once a second, but only while the last write has succeeded.
    pub async fn rebalance(&mut self) -> Result<(), ConsensusLogError> {
        self.check_drives()?;
        self.reopen_if_closed().await?;
        self.rebalances += 1;
        if self.rebalances.is_multiple_of(SHRINK_EVERY) {
            self.shrink().await?;
        }
        self.add_copies().await?;
        let members = Arc::clone(&self.drives.members());
        let keepers = members.keepers();
        let is_clean =
            self.cleaned_at == Some(members.stamp()) && self.copies.len() == keepers.len();
        let counted = keepers.iter().filter(|pool| members.roster.counts(pool.slot())).count();
        if is_clean || counted <= members.roster.parity.into() || !self.locations.cover(&keepers) {
            return Ok(());
        }
        let is_keeper = |pool: &Arc<_>| keepers.iter().any(|keeper| Arc::ptr_eq(keeper, pool));
        self.copies.retain(|copy| is_keeper(&copy.pool));
        self.publish_locations();
        let others: Vec<_> = members.in_service().filter(|pool| !is_keeper(pool)).collect();
        for pool in others {
            LogCopy::remove(pool).await?;
        }
        self.cleaned_at = Some(members.stamp());
        Ok(())
    }

    async fn shrink(&mut self) -> Result<(), ConsensusLogError> {
        for at in (0..self.copies.len()).rev() {
            if let Err(error) = self.copies[at].shrink().await {
                self.discard(at, &error);
            }
        }
        self.reopen_if_closed().await
    }

    /// Commits to all copies at once, and discards those that fail. Fails if none is left.
    async fn commit(
        &mut self,
        header: &Header,
        entries: &Arc<[Vec<u8>]>,
    ) -> Result<(), ConsensusLogError> {
        let commits = self.copies.iter_mut().map(|copy| copy.commit(header, Arc::clone(entries)));
        for (at, result) in join_all(commits).await.into_iter().enumerate().rev() {
            let Err(error) = result else { continue };
            self.discard(at, &error);
            if self.copies.is_empty() {
                // Whether anything is lost shows when the files are opened again.
                return Err(match error {
                    ConsensusLogError::Damaged(reason) => ConsensusLogError::Unavailable(reason),
                    other => other,
                });
            }
        }
        Ok(())
    }

    /// Fails if too few drives are in service. The copies on failed drives are closed first: they
    /// hold the locks of those drives, which could then never return.
    fn check_drives(&mut self) -> Result<(), DriveError> {
        self.copies.retain(|copy| !copy.pool.has_failed());
        self.drives.members().may_write()
    }

    /// Whether every later start would find one of the copies.
    async fn has_quorum(&self) -> Result<bool, ConsensusLogError> {
        self.publish_locations();
        // Decided under the roster's lock. So a change of the roster is either durable by now, or
        // will see the locations that were just published.
        let mut is_quorum = false;
        let decided = self.drives.change(|_, roster| {
            let counts =
                |copy: &&LogCopy| !copy.pool.has_failed() && roster.counts(copy.pool.slot());
            is_quorum = self.copies.iter().filter(counts).count() > roster.parity.into();
            Ok::<_, ConsensusLogError>(())
        });
        decided.await?;
        Ok(is_quorum)
    }

    /// The metadata drives that have no copy.
    fn missing(&self) -> Vec<Arc<SegmentPool>> {
        let mut keepers = self.drives.members().keepers();
        keepers.retain(|pool| !self.copies.iter().any(|copy| Arc::ptr_eq(&copy.pool, pool)));
        keepers
    }

    async fn add_copies(&mut self) -> Result<(), ConsensusLogError> {
        let mut result = Ok(());
        for pool in self.missing() {
            let Some(source) = self.copies.first() else { break };
            match source.copy_to(&pool).await {
                Ok(copy) => self.copies.push(copy),
                Err(error @ ConsensusLogError::Damaged(_)) => self.discard(0, &error),
                Err(error) => result = Err(error),
            }
        }
        self.publish_locations();
        result
    }

    /// Any error closes a copy, even a lack of space. Once none is left to copy from, the files
    /// themselves are needed again.
    async fn reopen_if_closed(&mut self) -> Result<(), ConsensusLogError> {
        if !self.copies.is_empty() {
            return Ok(());
        }
        let Search { copies, damage } = search(&self.drives).await?;
        if copies.first().is_none_or(|copy| copy.header.revision < self.header.revision) {
            let reason = damage.unwrap_or_else(|| "no copy has the last write".to_owned());
            return Err(ConsensusLogError::Damaged(reason));
        }
        self.copies = copies;
        Ok(())
    }

    fn discard(&mut self, at: usize, error: &ConsensusLogError) {
        let slot = self.copies.remove(at).pool.slot();
        if matches!(error, ConsensusLogError::Damaged(_)) {
            tracing::warn!(%error, "a copy of the consensus log will be replaced");
        } else {
            tracing::debug!(slot, %error, "closed a copy of the consensus log");
        }
        self.publish_locations();
    }

    fn publish_locations(&self) {
        self.locations.set(self.copies.iter().map(|copy| &copy.pool));
    }
}

/// What is on the drives.
struct Search {
    /// Those of the highest revision.
    copies: Vec<LogCopy>,
    /// Set if a whole quorum is damaged or away, so that there may be a higher revision.
    damage: Option<String>,
}

async fn search(drives: &DriveSet) -> Result<Search, ConsensusLogError> {
    let members = Arc::clone(&drives.members());
    let pools: Vec<_> = members.in_service().collect();
    let mut unseen = members.away().filter(|slot| members.roster.counts(*slot)).count();
    let mut copies = Vec::new();
    let mut damage = None;
    let mut unavailable = None;
    for pool in pools {
        let opened = LogCopy::open(pool).await;
        unseen += usize::from(opened.is_err() && members.roster.counts(pool.slot()));
        match opened {
            Ok(copy) => copies.extend(copy),
            Err(ConsensusLogError::Damaged(reason)) => {
                tracing::warn!(error = reason, "a copy of the consensus log is damaged");
                damage = Some(reason);
            }
            Err(error @ ConsensusLogError::Unavailable(_)) => unavailable = Some(error),
            Err(error @ ConsensusLogError::UnknownVersion(_)) => return Err(error),
        }
    }
    if unseen <= members.roster.parity.into() && !copies.is_empty() {
        damage = None;
    } else if let Some(error) = unavailable {
        return Err(error);
    } else if damage.is_none() && unseen > members.roster.parity.into() {
        return Err(no_quorum());
    }
    let newest = copies.iter().map(|copy| copy.header.revision).max();
    copies.retain(|copy| Some(copy.header.revision) == newest);
    Ok(Search { copies, damage })
}

fn no_quorum() -> ConsensusLogError {
    ConsensusLogError::Unavailable("too few drives are in service".to_owned())
}

impl From<DriveError> for ConsensusLogError {
    fn from(error: DriveError) -> Self {
        Self::Unavailable(error.to_string())
    }
}

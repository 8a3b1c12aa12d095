//! A copy of the consensus log together with its drive. Calls run on the blocking pool, and are
//! abandoned if the drive fails.

use std::ops::Range;
use std::sync::Arc;

use super::ConsensusLogError;
use super::file::{self, LogFile};
use super::format::Header;
use crate::drive::pool::SegmentPool;

/// Bytes of entries that are copied in one commit.
const COPY_CHUNK: usize = 8 << 20;
/// A file is rewritten if it is longer than this or than a segment, and mostly empty.
const SHRINK_ABOVE: u64 = 8 << 20;
/// Writes wait for that, so it takes no more entries than these.
const SHRINK_ENTRIES_MAX: u64 = 4096;

#[derive(Debug)]
pub(super) struct LogCopy {
    pub(super) pool: Arc<SegmentPool>,
    file: Arc<LogFile>,
    /// As of its last commit.
    pub(super) header: Header,
}

async fn run<T: Send + 'static>(
    pool: &Arc<SegmentPool>,
    work: impl FnOnce(&SegmentPool) -> Result<T, ConsensusLogError> + Send + 'static,
) -> Result<T, ConsensusLogError> {
    let result = if pool.has_failed() { None } else { pool.run("consensus-log", work).await };
    result.unwrap_or_else(|| {
        let reason = pool.health().failure().unwrap_or("the store is closing");
        Err(ConsensusLogError::Unavailable(reason.to_owned()))
    })
}

impl LogCopy {
    /// Opens the copy on a drive; `None` if there is none.
    pub(super) async fn open(pool: &Arc<SegmentPool>) -> Result<Option<Self>, ConsensusLogError> {
        let shared = Arc::clone(pool);
        let open = |pool: &SegmentPool| {
            let Some(file) = LogFile::open(pool)? else { return Ok(None) };
            Ok(Some(Self { pool: shared, header: file.header(), file: Arc::new(file) }))
        };
        run(pool, open).await
    }

    /// Replaces the copy on a drive by one with these contents.
    pub(super) async fn create(
        pool: &Arc<SegmentPool>,
        header: &Header,
        entries: Arc<[Vec<u8>]>,
    ) -> Result<Self, ConsensusLogError> {
        let mut copy = Self::begin(pool).await?;
        copy.commit(header, entries).await?;
        run(pool, LogFile::publish).await.map(|()| copy)
    }

    async fn begin(pool: &Arc<SegmentPool>) -> Result<Self, ConsensusLogError> {
        let file = Arc::new(run(pool, LogFile::create).await?);
        Ok(Self { pool: Arc::clone(pool), file, header: Header::default() })
    }

    /// Replaces the copy on another drive by one that equals this.
    pub(super) async fn copy_to(&self, pool: &Arc<SegmentPool>) -> Result<Self, ConsensusLogError> {
        let copied = self.fill(Self::begin(pool).await?).await;
        if copied.is_err() {
            // It may have taken the drive's last space. The error of the copying is the one to report.
            let _ = run(pool, file::remove_temporary).await;
        }
        copied
    }

    async fn fill(&self, mut copy: Self) -> Result<Self, ConsensusLogError> {
        let Range { start, end } = self.header.entries;
        let mut header = Header { entries: start..start, ..self.header.clone() };
        while copy.header != self.header {
            let entries = self.read(header.entries.end..end, COPY_CHUNK).await?;
            header.entries.end += entries.len() as u64;
            copy.commit(&header, entries.into()).await?;
        }
        run(&copy.pool, LogFile::publish).await?;
        Ok(copy)
    }

    /// Replaces a file that is mostly empty. redb returns only free space at the end of its file,
    /// and puts new pages beside those in use, so it may keep its largest size for ever.
    ///
    /// After an error the copy is unusable, since its file may have lost its name.
    pub(super) async fn shrink(&mut self) -> Result<(), ConsensusLogError> {
        let file = Arc::clone(&self.file);
        let size = run(&self.pool, move |pool| file.size(pool)).await?;
        let Range { start, end } = self.header.entries;
        let tolerated = SHRINK_ABOVE.min(self.pool.identity().segment_len);
        if size <= tolerated || end - start > SHRINK_ENTRIES_MAX {
            return Ok(());
        }
        let max_bytes = usize::try_from(size / 16).map_or(COPY_CHUNK, |max| max.min(COPY_CHUNK));
        let entries = self.read(start..end, max_bytes).await?;
        let bytes: usize = entries.iter().map(Vec::len).sum();
        // With redb's first pages, and its rounding of each row.
        let needed = (2 << 20) + 4 * bytes as u64;
        if bytes >= max_bytes || self.pool.available() < needed {
            return Ok(());
        }
        let new = self.copy_to(&self.pool).await?;
        let old = std::mem::replace(self, new);
        // Closing it frees its blocks, which takes time.
        self.pool.run("consensus-log", move |_| drop(old)).await;
        Ok(())
    }

    pub(super) async fn remove(pool: &Arc<SegmentPool>) -> Result<(), ConsensusLogError> {
        run(pool, file::remove).await
    }

    /// See [`LogFile::read`].
    pub(super) async fn read(
        &self,
        indexes: Range<u64>,
        max_bytes: usize,
    ) -> Result<Vec<Vec<u8>>, ConsensusLogError> {
        let file = Arc::clone(&self.file);
        run(&self.pool, move |pool| file.read(pool, indexes, max_bytes)).await
    }

    /// See [`LogFile::commit`]. After an error the copy is unusable.
    pub(super) async fn commit(
        &mut self,
        header: &Header,
        entries: Arc<[Vec<u8>]>,
    ) -> Result<(), ConsensusLogError> {
        let file = Arc::clone(&self.file);
        let header = header.clone();
        let commit =
            move |pool: &SegmentPool| file.commit(pool, &header, &entries).map(|()| header);
        self.header = run(&self.pool, commit).await?;
        Ok(())
    }
}

//! Rewrites an index into a new, dense file while it is in use. That is also how the indexes of
//! older formats get sorted runs, so a file has either form, and never a mix of both.
//!
//! redb reuses free pages, but can only give back those at the end of its file, and its own
//! compaction needs a database without readers.
//!
//! Rows are copied in key order, in steps. Checkpoints go on meanwhile and record their overlays in
//! a journal. Each step first applies the journal to the rows that were copied already, and then
//! copies more from the newest checkpoint. So the new file always equals that checkpoint up to the
//! cursor, and no old checkpoint is pinned. Checkpoints wait only for the last step.

use std::ops::Bound;
use std::sync::Arc;

use redb::{Database, WriteTransaction};

use super::TableId;
use super::backend::{BackendState, FileBackend};
use super::database::{self, Base, Layout, Retired};
use super::error::{CompactError, IndexError};
use super::mirror::Replacement;
use super::open::start_database;
use super::overlay::Row;
use super::shared::{Frozen, Index, Phase, Shared, Snapshot, Store};

/// What a row takes in a page besides its key and value.
const ROW_OVERHEAD: usize = 8;
/// A compaction gives up when this many checkpoints wait in its journal, which bounds its memory.
pub(super) const JOURNAL_MAX: usize = 8;

/// How many rows an index has.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RowCount {
    /// In its file.
    pub(crate) stored: u64,
    /// Removals that the next checkpoint will write.
    pub(crate) removed: u64,
}

impl Index {
    /// Whether an older version has written its file without sorted runs. A compaction converts it.
    pub(crate) fn lacks_runs(&self) -> bool {
        !self.options().runs.tables.is_empty() && !self.shared().snapshot().base.layout.has_runs()
    }

    /// Counts its rows, without reading them.
    pub(crate) fn row_count(&self) -> Result<RowCount, IndexError> {
        let now = self.shared().snapshot();
        let mut count = RowCount { stored: 0, removed: 0 };
        for table in tables(&now.base) {
            count.stored += now.base.table(table)?.len().map_err(IndexError::read)?;
            count.removed +=
                now.active.rows(table).filter(|it| it.value().is_none()).count() as u64;
        }
        Ok(count)
    }

    /// The bytes that the rows of its file need. `None` as soon as they exceed `limit`, or `goes_on`
    /// says no. Blocks.
    pub(crate) fn stored_bytes(
        &self,
        limit: u64,
        goes_on: &dyn Fn() -> bool,
    ) -> Result<Option<u64>, CompactError> {
        let (mut cursor, mut total) = (Cursor::default(), 0);
        while total <= limit && goes_on() {
            let base = Arc::clone(&self.shared().snapshot().base);
            if cursor.is_at_end(&base) {
                return Ok(Some(total));
            }
            total += cursor.advance(&base, |_, _| ())? as u64;
        }
        Ok(None)
    }

    /// Replaces all copies of its file with dense ones. Views that are in use keep reading the old
    /// file, whose space returns with the last of them. After an error the index is unchanged. Only
    /// one compaction may run at a time. Blocks.
    pub(crate) fn compact(&self, goes_on: &dyn Fn() -> bool) -> Result<(), CompactError> {
        let shared = self.shared();
        let replacement = Replacement::begin(&self.mirror()).map_err(redb::Error::Io)?;
        let replacement = replacement.ok_or(CompactError::Interrupted)?;
        let state = Arc::new(BackendState::of(replacement.mirror()));
        let backend = FileBackend::new(Arc::clone(replacement.mirror()) as _, Arc::clone(&state));
        let (database, _) =
            start_database(backend, shared.options.cache_bytes).map_err(redb::Error::from)?;
        shared.store().journal = Some(Vec::new());
        let compaction = Compaction { shared, replacement, state: Arc::clone(&state) };
        let done = compaction.run(database, goes_on);
        shared.store().journal = None;
        // redb may report a later error than the one that caused it.
        done.map_err(|error| state.drive_error().map_or(error, |it| redb::Error::Io(it).into()))
    }
}

struct Compaction<'a> {
    shared: &'a Shared,
    replacement: Replacement,
    state: Arc<BackendState>,
}

/// The newest checkpoint, and the overlays that were written since the step before.
struct Progress {
    base: Arc<Base>,
    journal: Vec<Arc<Frozen>>,
}

impl Compaction<'_> {
    fn run(mut self, database: Database, goes_on: &dyn Fn() -> bool) -> Result<(), CompactError> {
        let (shared, mut cursor) = (self.shared, Cursor::default());
        let mut layout = Layout::default();
        database::commit(&database, |transaction| {
            layout = Layout::create(transaction, &shared.options, true)?;
            while goes_on() {
                let Progress { base, journal } = self.progress(&mut shared.store())?;
                cursor.catch_up(transaction, &mut layout, &base, &journal)?;
                if cursor.is_at_end(&base) {
                    return Ok(());
                }
                cursor.copy(transaction, &mut layout, &base)?;
            }
            Err(CompactError::Interrupted)
        })?;
        if !goes_on() {
            return Err(CompactError::Interrupted);
        }
        let mut store = shared.store();
        let Progress { base: old, journal } = self.progress(&mut store)?;
        database::commit(&database, |transaction| {
            cursor.catch_up(transaction, &mut layout, &old, &journal)?;
            layout.put_header(transaction, &shared.options, old.position)
        })?;
        let base = Base::read(&database, &shared.options, Some(layout))?;
        if self.state.drive_error().is_some() || !self.replacement.is_complete() {
            return Err(CompactError::Interrupted);
        }
        self.replacement.install().map_err(redb::Error::Io)?;
        shared.file.store(Arc::clone(self.replacement.mirror()));
        let state = std::mem::replace(&mut store.state, self.state);
        if let Some(database) = store.database.replace(database) {
            old.keep_open(Retired { state, _database: database });
        }
        shared.publish(&shared.phase(), |now| Snapshot::over(Arc::new(base), now));
        // Closing the old file can take long.
        drop(store);
        Ok(())
    }

    fn progress(&self, store: &mut Store) -> Result<Progress, CompactError> {
        let is_open = matches!(*self.shared.phase(), Phase::Idle | Phase::UnderWay);
        let journal = store.journal.as_mut().filter(|_| is_open && self.replacement.is_complete());
        Ok(Progress {
            journal: std::mem::take(journal.ok_or(CompactError::Interrupted)?),
            base: Arc::clone(&self.shared.snapshot().base),
        })
    }
}

/// Everything in earlier tables, and up to this key in this one, has been passed.
#[derive(Default)]
struct Cursor {
    table: u8,
    key: Option<Vec<u8>>,
}

impl Cursor {
    fn is_at_end(&self, base: &Base) -> bool {
        usize::from(self.table) == base.options.tables.len()
    }

    /// Visits the next rows of the current table, and returns their bytes.
    fn advance(
        &mut self,
        base: &Base,
        mut visit: impl FnMut(&[u8], &[u8]),
    ) -> Result<usize, CompactError> {
        let from = self.key.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let rows = base.table(TableId(self.table))?.range(from, Bound::Unbounded);
        let (mut rows, mut bytes) = (rows.map_err(IndexError::read)?, 0);
        while let Some((key, value)) = rows.next(Bound::Unbounded).map_err(IndexError::read)? {
            visit(&key, &value);
            bytes += key.len() + value.len() + ROW_OVERHEAD;
            if bytes >= base.options.cache_bytes / 32 {
                self.key = Some(key.to_vec());
                return Ok(bytes);
            }
        }
        *self = Self { table: self.table + 1, key: None };
        Ok(bytes)
    }

    /// Appends the next rows to the new file.
    fn copy(
        &mut self,
        transaction: &WriteTransaction,
        layout: &mut Layout,
        base: &Base,
    ) -> Result<(), CompactError> {
        let (table, mut rows) = (TableId(self.table), Vec::new());
        self.advance(base, |key, value| rows.push(Row::new(key, Some(value))))?;
        Ok(layout.append(transaction, &base.options, table, &rows)?)
    }

    /// Applies the changes of checkpoints to the rows that were copied already.
    fn catch_up(
        &self,
        transaction: &WriteTransaction,
        layout: &mut Layout,
        base: &Base,
        journal: &[Arc<Frozen>],
    ) -> Result<(), redb::Error> {
        let is_passed =
            |table: TableId, key: &[u8]| (table.0, Some(key)) <= (self.table, self.key.as_deref());
        journal.iter().try_for_each(|frozen| {
            layout.put_overlay(transaction, &base.options, &frozen.overlay, is_passed, |_, rows| {
                rows.len()
            })
        })
    }
}

fn tables(base: &Base) -> impl Iterator<Item = TableId> {
    (0..).map(TableId).take(base.options.tables.len())
}

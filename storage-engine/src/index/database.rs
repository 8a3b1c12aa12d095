//! What an index keeps in redb, and the only function that begins a write transaction.
//!
//! redb tables: one per table of the index, keys and values plain bytes; and `coffer.index`. That has
//! an empty row `runs:NAME` for each table that is stored as [`super::runs`], and the row `header`:
//!
//! | offset | bytes | what |
//! |---|---|---|
//! | 0 | 2 | version of this format, big-endian: 1, or 2 if a table is stored as runs |
//! | 2 | 40 | position up to which the index is durable ([`Position::to_bytes`]) |
//! | 42 | rest | name of the index, UTF-8 |
//!
//! A reader refuses a newer version, another name, and a malformed row.

use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use redb::{
    Database, ReadOnlyTable, ReadableDatabase, ReadableTable, TableDefinition, TableError,
    WriteTransaction,
};

use super::backend::BackendState;
use super::error::{IndexError, OpenIndexError};
use super::merge::merge;
use super::open::IndexOptions;
use super::overlay::{Overlay, Row};
use super::runs::{Levels, RunWriter};
use super::stored::StoredTable;
use super::{Position, TableId};
use crate::sync::lock;

/// The newest version of the format.
pub(super) const VERSION: u16 = 2;
/// The version of a file without runs: a drive index, or an index that awaits its conversion.
const VERSION_PLAIN: u16 = 1;

const HEADER: TableDefinition<'static, &str, &[u8]> = TableDefinition::new("coffer.index");
const HEADER_KEY: &str = "header";

/// One table as a checkpoint left it. It keeps its read transaction alive.
pub(super) type Stored = ReadOnlyTable<&'static [u8], &'static [u8]>;

/// How each table of a file is stored: as these runs, or else directly in redb.
#[derive(Clone, Debug, Default)]
pub(super) struct Layout(Vec<Option<Levels>>);

impl Layout {
    /// Creates the tables of a new file.
    pub(super) fn create(
        transaction: &WriteTransaction,
        options: &IndexOptions,
        with_runs: bool,
    ) -> Result<Self, redb::Error> {
        create_tables(transaction, options)?;
        let mut tables = Vec::new();
        for name in options.tables {
            let has_runs = with_runs && options.runs.tables.contains(name);
            if has_runs {
                transaction.open_table(HEADER)?.insert(runs_key(name).as_str(), &[][..])?;
            }
            tables.push(has_runs.then(Levels::default));
        }
        Ok(Self(tables))
    }

    pub(super) fn has_runs(&self) -> bool {
        self.0.iter().any(Option::is_some)
    }

    /// Writes an overlay's rows in order, in each table for as long as they are `wanted`.
    pub(super) fn put_overlay(
        &mut self,
        transaction: &WriteTransaction,
        options: &IndexOptions,
        overlay: &Overlay,
        wanted: impl Fn(TableId, &[u8]) -> bool,
        preload: impl Fn(TableId, &[&Row]) -> usize,
    ) -> Result<(), redb::Error> {
        for (id, name) in (0..).map(TableId).zip(options.tables) {
            let rows: Vec<_> = overlay.rows(id).take_while(|row| wanted(id, row.key())).collect();
            if rows.is_empty() {
                continue;
            }
            let mut table = transaction.open_table(definition(name))?;
            match &mut self.0[id.at()] {
                Some(levels) => RunWriter { table, levels, options: &options.runs }.write(&rows)?,
                None => merge(&mut table, &rows, &|rows| preload(id, rows))?,
            }
        }
        Ok(())
    }

    /// Appends rows whose keys ascend, and are above all keys that their table has had.
    pub(super) fn append(
        &mut self,
        transaction: &WriteTransaction,
        options: &IndexOptions,
        id: TableId,
        rows: &[Row],
    ) -> Result<(), redb::Error> {
        let mut table = transaction.open_table(definition(options.tables[id.at()]))?;
        if let Some(levels) = &mut self.0[id.at()] {
            return RunWriter { table, levels, options: &options.runs }.append(rows);
        }
        let mut end = table.upper_bound_mut(Bound::<&[u8]>::Unbounded)?;
        for row in rows {
            end.insert_before(row.key(), row.value().unwrap_or_default())?;
        }
        Ok(end.close()?)
    }

    /// Writes the header row.
    pub(super) fn put_header(
        &self,
        transaction: &WriteTransaction,
        options: &IndexOptions,
        position: Position,
    ) -> Result<(), redb::Error> {
        let version = if self.has_runs() { VERSION } else { VERSION_PLAIN };
        let row = encode_header(version, position, &options.name);
        transaction.open_table(HEADER)?.insert(HEADER_KEY, row.as_slice())?;
        Ok(())
    }
}

fn runs_key(table: &str) -> String {
    format!("runs:{table}")
}

/// All tables as one checkpoint left them.
pub(super) struct Base {
    pub(super) options: Arc<IndexOptions>,
    /// Empty if the file is damaged.
    tables: Vec<Stored>,
    pub(super) layout: Layout,
    pub(super) position: Position,
    /// Held while a failed write may end the reads from this database, until `successor` is set.
    changing: Mutex<()>,
    /// The same file, opened again after a failed write.
    successor: OnceLock<Arc<Self>>,
    /// Shared by all bases of one database. It is last, so that it outlives the tables.
    retired: Arc<OnceLock<Retired>>,
}

/// A database whose file a compaction has replaced. It stays open for the views that still read it.
pub(super) struct Retired {
    pub(super) state: Arc<BackendState>,
    pub(super) _database: Database,
}

impl Drop for Retired {
    fn drop(&mut self) {
        // The database is dropped next, and would commit.
        self.state.fence();
    }
}

impl Base {
    /// Makes readers whose reads fail wait for a successor, until the result is dropped.
    pub(super) fn change(&self) -> MutexGuard<'_, ()> {
        lock(&self.changing)
    }

    pub(super) fn set_successor(&self, successor: &Arc<Self>) {
        // A base is replaced only once.
        let _ = self.successor.set(Arc::clone(successor));
    }

    /// Where a view at `position` can repeat a read that has failed. The overlays of a view hold all
    /// changes from its base up to its position, so any base in between gives the same rows.
    pub(super) fn successor(&self, position: Position) -> Option<&Self> {
        drop(self.change());
        self.successor.get().map(Arc::as_ref).filter(|it| it.position.index <= position.index)
    }

    pub(super) fn keep_open(&self, database: Retired) {
        // A database is retired only once.
        let _ = self.retired.set(database);
    }

    /// Reads the next checkpoint of the same database, whose layout the writer knows.
    pub(super) fn next(&self, database: &Database, layout: Layout) -> Result<Self, redb::Error> {
        let retired = Arc::clone(&self.retired);
        Ok(Self { retired, ..Self::read(database, &self.options, Some(layout))? })
    }

    pub(super) fn table(&self, id: TableId) -> Result<StoredTable<'_>, IndexError> {
        let table = self.tables.get(id.at()).ok_or(IndexError::Damaged)?;
        Ok(StoredTable { table, levels: self.layout.0[id.at()].as_ref() })
    }

    /// In place of one whose rows must not be read any more.
    pub(super) fn damaged(base: &Self) -> Self {
        let (tables, layout, changing, successor, retired) = Default::default();
        let (options, position) = (Arc::clone(&base.options), base.position);
        Self { options, tables, layout, position, changing, successor, retired }
    }

    /// Reads the header and opens every table in one read transaction. Reads the layout too,
    /// unless it is given.
    pub(super) fn read(
        database: &Database,
        options: &Arc<IndexOptions>,
        layout: Option<Layout>,
    ) -> Result<Self, redb::Error> {
        let transaction = database.begin_read()?;
        let header = transaction.open_table(HEADER)?;
        let row = header.get(HEADER_KEY)?;
        let position = row
            .and_then(|row| decode_header(row.value()).map(|header| header.position))
            .ok_or_else(|| redb::Error::Corrupted("the header of the index is gone".to_owned()))?;
        let tables: Vec<_> = options
            .tables
            .iter()
            .map(|name| transaction.open_table(definition(name)))
            .collect::<Result<_, _>>()?;
        let levels_of = |(name, table): (&&str, &Stored)| {
            header.get(runs_key(name).as_str())?.map(|_| Levels::read(table)).transpose()
        };
        let layout = match layout {
            Some(layout) => layout,
            None => {
                Layout(options.tables.iter().zip(&tables).map(levels_of).collect::<Result<_, _>>()?)
            }
        };
        let (changing, successor, retired) = Default::default();
        let options = Arc::clone(options);
        Ok(Self { options, tables, layout, position, changing, successor, retired })
    }
}

impl std::fmt::Debug for Base {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Base").field("position", &self.position).finish_non_exhaustive()
    }
}

/// The header row, decoded.
struct Header {
    version: u16,
    position: Position,
    name: String,
}

fn encode_header(version: u16, position: Position, name: &str) -> Vec<u8> {
    let mut bytes = version.to_be_bytes().to_vec();
    bytes.extend_from_slice(&position.to_bytes());
    bytes.extend_from_slice(name.as_bytes());
    bytes
}

fn decode_header(bytes: &[u8]) -> Option<Header> {
    let (version, rest) = bytes.split_first_chunk::<2>()?;
    let (position, name) = rest.split_first_chunk::<{ Position::LEN }>()?;
    Some(Header {
        version: u16::from_be_bytes(*version),
        position: Position::from_bytes(position),
        name: std::str::from_utf8(name).ok()?.to_owned(),
    })
}

pub(super) fn definition(
    name: &'static str,
) -> TableDefinition<'static, &'static [u8], &'static [u8]> {
    TableDefinition::new(name)
}

/// Runs one write transaction and makes it durable. No other code begins one: a single commit
/// without `quick_repair`, the first included, makes the next start after a crash walk the file.
///
/// Panics of redb are not caught here: a transaction that was interrupted by a panic must not be
/// continued.
pub(super) fn commit<E: From<redb::Error>>(
    database: &Database,
    fill: impl FnOnce(&WriteTransaction) -> Result<(), E>,
) -> Result<(), E> {
    let mut transaction = database.begin_write().map_err(redb::Error::from)?;
    transaction.set_quick_repair(true);
    fill(&transaction)?;
    transaction.commit().map_err(redb::Error::from)?;
    Ok(())
}

/// Creates missing tables.
fn create_tables(
    transaction: &WriteTransaction,
    options: &IndexOptions,
) -> Result<(), redb::Error> {
    for name in options.tables {
        transaction.open_table(definition(name))?;
    }
    Ok(())
}

/// An open database whose header was checked.
pub(super) struct Loaded {
    pub(super) database: Database,
    pub(super) base: Base,
}

/// Checks the header of an open database and creates missing tables. Fences its file if anything is
/// wrong, because dropping the database would write to it.
pub(super) fn load(
    database: Database,
    state: &Arc<BackendState>,
    options: &Arc<IndexOptions>,
) -> Result<Loaded, OpenIndexError> {
    let base = check_header(&database, options).and_then(|()| {
        complete_tables(&database, options)
            .and_then(|()| Base::read(&database, options, None))
            .map_err(|error| refusal(&error, state))
    });
    match base {
        Ok(base) => Ok(Loaded { database, base }),
        Err(error) => {
            state.fence();
            Err(match state.drive_error() {
                Some(error) => OpenIndexError::Io(error),
                None => error,
            })
        }
    }
}

/// Converts an error of redb while opening: it is the drive's error if there was one, and damage
/// otherwise.
pub(super) fn refusal(error: &redb::Error, state: &BackendState) -> OpenIndexError {
    match state.drive_error() {
        Some(error) => OpenIndexError::Io(error),
        None => OpenIndexError::Damaged(
            state.first_error().map_or_else(|| error.to_string(), |first| first.to_string()),
        ),
    }
}

fn check_header(database: &Database, options: &IndexOptions) -> Result<(), OpenIndexError> {
    let damaged = |error: &dyn std::fmt::Display| OpenIndexError::Damaged(error.to_string());
    let transaction = database.begin_read().map_err(|error| damaged(&error))?;
    let table = transaction.open_table(HEADER).map_err(|error| damaged(&error))?;
    let row = table.get(HEADER_KEY).map_err(|error| damaged(&error))?;
    let row = row.ok_or_else(|| damaged(&"its header is missing"))?;
    let header = decode_header(row.value()).ok_or_else(|| damaged(&"its header is malformed"))?;
    if header.version > VERSION {
        return Err(OpenIndexError::NewerVersion { found: header.version, known: VERSION });
    }
    if header.version == 0 {
        return Err(damaged(&"its header has no version"));
    }
    if header.name != options.name {
        let expected = options.name.clone();
        return Err(OpenIndexError::Foreign { found: header.name, expected });
    }
    Ok(())
}

/// A newer program may know more tables than the one that made the file.
fn complete_tables(database: &Database, options: &IndexOptions) -> Result<(), redb::Error> {
    let transaction = database.begin_read()?;
    for name in options.tables {
        match transaction.open_table(definition(name)) {
            Ok(_) => {}
            Err(TableError::TableDoesNotExist(_)) => {
                drop(transaction);
                return commit(database, |transaction| create_tables(transaction, options));
            }
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn header_row_keeps_its_bytes() {
        let position = Position { term: 1, index: 2, segment: 3, offset: 4, sequence: 5 };
        let bytes = encode_header(VERSION_PLAIN, position, "group-1");
        let mut golden = vec![0, 1];
        for field in 1..=5 {
            golden.extend_from_slice(&[0, 0, 0, 0, 0, 0, 0, field]);
        }
        golden.extend_from_slice(b"group-1");
        assert_eq!(bytes, golden);
        let header = decode_header(&golden).expect("golden bytes decode");
        assert_eq!((header.version, header.position), (1, position));
        assert_eq!(header.name, "group-1");
        assert!(decode_header(&golden[..41]).is_none());
    }
}

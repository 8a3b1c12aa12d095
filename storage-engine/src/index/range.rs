//! Reading through the layers: active over frozen over what the last checkpoint left in redb.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Bound;

use super::database::Base;
use super::error::IndexError;
use super::overlay::{Overlay, Row, Rows};
use super::shared::Snapshot;
use super::stored::{StoredRow, StoredRows};
use super::value::{Key, Value};
use super::{Position, TableId};

/// The layers, newest first.
#[derive(Clone, Copy)]
pub(super) struct Sources<'a> {
    pub(super) active: &'a Overlay,
    pub(super) frozen: Option<&'a Overlay>,
    base: &'a Base,
    position: Position,
}

impl<'a> Sources<'a> {
    pub(super) fn of(snapshot: &'a Snapshot) -> Self {
        Self {
            active: &snapshot.active,
            frozen: snapshot.frozen.as_ref().map(|frozen| &frozen.overlay),
            base: &snapshot.base,
            position: snapshot.position,
        }
    }

    /// The same layers, with another active overlay.
    pub(super) fn below(self, active: &'a Overlay) -> Self {
        Self { active, ..self }
    }

    /// After a read has failed: moves on to the database that has replaced this one, if a checkpoint
    /// found the drive full meanwhile. Otherwise returns the error.
    fn recover(&mut self, error: redb::Error) -> Result<(), IndexError> {
        self.base = self.base.successor(self.position).ok_or_else(|| IndexError::read(error))?;
        Ok(())
    }

    pub(super) fn get(
        mut self,
        table: TableId,
        key: &[u8],
    ) -> Result<Option<Value<'a>>, IndexError> {
        let layered = self.active.get(table, key);
        let layered = layered.or_else(|| self.frozen.and_then(|frozen| frozen.get(table, key)));
        if let Some(row) = layered {
            return Ok(row.value().map(Value::in_overlay));
        }
        loop {
            match self.base.table(table)?.get(key) {
                Ok(stored) => return Ok(stored),
                Err(error) => self.recover(error)?,
            }
        }
    }

    pub(super) fn range(self, table: TableId, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Range<'a> {
        let mut range = Range {
            sources: self,
            table,
            to: to.map(<[u8]>::to_vec),
            active: Layer::default(),
            frozen: Layer::default(),
            stored: None,
            unread: Bound::Unbounded,
            ahead: None,
            error: None,
        };
        range.start(from);
        range
    }
}

/// The rows of an overlay that were not returned yet.
#[derive(Default)]
struct Layer<'a> {
    rows: Option<Rows<'a>>,
    next: Option<&'a Row>,
}

impl<'a> Layer<'a> {
    fn new(overlay: &'a Overlay, table: TableId, from: Bound<&[u8]>, to: &Bound<Vec<u8>>) -> Self {
        let mut layer = Self { rows: Some(overlay.rows_from(table, from)), next: None };
        layer.advance(to);
        layer
    }

    fn advance(&mut self, to: &Bound<Vec<u8>>) {
        let next = self.rows.as_mut().and_then(Iterator::next);
        self.next = next.filter(|row| match to {
            Bound::Included(to) => row.key() <= to.as_slice(),
            Bound::Excluded(to) => row.key() < to.as_slice(),
            Bound::Unbounded => true,
        });
        if self.next.is_none() {
            self.rows = None;
        }
    }

    fn key(&self) -> Option<&'a [u8]> {
        self.next.map(Row::key)
    }
}

/// Rows between two bounds, in order of their keys. After an error it ends.
pub struct Range<'a> {
    sources: Sources<'a>,
    table: TableId,
    to: Bound<Vec<u8>>,
    active: Layer<'a>,
    frozen: Layer<'a>,
    /// The rows of the database that were not read yet; `None` after the last one.
    stored: Option<StoredRows<'a>>,
    /// Where those rows begin, in case the database is replaced.
    unread: Bound<Vec<u8>>,
    /// The next row of the database, if it was read ahead.
    ahead: Option<StoredRow<'a>>,
    error: Option<IndexError>,
}

impl<'a> Range<'a> {
    /// Moves forward to the first row whose key is not below `key`. Never goes back to earlier
    /// rows.
    pub fn seek(&mut self, key: &[u8]) {
        if self.error.is_some() {
            return;
        }
        let from = Bound::Included(key);
        if self.active.key().is_some_and(|next| next < key) {
            self.active = Layer::new(self.sources.active, self.table, from, &self.to);
        }
        if let Some(frozen) = self.sources.frozen
            && self.frozen.key().is_some_and(|next| next < key)
        {
            self.frozen = Layer::new(frozen, self.table, from, &self.to);
        }
        match self.look_ahead() {
            Ok(()) => {}
            Err(error) => return self.fail(error),
        }
        if let Some((next, _)) = &self.ahead
            && **next < *key
        {
            // Runs keep their open blocks. After an error, starting again meets it too.
            if let Some(StoredRows::Runs(rows)) = &mut self.stored
                && rows.seek(key).is_ok()
            {
                (self.unread, self.ahead) = (from.map(<[u8]>::to_vec), None);
            } else {
                self.start_stored(from);
            }
        }
    }

    fn start(&mut self, from: Bound<&[u8]>) {
        self.active = Layer::new(self.sources.active, self.table, from, &self.to);
        if let Some(frozen) = self.sources.frozen {
            self.frozen = Layer::new(frozen, self.table, from, &self.to);
        }
        self.start_stored(from);
    }

    fn start_stored(&mut self, from: Bound<&[u8]>) {
        (self.unread, self.ahead) = (from.map(<[u8]>::to_vec), None);
        if let Err(error) = self.open_stored() {
            self.fail(error);
        }
    }

    fn open_stored(&mut self) -> Result<(), IndexError> {
        let (from, to) =
            (self.unread.as_ref().map(Vec::as_slice), self.to.as_ref().map(Vec::as_slice));
        loop {
            match self.sources.base.table(self.table)?.range(from, to) {
                Ok(range) => {
                    self.stored = Some(range);
                    return Ok(());
                }
                Err(error) => self.sources.recover(error)?,
            }
        }
    }

    fn fail(&mut self, error: IndexError) {
        self.error = Some(error);
        self.end();
    }

    fn end(&mut self) {
        (self.active, self.frozen) = (Layer::default(), Layer::default());
        (self.stored, self.ahead) = (None, None);
    }

    /// The next row of the database, without the overlays.
    fn next_stored(&mut self) -> Result<Option<StoredRow<'a>>, IndexError> {
        if let Some(row) = self.ahead.take() {
            return Ok(Some(row));
        }
        while let Some(rows) = &mut self.stored {
            match rows.next(self.to.as_ref().map(Vec::as_slice)) {
                Ok(None) => self.stored = None,
                Ok(Some(row)) => {
                    if let Bound::Excluded(key) = &mut self.unread {
                        (*row.0).clone_into(key);
                    } else {
                        self.unread = Bound::Excluded(row.0.to_vec());
                    }
                    return Ok(Some(row));
                }
                Err(error) => {
                    self.sources.recover(error)?;
                    self.open_stored()?;
                }
            }
        }
        Ok(None)
    }

    fn look_ahead(&mut self) -> Result<(), IndexError> {
        if self.ahead.is_none() {
            self.ahead = self.next_stored()?;
        }
        Ok(())
    }

    /// Takes the row with the smallest key, and skips older rows with the same key. `Ok(None)` at
    /// the end.
    fn merge(&mut self) -> Result<Option<(Key<'a>, Value<'a>)>, IndexError> {
        loop {
            let newest = match (self.active.next, self.frozen.next) {
                (None, None) => return self.next_stored(),
                (Some(row), None) | (None, Some(row)) => row,
                (Some(active), Some(frozen)) if active.key() <= frozen.key() => active,
                (Some(_), Some(frozen)) => frozen,
            };
            self.look_ahead()?;
            if let Some((stored, _)) = &self.ahead {
                match (**stored).cmp(newest.key()) {
                    Ordering::Less => return Ok(self.ahead.take()),
                    Ordering::Equal => self.ahead = None,
                    Ordering::Greater => {}
                }
            }
            for layer in [&mut self.active, &mut self.frozen] {
                if layer.key() == Some(newest.key()) {
                    layer.advance(&self.to);
                }
            }
            if let Some(value) = newest.value() {
                return Ok(Some((Value::in_overlay(newest.key()), Value::in_overlay(value))));
            }
        }
    }
}

impl<'a> Iterator for Range<'a> {
    type Item = Result<(Key<'a>, Value<'a>), IndexError>;

    fn next(&mut self) -> Option<Self::Item> {
        if let Some(error) = self.error.take() {
            return Some(Err(error));
        }
        let row = self.merge();
        if row.is_err() {
            self.end();
        }
        row.transpose()
    }
}

impl fmt::Debug for Range<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Range").field("table", &self.table).field("to", &self.to).finish()
    }
}

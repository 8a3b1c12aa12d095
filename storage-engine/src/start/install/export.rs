//! Reads all groups at one position, in parts of bounded size.
//!
//! Each part is a complete dump of some consecutive rows of one group, so the receiver can verify it
//! at once. Every group has at least one part.

use std::collections::VecDeque;
use std::ops::Bound;

use bytes::Bytes;

use super::SnapshotError;
use crate::commit;
use crate::format::dump::{DumpHeader, DumpWriter};
use crate::index::{IndexView, TableId};
use crate::ports::World;
use crate::start::refused;
use crate::store::Store;
use crate::tasks::blocking;

/// A snapshot that is being read. The index files cannot reuse its pages until it is dropped.
#[derive(Debug)]
pub struct SnapshotSource {
    world: World,
    /// The groups that have rows left.
    groups: VecDeque<Cursor>,
    part_len: usize,
}

/// How far a group has been read.
#[derive(Clone, Debug)]
struct Cursor {
    view: IndexView,
    header: DumpHeader,
    table: u8,
    after: Bound<Vec<u8>>,
}

impl SnapshotSource {
    pub(crate) fn take(store: &Store) -> Result<Self, SnapshotError> {
        // Batches are applied under this lock, so all views end with the same one.
        let machines = commit::lock(&store.local().log.machines);
        // A batch that has failed may be applied in some groups only.
        machines.states.proceed().map_err(|error| refused(&error))?;
        Ok(Self {
            world: store.world().clone(),
            groups: machines.states.views().map(|(_, view)| Cursor::new(view)).collect(),
            part_len: store.limits().fragment_max,
        })
    }

    /// Makes the receiver skip this many positions in every group, and with them version ids.
    pub fn skip_positions(&mut self, count: u64) {
        for cursor in &mut self.groups {
            cursor.header.position.index += count;
        }
    }

    /// The next part; `None` after the last.
    pub async fn next_part(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        let Some(mut cursor) = self.groups.front().cloned() else { return Ok(None) };
        let len = self.part_len;
        let read = move || cursor.read(len).map(|part| (part, cursor));
        let (part, cursor) = blocking(&self.world, read).await??;
        self.groups.pop_front();
        if !cursor.is_finished() {
            self.groups.push_front(cursor);
        }
        Ok(Some(part))
    }
}

impl Cursor {
    fn new(view: IndexView) -> Self {
        let header = DumpHeader {
            name: view.options().name.clone(),
            position: view.position(),
            tables: view.options().tables.iter().map(|&name| name.to_owned()).collect(),
        };
        Self { view, header, table: 0, after: Bound::Unbounded }
    }

    fn is_finished(&self) -> bool {
        usize::from(self.table) == self.header.tables.len()
    }

    /// Reads about `len` bytes of rows. Blocks.
    fn read(&mut self, len: usize) -> Result<Bytes, SnapshotError> {
        let mut writer = DumpWriter::new(Vec::new(), &self.header)?;
        let mut bytes = 0;
        'part: while !self.is_finished() {
            let after = std::mem::replace(&mut self.after, Bound::Unbounded);
            let after = after.as_ref().map(Vec::as_slice);
            for row in self.view.range(TableId(self.table), after, Bound::Unbounded) {
                let (key, value) = row?;
                writer.push(self.table.into(), &key, &value)?;
                bytes += key.len() + value.len();
                if bytes >= len {
                    self.after = Bound::Excluded(key.to_vec());
                    break 'part;
                }
            }
            self.table += 1;
        }
        Ok(writer.finish()?.0.into())
    }
}

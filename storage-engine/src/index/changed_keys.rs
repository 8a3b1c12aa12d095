//! Records which keys the transactions of an index write, so that a backup need not read the others.
//!
//! A record may name keys that have not changed, for example after a rollback. It never omits one:
//! rows change only through a [`super::Transaction`], which adds its keys before they become visible,
//! and a record that outgrows its limit is discarded as a whole.

use std::sync::Mutex;

use super::TableId;
use crate::sync::lock;

/// Keys in the order of their writes, each after its table and its length. Appending is all that a
/// commit pays for; the reader sorts.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyList(Vec<u8>);

impl KeyList {
    pub(super) fn push(&mut self, table: TableId, key: &[u8]) {
        let len = u32::try_from(key.len()).expect("keys are far below 4 GiB");
        self.0.push(table.0);
        self.0.extend_from_slice(&len.to_le_bytes());
        self.0.extend_from_slice(key);
    }

    /// The distinct keys of each of the index's `tables`, in ascending order.
    pub(crate) fn by_table(&self, tables: usize) -> Vec<Vec<&[u8]>> {
        let mut all = vec![Vec::new(); tables];
        let mut rest = self.0.as_slice();
        while let Some((&[table, len @ ..], tail)) = rest.split_first_chunk::<5>() {
            let (key, tail) = tail.split_at(u32::from_le_bytes(len) as usize);
            all[usize::from(table)].push(key);
            rest = tail;
        }
        for keys in &mut all {
            keys.sort_unstable();
            keys.dedup();
        }
        all
    }
}

/// The keys written since [`super::IndexWriter::track_changes`]. Dropping it ends the recording.
#[derive(Debug)]
pub(crate) struct ChangedKeys {
    keys: Mutex<Option<KeyList>>,
    bytes_max: usize,
}

impl ChangedKeys {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { keys: Mutex::new(Some(KeyList::default())), bytes_max }
    }

    /// Adds the keys of a transaction. Returns whether it is still recording.
    pub(super) fn add(&self, written: &KeyList) -> bool {
        let mut keys = lock(&self.keys);
        keys.take_if(|keys| keys.0.len() + written.0.len() > self.bytes_max);
        let Some(keys) = &mut *keys else { return false };
        keys.0.extend_from_slice(&written.0);
        true
    }

    /// All keys until now; `None` if they were too many.
    pub(crate) fn read(&self) -> Option<KeyList> {
        lock(&self.keys).clone()
    }
}

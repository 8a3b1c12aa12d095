//! Locks that keep other writes out of the time between the check of a conditional write and its commit.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::RwLock;

/// A lock for each name that is being written. Only a conditional write takes it exclusively.
#[derive(Clone, Default)]
pub struct WriteLocks(Arc<Mutex<BTreeMap<String, Arc<RwLock<()>>>>>);

impl WriteLocks {
    /// The lock of this name. It exists for as long as a caller has it.
    pub fn of(&self, name: &str) -> Arc<RwLock<()>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, lock| Arc::strong_count(lock) > 1);
        Arc::clone(all.entry(name.to_owned()).or_default())
    }
}

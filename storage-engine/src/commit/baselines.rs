//! Which keys have changed since the last backups. It is kept only in memory, and is found by the hash
//! of a manifest, so it cannot be applied to a backup that this process did not make.

use std::sync::Arc;

use coffer_types::GroupId;

use crate::format::backup::Blob;
use crate::index::ChangedKeys;

/// Enough for a local and an off-site target.
const BASELINES_MAX: usize = 2;

/// A backup, and the keys that have changed since its snapshot.
pub(crate) struct Baseline {
    pub(crate) manifest: Blob,
    /// By group number.
    pub(crate) changed: Vec<Arc<ChangedKeys>>,
}

/// The newest backup of each of the targets that were used last, oldest first.
#[derive(Default)]
pub(crate) struct Baselines(Vec<Baseline>);

impl Baselines {
    pub(crate) fn changed_since(&self, manifest: Blob, group: GroupId) -> Option<Arc<ChangedKeys>> {
        let baseline = self.0.iter().find(|baseline| baseline.manifest == manifest)?;
        Some(Arc::clone(&baseline.changed[usize::from(group.0)]))
    }

    /// Adds a committed backup in place of the previous one of its target.
    pub(crate) fn replace(&mut self, previous: Option<Blob>, next: Baseline) {
        self.0.retain(|baseline| Some(baseline.manifest) != previous);
        if self.0.len() == BASELINES_MAX {
            self.0.remove(0);
        }
        self.0.push(next);
    }
}

//! What happens after a failed checkpoint: reads continue, and checkpoints can be resumed if the
//! drive was only full.

use std::sync::Arc;

use super::database::Loaded;
use super::error::{ResumeError, is_full};
use super::open::{open_file, open_shadow};
use super::shared::{Index, Opened, Phase, Shared, Snapshot, Store};

impl Shared {
    /// After a failed write redb no longer reads from its file. So a second database is opened,
    /// which keeps its own writes in memory. It shows the previous checkpoint, or the failed one if
    /// that reached the file after all. The rows are the same in both cases, because the frozen
    /// overlay stays on top. The position that is known to be durable does not change.
    pub(super) fn read_on(&self, store: &mut Store) {
        store.state.fence();
        (store.database, store.journal) = (None, None);
        let file = self.file.load_full();
        if let Ok(Loaded { database, base }) = open_shadow(&file, &self.options) {
            store.database = Some(database);
            let base = Arc::new(base);
            self.snapshot().base.set_successor(&base);
            self.publish(&self.phase(), |now| Snapshot::over(base, now));
        }
    }
}

impl Index {
    /// Allows checkpoints again after one failed because the drive was full. Space must have been
    /// freed first; the next [`super::IndexWriter::freeze`] begins the failed checkpoint again.
    ///
    /// The file is opened as after a crash, at its last checkpoint, and the overlays stay on top.
    /// After any other drive error this fails: it is unknown what a failed flush has written, and
    /// another flush does not repair it.
    pub fn resume(&self) -> Result<(), ResumeError> {
        let shared = self.shared();
        let mut store = shared.store();
        if *shared.phase() != Phase::Failed {
            return Err(ResumeError::NotFailed);
        }
        match store.state.drive_error() {
            Some(error) if is_full(&error) => {}
            error => return Err(ResumeError::Failed(error)),
        }
        let before = Arc::clone(&shared.snapshot().base);
        let _changing = before.change();
        store.database = None;
        match open_file(shared.file.load_full(), &shared.options) {
            Ok(Opened { state, loaded, .. }) => {
                let Loaded { database, base } = loaded;
                (store.database, store.state) = (Some(database), state);
                let mut phase = shared.phase();
                let (durable, base) = (base.position, Arc::new(base));
                before.set_successor(&base);
                shared.publish(&phase, |now| Snapshot { durable, ..Snapshot::over(base, now) });
                *phase = Phase::Idle;
                Ok(())
            }
            Err(error) => {
                shared.read_on(&mut store);
                Err(ResumeError::Open(error))
            }
        }
    }
}

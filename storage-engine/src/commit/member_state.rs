//! What a member keeps in memory, and how that follows the batches of its log.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::RwLock;

use crate::drive::log::FlushedBatch;
use crate::metadata::consensus::Consensus;
use crate::metadata::state_machine::Ticket;
use crate::metadata::{Command, Outcome};
use crate::peers::ClusterView;
use crate::sync::lock;
use crate::tasks::Tasks;

/// The state that a store has only as a member of a cluster.
#[derive(Debug)]
pub(crate) struct MemberState {
    pub(crate) view: Arc<ClusterView>,
    pub(crate) consensus: Arc<dyn Consensus>,
    /// The highest cluster level that this node supports.
    pub(crate) max_level: u32,
    /// The index of the last entry that was queued for the local log.
    pub(crate) appended: AtomicU64,
    /// The last term in which this process has stamped entries.
    pub(crate) stamping_term: AtomicU64,
    /// Shared while a bucket is created, and exclusive while unfinished ones are removed.
    pub(crate) bucket_creation: RwLock<()>,
    pub(crate) documents: DocumentChanges,
    pub(crate) tasks: Tasks,
}

/// The indexes in group 0 at which documents were last written since the start.
#[derive(Debug, Default)]
pub(crate) struct DocumentChanges {
    latest: AtomicU64,
    by_kind: Mutex<BTreeMap<String, u64>>,
}

impl DocumentChanges {
    pub(crate) fn latest(&self) -> u64 {
        self.latest.load(Ordering::SeqCst)
    }

    pub(crate) fn of_kind(&self, kind: &str) -> u64 {
        lock(&self.by_kind).get(kind).copied().unwrap_or(0)
    }
}

impl MemberState {
    /// Records writes of documents before a view shows them, so that no cache misses one.
    pub(super) fn before_apply(&self, batch: &FlushedBatch<Ticket>) {
        for flushed in &batch.commands {
            for write in flushed.ticket.command.document_writes() {
                lock(&self.documents.by_kind).insert(write.kind.clone(), flushed.index);
                self.documents.latest.store(flushed.index, Ordering::SeqCst);
            }
        }
    }

    /// Publishes what a batch has changed. The position comes last, because it releases barriers.
    pub(super) fn after_apply(&self, batch: &FlushedBatch<Ticket>, outcomes: &[Outcome]) {
        let mut applied = None;
        for (flushed, outcome) in batch.commands.iter().zip(outcomes) {
            let Command::Ordered(order, command) = &flushed.ticket.command else { continue };
            applied = Some(order.position);
            match (command.innermost(), outcome) {
                (Command::Collected { rows }, _) => {
                    self.view.publish_collected(rows.iter().map(|(_, extent)| *extent));
                }
                (Command::ChangeTopology(change), Outcome::Topology(Ok(topology))) => {
                    let index = order.position.index;
                    tracing::debug!(index, ?change, epoch = topology.epoch, "topology changed");
                    self.view.publish_topology(topology);
                }
                _ => {}
            }
        }
        if let Some(position) = applied {
            self.view.publish_applied(position);
        }
    }
}

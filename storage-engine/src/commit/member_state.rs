//! What a member keeps in memory, and how that follows the batches of its log.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use tokio::sync::{Notify, RwLock};

use super::DocumentChanges;
use crate::drive::log::FlushedBatch;
use crate::metadata::consensus::Consensus;
use crate::metadata::state_machine::Ticket;
use crate::metadata::{Command, Outcome};
use crate::peers::ClusterView;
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
    /// Notified when the creation or removal of a bucket stops between its commands.
    pub(crate) bucket_interrupted: Notify,
    pub(crate) documents: DocumentChanges,
    pub(crate) tasks: Tasks,
}

impl MemberState {
    /// Records writes of documents before a view shows them, so that no cache misses one.
    pub(super) fn before_apply(&self, batch: &FlushedBatch<Ticket>) {
        for flushed in &batch.commands {
            for write in flushed.ticket.command.document_writes() {
                self.documents.record(&write.kind, &write.name, flushed.index);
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

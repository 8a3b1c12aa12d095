//! The queue in front of the log writer: bounded in bytes, so that waiting proposals cannot take
//! the memory that uploads need.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use super::{Applier, Proposal};
use crate::drive::set::DriveSet;
use crate::ports::{DriveError, WriteClass};

/// The most proposals in the queue, in addition to the limit in bytes.
const ITEMS_MAX: usize = 4_096;
/// What an item counts in the limit in addition to its bytes.
const ITEM_COST: usize = 512;

/// What the writer takes from its queue.
#[derive(Debug)]
#[allow(clippy::large_enum_variant)] // nearly all are proposals; a box costs each an allocation
pub(super) enum Item<T> {
    Proposal {
        proposal: Proposal<T>,
        /// Its bytes in the budget, until it is flushed.
        permit: OwnedSemaphorePermit,
    },
    /// Write a mark and end; answered when nothing more will be written.
    Close(oneshot::Sender<()>),
}

/// Proposes commands. Cheap to clone.
#[derive(Debug)]
pub(crate) struct LogHandle<T> {
    sender: mpsc::Sender<Item<T>>,
    budget: Arc<Semaphore>,
    budget_bytes: usize,
    set: Arc<DriveSet>,
}

impl<T> Clone for LogHandle<T> {
    fn clone(&self) -> Self {
        Self {
            sender: self.sender.clone(),
            budget: Arc::clone(&self.budget),
            budget_bytes: self.budget_bytes,
            set: Arc::clone(&self.set),
        }
    }
}

pub(super) fn channel<T>(
    budget_bytes: usize,
    set: Arc<DriveSet>,
) -> (LogHandle<T>, mpsc::Receiver<Item<T>>) {
    let (sender, receiver) = mpsc::channel(ITEMS_MAX);
    let budget_bytes = budget_bytes.min(Semaphore::MAX_PERMITS);
    let budget = Arc::new(Semaphore::new(budget_bytes));
    (LogHandle { sender, budget, budget_bytes, set }, receiver)
}

impl<T> LogHandle<T> {
    /// Queues a proposal; waits while the queue is full. The result is sent through its ticket; an
    /// error is returned only if the proposal is not queued.
    pub(crate) async fn propose(&self, proposal: Proposal<T>) -> Result<(), DriveError> {
        self.admit(proposal.class)?;
        self.enqueue(proposal).await
    }

    /// The same, whatever the state of the drives is.
    pub(crate) async fn enqueue(&self, proposal: Proposal<T>) -> Result<(), DriveError> {
        let shards: usize = proposal.shards.iter().map(|shard| shard.bytes.len()).sum();
        let cost = (proposal.body.len() + shards + ITEM_COST).min(self.budget_bytes);
        let cost = u32::try_from(cost).unwrap_or(u32::MAX);
        let permit = Arc::clone(&self.budget).acquire_many_owned(cost).await;
        let permit = permit.map_err(|_| DriveError::Closing)?;
        let item = Item::Proposal { proposal, permit };
        self.sender.send(item).await.map_err(|_| DriveError::Closing)
    }

    /// Whether a write of this class would be accepted now.
    pub(crate) fn admit(&self, class: WriteClass) -> Result<(), DriveError> {
        self.set.members().admit(class)
    }

    /// Whether the log writer takes proposals.
    pub(crate) fn is_running(&self) -> bool {
        !self.sender.is_closed()
    }

    /// Flushes the waiting proposals, writes a mark and ends the writer.
    pub(crate) async fn close(&self) {
        let (done, ended) = oneshot::channel();
        if self.sender.send(Item::Close(done)).await.is_ok() {
            // An error means that the writer ended without an answer, which is fine here.
            let _ = ended.await;
        }
    }
}

/// Refuses all waiting and later proposals, until the log is closed or its last handle is dropped.
pub(super) async fn refuse_all<A: Applier>(
    queue: &mut mpsc::Receiver<Item<A::Ticket>>,
    applier: &mut A,
    why: &DriveError,
) {
    while let Some(item) = queue.recv().await {
        match item {
            Item::Proposal { proposal, permit } => {
                drop(permit);
                applier.refuse(vec![proposal.ticket], why.clone());
            }
            Item::Close(done) => {
                queue.close();
                // The caller may have stopped waiting.
                let _ = done.send(());
            }
        }
    }
}

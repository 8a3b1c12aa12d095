//! The short pass over the extents that the [mark](super::marks) does not cover.

use std::time::Duration;

use super::nodes::Nodes;
use super::walk::Walk;
use super::{PassError, Rebalancer, marks};
use crate::format::redundancy_mark::ClusterMark;
use crate::sync::lock;

/// Uploads that began during an outage may end after the first repair.
const REPAIR_ROUNDS: usize = 2;
/// From a short pass until the full count, so that the epochs of an outage close first.
const FULL_COUNT_DELAY: Duration = Duration::from_secs(15);
/// How long a node may catch up before everything is counted without it.
const CATCH_UP_MAX: Duration = Duration::from_mins(1);
/// Afterwards a full count runs to its end, so that steady changes cannot prevent it.
const INTERRUPTIONS_MAX: u32 = 5;

impl Rebalancer<'_> {
    /// Counts and repairs them. Returns whether the cluster then has full redundancy.
    pub(super) async fn pass_over_unmarked(&mut self) -> Result<bool, PassError> {
        let store = &self.member.store;
        if !store.cluster_mark().is_some_and(|mark| mark.covers_any()) {
            return Ok(false);
        }
        for round in 0..=REPAIR_ROUNDS {
            // After an error, the next turn comes back here.
            self.is_full = false;
            let mut nodes = self.connect().await?;
            nodes.may_balance = false;
            let confirmed = marks::confirm(store, &nodes).await;
            if confirmed.is_some() || !nodes.are_all_targets() {
                self.busy_since = None;
            } else if self.member.now()
                < *self.busy_since.get_or_insert(self.member.now()) + CATCH_UP_MAX
            {
                return Err(PassError::Interrupted);
            }
            let Some(mark) = confirmed.filter(ClusterMark::covers_any) else { break };
            let mut count = self.count(&mut nodes, Walk::from_epoch(store, mark.floor)).await?;
            if count.has_gaps {
                break;
            }
            let last =
                lock(&store.maintenance().summary).as_ref().map(|it| it.summary.count.clone());
            count.add_marked(mark, &last.unwrap_or_default());
            self.publish(&nodes, &count, Some(mark))?;
            if round == REPAIR_ROUNDS || !self.move_due(&mut nodes, &count, mark.floor).await? {
                break;
            }
        }
        if self.is_full {
            self.retry_at =
                Some(*self.full_count_at.get_or_insert(self.member.now() + FULL_COUNT_DELAY));
        }
        Ok(self.is_full)
    }

    /// Interrupts the full count of a healthy cluster if a short pass is due.
    pub(super) async fn interrupt_on_change(&mut self, nodes: &Nodes<'_>) -> Result<(), PassError> {
        if self.interruptions < INTERRUPTIONS_MAX
            && (self.monitor.revisions() != nodes.revisions
                || self.closed_epochs_need_pass().await?)
        {
            self.interruptions += 1;
            self.is_full = false;
            return Err(PassError::Interrupted);
        }
        Ok(())
    }
}

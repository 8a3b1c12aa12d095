//! What a job is called, where it runs, and what follows from a panic in it.

use std::time::Duration;

use crate::backoff::Backoff;

const RESTARTS: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(30));
/// Far above every timeout that a step can run into.
const STALL_AFTER: Duration = Duration::from_mins(15);

/// Where a job runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobScope {
    /// On every node.
    EveryNode,
    /// On the leader, in the scope of its term. A store without peers always leads.
    Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OnPanic {
    Restart,
    StopServer,
}

/// Describes a job. By default it is restarted after a panic, and a step that makes no progress for
/// 15 minutes is stalled.
#[derive(Clone, Debug)]
#[must_use]
pub struct JobSpec {
    /// In kebab-case.
    pub name: &'static str,
    pub(super) instance: Option<String>,
    /// Where it runs.
    pub scope: JobScope,
    pub(super) on_panic: OnPanic,
    pub(super) restarts: Backoff,
    pub(super) stall_after: Duration,
    pub(super) is_event_driven: bool,
    pub(crate) is_blocking: bool,
    pub(crate) is_paused_after_restore: bool,
}

impl JobSpec {
    /// A job of every node. The name is in kebab-case, and becomes a label of metrics.
    pub fn every_node(name: &'static str) -> Self {
        Self {
            name,
            instance: None,
            scope: JobScope::EveryNode,
            on_panic: OnPanic::Restart,
            restarts: RESTARTS,
            stall_after: STALL_AFTER,
            is_event_driven: false,
            is_blocking: false,
            is_paused_after_restore: false,
        }
    }

    /// A job that starts in each term in which this node leads, and is dropped when the term ends.
    pub fn leader(name: &'static str) -> Self {
        Self { scope: JobScope::Leader, ..Self::every_node(name) }
    }

    /// Tells apart several jobs of one name.
    pub fn instance(self, instance: String) -> Self {
        Self { instance: Some(instance), ..self }
    }

    /// The pauses before its restarts, for a job whose attempts are costly.
    pub fn restarts_after(self, restarts: Backoff) -> Self {
        Self { restarts, ..self }
    }

    /// For a job that changes shared state in memory, which a panic can leave half changed.
    pub fn stops_server_on_panic(self) -> Self {
        Self { on_panic: OnPanic::StopServer, ..self }
    }

    /// How long a step may go without progress. It makes progress whenever something that it awaits
    /// wakes it, and when it calls [`progress`](super::progress).
    pub fn stalls_after(self, stall_after: Duration) -> Self {
        Self { stall_after, ..self }
    }

    /// For a job that may never take a step, such as a listener. After a panic, it has recovered
    /// once it has run for a moment; any other job has to finish a step.
    pub fn event_driven(self) -> Self {
        Self { is_event_driven: true, ..self }
    }

    /// For a job that sends or deletes by itself. In a restored store it waits for an operator.
    pub fn paused_after_restore(self) -> Self {
        Self { is_paused_after_restore: true, ..self }
    }

    /// For a job that blocks, and is therefore spawned on a thread of its own.
    pub fn blocking(self) -> Self {
        Self { is_blocking: true, ..self }
    }
}

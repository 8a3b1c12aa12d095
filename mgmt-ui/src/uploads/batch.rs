//! Files that were chosen together, and how far they are.

use std::pin::pin;

use coffer_types::{BucketName, Timestamp};
use futures::future::{self, AbortHandle, Abortable, Either, FutureExt, Pending, Shared};
use leptos::prelude::*;

use crate::browser;

/// How many requests run at once. A browser has six connections to a server; the pages need some.
pub(super) const AT_ONCE: usize = 4;

/// What to do with files whose keys are taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    /// Store the new ones under other names.
    KeepBoth,
    /// Store the new ones instead.
    Replace,
    /// Leave the new ones out.
    Skip,
}

/// Whether a batch still sends requests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Running,
    /// Its requests are aborted, and it checks which of them took effect.
    Canceling,
    Over,
}

/// One batch, and how far it is.
#[derive(Clone)]
pub(crate) struct Batch {
    pub(super) bucket: BucketName,
    /// Who began it. Nobody else's rights are used for it.
    pub(super) who: Option<String>,
    /// The key of its first file.
    pub(super) first: String,
    pub(super) files: usize,
    /// Bytes of all of them, as far as they were looked at.
    pub(super) bytes: ArcRwSignal<u64>,
    pub(super) begun: Timestamp,
    /// Bytes that the server has.
    pub(super) sent: ArcRwSignal<u64>,
    /// Those that it had before.
    pub(super) found: ArcRwSignal<u64>,
    /// Files that are stored.
    pub(super) done: ArcRwSignal<usize>,
    /// Files that the user left out because their keys are taken.
    pub(super) skipped: ArcRwSignal<usize>,
    /// The first key that is taken, and how many more are; the person has to choose.
    pub(super) taken: ArcRwSignal<Option<(String, usize)>>,
    pub(super) choice: ArcRwSignal<Option<Choice>>,
    /// Why something is being sent again.
    pub(super) trouble: ArcRwSignal<Option<String>>,
    /// Keys that were not stored, and why.
    pub(super) failed: ArcRwSignal<Vec<(String, String)>>,
    pub(super) phase: ArcRwSignal<Phase>,
    cancel: AbortHandle,
    /// Resolves when the batch is canceled.
    cancellation: Shared<Abortable<Pending<()>>>,
}

impl Batch {
    /// A batch of this many files.
    pub(super) fn new(
        bucket: BucketName,
        who: Option<String>,
        first: String,
        files: usize,
    ) -> Self {
        let (cancellation, cancel) = future::abortable(future::pending::<()>());
        Self {
            bucket,
            who,
            first,
            files,
            bytes: ArcRwSignal::new(0),
            begun: browser::now(),
            sent: ArcRwSignal::new(0),
            found: ArcRwSignal::new(0),
            done: ArcRwSignal::new(0),
            skipped: ArcRwSignal::new(0),
            taken: ArcRwSignal::new(None),
            choice: ArcRwSignal::new(None),
            trouble: ArcRwSignal::new(None),
            failed: ArcRwSignal::new(Vec::new()),
            phase: ArcRwSignal::new(Phase::Running),
            cancel,
            cancellation: cancellation.shared(),
        }
    }

    /// Whether nothing of it is sent any more.
    pub(super) fn is_over(&self) -> bool {
        self.phase.get_untracked() == Phase::Over
    }

    /// Whether some of its files are not stored.
    pub(super) fn has_failed(&self) -> bool {
        self.failed.with_untracked(|failed| !failed.is_empty())
    }

    /// The same as [`Self::is_over`] for views.
    pub(super) fn shows_over(&self) -> bool {
        self.phase.get() == Phase::Over
    }

    /// The files that were neither stored nor skipped, and did not fail, once it is over. Reactive.
    pub(super) fn canceled_files(&self) -> usize {
        if !self.shows_over() {
            return 0;
        }
        self.files.saturating_sub(self.done.get() + self.skipped.get() + self.failed.with(Vec::len))
    }

    /// Aborts its requests, and starts no more.
    pub(super) fn cancel(&self) {
        if !self.is_over() {
            self.phase.set(Phase::Canceling);
            self.cancel.abort();
        }
    }

    /// Runs `work`, or drops it as soon as the batch is canceled.
    pub(super) async fn unless_canceled<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        match future::select(self.cancellation.clone(), pin!(work)).await {
            Either::Left(_) => None,
            Either::Right((result, _)) => Some(result),
        }
    }
}

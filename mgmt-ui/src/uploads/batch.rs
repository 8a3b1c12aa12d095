//! Files that were chosen together, and how far they are.

use coffer_types::{BucketName, Timestamp};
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
    pub(super) done: ArcRwSignal<usize>,
    /// The first key that is taken, and how many more are; the person has to choose.
    pub(super) taken: ArcRwSignal<Option<(String, usize)>>,
    pub(super) choice: ArcRwSignal<Option<Choice>>,
    /// Why something is being sent again.
    pub(super) trouble: ArcRwSignal<Option<String>>,
    /// Keys that were not stored, and why.
    pub(super) failed: ArcRwSignal<Vec<(String, String)>>,
    over: ArcRwSignal<bool>,
}

impl Batch {
    /// A batch of this many files.
    pub(super) fn new(
        bucket: BucketName,
        who: Option<String>,
        first: String,
        files: usize,
    ) -> Self {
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
            taken: ArcRwSignal::new(None),
            choice: ArcRwSignal::new(None),
            trouble: ArcRwSignal::new(None),
            failed: ArcRwSignal::new(Vec::new()),
            over: ArcRwSignal::new(false),
        }
    }

    /// Whether nothing of it is sent any more.
    pub(super) fn is_over(&self) -> bool {
        self.over.get_untracked()
    }

    /// Whether some of its files are not stored.
    pub(super) fn has_failed(&self) -> bool {
        self.failed.with_untracked(|failed| !failed.is_empty())
    }

    /// The same as [`Self::is_over`] for views.
    pub(super) fn shows_over(&self) -> bool {
        self.over.get()
    }

    /// Ends it. What the server has of a file stays there, to go on later.
    pub(super) fn stop(&self) {
        self.over.set(true);
    }
}

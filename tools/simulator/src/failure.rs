//! How a run fails: a violated invariant, or a panic.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::RefCell;

/// How a run failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Which promise was broken.
    pub kind: FailureKind,
    /// What was seen.
    pub text: String,
}

/// A broken promise.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FailureKind {
    /// Something acknowledged is not there.
    Lost,
    /// Bytes or rows are there in part.
    Torn,
    /// A start was refused, or reported damage.
    Refused,
    /// An answer that no order of operations explains.
    Wrong,
    /// The code panicked or hung.
    Panic,
    /// No broken promise is known: the answers allow more possibilities than the judge can follow.
    Undecided,
}

impl Failure {
    pub(crate) fn new(kind: FailureKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into() }
    }

    /// Derives the kind from the word in capitals that the model puts into its text.
    pub(crate) fn of(text: String) -> Self {
        let kind = if text.contains("TORN") {
            FailureKind::Torn
        } else if text.contains("LOST") {
            FailureKind::Lost
        } else {
            FailureKind::Wrong
        };
        Self { kind, text }
    }
}

thread_local! {
    /// Message and place of the last panic of this thread, from [`keep_panics`].
    static LAST_PANIC: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Makes each run report the panic that ended it, with its source location, instead of printing it.
pub fn keep_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let backtrace = Backtrace::capture();
        let text = match backtrace.status() {
            BacktraceStatus::Captured => format!("{panic}\n{backtrace}"),
            _ => panic.to_string(),
        };
        // The first of several panics is the cause; the others come from dropping what it left.
        LAST_PANIC.with_borrow_mut(|last| {
            last.get_or_insert(text);
        });
    }));
}

/// Discards the panic of an earlier run on this thread.
pub(crate) fn forget_panic() {
    LAST_PANIC.take();
}

pub(crate) fn words(panic: &(dyn std::any::Any + Send)) -> String {
    if let Some(kept) = LAST_PANIC.take() {
        return kept;
    }
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic").to_owned()
}

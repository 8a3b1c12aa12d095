//! Why requests were denied, for an administrator who watches them. Callers are not told which
//! statement it was, so the reasons do not travel with the errors: they wait here, by request ID.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use coffer_types::RequestId;

use crate::model::grant::Grant;
use crate::policy::Statement;

/// A denial waits only until its response is sent. Those that are not taken are pushed out.
const WAITING_MAX: usize = 1_024;

/// A statement that decided.
#[derive(Clone, Debug)]
pub struct Decided {
    /// Where its policy is.
    pub place: Place,
    /// The statement.
    pub statement: Statement,
}

/// Where a policy is.
#[derive(Clone, Debug)]
pub enum Place {
    /// It is attached to the user or a group.
    Grant(Grant),
    /// It limits the access key.
    AccessKey,
    /// It is that of the bucket.
    Bucket,
}

/// Why one request was denied.
#[derive(Debug)]
pub struct Denial {
    pub(crate) request: RequestId,
    /// The action, as policies name it.
    pub action: String,
    /// The cause, as the audit log states it.
    pub reason: String,
    /// The `Deny` statement, if that was the cause.
    pub statement: Option<Decided>,
}

/// The last denial of each recent request.
#[derive(Debug, Default)]
pub struct Denials {
    is_recording: AtomicBool,
    waiting: Mutex<VecDeque<Denial>>,
}

impl Denials {
    /// Starts or stops keeping denials.
    pub fn set_recording(&self, is_recording: bool) {
        self.is_recording.store(is_recording, Ordering::Relaxed);
        if !is_recording {
            self.waiting().clear();
        }
    }

    /// Calls `describe` only while recording.
    pub(crate) fn record(&self, describe: impl FnOnce() -> Denial) {
        if !self.is_recording.load(Ordering::Relaxed) {
            return;
        }
        let denial = describe();
        let mut waiting = self.waiting();
        waiting.retain(|earlier| earlier.request != denial.request);
        waiting.truncate(WAITING_MAX - 1);
        waiting.push_front(denial);
    }

    /// Removes and returns the denial of a request.
    pub fn take(&self, request: RequestId) -> Option<Denial> {
        let mut waiting = self.waiting();
        let position = waiting.iter().position(|denial| denial.request == request)?;
        waiting.remove(position)
    }

    fn waiting(&self) -> MutexGuard<'_, VecDeque<Denial>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

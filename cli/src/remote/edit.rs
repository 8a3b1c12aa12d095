//! Commands that read something, change it and write it back, without undoing a concurrent change.
//!
//! The write names what was read, and the server rejects it if that is no longer current. Users,
//! policies, delivery rules and schemas have a field for that. For other settings,
//! [`Session::edit`](super::session::Session::edit) passes on the revision header of the read.

use std::hash::{BuildHasher, RandomState};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{IF_REVISION_HEADER, REVISION_HEADER};
use hyper::header::HeaderValue;
use hyper::{HeaderMap, Method, Request};

/// Each round has a winner, so this many commands can always run at once.
const ATTEMPTS: u32 = 64;
const PAUSE_MAX_MILLIS: u64 = 1_000;

/// Repeats `attempt` while its write loses against another. It must not read standard input.
pub(super) fn retry<T>(mut attempt: impl FnMut() -> Result<T, Failure>) -> Result<T, Failure> {
    for number in 1..ATTEMPTS {
        match attempt() {
            Err(failure) if failure.is_conflict() => {
                // Random, so that the losers do not collide again.
                let longest = (10_u64 << number.min(10)).min(PAUSE_MAX_MILLIS);
                thread::sleep(Duration::from_millis(RandomState::new().hash_one(number) % longest));
            }
            result => return result,
        }
    }
    attempt()
}

/// The revision on which the writes of a client depend.
#[derive(Default)]
pub(super) struct Revision(Mutex<State>);

#[derive(Default)]
enum State {
    #[default]
    NotEditing,
    Unread,
    Read(HeaderValue),
}

impl Revision {
    /// Makes the writes of `attempt` depend on its first read that returns a revision.
    pub(super) fn track<T>(&self, attempt: impl FnOnce() -> T) -> T {
        *self.state() = State::Unread;
        let result = attempt();
        *self.state() = State::NotEditing;
        result
    }

    pub(super) fn take_from(&self, response: &HeaderMap) {
        let mut state = self.state();
        if let (State::Unread, Some(revision)) = (&*state, response.get(REVISION_HEADER)) {
            *state = State::Read(revision.clone());
        }
    }

    pub(super) fn add_to(&self, request: &mut Request<()>) {
        if let State::Read(revision) = &*self.state()
            && matches!(*request.method(), Method::PUT | Method::DELETE)
        {
            request.headers_mut().insert(IF_REVISION_HEADER, revision.clone());
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

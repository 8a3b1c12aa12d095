//! Uploads: files and folders, in batches that go on while somebody looks at other pages.
//!
//! ```text
//! pick: files and their paths ─► batch ─► file: in one piece, or in parts ─► s3
//!                                  └─► what is taken already is asked about once
//! ```
//!
//! Nothing is kept here to go on after the page was loaded again. The server knows the open upload
//! of a key and the checksums of its parts, and those that the file has as well are not sent again.

mod batch;
mod file;
mod pick;
mod run;
mod tray;

use std::collections::BTreeMap;

use coffer_types::BucketName;
use leptos::ev;
use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::File;

use batch::{AT_ONCE, Batch, Phase};
use pick::Item;
pub(crate) use pick::{Picked, chosen, dropped};
pub(crate) use tray::tray;

use crate::live::Pulse;
use crate::session::Session;
use crate::{browser, plan, text};

/// All uploads of this tab. There is one, and every view finds it.
#[derive(Clone, Copy)]
pub(crate) struct Uploads {
    session: Session,
    pulse: Pulse,
    batches: RwSignal<Vec<Batch>>,
    paused: RwSignal<bool>,
    /// Whether a proxy refused a body of the usual size.
    small: RwSignal<bool>,
    /// The most requests in flight, as the user has set it.
    limit: RwSignal<usize>,
    in_flight: StoredValue<usize>,
    /// The files of the failed uploads in the tray.
    failures: StoredValue<Vec<Failure>, LocalStorage>,
}

/// A file that was not stored, and the key to retry it with.
struct Failure {
    bucket: BucketName,
    job: Job,
}

/// A file and the key that it gets.
struct Job {
    file: File,
    size: u64,
    key: String,
    /// The key that it should have had, if that is taken.
    wanted: String,
}

impl Uploads {
    /// There are none yet. A page that is left while files are sent asks first.
    pub(crate) fn new(session: Session, pulse: Pulse) -> Self {
        let (batches, small) = (RwSignal::new(Vec::new()), RwSignal::new(false));
        let uploads = Self {
            session,
            pulse,
            batches,
            paused: RwSignal::new(false),
            small,
            limit: RwSignal::new(AT_ONCE),
            in_flight: StoredValue::new(0),
            failures: StoredValue::new_local(Vec::new()),
        };
        let _ = window_event_listener(ev::beforeunload, move |event| {
            if uploads.batches.with_untracked(|all| all.iter().any(|one| !one.is_over())) {
                event.prevent_default();
            }
        });
        session.on_leave(move || {
            uploads.batches.get_untracked().iter().for_each(Batch::cancel);
            uploads.clear();
        });
        uploads
    }

    /// Sends files to a bucket, below a prefix.
    pub(crate) fn begin(self, bucket: BucketName, prefix: &str, picked: Picked) {
        let Picked { items, unreadable } = picked;
        let Some(first) = items.first().map(|item| &item.path).or(unreadable.first()) else {
            return;
        };
        let files = items.len() + unreadable.len();
        let batch = self.add_batch(bucket, plan::key(prefix, first), files);
        let failure = |path: &String| (plan::key(prefix, path), text::upload_unreadable_entry());
        batch.failed.set(unreadable.iter().map(failure).collect());
        let prefix = prefix.to_owned();
        spawn_local(async move {
            let jobs = batch.jobs(&prefix, items).await;
            batch.run(self, jobs).await;
            self.pulse.now();
        });
    }

    /// Adds a batch to the tray, in place of those that finished without a failure.
    fn add_batch(self, bucket: BucketName, first_key: String, files: usize) -> Batch {
        let who = self.session.me.with_untracked(|me| me.as_ref().map(|me| me.name.clone()));
        let batch = Batch::new(bucket, who, first_key, files);
        // A pause ends with the batches that it held.
        let is_running = |one: &Batch| one.phase.get_untracked() == Phase::Running;
        if !self.batches.with_untracked(|all| all.iter().any(is_running)) {
            self.paused.set(false);
        }
        self.batches.update(|all| {
            all.retain(|one| !one.is_over() || one.has_failed());
            all.push(batch.clone());
        });
        batch
    }

    /// Uploads the failed files again, in one batch per bucket.
    fn retry(self) {
        let failures = self.failures.try_update_value(std::mem::take).unwrap_or_default();
        self.clear();
        let mut by_bucket = BTreeMap::<_, Vec<_>>::new();
        for Failure { bucket, job } in failures {
            by_bucket.entry(bucket).or_default().push(job);
        }
        for (bucket, jobs) in by_bucket {
            let batch = self.add_batch(bucket, jobs[0].key.clone(), jobs.len());
            batch.bytes.set(jobs.iter().map(|job| job.size).sum());
            spawn_local(async move {
                batch.run(self, jobs).await;
                self.pulse.now();
            });
        }
    }

    /// Empties the tray.
    fn clear(self) {
        self.batches.set(Vec::new());
        self.failures.update_value(Vec::clear);
    }

    /// Whether the user who started the batch is signed in.
    fn is_signed_in(self, batch: &Batch) -> bool {
        self.session.me.with_untracked(|me| me.as_ref().map(|me| &me.name) == batch.who.as_ref())
            && !self.session.has_ended.get_untracked()
    }

    /// Waits while uploads are paused, the batch's user is not signed in, or the limit is reached.
    async fn may_send(self, batch: &Batch) {
        // At the maximum, each batch's own concurrency is the only limit.
        let is_full = || {
            let limit = self.limit.get_untracked();
            limit < AT_ONCE && self.in_flight.get_value() >= limit
        };
        while self.paused.get_untracked() || !self.is_signed_in(batch) || is_full() {
            browser::sleep(200).await;
        }
    }
}

/// Counts a request against the limit until it is dropped.
struct InFlight(StoredValue<usize>);

impl InFlight {
    fn new(uploads: Uploads) -> Self {
        uploads.in_flight.update_value(|count| *count += 1);
        Self(uploads.in_flight)
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.update_value(|count| *count -= 1);
    }
}

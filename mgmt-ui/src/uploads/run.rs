//! Sending a batch: its files go one after the other, and questions about them are asked once.

use std::cell::RefCell;

use futures::stream::{self, StreamExt};
use leptos::prelude::*;

use super::batch::{AT_ONCE, Batch, Choice, Phase};
use super::file::{Sender, Stop};
use super::{Failure, Item, Job, Uploads};
use crate::browser::whole;
use crate::{browser, plan};

/// How many files are looked at without a rest.
const LOOKED_AT_ONCE: usize = 50;

impl Batch {
    /// Looks at all files. The browser asks the system about each, so it gets a rest in between.
    pub(super) async fn jobs(&self, prefix: &str, items: Vec<Item>) -> Vec<Job> {
        let mut jobs = Vec::with_capacity(items.len());
        for Item { file, path } in items {
            if jobs.len() % LOOKED_AT_ONCE == LOOKED_AT_ONCE - 1 {
                browser::sleep(0).await;
            }
            let (key, size) = (plan::key(prefix, &path), whole(file.size()));
            self.bytes.update(|bytes| *bytes += size);
            jobs.push(Job { file, size, wanted: key.clone(), key });
        }
        jobs
    }

    /// Sends everything.
    pub(super) async fn run(&self, uploads: Uploads, jobs: Vec<Job>) {
        let taken = self.round(uploads, jobs, false).await;
        if let Some(first) = taken.iter().map(|job| &job.key).min() {
            uploads.pulse.now();
            self.taken.set(Some((first.clone(), taken.len() - 1)));
            let choice = self.unless_canceled(self.chosen()).await;
            self.taken.set(None);
            match choice {
                Some(Choice::Skip) => self.skipped.set(taken.len()),
                Some(Choice::Replace) => drop(self.round(uploads, taken, true).await),
                Some(Choice::KeepBoth) => self.keep_both(uploads, taken).await,
                None => {}
            }
        }
        self.phase.set(Phase::Over);
    }

    /// Stores files under the first names that are free.
    async fn keep_both(&self, uploads: Uploads, mut taken: Vec<Job>) {
        let mut number = 2;
        while !taken.is_empty() {
            let renamed = taken.into_iter().map(|job| {
                let key = plan::beside(&job.wanted, number);
                Job { key, ..job }
            });
            taken = self.round(uploads, renamed.collect(), false).await;
            number += 1;
        }
    }

    /// Waits until the person has chosen.
    async fn chosen(&self) -> Choice {
        loop {
            match self.choice.get_untracked() {
                Some(choice) => return choice,
                None => browser::sleep(100).await,
            }
        }
    }

    /// Sends these files: small ones side by side, then the others one by one, in parts. Returns
    /// those whose keys are taken.
    async fn round(&self, uploads: Uploads, jobs: Vec<Job>, replaces: bool) -> Vec<Job> {
        let taken = RefCell::new(Vec::new());
        let (small, large): (Vec<Job>, Vec<Job>) =
            jobs.into_iter().partition(|job| job.size <= plan::PART);
        let send = async |job: Job| {
            let sent = Sender::new(uploads, self, &job, replaces).send().await;
            match sent {
                Ok(()) => self.done.update(|done| *done += 1),
                Err(Stop::Taken) => taken.borrow_mut().push(job),
                Err(Stop::Failed(why)) => {
                    self.failed.update(|failed| failed.push((job.key.clone(), why)));
                    let failure = Failure { bucket: self.bucket.clone(), job };
                    uploads.failures.update_value(|failures| failures.push(failure));
                }
                Err(Stop::TooLarge | Stop::Canceled) => {}
            }
        };
        stream::iter(small).for_each_concurrent(AT_ONCE, &send).await;
        for job in large {
            send(job).await;
        }
        taken.into_inner()
    }
}

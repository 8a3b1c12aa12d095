//! Counts on the server what a job would apply to.

use coffer_mgmt_api::{CountObjects, ObjectCount};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed};
use crate::{browser, format, text};

/// The pause before a request that got no response is repeated.
const RETRY_MILLIS: i32 = 1_000;

/// A count in progress.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Tally {
    pub(super) count: ObjectCount,
    is_complete: bool,
    failed: Option<Failed>,
}

impl Tally {
    /// Adds up `requests` on the server, until they are done or the calling view is gone.
    pub(crate) fn start(bucket: BucketName, requests: Vec<CountObjects>) -> RwSignal<Self> {
        let tally = RwSignal::new(Self::default());
        spawn_local(async move {
            for mut request in requests {
                loop {
                    let response = api::call(&bucket, &request).await;
                    let is_transient =
                        response.as_ref().is_err_and(|it| matches!(it.status(), 0 | 503));
                    match tally.try_update(|tally| tally.add(&response)) {
                        Some(true) => {}
                        Some(false) if is_transient => {
                            browser::sleep(RETRY_MILLIS).await;
                            continue;
                        }
                        _ => return,
                    }
                    request.cursor = response.ok().and_then(|count| count.next);
                    if request.cursor.is_none() {
                        break;
                    }
                }
            }
            tally.update(|tally| tally.is_complete = true);
        });
        tally
    }

    /// Adds a response, and returns whether it was successful.
    fn add(&mut self, response: &Result<ObjectCount, Failed>) -> bool {
        match response {
            Ok(more) => {
                self.failed = None;
                self.count.objects += more.objects;
                self.count.versions += more.versions;
                self.count.delete_markers += more.delete_markers;
                self.count.bytes += more.bytes;
                self.count.versioning = more.versioning;
                if self.count.counted_at.is_none() {
                    self.count.counted_at.clone_from(&more.counted_at);
                }
            }
            Err(failed) => self.failed = Some(failed.clone()),
        }
        response.is_ok()
    }

    /// Whether the count is running or has failed, so that there is nothing to confirm.
    pub(crate) fn is_unfinished(&self) -> bool {
        !self.is_complete
    }

    /// What limits a job to the objects that existed when the count began.
    pub(crate) fn counted_at(&self) -> Option<String> {
        self.count.counted_at.clone()
    }

    /// The number of objects and their size.
    pub(crate) fn objects(&self) -> String {
        self.describe(objects_and_size(self.count.objects, self.count.bytes))
    }

    /// The number of versions and delete markers, and their size.
    pub(crate) fn versions(&self) -> String {
        let ObjectCount { versions, delete_markers, bytes, .. } = self.count;
        let (versions, markers) = (format::count(versions), format::count(delete_markers));
        self.describe(text::count_of_versions(versions, markers, format::bytes(bytes)))
    }

    fn describe(&self, figures: String) -> String {
        match &self.failed {
            Some(failed) => text::count_failed(failed.words().0),
            None if self.is_complete => figures,
            None if self.count.versions == 0 => text::counting(),
            None => text::counted_so_far(figures),
        }
    }
}

/// A count with its size, such as `3 objects, 1.2 MiB`.
pub(crate) fn objects_and_size(objects: u64, bytes: u64) -> String {
    match objects {
        1 => text::count_of_one_object(format::bytes(bytes)),
        _ => text::count_of_objects(format::count(objects), format::bytes(bytes)),
    }
}

//! Sends one file to a repository's publish route: hashes it, uploads it with retries, and compares
//! the digests.

use coffer_mgmt_api::{GetArtifacts, PublishArtifact, PublishedArtifact};
use coffer_types::RepositoryName;
use js_sys::Uint8Array;
use js_sys::futures::JsFuture;
use leptos::prelude::*;
use sha2::{Digest, Sha256};
use web_sys::File;

use crate::api::{self, Failed};
use crate::xhr::Put;
use crate::{browser, text};

/// The pauses between attempts, in milliseconds. Their number is limited because a browser reports
/// a deleted file, and sometimes an early rejection, as a network error.
const BACKOFF: [i32; 7] = [500, 1_000, 2_000, 4_000, 8_000, 15_000, 30_000];
/// Bytes that are hashed at once, so that a file of any size fits into memory.
const CHUNK: f64 = 1_048_576.0;

/// What an upload is doing.
#[derive(Clone)]
pub(super) enum Phase {
    Hashing,
    Sending,
    /// An attempt has failed for this reason, and another one follows.
    Waiting(String),
}

/// A published file whose digest was confirmed.
#[derive(Clone)]
pub(super) struct Published {
    pub(super) package: String,
    pub(super) digest: String,
    /// False if an earlier request had stored the same file under the same fields.
    pub(super) is_new: bool,
}

/// What to publish.
pub(super) struct Job {
    pub(super) repository: RepositoryName,
    /// The name of the package, as the fields spell it.
    pub(super) package: String,
    pub(super) request: PublishArtifact,
    pub(super) file: File,
}

/// The progress of one upload. Disposing of the reactive owner that created it cancels it.
#[derive(Clone, Copy)]
pub(super) struct Upload {
    pub(super) phase: RwSignal<Phase>,
    /// The bytes that the current phase has processed.
    pub(super) bytes: RwSignal<u64>,
    request: StoredValue<Option<Put>, LocalStorage>,
}

impl Upload {
    pub(super) fn new() -> Self {
        let request = StoredValue::new_local(None::<Put>);
        on_cleanup(move || _ = request.try_with_value(|it| it.as_ref().map(Put::abort)));
        Self { phase: RwSignal::new(Phase::Hashing), bytes: RwSignal::new(0), request }
    }

    pub(super) fn is_canceled(self) -> bool {
        self.phase.is_disposed()
    }

    /// Publishes the file. After a cancellation, the result is meaningless.
    pub(super) async fn run(self, mut job: Job) -> Result<Published, Failed> {
        let digest = self.hash(&job.file).await;
        let digest = digest.ok_or_else(|| Failed::told(text::unreadable_file()))?;
        job.request.digest = Some(digest.clone());
        let mut pauses = BACKOFF.into_iter();
        while !self.is_canceled() {
            let failed = match self.send(&job).await {
                Ok(stored) if stored.digest == digest => {
                    return Ok(Published { package: stored.name, digest, is_new: true });
                }
                Ok(stored) => {
                    return Err(Failed::told(text::digests_differ(stored.digest, digest)));
                }
                Err(failed) => failed,
            };
            if failed.status() == 409 {
                return earlier_success(&job, digest).await.ok_or(failed);
            }
            let is_temporary = matches!(failed.status(), 0 | 408 | 429 | 502..=504);
            let Some(pause) = pauses.next().filter(|_| is_temporary) else { return Err(failed) };
            self.phase.try_set(Phase::Waiting(failed.words().0));
            browser::sleep(pause).await;
        }
        Err(Failed::Away)
    }

    /// The file's SHA-256. The browser's own implementation needs TLS and the whole file in memory.
    async fn hash(self, file: &File) -> Option<String> {
        let (mut hasher, mut start) = (Sha256::new(), 0.0);
        while start < file.size() && !self.is_canceled() {
            let end = file.size().min(start + CHUNK);
            let chunk = file.slice_with_f64_and_f64(start, end).ok()?;
            let chunk = JsFuture::from(chunk.array_buffer()).await.ok()?;
            hasher.update(Uint8Array::new(&chunk).to_vec());
            self.bytes.try_set(browser::whole(end));
            start = end;
        }
        let digits = hex_simd::encode_to_string(hasher.finalize(), hex_simd::AsciiCase::Lower);
        Some(format!("sha256:{digits}"))
    }

    async fn send(self, job: &Job) -> Result<PublishedArtifact, Failed> {
        let headers = [("content-type", "application/octet-stream")];
        let request = Put::open(&job.request.target(&job.repository), headers)?;
        self.request.set_value(Some(request.clone()));
        self.phase.set(Phase::Sending);
        self.bytes.set(0);
        let progress = Box::new(move |sent| _ = self.bytes.try_set(sent));
        serde_json::from_str(&request.send(&job.file, progress).await?).map_err(|_| Failed::Away)
    }
}

/// Finds the artifact if an earlier attempt has stored it and only the response was lost. Even a
/// first attempt needs this, because browsers silently resend a request on a broken connection.
async fn earlier_success(job: &Job, digest: String) -> Option<Published> {
    let request = GetArtifacts { name: job.package.clone() };
    let package = api::call(&job.repository, &request).await.ok()?;
    // The form does not know which fields are the version and the variant.
    let was_entered = |value: &str| {
        value.is_empty() || job.request.fields.values().any(|it| it.eq_ignore_ascii_case(value))
    };
    let mut same_bytes = package.artifacts.iter().filter(|it| it.digest == digest);
    let is_stored = same_bytes.any(|it| was_entered(&it.version) && was_entered(&it.variant));
    is_stored.then_some(Published { package: package.name, digest, is_new: false })
}

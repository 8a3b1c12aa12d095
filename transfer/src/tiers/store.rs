//! The engine's port to tiers, over the S3 API. The engine verifies all bytes and repeats failed work,
//! so requests are retried only briefly: a client may be waiting.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::ErrorKind;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use coffer_connectors::guarded::GuardedResponse;
use coffer_connectors::s3::{Read, Retries, S3Client, S3Error};
use coffer_control_plane::targets::Target;
use coffer_control_plane::tiers::Tiers;
use coffer_storage_engine::ports::{TierBody, TierCall, TierFile, TierStore, World};
use coffer_storage_engine::tier::{TierLocation, TierProblem};
use coffer_types::BucketName;
use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use hyper::{HeaderMap, StatusCode};
use tokio::sync::{OnceCell, Semaphore, oneshot};

use crate::probe::s3::{WRONG_MD5, is_wrong_digest};
use crate::source::Source;
use crate::source::xml::Element;
use crate::sync::lock;
use crate::targets::limiter;

/// A server may return empty pages of a listing, for example while it skips deleted keys.
const EMPTY_PAGES_MAX: usize = 10_000;
/// Smaller files are the engine's markers, which must not wait behind uploads.
const PACED_MIN: usize = 4 << 10;
const TRIALS_MAX: usize = 4;

/// Reaches every tier through its target.
pub struct S3Targets {
    tiers: Tiers,
    world: World,
    /// By target and bucket.
    connections: Mutex<BTreeMap<(String, String), Arc<Connection>>>,
}

struct Connection {
    target: Target,
    client: S3Client,
    /// Obeys the target's concurrency and bandwidth.
    paced: S3Client,
    /// Set from the timeout of a read until the next response.
    is_hung: AtomicBool,
    /// The reads that may wait for a server that hangs.
    trials: Semaphore,
    /// The result of [`test_checksums`]. It is not stored, because a changed target may lead to
    /// another server.
    verifies_checksums: OnceCell<bool>,
}

impl Connection {
    /// Each waiting read holds the connection of a client, so most fail at once while the server hangs.
    async fn open(&self, read: Read<'_>) -> Result<GuardedResponse, TierProblem> {
        let is_hung = self.is_hung.load(Ordering::Relaxed);
        let trial = is_hung.then(|| self.trials.try_acquire()).transpose();
        let _trial = trial.map_err(|_| unavailable("its last requests have timed out"))?;
        let result = self.client.open(read).await;
        self.is_hung.store(result.as_ref().is_err_and(S3Error::is_timeout), Ordering::Relaxed);
        result.map_err(problem)
    }
}

fn unavailable(error: impl Display) -> TierProblem {
    TierProblem::Unavailable(error.to_string())
}

fn problem(error: S3Error) -> TierProblem {
    match error.kind() {
        ErrorKind::NotFound => TierProblem::Missing,
        // The range begins after the end of the file.
        ErrorKind::UnexpectedEof => TierProblem::Corrupt,
        _ => unavailable(error),
    }
}

/// Whether the server rejects an upload with a wrong checksum. It must have accepted one with a right
/// checksum before. Fails if another attempt may tell more.
pub(super) async fn test_checksums(client: &S3Client, key: &str) -> Result<bool, S3Error> {
    let mut headers = HeaderMap::new();
    headers.insert("content-md5", WRONG_MD5);
    match client.put(key, &headers, &[Bytes::from_static(b"coffer test")]).await {
        Ok(_) => {
            // The result stands, and the next test replaces the file.
            let _ = client.delete(key).await;
            Ok(false)
        }
        Err(error) if is_wrong_digest(&error) => Ok(true),
        Err(error @ S3Error::Rejected(_))
            if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::InvalidInput) =>
        {
            Ok(false)
        }
        Err(error) => Err(error),
    }
}

/// The value of `Content-MD5`: the one checksum that every S3 store accepts, and that satisfies a
/// bucket with object lock.
async fn content_md5(world: &World, body: Vec<Bytes>) -> Result<String, TierProblem> {
    let (sender, receiver) = oneshot::channel();
    let hash = move || {
        let mut md5 = md5_simd::Md5::new();
        for bytes in &body {
            md5.update(bytes);
        }
        let digest: [u8; 16] = md5.finalize();
        // The upload may have been cancelled.
        let _ = sender.send(base64_simd::STANDARD.encode_to_string(digest));
    };
    world.runtime.spawn_blocking("tier-checksum", Box::new(hash));
    receiver.await.map_err(|_| unavailable("the server is stopping"))
}

impl S3Targets {
    /// Connects to nothing yet.
    pub fn new(tiers: Tiers, world: World) -> Self {
        Self { tiers, world, connections: Mutex::default() }
    }

    /// The target is read for each request, so that a new key takes effect at once, on every node.
    fn connect(&self, at: &TierLocation) -> Result<Arc<Connection>, TierProblem> {
        let target = self.tiers.target_of(at).map_err(unavailable)?;
        let key = (at.target.clone(), at.bucket.clone());
        if let Some(known) = lock(&self.connections).get(&key).filter(|it| it.target == target) {
            return Ok(Arc::clone(known));
        }
        let bucket = BucketName::parse(&at.bucket).map_err(unavailable)?;
        let server = Source::new(&target, &self.world).map_err(unavailable)?.0;
        let server = server.with_retries(Retries::Brief);
        let paced = server.bucket(bucket.clone()).with_limiter(Arc::new(limiter(&target)));
        let (client, trials) = (server.bucket(bucket), Semaphore::new(TRIALS_MAX));
        let (is_hung, verifies_checksums) = (false.into(), OnceCell::new());
        let connection =
            Arc::new(Connection { target, client, paced, is_hung, trials, verifies_checksums });
        lock(&self.connections).insert(key, Arc::clone(&connection));
        Ok(connection)
    }
}

impl TierStore for S3Targets {
    fn put<'a>(&'a self, at: &'a TierLocation, key: &'a str, body: Vec<Bytes>) -> TierCall<'a, ()> {
        Box::pin(async move {
            let (connection, mut headers) = (self.connect(at)?, HeaderMap::new());
            if let Some(class) = &at.remote_class {
                headers.insert("x-amz-storage-class", class.parse().map_err(unavailable)?);
            }
            let md5 = content_md5(&self.world, body.clone()).await?;
            headers.insert("content-md5", md5.parse().map_err(unavailable)?);
            let length: usize = body.iter().map(Bytes::len).sum();
            let client = if length < PACED_MIN { &connection.client } else { &connection.paced };
            client.put(key, &headers, &body).await.map(drop).map_err(problem)
        })
    }

    fn verifies_checksums<'a>(
        &'a self,
        at: &'a TierLocation,
        test: &'a str,
    ) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let Ok(connection) = self.connect(at) else { return false };
            let Connection { client, verifies_checksums, .. } = &*connection;
            let result = verifies_checksums.get_or_try_init(|| test_checksums(client, test)).await;
            matches!(result, Ok(&true))
        })
    }

    fn get<'a>(
        &'a self,
        at: &'a TierLocation,
        key: &'a str,
        range: Range<u64>,
    ) -> TierCall<'a, TierBody> {
        Box::pin(async move {
            let connection = self.connect(at)?;
            let wanted = format!("bytes={}-{}", range.start, range.end - 1);
            let read = Read { key, headers: &[("range", &wanted)], ..Read::default() };
            let response = connection.open(read).await?;
            if response.status() != StatusCode::PARTIAL_CONTENT && range.start > 0 {
                return Err(unavailable("the server ignores ranges"));
            }
            let body = stream::try_unfold(response, |mut response| async {
                Ok(response.chunk().await.map_err(unavailable)?.map(|bytes| (bytes, response)))
            });
            Ok(body.boxed())
        })
    }

    fn list<'a>(
        &'a self,
        at: &'a TierLocation,
        prefix: &'a str,
        after: &'a str,
    ) -> TierCall<'a, Vec<TierFile>> {
        Box::pin(async move {
            let (connection, mut token) = (self.connect(at)?, String::new());
            for _ in 0..EMPTY_PAGES_MAX {
                let from = [("start-after", after), ("continuation-token", &token)];
                let mut query = vec![("list-type", "2"), ("prefix", prefix)];
                query.extend(from.into_iter().filter(|(_, value)| !value.is_empty()));
                let read = Read { query: &query, ..Read::default() };
                let document = connection.client.document(read).await.map_err(problem)?;
                let page = Element::parse(&document.body).map_err(unavailable)?;
                if page.name != "ListBucketResult" {
                    break;
                }
                let file = |it: &Element| {
                    let len = it.text("Size").parse().map_err(unavailable)?;
                    Ok(TierFile { name: it.text("Key").to_owned(), len })
                };
                let files: Vec<_> = page.all("Contents").map(file).collect::<Result<_, _>>()?;
                if !files.is_empty() || page.text("IsTruncated") != "true" {
                    return Ok(files);
                }
                page.text("NextContinuationToken").clone_into(&mut token);
            }
            Err(unavailable("the response is not a listing of a bucket"))
        })
    }

    fn remove<'a>(&'a self, at: &'a TierLocation, key: &'a str) -> TierCall<'a, ()> {
        Box::pin(async move { self.connect(at)?.client.delete(key).await.map_err(problem) })
    }
}

//! A prefix in a bucket of any S3 endpoint as the target of backups. It needs ListObjectsV2,
//! GetObject, PutObject and DeleteObject, with the bucket in the path.

use std::cmp::Ordering;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_access::Remote;
use coffer_mgmt_api::signature::{Signer, Unsigned, hash};
use coffer_runtime::SystemClock;
use coffer_storage_engine::ports::Target;
use coffer_types::{BucketName, Clock};
use futures::future::BoxFuture;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::{Request, StatusCode};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;

use crate::dial::{CallError, Dialer, Sender, tls};
use crate::endpoint::Endpoint;
use crate::failure::chain;

/// The pauses before further attempts, in seconds: enough for the other side to restart.
const PAUSES: [u64; 5] = [0, 1, 2, 4, 8];
/// The time of an attempt, besides that for its bytes.
const PATIENCE: Duration = Duration::from_secs(30);
/// The slowest line that is waited for, in bytes a second.
const RATE_MIN: u64 = 100_000;
/// The longest listing or error.
const DOCUMENT_MAX: usize = 4 << 20;

pub(super) struct S3Target {
    dialer: Dialer,
    signer: Signer,
    bucket: BucketName,
    prefix: String,
    idle: Mutex<Vec<Sender>>,
}

struct Call {
    method: &'static str,
    target: String,
    range: Range<u64>,
    body: Bytes,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Page {
    #[serde(default)]
    contents: Vec<Listed>,
    is_truncated: bool,
    next_continuation_token: Option<String>,
    #[serde(default)]
    common_prefixes: Vec<Listed>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Listed {
    #[serde(alias = "Prefix")]
    key: String,
    #[serde(default)]
    size: u64,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Refusal {
    code: String,
    message: String,
}

pub(super) fn endpoint(url: &str) -> Result<Endpoint, String> {
    Endpoint::read(url).ok_or_else(|| {
        format!("{url:?} is not a URL of scheme, host and port such as https://s3.example.com")
    })
}

impl S3Target {
    pub(super) fn new(remote: &Remote, bucket: &BucketName, prefix: &str) -> Result<Self, String> {
        let Remote { url, region, key } = remote;
        let endpoint = endpoint(url)?;
        let tls = endpoint.tls.then(|| tls::connector(None)).transpose();
        let tls = tls.map_err(|_| "this machine trusts no certificates: set SSL_CERT_FILE")?;
        Ok(Self {
            dialer: Dialer { address: endpoint.clone(), endpoint, tls },
            signer: Signer::new(&key.access_key, key.secret.expose(), region, "s3"),
            bucket: bucket.clone(),
            prefix: prefix.to_owned(),
            idle: Mutex::default(),
        })
    }

    fn on(&self, method: &'static str, name: &str) -> Call {
        let target = format!("/{}/{}{name}", self.bucket, self.prefix);
        Call { method, target, range: 0..0, body: Bytes::new() }
    }

    /// Every call can be repeated without harm.
    async fn call(&self, call: Call) -> io::Result<Bytes> {
        let bytes = call.body.len() as u64 + call.range.end - call.range.start;
        let patience = PATIENCE + Duration::from_secs(bytes / RATE_MIN);
        let mut pauses = PAUSES.into_iter();
        loop {
            let answer = tokio::time::timeout(patience, self.attempt(&call)).await;
            let slow = |_| Err(io::Error::other(format!("no answer within {patience:?}")));
            match (answer.unwrap_or_else(slow), pauses.next()) {
                (Err(error), Some(pause)) if error.kind() == ErrorKind::Other => {
                    self.idle().clear();
                    tokio::time::sleep(Duration::from_secs(pause)).await;
                }
                (answer, _) => return answer,
            }
        }
    }

    /// An error of the kind `Other` may pass.
    async fn attempt(&self, call: &Call) -> io::Result<Bytes> {
        let request = self.request(call).ok_or(ErrorKind::InvalidInput)?;
        let idle = self.idle().pop().filter(|sender| !sender.is_closed());
        let mut sender = match idle {
            Some(sender) => sender,
            None => self.dialer.connect().await.map_err(unreachable)?,
        };
        let broken = |error: &dyn std::error::Error| io::Error::other(chain(error));
        sender.ready().await.map_err(|error| broken(&error))?;
        let (head, body) =
            sender.send_request(request).await.map_err(|it| broken(&it))?.into_parts();
        let len = usize::try_from(call.range.end - call.range.start).map_err(io::Error::other)?;
        let mut body = Limited::new(body, len.max(DOCUMENT_MAX));
        let mut bytes = Vec::with_capacity(len);
        while let Some(frame) = body.frame().await {
            let frame = frame.map_err(|error| broken(&*error))?;
            bytes.extend_from_slice(&frame.into_data().unwrap_or_default());
        }
        self.idle().push(sender);
        if head.status.is_success() { Ok(bytes.into()) } else { Err(refusal(head.status, &bytes)) }
    }

    fn request(&self, call: &Call) -> Option<Request<Full<Bytes>>> {
        let Call { method, target, range, body } = call;
        let host = &self.dialer.endpoint.authority;
        let unsigned = Unsigned { method, target, host, headers: &[], body: &hash(body) };
        let mut request = Request::builder().method(*method).uri(target).header("host", host);
        for (name, value) in self.signer.sign(unsigned, SystemClock::new().wall())?.into_pairs() {
            request = request.header(name, value);
        }
        if !range.is_empty() {
            request = request.header("range", format!("bytes={}-{}", range.start, range.end - 1));
        }
        if *method == "PUT" {
            request = request.header("content-length", body.len());
        }
        request.body(Full::new(body.clone())).ok()
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Sender>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn names(&self, folder: &str) -> io::Result<Vec<(String, u64)>> {
        let prefix = format!("{}{folder}{}", self.prefix, if folder.is_empty() { "" } else { "/" });
        let first = format!(
            "/{}?delimiter=%2F&list-type=2&prefix={}",
            self.bucket,
            prefix.replace('/', "%2F")
        );
        let strange = || io::Error::new(ErrorKind::InvalidData, "its answer is no listing of S3");
        let (mut target, mut names) = (first.clone(), Vec::new());
        loop {
            let page = self.call(Call { target: target.clone(), ..self.on("GET", "") }).await?;
            let page: Page = quick_xml::de::from_reader(&page[..]).map_err(|_| strange())?;
            for Listed { key, size } in page.contents.into_iter().chain(page.common_prefixes) {
                let name = key.strip_prefix(&prefix).ok_or_else(strange)?.trim_end_matches('/');
                // Consoles make a folder by an empty object with its name.
                names.extend((!name.is_empty()).then(|| (name.to_owned(), size)));
            }
            if !page.is_truncated {
                return Ok(names);
            }
            let token = page.next_continuation_token.ok_or_else(strange)?;
            let token = utf8_percent_encode(&token, NON_ALPHANUMERIC);
            let next = format!("{first}&continuation-token={token}");
            target = Some(next).filter(|next| *next != target).ok_or_else(strange)?;
        }
    }
}

impl Target for S3Target {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, io::Result<Vec<(String, u64)>>> {
        Box::pin(self.names(folder))
    }

    fn get<'a>(&'a self, name: &'a str, range: Range<u64>) -> BoxFuture<'a, io::Result<Bytes>> {
        Box::pin(async move {
            let len = range.end - range.start;
            let bytes = self.call(Call { range, ..self.on("GET", name) }).await?;
            match (bytes.len() as u64).cmp(&len) {
                Ordering::Equal => Ok(bytes),
                Ordering::Less => Err(ErrorKind::UnexpectedEof.into()),
                Ordering::Greater => {
                    Err(io::Error::new(ErrorKind::InvalidData, "it ignores Range"))
                }
            }
        })
    }

    fn put<'a>(&'a self, name: &'a str, body: Bytes) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move { self.call(Call { body, ..self.on("PUT", name) }).await.map(drop) })
    }

    fn remove<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move {
            match self.call(self.on("DELETE", name)).await {
                Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
                _ => Ok(()),
            }
        })
    }
}

/// Without the advice of the command line, whose flags have no effect here.
fn unreachable(error: CallError) -> io::Error {
    match error {
        CallError::Unreachable(url, why) | CallError::Broken(url, why) => {
            io::Error::other(format!("no answer from {url}: {why}"))
        }
        other => io::Error::new(
            ErrorKind::InvalidData,
            other.to_string().replace("--ca", "SSL_CERT_FILE (a server reads its own environment)"),
        ),
    }
}

fn refusal(status: StatusCode, body: &[u8]) -> io::Error {
    let Refusal { code, message } = quick_xml::de::from_reader(body).unwrap_or_default();
    let kind = match (status.as_u16(), code.as_str()) {
        (404, "NoSuchKey") => ErrorKind::NotFound,
        (416, _) => ErrorKind::UnexpectedEof,
        (507, _) => ErrorKind::StorageFull,
        (403, "AccessDenied") => ErrorKind::PermissionDenied,
        (408 | 429 | 500.., _) | (_, "RequestTimeout") => ErrorKind::Other,
        _ => ErrorKind::InvalidInput,
    };
    // The words of a stranger end up on a terminal.
    let words = format!("{} {code}: {message}", status.as_u16());
    io::Error::new(kind, words.chars().filter(|c| !c.is_control()).take(300).collect::<String>())
}

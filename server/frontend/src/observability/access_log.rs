//! The access log: one line per request, written when its response has ended. It contains no
//! secrets: of the query, only the values of parameters that are known to be harmless are kept.

mod bucket_line;

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Instant;

use coffer_access::{Actor, Client};
use coffer_control_plane::share::SECRET_LEN;
use coffer_mgmt_api::{Line, Problem, TEST_BUCKET_PREFIX, TracedRequest};
use coffer_runtime::SystemClock;
use coffer_s3_gateway::{ErrorName, RateLimited};
use coffer_types::{Clock, RequestId};
use hyper::{Method, Request, Response, StatusCode, Uri};
use percent_encoding::percent_decode_str;
use tracing::field::display;

use self::bucket_line::BucketLine;
use crate::http::body::{Ending, Progress};
use crate::observability::live_requests::LiveRequests;
use crate::observability::metrics::Metrics;
use crate::observability::starting::RejectedWhileStarting;
use crate::observability::traces::{Outcome, RequestSpan, Traces};
use crate::observability::traffic::{Counters, FinishedRequest};

/// The target of these lines, which `log.access` sets to the level `debug`.
pub(crate) const TARGET: &str = "access";

/// Which operation a response belongs to, as S3 names it. The gateway leaves it in the extensions
/// of its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation(pub(crate) &'static str);

/// The code of the error that a registry has answered with, in the same place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ErrorCode(pub(crate) &'static str);

/// Marks the response to a forwarded request, which the node that served it logs and counts.
#[derive(Clone, Copy)]
pub(crate) struct ServedElsewhere;

/// Where a request names its bucket.
pub(crate) enum Addressing {
    /// It is not an S3 request.
    Other,
    PathStyle,
    VirtualHost(String),
}

/// The longest path that watchers of live requests get.
const TRACED_PATH_MAX: usize = 2_048;

/// The path segment after this prefix is the secret of a share link.
const SHARE_PATH: &str = "/s/";

/// The status that is recorded if the client disconnected before the response began.
const CLIENT_GONE: u16 = 499;

/// A request between its head and the last byte of its response. However it ends, it leaves one
/// line and is counted once.
pub struct Exchange {
    /// `None` for the management API.
    metrics: Option<Arc<Metrics>>,
    begun: Instant,
    client: Client,
    method: Method,
    /// As sent, so they may contain secrets. They are redacted only if a line is written.
    raw_path: String,
    raw_query: Option<String>,
    pub(crate) addressing: Addressing,
    request_id: RequestId,
    op: &'static str,
    registry_code: Option<&'static str>,
    code: Option<String>,
    actor: Actor,
    status: Option<StatusCode>,
    progress: Arc<Progress>,
    sent: u64,
    error: Option<String>,
    is_served_elsewhere: bool,
    is_rate_limited: bool,
    is_before_start: bool,
    span: Option<Box<RequestSpan>>,
    bucket_line: Option<Box<BucketLine>>,
}

impl Exchange {
    /// Starts an exchange for a request to the S3 API or a registry.
    pub(crate) fn begin<B>(
        metrics: Arc<Metrics>,
        request: &Request<B>,
        request_id: RequestId,
        client: Client,
    ) -> Self {
        let mut exchange = Self::management(request, request_id, client);
        exchange.metrics = Some(metrics);
        exchange
    }

    /// Starts an exchange for a request to the management API, which the S3 metrics do not count.
    pub(crate) fn management<B>(
        request: &Request<B>,
        request_id: RequestId,
        client: Client,
    ) -> Self {
        Self {
            metrics: None,
            begun: Instant::now(),
            client,
            method: request.method().clone(),
            raw_path: request.uri().path().to_owned(),
            raw_query: request.uri().query().map(str::to_owned),
            request_id,
            addressing: Addressing::Other,
            op: "none",
            registry_code: None,
            code: None,
            actor: Actor::default(),
            status: None,
            progress: Arc::default(),
            sent: 0,
            error: None,
            is_served_elsewhere: false,
            is_rate_limited: false,
            is_before_start: false,
            span: None,
            bucket_line: None,
        }
    }

    /// Begins the request's span, if traces are configured. It ends with the exchange.
    pub(crate) fn trace<B>(&mut self, traces: Option<&Traces>, request: &Request<B>) {
        self.span = traces.map(|traces| {
            let target = || redacted(request.uri());
            Box::new(RequestSpan::begin(traces, request.method(), request.headers(), target))
        });
    }

    /// Runs a handler so that its store operations belong to the request's span.
    pub(crate) fn in_span<F: Future>(
        &self,
        mut handler: Pin<&mut F>,
    ) -> impl Future<Output = F::Output> {
        poll_fn(move |cx| {
            let _entered = self.span.as_deref().map(RequestSpan::enter);
            handler.as_mut().poll(cx)
        })
    }

    fn end_span(&self) {
        let Some(span) = &self.span else { return };
        let status = self.status.map_or(CLIENT_GONE, |status| status.as_u16());
        let operation = if self.is_served_elsewhere { "ForwardToLeader" } else { self.op };
        span.end(&Outcome {
            request_id: self.request_id,
            client: self.client,
            actor: &self.actor,
            operation: (operation != "none").then_some(operation),
            status,
            code: self.code.as_deref(),
            has_failed: self.error.is_some() || (status >= 500 && !self.is_rate_limited),
            received: self.progress.received(),
            sent: self.sent,
        });
    }

    /// The progress of the request's body, which other code reads.
    pub(crate) fn progress(&self) -> &Arc<Progress> {
        &self.progress
    }

    /// Takes the status from the response, and the operation, error code and caller from the
    /// extensions in which each protocol leaves them.
    pub(crate) fn record_response<B>(&mut self, response: &mut Response<B>) {
        self.status = Some(response.status());
        if let Some(line) = &mut self.bucket_line {
            line.record_response(response.headers(), self.begun.elapsed());
        }
        let extensions = response.extensions_mut();
        self.is_served_elsewhere = extensions.get::<ServedElsewhere>().is_some();
        self.is_rate_limited = extensions.get::<RateLimited>().is_some();
        self.is_before_start = self.status == Some(StatusCode::SERVICE_UNAVAILABLE)
            && extensions.get::<RejectedWhileStarting>().is_some();
        let op = extensions.get::<Operation>().map(|op| op.0);
        self.op = op.or_else(|| extensions.get::<Line>().map(|line| line.name)).unwrap_or(self.op);
        self.registry_code = extensions.get::<ErrorCode>().map(|code| code.0);
        let code = extensions.get::<ErrorName>().map(|name| name.0.as_str());
        let code = code.or_else(|| extensions.get::<Problem>().map(|problem| &*problem.code));
        self.code = code.or(self.registry_code).map(str::to_owned);
        self.actor = extensions.remove::<Actor>().unwrap_or_default();
    }

    /// Splits the request's decoded path into the bucket and the key.
    fn bucket_and_key<'a>(&'a self, path: &'a str) -> Option<(&'a str, &'a str)> {
        let path = path.strip_prefix('/')?;
        let (bucket, key) = match &self.addressing {
            Addressing::Other => return None,
            Addressing::PathStyle => path.split_once('/').unwrap_or((path, "")),
            Addressing::VirtualHost(bucket) => (bucket.as_str(), path),
        };
        (3..=63).contains(&bucket.len()).then_some((bucket, key))
    }

    /// Counts the request for the charts, unless a stranger may have made the bucket's name up.
    fn count_in_bucket(&self, counters: &Counters, request: FinishedRequest) {
        let is_known = match self.code.as_deref() {
            Some("NoSuchBucket" | "InvalidBucketName") => false,
            _ if request.status < 400 => self.method != Method::OPTIONS,
            Some("AccessDenied" | "NoSuchKey") => !matches!(self.op, "none" | "CreateBucket"),
            _ => self.actor.account.is_some(),
        };
        let path = percent_decode_str(&self.raw_path).decode_utf8_lossy();
        if is_known
            && let Some((bucket, _)) = self.bucket_and_key(&path)
            && !bucket.starts_with(TEST_BUCKET_PREFIX)
        {
            counters.count_in_bucket(bucket, request);
        }
    }

    #[cold]
    fn show_to_watchers(&self, watchers: &LiveRequests) {
        let path = redacted_parts(&self.raw_path, self.raw_query.as_deref());
        // Filters see the redacted path too, or they could be used to guess what was removed.
        let decoded =
            percent_decode_str(path.split('?').next().unwrap_or_default()).decode_utf8_lossy();
        let (bucket, key) = self.bucket_and_key(&decoded).unzip();
        let request = TracedRequest {
            time: SystemClock::new().wall(),
            request_id: self.request_id.to_string(),
            client: self.client.address.to_string(),
            account: self.actor.account.as_ref().map(ToString::to_string),
            user: self.actor.user.as_ref().map(ToString::to_string),
            access_key: self.actor.key.as_ref().map(ToString::to_string),
            method: format!("{:.16}", self.method.as_str()),
            operation: (self.op != "none").then(|| self.op.to_owned()),
            bucket: bucket.map(str::to_owned),
            path: path[..path.floor_char_boundary(TRACED_PATH_MAX)].to_owned(),
            status: self.status.map_or(CLIENT_GONE, |status| status.as_u16()),
            error: self.code.clone().or_else(|| self.error.clone()),
            micros: self.begun.elapsed().as_micros().try_into().unwrap_or(u64::MAX),
            received: self.progress.received(),
            sent: self.sent,
            ..TracedRequest::default()
        };
        watchers.record(self.request_id, request, key.unwrap_or_default(), Instant::now());
    }

    fn write_line(&self) {
        let status = self.status.map_or(CLIENT_GONE, |status| status.as_u16());
        let is_server_error =
            (500..600).contains(&status) && !self.is_rate_limited && !self.is_before_start;
        if self.error.is_none() && !is_server_error && !logs_every_request() {
            return;
        }
        let path = &redacted_parts(&self.raw_path, self.raw_query.as_deref());
        let micros = u64::try_from(self.begun.elapsed().as_micros()).unwrap_or(u64::MAX);
        let Self { request_id, client, method, op, code, sent, .. } = self;
        let api = if self.metrics.is_some() { "s3" } else { "management" };
        let account = self.actor.account.as_ref().map(display);
        let user = self.actor.user.as_ref().map(display);
        let access_key = self.actor.key.as_ref().map(display);
        let received = self.progress.received();
        if let Some(error) = &self.error {
            tracing::warn!(
                target: TARGET, %request_id, api, %client, account, user, access_key, %method,
                path, op, status, code, received, sent, micros, error, "the response was cut off"
            );
        } else if is_server_error {
            tracing::info!(
                target: TARGET, %request_id, api, %client, account, user, access_key, %method,
                path, op, status, code, received, sent, micros, "request"
            );
        } else {
            tracing::debug!(
                target: TARGET, %request_id, api, %client, account, user, access_key, %method,
                path, op, status, code, received, sent, micros, "request"
            );
        }
    }
}

impl Ending for Exchange {
    fn ended(mut self, sent: u64, error: Option<String>) {
        self.sent = sent;
        self.error = error;
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        self.end_span();
        if self.is_served_elsewhere {
            return;
        }
        let status = self.status.map_or(CLIENT_GONE, |status| status.as_u16());
        // S3 has only 503 for this, but a throttled tenant must not raise alerts about server errors.
        let status =
            if self.is_rate_limited { StatusCode::TOO_MANY_REQUESTS.as_u16() } else { status };
        let (took, received) = (self.begun.elapsed(), self.progress.received());
        let ended = FinishedRequest { operation: self.op, status, took, received, sent: self.sent };
        if let Some(metrics) = &self.metrics {
            metrics.requests().count(ended);
            self.count_in_bucket(metrics.requests(), ended);
            if metrics.live_requests.is_watched() {
                self.show_to_watchers(&metrics.live_requests);
            }
            if let Some(code) = self.registry_code {
                metrics.count_registry_error(self.op, code);
            }
        }
        if let Some(line) = self.bucket_line.take() {
            line.write(self);
        }
        self.write_line();
    }
}

fn logs_every_request() -> bool {
    tracing::enabled!(target: TARGET, tracing::Level::DEBUG)
}

/// Path and query as they may appear in a log: values of the query are left out unless they are
/// public, because presigned requests have signatures, credentials and session tokens there.
fn redacted(uri: &Uri) -> String {
    redacted_parts(uri.path(), uri.query())
}

fn redacted_parts(path: &str, query: Option<&str>) -> String {
    let path = without_pasted_token(without_share_secrets(path));
    let mut target = match path.strip_prefix(SHARE_PATH) {
        Some(rest) => format!("{SHARE_PATH}…{}", rest.find('/').map_or("", |end| &rest[end..])),
        None => coffer_package_registries::redacted_path(&path).into_owned(),
    };
    let Some(query) = query else {
        return without_embedded_signature(target);
    };
    let mut separator = '?';
    for pair in query.split('&') {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        target.push(separator);
        separator = '&';
        match (is_public(name), value) {
            (true, "") => target.push_str(name),
            (true, value) => {
                target.push_str(name);
                target.push('=');
                target.push_str(value);
            }
            (false, "") => target.push_str(if name.len() < SECRET_LEN { name } else { "…" }),
            (false, _) => {
                target.push_str(if name.len() < SECRET_LEN { name } else { "…" });
                target.push_str("=…");
            }
        }
    }
    without_embedded_signature(target)
}

/// Cuts off a JWT or `KEY:SECRET` that was given in place of its ID. Such a request revokes nothing,
/// so the token still works.
fn without_pasted_token(mut path: String) -> String {
    let prefixes = ["/api/v1/tokens/", "/api/v1/access-keys/"];
    let id = prefixes.into_iter().find_map(|prefix| path.strip_prefix(prefix)).unwrap_or_default();
    if let Some(separator) = id.find(['.', ':', '%']) {
        let end = path.len() - id.len() + separator;
        path.replace_range(end.., "…");
    }
    path
}

/// Cuts off a presigned query that was percent-encoded into the path or into a public value. Such a
/// request fails, but decoding it gives a URL that works.
fn without_embedded_signature(mut target: String) -> String {
    let lower_case = target.to_ascii_lowercase();
    let ends = ["signature", "security-token", "&token", "%26token"]
        .into_iter()
        .flat_map(|name| lower_case.match_indices(name).map(|(start, name)| start + name.len()));
    let has_value = |end: &usize| {
        let rest = &lower_case[*end..];
        ["=", "%3d", "%25"].iter().any(|sign| rest.starts_with(sign)) && !rest.starts_with("=…")
    };
    if let Some(end) = ends.filter(has_value).min() {
        target.replace_range(end.., "…");
    }
    target
}

/// Removes what looks like a link's secret after an `s` segment anywhere in the path. A link that a
/// proxy or a person has garbled fails, but its secret still works.
fn without_share_secrets(path: &str) -> String {
    let is_secret = |part: &str| {
        let start = part.as_bytes().get(..SECRET_LEN);
        start.is_some_and(|start| start.iter().all(u8::is_ascii_alphanumeric))
    };
    let mut follows_s = false;
    let segments = path.split('/').map(|segment| {
        let (decoded, mut has_secret) = (percent_decode_str(segment).decode_utf8_lossy(), false);
        for part in decoded.split('/').filter(|part| !matches!(*part, "" | ".")) {
            has_secret |= follows_s && is_secret(part);
            follows_s = part.eq_ignore_ascii_case("s");
        }
        if has_secret { "…" } else { segment }
    });
    segments.collect::<Vec<_>>().join("/")
}

/// Whether the value of a parameter is not secret and helps to understand a line.
fn is_public(name: &str) -> bool {
    const PUBLIC: [&str; 13] = [
        "list-type",
        "prefix",
        "delimiter",
        "max-keys",
        "versionId",
        "uploadId",
        "partNumber",
        "marker",
        "key-marker",
        "start-after",
        "encoding-type",
        "fetch-owner",
        "x-id",
    ];
    PUBLIC.contains(&name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signatures_never_reach_a_line() {
        let uri: Uri = "/bucket/key?versionId=3&X-Amz-Signature=deadbeef&X-Amz-Credential=AK%2F1\
                        &X-Amz-Security-Token=tok&acl&Signature=old&AWSAccessKeyId=AK&prefix=a%2Fb"
            .parse()
            .expect("a target");
        let line = redacted(&uri);
        assert_eq!(
            line,
            "/bucket/key?versionId=3&X-Amz-Signature=…&X-Amz-Credential=…\
             &X-Amz-Security-Token=…&acl&Signature=…&AWSAccessKeyId=…&prefix=a%2Fb"
        );
    }

    #[test]
    fn share_links_are_redacted() {
        for (target, logged) in [("/s/secret", "/s/…"), ("/s/secret/a/b?zip=1", "/s/…/a/b?zip=…")]
        {
            assert_eq!(redacted(&target.parse().expect("a target")), logged);
        }
    }

    #[test]
    fn a_secret_in_the_place_of_a_name_is_cut() {
        let uri: Uri = format!("/b?{}", "s".repeat(40)).parse().expect("a target");
        assert_eq!(redacted(&uri), "/b?…");
        assert_eq!(redacted_parts("/r/z/a%3Fv=1%26token=T", None), "/r/z/a%3Fv=1%26token…");
    }
}

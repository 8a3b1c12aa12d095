//! The access log: one line per request, written when its response has ended. It contains no
//! secrets: of the query, only the values of parameters that are known to be harmless are kept.

use std::sync::Arc;
use std::time::Instant;

use coffer_access::Client;
use coffer_types::RequestId;
use hyper::{Method, Request, Response, StatusCode, Uri};

use crate::http::body::{Ending, Progress};
use crate::observability::metrics::Metrics;
use crate::observability::traffic::FinishedRequest;

/// The target of these lines, for `log.level = "info,access=debug"`.
pub(crate) const TARGET: &str = "access";

/// Which operation a response belongs to, as S3 names it. The gateway leaves it in the extensions
/// of its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Operation(pub(crate) &'static str);

/// The code of the error that a registry has answered with, in the same place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ErrorCode(pub(crate) &'static str);

/// The status that is recorded if the client disconnected before the response began.
const CLIENT_GONE: u16 = 499;

/// A request between its head and the last byte of its response. However it ends, it leaves one
/// line and is counted once.
pub(crate) struct Exchange {
    metrics: Arc<Metrics>,
    begun: Instant,
    client: Client,
    method: Method,
    target: String,
    request_id: RequestId,
    op: &'static str,
    code: Option<&'static str>,
    status: Option<StatusCode>,
    progress: Arc<Progress>,
    sent: u64,
    error: Option<String>,
}

impl Exchange {
    /// A request that was just received.
    pub(crate) fn begin<B>(
        metrics: Arc<Metrics>,
        request: &Request<B>,
        request_id: RequestId,
        client: Client,
    ) -> Self {
        Self {
            metrics,
            begun: Instant::now(),
            client,
            method: request.method().clone(),
            target: if is_wanted() { redacted(request.uri()) } else { String::new() },
            request_id,
            op: "none",
            code: None,
            status: None,
            progress: Arc::default(),
            sent: 0,
            error: None,
        }
    }

    /// The progress of the request's body, which other code reads.
    pub(crate) fn progress(&self) -> &Arc<Progress> {
        &self.progress
    }

    /// Takes the status and the operation from the response, for the log line.
    pub(crate) fn record_response<B>(&mut self, response: &Response<B>) {
        self.status = Some(response.status());
        self.op = response.extensions().get::<Operation>().map_or(self.op, |op| op.0);
        self.code = response.extensions().get::<ErrorCode>().map(|code| code.0);
    }

    fn write_line(&self) {
        let micros = u64::try_from(self.begun.elapsed().as_micros()).unwrap_or(u64::MAX);
        let Self { request_id, client, method, target, op, code, sent, .. } = self;
        let received = self.progress.received();
        let status = self.status.map_or(CLIENT_GONE, |status| status.as_u16());
        // `peer` is the older name of `client`, which log collectors may still use.
        if let Some(error) = &self.error {
            tracing::warn!(
                target: TARGET, %request_id, %client, peer = %client, %method, target, op, status,
                received, sent, micros, error, "the response was cut off"
            );
        } else if (500..600).contains(&status) {
            tracing::info!(
                target: TARGET, %request_id, %client, peer = %client, %method, target, op, status,
                code, received, sent, micros, "request"
            );
        } else {
            tracing::debug!(
                target: TARGET, %request_id, %client, peer = %client, %method, target, op, status,
                code, received, sent, micros, "request"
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
        let status = self.status.map_or(CLIENT_GONE, |status| status.as_u16());
        let (took, received) = (self.begun.elapsed(), self.progress.received());
        let ended = FinishedRequest { operation: self.op, status, took, received, sent: self.sent };
        self.metrics.requests().count(ended);
        if let Some(code) = self.code {
            self.metrics.count_registry_error(self.op, code);
        }
        self.write_line();
    }
}

/// Whether lines at the level INFO are written. If not, the path and query are not formatted.
fn is_wanted() -> bool {
    tracing::enabled!(target: TARGET, tracing::Level::INFO)
}

/// Path and query as they may appear in a log: values of the query are left out unless they are
/// public, because presigned requests have signatures, credentials and session tokens there.
fn redacted(uri: &Uri) -> String {
    let mut target = coffer_package_registries::redacted_path(uri.path()).into_owned();
    let Some(query) = uri.query() else {
        return target;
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
            (false, "") => target.push_str(if name.len() <= 32 { name } else { "…" }),
            (false, _) => {
                target.push_str(if name.len() <= 32 { name } else { "…" });
                target.push_str("=…");
            }
        }
    }
    target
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
    fn a_secret_in_the_place_of_a_name_is_cut() {
        let uri: Uri = format!("/b?{}", "s".repeat(40)).parse().expect("a target");
        assert_eq!(redacted(&uri), "/b?…");
    }
}

//! Why a call to a running server failed: one sentence each, that says what to do.

use coffer_cli_common::failure::Failure;
use coffer_http_client::http::{Distrust, HttpClient, HttpError};
use coffer_mgmt_api::{CHANGED_MEANWHILE, Problem};

use crate::terminal::one_line;

/// A call that failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    /// No server listens there, or the host name does not resolve.
    #[error(
        "cannot connect to {0} ({1}): start the server, or set its management URL with --endpoint"
    )]
    Unreachable(String, String),
    /// No response within the time.
    #[error("the request to {0} timed out after {1} s: check whether the server is overloaded")]
    TimedOut(String, u64),
    /// The response is not HTTP.
    #[error("{0} did not respond with plain HTTP: check the port, and use https:// if it has TLS")]
    NotHttp(String),
    /// The response is not TLS.
    #[error("{0} did not respond with TLS: use http:// if the server has no certificate")]
    NotTls(String),
    /// The certificate is not trusted.
    #[error("the certificate of {0} is not trusted: {1}")]
    Untrusted(String, &'static str),
    /// A response, but not from the management API.
    #[error(
        "{0} returned status {1}, but is not the management port of a compatible Coffer server: \
         check --endpoint (port 9001 by default)"
    )]
    NotManagementApi(String, u16),
    /// A successful response of the management API that has other fields than this release expects.
    #[error(
        "the response of {0} cannot be read ({1}): use the same release of Coffer as the server, \
         and in a cluster as its leader"
    )]
    OtherRelease(String, String),
    /// The connection broke off.
    #[error("the connection to {0} was lost ({1}): try again, and check the server log")]
    Broken(String, String),
    /// The key cannot be sent in a header.
    #[error(
        "the access key contains invalid characters: check the credentials file or the \
         environment variables"
    )]
    Key,
    /// The request cannot be sent as it is.
    #[error("cannot send the request ({0}): check the names in the command")]
    Unsendable(String),
    /// A command tried to change something during a dry run.
    #[error("this command cannot continue with --dry-run; nothing was changed")]
    DryRun,
    /// The server rejected the request.
    #[error("{}", describe_problem(.0))]
    Problem(Box<Problem>),
}

impl CallError {
    /// Adds the advice of the command line to an error of the client.
    pub(crate) fn of_http(client: &HttpClient, error: HttpError) -> Self {
        let url = client.endpoint().url();
        match error {
            HttpError::Unreachable(why) => Self::Unreachable(client.address().url(), why),
            HttpError::Broken(why) => Self::Broken(url, why),
            HttpError::InvalidRequest(why) => Self::Unsendable(why),
            HttpError::TooLong(_) => Self::Broken(url, error.to_string()),
            HttpError::NotHttp => Self::NotHttp(url),
            HttpError::NotTls => Self::NotTls(url),
            HttpError::Untrusted(why) => Self::Untrusted(url, distrust(why)),
        }
    }

    /// Whether the same call may succeed in a while: the server may be restarting or overloaded.
    pub(crate) fn is_transient(&self) -> bool {
        match self {
            Self::Unreachable(..)
            | Self::TimedOut(..)
            | Self::Broken(..)
            | Self::NotManagementApi(_, 502..=504) => true,
            Self::Problem(problem) => problem.status == 503,
            _ => false,
        }
    }

    /// Whether the caller lacks a permission.
    pub(crate) fn is_denied(&self) -> bool {
        matches!(self, Self::Problem(problem) if problem.status == 403)
    }

    /// Whether the server says that there is no such bucket.
    pub(crate) fn no_bucket(&self) -> bool {
        matches!(self, Self::Problem(problem) if problem.kind.ends_with(":no-such-bucket"))
    }
}

/// A problem in one line.
fn describe_problem(problem: &Problem) -> String {
    let Problem { detail, hint, request_id, .. } = problem;
    let hint = hint.as_ref().map(|hint| format!(": {hint}")).unwrap_or_default();
    one_line(&format!("{detail}{hint} (request {request_id})"))
}

/// What is wrong with a certificate, and what to do.
fn distrust(why: Distrust) -> &'static str {
    match why {
        Distrust::OtherName => "it is for another name; use a host name or address that it lists",
        Distrust::Expired => "it has expired; renew it, or check the system clock",
        Distrust::NotYetValid => "it is not valid yet; check the system clock",
        Distrust::UnknownIssuer => "its issuer is unknown; pass the CA certificate with --ca",
    }
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        // Notification and replication rules have a kind of their own for this.
        let is_conflict = matches!(&error, CallError::Problem(it)
            if it.is(CHANGED_MEANWHILE) || it.is("rules-not-changed"));
        Self::failed(error.to_string()).conflicting(is_conflict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_may_pass_is_waited_for() {
        let at = || "http://127.0.0.1:9001".to_owned();
        let problem = |status, kind: &str| {
            let kind = format!("urn:coffer:problem:{kind}");
            let (title, detail) = (String::new(), "a sentence".to_owned());
            let (request_id, hint, field) = ("7".to_owned(), None, None);
            let code = String::new();
            let problem = Problem { kind, code, title, status, detail, request_id, hint, field };
            CallError::Problem(Box::new(problem))
        };
        for passes in [
            CallError::Unreachable(at(), "refused".to_owned()),
            CallError::TimedOut(at(), 30),
            CallError::Broken(at(), "reset".to_owned()),
            problem(503, "unavailable"),
        ] {
            assert!(passes.is_transient(), "{passes}");
        }
        for stays in [
            CallError::NotHttp(at()),
            CallError::NotTls(at()),
            CallError::Untrusted(at(), distrust(Distrust::UnknownIssuer)),
            CallError::NotManagementApi(at(), 200),
            CallError::Key,
            problem(401, "wrong-key"),
            problem(404, "no-such-bucket"),
        ] {
            assert!(!stays.is_transient(), "{stays}");
        }
        assert!(problem(404, "no-such-bucket").no_bucket());
        assert!(!problem(404, "no-such-endpoint").no_bucket());
        assert_eq!(problem(401, "wrong-key").to_string(), "a sentence (request 7)");
        let CallError::Problem(mut hinting) = problem(401, "link-over") else {
            panic!("no problem")
        };
        hinting.hint = Some("ask for a new one".to_owned());
        let describe_problem = CallError::Problem(hinting).to_string();
        assert_eq!(describe_problem, "a sentence: ask for a new one (request 7)");
    }

    #[test]
    fn errors_of_a_handshake_say_which_url_to_write() {
        let endpoint = crate::remote::management_url("https://127.0.0.1:9001").expect("valid");
        let client = HttpClient::new(endpoint.clone(), endpoint, None).expect("a client");
        let describe_problem = |error| CallError::of_http(&client, error).to_string();
        assert!(describe_problem(HttpError::NotTls).contains("use http://"));
        assert!(describe_problem(Distrust::UnknownIssuer.into()).contains("--ca"));
        assert!(describe_problem(Distrust::OtherName.into()).contains("another name"));
    }
}

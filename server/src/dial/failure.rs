//! Why a call to a running server failed: one sentence each, that says what to do.

use std::error::Error;
use std::io;

use coffer_mgmt_api::Problem;
use tokio_rustls::rustls::{self, CertificateError, InvalidMessage};

use crate::endpoint::Endpoint;
use crate::failure::{Failure, chain};

/// A call that failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    /// No server listens there, or the host name does not resolve.
    #[error(
        "no server answers at {0} ({1}): start it, or name the URL of its management port with \
         --endpoint"
    )]
    Unreachable(String, String),
    /// No answer within the time.
    #[error(
        "{0} did not answer within {1} s: see whether the server is overloaded, then try again"
    )]
    Slow(String, u64),
    /// The answer is not HTTP.
    #[error("{0} does not speak plain HTTP: if it speaks TLS, write https://, and check the port")]
    NotHttp(String),
    /// The answer is not TLS.
    #[error("{0} does not speak TLS: if the server has no certificate, write http://")]
    NotTls(String),
    /// The certificate is not trusted.
    #[error("the certificate of {0} is not trusted: {1}")]
    Untrusted(String, &'static str),
    /// A response, but not from the management API.
    #[error(
        "{0} answered with status {1}, but is not the management port of Coffer: name that port \
         with --endpoint; it is 9001 unless configured otherwise"
    )]
    Stranger(String, u16),
    /// The connection broke off.
    #[error("the connection to {0} broke off ({1}): try again, and see the server's log")]
    Broken(String, String),
    /// The key cannot be sent in a header.
    #[error(
        "the access key has characters that cannot be sent in a request: check the file or the \
         variables that it comes from"
    )]
    Key,
    /// The server refused.
    #[error("{}", told(.0))]
    Problem(Box<Problem>),
}

impl CallError {
    /// From an error of a TLS handshake.
    pub(crate) fn of_handshake(endpoint: &Endpoint, error: &io::Error) -> Self {
        let inner = error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>());
        match inner {
            Some(rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType)) => {
                Self::NotTls(endpoint.url())
            }
            Some(rustls::Error::InvalidCertificate(why)) => {
                Self::Untrusted(endpoint.url(), distrust(why))
            }
            _ => Self::Broken(endpoint.url(), chain(error)),
        }
    }

    /// From an error of the protocol.
    pub(crate) fn of_http(endpoint: &Endpoint, error: &hyper::Error) -> Self {
        if error.is_parse() {
            Self::NotHttp(endpoint.url())
        } else {
            Self::Broken(endpoint.url(), chain(error))
        }
    }

    /// From an error of an answer's body.
    pub(crate) fn of_body(endpoint: &Endpoint, error: &dyn Error) -> Self {
        Self::Broken(endpoint.url(), chain(error))
    }

    /// Whether the same call may succeed in a while: the server may be restarting or overloaded.
    pub(crate) fn may_pass(&self) -> bool {
        match self {
            Self::Unreachable(..) | Self::Slow(..) | Self::Broken(..) => true,
            Self::Problem(problem) => problem.status == 503,
            _ => false,
        }
    }

    /// Whether the server says that there is no such bucket.
    pub(crate) fn no_bucket(&self) -> bool {
        matches!(self, Self::Problem(problem) if problem.kind.ends_with(":no-such-bucket"))
    }
}

/// A problem in one line.
fn told(problem: &Problem) -> String {
    let Problem { detail, hint, request_id, .. } = problem;
    let hint = hint.as_ref().map(|hint| format!(": {hint}")).unwrap_or_default();
    format!("{detail}{hint} (request {request_id})")
}

/// What is wrong with a certificate, and what to do.
fn distrust(why: &CertificateError) -> &'static str {
    match why {
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            "it is for another name; use a name or address that it contains"
        }
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            "it has expired; give the server a new one, or set the clock right"
        }
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "it is not valid yet; set the clock right"
        }
        _ => "name the certificate of its issuer with --ca",
    }
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        Self::failed(error.to_string())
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
            let problem = Problem { kind, title, status, detail, request_id, hint, field };
            CallError::Problem(Box::new(problem))
        };
        for passes in [
            CallError::Unreachable(at(), "refused".to_owned()),
            CallError::Slow(at(), 30),
            CallError::Broken(at(), "reset".to_owned()),
            problem(503, "unavailable"),
        ] {
            assert!(passes.may_pass(), "{passes}");
        }
        for stays in [
            CallError::NotHttp(at()),
            CallError::NotTls(at()),
            CallError::Untrusted(at(), distrust(&CertificateError::UnknownIssuer)),
            CallError::Stranger(at(), 200),
            CallError::Key,
            problem(401, "wrong-key"),
            problem(404, "no-such-bucket"),
        ] {
            assert!(!stays.may_pass(), "{stays}");
        }
        assert!(problem(404, "no-such-bucket").no_bucket());
        assert!(!problem(404, "no-such-endpoint").no_bucket());
        assert_eq!(problem(401, "wrong-key").to_string(), "a sentence (request 7)");
        let CallError::Problem(mut hinting) = problem(401, "link-over") else {
            panic!("no problem")
        };
        hinting.hint = Some("ask for a new one".to_owned());
        let told = CallError::Problem(hinting).to_string();
        assert_eq!(told, "a sentence: ask for a new one (request 7)");
    }

    #[test]
    fn errors_of_a_handshake_say_which_url_to_write() {
        let endpoint = Endpoint::parse("https://127.0.0.1:9001").expect("valid");
        let told = |error| CallError::of_handshake(&endpoint, &io::Error::other(error)).to_string();
        let plain = rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType);
        assert!(told(plain).contains("write http://"));
        let unknown = rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer);
        assert!(told(unknown).contains("--ca"));
        let name = rustls::Error::InvalidCertificate(CertificateError::NotValidForName);
        assert!(told(name).contains("another name"));
        assert!(told(rustls::Error::DecryptError).contains("broke off"));
    }
}

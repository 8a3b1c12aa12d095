//! S3 requests: formats and signs their heads, and makes single calls that prepare a run.

use std::fmt;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use coffer_mgmt_api::signature::{self, Signer, Unsigned};
use coffer_runtime::SystemClock;
use coffer_types::Clock;

use super::http::{Connection, ExchangeError, Sink};
use super::listing::error_code;
use super::presign::Presigner;
use super::tls::Tls;

/// The key pair that signs requests.
#[derive(Clone)]
pub struct Credentials {
    /// Access key id.
    pub access_key: String,
    /// Secret key.
    pub secret_key: String,
    /// Present for a temporary key.
    pub session_token: Option<String>,
}

/// A server on this machine.
#[derive(Clone)]
pub struct Endpoint {
    /// Its address; only loopback addresses are accepted.
    pub address: SocketAddr,
    /// The key pair that signs requests; without it they are anonymous.
    pub credentials: Option<Credentials>,
    /// The region signed for.
    pub region: String,
    /// `None` for plain HTTP.
    pub tls: Option<Tls>,
}

/// Why an endpoint was refused.
#[derive(Debug, thiserror::Error)]
pub enum InvalidEndpoint {
    /// Not `http://ADDRESS:PORT`.
    #[error("an endpoint is http://ADDRESS:PORT, not {0:?}")]
    Form(String),
    /// Not on this machine.
    #[error("{0} is not a loopback address: only servers on this machine are measured")]
    Elsewhere(SocketAddr),
}

impl Endpoint {
    /// Parses `http://127.0.0.1:9000`; the scheme may be left out.
    pub fn parse_address(text: &str) -> Result<SocketAddr, InvalidEndpoint> {
        let form = || InvalidEndpoint::Form(text.to_owned());
        let bare = text.strip_prefix("http://").unwrap_or(text).trim_end_matches('/');
        let bare = bare.replace("localhost:", "127.0.0.1:");
        let address: SocketAddr = bare.parse().map_err(|_| form())?;
        if !address.ip().is_loopback() {
            return Err(InvalidEndpoint::Elsewhere(address));
        }
        Ok(address)
    }
}

/// The line and fields of one request.
#[derive(Clone, Copy, Default)]
pub struct Request<'a> {
    /// `GET`, `PUT` and so on.
    pub method: &'a str,
    /// Encoded path.
    pub path: &'a str,
    /// Encoded query in canonical order, without the question mark.
    pub query: &'a str,
    /// The body.
    pub body: &'a [u8],
    /// Other headers, covered by the signature; names in lower case.
    pub headers: &'a [(&'a str, &'a str)],
    /// The body is in chunks with a trailer, and not signed.
    pub chunked: bool,
}

/// Whether the signature covers the payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum PayloadSigning {
    /// `UNSIGNED-PAYLOAD`.
    Unsigned,
    /// The payload's SHA-256 is sent and signed.
    Signed,
    /// The signature is in the URL, and does not cover the payload.
    Presigned,
}

/// Formats and signs requests to one endpoint. Cheap to clone, for one thread.
#[derive(Clone)]
pub struct Client {
    inner: Rc<Inner>,
}

struct Inner {
    address: SocketAddr,
    tls: Option<Tls>,
    host: String,
    signer: Option<Signer>,
    presigner: Option<Presigner>,
    signing: PayloadSigning,
}

/// Why a single call failed.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The exchange failed below HTTP.
    #[error(transparent)]
    Exchange(#[from] ExchangeError),
    /// No answer in time.
    #[error("no answer within {0:?}")]
    Timeout(Duration),
    /// An answer whose status is not 2xx.
    #[error("status {status} {code}")]
    Status {
        /// Status code.
        status: u16,
        /// S3's code, if the body named one.
        code: String,
    },
    /// An answer that lacks something it must contain.
    #[error("the answer has no {0}")]
    Without(&'static str),
}

impl Client {
    /// For S3 at this endpoint.
    pub fn new(endpoint: &Endpoint, signing: PayloadSigning) -> Self {
        Self::of_service(endpoint, signing, "s3")
    }

    /// For another service at this endpoint.
    pub fn of_service(endpoint: &Endpoint, signing: PayloadSigning, service: &'static str) -> Self {
        let signer = endpoint.credentials.as_ref().map(|credentials| {
            let Credentials { access_key, secret_key, session_token } = credentials;
            Signer::new(access_key, secret_key, &endpoint.region, service)
                .with_session_token(session_token.as_deref())
        });
        let presigner = endpoint
            .credentials
            .as_ref()
            .filter(|_| signing == PayloadSigning::Presigned)
            .map(|it| Presigner::new(it, &endpoint.region, SystemClock::new().wall()));
        Self {
            inner: Rc::new(Inner {
                presigner,
                address: endpoint.address,
                tls: endpoint.tls.clone(),
                host: endpoint.address.to_string(),
                signer,
                signing,
            }),
        }
    }

    /// A connection that is opened when first used.
    pub fn connection(&self, buffer: usize) -> Connection {
        Connection::new(self.inner.address, buffer).with_tls(self.inner.tls.clone())
    }

    /// Formats a request's head into `out`, which is emptied first.
    pub fn head(&self, request: Request<'_>, out: &mut Vec<u8>) {
        let inner = &*self.inner;
        let Request { method, path, query, body, headers, chunked } = request;
        out.clear();
        let presigned = inner.presigner.as_ref().map(|it| it.query(request, &inner.host));
        let query = presigned.as_deref().unwrap_or(query);
        let mark = if query.is_empty() { "" } else { "?" };
        for part in [method, " ", path, mark, query, " HTTP/1.1\r\nhost: ", &inner.host, "\r\n"] {
            out.extend_from_slice(part.as_bytes());
        }
        if !body.is_empty() || method == "PUT" || method == "POST" {
            out.extend_from_slice(format!("content-length: {}\r\n", body.len()).as_bytes());
        }
        for (name, value) in headers {
            for part in [name, ": ", value, "\r\n"] {
                out.extend_from_slice(part.as_bytes());
            }
        }
        if let Some(signer) = inner.signer.as_ref().filter(|_| presigned.is_none()) {
            let body = match inner.signing {
                _ if chunked => "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
                PayloadSigning::Unsigned | PayloadSigning::Presigned => "UNSIGNED-PAYLOAD",
                PayloadSigning::Signed => &signature::hash(body),
            };
            let (target, host) = (&format!("{path}?{query}"), &inner.host);
            let unsigned = Unsigned { method, target, host, headers, body };
            let signed =
                signer.sign(unsigned, SystemClock::new().wall()).expect("a request of ours");
            let token = signer.session_token().map(|it| (signature::TOKEN_HEADER, it.to_owned()));
            for (name, value) in signed.into_pairs().into_iter().chain(token) {
                for part in [name, ": ", &value, "\r\n"] {
                    out.extend_from_slice(part.as_bytes());
                }
            }
        }
        out.extend_from_slice(b"\r\n");
    }

    /// Makes one call on a connection of its own. Returns the body of the answer if the status is
    /// 2xx.
    pub async fn call(&self, request: Request<'_>, limit: Duration) -> Result<Vec<u8>, CallError> {
        self.call_on(&mut self.connection(0), request, limit).await
    }

    /// Makes one call. Returns the body of the answer if the status is 2xx.
    pub async fn call_on(
        &self,
        connection: &mut Connection,
        request: Request<'_>,
        limit: Duration,
    ) -> Result<Vec<u8>, CallError> {
        let mut head = Vec::new();
        self.head(request, &mut head);
        let mut text = Text::default();
        let has_body = request.method != "HEAD";
        let exchange = connection.exchange(&head, request.body, has_body, &mut text);
        let answer = tokio::time::timeout(limit, exchange)
            .await
            .map_err(|_| CallError::Timeout(limit))??;
        if (200..300).contains(&answer.status) {
            return Ok(text.0);
        }
        let code = error_code(&text.0).unwrap_or_default();
        Err(CallError::Status { status: answer.status, code })
    }

    /// Creates a bucket, unless it exists.
    pub async fn create_bucket(&self, bucket: &str, limit: Duration) -> Result<(), CallError> {
        let path = format!("/{bucket}");
        let request = Request { method: "PUT", path: &path, ..Request::default() };
        match self.call(request, limit).await {
            Err(CallError::Status { code, .. })
                if code == "BucketAlreadyOwnedByYou" || code == "BucketAlreadyExists" =>
            {
                Ok(())
            }
            other => other.map(|_| ()),
        }
    }
}

/// Percent-encodes everything except unreserved characters; slashes only if `slashes` is set.
pub(super) fn uri_encode(text: &str, slashes: bool, out: &mut String) {
    for byte in text.bytes() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => {
                out.push(char::from(byte));
            }
            b'/' if !slashes => out.push('/'),
            _ => fmt::write(out, format_args!("%{byte:02X}")).expect("a String takes any text"),
        }
    }
}

/// Keeps a body, up to 1 MiB of it.
#[derive(Default)]
struct Text(Vec<u8>);

impl Sink for Text {
    fn take(&mut self, _status: u16, bytes: &[u8]) {
        let room = (1_usize << 20).saturating_sub(self.0.len());
        self.0.extend_from_slice(&bytes[..bytes.len().min(room)]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_this_machine_is_measured() {
        assert!(Endpoint::parse_address("http://127.0.0.1:9000").is_ok());
        assert!(Endpoint::parse_address("http://localhost:9000/").is_ok());
        assert!(Endpoint::parse_address("[::1]:9000").is_ok());
        assert!(Endpoint::parse_address("http://10.0.0.1:9000").is_err());
        assert!(Endpoint::parse_address("https://127.0.0.1:9000").is_err());
    }

    #[test]
    fn a_head_carries_length_date_and_signature() {
        let endpoint = Endpoint {
            address: "127.0.0.1:9000".parse().expect("an address"),
            credentials: Some(Credentials {
                access_key: "key".to_owned(),
                secret_key: "secret".to_owned(),
                session_token: None,
            }),
            region: "us-east-1".to_owned(),
            tls: None,
        };
        let mut head = Vec::new();
        let request = Request {
            method: "PUT",
            path: "/b/k",
            query: "x=1",
            body: b"abc",
            headers: &[("x-amz-checksum-crc32", "NSRBwg==")],
            chunked: false,
        };
        Client::new(&endpoint, PayloadSigning::Signed).head(request, &mut head);
        let head = String::from_utf8(head).expect("ASCII");
        assert!(head.starts_with("PUT /b/k?x=1 HTTP/1.1\r\nhost: 127.0.0.1:9000\r\n"), "{head}");
        assert!(head.contains("content-length: 3\r\n"), "{head}");
        assert!(head.contains("\r\nx-amz-checksum-crc32: NSRBwg==\r\n"), "{head}");
        assert!(head.contains("x-amz-content-sha256: ba7816bf8f01cfea"), "{head}");
        assert!(head.contains("authorization: AWS4-HMAC-SHA256 Credential=key/"), "{head}");
        assert!(head.ends_with("\r\n\r\n"), "{head}");
    }
}

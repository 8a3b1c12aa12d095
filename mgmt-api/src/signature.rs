//! How a request is signed: AWS signature version 4 in the `Authorization` header, with an access
//! key of the store and the service name `coffer`, so that a signature made for S3 is not valid
//! here.
//!
//! The signature covers the method, the path as it is sent, the query, the headers that it names,
//! and the SHA-256 of the body. [`Signer`] signs with the library of AWS, also for S3; [`Claim`]
//! verifies with the library that verifies S3 requests.
//!
//! Invariants, for the verifier: `host`, `x-amz-date` and `x-amz-content-sha256` are covered and
//! occur once; the hash of the body is always required, not replaced by `UNSIGNED-PAYLOAD`; the
//! date is within [`SKEW_MAX`] of now and matches the credential's scope; any region is accepted;
//! signatures are compared in constant time.

mod presign;
mod signer;

use std::time::Duration;

use coffer_types::Timestamp;
use s3s_sigv4::{AmzDate, AuthorizationV4, Payload};
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

pub use self::presign::PresignedGet;
pub use self::signer::{SignedHeaders, Signer, Unsigned};

/// The service that a signature is made for.
pub const SERVICE: &str = "coffer";
/// The region that our own client names.
pub const REGION: &str = "us-east-1";
/// The algorithm, as headers name it.
pub const ALGORITHM: &str = "AWS4-HMAC-SHA256";
/// How far the clocks of both sides may be apart.
pub const SKEW_MAX: Duration = Duration::from_mins(15);
/// When the request was signed: `YYYYMMDDThhmmssZ`.
pub const DATE_HEADER: &str = "x-amz-date";
/// SHA-256 of the body, 64 lower-case hexadecimal digits.
pub const BODY_HEADER: &str = "x-amz-content-sha256";
/// The header with the session token of a temporary key.
pub const TOKEN_HEADER: &str = "x-amz-security-token";

const HOST_HEADER: &str = "host";
const AUTHORIZATION_HEADER: &str = "authorization";
/// The headers that a signature has to cover, in the order in which they are signed.
const COVERED: [&str; 3] = [HOST_HEADER, BODY_HEADER, DATE_HEADER];

/// Why a request is refused even before its access key is looked up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The request is not signed.
    #[error("the request is not signed: sign it with an access key of this store")]
    Anonymous,
    /// The `Authorization` header is not one of signature version 4, or occurs twice.
    #[error("the request must have one Authorization header, with an AWS signature of version 4")]
    Malformed,
    /// It was made for another service.
    #[error("the signature is for another service: sign for the service \"coffer\"")]
    Service,
    /// A header is missing, occurs twice, or is not covered.
    #[error("the request must have exactly one header {0}, covered by the signature")]
    Header(&'static str),
    /// The date does not parse, or does not match the scope.
    #[error("the header x-amz-date is not valid, or not on the day that the signature names")]
    Date,
    /// The hash of the body is not 64 lower-case hexadecimal digits.
    #[error(
        "the header x-amz-content-sha256 must be the SHA-256 of the body as hexadecimal digits"
    )]
    Body,
    /// Signed too long ago, or in the future.
    #[error("the request time is more than 15 minutes from the server's: check both clocks")]
    Skewed,
}

/// The head of a received request, on the server's side.
#[derive(Clone, Debug)]
pub struct Head<'a> {
    /// The method.
    pub method: &'a str,
    /// The path, as received.
    pub path: &'a str,
    /// The query without its `?`, as received; empty if there is none.
    pub query: &'a str,
    /// All headers with a value that is text, names in lower case.
    pub headers: Vec<(&'a str, &'a str)>,
}

impl<'a> Head<'a> {
    /// The value of a header, if it occurs exactly once.
    fn once(&self, name: &str) -> Option<&'a str> {
        let mut found = self.headers.iter().filter(|(have, _)| *have == name);
        let (_, value) = found.next()?;
        found.next().is_none().then_some(*value)
    }

    fn has(&self, name: &str) -> bool {
        self.headers.iter().any(|(have, _)| *have == name)
    }
}

/// What a signed request claims: who sent it, when, and which body. It can be trusted only after
/// [`Claim::is_signed_with`] returned true, and the body only after [`Claim::covers_body`] did.
#[derive(Debug)]
pub struct Claim<'a> {
    head: &'a Head<'a>,
    authorization: AuthorizationV4<'a>,
    date: AmzDate,
    body: &'a str,
}

impl<'a> Claim<'a> {
    /// Reads the claim of a request. This does not verify the signature yet.
    pub fn read(head: &'a Head<'a>, now: Timestamp) -> Result<Self, Refused> {
        if !head.has(AUTHORIZATION_HEADER) {
            return Err(Refused::Anonymous);
        }
        let authorization = head.once(AUTHORIZATION_HEADER).ok_or(Refused::Malformed)?;
        let authorization =
            AuthorizationV4::parse(authorization).map_err(|_| Refused::Malformed)?;
        let ascending = authorization.signed_headers.is_sorted_by(|left, right| left < right);
        if authorization.algorithm != ALGORITHM || !ascending {
            return Err(Refused::Malformed);
        }
        if authorization.credential.aws_service != SERVICE {
            return Err(Refused::Service);
        }
        for name in COVERED {
            if head.once(name).is_none() || !authorization.signed_headers.contains(&name) {
                return Err(Refused::Header(name));
            }
        }
        let date = head.once(DATE_HEADER).ok_or(Refused::Date)?;
        let date = AmzDate::parse(date).map_err(|_| Refused::Date)?;
        if date.fmt_date().as_str() != authorization.credential.date {
            return Err(Refused::Date);
        }
        let body = head.once(BODY_HEADER).filter(|text| is_hash(text)).ok_or(Refused::Body)?;
        let seconds = date.to_time().ok_or(Refused::Date)?.as_second();
        let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        if seconds.abs_diff(now) > SKEW_MAX.as_secs() {
            return Err(Refused::Skewed);
        }
        Ok(Self { head, authorization, date, body })
    }

    /// The id of the access key that it names.
    pub fn access_key(&self) -> &'a str {
        self.authorization.credential.access_key_id
    }

    /// Whether the holder of this secret signed it.
    pub fn is_signed_with(&self, secret: &str) -> bool {
        let names = self.authorization.signed_headers.iter();
        let headers: Vec<(&str, &str)> = names
            .flat_map(|name| self.head.headers.iter().filter(move |(have, _)| have == name))
            .copied()
            .collect();
        let Head { method, path, query, .. } = *self.head;
        let covered = Covered { method, path, query, headers: &headers, body: self.body };
        let region = self.authorization.credential.aws_region;
        let expected = covered.signature(&self.date, region, secret);
        expected.as_bytes().ct_eq(self.authorization.signature.as_bytes()).into()
    }

    /// Identifies the signed request without revealing its signature. A valid signature has only
    /// one spelling, so a replay cannot get another fingerprint.
    pub fn fingerprint(&self) -> [u8; 32] {
        Sha256::digest(self.authorization.signature.as_bytes()).into()
    }

    /// The SHA-256 that the body must have, for checking a body that is streamed.
    pub fn body_hash(&self) -> &'a str {
        self.body
    }

    /// Whether this is the body that was signed.
    pub fn covers_body(&self, body: &[u8]) -> bool {
        hash(body).as_bytes().ct_eq(self.body.as_bytes()).into()
    }
}

/// Everything that a signature covers. Client and server both compute the signature from this.
struct Covered<'a> {
    method: &'a str,
    path: &'a str,
    query: &'a str,
    headers: &'a [(&'a str, &'a str)],
    body: &'a str,
}

impl Covered<'_> {
    fn signature(&self, date: &AmzDate, region: &str, secret: &str) -> String {
        let Self { method, path, query, headers, body } = *self;
        let query: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
        let payload = Payload::SingleChunk(body);
        let canonical = s3s_sigv4::create_canonical_request_with_raw_uri_path(
            method, path, &query, headers, payload,
        );
        let text = s3s_sigv4::create_string_to_sign(&canonical, date, region, SERVICE);
        s3s_sigv4::calculate_signature(&text, secret, date, region, SERVICE)
    }
}

/// The value of [`BODY_HEADER`] for a body.
pub fn hash(body: &[u8]) -> String {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let digit = |value: u8| char::from(DIGITS[usize::from(value)]);
    Sha256::digest(body).iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}

fn is_hash(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|c| matches!(c, b'0'..=b'9' | b'a'..=b'f'))
}

#[cfg(test)]
mod tests;

//! How a request is signed: AWS signature version 4 in the `Authorization` header, with an access
//! key of the store and the service name `coffer`, so that a signature made for S3 is not valid
//! here.
//!
//! The signature covers the method, the path as it is sent, the query, the headers that it names,
//! and the SHA-256 of the body. [`Signer`] signs with the library of AWS, also for S3; [`Claim`]
//! verifies with `coffer_sigv4`.
//!
//! Invariants, for the verifier: `host`, `x-amz-date` and `x-amz-content-sha256` are covered and
//! occur once; the hash of the body is always required, not replaced by `UNSIGNED-PAYLOAD`; the
//! date is within [`SKEW_MAX`] of now and matches the credential's scope; any region is accepted;
//! signatures are compared in constant time.

mod presign;
mod signer;

pub use coffer_sigv4::{ALGORITHM, SKEW_MAX};
use coffer_sigv4::{Authorization, Headers, Request, SigningTime};
use coffer_types::Timestamp;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

pub use self::presign::PresignedGet;
pub use self::signer::{SignedHeaders, Signer, Unsigned};

/// The service that a signature is made for.
pub const SERVICE: &str = "coffer";
/// The region that our own client names.
pub const REGION: &str = "us-east-1";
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
    authorization: Authorization<'a>,
    date: SigningTime,
    body: &'a str,
}

impl<'a> Claim<'a> {
    /// Reads the claim of a request. This does not verify the signature yet.
    pub fn read(head: &'a Head<'a>, now: Timestamp) -> Result<Self, Refused> {
        if !head.has(AUTHORIZATION_HEADER) {
            return Err(Refused::Anonymous);
        }
        let authorization = head.once(AUTHORIZATION_HEADER).ok_or(Refused::Malformed)?;
        let authorization = Authorization::parse(authorization).ok_or(Refused::Malformed)?;
        if authorization.algorithm() != ALGORITHM || !authorization.has_sorted_headers() {
            return Err(Refused::Malformed);
        }
        if authorization.service() != SERVICE {
            return Err(Refused::Service);
        }
        for name in COVERED {
            if head.once(name).is_none() || !authorization.covers(name) {
                return Err(Refused::Header(name));
            }
        }
        let date = head.once(DATE_HEADER).ok_or(Refused::Date)?;
        let date = SigningTime::parse(date).ok_or(Refused::Date)?;
        if !authorization.is_scoped_to(&date) {
            return Err(Refused::Date);
        }
        let body = head.once(BODY_HEADER).filter(|text| is_hash(text)).ok_or(Refused::Body)?;
        if !date.is_valid() {
            return Err(Refused::Date);
        }
        if !date.is_near(now) {
            return Err(Refused::Skewed);
        }
        Ok(Self { head, authorization, date, body })
    }

    /// The id of the access key that it names.
    pub fn access_key(&self) -> &'a str {
        self.authorization.access_key()
    }

    /// Whether the holder of this secret signed it.
    pub fn is_signed_with(&self, secret: &str) -> bool {
        let Head { method, path, query, .. } = *self.head;
        let headers = Headers::List(&self.head.headers);
        let request = Request { method, path, query, headers, body_sha256: Some(self.body) };
        self.authorization.verify(&request, &self.date, secret)
    }

    /// Identifies the signed request without revealing its signature. A valid signature has only
    /// one spelling, so a replay cannot get another fingerprint.
    pub fn fingerprint(&self) -> [u8; 32] {
        Sha256::digest(self.authorization.signature().as_bytes()).into()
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

/// The value of [`BODY_HEADER`] for a body.
pub fn hash(body: &[u8]) -> String {
    hex_simd::encode_to_string(Sha256::digest(body), hex_simd::AsciiCase::Lower)
}

fn is_hash(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|c| matches!(c, b'0'..=b'9' | b'a'..=b'f'))
}

#[cfg(test)]
mod tests;

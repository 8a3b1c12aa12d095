//! What is wrong with the way a request is signed.
//!
//! The protocol library verifies signatures, but reports many that it cannot parse as an invalid
//! request. After it has refused a request, [`Signed::refusal`] finds the error that S3 would
//! return. Codes: "Error responses" of the S3 API reference,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html>.

use coffer_http_common::budget::OBJECT_MAX;
use hyper::header::{AUTHORIZATION, DATE, HeaderMap, HeaderName, HeaderValue};
use s3s::dto::{self, TimestampFormat};
use s3s_sigv4::AuthorizationV4;

use super::presigned::{self, Version};
use super::{mend, normalize};
use crate::config::Region;
use crate::convert;
use crate::error::{Code, Failure, too_large};
use crate::wire;

const BUCKET_REGION: HeaderName = HeaderName::from_static("x-amz-bucket-region");
const CONTENT_SHA256: HeaderName = HeaderName::from_static("x-amz-content-sha256");
const DATE_OF_AMAZON: HeaderName = HeaderName::from_static("x-amz-date");
const TRAILER: HeaderName = HeaderName::from_static("x-amz-trailer");

/// Headers that [`Signed::complete`] adds, which no signature covers.
pub(crate) const ADDED: [&str; 2] = ["x-amz-date", "x-amz-trailer"];

/// The parameters of a request that is signed in its query.
pub(crate) const PARAMETERS: [&str; 6] = [
    "X-Amz-Algorithm",
    "X-Amz-Credential",
    "X-Amz-Date",
    "X-Amz-Expires",
    "X-Amz-Signature",
    "X-Amz-SignedHeaders",
];

/// The message of S3 if one of [`PARAMETERS`] is missing.
pub(crate) const REQUIRED_IN_URL: &str = "Query-string authentication version 4 requires the \
    X-Amz-Algorithm, X-Amz-Credential, X-Amz-Signature, X-Amz-Date, X-Amz-SignedHeaders, and \
    X-Amz-Expires parameters.";

/// What `x-amz-content-sha256` may be instead of a SHA-256.
const PAYLOADS: [&str; 6] = [
    "UNSIGNED-PAYLOAD",
    "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
    "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
    "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER",
    "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD",
    "STREAMING-AWS4-ECDSA-P256-SHA256-PAYLOAD-TRAILER",
];

/// How the body of a request is sent, according to its signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Payload {
    /// In chunks, each signed.
    SignedChunks,
    /// Whole, with its SHA-256 in the signature.
    Hashed,
    /// Neither.
    Plain,
}

/// Marks an anonymous upload in unsigned chunks.
#[derive(Clone, Copy)]
pub(crate) struct AnonymousChunks {
    /// Without their framing.
    pub(crate) length: u64,
}

/// What a request says about its signature, kept until the signature was verified.
pub(crate) struct Signed {
    authorization: Option<HeaderValue>,
    hash: Option<HeaderValue>,
}

/// Where a scope is written.
#[derive(Clone, Copy)]
enum Place {
    Header,
    Query,
}

impl Signed {
    /// Reads it from the headers.
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        // An empty header counts as missing.
        let authorization = headers.get(AUTHORIZATION).filter(|it| !it.is_empty()).cloned();
        Self { authorization, hash: headers.get(CONTENT_SHA256).cloned() }
    }

    /// Adds what the library requires and S3 does not: `x-amz-date` if the time is only in `Date`
    /// (the signature covers the time either way), and `x-amz-trailer` if a body in unsigned chunks
    /// has no trailer to announce. Returns whether something was added. Removes an empty
    /// `Authorization`, which counts as missing.
    pub(crate) fn complete(&self, headers: &mut HeaderMap) -> bool {
        if headers.get(AUTHORIZATION).is_some_and(HeaderValue::is_empty) {
            headers.remove(AUTHORIZATION);
        }
        let is = |text: &[u8]| self.hash.as_ref().is_some_and(|hash| hash.as_bytes() == text);
        let mut added = false;
        if is(b"STREAMING-UNSIGNED-PAYLOAD-TRAILER") && !headers.contains_key(TRAILER) {
            headers.insert(TRAILER, HeaderValue::from_static(""));
            added = true;
        }
        let version_4 = |header: &HeaderValue| header.as_bytes().starts_with(b"AWS4-");
        if self.authorization.as_ref().is_some_and(version_4)
            && !headers.contains_key(DATE_OF_AMAZON)
            && let Some(date) = headers.get(DATE).and_then(as_date_of_amazon)
        {
            headers.insert(DATE_OF_AMAZON, date);
            added = true;
        }
        added
    }

    /// Removes the empty optional headers that a signature of version 4 does not cover. Some signers
    /// skip empty headers, and the library rejects every unsigned `x-amz-` header.
    pub(crate) fn drop_empty_unsigned(&self, query: Option<&str>, headers: &mut HeaderMap) {
        let in_header = || {
            let header =
                AuthorizationV4::parse(self.authorization.as_ref()?.to_str().ok()?).ok()?;
            Some(header.signed_headers.iter().map(|name| name.to_ascii_lowercase()).collect())
        };
        let signed: Option<Vec<String>> = match query.and_then(Version::of) {
            Some(Version::Two) => None,
            Some(Version::Four) => query.map(presigned::signed_headers),
            None => in_header(),
        };
        let Some(signed) = signed else { return };
        let is_dropped = |name: &&HeaderName| {
            headers.get_all(*name).iter().all(|value| normalize::counts_as_missing(name, value))
                && !signed.iter().any(|signed| signed == name.as_str())
        };
        let dropped: Vec<HeaderName> = headers.keys().filter(is_dropped).cloned().collect();
        for name in dropped {
            headers.remove(name);
        }
    }

    /// Whether there is a signature, in the headers or in the query.
    fn is_there(&self, query: Option<&str>) -> bool {
        self.authorization.is_some() || query.and_then(Version::of).is_some()
    }

    /// The access key that the signature names, whether or not it is right.
    pub(crate) fn claimed_key(&self, query: Option<&str>) -> Option<String> {
        let mut pairs = form_urlencoded::parse(query.unwrap_or_default().as_bytes());
        let in_query =
            pairs.find(|(name, _)| name == "X-Amz-Credential" || name == "AWSAccessKeyId");
        let credential = in_query.as_ref().map(|(_, value)| &**value).or_else(|| {
            let header = self.authorization.as_ref()?.to_str().ok()?;
            header.strip_prefix("AWS ").or_else(|| Some(header.split_once("Credential=")?.1))
        });
        credential?.split(['/', ':']).next().map(str::to_owned)
    }

    /// The library decodes chunks only with a signature of version 4, and would store the lines between
    /// others. Returns them if Coffer can decode them instead, and rejects the rest.
    pub(crate) fn check_chunks(
        &self,
        query: Option<&str>,
        headers: &HeaderMap,
        is_document: bool,
    ) -> Result<Option<AnonymousChunks>, Failure> {
        let in_chunks = match &self.hash {
            Some(hash) => hash.as_bytes().starts_with(b"STREAMING-"),
            // The SDK for C++ sends the hash only with a signature.
            None => headers.contains_key(TRAILER) && mend::decoded_length(headers).is_some(),
        };
        let is_version_2 = || {
            matches!(query.and_then(Version::of), Some(Version::Two))
                || self.authorization.as_ref().is_some_and(|it| it.as_bytes().starts_with(b"AWS "))
        };
        if !in_chunks || (self.is_there(query) && !is_version_2()) {
            return Ok(None);
        }
        if is_version_2() || is_document || self.payload() == Payload::SignedChunks {
            let message = "This body in chunks needs a signature of version 4.";
            return Err(Failure::new(Code::InvalidRequest, message));
        }
        match mend::decoded_length(headers) {
            None => Err(Failure::of(Code::MissingContentLength)),
            Some(length) if length > OBJECT_MAX => Err(too_large(OBJECT_MAX)),
            Some(length) => Ok(Some(AnonymousChunks { length })),
        }
    }

    /// The SHA-256 that a request without a signature names is compared like a checksum, because
    /// the library looks at it only if it is signed.
    pub(crate) fn compare_hash(&self, query: Option<&str>, headers: &mut HeaderMap) {
        let Some(hash) = self.hash.as_ref().filter(|hash| hash.len() == 64) else {
            return;
        };
        let has_checksum = |headers: &HeaderMap| {
            headers.keys().any(|name| name.as_str().starts_with("x-amz-checksum-"))
        };
        if self.is_there(query) || has_checksum(headers) {
            return;
        }
        if let Ok(sum) = hex_simd::decode_to_vec(hash.as_bytes()) {
            let sum = base64_simd::STANDARD.encode_to_string(sum);
            let sum = HeaderValue::try_from(sum).expect("base64 is valid in headers");
            headers.insert(HeaderName::from_static("x-amz-checksum-sha256"), sum);
        }
    }

    /// How the body is sent.
    pub(crate) fn payload(&self) -> Payload {
        let hash = self.hash.as_ref().map_or(&b""[..], HeaderValue::as_bytes);
        if hash.starts_with(b"STREAMING-AWS4-") {
            Payload::SignedChunks
        } else if hash.len() == 64 {
            Payload::Hashed
        } else {
            Payload::Plain
        }
    }

    /// Whether the signature is of a kind that the library does not verify: made with another
    /// algorithm, or over chunks sent to a presigned URL.
    pub(super) fn is_of_unknown_kind(&self, query: Option<&str>) -> bool {
        let query = query.unwrap_or_default();
        let hash = self.hash.as_ref().map_or(&b""[..], HeaderValue::as_bytes);
        match Version::of(query) {
            Some(Version::Two) => false,
            Some(Version::Four) => {
                let mut parameters = form_urlencoded::parse(query.as_bytes());
                let usual = ("X-Amz-Algorithm".into(), "AWS4-HMAC-SHA256".into());
                hash.starts_with(b"STREAMING-") || !parameters.any(|it| it == usual)
            }
            None => self.authorization.as_ref().is_some_and(|authorization| {
                authorization.as_bytes().starts_with(b"AWS4-ECDSA-")
                    || authorization.as_bytes().starts_with(b"AWS4-")
                        && hash.starts_with(b"STREAMING-AWS4-ECDSA-")
            }),
        }
    }

    /// The error for a request that was refused before its operation was known, if its signature is
    /// the reason.
    pub(crate) fn refusal(&self, query: Option<&str>, home: Option<&Region>) -> Option<Failure> {
        let in_query = form_urlencoded::parse(query.unwrap_or_default().as_bytes());
        let mut in_query = in_query.filter(|(name, _)| PARAMETERS.contains(&&**name));
        if let Some((_, signature)) = in_query.clone().find(|(name, _)| name == "X-Amz-Signature") {
            let credential = in_query.find(|(name, _)| name == "X-Amz-Credential")?.1;
            return Place::Query
                .check_scope(&credential, home)
                .and_then(|()| self.check_hash())
                .and_then(|()| check_signature(&signature))
                .err();
        }
        let authorization = self.authorization.as_ref()?;
        let mut checked = check_header(authorization, home);
        if authorization.as_bytes().starts_with(b"AWS4-") {
            checked = checked.and_then(|()| self.check_hash());
        }
        checked.err()
    }

    /// Measured: versity/versitygw#1352.
    fn check_hash(&self) -> Result<(), Failure> {
        let Some(hash) = &self.hash else {
            return Ok(());
        };
        let digit = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        let is_hash = hash.len() == 64 && hash.as_bytes().iter().all(digit);
        if is_hash || PAYLOADS.iter().any(|payload| hash == *payload) {
            return Ok(());
        }
        let message = format!("{CONTENT_SHA256} must be {} or a SHA-256.", PAYLOADS.join(", "));
        let value = String::from_utf8_lossy(hash.as_bytes());
        Err(Failure::argument("x-amz-content-sha256", &value, message))
    }
}

/// A signature that is incomplete, as in a link that was cut short in a mail, is reported as a
/// wrong one.
fn check_signature(signature: &str) -> Result<(), Failure> {
    let digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let whole = signature.len() == 64 && signature.bytes().all(digit);
    if whole { Ok(()) } else { Err(Failure::of(Code::SignatureDoesNotMatch)) }
}

/// Checks that an `Authorization` header can be parsed, and is for this service and region.
fn check_header(header: &HeaderValue, home: Option<&Region>) -> Result<(), Failure> {
    let text = header.to_str().map_err(|_| malformed("it is not ASCII."))?;
    let (kind, rest) = text.split_once(|c: char| c.is_ascii_whitespace()).unwrap_or((text, ""));
    if kind == "AWS" {
        let whole = rest.contains(':');
        return if whole { Ok(()) } else { Err(malformed("expecting AccessKeyId:Signature.")) };
    }
    if kind == "AWS4-ECDSA-P256-SHA256" {
        return Ok(());
    }
    if kind != "AWS4-HMAC-SHA256" {
        // Measured: danialfarid/ng-file-upload#615, versity/versitygw#1512. S3 repeats the value in
        // its error. It is left out here, because it may be a secret of another service.
        return Err(Failure::new(Code::InvalidArgument, "Unsupported Authorization Type.")
            .element("ArgumentName", "Authorization"));
    }
    let mut components = rest.split(',').map(str::trim);
    let mut component = |name: &str| components.next()?.strip_prefix(name)?.strip_prefix('=');
    let (credential, headers, signature) =
        (component("Credential"), component("SignedHeaders"), component("Signature"));
    let (Some(credential), Some(_), Some(signature), None) =
        (credential, headers, signature, components.next())
    else {
        return Err(malformed(
            "the authorization header requires three components: Credential, SignedHeaders, and \
             Signature.",
        ));
    };
    if signature.contains(|c: char| c.is_ascii_whitespace()) {
        return Err(malformed("the signature has spaces."));
    }
    Place::Header.check_scope(credential, home)
}

fn malformed(why: &str) -> Failure {
    Place::Header.refuse(why)
}

impl Place {
    /// Whether a credential is for this service and region.
    fn check_scope(self, credential: &str, home: Option<&Region>) -> Result<(), Failure> {
        let parts: Vec<_> = credential.split('/').collect();
        let [_, date, region, service, "aws4_request"] = parts[..] else {
            return Err(self.no_credential());
        };
        if date.len() != 8 || !date.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(self.no_credential());
        }
        if service != "s3" {
            let why = format!("incorrect service \"{service}\". This endpoint belongs to \"s3\".");
            return Err(self.refuse(&why));
        }
        let Some(home) = home.map(Region::as_str).filter(|home| *home != region) else {
            return Ok(());
        };
        // Clients that guess the region learn the right one from this answer.
        let header = HeaderValue::try_from(home).expect("letters, digits, hyphens");
        Err(self
            .refuse(&format!("the region '{region}' is wrong; expecting '{home}'"))
            .element("Region", home)
            .header(BUCKET_REGION, header))
    }

    fn no_credential(self) -> Failure {
        self.refuse(
            "the Credential is mal-formed; expecting \
             \"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".",
        )
    }

    fn refuse(self, why: &str) -> Failure {
        match self {
            Self::Header => Failure::new(
                Code::AuthorizationHeaderMalformed,
                format!("The authorization header is malformed; {why}"),
            ),
            Self::Query => Failure::new(
                Code::AuthorizationQueryParameters,
                format!("Error parsing the X-Amz-Credential parameter; {why}"),
            ),
        }
    }
}

/// Checks a request that is not signed. It fails if the query has parameters of a signature,
/// because it was then meant to be signed.
pub(crate) fn check_anonymous(query: Option<&str>) -> Result<(), Failure> {
    let names =
        || form_urlencoded::parse(query.unwrap_or_default().as_bytes()).map(|(name, _)| name);
    if names().any(|name| PARAMETERS.contains(&&*name)) {
        return Err(Failure::new(Code::AuthorizationQueryParameters, REQUIRED_IN_URL));
    }
    if names().any(|name| name == "AWSAccessKeyId") {
        return Err(incomplete_version_2_url());
    }
    if names().any(|name| name.starts_with("response-")) {
        let message =
            "Request specific response headers cannot be used for anonymous GET requests.";
        return Err(Failure::new(Code::InvalidRequest, message));
    }
    Ok(())
}

/// The error for a URL of version 2 in which a parameter is missing or repeated.
pub(crate) fn incomplete_version_2_url() -> Failure {
    let message = "Query-string authentication requires the Signature, Expires and AWSAccessKeyId \
        parameters";
    Failure::new(Code::AccessDenied, message)
}

/// Refuses a request that is signed in its headers, but does not have exactly one valid date. S3
/// answers 403 `AccessDenied` if it cannot read a date (aws/aws-sdk-js#120,
/// hubrick/vertx-s3-client#5). The library treats a repeated date as missing and reports all of
/// these as malformed; for signatures of version 2 it would use `Date` instead.
pub(crate) fn check_date(headers: &HeaderMap) -> Result<(), Failure> {
    if is_dated(headers) {
        return Ok(());
    }
    let message = "AWS authentication requires a valid Date or x-amz-date header";
    Err(Failure::new(Code::AccessDenied, message))
}

fn is_dated(headers: &HeaderMap) -> bool {
    let Some(authorization) = headers.get(AUTHORIZATION).map(HeaderValue::as_bytes) else {
        return true;
    };
    let mut dates = headers.get_all(DATE_OF_AMAZON).iter();
    let (date, again) = (dates.next(), dates.next());
    let (version_2, version_4) =
        (authorization.starts_with(b"AWS "), authorization.starts_with(b"AWS4-"));
    match date {
        _ if again.is_some() => false,
        Some(date) if version_2 => as_date_of_amazon(date).is_some(),
        Some(date) => !version_4 || is_compact_time(date.as_bytes()),
        None if version_2 || version_4 => {
            headers.get(DATE).is_some_and(|date| as_date_of_amazon(date).is_some())
        }
        None => true,
    }
}

/// The value of `Date` in the format of `x-amz-date`.
fn as_date_of_amazon(date: &HeaderValue) -> Option<HeaderValue> {
    if is_compact_time(date.as_bytes()) {
        return Some(date.clone());
    }
    let time = convert::read_http_date(date)?;
    let mut text = String::new();
    wire::push_iso8601(&mut text, time);
    // `2006-02-03T16:45:09.000Z`: without its punctuation, and without the fraction.
    HeaderValue::try_from(text.replace(['-', ':'], "").replace(".000", "")).ok()
}

/// Whether the library can read the time of a signature of version 2.
pub(super) fn has_plain_v2_date(headers: &HeaderMap) -> bool {
    let is_plain = |date| dto::Timestamp::parse(TimestampFormat::HttpDate, date).is_ok();
    match headers.get(DATE_OF_AMAZON) {
        Some(date) => is_compact_time(date.as_bytes()),
        None => headers.get(DATE).is_some_and(|date| date.to_str().is_ok_and(is_plain)),
    }
}

/// Writes the time of a signature of version 2 into `x-amz-date`, in the form that the library
/// reads.
pub(super) fn make_v2_date_plain(headers: &mut HeaderMap) {
    let date = headers.get(DATE_OF_AMAZON).or_else(|| headers.get(DATE));
    if let Some(plain) = date.and_then(as_date_of_amazon) {
        headers.insert(DATE_OF_AMAZON, plain);
    }
}

/// Whether the body is sent in `aws-chunked` encoding.
pub(crate) fn is_chunked(headers: &HeaderMap) -> bool {
    headers.get(CONTENT_SHA256).is_some_and(|hash| hash.as_bytes().starts_with(b"STREAMING-"))
}

/// Whether this looks like `20060203T164509Z`.
fn is_compact_time(text: &[u8]) -> bool {
    let fits = |(at, byte): (usize, &u8)| match at {
        8 => *byte == b'T',
        15 => *byte == b'Z',
        _ => byte.is_ascii_digit(),
    };
    text.len() == 16 && text.iter().enumerate().all(fits)
}

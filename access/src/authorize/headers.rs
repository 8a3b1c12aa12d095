//! What a protocol crate reports about a request, for the conditions of policies.

use std::sync::Arc;

use coffer_types::Timestamp;

/// The value of `s3:x-amz-content-sha256` if the signature does not cover the body.
pub const UNSIGNED_PAYLOAD: &str = "UNSIGNED-PAYLOAD";

/// The SHA-256 of an empty body.
const EMPTY_PAYLOAD: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// The headers of a request, and how it is signed. A protocol crate implements it.
pub trait Headers: Sync {
    /// The value of a header, by its name in lower case. A header that was sent must be returned
    /// whatever its length and bytes, or a Deny that names it would not apply.
    /// `x-amz-copy-source` is the decoded `bucket/key` of the object that is actually copied.
    fn header(&self, name: &str) -> Option<&str>;

    /// How the request is signed; `None` if it is anonymous, or its protocol has no signatures.
    fn signature(&self) -> Option<Signature> {
        None
    }

    /// Which parameters a listing was sent with; `None` if its input already says so.
    fn listing_parameters(&self) -> Option<ListingParameters> {
        None
    }

    /// A copy to keep, for operations that make further decisions while they run.
    fn retain(&self) -> Option<ApiHeaders> {
        None
    }
}

/// The parameters of a listing before defaults and limits are applied.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ListingParameters {
    /// Whether `prefix` was sent, even if empty.
    pub has_prefix: bool,
    /// Whether `delimiter` was sent, even if empty.
    pub has_delimiter: bool,
    /// The value of `max-keys`.
    pub max_keys: Option<f64>,
}

/// Where a request carries its signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuthType {
    /// In the `Authorization` header.
    Header,
    /// In the query: a presigned URL.
    Query,
    /// In the fields of a form.
    Post,
}

/// How a request is signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signature {
    /// Where the signature is.
    pub auth_type: AuthType,
    /// Whether it is of version 4, rather than 2.
    pub is_v4: bool,
    /// The signing time as `20261231T235959Z`. It is parsed only if a policy asks for the age.
    date: Option<[u8; 16]>,
}

impl Signature {
    /// What a console session counts as. The AWS console signs each request anew with version 4,
    /// so policies that require such signatures do not lock its users out.
    pub const FRESH: Self = Self { auth_type: AuthType::Header, is_v4: true, date: None };

    /// A signature of version 2.
    pub fn v2(auth_type: AuthType) -> Self {
        Self { auth_type, is_v4: false, date: None }
    }

    /// A signature of version 4 with this `x-amz-date`.
    pub fn v4(auth_type: AuthType, date: &[u8]) -> Self {
        // A malformed date must not pass for a fresh one.
        let date = date.trim_ascii().try_into().unwrap_or([0; 16]);
        Self { auth_type, is_v4: true, date: Some(date) }
    }

    /// Its age in milliseconds. That is infinite if the date is unreadable, and for a URL or form of
    /// version 2, which does not say when it was signed.
    pub(super) fn age(self, now: Timestamp) -> f64 {
        let Some(date) = self.date else {
            return if self.auth_type == AuthType::Header { 0.0 } else { f64::INFINITY };
        };
        let age = || {
            let signed: jiff::Timestamp = str::from_utf8(&date).ok()?.parse().ok()?;
            let now = i64::try_from(now.as_millis()).ok()?;
            // The client's clock may be ahead.
            u32::try_from((now - signed.as_millisecond()).max(0)).ok()
        };
        age().map_or(f64::INFINITY, f64::from)
    }
}

/// A request without headers that anybody may ask for.
impl Headers for () {
    fn header(&self, _name: &str) -> Option<&str> {
        None
    }
}

/// A copy of what policies can ask of a request, for deciding about it again.
#[derive(Debug)]
pub(super) struct RetainedHeaders {
    values: Vec<(&'static str, Box<str>)>,
    signature: Option<Signature>,
}

impl RetainedHeaders {
    pub(super) fn of(headers: &dyn Headers) -> Self {
        let values = crate::policy::header_names();
        let values = values.filter_map(|name| Some((name, headers.header(name)?.into())));
        Self { values: values.collect(), signature: headers.signature() }
    }
}

impl Headers for RetainedHeaders {
    fn header(&self, name: &str) -> Option<&str> {
        self.values.iter().find(|(known, _)| *known == name).map(|(_, value)| &**value)
    }

    fn signature(&self) -> Option<Signature> {
        self.signature
    }
}

/// The headers of a management API request. Cheap to clone. Empty values count as absent.
#[derive(Clone, Debug, Default)]
pub struct ApiHeaders {
    /// `User-Agent`.
    pub user_agent: Arc<str>,
    /// `Referer`.
    pub referer: Arc<str>,
    /// `x-amz-content-sha256`.
    pub content_sha256: Arc<str>,
    /// The decoded `bucket/key` of the source, if the request copies an object.
    pub copy_source: Option<Arc<str>>,
    /// The storage class that a copy writes, unless it is the default.
    pub storage_class: Option<&'static str>,
    /// Whether a copy replaces the metadata.
    pub replaces_metadata: bool,
    /// How it is signed.
    pub signature: Option<Signature>,
}

impl ApiHeaders {
    /// The headers of a simulated request from the same client: signed as an SDK signs it, or not
    /// at all. How the real request was authenticated says nothing about the simulated user.
    #[must_use]
    pub fn simulated(&self, is_signed: bool) -> Self {
        Self {
            content_sha256: if is_signed { EMPTY_PAYLOAD } else { "" }.into(),
            signature: is_signed.then_some(Signature::FRESH),
            ..self.clone()
        }
    }
}

impl Headers for ApiHeaders {
    fn header(&self, name: &str) -> Option<&str> {
        match name {
            "user-agent" => Some(&self.user_agent),
            "referer" => Some(&self.referer),
            "x-amz-content-sha256" => Some(&self.content_sha256),
            "x-amz-copy-source" => self.copy_source.as_deref(),
            "x-amz-storage-class" => self.storage_class,
            "x-amz-metadata-directive" => self.replaces_metadata.then_some("REPLACE"),
            _ => None,
        }
    }

    fn signature(&self) -> Option<Signature> {
        self.signature
    }

    fn retain(&self) -> Option<ApiHeaders> {
        Some(self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_age_of_a_signature_is_in_milliseconds_and_never_negative() {
        let now = Timestamp::from_millis(86_400_000 + 1_500);
        let age = |date: &str| Signature::v4(AuthType::Query, date.as_bytes()).age(now).to_string();
        assert_eq!(age("19700102T000000Z"), "1500");
        assert_eq!(age("19700102T000100Z"), "0");
        assert_eq!(age("yesterday"), "inf");
        assert_eq!(Signature::v2(AuthType::Header).age(now).to_string(), "0");
        assert_eq!(Signature::v2(AuthType::Post).age(now).to_string(), "inf");
    }
}

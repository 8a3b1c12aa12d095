//! Verifies a signature of version 4 over a request that is already in canonical form:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html>.
//!
//! Nothing is decoded, sorted or trimmed here. A request that would need it fails to verify, and so
//! goes to the library.

use std::sync::Arc;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::hmac;
use coffer_access::Secret;
use coffer_types::Timestamp;
use hex_simd::{AsOut, AsciiCase};
use hyper::http::request::Parts;
use s3s_sigv4::AmzDate;
use zeroize::Zeroizing;

use super::encoding::is_canonical;
use super::headers::RegularHeaders;
use super::presigned::PresignedQuery;
use super::signing_keys::{Fingerprint, SigningKeys};
use crate::auth::coverage::must_be_signed;
use crate::config::{CLOCK_SKEW_MAX_SECS, Region};
use crate::sha256::Sha256;
use crate::workarounds::chunks::Chain;

const SERVICE: &str = "s3";

/// What a request claims about its signature.
pub(super) struct Authorization<'a> {
    pub(super) access_key: &'a str,
    /// `DAY/REGION/s3/aws4_request`, where the day is that of `time`.
    scope: &'a str,
    region: &'a str,
    signed_headers: &'a str,
    signature: &'a str,
    time: AmzDate,
    pub(super) date: &'a str,
    /// In canonical form.
    query: &'a str,
    /// For how many seconds it is valid.
    lifetime: u32,
}

impl<'a> Authorization<'a> {
    pub(super) fn parse(headers: &RegularHeaders<'a>, query: &'a str) -> Option<Self> {
        let rest = headers.authorization.strip_prefix("AWS4-HMAC-SHA256 Credential=")?;
        let (credential, rest) = rest.split_once(',')?;
        let (signed_headers, rest) =
            rest.trim_ascii_start().strip_prefix("SignedHeaders=")?.split_once(',')?;
        let signature = rest.trim_ascii_start().strip_prefix("Signature=")?;
        Some(Self { signed_headers, signature, query, ..Self::scoped(credential, headers.date)? })
    }

    pub(super) fn presigned(url: &'a PresignedQuery<'a>) -> Option<Self> {
        Some(Self {
            signed_headers: &url.signed_headers,
            signature: url.signature,
            query: &url.canonical,
            lifetime: url.lifetime,
            ..Self::scoped(&url.credential, url.date)?
        })
    }

    fn scoped(credential: &'a str, date: &'a str) -> Option<Self> {
        let (access_key, scope) = credential.split_once('/')?;
        let time = AmzDate::parse(date).ok()?;
        let day = date.get(.."YYYYMMDD".len())?;
        let region =
            scope.strip_prefix(day)?.strip_prefix('/')?.strip_suffix("/s3/aws4_request")?;
        Some(Self {
            access_key,
            scope,
            region,
            signed_headers: "",
            signature: "",
            time,
            date,
            query: "",
            lifetime: CLOCK_SKEW_MAX_SECS,
        })
    }

    /// Whether it names the configured region, or any plain one if none is configured.
    pub(super) fn is_for(&self, home: Option<&Region>) -> bool {
        match home {
            Some(home) => self.region == home.as_str(),
            None => self.region.bytes().all(is_name_byte),
        }
    }

    pub(super) fn is_current(&self, now: Timestamp) -> bool {
        let signed = self.time.to_time().and_then(|time| u64::try_from(time.as_second()).ok());
        // `now` is rounded down, so the last second is left to the library.
        signed.is_some_and(|signed| {
            signed < now.as_secs() + u64::from(CLOCK_SKEW_MAX_SECS)
                && now.as_secs() < signed + u64::from(self.lifetime)
        })
    }

    /// Whether the signature was made over this request with this secret.
    pub(super) fn signs(
        &self,
        head: &Parts,
        headers: &RegularHeaders<'_>,
        secret: &Secret,
        keys: &SigningKeys,
    ) -> bool {
        let Some(request) = self.canonical_request(head, headers) else { return false };
        let mut digits = [0; 64];
        let hash = hex(&Sha256::checksum(&request), &mut digits);
        let text = ["AWS4-HMAC-SHA256", self.date, self.scope, hash].join("\n");
        let mut matches = |key: &hmac::Key| {
            let expected = hex(hmac::sign(key, text.as_bytes()).as_ref(), &mut digits);
            verify_slices_are_equal(expected.as_bytes(), self.signature.as_bytes()).is_ok()
        };
        let fingerprint = Fingerprint::of(self.scope, secret);
        if let Some(key) = keys.get(&fingerprint) {
            return matches(&key);
        }
        let key = s3s_sigv4::derive_signing_key(secret.expose(), &self.time, self.region, SERVICE);
        let key = Arc::new(hmac::Key::new(hmac::HMAC_SHA256, Zeroizing::new(key).as_slice()));
        let is_valid = matches(&key);
        // Only senders who know a secret can evict the keys of others.
        if is_valid {
            keys.insert(fingerprint, key);
        }
        is_valid
    }

    /// Verifies the chunk signatures that continue this signature.
    pub(super) fn chain(&self, secret: &Secret) -> Chain {
        Chain::new(secret.expose(), &self.time, (self.region, SERVICE), self.signature)
    }

    /// `None` if the request is not in canonical form, or a header that must be signed is not.
    fn canonical_request(&self, head: &Parts, headers: &RegularHeaders<'_>) -> Option<Vec<u8>> {
        let path = Some(head.uri.path()).filter(|path| is_canonical(path, true))?;
        let mut text = Vec::with_capacity(512);
        let mut push = |part: &[u8], end: u8| {
            text.extend_from_slice(part);
            text.push(end);
        };
        for line in [head.method.as_str(), path, self.query] {
            push(line.as_bytes(), b'\n');
        }
        let (mut previous, mut required_count, mut has_host) = ("", 0, false);
        for name in self.signed_headers.split(';') {
            // Names in lower case that ascend are distinct, so no header is counted twice.
            if name <= previous || !name.bytes().all(is_name_byte) || name == "authorization" {
                return None;
            }
            let value = headers.all.get(name)?.as_bytes();
            if has_excess_spaces(value) {
                return None;
            }
            push(name.as_bytes(), b':');
            push(value, b'\n');
            required_count += usize::from(must_be_signed(name));
            has_host |= name == "host";
            previous = name;
        }
        push(b"", b'\n');
        push(self.signed_headers.as_bytes(), b'\n');
        text.extend_from_slice(headers.payload_hash.as_bytes());
        (has_host && required_count == headers.required_count).then_some(text)
    }
}

fn hex<'a>(digest: &[u8], digits: &'a mut [u8; 64]) -> &'a str {
    hex_simd::encode_as_str(digest, digits.as_mut_slice().as_out(), AsciiCase::Lower)
}

fn is_name_byte(byte: u8) -> bool {
    matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-')
}

fn has_excess_spaces(value: &[u8]) -> bool {
    value.contains(&b' ') && value.split(|byte| *byte == b' ').any(<[u8]>::is_empty)
}

//! Requests with an AWS signature of version 4, for any region and service. The secret stays with the
//! client then.

use coffer_types::Timestamp;
use hyper::http::request::Parts;
use s3s_sigv4::{AmzDate, AuthorizationV4, Payload};
use subtle::ConstantTimeEq;

use crate::digest::{Algorithm, Digest};
use crate::failure::{Failure, Kind};
use crate::shared::Shared;

pub(super) const ALGORITHM: &str = "AWS4-HMAC-SHA256";
/// How many seconds the clocks of both sides may be apart.
const SKEW_MAX: u64 = 15 * 60;

pub(super) struct Signed {
    /// The id of the key; as an error, the one that was claimed.
    pub(super) key: Result<String, String>,
    /// What the body has to hash to, unless it is not signed.
    pub(super) body_sha256: Option<String>,
}

pub(super) fn verify(
    shared: &Shared,
    head: &Parts,
    authorization: &str,
    now: Timestamp,
) -> Result<Signed, Failure> {
    let refused = |why: &'static str| Failure::new(Kind::Unauthenticated, why);
    let header = |name: &str| head.headers.get(name)?.to_str().ok();
    let claim = AuthorizationV4::parse(authorization).ok();
    let covers = |it: &AuthorizationV4<'_>| it.signed_headers.contains(&"host");
    let claim = claim.filter(covers).ok_or_else(|| refused("the signature is malformed"))?;
    let is_near = |date: &AmzDate| {
        let seconds = date.to_time().map_or(0, jiff::Timestamp::as_second);
        seconds.abs_diff(now.as_secs().cast_signed()) <= SKEW_MAX
    };
    let date = header("x-amz-date").and_then(|date| AmzDate::parse(date).ok()).filter(is_near);
    let date = date.ok_or_else(|| refused("x-amz-date is missing, or over 15 minutes from now"))?;
    let body_sha256 = match header("x-amz-content-sha256") {
        Some("UNSIGNED-PAYLOAD") => None,
        Some(hash) => Some(hash.to_owned()),
        None => Some(Digest::of(Algorithm::Sha256, b"").hex),
    };
    let values = |name: &&'_ str| {
        let all = head.headers.get_all(*name).iter().filter_map(|value| value.to_str().ok());
        all.map(|value| ((*name).to_owned(), value)).collect::<Vec<_>>()
    };
    let headers: Vec<_> = claim.signed_headers.iter().flat_map(values).collect();
    let headers: Vec<_> = headers.iter().map(|(name, value)| (name.as_str(), *value)).collect();
    let query = head.uri.query().unwrap_or_default();
    let query: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    let payload = body_sha256.as_deref().map_or(Payload::Unsigned, Payload::SingleChunk);
    let (method, path) = (head.method.as_str(), head.uri.path());
    let canonical = s3s_sigv4::create_canonical_request_with_raw_uri_path(
        method, path, &query, headers, payload,
    );
    let (region, service) = (claim.credential.aws_region, claim.credential.aws_service);
    let text = s3s_sigv4::create_string_to_sign(&canonical, &date, region, service);
    let id = claim.credential.access_key_id.to_owned();
    let is_right = shared.access.secret_of(&id).is_some_and(|secret| {
        let own = s3s_sigv4::calculate_signature(&text, secret.expose(), &date, region, service);
        own.as_bytes().ct_eq(claim.signature.as_bytes()).into()
    });
    Ok(Signed { key: if is_right { Ok(id) } else { Err(id) }, body_sha256 })
}

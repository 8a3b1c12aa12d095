//! Requests with an AWS signature of version 4, for any region and service. The secret stays with the
//! client then.

use coffer_sigv4::{Authorization, Request, SigningTime};
use coffer_types::Timestamp;
use hyper::http::request::Parts;

use crate::digest::{Algorithm, Digest};
use crate::failure::{Failure, Kind};
use crate::shared::Shared;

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
    let claim = Authorization::parse(authorization).filter(|it| it.covers("host"));
    let claim = claim.ok_or_else(|| refused("the signature is malformed"))?;
    let date = header("x-amz-date").and_then(SigningTime::parse).filter(|date| date.is_near(now));
    let date = date.ok_or_else(|| refused("x-amz-date is missing, or over 15 minutes from now"))?;
    let body_sha256 = match header("x-amz-content-sha256") {
        Some("UNSIGNED-PAYLOAD") => None,
        Some(hash) => Some(hash.to_owned()),
        None => Some(Digest::of(Algorithm::Sha256, b"").hex),
    };
    let request = Request::new(head, body_sha256.as_deref());
    let id = claim.access_key().to_owned();
    let secret = shared.access.secret_of(&id);
    let is_right = secret.is_some_and(|secret| claim.verify(&request, &date, secret.expose()));
    Ok(Signed { key: if is_right { Ok(id) } else { Err(id) }, body_sha256 })
}

//! Who sent a request. A *token* is both halves of an access key, as `KEY:SECRET`.
//!
//! | `Authorization` | sent by |
//! |---|---|
//! | `TOKEN` | cargo |
//! | `Bearer TOKEN` | npm, uv |
//! | `Basic`, any user and the token as password | twine, pip |
//! | `Basic`, the key as user and its secret as password | curl, `docker login` |
//! | `AWS4-HMAC-SHA256 …` | `curl --aws-sigv4` |
//! | `Bearer PASS` | clients of images, which exchange their key for a pass that ends |

use std::time::Duration;

use aws_lc_rs::hmac;
use coffer_access::{AccessKey, Principal, Secret, Sent};
use coffer_types::Timestamp;
use hyper::header;
use hyper::http::request::Parts;
use subtle::ConstantTimeEq;

use super::signature;
use crate::failure::{Failure, Kind};
use crate::shared::Shared;
use crate::text::hex;

/// How long a pass is valid.
const PASS_LIFE: Duration = Duration::from_hours(1);
/// The pass of somebody who has no key.
const NOBODY: &str = "anonymous";

/// What a request has shown.
pub(crate) struct Credentials {
    pub(crate) principal: Principal,
    /// Whether it has a pass. An anonymous sender may have one.
    pub(crate) has_pass: bool,
    /// What a signature says about the body.
    pub(crate) body_sha256: Option<String>,
}

pub(crate) fn identify(
    shared: &Shared,
    head: &Parts,
    sent: &Sent,
    takes_pass: bool,
) -> Result<Credentials, Failure> {
    let nobody =
        Credentials { principal: Principal::Anonymous, has_pass: false, body_sha256: None };
    let Some(value) = head.headers.get(header::AUTHORIZATION) else { return Ok(nobody) };
    let value = value.to_str().unwrap_or_default().trim();
    let (scheme, rest) = value.split_once(' ').map_or(("", value), |(a, b)| (a, b.trim_start()));
    let has_pass = takes_pass && scheme.eq_ignore_ascii_case("bearer") && !rest.contains(':');
    let mut body_sha256 = None;
    let key = if scheme.eq_ignore_ascii_case("basic") {
        refuse_forms(head)?;
        let decoded = base64_simd::STANDARD.decode_to_vec(rest).unwrap_or_default();
        let text = String::from_utf8(decoded).unwrap_or_default();
        let password = text.split_once(':').map_or("", |(_, password)| password);
        by_token(shared, &text).or_else(|claimed| by_token(shared, password).map_err(|_| claimed))
    } else if scheme == signature::ALGORITHM {
        let signed = signature::verify(shared, head, value, sent.time)?;
        body_sha256 = signed.body_sha256;
        signed.key
    } else if has_pass && rest == NOBODY {
        return Ok(Credentials { has_pass, ..nobody });
    } else if has_pass {
        by_pass(shared, rest, sent.time)
    } else {
        by_token(shared, rest)
    };
    let principal = key.and_then(|key| shared.access.principal(&key, sent.time).ok_or(key));
    let principal = principal.map_err(|claimed| {
        shared.access.count_failed_authentication(sent, &claimed, "the key is wrong or has ended");
        let message = "the access key is unknown, locked or has ended, or its secret is wrong: a \
                       token is ACCESS-KEY:SECRET";
        let message = if has_pass {
            "the token has expired or is not valid: request a new one"
        } else {
            message
        };
        let is_token_invalid = takes_pass && scheme.eq_ignore_ascii_case("bearer");
        Failure { is_token_invalid, ..Failure::new(Kind::Unauthenticated, message) }
    })?;
    Ok(Credentials { principal, has_pass, body_sha256 })
}

/// A browser that was once given a key sends it along with every form, also that of a foreign page.
/// It names the origin of each; no package tool does.
fn refuse_forms(head: &Parts) -> Result<(), Failure> {
    if head.headers.contains_key(header::ORIGIN) && !head.method.is_safe() {
        let message = "a page in a browser cannot change packages: use the package tool";
        return Err(Failure::new(Kind::Denied, message));
    }
    Ok(())
}

/// The id of the key; as an error, the one that was claimed.
fn by_token(shared: &Shared, token: &str) -> Result<String, String> {
    let (id, secret) = token.split_once(':').unwrap_or_default();
    let is_right = shared.access.key(id).is_some_and(|key| key.secret == Secret::new(secret));
    if is_right { Ok(id.to_owned()) } else { Err(id.to_owned()) }
}

fn by_pass(shared: &Shared, pass: &str, now: Timestamp) -> Result<String, String> {
    let mut fields = pass.splitn(3, '.').skip(1);
    let until = fields.next().and_then(|until| until.parse().ok()).unwrap_or(0);
    let id = fields.next().unwrap_or_default().to_owned();
    let matches = |key: &AccessKey| sign(key, until).as_bytes().ct_eq(pass.as_bytes()).into();
    let is_right = now.as_secs() < until && shared.access.key(&id).is_some_and(|key| matches(&key));
    if is_right { Ok(id) } else { Err(id) }
}

/// A pass for this sender, and for how many seconds it is valid. It says only who that is: what they
/// may do is decided for each request.
pub(crate) fn pass(principal: &Principal, now: Timestamp) -> (String, u64) {
    let pass = match principal {
        Principal::Holder(key) => sign(key, now.plus(PASS_LIFE).as_secs()),
        Principal::Anonymous | Principal::User(_) => NOBODY.to_owned(),
    };
    (pass, PASS_LIFE.as_secs())
}

fn sign(key: &AccessKey, until: u64) -> String {
    let (claim, secret) = (format!("{until}.{}", key.id), key.secret.expose().as_bytes());
    let tag =
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), format!("pass {claim}").as_bytes());
    format!("{}.{claim}", hex(tag.as_ref()))
}

//! Who sent a request. A *token* is both halves of an access key, as `KEY:SECRET`; a temporary key,
//! as `KEY:SECRET:SESSION-TOKEN`; or the JWT of a bearer token.
//!
//! | `Authorization` | sent by |
//! |---|---|
//! | `TOKEN` | cargo |
//! | `Bearer TOKEN` | npm, uv |
//! | `Basic`, any user and the token as password | twine, pip |
//! | `Basic`, the key as user and its secret as password | curl, `docker login`, `zig fetch` |
//! | `AWS4-HMAC-SHA256 …` | `curl --aws-sigv4` |
//! | `Bearer PASS` | clients of images, which exchange their key for a pass that ends |
//!
//! NuGet pushes with `X-NuGet-ApiKey: TOKEN`, which takes precedence: beside it, the client sends the
//! credentials with which it reads.

use std::time::Duration;

use aws_lc_rs::hmac;
use coffer_access::{Principal, Secret, Sent, Signer, TokenError, is_jwt};
use coffer_types::Timestamp;
use hyper::header::{self, HeaderValue};
use hyper::http::request::Parts;
use percent_encoding::percent_decode_str;
use subtle::ConstantTimeEq;

use super::{Mount, signature};
use crate::failure::{Failure, Kind};
use crate::shared::Shared;
use crate::text::hex;

/// How long a pass is valid.
const PASS_LIFE: Duration = Duration::from_hours(1);
/// The pass of somebody who has no key.
const NOBODY: &str = "anonymous";

/// The query parameter for [`PageKey::proof`].
pub(crate) const PROOF: &str = "proof";

/// What a request has shown.
pub(crate) struct Credentials {
    pub(crate) principal: Principal,
    /// Whether it has a pass. An anonymous sender may have one.
    pub(crate) has_pass: bool,
    /// What a signature says about the body.
    pub(crate) body_sha256: Option<String>,
}

impl Credentials {
    pub(crate) const ANONYMOUS: Self =
        Self { principal: Principal::Anonymous, has_pass: false, body_sha256: None };
}

pub(crate) fn identify(
    shared: &Shared,
    head: &Parts,
    sent: &Sent,
    takes_pass: bool,
) -> Result<Credentials, Failure> {
    let nobody = Credentials::ANONYMOUS;
    // With Basic credentials, it is customary to give NuGet some word as its API key.
    let is_token = |it: &&HeaderValue| it.to_str().is_ok_and(|it| it.contains(':') || is_jwt(it));
    let api_key = head.headers.get("x-nuget-apikey").filter(is_token);
    let Some(value) = api_key.or(head.headers.get(header::AUTHORIZATION)) else {
        return Ok(nobody);
    };
    let value = value.to_str().unwrap_or_default().trim();
    let (scheme, rest) = value.split_once(' ').map_or(("", value), |(a, b)| (a, b.trim_start()));
    let has_pass =
        takes_pass && scheme.eq_ignore_ascii_case("bearer") && !rest.contains(':') && !is_jwt(rest);
    let mut body_sha256 = None;
    let principal = if scheme.eq_ignore_ascii_case("basic") {
        refuse_forms(head)?;
        let decoded = base64_simd::STANDARD.decode_to_vec(rest).unwrap_or_default();
        let text = String::from_utf8(decoded).unwrap_or_default();
        by_basic(shared, &text, sent.time)
    } else if scheme == coffer_sigv4::ALGORITHM {
        let signed = signature::verify(shared, head, value, sent.time)?;
        body_sha256 = signed.body_sha256;
        let token = head.headers.get("x-amz-security-token").and_then(|value| value.to_str().ok());
        signed
            .key
            .map_err(|id| Rejected::unknown(&id))
            .and_then(|id| by_key(shared, &id, token, sent.time))
    } else if has_pass && rest == NOBODY {
        return Ok(Credentials { has_pass, ..nobody });
    } else if has_pass {
        by_pass(shared, rest, sent.time)
    } else {
        by_token(shared, rest, sent.time)
    };
    let principal = principal.map_err(|Rejected { claimed, cause }| {
        shared.access.count_failed_authentication(sent, &claimed, "the key is wrong or has ended");
        let message = "the access key is unknown, locked or has ended, or its secret is wrong: a \
                       token is ACCESS-KEY:SECRET";
        let message = if has_pass {
            "the token has expired or is not valid: request a new one".to_owned()
        } else if cause == TokenError::UnknownKey {
            message.to_owned()
        } else {
            cause.to_string()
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

/// Whether a browser has sent this with a key that it may have added by itself. Browsers identify
/// themselves like this only over HTTPS and to localhost.
pub(crate) fn has_browser_key(head: &Parts) -> bool {
    let scheme = head.headers.get(header::AUTHORIZATION).and_then(|it| it.as_bytes().get(..6));
    head.headers.contains_key("sec-fetch-site")
        && scheme.is_some_and(|it| it.eq_ignore_ascii_case(b"basic "))
}

/// Whether the sender may be asked for a key by `Basic`. A browser remembers that key for the whole
/// origin, HTML objects included, and [`reject_scripts`] needs it to identify its requests.
pub(crate) fn may_prompt(mount: &Mount, head: &Parts) -> bool {
    let agent = head.headers.get(header::USER_AGENT).and_then(|it| it.to_str().ok());
    // PowerShell claims to be Mozilla too, but only browsers name Gecko.
    let is_browser = agent.is_some_and(|it| it.starts_with("Mozilla/") && it.contains("Gecko"));
    !is_browser || mount.has_own_host || head.headers.contains_key("sec-fetch-site")
}

/// Signs the URLs that a page loads with the browser's key. Scripts cannot read that key.
pub(crate) struct PageKey(hmac::Key);

impl PageKey {
    pub(crate) fn of(head: &Parts) -> Option<Self> {
        let value = head.headers.get(header::AUTHORIZATION).filter(|_| has_browser_key(head))?;
        Some(Self(hmac::Key::new(hmac::HMAC_SHA256, value.as_bytes())))
    }

    /// `path` is percent-encoded.
    pub(crate) fn proof(&self, path: &str) -> String {
        hex(hmac::sign(&self.0, path.as_bytes()).as_ref())
    }
}

/// HTML objects in buckets have the origin of the repositories, so their scripts could read packages
/// with the key that a visitor has given to a repository's pages. Those need only links, and the
/// URLs that they have signed.
pub(crate) fn reject_scripts(head: &Parts) -> Result<(), Failure> {
    let has = |name: &str, value: &str| head.headers.get(name).is_some_and(|it| it == value);
    if has("sec-fetch-site", "same-origin")
        && !has("sec-fetch-mode", "navigate")
        && let Some(key) = PageKey::of(head)
    {
        let proof = key.proof(head.uri.path());
        let is_proof = |value: &str| bool::from(value.as_bytes().ct_eq(proof.as_bytes()));
        let mut query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
        if !query.any(|(name, value)| name == PROOF && is_proof(&value)) {
            let message = "a script cannot use the key that the browser keeps: send a Bearer token";
            return Err(Failure::new(Kind::Denied, message));
        }
    }
    Ok(())
}

/// Credentials that do not work.
struct Rejected {
    /// The access key that they name, if any.
    claimed: String,
    cause: TokenError,
}

impl Rejected {
    fn unknown(id: &str) -> Self {
        Self { claimed: id.to_owned(), cause: TokenError::UnknownKey }
    }
}

/// `text` is `USER:PASSWORD`.
fn by_basic(shared: &Shared, text: &str, now: Timestamp) -> Result<Principal, Rejected> {
    let password = text.split_once(':').map_or("", |(_, password)| password);
    // Zig sends the credentials of a URL as they are written, where a slash has to be encoded.
    let decoded = percent_decode_str(text).decode_utf8_lossy();
    let mut result = by_token(shared, text, now);
    for token in [password, &decoded] {
        result = result.or_else(|first| {
            by_token(shared, token, now).map_err(|second| {
                if second.cause == TokenError::UnknownKey { first } else { second }
            })
        });
    }
    result
}

fn by_token(shared: &Shared, token: &str, now: Timestamp) -> Result<Principal, Rejected> {
    if is_jwt(token) {
        let principal = shared.access.authenticate_bearer(token, now);
        return principal.map_err(|cause| Rejected { claimed: String::new(), cause });
    }
    let (id, rest) = token.split_once(':').unwrap_or_default();
    // The secret of a permanent key may contain a colon.
    let temporary = rest.split_once(':').filter(|_| shared.access.key(id).is_none());
    let (secret, session_token) = temporary.unwrap_or((rest, ""));
    if shared.access.secret_of(id) != Some(Secret::new(secret)) {
        return Err(Rejected::unknown(id));
    }
    by_key(shared, id, Some(session_token), now)
}

/// For a key whose secret was verified. A session token beside a permanent key is ignored.
fn by_key(
    shared: &Shared,
    id: &str,
    token: Option<&str>,
    now: Timestamp,
) -> Result<Principal, Rejected> {
    let token = token.filter(|token| !token.is_empty() && shared.access.key(id).is_none());
    let principal = shared.access.authenticate(id, token, now);
    principal.map_err(|cause| Rejected { claimed: id.to_owned(), cause })
}

fn by_pass(shared: &Shared, pass: &str, now: Timestamp) -> Result<Principal, Rejected> {
    let mut fields = pass.splitn(3, '.').skip(1);
    let until = fields.next().and_then(|until| until.parse().ok()).unwrap_or(0);
    let reference = fields.next().unwrap_or_default();
    let principal = shared.access.authenticate_signer(reference, now, |secret| {
        let expected = sign(Signer { reference, secret }, until);
        now.as_secs() < until && bool::from(expected.as_bytes().ct_eq(pass.as_bytes()))
    });
    principal.ok_or_else(|| Rejected::unknown(reference))
}

/// A pass for this sender, and for how many seconds it is valid. It says only who that is: what they
/// may do is decided for each request.
pub(crate) fn pass(principal: &Principal, now: Timestamp) -> (String, u64) {
    let pass = match principal.signer() {
        Some(key) => sign(key, now.plus(PASS_LIFE).as_secs()),
        None => NOBODY.to_owned(),
    };
    (pass, PASS_LIFE.as_secs())
}

fn sign(key: Signer<'_>, until: u64) -> String {
    let (claim, secret) = (format!("{until}.{}", key.reference), key.secret.expose().as_bytes());
    let tag =
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), format!("pass {claim}").as_bytes());
    format!("{}.{claim}", hex(tag.as_ref()))
}

//! Valid requests for two-factor authentication.

use std::time::UNIX_EPOCH;

use coffer_tests::{Response, Server, Visitor};
use hmac::{Hmac, KeyInit, Mac};
use serde_json::json;
use sha1::Sha1;

use super::callers::PASSWORD;
use super::{Line, make};

pub(super) const OWN: &str = "/api/v1/me/totp";

/// The body for one of the endpoints below [`OWN`].
pub(super) fn body(endpoint: &str, code: &str) -> String {
    let body = match endpoint {
        "EnrollTotp" => json!({ "password": PASSWORD }),
        "ConfirmTotp" => json!({ "code": code }),
        _ => json!({ "password": PASSWORD, "code": code }),
    };
    body.to_string()
}

/// Takes a new administrator through the steps up to `line`, so that no other case needs a code.
pub(super) fn call_as_administrator(server: &Server, line: &Line) -> Response {
    let user = json!({ "name": line.name, "password": PASSWORD, "policies": ["administrator"] });
    let name = make(server, "/api/v1/users", "name", &user);
    let visitor = Visitor::signed_in(server, &name, PASSWORD);
    let enrolled = visitor.ask("POST", OWN, &body("EnrollTotp", ""));
    if line.name == "EnrollTotp" {
        return enrolled;
    }
    let key = enrolled.json()["secret"].as_str().expect("a secret").to_owned();
    if line.name == "DisableTotp" {
        let confirm = body("ConfirmTotp", &code(&key, 0));
        assert_eq!(visitor.ask("POST", &format!("{OWN}/confirm"), &confirm).status, 204);
    }
    visitor.ask("POST", &line.path, &body(&line.name, &code(&key, 1)))
}

/// The code for `ahead` time steps from now.
fn code(key: &str, ahead: u64) -> String {
    let mut secret = Vec::new();
    for letters in key.as_bytes().chunks(8) {
        let digits =
            letters.iter().map(|c| if c.is_ascii_digit() { c - b'2' + 26 } else { c - b'A' });
        let bits = digits.fold(0_u64, |bits, digit| (bits << 5) | u64::from(digit));
        secret.extend_from_slice(&bits.to_be_bytes()[3..]);
    }
    let step = UNIX_EPOCH.elapsed().expect("after 1970").as_secs() / 30 + ahead;
    let mac = Hmac::<Sha1>::new_from_slice(&secret).expect("any length");
    let digest = mac.chain_update(step.to_be_bytes()).finalize().into_bytes();
    let at = usize::from(digest[19] & 15);
    let number = u32::from_be_bytes(digest[at..at + 4].try_into().expect("four bytes"));
    format!("{:06}", (number & 0x7fff_ffff) % 1_000_000)
}

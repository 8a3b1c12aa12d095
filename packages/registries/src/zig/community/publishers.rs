//! `keys` and `namespaces`: whose signatures are trusted, and who may publish under a name.

use coffer_package_types::TrustedKey;
use serde::Deserialize;
use serde_json::{Value, json};

use super::messages::{no_content, ok, read};
use crate::community::keys;
use crate::failure::Failure;
use crate::package::namespace;
use crate::service::{Answer, Call, Inbound};
use crate::text::iso;
use crate::zig::name::parse_part;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewKey {
    #[serde(default)]
    label: String,
}

pub(super) async fn serve_keys(
    call: &Call<'_>,
    route: &[&str],
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let caller = &call.is("ZigKeys").asker;
    match (call.method(), route) {
        ("GET", []) => {
            let keys: Vec<_> = keys::list(caller).await?.keys.iter().map(key_json).collect();
            call.json_listing(&json!({ "keys": keys })).await
        }
        ("PUT", [fingerprint]) => {
            let NewKey { label } = read(call, body).await?;
            Ok(ok(&key_json(&keys::trust(caller, fingerprint, &label).await?)))
        }
        ("DELETE", [fingerprint]) => {
            keys::distrust(caller, fingerprint).await.map(|()| no_content())
        }
        (_, []) => Err(Failure::wrong_method("GET, HEAD")),
        (_, [_]) => Err(Failure::wrong_method("PUT, DELETE")),
        _ => Err(Failure::no_path()),
    }
}

pub(super) async fn serve_namespace(
    call: &Call<'_>,
    name: &str,
    route: &[&str],
) -> Result<Answer, Failure> {
    let caller = &call.is("ZigNamespace").asker;
    let name = parse_part(name)?;
    match (call.method(), route) {
        ("GET", []) => Ok(ok(&namespace::get(caller, &name).await?)),
        (method @ ("PUT" | "DELETE"), ["members", user]) => {
            Ok(ok(&namespace::set_member(caller, &name, user, method == "PUT").await?))
        }
        (_, []) => Err(Failure::wrong_method("GET, HEAD")),
        (_, ["members", _]) => Err(Failure::wrong_method("PUT, DELETE")),
        _ => Err(Failure::no_path()),
    }
}

fn key_json(key: &TrustedKey) -> Value {
    json!({
        "fingerprint": key.fingerprint,
        "label": key.label,
        "created_at": iso(key.created, false),
        "created_by": key.by,
    })
}

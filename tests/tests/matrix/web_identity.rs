//! An issuer of web identity tokens. Its key is in a file, so the server never contacts it.

use std::path::Path;

use coffer_tests::{Server, base64, manage};
use serde_json::json;

use super::temporary::Session;
use super::{make, query};

const ISSUER: &str = "127.0.0.1/ci";
const HEADER: &str = r#"{"alg":"EdDSA"}"#;
const CLAIMS: &str = r#"{"iss":"http://127.0.0.1/ci","aud":"coffer","sub":"job","exp":4102444800}"#;
/// To change the claims, sign them with a new Ed25519 key: `openssl pkeyutl -sign -rawin`.
const SIGNATURE: &str =
    "wDExg5isxstcznviLG2iiu65GKEz3_5vX9Qwx5LciOEGHFoPCDbkKvEx1xM9rZJC8XMSiH6-Mt6PbP8SZglGBQ";
const PUBLIC_KEY: &str = "Yo9ofvvrE9Vmp2fGJU75iM470It7gYBlkGISlLbTJZI";

pub(super) fn settings(directory: &Path) -> String {
    let file = directory.join("jwks.json");
    let keys = json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "x": PUBLIC_KEY }] });
    std::fs::write(&file, keys.to_string()).expect("written");
    format!(
        "[web_identity]\nissuers = ['http://{ISSUER}']\naudiences = ['coffer']\n\
         key_files = ['http://{ISSUER}={}']\n",
        file.display()
    )
}

pub(super) fn token() -> String {
    let signed = [HEADER, CLAIMS].map(|part| base64(part.as_bytes())).join(".");
    format!("{}.{SIGNATURE}", signed.replace('=', "").replace('+', "-").replace('/', "_"))
}

/// A session of a new administrator role that trusts the token.
pub(super) fn session(server: &Server) -> Session {
    let me = manage(server, &server.keys, "GET", "/api/v1/me", "").json();
    let account = me["accountNumber"].as_str().expect("a number");
    let trust = json!({ "Statement": {
        "Effect": "Allow",
        "Action": "sts:AssumeRoleWithWebIdentity",
        "Principal": { "Federated": format!("arn:aws:iam::{account}:oidc-provider/{ISSUER}") },
        "Condition": { "StringEquals": { format!("{ISSUER}:sub"): "job" } },
    } });
    let role =
        json!({ "name": "job", "trustPolicy": trust.to_string(), "policies": ["administrator"] });
    let arn = make(server, "/api/v1/roles", "arn", &role);
    let form = format!(
        "Action=AssumeRoleWithWebIdentity&RoleArn={arn}&RoleSessionName=job&WebIdentityToken={}",
        token()
    );
    Session::in_response(&query::send(server, &query::Credentials::None, "sts", &form))
}

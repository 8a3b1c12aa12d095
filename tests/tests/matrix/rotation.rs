//! Valid requests for rotating the store key and the root key.

use coffer_tests::{Server, manage};

use crate::matrix::Line;

/// What [`crate::matrix::valid`] gives; `None` for other endpoints.
pub(crate) fn valid(server: &Server, line: &Line) -> Option<(String, String)> {
    const FORCED: &str = r#"{"force": true}"#;
    let ensure = |step: &str, body: &str| {
        let path = format!("/api/v1/store-key/{step}");
        let response = manage(server, &server.keys, "POST", &path, body);
        assert!(matches!(response.status, 200 | 409), "{}", response.text());
    };
    let body = match line.name.as_str() {
        "GetStoreKeyStatus" => "",
        "RotateStoreKey" => {
            ensure("retire", FORCED);
            "{}"
        }
        "RetireStoreKey" => {
            ensure("rotate", "{}");
            FORCED
        }
        // The matrix needs its root key, so this overlap is rejected, after the authorization.
        "RotateRootKey" => r#"{"overlapSeconds": 100000000}"#,
        _ => return None,
    };
    Some((String::new(), body.to_owned()))
}

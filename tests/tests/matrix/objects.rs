//! Valid requests for the object browser, jobs and share links.

use coffer_tests::{Request, Server, manage};
use serde_json::{Value, json};

use crate::matrix::{BUCKET, KEPT, KEY, Line};

const ARCHIVE: &str = "empty.zip";

/// Like [`super::valid`]; `None` if the endpoint belongs to another area.
pub(super) fn valid(server: &Server, line: &Line) -> Option<(String, String)> {
    let query = |query: String| (format!("{KEPT}?{query}"), String::new());
    let body = |body: Value| (KEPT.to_owned(), body.to_string());
    let job = json!({ "kind": "delete", "selection": { "keys": ["nothing"] } });
    let share = json!({ "kind": "file", "key": KEY });
    Some(match line.name.as_str() {
        "ListJobs" | "ListShares" => (String::new(), String::new()),
        "SearchObjects" => query("contains=rep".to_owned()),
        "GetObjectDetails" => query(format!("key={KEY}")),
        "ListArchive" => {
            // An empty zip file is its end record: a signature and 18 zeros.
            let zip = [b"PK\x05\x06".as_slice(), &[0; 18]].concat();
            let put = Request::new("PUT", &format!("/{KEPT}/{ARCHIVE}")).length(zip.len());
            assert_eq!(server.call(&put, &zip).status, 200);
            query(format!("key={ARCHIVE}"))
        }
        "CountObjects" | "CreateZipDownload" => body(json!({ "selection": { "keys": [KEY] } })),
        "UpdateMetadata" => {
            let details = as_root(server, "GET", &format!("{KEPT}/object?key={KEY}"), "");
            let revision = &details["revision"];
            body(json!({ "key": KEY, "revision": revision, "headers": {}, "metadata": {} }))
        }
        "CreateJob" => (BUCKET.to_owned(), job.to_string()),
        "GetJob" | "CancelJob" | "ListJobFailures" => {
            let job = as_root(server, "POST", &format!("{BUCKET}/jobs"), &job.to_string());
            (job["id"].as_str().expect("an id").to_owned(), String::new())
        }
        "CreateShare" => body(share),
        "PresignObject" => body(json!({ "key": KEY })),
        "RevokeShare" => {
            let created = as_root(server, "POST", &format!("{KEPT}/shares"), &share.to_string());
            (created["share"]["id"].as_str().expect("an id").to_owned(), String::new())
        }
        _ => return None,
    })
}

/// Calls a path below `/api/v1/buckets/` with the root key.
fn as_root(server: &Server, method: &str, path: &str, body: &str) -> Value {
    let response = manage(server, &server.keys, method, &format!("/api/v1/buckets/{path}"), body);
    assert!(response.status < 300, "{}", response.text());
    response.json()
}

//! Valid requests for bucket settings, object attributes and encryption keys.

use coffer_tests::{Request, Server, manage};
use serde_json::{Value, json};

use crate::matrix::{KEY, Line, make};

/// A bucket whose settings change, and one with object lock that holds [`KEY`].
const CONFIGURED: &str = "configured";
const LOCKED: &str = "locked";
const KEYS: &str = "/api/v1/kms/keys";

pub(super) fn prepare(server: &Server) {
    server.create_bucket(CONFIGURED);
    make(server, "/api/v1/buckets", "name", &json!({ "name": LOCKED, "objectLock": true }));
    let put = Request::new("PUT", &format!("/{LOCKED}/{KEY}")).length(1);
    assert_eq!(server.call(&put, b"x").status, 200);
}

/// Like [`super::valid`]; `None` if the endpoint belongs to another area.
pub(super) fn valid(server: &Server, line: &Line, number: usize) -> Option<(String, String)> {
    if line.path.starts_with(KEYS) {
        return Some(about_keys(server, line, number));
    }
    if let Some(request) = about_alerts(server, line) {
        return Some(request);
    }
    let configured = |body: Value| (CONFIGURED.to_owned(), body.to_string());
    let locked = |body: Value| (LOCKED.to_owned(), body.to_string());
    let tags = json!([{ "key": "team", "value": "web" }]);
    let inventory = json!({ "id": "all", "toBucket": CONFIGURED, "disabled": true });
    Some(match line.name.as_str() {
        "GetBucketSettings"
        | "DeleteBucketTags"
        | "GetBucketCompression"
        | "GetBucketQuota"
        | "DeleteBucketQuota"
        | "DeleteCors"
        | "DeleteWebsite"
        | "DeleteLogging"
        | "DeleteOwnership"
        | "DeleteBucketAcl"
        | "DeleteLifecycle"
        | "GetLifecycleStatus"
        | "DeleteBucketEncryption" => (CONFIGURED.to_owned(), String::new()),
        "SetBucketQuota" => configured(json!({ "bytes": 1 << 30 })),
        "SetBucketCompression" => configured(json!({ "mode": "unencrypted" })),
        "SetBucketAudit" => configured(json!({ "writes": true })),
        "ListLimits" | "GetAuditStatus" => (String::new(), String::new()),
        "SetRateLimit" => {
            let limit = json!({ "subject": "key:*", "requestsPerSecond": 0, "bytesPerSecond": 0 });
            (String::new(), limit.to_string())
        }
        "DeleteRateLimit" => ("?subject=key%3A%2A".to_owned(), String::new()),
        "SetBucketTags" => configured(json!({ "tags": tags })),
        "SetCors" => {
            configured(json!({ "rules": [{ "allowedOrigins": ["*"], "allowedMethods": ["GET"] }] }))
        }
        "SetWebsite" => configured(json!({ "website": { "indexDocument": "index.html" } })),
        "SetLogging" => configured(json!({ "toBucket": CONFIGURED })),
        "SetInventory" => configured(inventory),
        "DeleteInventory" => {
            let path = format!("/api/v1/buckets/{CONFIGURED}/inventory");
            assert_eq!(
                manage(server, &server.keys, "PUT", &path, &inventory.to_string()).status,
                204
            );
            (format!("{CONFIGURED}?id=all"), String::new())
        }
        "SetOwnership" => configured(json!({ "ownership": "objectWriter" })),
        "SetBucketAcl" => configured(json!({ "canned": "private" })),
        "SetPublicAccessBlock" => configured(json!({ "block": {
            "blockPublicAcls": true, "ignorePublicAcls": true,
            "blockPublicPolicy": true, "restrictPublicBuckets": true,
        } })),
        "SetLifecycle" | "PreviewLifecycle" => {
            configured(json!({ "rules": [{ "prefix": "tmp/", "expireDays": 7 }] }))
        }
        "SetBucketEncryption" => configured(json!({ "encryption": { "mode": "sseS3" } })),
        "SetObjectLock" => locked(json!({ "defaultRetention": null })),
        "DeleteDefaultRetention" => (LOCKED.to_owned(), String::new()),
        "SetObjectTags" => locked(json!({ "key": KEY, "tags": tags })),
        "DeleteObjectTags" => (format!("{LOCKED}?key={KEY}"), String::new()),
        "SetObjectAcl" => locked(json!({ "key": KEY, "canned": "private" })),
        "SetRetention" => locked(json!({ "key": KEY, "retention": null })),
        "RestoreFromTier" => locked(json!({ "key": KEY, "days": 1 })),
        "SetLegalHold" => locked(json!({ "key": KEY, "on": false })),
        _ => return None,
    })
}

fn about_keys(server: &Server, line: &Line, number: usize) -> (String, String) {
    let new = json!({ "name": format!("key-{number}") });
    match line.name.as_str() {
        "ListKmsKeys" => (String::new(), String::new()),
        "CreateKmsKey" => (String::new(), new.to_string()),
        other => {
            let name = make(server, KEYS, "name", &new);
            if other == "CancelKmsKeyDeletion" {
                let path = format!("{KEYS}/{name}/deletion");
                assert_eq!(manage(server, &server.keys, "POST", &path, "").status, 200);
            }
            (name, String::new())
        }
    }
}

fn about_alerts(server: &Server, line: &Line) -> Option<(String, String)> {
    let now = std::time::UNIX_EPOCH.elapsed().expect("after 1970").as_secs();
    let silence = json!({ "alert": "clock", "until": (now + 3_600) * 1_000 }).to_string();
    Some(match line.name.as_str() {
        "ListAlerts" | "TestAlerts" | "ListBackgroundJobs" => (String::new(), String::new()),
        "SetAlertSettings" => (String::new(), json!({ "delaySeconds": 60 }).to_string()),
        "SilenceAlert" => (String::new(), silence),
        "UnsilenceAlert" => {
            let path = "/api/v1/alerts/silences";
            assert_eq!(manage(server, &server.keys, "PUT", path, &silence).status, 204);
            ("?alert=clock".to_owned(), String::new())
        }
        _ => return None,
    })
}

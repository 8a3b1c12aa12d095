//! Valid requests about targets and imports.

use coffer_tests::{Server, manage};
use serde_json::json;

use super::{Line, make};

pub(super) const TARGETS: &str = "/api/v1/targets";
pub(super) const IMPORTS: &str = "/api/v1/imports";

pub(super) fn valid(server: &Server, line: &Line, number: usize) -> Option<(String, String)> {
    let call = |method, path, body: &str| manage(server, &server.keys, method, path, body).json();
    // The target is the server itself, which rejects the key, so imports end at once.
    let settings = json!({ "url": server.endpoint(), "accessKey": "UNKNOWNKEY", "secret": "s" });
    let target = |name: &str| json!({ "name": name, "kind": "s3", "settings": settings });
    let shared = || {
        call("POST", TARGETS, &target("source").to_string());
        "source".to_owned()
    };
    let import = || {
        while call("GET", IMPORTS, "")["imports"][0]["status"] == "running" {
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        json!({ "target": shared() }).to_string()
    };
    let new = target(&format!("target-{number}"));
    Some(match line.name.as_str() {
        "ListTargets" | "ListImports" => (String::new(), String::new()),
        "CreateTarget" => (String::new(), new.to_string()),
        "GetTarget" | "TestTarget" => (shared(), String::new()),
        "UpdateTarget" => (shared(), json!({ "region": "us-east-1" }).to_string()),
        "DeleteTarget" => (make(server, TARGETS, "name", &new), String::new()),
        "StartImport" => (String::new(), import()),
        "GetImport" | "CancelImport" => (
            call("POST", IMPORTS, &import())["id"].as_str().expect("an id").to_owned(),
            String::new(),
        ),
        _ => return None,
    })
}

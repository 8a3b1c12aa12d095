//! Valid requests about owners, aliases, trusted keys, comments and stars. They share one Zig
//! repository.

use std::process::Command;

use coffer_tests::{Request, Server, Visitor, manage};
use serde_json::{Value, json};

use crate::matrix::callers::{ANNA, Caller, PASSWORD};
use crate::matrix::repositories::REPOSITORIES;
use crate::matrix::{Line, make};

const NAME: &str = "community";
const PACKAGE: &str = "team/tool";
const AREAS: [&str; 8] = [
    "roles",
    "namespace",
    "aliases",
    "proposals",
    "trusted-keys",
    "comments",
    "stars",
    "dependents",
];

/// The multipart body that publishes a version of [`PACKAGE`]. Its boundary is `boundary`.
pub(crate) fn zig_form(version: &str) -> Vec<u8> {
    let directory = tempfile::tempdir().expect("a directory");
    let manifest = format!(
        r#".{{ .name = .tool, .version = "{version}", .fingerprint = 0x20f33ed100000001, .paths = .{{""}} }}"#
    );
    let package = directory.path().join("tool");
    std::fs::create_dir(&package).expect("created");
    std::fs::write(package.join("build.zig.zon"), manifest).expect("written");
    std::fs::write(package.join("build.zig"), "\n").expect("written");
    let tar = Command::new("tar").current_dir(&directory).args(["-czf", "-", "tool"]).output();
    let part = "--boundary\r\nContent-Disposition: form-data; name=";
    let head = format!("{part}\"name\"\r\n\r\n{PACKAGE}\r\n{part}\"package\"\r\n\r\n");
    [head.as_bytes(), &tar.expect("tar runs").stdout, b"\r\n--boundary--\r\n"].concat()
}

pub(crate) fn prepare(server: &Server) {
    make(server, REPOSITORIES, "name", &json!({ "name": NAME, "format": "zig" }));
    let form = zig_form("1.0.0");
    let upload = Request::new("POST", &format!("/r/{NAME}/api/v1/packages")).signed_body(&form);
    let published = server.call(&upload, &form);
    assert_eq!(published.status, 201, "{}", published.text());
}

/// Undoes earlier cases, so that the same proposal can be made again.
fn reset_proposals(server: &Server) {
    let call = |method: &str, route: &str, body: &str| {
        manage(server, &server.keys, method, &format!("{REPOSITORIES}/{NAME}/{route}"), body)
    };
    call("POST", "aliases/delete", r#"{"alias": "tool"}"#);
    for open in call("GET", "proposals", "").json()["proposals"].as_array().expect("a list") {
        call("POST", "proposals/close", &json!({ "id": open["id"], "accept": false }).to_string());
    }
}

/// What [`crate::matrix::valid`] gives; `None` for other endpoints.
pub(crate) fn valid(server: &Server, line: &Line, caller: Caller) -> Option<(String, String)> {
    let (_, route) = line.path.split_once("{repository}/")?;
    let area = route.split('/').next().filter(|area| AREAS.contains(area))?;
    if area == "proposals" {
        reset_proposals(server);
    }
    let path = format!("{REPOSITORIES}/{NAME}/{area}");
    let prepare = |method: &str, body: &Value| {
        // Only its author may edit a comment.
        let response = if matches!(caller, Caller::Administrator) && line.name == "EditComment" {
            Visitor::signed_in(server, ANNA, PASSWORD).ask(method, &path, &body.to_string())
        } else {
            manage(server, &server.keys, method, &path, &body.to_string())
        };
        assert!(response.status < 300, "{}", response.text());
        response.json()["id"].clone()
    };
    let alias = json!({ "alias": "tool", "package": PACKAGE });
    let key = json!({ "fingerprint": "0".repeat(64) });
    let comment = json!({ "name": PACKAGE, "text": "useful" });
    let id = match line.name.as_str() {
        "DeleteAlias" | "GetAliasHistory" => prepare("PUT", &alias),
        "VoteOnAliasProposal" | "CloseAliasProposal" => prepare("POST", &alias),
        "DistrustKey" => prepare("PUT", &key),
        "EditComment" | "DeleteComment" => prepare("POST", &comment),
        _ => Value::Null,
    };
    let query = |query: &str| Some((format!("{NAME}{query}"), String::new()));
    let body = match line.name.as_str() {
        "ListAliases" | "ListAliasProposals" | "ListTrustedKeys" => return query(""),
        "ListComments" | "GetStars" | "ListDependents" => return query("?name=team%2Ftool"),
        "GetNamespace" => return query("?namespace=team"),
        "GetAliasHistory" => return query("?alias=tool"),
        "SetPackageRole" => json!({ "name": PACKAGE, "user": ANNA, "role": "collaborator" }),
        "SetNamespaceMember" => json!({ "namespace": "team", "user": ANNA, "member": true }),
        "SetAlias" | "ProposeAlias" => alias,
        "DeleteAlias" => json!({ "alias": "tool" }),
        "VoteOnAliasProposal" => json!({ "id": id, "vote": "up" }),
        "CloseAliasProposal" => json!({ "id": id, "accept": true }),
        "TrustKey" | "DistrustKey" => key,
        "PostComment" => comment,
        "EditComment" => json!({ "name": PACKAGE, "id": id, "text": "edited" }),
        "DeleteComment" => json!({ "name": PACKAGE, "id": id }),
        "SetStar" => json!({ "name": PACKAGE, "starred": true }),
        other => panic!("{other} has no line in the matrix: add a valid request of it here"),
    };
    Some((NAME.to_owned(), body.to_string()))
}

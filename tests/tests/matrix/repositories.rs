//! Valid requests about repositories. Who may use the protocols of the registries is tried by
//! `tests/clients/packages/rights.py`.

use coffer_tests::{Request, Server, manage};
use serde_json::json;

use crate::matrix::{Line, make};

pub(crate) const REPOSITORIES: &str = "/api/v1/repositories";

/// The value of the placeholder and the body, as [`crate::matrix::valid`] gives them. Each request is about
/// a repository of its own.
pub(crate) fn valid(server: &Server, line: &Line, number: usize) -> (String, String) {
    let name = format!("repository-{number}");
    match line.name.as_str() {
        "ListRepositories" => return (String::new(), String::new()),
        "ReserveRepositoryName" => return (name, json!({ "account": "root" }).to_string()),
        "GetImage" => return (with_image(server, &name), String::new()),
        "GetAdvisories" | "ChangeAdvisories" => {
            let sources = json!({ "upstream": "https://registry.invalid", "offline": true });
            let cache = json!({ "name": name, "format": "npm", "terms": { "sources": sources } });
            make(server, REPOSITORIES, "name", &cache);
            return (name, if line.method == "GET" { "" } else { "{}" }.to_owned());
        }
        // The usual bucket is the root account's, and another account could not use it.
        "CreateRepository" => {
            let new = json!({ "name": name, "format": "files", "bucket": name });
            return (String::new(), new.to_string());
        }
        _ => make(server, REPOSITORIES, "name", &json!({ "name": name, "format": "files" })),
    };
    if line.name == "DeleteRepository" {
        return (name, String::new());
    }
    let put = Request::new("PUT", &format!("/r/{name}/tool/1.0/file")).signed_body(b"x");
    let published = server.call(&put, b"x");
    assert_eq!(published.status, 201, "{}", published.text());
    let version = json!({ "name": "tool", "version": "1.0" });
    let body = match line.name.as_str() {
        "GetPackage" | "GetPackageRelations" | "GetPackageDownloads" => {
            return (format!("{name}?name=tool"), String::new());
        }
        "GetRepositoryUsage"
        | "GetDiscovery"
        | "ListDeletedPackages"
        | "GetRepositoryContents"
        | "TestUpstreams"
        | "GetRepositorySources" => {
            return (name, String::new());
        }
        "FeaturePackage" => json!({ "name": "tool", "featured": true }),
        "PutCategory" => json!({ "slug": "tools", "add": ["tool"] }),
        "DeleteCategory" => {
            let path = format!("{REPOSITORIES}/{name}/category");
            let defined = manage(server, &server.keys, "PUT", &path, r#"{"slug":"tools"}"#);
            assert_eq!(defined.status, 204, "{}", defined.text());
            return (format!("{name}?slug=tools"), String::new());
        }
        "SetRepositoryReplica" => json!({ "replica": true }),
        "ChangeRepository" => json!({ "public": true }),
        "VerifyRepository" | "ReindexRepository" | "PurgeRepository" | "CleanUpRepository" => {
            json!({})
        }
        "YankPackage" => json!({ "name": "tool", "version": "1.0", "reason": "" }),
        "CopyPackage" => {
            let target = format!("{name}-target");
            make(server, REPOSITORIES, "name", &json!({ "name": target, "format": "files" }));
            json!({ "name": "tool", "version": "1.0", "target": target })
        }
        "DeletePackage" => version,
        "RestorePackage" | "ForgetPackage" | "ReleasePackageName" => {
            let path = format!("{REPOSITORIES}/{name}/delete");
            let deleted = manage(server, &server.keys, "POST", &path, &version.to_string());
            assert_eq!(deleted.status, 204, "{}", deleted.text());
            if line.name == "ReleasePackageName" { json!({ "name": "tool" }) } else { version }
        }
        other => panic!("{other} has no line in the matrix: add a valid request of it here"),
    };
    (name, body.to_string())
}

/// Creates a repository with an image, and returns the placeholder and query that name it.
fn with_image(server: &Server, name: &str) -> String {
    make(server, REPOSITORIES, "name", &json!({ "name": name, "format": "oci" }));
    let index = br#"{"schemaVersion": 2, "manifests": []}"#;
    let put = Request::new("PUT", &format!("/v2/{name}/app/manifests/v1")).signed_body(index);
    let pushed = server.call(&put, index);
    assert_eq!(pushed.status, 201, "{}", pushed.text());
    format!("{name}?name=app&reference=v1")
}

//! An administrator who is denied one action: an endpoint must check the action that the table names.

use coffer_tests::{Keys, Server, manage};
use serde_json::json;

use super::callers::Caller;
use super::{POLICY, Results, make, table, valid_request};

const EXEMPT: [&str; 13] = [
    // These decide for each item, and leave out or report those that are denied.
    "CountObjects",
    "DeleteObjects",
    "GetAliasHistory",
    "GetDiscovery",
    "ListDeletedPackages",
    "ListAliasProposals",
    "ListAliases",
    // Another permission in the repository is enough.
    "GetPublishForm",
    "GetRepositoryOpenApi",
    "GetSchema",
    "ListTrustedKeys",
    // `coffer:ListLimits` is enough.
    "GetBucketQuota",
    // The matrix's request is rejected before its package is known.
    "PublishRelease",
];

pub(super) fn check(server: &Server, results: &mut Results) {
    make(server, "/api/v1/policies", "name", &json!({ "name": "single", "text": POLICY }));
    let user = json!({ "name": "single", "policies": ["administrator", "single"] });
    let key = Keys::made(server, &json!({ "user": make(server, "/api/v1/users", "name", &user) }));
    for line in &table() {
        let Some(action) = line.needs["action"].as_str() else { continue };
        if EXEMPT.contains(&&*line.name) {
            continue;
        }
        let denial =
            json!({ "Statement": { "Effect": "Deny", "Action": action, "Resource": "*" } });
        let change = json!({ "text": denial.to_string() }).to_string();
        let changed = manage(server, &server.keys, "PUT", "/api/v1/policies/single", &change);
        assert_eq!(changed.status, 200, "{}", changed.text());
        let request = valid_request(server, line, Caller::Denied, results.count);
        let response = manage(server, &key, &line.method, &request.path, &request.body);
        results.expect(&format!("{} without {action}", line.name), &response, &[403]);
    }
}

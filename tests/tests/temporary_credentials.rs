//! Roles, STS and bearer tokens. The scripts start their own servers.

use std::time::Duration;

use coffer_tests::{cluster_script, package_script};

const LIMIT: Duration = Duration::from_mins(10);

#[test]
fn roles_and_temporary_keys() {
    package_script("temporary_keys.py").passes(11, LIMIT);
}

#[test]
fn bearer_tokens() {
    package_script("bearer_tokens.py").passes(8, LIMIT);
}

#[test]
fn through_any_node() {
    cluster_script("temporary_credentials.py").passes(1, LIMIT);
}

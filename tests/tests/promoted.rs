//! A site that was promoted without a restart. The scripts are in `tests/clients/site/`.

use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use coffer_tests::{Launch, Server, installed, remote, run_for_output, site_script};

const LIMIT: Duration = Duration::from_mins(10);
/// Set for the tests that this module runs again.
const IS_REQUESTED: &str = "TEST_AT_A_PROMOTED_SITE";

/// If that is requested, makes an empty server the standby of another one, promotes it, and ends the
/// pair.
pub(crate) fn promote_if_requested(server: &Server, directory: &Path) {
    if env::var_os(IS_REQUESTED).is_none() {
        return;
    }
    let mut former = Launch::on(&directory.join("former")).start();
    let (keys, url, secret) = (&server.keys, server.endpoint(), directory.join("secret"));
    fs::write(&secret, &keys.secret).expect("written");
    let key = ["--access-key", &keys.access, "--secret-file", secret.to_str().expect("text")];
    let target = ["target", "create", "second", "--url", &url, "--no-test"];
    remote(&former, keys, &[&target[..], &key[..]].concat());
    remote(&former, keys, &["site", "pair", "second", "--allow-plaintext"]);
    remote(server, keys, &["site", "promote", "--yes"]);
    former.kill();
    remote(server, keys, &["site", "unpair", "--yes"]);
}

/// Runs the tests of this program whose names contain `filter`.
fn run_again(filter: &str, tests: usize) {
    let mut command = Command::new(env::current_exe().expect("this program"));
    command.args([filter, "--test-threads=2"]).env(IS_REQUESTED, "true");
    let output = run_for_output(&mut command, LIMIT);
    assert_eq!(output.code, Some(0), "{}", output.text);
    let passed = output.text.lines().filter(|line| line.ends_with("... ok")).count();
    assert!(passed >= tests, "ran {passed} of {tests} tests:\n{}", output.text);
}

fn suites(names: &[&str], tests: usize) {
    let script = names.iter().fold(site_script("suites.py"), |script, name| script.arg(name));
    script.passes(tests, LIMIT);
}

#[test]
fn jobs_credentials_and_links() {
    site_script("same_server.py").arg("Work").passes(4, LIMIT);
}

#[test]
fn moves_and_transitions() {
    let minio = installed("conda/minio/bin/minio");
    site_script("same_server.py").env("MINIO", &minio).arg("WithMinio").passes(2, LIMIT);
}

#[test]
fn a_sample_of_the_suites() {
    suites(&["given_keys.GivenKeys", "responses"], 2);
    run_again("jobs::operations::copy_and_move", 1);
}

#[test]
fn all_suites_of_s3() {
    suites(&["S3Suites"], 4);
}

#[test]
fn all_suites_of_identity() {
    suites(&["resources", "rejections", "aws_conventions", "key_lineage", "reports.OneNode"], 38);
}

#[test]
fn all_suites_of_jobs() {
    run_again("jobs::", 14);
}

#[test]
fn all_suites_of_registries() {
    suites(&["declarative_routes", "responses", "zig_accounts"], 40);
}

//! Real clients at their default settings, each against a server of its own, and two tenants of one
//! server. What each client does is in `tests/clients/`.

use std::time::Duration;

use coffer_tests::{
    Keys, Launch, client_program, client_script, installed, with_client, with_server,
};

const LIMIT: Duration = Duration::from_mins(5);

/// How many tests each script has. If fewer run, the script has lost some.
const SDK_TESTS: usize = 44;
const TRANSFER_TESTS: usize = 13;
const CLI_TESTS: usize = 7;
const S3CMD_TESTS: usize = 6;
const RCLONE_TESTS: usize = 5;
const RESTIC_TESTS: usize = 3;
const MC_TESTS: usize = 4;
const JS_TESTS: usize = 13;
const TENANT_TESTS: usize = 5;

#[test]
fn boto3() {
    with_server(|server| client_script("sdk.py", server).passes(SDK_TESTS, LIMIT));
}

#[test]
fn boto3_transfers() {
    with_server(|server| client_script("transfer.py", server).passes(TRANSFER_TESTS, LIMIT));
}

#[test]
fn aws_cli() {
    with_server(|server| client_script("cli.py", server).arg("Cli").passes(CLI_TESTS, LIMIT));
}

#[test]
fn s3cmd() {
    with_server(|server| client_script("s3cmd.py", server).passes(S3CMD_TESTS, LIMIT));
}

#[test]
fn rclone() {
    with_client("bin/rclone", "rclone.py", RCLONE_TESTS, LIMIT);
}

#[test]
fn restic() {
    with_client("bin/restic", "restic.py", RESTIC_TESTS, LIMIT);
}

#[test]
fn mc() {
    with_client("bin/mc", "mc.py", MC_TESTS, LIMIT);
}

#[test]
fn aws_sdk_for_javascript() {
    let node = installed("bin/node");
    let modules = installed("js/node_modules");
    let folder = modules.parent().expect("a folder in .tools");
    with_server(|server| {
        let script = client_program(&node, server).env("CLIENT", folder);
        script.arg("--test").arg("--test-reporter=tap").arg("js/sdk.mjs").passes(JS_TESTS, LIMIT);
    });
}

#[test]
fn tenants_are_isolated() {
    let folder = tempfile::tempdir().expect("a folder");
    let (a, b) = (tenant("A"), tenant("B"));
    let settings = a.account("tenant-a", &"a".repeat(64)) + &b.account("tenant-b", &"b".repeat(64));
    let launch = Launch::on(&folder.path().join("drive")).configured(&settings);
    let mut server = launch.start();
    let script = || client_script("tenants.py", &server).keys("A_", &a).keys("B_", &b);
    script().passes(TENANT_TESTS, LIMIT);
    server.stop();

    // The same accounts after a restart: they own what they owned.
    let mut server = launch.start();
    let owned = client_script("owned.py", &server).keys("A_", &a).keys("B_", &b).prints(LIMIT);
    assert_eq!(owned.trim(), "A: tenant-a-only, B:");
    server.stop();
}

fn tenant(letter: &str) -> Keys {
    Keys {
        access: format!("TENANT{letter}ACCESSKEY1234"),
        secret: format!("secret-of-tenant-{letter}-with-enough-characters"),
    }
}

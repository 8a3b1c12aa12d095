//! The commands that change settings, and the management API's older features on objects that have
//! tags, locks, ACLs or encryption.

use std::path::Path;
use std::time::Duration;

use coffer_tests::{Launch, client_script, coffer};

#[test]
fn commands_change_what_s3_clients_see() {
    let directory = tempfile::tempdir().expect("a directory");
    let settings = "[s3]\nallow_insecure_customer_keys = true\n";
    let mut server = Launch::on(&directory.path().join("drive")).configured(settings).start();
    client_script("settings/commands.py", &server)
        .env("COFFER", Path::new(coffer().get_program()))
        .text("COFFER_ENDPOINT", &format!("http://{}", server.management))
        .passes(16, Duration::from_mins(2));
    server.stop();
}

#[test]
fn compression_is_invisible_to_s3_clients() {
    let directory = tempfile::tempdir().expect("a directory");
    let settings = "[compression]\ndefault = \"unencrypted\"\n";
    let mut server = Launch::on(&directory.path().join("drive")).configured(settings).start();
    client_script("settings/compressed.py", &server)
        .env("COFFER", Path::new(coffer().get_program()))
        .text("COFFER_ENDPOINT", &format!("http://{}", server.management))
        .passes(2, Duration::from_mins(2));
    server.stop();
}

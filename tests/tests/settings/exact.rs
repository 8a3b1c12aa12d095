//! Requests that must be understood exactly or rejected: numbers, dates, misplaced text and headers.

use std::time::Duration;

use coffer_tests::{Launch, client_script};

#[test]
fn nothing_in_a_request_is_misread_or_dropped() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = "[encryption]\nby_default = true\n";
    let mut server = Launch::on(&folder.path().join("drive")).configured(settings).start();
    server.announce("store key is on the drives");
    client_script("settings/exact.py", &server).passes(5, Duration::from_mins(2));
    server.stop();
}

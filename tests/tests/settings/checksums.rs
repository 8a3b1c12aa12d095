//! The checksums MD5, SHA-512 and XXHASH.

use std::time::Duration;

use coffer_tests::{client_script, with_server};

#[test]
fn boto3_sends_and_reads_them() {
    with_server(|server| {
        client_script("settings/checksums.py", server).passes(3, Duration::from_mins(2));
    });
}

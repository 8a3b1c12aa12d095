//! Tags of buckets and objects.

use std::time::Duration;

use coffer_tests::{client_script, with_server};

#[test]
fn boto3_writes_copies_and_reads_tags() {
    with_server(|server| {
        client_script("settings/tags.py", server).passes(7, Duration::from_mins(2));
    });
}

//! Each setting reads back as it was written.

use std::time::Duration;

use coffer_tests::{client_script, with_server};

#[test]
fn create_read_change_read_delete_shows_no_drift() {
    with_server(|server| {
        client_script("settings/drift.py", server).passes(9, Duration::from_mins(2));
    });
}

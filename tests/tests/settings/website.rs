//! Static websites.

use std::time::Duration;

use coffer_tests::{Launch, client_script};

#[test]
fn buckets_are_served_on_the_website_domain() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = "[s3]\nwebsite_domains = [\"web.test\"]\n";
    let mut server = Launch::on(&folder.path().join("drive")).configured(settings).start();
    client_script("settings/website.py", &server).passes(9, Duration::from_mins(2));
    server.stop();
}

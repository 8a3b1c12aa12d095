//! Cross-origin requests.

use std::time::Duration;

use coffer_tests::{Launch, Visitor, client_script};

const LIMIT: Duration = Duration::from_mins(2);

#[test]
fn a_bucket_has_its_own_rules() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = "[s3]\ndomains = [\"s3.test\"]\n";
    let mut server = Launch::on(&folder.path().join("drive")).configured(settings).start();
    client_script("settings/cors.py", &server).arg("Buckets").passes(4, LIMIT);
    server.stop();
}

#[test]
fn the_origins_of_the_server_apply_to_other_buckets_but_not_to_the_console() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = "[s3]\ncors_origins = [\"https://*.apps.test\", \"http://127.0.0.1:*\"]\n";
    let mut server = Launch::on(&folder.path().join("drive")).configured(settings).start();
    client_script("settings/cors.py", &server).arg("ServerWide").passes(2, LIMIT);

    server.create_bucket("photos");
    let console = Visitor::signed_in(&server, &server.keys.access, &server.keys.secret);
    let origin = format!("http://{}", server.management);
    let listing = console.with("origin", &origin).ask("GET", "/s3/photos", "");
    assert_eq!(listing.status, 200, "{}", listing.text());
    assert_eq!(listing.header("access-control-allow-origin"), None);
    server.stop();
}

//! Uploads by HTML forms.

use std::time::Duration;

use coffer_tests::{Launch, client_script};

#[test]
fn forms_that_boto3_signs() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = "[s3]\ndomains = [\"s3.test\"]\n";
    let mut server = Launch::on(&folder.path().join("drive")).configured(settings).start();
    client_script("settings/forms.py", &server).passes(11, Duration::from_mins(2));
    server.stop();
}

//! Uploads from another origin in a real browser.

use std::time::Duration;

use coffer_tests::{client_if_any, client_program, client_script, installed, with_server};

const LIMIT: Duration = Duration::from_mins(3);

#[test]
fn a_page_of_another_origin_uploads_by_presigned_put_and_by_form() {
    let node = installed("bin/node");
    let Some(chromium) = client_if_any("chromium", "chromium") else { return };
    let modules = installed("console/node_modules");
    with_server(|server| {
        let uploads = client_script("settings/uploads.py", server).prints(LIMIT);
        client_program(&node, server)
            .arg("--test-reporter=tap")
            .arg("settings/uploads.mjs")
            .env("CLIENT", modules.parent().expect("a folder in .tools"))
            .env("CHROMIUM", &chromium)
            .text("UPLOADS", &uploads)
            .passes(4, LIMIT);
    });
}

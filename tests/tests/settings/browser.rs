//! Uploads from another origin in a real browser.

use std::time::Duration;

use coffer_tests::{client_if_any, client_program, client_script, with_server};

const LIMIT: Duration = Duration::from_mins(3);

#[test]
fn a_page_of_another_origin_uploads_by_presigned_put_and_by_form() {
    let Some(node) = client_if_any("node", "node") else { return };
    let Some(chromium) = client_if_any("chromium", "chromium") else { return };
    let Some(modules) = client_if_any("npm-packages", "console/node_modules") else { return };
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

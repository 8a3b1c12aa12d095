//! Imports, targets and backups in the console, when something goes wrong.

use coffer_tests::installed;

use super::stage::{Stage, browser};

#[test]
fn transfers() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::seeded_with("[s3]\ncompatibility = \"minio\"");
    stage.announce(&["the passphrase differs", "No objects match"]);
    let [minio, mc] = ["conda/minio/bin/minio", "bin/mc"].map(installed);
    let script = browser.script("transfers", "transfers", stage.server());
    stage.play(script.env("MINIO", &minio).env("MC", &mc), 4);
}

//! Imports, targets and backups in the console, when something goes wrong.

use super::stage::{Stage, browser};

#[test]
fn transfers() {
    let Some(browser) = browser() else { return };
    let mut stage = Stage::seeded();
    stage.announce(&["the passphrase differs", "No objects match"]);
    let script = browser.script("transfers", "transfers", stage.server());
    stage.play(script, 2);
}

//! The bucket list, the object panel and a bucket's settings, in a real browser.

use super::stage::{Stage, browser_with_pdf_viewer};
use super::{plays, plays_with};

#[test]
fn object_panel() {
    let Some(browser) = browser_with_pdf_viewer() else { return };
    let mut stage = Stage::seeded();
    let script = browser.script("panel", "panel", stage.server());
    stage.play(script, 3);
}

#[test]
fn bucket_settings() {
    plays("bucket_settings", 3);
}

#[test]
fn bucket_reports() {
    plays_with("[log]\nbucket_interval = \"1 s\"", "bucket_reports", 1);
}

#[test]
fn bucket_rules() {
    plays_with("[lifecycle]\nday = \"2 s\"", "bucket_rules", 3);
}

#[test]
fn lock_and_encryption() {
    plays_with("[s3]\nallow_insecure_customer_keys = true", "protection", 3);
}

#[test]
fn scale() {
    plays("scale", 2);
}

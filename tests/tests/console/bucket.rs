//! The bucket list, the object panel and a bucket's settings, in a real browser.

use super::plays;

#[test]
fn object_panel() {
    plays("panel", 3);
}

#[test]
fn bucket_settings() {
    plays("bucket_settings", 3);
}

#[test]
fn scale() {
    plays("scale", 2);
}

//! The object browser, uploads and the Jobs page, in a real browser.

use super::plays;

#[test]
fn object_browser_and_jobs() {
    plays("buckets", 4);
}

#[test]
fn uploads() {
    plays("uploads", 4);
}

#[test]
fn a_user_with_one_folder() {
    plays("narrow", 1);
}

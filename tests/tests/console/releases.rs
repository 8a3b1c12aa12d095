//! The state of releases in the console, and its package forms under concurrent changes.

#[test]
fn releases_and_conflicts() {
    super::plays("releases", 4);
}

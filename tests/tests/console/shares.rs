//! Share links in the console, and their pages as recipients see them.

#[test]
fn links_are_created_used_and_revoked() {
    super::plays("shares", 1);
}

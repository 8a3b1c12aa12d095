//! What the console keeps and reports when a session ends, a page is reloaded, or a drive or site fails.

#[test]
fn interruptions_lose_nothing_and_are_reported() {
    super::plays("continuity", 5);
}

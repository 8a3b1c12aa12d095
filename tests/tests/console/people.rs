//! The pages for users, keys, sessions and limits grant, keep and report what they show.

use super::plays;

#[test]
fn permissions_are_as_shown() {
    plays("permissions_as_shown", 6);
}

//! Selections, destinations, searches and restricted users in the object browser.

use super::plays;

#[test]
fn the_object_browser_acts_on_what_it_shows() {
    plays("browse", 4);
}

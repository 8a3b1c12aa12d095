//! Two ledgers whose items are only enabled or disabled.

use super::*;

#[derive(Default)]
struct Site {
    ledger: Ledger,
    states: States,
}

fn item(name: &str) -> Item {
    Item::Token(name.to_owned())
}

impl Site {
    fn new() -> Self {
        let mut site = Self::default();
        site.states.extend(["a", "b"].map(|name| (item(name), State::Enabled(true))));
        site.ledger.stamp(&site.states, 1, 0);
        site
    }

    fn set(&mut self, name: &str, state: Option<bool>, position: u64, id: u64) {
        self.states.remove(&item(name));
        self.states.extend(state.map(|it| (item(name), State::Enabled(it))));
        self.ledger.stamp(&self.states, position, id);
    }

    fn allows(&self, name: &str) -> bool {
        self.states.get(&item(name)) == Some(&State::Enabled(true))
    }

    /// Returns the number of items that were news.
    fn pull(&mut self, other: &Self, fork: u64) -> usize {
        let parts = self.ledger.parts();
        let mut news: Vec<_> = other.ledger.offer(&other.states, &parts, fork).collect();
        self.ledger.keep_news(&mut news, fork);
        for remote in news.iter().filter(|it| it.state != Some(State::Enabled(true))) {
            self.states.entry(remote.item.clone()).and_modify(|it| *it = State::Enabled(false));
        }
        self.ledger.stamp_merge(&news, &self.states, 100);
        news.len()
    }
}

#[test]
fn only_changes_are_written_and_read_back() {
    let mut site = Site::new();
    let stored = site.ledger.save().into_iter().map(|put| Document {
        name: put.name,
        revision: 1,
        bytes: put.bytes.expect("it is a write"),
    });
    site.ledger = Ledger::read(&stored.collect::<Vec<_>>());
    site.set("a", Some(true), 2, 1);
    assert_eq!(site.ledger.save().len(), 0);
    site.set("a", None, 3, 2);
    assert_eq!(site.ledger.save().len(), 1);
}

#[test]
fn equal_sites_send_nothing() {
    let (one, other) = (Site::new(), Site::new());
    assert_eq!(one.ledger.offer(&one.states, &other.ledger.parts(), 5).count(), 0);
}

#[test]
fn a_grant_after_a_merge_stays_at_either_site() {
    for grants_at_origin in [false, true] {
        let (mut one, mut other) = (Site::new(), Site::new());
        one.set("a", Some(false), 100, 1);
        assert_eq!(other.pull(&one, 5), 1);
        assert!(!other.allows("a") && other.allows("b"));
        let (granting, peer) =
            if grants_at_origin { (&mut one, &mut other) } else { (&mut other, &mut one) };
        for id in 10..30 {
            granting.set("a", Some(id % 2 == 1), 100, id);
            granting.pull(peer, 5);
            peer.pull(granting, 5);
            granting.pull(peer, 5);
            assert_eq!((granting.allows("a"), peer.allows("a")), (id % 2 == 1, false));
        }
        assert_eq!((granting.pull(peer, 5), peer.pull(granting, 5)), (0, 0));
    }
}

#[test]
fn a_second_revocation_with_the_same_result_is_merged_again() {
    let (mut one, mut other) = (Site::new(), Site::new());
    one.set("a", Some(false), 100, 1);
    other.pull(&one, 5);
    other.set("a", Some(true), 100, 2);
    one.set("a", Some(true), 100, 3);
    one.set("a", Some(false), 100, 4);
    other.pull(&one, 5);
    assert!(!other.allows("a"));
}

#[test]
fn a_revocation_from_before_the_fork_counts_unless_it_was_applied() {
    for was_applied in [false, true] {
        let (mut primary, mut standby) = (Site::new(), Site::new());
        primary.set("a", Some(false), 4, 1);
        standby.set("a", Some(!was_applied), 5, 2);
        standby.set("a", None, 7, 3);
        standby.set("a", Some(true), 8, 4);
        standby.pull(&primary, 5);
        assert_eq!(standby.allows("a"), was_applied);
    }
}

#[test]
fn a_site_that_was_rolled_back_learns_what_it_had_revoked() {
    let (mut one, mut other) = (Site::new(), Site::new());
    one.set("a", None, 6, 1);
    other.pull(&one, 5);
    let mut rolled_back = Site::new();
    assert_eq!(other.pull(&rolled_back, 5), 0);
    rolled_back.pull(&other, 5);
    assert!(!rolled_back.allows("a"));
}

#[test]
fn what_the_other_site_has_never_had_stays() {
    let (mut one, mut other) = (Site::new(), Site::new());
    one.set("new", Some(true), 100, 1);
    other.pull(&one, 5);
    one.pull(&other, 5);
    assert!(one.allows("new") && !other.allows("new"));
}

#[test]
fn a_standby_learns_of_changes_that_it_has_never_seen() {
    let (mut primary, mut standby, mut rolled_back) = (Site::new(), Site::new(), Site::new());
    for site in [&mut primary, &mut rolled_back] {
        site.set("new", Some(true), 6, 1);
    }
    primary.set("new", None, 6, 2);
    standby.ledger.learn(&primary.ledger.stamps(6, None), 0..=6, 3);
    assert_eq!(primary.pull(&standby, 6), 0);
    rolled_back.pull(&standby, 5);
    assert!(!rolled_back.allows("new") && rolled_back.allows("a"));
}

#[test]
fn only_the_state_that_an_item_had_by_then_is_released() {
    let mut site = Site::new();
    site.set("early", Some(true), 5, 1);
    site.set("late", Some(true), 6, 2);
    let stamps = site.ledger.stamps(0, Some(5));
    let (released, enabled) = (stamps.released(), State::Enabled(true));
    assert!(released(&item("early"), Some(&enabled)));
    assert!(!released(&item("early"), None) && !released(&item("late"), Some(&enabled)));
}

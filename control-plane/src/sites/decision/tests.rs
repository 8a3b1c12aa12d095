//! Checks the decision exhaustively: in all orders of a few writes, greetings, deliveries, crashes,
//! promotions, late requests and snapshots at both sites. A cut is the absence of greetings.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use super::*;

/// A set of writes, by their numbers. A deletion or a revocation is a write like any other.
type Writes = u8;

#[derive(Clone, Debug, Hash)]
struct Node {
    standing: Standing,
    /// The span of its marks, which a restart forgets.
    span: Option<u64>,
    has: Writes,
    /// What its records call sent.
    sent: Writes,
    kept: Writes,
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Write,
    /// A request and its reply, after which a primary sends what it may.
    Greet,
    /// The same, but the link fails before any object is sent.
    GreetOnly,
    /// A request whose reply is lost, and which arrives again at any later time.
    LoseReply,
    ArriveLate,
    Restart,
    Force,
    Switch,
    /// With the memory of the process, or without if it is restarted afterwards.
    Snapshot,
    RollBack,
    Resolve,
}

#[derive(Clone, Debug, Hash)]
struct Pair {
    nodes: [Node; 2],
    snapshots: [Option<Node>; 2],
    /// A request on its way to each site.
    late: [Option<Standing>; 2],
    /// When each write was accepted.
    writes: Vec<Timestamp>,
    /// Counts the events that need a time or a token.
    clock: u64,
    accidents: u8,
    /// Whether an operator has forced a site, or one was rolled back.
    may_split: bool,
}

fn standing(store: &str, role: SiteRole) -> Standing {
    Standing {
        store: store.to_owned(),
        role,
        epoch: 1,
        serial: 0,
        peer_serial: 0,
        ready_for: None,
        drained_for: None,
        history: History::default(),
        activity: Activity::Idle,
        now: Timestamp::default(),
    }
}

impl Pair {
    fn new() -> Self {
        let node = |standing| Node { standing, span: None, has: 0, sent: 0, kept: 0 };
        let (snapshots, late, writes) = Default::default();
        let nodes = [node(standing("a", Primary)), node(standing("b", Standby))];
        let mut pair =
            Self { nodes, snapshots, late, writes, clock: 0, accidents: 0, may_split: false };
        pair.settle();
        pair
    }

    fn tick(&mut self) -> Timestamp {
        self.clock += 1;
        Timestamp::from_millis(self.clock)
    }

    /// The clock of the second site is ahead.
    fn time_at(site: usize, time: Timestamp) -> Timestamp {
        time.plus(Duration::from_mins(10 * site as u64))
    }

    fn report(&self, site: usize) -> Standing {
        let now = Self::time_at(site, Timestamp::from_millis(self.clock));
        Standing { now, ..self.nodes[site].standing.clone() }
    }

    fn set_role(&mut self, site: usize, role: SiteRole) {
        let own = &mut self.nodes[site].standing;
        own.serial += u64::from(own.role != role);
        own.role = role;
    }

    fn promote(&mut self, site: usize, epoch: u64) {
        let (now, has_led) = (self.tick(), self.nodes[site].standing.has_led());
        let own = &mut self.nodes[site].standing;
        own.history.promote(&own.store, epoch, self.clock, Self::time_at(site, now));
        own.epoch = epoch;
        self.begin_writes(site, has_led);
    }

    fn begin_writes(&mut self, site: usize, has_led: bool) {
        self.set_role(site, Primary);
        let node = &mut self.nodes[site];
        (node.standing.activity, node.standing.drained_for) = (Activity::Chosen, None);
        (node.span, node.sent) = (None, if has_led { node.sent } else { 0 });
    }

    fn observe(&mut self, site: usize, peer: &Standing, asked: Option<Asked>) -> Option<Relation> {
        let own = self.report(site);
        let (next, relation) = decide(&own, peer, asked, self.clock + 1);
        if next.history.tip() != own.history.tip() {
            self.tick();
        }
        let role = next.role;
        self.nodes[site].standing = Standing { role: own.role, now: Timestamp::default(), ..next };
        self.set_role(site, role);
        match role {
            Promoting => {
                assert_eq!(
                    self.nodes[site].has,
                    self.nodes[1 - site].has,
                    "a switch loses nothing"
                );
                self.begin_writes(site, false);
            }
            Rejoining => self.rejoin(site, peer),
            _ => {}
        }
        relation
    }

    fn rejoin(&mut self, site: usize, winner: &Standing) {
        let theirs = self.nodes[1 - site].has | self.nodes[1 - site].kept;
        let node = &mut self.nodes[site];
        let must_compare = node.standing.history.must_compare;
        let unsent = node.has & !if must_compare { theirs } else { node.sent };
        for (number, time) in self.writes.iter().enumerate() {
            let is_later = Self::time_at(1 - site, *time) > winner.history.promoted_at;
            let is_moved = (unsent & !theirs) >> number & 1 == 1;
            assert!(
                !(is_later && is_moved) || winner.history.overruled.is_some(),
                "a site in use stepped down by itself"
            );
        }
        (node.has, node.kept, node.sent) = (node.has & !unsent, node.kept | unsent, 0);
        (node.standing.activity, node.standing.drained_for) = (Activity::Idle, None);
        self.set_role(site, Standby);
    }

    /// A request and its reply.
    fn call(&mut self, site: usize) -> Option<Relation> {
        let request = self.report(site);
        self.observe(1 - site, &request, None);
        self.observe(site, &self.report(1 - site), Some(request.asked()))
    }

    fn mark(&mut self, site: usize) {
        self.tick();
        let node = &mut self.nodes[site];
        let own = &mut node.standing;
        node.span = Some(own.history.mark(node.span, &own.store, own.epoch, self.clock));
    }

    fn is_followed(&mut self, site: usize) -> bool {
        self.call(site) == Some(Relation::Following)
            && self.nodes[site].standing.role.leads()
            && self.nodes[1 - site].standing.role.receives()
            && self.nodes[1 - site].standing.history.anchor() == self.report(site).history.tip()
    }

    fn greet(&mut self, site: usize, sends: bool) -> Option<Relation> {
        if !self.is_followed(site) {
            return self.call(site);
        }
        let own = self.report(site).history;
        if own.has_unmarked_changes || own.tip().position == 0 {
            self.mark(site);
            assert!(self.is_followed(site), "a standby takes the next mark");
        }
        if sends {
            self.send(site);
        }
        Some(Relation::Following)
    }

    fn send(&mut self, site: usize) {
        let [primary, standby] = self.nodes.get_disjoint_mut([site, 1 - site]).unwrap();
        let before = (standby.has, primary.sent);
        if standby.standing.history.stepped_down_for.is_some() {
            standby.standing.history.adopt(&primary.standing.history);
        }
        standby.has |= primary.has & !primary.sent;
        if let Some(comparison) = primary.standing.history.comparison {
            if comparison.extras == Extras::Keep {
                standby.kept |= standby.has & !primary.has;
                standby.has &= primary.has;
            }
            standby.has |= primary.has;
            primary.standing.history.finish_comparison(comparison);
        }
        primary.sent = primary.has;
        assert_eq!(standby.has & !primary.has, 0, "following destroys nothing");
        assert_eq!(standby.has, primary.has, "a standby that is current has everything");
        let (own, has_sent) = (&mut primary.standing, before != (standby.has, primary.sent));
        own.ready_for = (standby.standing.role == TakingOver).then_some(standby.standing.serial);
        own.drained_for = (own.role == HandingOver).then_some(own.peer_serial);
        if has_sent {
            self.mark(site);
            self.call(site);
        }
    }

    /// Returns `false` if the step is not possible, or beyond the bounds.
    fn take(&mut self, site: usize, step: Step) -> bool {
        let (role, epoch) = (self.nodes[site].standing.role, self.nodes[site].standing.epoch);
        let is_accident = matches!(
            step,
            Step::LoseReply | Step::Restart | Step::Force | Step::Switch | Step::Snapshot
        );
        self.accidents += u8::from(is_accident);
        match step {
            _ if self.accidents > ACCIDENTS_MAX => return false,
            Step::Write if role == Primary && self.writes.len() < WRITES_MAX => {
                let now = self.tick();
                let node = &mut self.nodes[site];
                node.has |= 1 << self.writes.len();
                self.writes.push(now);
                node.standing.activity = node.standing.activity.max(Activity::Used);
                node.standing.history.changed_at = Self::time_at(site, now);
                node.standing.history.has_unmarked_changes = true;
            }
            Step::Greet | Step::GreetOnly => _ = self.greet(site, matches!(step, Step::Greet)),
            Step::LoseReply => {
                self.observe(1 - site, &self.report(site), None);
                self.late[1 - site] = Some(self.report(site));
            }
            Step::ArriveLate => match self.late[site].take() {
                Some(request) => _ = self.observe(site, &request, None),
                None => return false,
            },
            Step::Restart => self.restart(site),
            Step::Force if role != Primary => {
                self.may_split = true;
                self.promote(site, epoch + 1 + u64::from(role == HandingOver));
            }
            Step::Switch if role == Standby => self.set_role(site, TakingOver),
            Step::Snapshot => self.snapshots[site] = Some(self.nodes[site].clone()),
            Step::RollBack => match self.snapshots[site].take() {
                // No request outlasts the rollback of its sender or its receiver.
                Some(old) => {
                    (self.nodes[site], self.late, self.may_split) = (old, [None, None], true);
                }
                None => return false,
            },
            Step::Resolve if self.call(site) == Some(Relation::Conflict) => self.resolve(site),
            _ => return false,
        }
        let roles = self.nodes.each_ref().map(|node| node.standing.role);
        assert!(self.may_split || roles != [Primary; 2], "two primaries without an accident");
        assert!(self.may_split || !roles.contains(&Diverged), "a conflict without an accident");
        true
    }

    fn restart(&mut self, site: usize) {
        let node = &mut self.nodes[site];
        (node.span, node.standing.activity, self.late[site]) = (None, Activity::Idle, None);
        (node.standing.ready_for, node.standing.drained_for) = (None, None);
    }

    fn resolve(&mut self, site: usize) {
        let (own, peer) = (self.report(site), self.report(1 - site));
        self.promote(site, own.epoch.max(peer.epoch) + 1);
        self.nodes[site].standing.history.overruled = Some(peer.history.anchor());
    }

    /// Greets and sends until nothing changes any more. Returns whether there is a conflict.
    fn settle(&mut self) -> bool {
        (0..10).fold(false, |_, round| self.greet(round % 2, true) == Some(Relation::Conflict))
    }

    /// Once the accidents end, one command at either site at most makes a pair of equal sites, and
    /// every write that a site has is still somewhere.
    fn check_recovery(&self, site: usize) {
        let all = |pair: &Self| pair.nodes.iter().fold(0, |all, it| all | it.has | it.kept);
        let mut pair = self.clone();
        if pair.settle() {
            pair.resolve(site);
        } else if !pair.nodes.iter().any(|node| node.standing.role.leads()) {
            assert!(self.may_split, "no primary without an accident");
            pair.promote(site, pair.nodes.iter().map(|it| it.standing.epoch).max().unwrap() + 1);
        }
        if pair.settle() {
            pair.resolve(site);
            assert!(!pair.settle(), "the conflict has ended");
        }
        let roles = pair.nodes.each_ref().map(|node| node.standing.role);
        assert!(matches!(roles, [Primary, Standby] | [Standby, Primary]), "it ends with {roles:?}");
        assert_eq!(pair.nodes[0].has, pair.nodes[1].has, "it ends with equal sites");
        assert_eq!(all(&pair), all(self), "it ends with all writes");
    }
}

const WRITES_MAX: usize = 2;
const ACCIDENTS_MAX: u8 = 3;
const STEPS_MAX: usize = 7;

#[test]
fn no_order_of_accidents_loses_a_write_or_ends_without_a_way_out() {
    use Step::*;
    let steps = [
        Write, Greet, GreetOnly, LoseReply, ArriveLate, Restart, Force, Switch, Snapshot, RollBack,
        Resolve,
    ];
    let (mut seen, mut level) = (BTreeSet::new(), vec![(Pair::new(), Vec::new())]);
    let mut roles = BTreeSet::new();
    for _ in 0..STEPS_MAX {
        for (pair, trail) in std::mem::take(&mut level) {
            for (site, step) in (0..2).flat_map(|site| steps.map(|step| (site, step))) {
                let trail: Vec<_> = trail.iter().copied().chain([(site, step)]).collect();
                let (mut next, mut hasher) = (pair.clone(), DefaultHasher::new());
                let checked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                    let is_new = next.take(site, step) && {
                        next.hash(&mut hasher);
                        seen.insert(hasher.finish())
                    };
                    is_new.then(|| next.check_recovery(site)).is_some()
                }));
                if checked.unwrap_or_else(|_| panic!("after {trail:?}")) {
                    roles.insert(format!("{:?}", next.nodes[site].standing.role));
                    level.push((next, trail));
                }
            }
        }
    }
    assert_eq!(
        Vec::from_iter(roles),
        ["Diverged", "HandingOver", "Primary", "Standby", "TakingOver"]
    );
    assert!(seen.len() > 100_000, "only {} states", seen.len());
}

#[test]
fn a_primary_of_the_previous_release_is_followed_only_by_a_site_without_a_history() {
    let old = r#"{"store":"a","role":"Primary","epoch":1,"serial":0,"drained_for":null}"#;
    let old: Standing = serde_json::from_str(old).unwrap();
    let upgraded = standing("b", Standby);
    assert_eq!(decide(&upgraded, &old, None, 0), (upgraded, Some(Relation::Following)));

    let standby = Pair::new().report(1);
    assert_eq!(decide(&standby, &old, Some(standby.asked()), 0).0.role, Diverged);
}

#[test]
fn a_dead_site_whose_clock_has_gone_back_does_not_replace_the_one_in_use() {
    let mut pair = Pair::new();
    for (site, step) in [(1, Step::Force), (1, Step::Restart), (0, Step::Write)] {
        assert!(pair.take(site, step));
    }
    let promoted_at = pair.report(1).history.promoted_at;
    for (now, activity) in
        [(promoted_at, Activity::Used), (Timestamp::from_millis(1), Activity::Idle)]
    {
        let (own, dead) =
            (Standing { activity, ..pair.report(0) }, Standing { now, ..pair.report(1) });
        assert_eq!(decide(&own, &dead, Some(own.asked()), 0).1, Some(Relation::Conflict));
    }
}

#[test]
fn a_slow_reply_does_not_end_a_conflict() {
    let mut pair = Pair::new();
    for (site, step) in [(1, Step::Force), (0, Step::Write)] {
        assert!(pair.take(site, step));
    }
    let (own, promoted) = (pair.report(0), pair.report(1));
    let (own, relation) = decide(&own, &promoted, Some(own.asked()), 0);
    assert_eq!(relation, Some(Relation::Conflict));
    let later = Standing { now: own.now.plus(Duration::from_mins(1)), ..own };
    assert_eq!(decide(&later, &promoted, Some(later.asked()), 0).1, Some(Relation::Conflict));
}

#[test]
fn the_site_that_was_dead_stops_and_the_one_in_use_goes_on() {
    for restarts in [false, true] {
        let mut pair = Pair::new();
        for (site, step) in [(1, Step::Force), (1, Step::Restart), (0, Step::Write)] {
            assert!(pair.take(site, step));
        }
        if restarts {
            pair.restart(0);
        }
        assert!(pair.settle());
        assert_eq!(pair.nodes.map(|node| node.standing.role), [Primary, Diverged]);
    }
}

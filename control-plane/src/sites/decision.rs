//! What a site does about a report of the other site. This is the whole state machine of a pair, apart
//! from the commands of operators, and it has no I/O.

use std::time::Duration;

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::SiteRole::{
    self, Discarding, Diverged, HandingOver, Primary, Promoting, Rehearsing, Rejoining, Restored,
    Standby, TakingOver,
};
use super::history::{Extras, History, Mark};

/// What has happened at a site since its leader started.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Activity {
    /// Nothing.
    #[default]
    Idle,
    /// It has accepted changes.
    Used,
    /// An operator has made it the primary.
    Chosen,
}

/// All that the decision knows about a site. The previous release sends no field that has a default.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Standing {
    /// The id of its store.
    pub store: String,
    /// Its role.
    pub role: SiteRole,
    /// Its epoch.
    pub epoch: u64,
    /// Its serial number.
    pub serial: u64,
    /// The standby's serial number when it last asked for a handover, or withdrew that.
    #[serde(skip)]
    pub(super) peer_serial: u64,
    /// The standby's serial number, once the handover that it asks for can finish in time.
    #[serde(skip)]
    pub(super) ready_for: Option<u64>,
    /// The standby's serial number, once it has stopped writes for that one and sent everything.
    pub drained_for: Option<u64>,
    /// Its history.
    #[serde(default)]
    pub history: History,
    /// Whether it is in use.
    #[serde(default)]
    pub activity: Activity,
    /// The time of its clock. Only ages are compared, since the clocks may differ.
    #[serde(default)]
    pub now: Timestamp,
}

/// What a report has shown about the two histories.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Relation {
    /// Nothing yet, or one of the sites is about to change its role.
    #[default]
    Unsettled,
    /// One site leads, and the other follows it.
    Following,
    /// Each site may have changes that the other lacks, and an operator has to choose one.
    Conflict,
}

/// What a site was when it sent a request. The reply is fresh if that still holds when it arrives.
pub type Asked = ([u64; 2], Mark);

impl Standing {
    /// See [`Asked`].
    pub fn asked(&self) -> Asked {
        ([self.serial, self.peer_serial], self.history.shared)
    }

    /// Whether a site can follow this one and lose nothing by that.
    fn extends(&self, other: &Self) -> bool {
        self.epoch >= other.epoch && self.history.contains(other.history.anchor())
    }

    fn idle_time(&self) -> Duration {
        self.now.since(self.history.changed_at)
    }

    /// Whether it has all that another site has ever had, and more.
    pub fn is_ahead_of(&self, other: &Self) -> bool {
        self.history.contains(other.history.tip()) && !other.history.contains(self.history.tip())
    }

    /// Whether its last role of its own was to accept writes.
    fn has_led(&self) -> bool {
        self.history.diverged_from.unwrap_or(self.role).leads()
    }
}

/// Returns the site as it is to be, and what the report shows, if it shows anything.
///
/// A request may be late, and so have an older history than its sender has by now. Only a fresh reply
/// proves that the other site lacks something. The random `token` is for a new mark.
pub(super) fn decide(
    own: &Standing,
    peer: &Standing,
    asked: Option<Asked>,
    token: u64,
) -> (Standing, Option<Relation>) {
    let (mut next, is_fresh) = (own.clone(), asked == Some(own.asked()));
    let relation = if own.role == Restored || peer.role == Restored {
        Some(Relation::Unsettled)
    } else if steps_down(own, peer, is_fresh) {
        step_down(&mut next, peer);
        Some(Relation::Unsettled)
    } else if steps_down(peer, own, true) {
        is_fresh.then_some(Relation::Unsettled)
    } else if own.role.leads() && !peer.has_led() && own.extends(peer) {
        lead(&mut next, peer, is_fresh, token)
    } else if peer.role.leads() && !own.has_led() && peer.extends(own) {
        Some(follow(&mut next, peer, token))
    } else if !(own.role.leads() || peer.role.leads()) {
        let has_diverged = own.role == Diverged || peer.role == Diverged;
        is_fresh.then_some(if has_diverged { Relation::Conflict } else { Relation::Unsettled })
    } else if is_fresh || (own.role.leads() && peer.role.leads() && peer.epoch >= own.epoch) {
        if is_fresh && own.has_led() && peer.role.leads() && peer.epoch > own.epoch {
            next.history.contested_epoch = Some(peer.epoch);
        }
        if stops(own, peer) {
            (next.role, next.history.diverged_from) = (Diverged, Some(own.role));
        }
        Some(Relation::Conflict)
    } else {
        None
    };
    (next, relation)
}

/// Whether a site sets aside what only it has, and becomes the standby.
fn steps_down(loser: &Standing, winner: &Standing, is_fresh: bool) -> bool {
    let (own, theirs) = (&loser.history, &winner.history);
    if !winner.role.leads()
        || winner.epoch <= loser.epoch
        || matches!(loser.role, Rehearsing | Discarding)
    {
        return false;
    }
    // The operator who promoted the winner has given up the changes from before that, but no later ones.
    // A late report makes the promotion seem more recent than it is, and so does a clock that has gone
    // back. That matters most if the winner has been dead while the loser was in use.
    let was_replaced = is_fresh
        && winner.now >= theirs.promoted_at.max(theirs.changed_at)
        && (loser.activity == Activity::Idle || winner.activity == Activity::Chosen)
        && loser.idle_time() >= winner.now.since(theirs.promoted_at);
    let is_overruled = theirs.overruled == Some(own.anchor())
        && (was_replaced || winner.activity == Activity::Chosen);
    let has_nothing_new = theirs.contains(own.tip()) && !own.has_unmarked_changes;
    // The previous release reports no times, and knows no conflicts.
    let is_previous_release = winner.now == Timestamp::default();
    let is_given_up = was_replaced && own.contested_epoch != Some(winner.epoch);
    is_overruled
        || (loser.has_led()
            && theirs.contains(own.shared)
            && (is_given_up || has_nothing_new || is_previous_release))
}

fn step_down(own: &mut Standing, winner: &Standing) {
    let has_records = own.has_led() && winner.history.contains(own.history.shared);
    let history = &mut own.history;
    (history.must_compare, history.diverged_from) = (!has_records, None);
    history.stepped_down_for = Some(winner.history.tip());
    if own.drained_for.is_some() && has_records {
        history.adopt(&winner.history);
    }
    (own.role, own.epoch) = (Rejoining, winner.epoch);
}

/// In a conflict, whether a site stops accepting changes, from clients or from the other site.
fn stops(own: &Standing, peer: &Standing) -> bool {
    let weight = |site: &Standing, other: &Standing| match site.activity {
        _ if !site.role.leads() => Activity::Idle,
        Activity::Chosen if site.epoch <= other.epoch => Activity::Used,
        activity => activity,
    };
    match own.role {
        Primary | HandingOver | Promoting => {
            weight(peer, own) > weight(own, peer)
                || (own.activity == Activity::Idle && peer.idle_time() < own.idle_time())
        }
        Standby | TakingOver | Rejoining => true,
        // A rehearsal gets no objects, and has to be discarded first.
        Rehearsing | Discarding | Diverged | Restored => false,
    }
}

/// The primary's step, if its history extends the other's.
fn lead(own: &mut Standing, peer: &Standing, is_fresh: bool, token: u64) -> Option<Relation> {
    let (history, anchor) = (&mut own.history, peer.history.anchor());
    if peer.history.stepped_down_for.is_some() {
        history.forget_before(anchor.position);
        history.require_comparison(Extras::Keep, own.now);
    } else if peer.history.contains(history.shared) {
        history.confirm(anchor);
    } else if is_fresh {
        // It was rolled back. The new mark shows if this site, in turn, is rolled back to before it knew.
        history.require_comparison(history.extras_at(anchor), own.now);
        history.confirm(anchor);
        history.mark(None, &own.store, own.epoch, token);
    } else {
        return None;
    }
    // A rollback lowers its serial number too.
    let is_news = peer.epoch == own.epoch
        && (peer.serial > own.peer_serial || (is_fresh && peer.serial < own.peer_serial));
    match (own.role, peer.role) {
        (Primary | HandingOver, TakingOver)
            if (is_news || is_fresh) && own.ready_for == Some(peer.serial) =>
        {
            (own.role, own.peer_serial) = (HandingOver, peer.serial);
        }
        (HandingOver, _) if is_news => (own.role, own.peer_serial) = (Primary, peer.serial),
        _ => {}
    }
    Some(Relation::Following)
}

/// The standby's step, if the other's history extends its own.
fn follow(own: &mut Standing, peer: &Standing, token: u64) -> Relation {
    own.role = own.history.diverged_from.take().unwrap_or(own.role);
    if own.role == TakingOver && peer.epoch > own.epoch {
        own.role = Standby;
    }
    own.epoch = peer.epoch;
    if let Some(anchor) = &mut own.history.stepped_down_for {
        *anchor = peer.history.tip();
        return Relation::Following;
    }
    // It was rolled back. Its marks stay as they are until the primary has seen that.
    if !own.history.contains(peer.history.shared) {
        return Relation::Unsettled;
    }
    own.history.adopt(&peer.history);
    let is_drained = peer.drained_for == Some(own.serial) && peer.history.comparison.is_none();
    if (own.role, peer.role) == (TakingOver, HandingOver) && is_drained {
        (own.role, own.epoch) = (Promoting, own.epoch + 1);
        own.history.promote(&own.store, own.epoch, token, own.now);
    }
    Relation::Following
}

#[cfg(test)]
mod tests;

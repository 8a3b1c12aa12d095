//! The history of a pair: which site wrote in which epoch, up to which position.
//!
//! A position is a *mark* that the primary stores before it sends changes, and that the standby stores
//! before it gets them. Each mark has a random token, so a primary that was rolled back cannot make the
//! same one again, even from a snapshot of its memory. The primary makes the next mark only when the
//! standby has the last one.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::SiteRole;

/// A standby that was rolled back past more starts of its primary is not recognized as merely behind.
const SPANS_MAX: usize = 32;

/// A position in a history. The default is the beginning, which all histories have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Mark {
    /// Counts the marks of its history.
    pub position: u64,
    /// The id of its span.
    span: u64,
    token: u64,
}

impl Mark {
    /// Tells it from all other marks.
    pub fn id(&self) -> String {
        format!("{}-{:016x}", self.position, self.token)
    }
}

/// The marks that one leader made without a restart.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Span {
    id: u64,
    /// The id of its store.
    writer: String,
    epoch: u64,
    /// The position of its last mark.
    end: u64,
}

/// What a standby does with the versions that only it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Extras {
    /// The primary has had them all, so it has deleted them.
    Delete,
    /// The primary may never have had them.
    Keep,
}

/// A comparison of all versions, without which the standby is not current.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Comparison {
    /// What becomes of the versions that only the standby has.
    pub extras: Extras,
    /// When it became necessary.
    pub since: Timestamp,
}

/// What a site knows about the past of its pair. It is stored and sent as JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct History {
    /// Oldest first.
    spans: Vec<Span>,
    /// The newest mark that the other site is known to have had.
    pub(super) shared: Mark,
    /// The marks after that one, oldest first.
    unconfirmed: Vec<Mark>,
    /// Whether it has accepted changes since its last mark.
    pub(super) has_unmarked_changes: bool,
    /// When its last change was accepted, by the clock of the site that accepted it.
    pub changed_at: Timestamp,
    /// When its last promotion began.
    pub(super) promoted_at: Timestamp,
    /// The other site's anchor when an operator chose this one.
    pub(super) overruled: Option<Mark>,
    /// At a primary.
    pub comparison: Option<Comparison>,
    /// Since this position, the standby has had nothing that the primary never had.
    compared_at: u64,
    /// The role that it had before it diverged.
    pub(super) diverged_from: Option<SiteRole>,
    /// The winner's last mark. It keeps its own marks until the winner has merged its revocations.
    pub stepped_down_for: Option<Mark>,
    /// Whether its records of what it sent do not tell what the winner lacks.
    pub(super) must_compare: bool,
    /// The epoch of the other site when a reply of it last showed a conflict. Only an operator ends that
    /// one: otherwise the slowest of all later replies would decide.
    pub(super) contested_epoch: Option<u64>,
}

impl History {
    /// The first position of the last epoch, or 0 if the marks of earlier ones are not known.
    pub(super) fn epoch_start(&self) -> u64 {
        let epoch = self.spans.last().map(|it| it.epoch);
        self.spans.iter().rfind(|it| Some(it.epoch) != epoch).map_or(0, |it| it.end + 1)
    }

    /// Its last mark.
    pub fn tip(&self) -> Mark {
        self.unconfirmed.last().copied().unwrap_or(self.shared)
    }

    /// The mark that a primary must have for this site to follow it.
    pub fn anchor(&self) -> Mark {
        self.stepped_down_for.unwrap_or_else(|| self.tip())
    }

    /// Whether a mark is its tip, or precedes that.
    pub(super) fn contains(&self, mark: Mark) -> bool {
        let is_in = |span: &Span| span.id == mark.span && mark.position <= span.end;
        [Mark::default(), self.shared].contains(&mark)
            || self.unconfirmed.contains(&mark)
            || (mark.position < self.shared.position && self.spans.iter().any(is_in))
    }

    /// A position up to which both histories are the same.
    pub(super) fn fork(&self, other: &Self) -> u64 {
        let known = |of: &Self, to: &Self| {
            let marks = of.unconfirmed.iter().chain([&of.shared]);
            marks.filter(|mark| to.contains(**mark)).map(|mark| mark.position).max()
        };
        known(self, other).max(known(other, self)).unwrap_or(0)
    }

    /// Adds a mark with a random token, and returns the id of its span. That is `span` only if nobody
    /// else has made a mark since that began.
    pub(super) fn mark(&mut self, span: Option<u64>, writer: &str, epoch: u64, token: u64) -> u64 {
        let end = self.tip().position + 1;
        match self.spans.last_mut() {
            Some(last) if Some(last.id) == span => last.end = end,
            _ => self.spans.push(Span { id: token, writer: writer.to_owned(), epoch, end }),
        }
        self.spans.drain(..self.spans.len().saturating_sub(SPANS_MAX));
        let span = self.spans.last().map_or(token, |last| last.id);
        self.unconfirmed.push(Mark { position: end, span, token });
        self.has_unmarked_changes = false;
        span
    }

    /// Begins an epoch of this site. A pair with a site of an earlier release has no marks.
    pub(super) fn promote(&mut self, writer: &str, epoch: u64, token: u64, now: Timestamp) {
        if self.anchor() != Mark::default() {
            self.mark(None, writer, epoch, token);
        }
        (self.promoted_at, self.changed_at) = (now, now);
        (self.overruled, self.diverged_from, self.stepped_down_for) = (None, None, None);
        self.require_comparison(Extras::Keep, now);
    }

    /// Notes that the standby has this mark, and none after it.
    pub(super) fn confirm(&mut self, mark: Mark) {
        if mark.position < self.shared.position {
            self.unconfirmed.insert(0, self.shared);
        }
        self.shared = mark;
        self.forget_before(mark.position + 1);
    }

    /// Forgets unconfirmed marks that the other site can no longer be at.
    pub(super) fn forget_before(&mut self, position: u64) {
        self.unconfirmed.retain(|mark| mark.position >= position);
    }

    /// Becomes the history of the primary.
    pub(super) fn adopt(&mut self, primary: &Self) {
        *self = Self {
            spans: primary.spans.clone(),
            shared: primary.tip(),
            changed_at: primary.changed_at,
            must_compare: self.must_compare,
            ..Self::default()
        };
    }

    /// What a standby that was rolled back to this mark may have beyond its primary.
    pub(super) fn extras_at(&self, mark: Mark) -> Extras {
        if mark.position > self.compared_at { Extras::Delete } else { Extras::Keep }
    }

    /// A comparison that runs already must begin again.
    pub(super) fn require_comparison(&mut self, extras: Extras, since: Timestamp) {
        let extras = self.comparison.map_or(extras, |earlier| earlier.extras.max(extras));
        self.comparison = Some(Comparison { extras, since });
    }

    /// Does nothing if another comparison has become necessary meanwhile.
    pub(super) fn finish_comparison(&mut self, finished: Comparison) {
        if self.comparison.take_if(|it| *it == finished).is_some()
            && finished.extras == Extras::Keep
        {
            self.compared_at = self.tip().position;
        }
    }
}

//! Recognizes an old copy of a node: it does not know a start that its peers have seen.
//!
//! A node flushes each start before it announces it, so an intact node knows all that others do.

use serde::{Deserialize, Serialize};

/// How many of its starts a node remembers.
const REMEMBERED: usize = 64;

/// One start of a node under its raft id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Start {
    pub(super) number: u64,
    /// Random, because a copy repeats the numbers.
    pub(super) nonce: u64,
}

/// The latest starts of a node, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Starts(Vec<Start>);

impl Starts {
    pub(super) fn push(&mut self, nonce: u64) {
        self.0.push(Start { number: self.latest().number + 1, nonce });
        self.0.drain(..self.0.len().saturating_sub(REMEMBERED));
    }

    pub(super) fn latest(&self) -> Start {
        self.0.last().copied().unwrap_or_default()
    }

    /// Whether this start is one of them, or too old to tell.
    pub(super) fn include(&self, start: Start) -> bool {
        self.0.contains(&start) || self.0.first().is_some_and(|oldest| start.number < oldest.number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_recognized_even_after_more_starts_than_the_original() {
        let mut original = Starts::default();
        original.push(1);
        let mut copy = original.clone();
        original.push(2);
        for nonce in 10..20 {
            copy.push(nonce);
            assert!(!copy.include(original.latest()));
        }
    }

    #[test]
    fn a_node_that_restarts_often_is_not_taken_for_a_copy() {
        let mut starts = Starts::default();
        starts.push(0);
        let seen = starts.latest();
        for nonce in 1..200 {
            starts.push(nonce);
            assert!(starts.include(seen));
        }
        assert_eq!(starts.0.len(), REMEMBERED);
    }
}

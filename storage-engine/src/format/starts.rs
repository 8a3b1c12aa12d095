//! The last starts of a store with several drives, as its roster has them.
//!
//! A store may be copied, and both copies served. Their drives keep their ids, and their starts take
//! the same terms; only the marks differ. The longer history must not win over the other one:
//!
//! ```text
//! original   4 (mark 7f) ─► 5 (mark 12)
//! copy       4 (mark 7f) ─► 5 (mark c9) ─► 6 (mark 30)
//! ```
//!
//! A start is written to a quorum before a roster or a byte of log is written under it. So each later
//! start of the same store has it in its list, even if it never meets the drive that has that roster.
//!
//! | bytes | field |
//! |---|---|
//! | 1 | number of starts |
//! | .. | for each, oldest first: term, mark, sequence (8 bytes each) |

use super::{Fields, FormatError};

/// With these, `drive.id` still has one block, so that it can be written to a full drive.
const STARTS_MAX: usize = 64;

/// One start that could write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Start {
    /// Its term.
    pub term: u64,
    /// A random number.
    pub mark: u64,
    /// The last sequence of the log that it found.
    pub sequence: u64,
}

/// The newest starts, in the order of their terms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Starts(Vec<Start>);

impl Starts {
    /// Whether none is known.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether older ones may have been forgotten.
    pub fn is_full(&self) -> bool {
        self.0.len() >= STARTS_MAX
    }

    /// Adds one, unless it is there.
    pub fn add(&mut self, start: Start) {
        if let Err(at) = self.0.binary_search(&start) {
            self.0.insert(at, start);
        }
        self.0.drain(..self.0.len().saturating_sub(STARTS_MAX));
    }

    /// The one with this term.
    pub fn of(&self, term: u64) -> Option<Start> {
        self.0.iter().copied().find(|start| start.term == term)
    }

    /// Those with a later term.
    pub fn after(&self, term: u64) -> impl Iterator<Item = Start> {
        self.0.iter().copied().filter(move |start| start.term > term)
    }

    /// Whether it is known not to be one of them. About older ones nothing is known.
    pub fn lack(&self, start: Start) -> bool {
        self.0.first().is_some_and(|first| first.term <= start.term) && !self.0.contains(&start)
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.push(u8::try_from(self.0.len()).expect("a few"));
        for number in self.0.iter().flat_map(|it| [it.term, it.mark, it.sequence]) {
            out.extend_from_slice(&number.to_le_bytes());
        }
    }

    pub(super) fn parse(fields: &mut Fields<'_>) -> Result<Self, FormatError> {
        let count = fields.u8()?;
        let start =
            |_| Ok(Start { term: fields.u64()?, mark: fields.u64()?, sequence: fields.u64()? });
        let all = (0..count).map(start).collect::<Result<Vec<_>, _>>()?;
        if all.is_empty() || !all.is_sorted() {
            return Err(FormatError::Field("starts"));
        }
        Ok(Self(all))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_start_within_their_reach_can_be_missing() {
        let (start, mut all) = (|term, mark| Start { term, mark, sequence: 0 }, Starts::default());
        assert!(!all.lack(start(1, 5)));
        (1..=70).for_each(|term| all.add(start(term, 5)));
        let lacked =
            [(6, 9), (7, 5), (7, 1), (70, 9), (71, 5)].map(|it| all.lack(start(it.0, it.1)));
        assert_eq!(lacked, [false, false, true, true, true]);
    }
}

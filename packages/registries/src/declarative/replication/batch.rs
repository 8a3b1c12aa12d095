//! A batch of events, as `GET /-/events` returns it and as exports store it.
//!
//! Each event carries the hash of its predecessor, and the batch that of its last event. The chain
//! exposes events that were altered, dropped or reordered. It does not authenticate the sender.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::position::Position;
use crate::declarative::data::{Event, EventBlob};
use crate::failure::{Failure, Kind};

pub(super) const FORMAT: u32 = 1;

/// Consecutive events of one log.
#[derive(Serialize, Deserialize)]
pub(crate) struct Batch {
    pub(super) format: u32,
    /// The id of the log. It is empty until the repository's first commit.
    pub(super) log: String,
    /// The sequence number before that of the first event.
    pub(super) after: u64,
    /// The sequence number of the log's newest event.
    pub(super) head: u64,
    pub(super) events: Vec<Event>,
    /// The hash of the last event. Without events, that of the log's newest if `after` is `head`.
    pub(super) hash: String,
    /// The blobs of these events that the source no longer has.
    pub(super) collected: BTreeSet<BlobName>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct BlobName {
    pub(super) store: String,
    pub(super) digest: String,
}

impl From<&EventBlob> for BlobName {
    fn from(blob: &EventBlob) -> Self {
        Self { store: blob.store.clone(), digest: blob.digest.clone() }
    }
}

#[derive(Deserialize)]
struct Versioned {
    format: u32,
}

impl Batch {
    /// Parses a batch, and checks that its events form a chain.
    pub(crate) fn parse(json: &[u8]) -> Result<Self, Failure> {
        // The parser's own message may quote the input, which can be any server's response.
        let malformed = |error: serde_json::Error| {
            let (line, column) = (error.line(), error.column());
            invalid(format!("this is not a batch of events (line {line}, column {column})"))
        };
        let Versioned { format } = serde_json::from_slice(json).map_err(malformed)?;
        if format != FORMAT {
            let message = format!("the batch has format {format}, which needs a newer Coffer");
            return Err(invalid(message));
        }
        let batch: Self = serde_json::from_slice(json).map_err(malformed)?;
        batch.check_chain()?;
        Ok(batch)
    }

    pub(crate) fn to_text(&self) -> String {
        serde_json::to_string(self).expect("a batch has only string keys")
    }

    fn check_chain(&self) -> Result<(), Failure> {
        let Some(first) = self.events.first() else { return Ok(()) };
        if !is_random_id(&self.log) {
            return Err(invalid("the batch has an invalid log id".to_owned()));
        }
        let mut sequence = self.after;
        let mut hash = if self.after == 0 { String::new() } else { first.previous.clone() };
        for event in &self.events {
            if sequence.checked_add(1) != Some(event.sequence) {
                let found = event.sequence;
                return Err(invalid(format!(
                    "event {found} follows event {sequence}: events are missing or out of order"
                )));
            }
            if event.previous != hash {
                return Err(altered(sequence.max(1)));
            }
            if origin_sequence(&event.id).is_none() {
                return Err(invalid(format!("event {} has an invalid id", event.sequence)));
            }
            (sequence, hash) = (event.sequence, event.hash());
        }
        if hash == self.hash { Ok(()) } else { Err(altered(sequence)) }
    }

    /// Checks that the batch continues or repeats what was received from its log before.
    pub(super) fn check_against(&self, position: &Position) -> Result<(), Failure> {
        let known = position.sequence;
        if self.after > known {
            let message = format!(
                "the batch starts after event {}, but only {known} events of this source have been \
                 received: import those after {known} first",
                self.after
            );
            return Err(Failure::new(Kind::Conflict, message).coded("EVENT_GAP"));
        }
        let next = self.events.iter().find(|event| event.sequence > known);
        let hash = match (next, self.events.last()) {
            (Some(next), _) => &next.previous,
            (None, Some(last)) if last.sequence == known => &self.hash,
            // A restored source may have as many events as were received, but other ones.
            (None, None) if self.after == known && !self.hash.is_empty() => &self.hash,
            (None, _) => return Ok(()),
        };
        if *hash == position.hash { Ok(()) } else { Err(diverged()) }
    }
}

/// The sequence number that an event had where it was first emitted; `None` for an invalid id.
pub(super) fn origin_sequence(id: &str) -> Option<u64> {
    let (digits, random) = id.split_once('-')?;
    let is_valid = digits.starts_with(|it| matches!(it, '1'..='9')) && is_random_id(random);
    digits.parse().ok().filter(|_| is_valid)
}

fn is_random_id(text: &str) -> bool {
    text.len() == 32 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

pub(super) fn invalid(message: String) -> Failure {
    Failure::invalid(message).coded("INVALID_BATCH")
}

fn altered(sequence: u64) -> Failure {
    invalid(format!("the hash chain is broken at event {sequence}: the batch was altered"))
}

pub(super) fn diverged() -> Failure {
    let message = "the source's history differs from the events received before: if it was \
                   restored from a backup, run `coffer registry follow` again, or import with \
                   --restart";
    Failure::new(Kind::Conflict, message).coded("HISTORY_DIVERGED")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_canonical_ids_are_accepted() {
        let random = "0123456789abcdef".repeat(2);
        assert_eq!(origin_sequence(&format!("17-{random}")), Some(17));
        for digits in ["", "0", "017", "+17", "1/..", "18446744073709551616"] {
            assert_eq!(origin_sequence(&format!("{digits}-{random}")), None, "{digits}");
        }
        assert_eq!(origin_sequence(&format!("17-{}", "../a".repeat(8))), None);
    }
}

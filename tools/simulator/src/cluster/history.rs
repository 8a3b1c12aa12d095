//! What clients saw of each key, and its export for the checker in `tests/linearizability`.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

/// What a key holds: the number of the put that wrote it, or [`ABSENT`].
pub(super) type Value = u64;

pub(super) const ABSENT: Value = 0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// A read, with its result. Reads that failed are not recorded.
    Get(Value),
    Put(Value),
    PutIf {
        expected: Value,
        value: Value,
    },
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Ok,
    /// The condition did not hold.
    Rejected,
    /// An error or no response: it may take effect at any later time, or never.
    Unknown,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Operation {
    pub(super) node: usize,
    pub(super) action: Action,
    pub(super) outcome: Outcome,
    pub(super) called: Duration,
    /// Meaningless if the outcome is unknown.
    pub(super) returned: Duration,
}

/// The operations on each key.
pub(super) type History = BTreeMap<String, Vec<Operation>>;

/// One JSON object per line. Keys need no escaping, because the simulator chooses them.
pub(super) fn export(history: &History) -> String {
    let mut text = String::new();
    for (key, operations) in history {
        for Operation { node, action, outcome, called, returned } in operations {
            let action = match action {
                Action::Get(value) => format!(r#""op":"get","value":{value}"#),
                Action::Put(value) => format!(r#""op":"put","value":{value}"#),
                Action::PutIf { expected, value } => {
                    format!(r#""op":"put-if","expected":{expected},"value":{value}"#)
                }
                Action::Delete => r#""op":"delete""#.to_owned(),
            };
            let outcome = match outcome {
                Outcome::Ok => "ok",
                Outcome::Rejected => "rejected",
                Outcome::Unknown => "unknown",
            };
            let times = format!(r#""call":{},"return":{}"#, called.as_nanos(), returned.as_nanos());
            writeln!(
                text,
                r#"{{"node":{node},"key":"{key}",{action},"outcome":"{outcome}",{times}}}"#
            )
            .expect("writing to a string succeeds");
        }
    }
    text
}

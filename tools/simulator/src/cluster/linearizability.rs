//! Checks that the operations on one key are linearizable.
//!
//! The single-node model settles all unknown outcomes at each restart. In a cluster they stay open
//! for ever, so this search works on a finished history and remembers the states that it has tried.

use std::collections::BTreeSet;

use super::history::{ABSENT, Action, Operation, Outcome, Value};

/// A state of the search.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    /// How many responses are explained, in the order of their arrival.
    explained: usize,
    value: Value,
    /// The operations that have taken effect before their response, by their index in that order.
    early: BTreeSet<usize>,
}

/// The value after an operation, or `None` if its response is impossible with this value.
fn step(operation: &Operation, current: Value) -> Option<Value> {
    match operation.action {
        Action::Get(value) => (value == current).then_some(current),
        Action::Put(value) => Some(value),
        Action::Delete => Some(ABSENT),
        Action::PutIf { expected, .. } if operation.outcome == Outcome::Rejected => {
            (expected != current).then_some(current)
        }
        Action::PutIf { expected, value } => (expected == current).then_some(value),
    }
}

/// The first operation whose response no order of operations explains.
pub(super) fn first_violation(operations: &[Operation]) -> Option<Operation> {
    let mut operations = operations.to_vec();
    operations.sort_by_key(|operation| (operation.outcome == Outcome::Unknown, operation.returned));
    let responses = operations.partition_point(|operation| operation.outcome != Outcome::Unknown);
    let mut stack = vec![Candidate { explained: 0, value: ABSENT, early: BTreeSet::new() }];
    let mut tried = BTreeSet::new();
    let mut furthest = 0;
    while let Some(mut candidate) = stack.pop() {
        while candidate.explained < responses && candidate.early.remove(&candidate.explained) {
            candidate.explained += 1;
        }
        if candidate.explained == responses {
            return None;
        }
        if !tried.insert(candidate.clone()) {
            continue;
        }
        furthest = furthest.max(candidate.explained);
        // Whatever was called before the next response may be the next to take effect. The
        // operation of that response is pushed last, so that it is tried first.
        let deadline = operations[candidate.explained].returned;
        // An operation that fits now and changes nothing loses no option by going first.
        let fitting_read = (candidate.explained..responses).find(|index| {
            let operation = &operations[*index];
            (matches!(operation.action, Action::Get(_)) || operation.outcome == Outcome::Rejected)
                && operation.called <= deadline
                && !candidate.early.contains(index)
                && step(operation, candidate.value) == Some(candidate.value)
        });
        if let Some(index) = fitting_read {
            candidate.early.insert(index);
            stack.push(candidate);
            continue;
        }
        for (index, operation) in operations.iter().enumerate().skip(candidate.explained).rev() {
            if operation.called <= deadline
                && !candidate.early.contains(&index)
                && let Some(value) = step(operation, candidate.value)
            {
                let mut next = Candidate { value, ..candidate.clone() };
                next.early.insert(index);
                stack.push(next);
            }
        }
    }
    Some(operations[furthest])
}

#[cfg(test)]
mod tests {
    use std::ops::Range;
    use std::time::Duration;

    use super::Action::{Delete, Get, Put, PutIf};
    use super::*;

    fn ok(action: Action, seconds: Range<u64>) -> Operation {
        let [called, returned] = [seconds.start, seconds.end].map(Duration::from_secs);
        Operation { node: 0, action, outcome: Outcome::Ok, called, returned }
    }

    fn violation(operations: &[Operation]) -> Option<Action> {
        first_violation(operations).map(|operation| operation.action)
    }

    #[test]
    fn a_read_may_miss_only_a_concurrent_write() {
        assert_eq!(violation(&[ok(Put(1), 0..3), ok(Get(ABSENT), 2..4)]), None);
        assert_eq!(violation(&[ok(Put(1), 0..1), ok(Get(ABSENT), 2..4)]), Some(Get(ABSENT)));
    }

    #[test]
    fn an_unknown_write_takes_effect_late_or_never_but_not_twice() {
        let history = [
            Operation { outcome: Outcome::Unknown, ..ok(Put(1), 0..1) },
            ok(Get(ABSENT), 2..3),
            ok(Get(1), 4..5),
            ok(Delete, 6..7),
            ok(Get(1), 8..9),
        ];
        assert_eq!(violation(&history[..2]), None);
        assert_eq!(violation(&history[..4]), None);
        assert_eq!(violation(&history), Some(Get(1)));
    }

    #[test]
    fn a_violation_is_found_among_many_concurrent_reads() {
        let mut history = vec![ok(Get(ABSENT), 0..3); 60];
        history.push(ok(Put(1), 1..2));
        assert_eq!(violation(&history), None);
        history.push(ok(Get(ABSENT), 4..5));
        assert_eq!(violation(&history), Some(Get(ABSENT)));
    }

    #[test]
    fn exactly_one_of_two_racing_conditional_puts_wins() {
        let wins = |value| ok(PutIf { expected: ABSENT, value }, 0..2);
        let loses = |value| Operation { outcome: Outcome::Rejected, ..wins(value) };
        assert_eq!(violation(&[loses(1), wins(2)]), None);
        assert!(violation(&[wins(1), wins(2)]).is_some());
        assert!(violation(&[loses(1), loses(2)]).is_some());
    }
}

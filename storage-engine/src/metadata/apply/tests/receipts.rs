//! Drops that take effect only once, and the bounds on their receipts.

use super::{BUCKET, Machine, put, shown};
use crate::index::Position;
use crate::metadata::apply::receipt::{RECEIPTS_MAX, RETENTION};
use crate::metadata::command::{Command, DropOnce, DropUpTo, Outcome};
use crate::metadata::query;
use crate::metadata::rows::{ReceiptQueueRow, Row};
use crate::metadata::tables::{COMMANDS_SEEN, RECEIPT_QUEUE_KEY};

/// Applies a request as its proposer does: up to the newest position.
fn send(machine: &mut Machine, request: u8, prefix: &str) -> Outcome {
    let (prefix, up_to) = (prefix.to_owned(), machine.next - 1);
    let drop = DropUpTo { bucket: BUCKET, prefix, up_to, nothing_newer: true };
    machine.apply(&Command::DropOnce(DropOnce { drop, fingerprint: [request; 32] }))
}

/// Each receipt has two rows, and the queue has one.
fn receipts(machine: &Machine) -> usize {
    query::with_prefix(&machine.view(), COMMANDS_SEEN, &[]).count() / 2
}

#[test]
fn a_repeated_request_deletes_nothing() {
    let mut machine = Machine::new();
    machine.apply(&put("old", 1, 5, false));
    assert_eq!(send(&mut machine, 1, ""), Outcome::Done);
    machine.apply(&put("new", 2, 5, false));
    machine.sweep();
    assert_eq!(send(&mut machine, 1, ""), Outcome::Repeated);
    assert!(!shown(&machine, "old") && shown(&machine, "new"));
    assert_eq!(send(&mut machine, 2, ""), Outcome::Done);
    assert!(!shown(&machine, "new"));
}

#[test]
fn a_rejected_request_cannot_succeed_later() {
    let mut machine = Machine::new();
    for request in 0..16 {
        assert_eq!(send(&mut machine, request, &format!("{request}/")), Outcome::Done);
    }
    assert_eq!(send(&mut machine, 16, "new"), Outcome::TooManyDrops);
    machine.sweep();
    machine.apply(&put("new", 1, 5, false));
    assert_eq!(send(&mut machine, 16, "new"), Outcome::Repeated);
    assert!(shown(&machine, "new"));
}

#[test]
fn new_receipts_remove_expired_ones_only() {
    let mut machine = Machine::new();
    for request in 0..20 {
        send(&mut machine, request, "");
    }
    // Each log position is one second.
    machine.next = RETENTION.as_secs();
    send(&mut machine, 20, "");
    assert_eq!(receipts(&machine), 21);
    machine.next += 100;
    send(&mut machine, 21, "");
    send(&mut machine, 22, "");
    assert_eq!(receipts(&machine), 3);
    assert_eq!(send(&mut machine, 20, ""), Outcome::Repeated);
}

#[test]
fn a_full_queue_rejects_requests_and_forgets_none() {
    let mut machine = Machine::new();
    send(&mut machine, 1, "");
    let mut transaction = machine.writer.begin();
    let full = ReceiptQueueRow { first: 0, next: RECEIPTS_MAX };
    transaction.put(COMMANDS_SEEN, RECEIPT_QUEUE_KEY, &full.encode());
    transaction.commit(Position { index: machine.next, ..Position::default() });
    machine.next += 1;
    machine.apply(&put("new", 1, 5, false));
    assert_eq!(send(&mut machine, 2, ""), Outcome::TooManyReceipts);
    assert_eq!(send(&mut machine, 1, ""), Outcome::Repeated);
    assert!(shown(&machine, "new"));
    machine.next += RETENTION.as_secs();
    assert_eq!(send(&mut machine, 2, ""), Outcome::Done);
}

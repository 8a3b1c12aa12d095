//! The feed of a bucket: what it costs, what it drops, and its bytes.

use coffer_types::{AccountId, TargetName};

use super::*;
use crate::metadata::bucket_feed::{HeadRow, event_key, head_key, state_key};
use crate::metadata::command::{FeedCommand, NewFeed, ReaderChange, RejectedChange};
use crate::metadata::rows::Row;
use crate::metadata::tables::{EVENTS, FEEDS};
use crate::model::{
    BucketEvent, ETag, FeedRules, FeedState, Filter, NotificationRule, Reader, ReplicaRecord,
    ReplicationRule, Scan, SharedAttributes, VersionId, VersionIdentity,
};
use crate::model::{RejectedEvent, Requester};

fn command(command: FeedCommand) -> Command {
    Command::BucketFeed(BUCKET, Box::new(command))
}

fn configure(revision: u64, rules: FeedRules) -> Command {
    let feed = NewFeed {
        name: BucketName::parse("src").unwrap(),
        owner: AccountId::from_bytes([7; 32]),
        keep: 3,
    };
    command(FeedCommand::Configure { feed, revision, rules })
}

fn rules() -> FeedRules {
    let target = TargetName::parse("t").unwrap();
    let [id, written_as, event, prefix, suffix] = ["i", "w", "e", "p", "s"].map(str::to_owned);
    let replication = ReplicationRule {
        id: id.clone(),
        is_enabled: true,
        priority: 2,
        target: target.clone(),
        bucket: BucketName::parse("dst").unwrap(),
        written_as: written_as.clone(),
        filter: Filter::default(),
        markers: true,
        deletions: false,
        class: Some(3),
        encryption_key: None,
        options: crate::model::RuleOptions::default(),
    };
    let (events, author) = (vec![event], None);
    let notification =
        NotificationRule { id, target, written_as, form: 2, events, prefix, suffix, author };
    FeedRules {
        notifications: vec![notification],
        replication: vec![replication],
        role: "r".to_owned(),
    }
}

fn row<R: Row>(machine: &Machine, key: &[u8]) -> R {
    query::get(&machine.view(), key).unwrap().unwrap()
}

fn rows(machine: &Machine) -> usize {
    [FEEDS, EVENTS]
        .map(|table| query::with_prefix(&machine.view(), table, &[]).count())
        .iter()
        .sum()
}

#[test]
fn an_overflow_starts_a_scan_and_removed_rules_leave_nothing() {
    let mut machine = Machine::new();
    machine.write(&put("a", 1, 1, false));
    assert_eq!(rows(&machine), 0);
    let revision = machine.write(&configure(0, rules())).0;
    assert_eq!(machine.apply(&configure(0, rules())), Outcome::NoFeed);
    let replicator =
        |machine: &Machine| row::<FeedState>(machine, &state_key(BUCKET)).readers.remove(1);
    let Reader { id, generation, .. } = replicator(&machine);
    let change = |change| command(FeedCommand::Reader { id, change });
    machine.write(&change(ReaderChange::Scanned { generation, scan: None }));
    for counter in 2..7 {
        machine.write(&put("a", counter, 1, false));
    }
    let head: HeadRow = row(&machine, &head_key(BUCKET));
    assert_eq!((head.first, head.next, rows(&machine)), (2, 5, 2 + 3));

    let advance = change(ReaderChange::Advance { generation, next: 3, lost: 2 });
    machine.write(&advance);
    assert_eq!(replicator(&machine).scan, Some(Scan::default()));
    assert_eq!(machine.apply(&advance), Outcome::NoFeed, "its worker must start again");

    machine.write(&change(ReaderChange::Failure { key: key("a"), error: Some("full".to_owned()) }));
    machine.write(&configure(revision, FeedRules::default()));
    while machine.apply(&command(FeedCommand::Trim { limit: 2 })).took_effect() {}
    assert_eq!(rows(&machine), 0);
}

#[test]
fn golden_bytes() {
    const RULES: &[u8] = b"\x01\x01i\x01t\x01w\x02\x01\x01e\x01p\x01s\
        \x01\x01i\x01\x04\x01t\x03dst\x01w\0\0\0\0\0\x01\0\x01\x03\0\0\x01r";
    const READERS: &[u8] =
        b"\x02\x80\x04\x02\x01t\0\0\0\0\0\0\x81\x04\x02\x01t\x01\x03dst\0\0\0\x01\0\0\0\0\0\0";
    let (mut machine, first) = (Machine::new(), configure(0, rules()));
    assert_eq!(
        first.encode(),
        [b"\x02\x25\x01\x01\0\x03src", &[7; 32][..], b"\x03\0", RULES].concat()
    );
    machine.write(&first);
    machine.write(&put("a", 1, 9, false));
    assert_eq!(row::<HeadRow>(&machine, &head_key(BUCKET)).encode(), [1, 0, 1, 3, 1, 1, 0]);
    assert_eq!(
        row::<FeedState>(&machine, &state_key(BUCKET)).encode(),
        [b"\x01\x03src", &[7; 32][..], b"\xd0\x0f\x02", RULES, READERS].concat()
    );
    let event = row::<BucketEvent>(&machine, &event_key(BUCKET, 0));
    let first_version = b"\x01\0\x03\xb8\x17\xb8\x17\0\0\0\0\x01a\0\xb8\x17\x011\x09";
    assert_eq!(event.encode(), [&[2], &first_version[1..], &[0]].concat());
    assert_eq!(BucketEvent::decode(first_version).expect("decodes"), event);
    let version = VersionIdentity {
        id: VersionId::Seq(VersionSeq(4)),
        modified: Timestamp::from_millis(5),
        etag: ETag::new("e"),
    };
    let attributes = SharedAttributes { hold: Some(true), ..SharedAttributes::default() };
    let record =
        ReplicaRecord { version, remote: Some("r".to_owned()), attributes: Some(attributes) };
    assert_eq!(record.encode(), b"\x01\x01\x04\x05\x01e\x01\x01r\x01\0\0\x01\x01\0\0\0");
}

#[test]
fn the_author_of_a_notification_rule_keeps_its_bytes() {
    const RULE: &[u8] = b"\x01i\x01t\x01w\x02\x02\x01e\x08author=a\x01p\x01s";
    let rule = NotificationRule { author: Some("a".to_owned()), ..rules().notifications.remove(0) };
    assert_eq!(crate::encoding::append(&rule, Vec::new()).unwrap(), RULE);
    assert_eq!(postcard::from_bytes::<NotificationRule>(RULE).unwrap(), rule);
}

#[test]
fn requesters_and_rejected_events_keep_their_bytes() {
    const REQUESTER: &[u8] = b"\x03ada\0\x0a\0\0\x01\x07";
    const EVENT: &[u8] = b"\0\x03\xb8\x17\xb8\x17\0\0\0\0\x01a\0\xb8\x17\x011\x09\x01";
    let mut machine = Machine::new();
    machine.write(&configure(0, rules()));
    let (name, address) = ("ada".to_owned(), [10, 0, 0, 1].into());
    let requester = Requester { name, address, request: 7, is_form: false };
    let plain = put("a", 1, 9, false);
    let form = Box::new(Requester { is_form: true, ..requester.clone() });
    let by_form = Command::Requested(form, Box::new(plain.clone()));
    assert_eq!(by_form.encode(), [b"\x06", REQUESTER, &plain.encode()].concat());
    assert_eq!(Command::decode(&by_form.encode()).unwrap(), by_form);
    let requested = Command::Requested(Box::new(requester), Box::new(plain.clone()));
    let bytes = [b"\x05", REQUESTER, &plain.encode()].concat();
    assert_eq!(requested.encode(), bytes);
    assert_eq!(Command::decode(&bytes).unwrap(), requested);
    assert!(Command::decode(&[b"\x05", REQUESTER, &bytes].concat()).is_err());
    machine.write(&requested);
    let event: BucketEvent = row(&machine, &event_key(BUCKET, 0));
    assert_eq!(event.encode(), [b"\x02", EVENT, REQUESTER].concat());

    let [name, key, error] = ["n", "k", "e"].map(str::to_owned);
    let rejected = RejectedEvent { event, name, key, error, time: Timestamp::from_millis(5) };
    assert_eq!(rejected.encode(), [b"\x01", EVENT, REQUESTER, b"\x01n\x01k\x01e\x05"].concat());
    let retry = crate::encoding::append(&RejectedChange::Retry(vec![4]), Vec::new());
    assert_eq!(retry.unwrap(), [2, 1, 4]);
}

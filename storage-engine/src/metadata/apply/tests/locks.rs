//! Object lock: what may change a lock, and that no command gets around one.

use std::time::Duration;

use super::*;
use crate::metadata::command::{BucketSetting, DropOnce, RestoreVersion, Restored};
use crate::model::RetentionMode::{Compliance, Governance};
use crate::model::{
    DefaultRetention, LegalHold, LockConfiguration, LockReason, Retention, RetentionMode,
    RetentionPeriod, Versioning,
};

fn day(days: u64) -> Timestamp {
    Timestamp::from_millis(days * 86_400_000)
}

/// The clock and log time, in days.
fn times(clock: u64, log: u64) -> LogTimes {
    LogTimes { clock: day(clock), log: day(log) }
}

fn versioning(versioning: Versioning) -> Command {
    Command::SetVersioning { bucket: BUCKET, versioning }
}

fn lock(default: Option<DefaultRetention>) -> Command {
    Command::SetBucket {
        bucket: BUCKET,
        setting: BucketSetting::Lock(LockConfiguration { default }),
    }
}

fn locked_bucket(default: Option<DefaultRetention>) -> Machine {
    let mut machine = Machine::new();
    machine.write(&versioning(Versioning::Enabled));
    machine.write(&lock(default));
    machine
}

fn until(mode: RetentionMode, days: u64) -> Retention {
    Retention { mode, until: day(days) }
}

fn retained(mode: RetentionMode, days: u64) -> Attributes {
    Attributes { retention: Some(until(mode, days)), ..Attributes::default() }
}

/// A bucket with one version of `a`, which is retained until day 10.
fn with_version(mode: RetentionMode) -> (Machine, VersionSeq) {
    let mut machine = locked_bucket(None);
    let position = machine.write(&with(put("a", 1, 5, false), retained(mode, 10)));
    (machine, position)
}

fn retain(position: VersionSeq, retention: Option<Retention>, bypass_governance: bool) -> Command {
    set("a", position, AttributeChange::Retention { retention, bypass_governance })
}

fn hold(position: VersionSeq, is_on: bool) -> Command {
    set("a", position, AttributeChange::LegalHold(LegalHold::requested(is_on)))
}

fn remove(position: VersionSeq) -> Command {
    delete("a", Some(VersionName::Seq(position)))
}

fn bypass(position: VersionSeq) -> Command {
    let (version, condition) = (VersionName::Seq(position), WriteCondition::default());
    Command::DeleteGoverned { bucket: BUCKET, key: key("a"), version, condition }
}

fn reason(outcome: Outcome) -> LockReason {
    let Outcome::Locked(reason) = outcome else { panic!("not locked: {outcome:?}") };
    *reason
}

#[test]
fn a_lock_needs_a_bucket_with_lock_and_that_needs_versioning() {
    let mut machine = Machine::new();
    assert_eq!(machine.apply(&lock(None)), Outcome::LockNeedsVersioning);
    let position = machine.write(&put("a", 1, 5, false));
    for command in [
        with(put("b", 2, 5, false), retained(Governance, 1)),
        with(copy("b", source("a", position.0)), retained(Governance, 1)),
        with(begin("b"), retained(Governance, 1)),
        hold(position, true),
    ] {
        assert_eq!(machine.apply(&command), Outcome::LockNotEnabled);
    }
    assert_eq!(machine.garbage(), 1);
    machine.write(&versioning(Versioning::Enabled));
    machine.write(&lock(None));
    for other in [Versioning::Suspended, Versioning::Off] {
        assert_eq!(machine.apply(&versioning(other)), Outcome::LockNeedsVersioning);
    }
    machine.assert_consistent();
}

#[test]
fn a_retention_ends_when_the_clock_and_log_time_have_both_reached_it() {
    let (mut machine, position) = with_version(Compliance);
    let retention = until(Compliance, 10);
    assert_eq!(
        reason(machine.apply_at(times(9, 11), &remove(position))),
        LockReason::Retention(retention)
    );
    let jumped = reason(machine.apply_at(times(4_000, 9), &remove(position)));
    let remaining = Duration::from_hours(24);
    assert_eq!(jumped, LockReason::RetentionNotElapsed { retention, remaining });
    assert!(jumped.to_string().ends_with("after 24 h 0 min more of uptime"), "{jumped}");
    assert!(machine.apply_at(times(10, 10), &remove(position)).took_effect());
    assert_eq!(machine.attributes("a", position), None);
}

#[test]
fn extending_a_retention_under_a_wrong_clock_does_not_shorten_it() {
    let (mut machine, position) = with_version(Compliance);
    let extend = retain(position, Some(until(Compliance, 4_001)), false);
    assert!(machine.apply_at(times(4_000, 1), &extend).took_effect());
    reason(machine.apply_at(times(4_002, 3), &remove(position)));
    reason(machine.apply_at(times(4_002, 3), &retain(position, None, true)));
}

#[test]
fn a_retention_in_force_can_only_be_extended_unless_governance_is_bypassed() {
    for (old, new, bypass, is_allowed) in [
        (Compliance, Some(until(Compliance, 10)), false, true),
        (Compliance, Some(until(Compliance, 11)), false, true),
        (Compliance, Some(until(Compliance, 9)), true, false),
        (Compliance, Some(until(Governance, 11)), true, false),
        (Compliance, None, true, false),
        (Governance, Some(until(Governance, 11)), false, true),
        (Governance, Some(until(Governance, 9)), false, false),
        (Governance, Some(until(Compliance, 11)), false, false),
        (Governance, None, false, false),
        (Governance, Some(until(Governance, 9)), true, true),
        (Governance, Some(until(Compliance, 9)), true, true),
        (Governance, None, true, true),
    ] {
        let (mut machine, position) = with_version(old);
        let outcome = machine.apply(&retain(position, new, bypass));
        assert_eq!(outcome.took_effect(), is_allowed, "{old:?} to {new:?}, bypass {bypass}");
        let expected = if is_allowed { new } else { Some(until(old, 10)) };
        let end = machine.attributes("a", position).and_then(|row| row.retention_end());
        assert_eq!(end, expected.map(|it| LogTimes { clock: it.until, log: it.until }));
    }
    let (mut machine, position) = with_version(Compliance);
    let after_its_end = retain(position, Some(until(Governance, 12)), false);
    assert!(machine.apply_at(times(11, 11), &after_its_end).took_effect());
}

#[test]
fn a_bypass_overrides_governance_only() {
    let (mut machine, position) = with_version(Compliance);
    reason(machine.apply(&bypass(position)));
    let (mut machine, position) = with_version(Governance);
    reason(machine.apply(&remove(position)));
    machine.apply_at(times(1, 1), &hold(position, true));
    let held = LockReason::LegalHold { by: String::new(), since: day(1) };
    assert_eq!(reason(machine.apply_at(times(2, 2), &bypass(position))), held);
    assert_eq!(reason(machine.apply_at(times(99, 99), &remove(position))), held);
    machine.write(&hold(position, false));
    machine.write(&bypass(position));
}

#[test]
fn no_other_command_removes_a_locked_null_version() {
    let mut machine = Machine::new();
    let position = machine.write(&put("a", 1, 5, false));
    machine.write(&put("dropped/a", 2, 5, false));
    machine.write(&Command::DropPrefix { bucket: BUCKET, prefix: "dropped/".to_owned() });
    machine.write(&versioning(Versioning::Enabled));
    machine.write(&lock(None));
    machine.write(&hold(position, true));
    let later = machine.write(&with(put("dropped/a", 3, 5, false), retained(Compliance, 10)));
    let drop = DropUpTo { bucket: BUCKET, prefix: "a".to_owned(), up_to: 99, nothing_newer: true };
    for command in [
        Command::DropPrefix { bucket: BUCKET, prefix: String::new() },
        Command::DropUpTo(drop.clone()),
        Command::DropOnce(DropOnce { drop, fingerprint: [1; 32] }),
    ] {
        assert_eq!(machine.apply(&command), Outcome::BucketLocked);
    }
    reason(machine.apply(&delete("a", Some(VersionName::Null))));
    assert!(!machine.apply(&remove(position)).took_effect());
    assert_eq!(machine.apply(&Command::SealBucket { bucket: BUCKET }), Outcome::NotEmpty);
    machine.write(&put("a", 4, 5, false));
    machine.write(&copy("a", source("a", position.0)));
    machine.write(&Command::WriteBatch(vec![Write::Delete(
        BUCKET,
        key("a"),
        WriteCondition::default(),
    )]));
    machine.sweep();
    assert!(machine.attributes("a", position).is_some());
    assert!(machine.attributes("dropped/a", later).is_some());
    assert_eq!(machine.garbage(), 1, "only what was dropped before the lock");
    machine.assert_consistent();
}

#[test]
fn the_default_retention_counts_from_the_completion_and_spares_markers_and_restores() {
    let default = DefaultRetention { mode: Governance, period: RetentionPeriod::Days(3) };
    let mut machine = locked_bucket(Some(default));
    let upload = UploadId(machine.write(&begin("a")).0);
    let changed = machine.write(&part("a", upload, 1, 5, PartBytes::New(extents(1, 5))));
    let mut end_after = |name, command: &Command| {
        assert!(machine.apply_at(times(20, 7), command).took_effect());
        machine.attributes(name, VersionSeq(machine.next - 1)).and_then(|row| row.retention_end())
    };
    let restore = |name, counter| {
        let Command::PutVersion(put) = put(name, counter, 5, false) else { panic!("a put") };
        let version = Restored::Whole(put);
        Command::RestoreVersion(Box::new(RestoreVersion { after: None, modified: day(1), version }))
    };
    let completion = complete("a", upload, changed.0, &[(1, 5)], false);
    assert_eq!(end_after("a", &completion), Some(times(23, 10)));
    assert_eq!(
        end_after("a", &with(put("a", 2, 5, false), retained(Compliance, 21))),
        Some(times(21, 8))
    );
    assert_eq!(end_after("a", &delete("a", None)), None);
    assert_eq!(end_after("b", &restore("b", 3)), None);
    assert_eq!(
        end_after("c", &with(restore("c", 4), retained(Compliance, 30))),
        Some(times(30, 17))
    );
    machine.assert_consistent();
}

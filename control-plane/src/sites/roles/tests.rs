//! The changes of role under late and repeated reports.

use coffer_access::model::target::TargetLimits;
use coffer_types::AccessKeyId;

use super::SiteRole::{HandingOver, Primary, Promoting, Rejoining, Restored, Standby, TakingOver};
use super::*;
use crate::targets::{Protocol, S3Settings, Target};

fn site(role: SiteRole, epoch: u64, serial: u64) -> Site {
    let protocol = Protocol::S3(S3Settings::default());
    Site {
        role,
        since: Timestamp::default(),
        epoch,
        serial,
        peer_serial: 0,
        deadline: Timestamp::default(),
        url: String::new(),
        peer: Target {
            url: String::new(),
            ca: None,
            proxy: None,
            protocol,
            limits: TargetLimits::default(),
        },
        key: AccessKeyId::parse("k").unwrap(),
        peer_store: "b".into(),
        kept: Vec::new(),
        has_diverged: false,
    }
}

fn report(role: SiteRole, epoch: u64, serial: u64) -> Report {
    let (drained_for, progress, error, root_key, replaced_root_key) = Default::default();
    Report {
        level: 0,
        store: "b".into(),
        role,
        epoch,
        serial,
        drained_for,
        progress,
        error,
        root_key,
        replaced_root_key,
    }
}

fn role_after(own: &Site, peer: &Report) -> Option<SiteRole> {
    after_report(own, "a", peer).map(|site| site.role)
}

#[test]
fn a_late_report_neither_resumes_nor_stops_writes() {
    let stopped = after_report(&site(Primary, 1, 0), "a", &report(TakingOver, 1, 3)).unwrap();
    assert_eq!(stopped.role, HandingOver);
    assert_eq!(role_after(&stopped, &report(Standby, 1, 2)), None);
    let resumed = after_report(&stopped, "a", &report(Standby, 1, 4)).unwrap();
    assert_eq!(resumed.role, Primary);
    assert_eq!(role_after(&resumed, &report(TakingOver, 1, 3)), None);
}

#[test]
fn only_the_handover_that_was_asked_for_promotes() {
    let drained = |serial| Report { drained_for: serial, ..report(HandingOver, 1, 1) };
    assert_eq!(role_after(&site(TakingOver, 1, 5), &drained(None)), None);
    assert_eq!(role_after(&site(TakingOver, 1, 5), &drained(Some(3))), None);
    assert_eq!(role_after(&site(Standby, 1, 6), &drained(Some(5))), None);
    assert_eq!(role_after(&site(TakingOver, 1, 5), &drained(Some(5))), Some(Promoting));
}

#[test]
fn of_two_primaries_exactly_one_gives_way() {
    assert_eq!(role_after(&site(Primary, 1, 0), &report(Primary, 2, 0)), Some(Rejoining));
    assert_eq!(role_after(&site(Primary, 2, 0), &report(Primary, 1, 0)), None);
    assert_eq!(role_after(&site(Primary, 2, 0), &report(Primary, 2, 0)), Some(Rejoining));
    assert!(after_report(&site(Primary, 2, 0), "c", &report(Primary, 2, 0)).is_none());
    assert_eq!(role_after(&site(Primary, 1, 0), &report(Restored, 2, 0)), None);
    assert_eq!(role_after(&site(Restored, 1, 0), &report(Primary, 2, 0)), None);
}

//! The alerts that follow from the health report: drives, space, backups and the process.

use coffer_mgmt_api::{Alert, AlertKind, Drives, Severity};
use coffer_storage_engine::keys::KeyServiceStatus;

use crate::observability::health::{BackupHealth, Health};

const EPHEMERAL: &str = "this server is ephemeral: all data is deleted when it stops";
const SLOWED: &str = "writes are slowed down until the indexes have caught up";

/// Storage raises an alert when more than `storage_percent` of it is in use.
pub(super) fn of_health(health: &Health, is_ephemeral: bool, storage_percent: u8) -> Vec<Alert> {
    let mut alerts = Vec::new();
    alerts.extend(health.write_refusal.clone().map(|why| writes_refused(why, health.is_writable)));
    if !health.damage.is_empty() {
        let alert = Alert::new(AlertKind::Damaged, "data is missing or corrupt".to_owned());
        alerts.push(alert.with_details(health.damage.clone()));
    }
    if let Some(drives) = &health.protection {
        alerts.extend(of_drives(health, drives));
        let shared = drives.shared_devices_warning(health.cluster.is_some());
        alerts.extend(shared.map(|why| Alert::new(AlertKind::SharedDevices, why)));
        let slowed = || Alert::new(AlertKind::WritesSlowed, SLOWED.to_owned());
        alerts.extend(drives.writes_slowed.then(slowed));
    }
    let percent = health.store.as_ref().and_then(|store| store.full_above(storage_percent));
    alerts.extend(percent.map(|percent| Alert {
        value: Some(percent.into()),
        ..Alert::new(AlertKind::StorageFull, format!("storage is {percent} % full"))
    }));
    if let Some(certificate) = &health.certificate {
        let severity = if certificate.valid { Severity::Warning } else { Severity::Critical };
        let alert = |why| Alert { severity, ..Alert::new(AlertKind::Certificate, why) };
        alerts.extend(certificate.alert().map(alert));
    }
    for provider in &health.providers {
        let kind = &provider.kind;
        let alert = |subject, why| Alert::new(AlertKind::Provider, why).about(subject);
        let failing = |why| alert(kind.clone(), format!("sign-in with {kind} is failing: {why}"));
        alerts.extend(provider.problem.as_ref().map(failing));
        let suspensions = provider.suspensions.clone();
        alerts.extend(suspensions.map(|why| alert(format!("{kind}/suspensions"), why)));
    }
    alerts.extend(of_key_service(&health.key_service));
    alerts.extend(health.clock_jump.clone().map(|jump| Alert::new(AlertKind::Clock, jump)));
    let audit_problem = health.audit_file.as_ref().and_then(|file| file.problem.clone());
    alerts.extend(audit_problem.map(|why| Alert::new(AlertKind::AuditFile, why)));
    if is_ephemeral {
        let advice = "to keep the data, start it with a directory instead".to_owned();
        alerts.push(Alert { advice, ..Alert::new(AlertKind::NoBackup, EPHEMERAL.to_owned()) });
    } else if let Some(backup) = &health.backup {
        alerts.extend(of_backups(backup, health.protection.as_ref()));
    }
    alerts
}

/// It is critical once objects cannot be read, or the service rejects the store key.
fn of_key_service(status: &KeyServiceStatus) -> Option<Alert> {
    let (first, others) = status.problems.split_first()?;
    let is_rejected = status.store_key.as_ref().is_some_and(|key| key.is_rejected);
    let mut message = first.clone();
    if status.unusable_keys > 0 {
        message += "; some encrypted objects cannot be read";
    }
    if is_rejected {
        message += "; a restart would need the recovery copy of the store key";
    }
    let is_critical = status.unusable_keys > 0 || is_rejected;
    let severity = if is_critical { Severity::Critical } else { Severity::Warning };
    let alert = Alert { severity, ..Alert::new(AlertKind::KeyService, message) };
    Some(if others.is_empty() { alert } else { alert.with_details(others.to_vec()) })
}

/// The engine's message says what to do, unless it is about space.
fn writes_refused(why: String, is_writable: bool) -> Alert {
    let alert = Alert::new(AlertKind::WritesRefused, why);
    // One client can cause this, with an upload that does not fit.
    if is_writable {
        return Alert { severity: Severity::Warning, ..alert };
    }
    if alert.message.contains("full") {
        return alert;
    }
    Alert { advice: "see docs/operations/durability.md".to_owned(), ..alert }
}

fn of_drives(health: &Health, all: &Drives) -> Option<Alert> {
    let has_offline = all.drives.iter().any(|drive| !drive.state.serves() && !drive.leaving);
    // A cluster reports its redundancy once, so a node reports only its own drives.
    let is_local = health.cluster.is_none()
        || all.drives.iter().any(|drive| !drive.state.serves() || drive.damaged > 0);
    let problem = exposure(all, health.write_refusal.is_some())
        .filter(|_| is_local)
        .or_else(|| needed_scrub(all).filter(|_| health.damage.is_empty()))?;
    let severity = if has_offline { Severity::Critical } else { Severity::Warning };
    Some(Alert { severity, ..Alert::new(AlertKind::Drives, problem) })
}

fn of_backups(backup: &BackupHealth, drives: Option<&Drives>) -> Vec<Alert> {
    let none = |why: String| Alert::new(AlertKind::NoBackup, why);
    // A failed attempt may have left an incomplete backup.
    let lack = if backup.problem.is_some() { "no complete backup" } else { "no backup" };
    let missing = backup.good.is_none().then(|| match drives {
        Some(Drives { parity: 1.., .. }) => none(format!(
            "{lack} yet, and parity does not protect against deletion or loss of the server"
        )),
        Some(_) => Alert::new(AlertKind::OneCopy, format!("one drive and {lack}")),
        // The status cannot be read, so the number of drives is unknown.
        None => none(format!("{lack} yet")),
    });
    let missing = missing.or_else(|| {
        let message = "one drive, and its backups are on the same disk";
        (!backup.is_elsewhere && drives?.parity == 0).then(|| Alert {
            advice: "run `coffer backup create TARGET` with a target on another disk".to_owned(),
            ..Alert::new(AlertKind::OneCopy, message.to_owned())
        })
    });
    let failing = backup.problem.clone().map(|why| Alert::new(AlertKind::Backup, why));
    failing.into_iter().chain(missing).chain(backup.omissions.iter().cloned()).collect()
}

/// Why several drives do not protect everything, and what to do.
fn exposure(all: &Drives, refuses_writes: bool) -> Option<String> {
    let count = all.redundancy.filter(|_| !all.safe || all.lacks_room)?;
    let away = all.drives.iter().filter(|drive| !drive.state.serves() && !drive.leaving);
    let away = away
        .map(|drive| format!("{} (slot {})", drive.path, drive.slot))
        .collect::<Vec<_>>()
        .join(", ");
    let todo = if !away.is_empty() && all.lacks_changes {
        format!(
            "offline drives: {away}. Reconnect them. If they are lost, restore a backup, or \
             restart with --accept-degraded --accept-loss to continue with what is left"
        )
    } else if !away.is_empty() && !all.accepts_drives {
        format!(
            "offline drives: {away}. Reconnect them. If they are lost, restart with \
             --accept-degraded, and replace them with `coffer drive add PATH`"
        )
    } else if !away.is_empty() {
        format!(
            "offline drives: {away}. Reconnect them, or replace them with `coffer drive add PATH`"
        )
    } else if all.lacks_room {
        "not enough free space to rebuild or drain: add a drive with `coffer drive add \
         PATH`"
            .to_owned()
    } else if count.unreadable.extents > 0 {
        "some objects have lost too many shards: reconnect their drives, or delete the \
         objects"
            .to_owned()
    } else if let Some(scrub) = needed_scrub(all) {
        scrub
    } else if all.pace == 0 {
        "the rebuild is paused: resume it with `coffer drive throttle 33`".to_owned()
    } else if refuses_writes {
        "redundancy is restored once writes are accepted again".to_owned()
    } else if count.reduced.extents + count.last_copy.extents == 0
        && all.drives.iter().any(|drive| drive.leaving && drive.state.serves())
    {
        "a drive is being drained: `coffer status` shows the progress".to_owned()
    } else {
        "redundancy is being verified and rebuilt: `coffer status` shows the progress".to_owned()
    };
    Some(match count.last_copy.bytes {
        0 => todo,
        last => {
            format!(
                "{} would be lost if one more drive failed; {todo}",
                coffer_environment::units::bytes(last)
            )
        }
    })
}

fn needed_scrub(all: &Drives) -> Option<String> {
    let drives = all.drives.iter().filter(|drive| drive.needs_scrub);
    let paths = drives.map(|drive| drive.path.as_str()).collect::<Vec<_>>().join(", ");
    all.need_scrub().then(|| {
        format!(
            "corruption was found on {paths}: check the disk. The store is not healthy until a \
             scrub has verified the rest; if that was canceled, run `coffer scrub`"
        )
    })
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::engine::{DriveReport, EngineStatus, Redundancy};

    use super::*;
    use crate::observability::health::Lifecycle;
    use crate::observability::health::tests::vitals;

    fn health(status: EngineStatus, damage: &[&str]) -> Health {
        let lifecycle = Lifecycle::begin();
        lifecycle.serving(vitals(status, damage));
        lifecycle.health()
    }

    fn kinds(health: &Health) -> Vec<String> {
        of_health(health, false, 85).into_iter().map(|alert| alert.kind).collect()
    }

    #[test]
    fn an_unreadable_status_is_not_taken_for_one_drive() {
        let unreadable = Health { protection: None, ..health(EngineStatus::default(), &[]) };
        assert_eq!(kinds(&unreadable), ["noBackup"]);
    }

    #[test]
    fn uploads_that_do_not_fit_fail_a_check_but_are_not_critical() {
        let status = EngineStatus { rejects_most_uploads: true, ..EngineStatus::default() };
        let report = health(status, &[]);
        assert_eq!(report.failing_checks, ["free_space", "writes"]);
        let alerts = of_health(&report, false, 85);
        assert_eq!((&*alerts[0].kind, alerts[0].severity), ("writesRefused", Severity::Warning));
    }

    #[test]
    fn each_problem_raises_an_alert() {
        assert_eq!(kinds(&health(EngineStatus::default(), &[])), ["oneCopy"]);
        let refusal = Some("the drive is full".to_owned());
        let status = EngineStatus { write_refusal: refusal, ..EngineStatus::default() };
        let alerts = of_health(&health(status, &["photos/a: rot"; 101]), false, 85);
        assert_eq!([&alerts[0].kind, &alerts[0].message], ["writesRefused", "the drive is full"]);
        let Alert { kind, details, value, .. } = &alerts[1];
        assert_eq!([kind, &details[0]], ["damaged", "photos/a: rot"]);
        assert_eq!((details.len(), *value), (100, Some(101)));
    }

    #[test]
    fn a_drain_with_full_redundancy_is_not_called_a_rebuild() {
        let drives = vec![DriveReport { is_leaving: true, ..DriveReport::default() }];
        let mut status = EngineStatus { drives, ..EngineStatus::default() };
        (status.safety.redundancy, status.safety.pace) = (Some(Redundancy::default()), 33);
        let alerts = of_health(&health(status, &[]), false, 85);
        assert!(alerts[0].kind == "drives" && alerts[0].message.contains("drained"), "{alerts:?}");
    }

    #[test]
    fn a_problem_of_drives_does_not_end_the_alert_that_they_share_a_device() {
        let drives = vec![DriveReport { is_leaving: true, ..DriveReport::default() }];
        let mut status = EngineStatus { drives, ..EngineStatus::default() };
        status.safety.redundancy = Some(Redundancy::default());
        let mut health = health(status, &[]);
        health.protection.as_mut().expect("it has drives").shared_devices = vec![vec![0, 1]];
        let alerts = of_health(&health, false, 85);
        assert_eq!([&alerts[0].id, &alerts[1].id], ["drives", "sharedDevices"]);
    }

    #[test]
    fn storage_is_nearly_full_above_the_threshold() {
        let full = |drive_available| {
            let status =
                EngineStatus { drive_total: 1_000, drive_available, ..EngineStatus::default() };
            kinds(&health(status, &[])).len() == 2
        };
        assert_eq!((full(151), full(150), full(149), full(0)), (false, false, true, true));
        assert_eq!(kinds(&health(EngineStatus::default(), &[])).len(), 1, "an unknown size");
    }
}

//! The named checks of the health report, which say why the state is not `serving`.
//!
//! The report is public, so messages contain no paths, bucket names or keys.

use std::collections::BTreeSet;

use coffer_mgmt_api::Drives;
use coffer_storage_engine::jobs::JobStatus;
use coffer_storage_engine::keys::KeyServiceState;
use coffer_storage_engine::tier::TierStatus;
use serde::Serialize;

use super::{BucketActivity, Health, State};

/// The result of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Status {
    Ok,
    /// Needs attention, but does not change the state.
    Warn,
    Fail,
}

/// One check.
#[derive(Debug, Serialize)]
pub(crate) struct Check {
    pub(crate) name: &'static str,
    pub(crate) status: Status,
    /// What is wrong; absent if the check passes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<String>,
}

impl Check {
    fn new(name: &'static str, failure: Option<String>, warning: Option<String>) -> Self {
        let status = match (&failure, &warning) {
            (Some(_), _) => Status::Fail,
            (None, Some(_)) => Status::Warn,
            (None, None) => Status::Ok,
        };
        Self { name, status, message: failure.or(warning) }
    }
}

impl BucketActivity {
    /// Whether the tiers or the key service may keep objects from being read.
    pub(super) fn fails_a_check(&self) -> bool {
        super::lacks_keys(&self.key_service)
            || self.tiers.iter().any(TierStatus::has_unreadable)
            || !self.unknown.is_empty()
    }
}

/// Runs all checks. Until the store is open, only the process can be checked.
pub(super) fn run(health: &Health) -> Vec<Check> {
    let process = match health.state {
        State::Starting => Some("the server is starting".to_owned()),
        State::Stopping => Some("the server is shutting down".to_owned()),
        State::Serving | State::Degraded | State::Failed => None,
    };
    let process = Check::new("process", process, None);
    if health.start.is_none() {
        return vec![process];
    }
    let drives = health.protection.as_ref();
    let damage = (health.damaged > 0)
        .then(|| format!("problems found: {}; `coffer status` lists them", health.damaged))
        .or_else(|| drives.and_then(unscrubbed_drives));
    let backup = health.backup.as_ref().filter(|backup| backup.failing);
    let backup = backup.map(|_| "the last backup failed, is corrupt or is overdue".to_owned());
    let mut checks = vec![
        process,
        Check::new("drives", drives.and_then(offline_drives), drives.and_then(slow_drives)),
        Check::new("redundancy", drives.and_then(reduced_redundancy), None),
        free_space(health),
        index(health),
        Check::new("writes", health.write_refusal.clone(), drives.and_then(slowed_writes)),
        Check::new("integrity", damage, None),
        jobs(health),
        Check::new("backup", None, backup),
        Check::new("clock", None, health.clock_jump.clone()),
    ];
    if let Some(certificate) = &health.certificate {
        let problem = certificate.summary().map(str::to_owned);
        let failure = problem.clone().filter(|_| !certificate.valid);
        checks.push(Check::new("certificate", failure, problem));
    }
    if !health.providers.is_empty() {
        let failing = health.providers.iter().find(|provider| provider.problem.is_some());
        let warning = failing.map(|provider| format!("{} is failing", provider.kind));
        checks.push(Check::new("identity_providers", None, warning));
    }
    let service = &health.key_service;
    if service.state != KeyServiceState::NotConfigured || service.unusable_keys > 0 {
        let failure = "encrypted objects cannot be read, because the key service is unavailable";
        let failure = super::lacks_keys(service).then(|| failure.to_owned());
        let warning =
            service.problems.first().map(|_| "the key service needs attention".to_owned());
        checks.push(Check::new("key_service", failure, warning));
    }
    if !health.tiers.is_empty() {
        let unreadable = health.tiers.iter().find(|it| it.has_unreadable());
        let failure = unreadable.map(|it| format!("objects in {} cannot be read", it.tier.name));
        let alerted = health.tiers.iter().find(|it| coffer_transfer::tiers::alert(it).is_some());
        let warning = alerted.map(|it| format!("the tier {} needs attention", it.tier.name));
        checks.push(Check::new("tiers", failure, warning));
    }
    for &name in &health.unknown {
        checks.push(Check::new(name, Some("its state cannot be read".to_owned()), None));
    }
    if let Some(file) = &health.audit_file {
        let behind = file.problem.as_ref().map(|_| "the audit file is behind".to_owned());
        checks.push(Check::new("audit_file", behind, None));
    }
    if let Some(cluster) = &health.cluster {
        checks.push(Check::new("cluster", cluster.problem.clone(), None));
    }
    checks
}

/// The instance of a job may be a bucket or a repository, so only its name is shown.
fn jobs(health: &Health) -> Check {
    let named = |has_problem: fn(&JobStatus) -> bool, problem: &str| {
        let names = health.jobs.iter().filter(|job| has_problem(job)).map(|job| job.name);
        let names = Vec::from_iter(names.collect::<BTreeSet<_>>());
        (!names.is_empty()).then(|| format!("{problem}: {}", names.join(", ")))
    };
    let failure = named(coffer_alerts::jobs::is_broken, "panicked or stalled");
    Check::new("jobs", failure, named(|job| job.failing_since.is_some(), "failing"))
}

fn offline_drives(all: &Drives) -> Option<String> {
    let offline = all.drives.iter().filter(|drive| !drive.state.serves()).count();
    (offline > 0).then(|| format!("{offline} of {} drives offline", all.drives.len()))
}

fn slow_drives(all: &Drives) -> Option<String> {
    let slow = all.drives.iter().filter(|drive| drive.slow).count();
    (slow > 0).then(|| format!("{slow} of {} drives slow", all.drives.len()))
}

fn slowed_writes(all: &Drives) -> Option<String> {
    all.writes_slowed.then(|| "writes are slowed down until the index has caught up".to_owned())
}

fn unscrubbed_drives(all: &Drives) -> Option<String> {
    all.need_scrub().then(|| "corruption was found, and no scrub has finished since".to_owned())
}

fn reduced_redundancy(all: &Drives) -> Option<String> {
    let redundancy = all.redundancy.filter(|_| !all.safe)?;
    Some(if redundancy.counted {
        format!("not all data is protected at parity {}", all.parity)
    } else {
        "redundancy is being verified".to_owned()
    })
}

/// The engine reports why it rejects writes only as text, so the cause is found by its words.
fn write_refusal_about(health: &Health, phrases: &[&str]) -> Option<String> {
    health.write_refusal.clone().filter(|why| phrases.iter().any(|phrase| why.contains(phrase)))
}

fn free_space(health: &Health) -> Check {
    let full = write_refusal_about(health, &["is full", "are full", "No space", "quota"]);
    let percent = health.store.as_ref().and_then(super::StoreHealth::nearly_full);
    Check::new("free_space", full, percent.map(|percent| format!("storage is {percent} % full")))
}

fn index(health: &Health) -> Check {
    let unreadable = health.store.is_none().then(|| "the metadata index cannot be read".to_owned());
    Check::new("index", write_refusal_about(health, &["index"]).or(unreadable), None)
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::engine::{
        DriveReport, DriveState, EngineFailure, EngineStatus, Fault,
    };
    use coffer_storage_engine::metadata::MetadataError;

    use crate::observability::health::tests::vitals;
    use crate::observability::health::{BucketActivity, Lifecycle, State, Vitals};

    fn failing(vitals: Vitals) -> Vec<&'static str> {
        let lifecycle = Lifecycle::begin();
        assert_eq!(lifecycle.health().failing_checks, ["process"]);
        lifecycle.serving(vitals);
        lifecycle.health().failing_checks
    }

    #[test]
    fn each_fault_names_its_check() {
        let healthy = EngineStatus::default;
        assert!(failing(vitals(healthy(), &[])).is_empty());
        assert_eq!(failing(vitals(healthy(), &["bucket/key: corrupt"])), ["integrity"]);

        let write_refusal = Some(MetadataError::DriveFull.to_string());
        let full = EngineStatus { write_refusal, ..healthy() };
        assert_eq!(failing(vitals(full, &[])), ["free_space", "writes"]);

        let gone = DriveReport { state: DriveState::Failed(Fault::Gone), ..DriveReport::default() };
        let offline = EngineStatus { drives: vec![gone], ..healthy() };
        assert_eq!(failing(vitals(offline, &[])), ["drives"]);

        let rotten = DriveReport { needs_scrub: true, ..DriveReport::default() };
        let unscrubbed = EngineStatus { drives: vec![rotten], ..healthy() };
        assert_eq!(failing(vitals(unscrubbed, &[])), ["integrity"]);

        let mut corrupt = vitals(healthy(), &[]);
        let why = "an index is damaged (group 1): restart".to_owned();
        let failure = EngineFailure { why, restart_mends: true };
        corrupt.failure = Box::new(move || Some(failure.clone()));
        assert_eq!(failing(corrupt), ["index", "writes"]);
    }

    #[test]
    fn a_state_that_cannot_be_read_fails_its_check() {
        let (lifecycle, mut unread) = (Lifecycle::begin(), vitals(EngineStatus::default(), &[]));
        unread.bucket_activity =
            Box::new(|| BucketActivity { unknown: vec!["tiers"], ..BucketActivity::default() });
        lifecycle.serving(unread);
        let health = lifecycle.health();
        assert!(matches!(health.state, State::Degraded));
        assert_eq!(health.failing_checks, ["tiers"]);
    }

    #[test]
    fn slowed_writes_are_a_warning() {
        let (lifecycle, mut status) = (Lifecycle::begin(), EngineStatus::default());
        status.safety.is_throttled = true;
        lifecycle.serving(vitals(status, &[]));
        let health = lifecycle.health();
        let check = health.checks.iter().find(|check| check.name == "writes").expect("listed");
        assert_eq!(check.status, super::Status::Warn);
        assert!(health.failing_checks.is_empty());
    }

    #[test]
    fn low_free_space_is_a_warning() {
        let lifecycle = Lifecycle::begin();
        let low = EngineStatus { drive_total: 100, drive_available: 9, ..EngineStatus::default() };
        lifecycle.serving(vitals(low, &[]));
        let health = lifecycle.health();
        let check = health.checks.iter().find(|check| check.name == "free_space").expect("listed");
        assert_eq!(check.status, super::Status::Warn);
        assert_eq!(check.message.as_deref(), Some("storage is 91 % full"));
        assert!(health.failing_checks.is_empty());
    }
}

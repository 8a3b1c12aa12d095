//! The alerts of the features above the engine. Those about drives, space and the process come from
//! the server's health report.

use std::fmt::Display;
use std::time::Duration;

use coffer_control_plane::reports::Route;
use coffer_mgmt_api::{Alert, AlertKind, AlertSettings};
use coffer_package_registries::{ProblemKind, RepositoryProblem};
use coffer_storage_engine::backup::Paused;
use coffer_storage_engine::tier::TierStatus;
use coffer_transfer::FailingTarget;
use coffer_transfer::targets::SAVE_TEST_TIMEOUT;
use coffer_types::TargetName;

use crate::{AlertService, jobs, lock};

/// Checking all policies and keys may take one part in this many of the time.
const ACCESS_TIME_SHARE: u32 = 100;
/// A check that is quicker than this is made every time.
const ACCESS_TIME_FREE: Duration = Duration::from_millis(50);

/// The last result of checking all policies and keys, which takes long with many users.
#[derive(Default)]
pub(crate) struct AccessAlerts {
    alerts: Vec<Alert>,
    /// On the monotonic clock.
    valid_until: Duration,
}

impl AlertService {
    pub(crate) fn of_features(&self, settings: &AlertSettings) -> Vec<Alert> {
        // An index that cannot be read raises its own alert.
        let destinations = self.read_destinations().unwrap_or_default();
        let mut alerts = self.configuration();
        alerts.extend(destinations.iter().filter_map(|it| it.alert(settings.lag_seconds)));
        alerts.extend(self.services.engine.job_statuses().iter().filter_map(jobs::alert));
        alerts.extend(self.of_recipients(settings));
        let failing = self.services.targets.failing(&destinations).into_iter();
        alerts.extend(failing.filter(|it| !self.has_outage(&it.name)).map(of_target));
        alerts.extend(self.services.registries.problems().into_iter().map(of_repository));
        alerts.extend(self.of_mail());
        alerts.extend(self.services.sites.alerts(settings.lag_seconds));
        alerts.extend(self.of_engine());
        alerts.extend(self.of_reports());
        alerts.extend(self.of_access());
        alerts
    }

    /// Repeats the test behind an alert. A failed target or upstream is remembered only in memory,
    /// so after a restart or an election its alert would otherwise end without a repair.
    pub(crate) async fn retest(&self, alert: &Alert) {
        let subject = alert.subject.as_deref().unwrap_or_default();
        match alert.known_kind() {
            Some(AlertKind::Target) => {
                if let Ok(name) = TargetName::parse(subject)
                    && let Ok(target) = self.records.target(&name)
                {
                    self.services.targets.test(&name, &target, SAVE_TEST_TIMEOUT).await;
                }
            }
            Some(AlertKind::Repository) => {
                if let Some(repository) = subject.strip_suffix("/upstream") {
                    self.services.registries.retest_upstream(repository).await;
                }
            }
            _ => {}
        }
    }

    fn of_mail(&self) -> Option<Alert> {
        // Only the leader sends such mail, so a former one would never see the repair.
        let is_leader = self.services.engine.leader_term().is_some();
        let error = self.services.registries.mail_problem().filter(|_| is_leader)?;
        let message = format!("repositories cannot send mail through the relay: {error}");
        let advice = "check the relay and the `mail` settings; the next mail that it accepts ends this alert";
        let alert = Alert::new(AlertKind::Repository, message).about("mail".to_owned());
        Some(Alert { advice: advice.to_owned(), ..alert })
    }

    fn of_engine(&self) -> Vec<Alert> {
        let engine = &self.services.engine;
        let unknown = |kind, what: &str, error: &dyn Display| {
            Alert::new(kind, format!("the state of {what} cannot be read: {error}"))
        };
        let (tiers, mut alerts) = match engine.tiers() {
            Ok(tiers) => (tiers, Vec::new()),
            Err(error) => (Vec::new(), vec![unknown(AlertKind::Tier, "the tiers", &error)]),
        };
        self.services.targets.tier_outages(&tiers);
        alerts.extend(tiers.iter().filter_map(coffer_transfer::tiers::alert));
        if let Err(error) = engine.key_service_status() {
            alerts.push(unknown(AlertKind::KeyService, "the key service", &error));
        }
        match engine.paused() {
            Ok(paused) => alerts.extend(of_paused(&paused, &tiers)),
            Err(error) => alerts.push(unknown(AlertKind::Paused, "the jobs", &error)),
        }
        alerts
    }

    fn of_reports(&self) -> Vec<Alert> {
        let reports = &self.services.reports;
        let alert = |route: &Route, name: &str, subject: &str| {
            let (source, to) = (&route.source, &route.destination.bucket);
            let error = reports.status(route).ok()?.error?;
            let message = format!("the {name} of {source} cannot be written to {to}: {error}");
            Some(Alert::new(AlertKind::Report, message).about(format!("{source}/{subject}")))
        };
        let (logs, inventories) = (reports.logs(), reports.inventories());
        let of_logs = logs.iter().filter_map(|log| alert(&log.route, "access log", "log"));
        let enabled = inventories.iter().flat_map(|all| &all.0).filter(|it| it.options.is_enabled);
        let of_inventories = enabled.filter_map(|inventory| {
            let id = &inventory.options.id;
            alert(&inventory.route, &format!("inventory {id}"), &format!("inventory/{id}"))
        });
        of_logs.chain(of_inventories).collect()
    }

    fn of_access(&self) -> Vec<Alert> {
        let (services, mut last) = (&self.services, lock(&self.access_alerts));
        let began = services.world.clock.monotonic();
        if began >= last.valid_until {
            let findings = services.access.policy_alerts();
            let findings = findings.iter().map(|it| format!("{} {}", it.policy, it.concern));
            let policies = Alert::new(AlertKind::Policies, "stored policies have problems".into());
            // A standby does not see the uses of keys at the primary as they happen.
            let root = services.access.root().filter(|_| !services.access.is_standby());
            let keys = root.map(|root| services.iam.unused_keys(root.id)).unwrap_or_default();
            let plural = if keys.len() == 1 { "" } else { "s" };
            let message = format!("{} access key{plural} unused for 90 days", keys.len());
            let unused = Alert::new(AlertKind::KeysUnused, message)
                .with_details(keys.iter().map(ToString::to_string).collect());
            last.alerts = vec![policies.with_details(findings.collect()), unused];
            last.alerts.retain(|alert| !alert.details.is_empty());
            let took = services.world.clock.monotonic().saturating_sub(began);
            last.valid_until = began + took.saturating_sub(ACCESS_TIME_FREE) * ACCESS_TIME_SHARE;
        }
        last.alerts.clone()
    }
}

fn of_paused(paused: &[Paused], tiers: &[TierStatus]) -> Option<Alert> {
    let name = |part: &Paused| {
        match *part {
        Paused::Jobs => Some(
            "lifecycle rules, notifications, the delivery of alerts, imports, the upkeep of repositories"
                .to_owned(),
        ),
        Paused::Tier(class) => {
            let status = tiers.iter().find(|it| it.tier.class == class)?;
            Some(format!("moves to and deletions from the tier {}", status.tier.name))
        }
    }
    };
    let names = paused.iter().filter_map(name).collect::<Vec<_>>().join(", ");
    let message = format!("the store was restored from a backup, so these are paused: {names}");
    (!names.is_empty()).then(|| Alert::new(AlertKind::Paused, message))
}

fn of_target(FailingTarget { name, since, error }: FailingTarget) -> Alert {
    let alert = Alert::new(AlertKind::Target, format!("the target {name} is failing: {error}"));
    let advice = format!("correct it with `coffer target set`, or run `coffer target test {name}`");
    Alert { advice, since: Some(since), ..alert.about(name.to_string()) }
}

fn of_repository(RepositoryProblem { repository, kind, since, error }: RepositoryProblem) -> Alert {
    let (part, command) = match kind {
        ProblemKind::Upstream => ("upstream", "test"),
        ProblemKind::Follower => ("follower", "replication"),
        ProblemKind::Cleanup => ("clean-up", "cleanup"),
        ProblemKind::Search => ("search", "reindex"),
        ProblemKind::Advisories | ProblemKind::Affected => {
            let (part, flag) = match kind {
                ProblemKind::Affected => ("affected", "and then again with --acknowledge"),
                _ => ("advisories", "with --refresh or --load FILE"),
            };
            let alert =
                Alert::new(AlertKind::Repository, format!("in the cache {repository}, {error}"));
            let advice = format!("run `coffer registry advisories {repository}` {flag}");
            return Alert {
                advice,
                since: Some(since),
                ..alert.about(format!("{repository}/{part}"))
            };
        }
        ProblemKind::Name => {
            let alert =
                Alert::new(AlertKind::Repository, format!("in the group {repository}, {error}"));
            let advice = format!(
                "choose the member with `coffer registry set {repository} --assign NAME=MEMBER`"
            );
            return Alert {
                advice,
                since: Some(since),
                ..alert.about(format!("{repository}/names"))
            };
        }
    };
    let message = format!("the {part} of the repository {repository} is failing: {error}");
    let alert = Alert::new(AlertKind::Repository, message).about(format!("{repository}/{part}"));
    let first = if kind == ProblemKind::Search { "delete packages, and then " } else { "" };
    let advice = format!("{first}run `coffer registry {command} {repository}`");
    Alert { advice, since: Some(since), ..alert }
}

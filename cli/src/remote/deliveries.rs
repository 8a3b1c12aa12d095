//! The status of notifications and replication, and their alerts in `coffer status`.

use coffer_mgmt_api::{
    Deliveries, DeliveryAttempt, DeliveryState, DeliveryStatus, GetBucketReplication,
    GetNotifications, ListDeliveries,
};
use coffer_server::failure::Failure;
use coffer_server::units::{count, date_time, span};
use coffer_types::BucketName;

use super::session::Session;
use crate::output::warn;
use crate::prompt::Confirmation;
use crate::table::{details, joined, optional, table};

/// The thresholds of `docs/monitoring/alerts.yaml`.
const LAG_ALERT_SECONDS: u64 = 15 * 60;
const BACKLOG_ALERT_PERCENT: u64 = 10;

/// What a destination receives.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Notification,
    Replication,
}

impl Kind {
    fn of(status: &DeliveryStatus) -> Self {
        if status.to_bucket.is_some() { Self::Replication } else { Self::Notification }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Notification => "notification",
            Self::Replication => "replication",
        }
    }

    /// The destinations of one bucket, or of all buckets.
    pub(super) fn destinations(
        self,
        session: &Session,
        bucket: Option<&BucketName>,
    ) -> Result<Vec<DeliveryStatus>, Failure> {
        let mut all = match (bucket, self) {
            (Some(name), Self::Notification) => {
                session.call(name, &GetNotifications {})?.destinations
            }
            (Some(name), Self::Replication) => {
                session.call(name, &GetBucketReplication {})?.destinations
            }
            (None, _) => session.call(&(), &ListDeliveries {})?.destinations,
        };
        all.retain(|it| Self::of(it) == self);
        Ok(all)
    }

    /// Prints a table for all buckets, or the details for one.
    pub(super) fn print_status(
        self,
        session: &Session,
        bucket: Option<&BucketName>,
    ) -> Result<(), Failure> {
        let all = Deliveries { destinations: self.destinations(session, bucket)? };
        session.print(&all, || match bucket {
            Some(name) if all.destinations.is_empty() => {
                format!("Bucket {name} has no {} rules.\n", self.name())
            }
            Some(_) => all.destinations.iter().map(describe).collect::<Vec<_>>().join("\n"),
            None => self.summary(&all.destinations),
        })
    }

    fn summary(self, all: &[DeliveryStatus]) -> String {
        let is_replication = self == Self::Replication;
        let row = |it: &DeliveryStatus| {
            [
                source(it),
                destination(it),
                format!("{:?}", it.state),
                span(it.lag_seconds),
                it.backlog.to_string(),
                if is_replication { it.failed } else { it.lost }.to_string(),
                optional(it.error.as_ref()),
            ]
        };
        let missing = if is_replication { "FAILED" } else { "LOST" };
        table(
            ["BUCKET", "DESTINATION", "STATE", "LAG", "BACKLOG", missing, "ERROR"],
            all.iter().map(row),
        )
    }

    pub(super) fn no_such_rule(self, bucket: &BucketName, id: &str) -> Failure {
        Failure::failed(format!("bucket {bucket} has no {} rule {id:?}", self.name()))
    }
}

fn source(status: &DeliveryStatus) -> String {
    format!("{}{}", status.bucket, if status.bucket_deleted { " (deleted)" } else { "" })
}

/// `TARGET`, or `TARGET/BUCKET` for replication.
pub(super) fn destination(status: &DeliveryStatus) -> String {
    match &status.to_bucket {
        Some(bucket) => format!("{}/{bucket}", status.target),
        None => status.target.to_string(),
    }
}

fn describe(status: &DeliveryStatus) -> String {
    let mut fields = vec![
        ("Destination", destination(status)),
        ("State", format!("{:?}", status.state)),
        ("Lag", span(status.lag_seconds)),
        ("Backlog", format!("{} (limit {})", status.backlog, status.backlog_limit)),
    ];
    if Kind::of(status) == Kind::Replication {
        fields.push(("Failed keys", status.failed.to_string()));
    } else {
        fields.push(("Lost events", status.lost.to_string()));
        fields.extend(status.replay_from.map(|time| ("Events kept since", date_time(time))));
    }
    fields.extend(status.scanned_keys.map(|keys| ("Keys scanned", keys.to_string())));
    fields.extend(status.error.clone().map(|error| ("Error", error)));
    fields.extend(status.retry_at.map(|time| ("Next retry", date_time(time))));
    let mut sections = vec![details(fields)];
    if !status.failures.is_empty() {
        let rows = status.failures.iter().map(|it| [it.key.clone(), it.error.clone()]);
        sections.push(table(["FAILED KEY", "ERROR"], rows));
    }
    if !status.recent.is_empty() {
        let row = |it: DeliveryAttempt| {
            let result = if it.succeeded { "Delivered" } else { "Failed" };
            [date_time(it.time), it.event, it.key, result.to_owned(), it.response]
        };
        sections.push(table(
            ["TIME", "EVENT", "KEY", "RESULT", "RESPONSE"],
            status.recent.iter().cloned().map(row),
        ));
    }
    sections.join("\n")
}

/// Asks before a destination with unfinished work loses its last rule.
pub(super) fn confirm_removal(
    status: &DeliveryStatus,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let unsent = match status.backlog + status.failed {
        _ if status.scanned_keys.is_some() => "the rest of the bucket".to_owned(),
        0 => return Ok(()),
        changes => count(changes, "waiting change"),
    };
    warn(&format!("without this rule, {unsent} will not be sent to {}", destination(status)));
    confirmation.ask("Delete the rule?")
}

/// What is wrong with a destination, and the command to run.
pub(super) fn alert(status: &DeliveryStatus) -> Option<String> {
    let DeliveryStatus { backlog, backlog_limit, lag_seconds, lost, failed, state, .. } = *status;
    let kind = Kind::of(status);
    // Replication makes up for lost events with a scan.
    let has_lost = lost > 0 && kind == Kind::Notification;
    let problems = [
        (lag_seconds > LAG_ALERT_SECONDS && state != DeliveryState::Paused)
            .then(|| format!("{} behind", span(lag_seconds))),
        (backlog * 100 > backlog_limit * BACKLOG_ALERT_PERCENT)
            .then(|| format!("backlog of {backlog} (limit {backlog_limit})")),
        has_lost.then(|| count(lost, "lost event")),
        (failed > 0).then(|| count(failed, "failed key")),
    ];
    let problems = joined(problems.into_iter().flatten());
    let (kind, bucket) = (kind.name(), &status.bucket);
    let advice = if status.bucket_deleted {
        format!("`coffer bucket {kind} status`")
    } else if has_lost {
        format!(
            "`coffer bucket {kind} status {bucket}`, then `coffer bucket {kind} acknowledge {bucket}`"
        )
    } else {
        format!("`coffer bucket {kind} status {bucket}`")
    };
    (!problems.is_empty()).then(|| {
        format!(
            "{kind} from {} to {}: {problems}; run {advice}",
            source(status),
            destination(status)
        )
    })
}

//! The status of notifications and replication.

use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{count, date_time, span};
use coffer_mgmt_api::{
    DeliveryStatus, DestinationTest, FoldedAttempt, GetBucketReplication, GetNotifications,
    ListDeliveries, ReportDelivery,
};
use coffer_types::{BucketName, Timestamp};
use serde_json::json;

use super::session::Session;
use crate::output::{note, warn};
use crate::prompt::Confirmation;
use crate::table::{details, joined, optional, table};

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
                session.call(name, &GetNotifications::default())?.destinations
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
        let all = self.destinations(session, bucket)?;
        warn_about_rules(&all);
        session.print(&json!({ "destinations": all }), || match bucket {
            Some(name) if all.is_empty() => {
                format!("Bucket {name} has no {} rules.\n", self.name())
            }
            Some(_) => all.iter().map(describe).collect::<Vec<_>>().join("\n"),
            None => self.summary(&all),
        })
    }

    fn summary(self, all: &[DeliveryStatus]) -> String {
        let is_replication = self == Self::Replication;
        let row = |it: &DeliveryStatus| {
            [
                source(it),
                destination(it),
                state(it),
                span(it.lag_seconds),
                it.backlog.to_string(),
                if is_replication { it.failed } else { it.lost }.to_string(),
                failure(it),
            ]
        };
        let missing = if is_replication { "FAILED" } else { "LOST" };
        table(
            ["BUCKET", "DESTINATION", "STATE", "LAG", "BACKLOG", missing, "ERROR"],
            all.iter().map(row),
        )
    }

    /// Reports what deleting a rule would do. `lost` are the destinations that have no other rule.
    pub(super) fn report_dry_run(
        self,
        session: &Session,
        bucket: &BucketName,
        id: &str,
        lost: &[&DeliveryStatus],
    ) -> Result<(), Failure> {
        lost.iter().filter_map(|it| unsent(it)).for_each(|text| warn(&text));
        session.would_delete(format!("{} rule {id} of bucket {bucket}", self.name()))
    }

    pub(super) fn no_such_rule(self, bucket: &BucketName, id: &str) -> Failure {
        Failure::failed(format!("bucket {bucket} has no {} rule {id:?}", self.name()))
    }
}

/// Prints every destination of every bucket: notifications, replication, access logs and inventories.
pub(super) fn print_all(session: &Session) -> Result<(), Failure> {
    let all = session.call(&(), &ListDeliveries {})?;
    warn_about_rules(&all.destinations);
    for report in &all.reports {
        let of =
            format!("bucket {}, inventory {}", report.bucket, optional(report.inventory.as_ref()));
        report.warnings.iter().for_each(|text| warn(&format!("{of}: {text}")));
    }
    let row = |it: &DeliveryStatus| {
        let kind = Kind::of(it).name().to_owned();
        [source(it), kind, joined(&it.rules), destination(it), state(it), failure(it)]
    };
    let mut rows: Vec<_> = all.destinations.iter().map(row).collect();
    rows.extend(all.reports.iter().map(report_row));
    rows.sort();
    session
        .print(&all, || table(["BUCKET", "KIND", "RULES", "DESTINATION", "STATE", "ERROR"], rows))
}

fn report_row(report: &ReportDelivery) -> [String; 6] {
    let state = match report {
        ReportDelivery { disabled: true, .. } => "Paused",
        ReportDelivery { error: Some(_), .. } => "Failing",
        _ => "Enabled",
    };
    [
        report.bucket.to_string(),
        if report.inventory.is_some() { "inventory" } else { "access log" }.to_owned(),
        optional(report.inventory.as_ref()),
        format!("{}/{}", report.to_bucket, report.to_prefix),
        state.to_owned(),
        optional(report.error.as_ref()),
    ]
}

/// Repeats the server's warnings about filters and events on standard error.
pub(super) fn warn_about_rules(destinations: &[DeliveryStatus]) {
    for status in destinations {
        status.warnings.iter().for_each(|text| warn(&format!("bucket {}, {text}", status.bucket)));
    }
}

/// Prints the warnings about a rule that was just saved, and the test of its destination.
pub(super) fn print_checks(destinations: &[DeliveryStatus], id: &str, was_tested: bool) {
    let Some(status) = destinations.iter().find(|it| it.rules.iter().any(|own| own == id)) else {
        return;
    };
    let own = format!("rule {id}: ");
    status.warnings.iter().filter(|text| text.starts_with(&own)).for_each(|text| warn(text));
    let to = destination(status);
    match status.last_test.as_ref().filter(|_| was_tested) {
        Some(DestinationTest { error: Some(error), .. }) => {
            warn(&format!("the rule is saved, but the test of {to} failed: {error}"));
        }
        Some(test) => {
            note(&format!("The test of {to} passed: {}", optional(test.response.as_ref())));
        }
        None => {}
    }
}

fn repeated(times: u64, since: Timestamp) -> String {
    format!("{} since {}", count(times, "time"), date_time(since))
}

/// Why a destination is failing, and how often it has; empty if it is not.
fn failure(status: &DeliveryStatus) -> String {
    let keys = (status.failed > 0).then(|| count(status.failed, "failed key"));
    let events = (status.rejected > 0).then(|| count(status.rejected, "rejected event"));
    let left_out =
        (status.left_out > 0).then(|| format!("{} left out", count(status.left_out, "key")));
    let error = status.error.clone().or(keys).or(left_out).or(events).unwrap_or_default();
    match status.failing.filter(|it| it.count > 1) {
        Some(it) => format!("{error} ({})", repeated(it.count, it.since)),
        None => error,
    }
}

fn state(status: &DeliveryStatus) -> String {
    if status.is_incomplete() { "Incomplete".to_owned() } else { format!("{:?}", status.state) }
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
        ("State", state(status)),
        ("Lag", span(status.lag_seconds)),
        ("Backlog", format!("{} (limit {})", status.backlog, status.backlog_limit)),
    ];
    if Kind::of(status) == Kind::Replication {
        fields.push(("Failed keys", status.failed.to_string()));
        fields
            .extend((status.left_out > 0).then(|| ("Keys left out", status.left_out.to_string())));
        fields.extend(status.restored_from.map(|time| ("Restored from", date_time(time))));
        fields.extend(status.advice().into_iter().map(|text| ("To do", text)));
    } else {
        fields.push(("Lost events", status.lost.to_string()));
        fields.push(("Rejected events", status.rejected.to_string()));
        fields.extend(status.replay_from.map(|time| ("Events kept since", date_time(time))));
    }
    fields.extend(status.concurrency.map(|limit| ("Concurrency", limit.to_string())));
    fields.extend(status.scanned_keys.map(|keys| ("Keys scanned", keys.to_string())));
    fields.extend(status.error.is_some().then(|| ("Error", failure(status))));
    fields.extend(status.retry_at.map(|time| ("Next retry", date_time(time))));
    fields.extend(status.last_test.as_ref().map(|DestinationTest { time, response, error }| {
        let result = if error.is_some() { "Failed" } else { "Passed" };
        let text = optional(error.as_ref().or(response.as_ref()));
        ("Last test", format!("{result} at {}: {text}", date_time(*time)))
    }));
    let mut sections = vec![details(fields)];
    if !status.failures.is_empty() {
        let rows = status.failures.iter().map(|it| [it.key.clone(), it.error.clone()]);
        sections.push(table(["FAILED KEY", "ERROR"], rows));
    }
    if !status.left_out_keys.is_empty() {
        sections.push(table(["KEY LEFT OUT"], status.left_out_keys.iter().map(|it| [it.clone()])));
    }
    if !status.folded.is_empty() {
        let row = |FoldedAttempt { last, count, since }| {
            let result = match (last.succeeded, count) {
                (true, _) => "Delivered".to_owned(),
                (false, 1) => "Failed".to_owned(),
                (false, _) => format!("Failed {}", repeated(count, since)),
            };
            [date_time(last.time), last.event, last.key, result, last.response]
        };
        sections.push(table(
            ["TIME", "EVENT", "KEY", "RESULT", "RESPONSE"],
            status.folded.iter().cloned().map(row),
        ));
    }
    sections.join("\n")
}

/// Asks before a destination with unfinished work loses its last rule.
pub(super) fn confirm_removal(
    status: &DeliveryStatus,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let Some(warning) = unsent(status) else { return Ok(()) };
    warn(&warning);
    confirmation.ask("Delete the rule?")
}

/// What a destination misses if it loses its last rule.
fn unsent(status: &DeliveryStatus) -> Option<String> {
    let unsent = match status.backlog + status.failed + status.rejected {
        _ if status.scanned_keys.is_some() => "the rest of the bucket".to_owned(),
        0 => return None,
        changes => count(changes, "waiting change"),
    };
    Some(format!("without this rule, {unsent} will not be sent to {}", destination(status)))
}

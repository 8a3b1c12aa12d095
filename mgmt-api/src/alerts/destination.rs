//! When a destination of notifications or replication raises an alert.

use super::{Alert, AlertKind, Severity};
use crate::{DeliveryState, DeliveryStatus};

/// A backlog raises an alert above this share of its limit.
const BACKLOG_PERCENT: u64 = 10;

impl DeliveryStatus {
    /// The steps that only an operator can take for this destination of replication.
    pub fn advice(&self) -> Vec<String> {
        let (bucket, command) = (&self.bucket, "coffer bucket replication");
        let all = [
            self.paused_by_restore.then(|| {
                format!(
                    "the destination may have newer objects than the backup: get them with \
                     `{command} fetch {bucket}`, then run `{command} enable {bucket} ID`, unless \
                     the original store still runs"
                )
            }),
            (self.left_out > 0).then(|| {
                format!(
                    "send the replicas that are left out with `{command} resync {bucket} \
                     --include-replicas`, or always with a rule that has --forward-replicas"
                )
            }),
            self.has_unchecked_rule.then(|| {
                format!(
                    "review the rules, and confirm them with `{command} enable {bucket} ID` as a \
                     user who may read all that they cover"
                )
            }),
        ];
        all.into_iter().flatten().collect()
    }

    /// What is wrong with this destination, if anything is.
    pub fn alert(&self, lag_seconds_max: u64) -> Option<Alert> {
        let Self { bucket, backlog, backlog_limit, lag_seconds, lost, failed, .. } = self;
        let (kind, to) = match &self.to_bucket {
            Some(to_bucket) => (AlertKind::Replication, format!("{}/{to_bucket}", self.target)),
            None => (AlertKind::Notification, self.target.to_string()),
        };
        // Replication makes up for lost events with a scan.
        let has_lost = *lost > 0 && kind == AlertKind::Notification;
        let failures = [
            (*lag_seconds > lag_seconds_max && self.state != DeliveryState::Paused)
                .then(|| format!("{} behind", duration(*lag_seconds))),
            (backlog * 100 > backlog_limit * BACKLOG_PERCENT)
                .then(|| format!("backlog of {backlog} (limit {backlog_limit})")),
            has_lost.then(|| count(*lost, "lost event")),
            (*failed > 0).then(|| count(*failed, "failed key")),
            (self.left_out > 0)
                .then(|| format!("{} with replicas that it lacks", count(self.left_out, "key"))),
            self.paused_by_restore.then(|| "paused since this store was restored".to_owned()),
            self.has_unchecked_rule.then(|| {
                "an old rule may send objects that a policy denies its creator".to_owned()
            }),
            (self.rejected > 0).then(|| count(self.rejected, "rejected event")),
            self.error.as_ref().map(|error| format!("failing ({error})")),
        ];
        let severity = match failures.iter().any(Option::is_some) {
            _ if has_lost => Severity::Critical,
            true => Severity::Warning,
            false => Severity::Info,
        };
        let scan = self.scanned_keys.filter(|_| !self.paused_by_restore).map(|keys| {
            format!("existing objects are not all copied yet ({} scanned)", count(keys, "key"))
        });
        let problems: Vec<_> = failures.into_iter().flatten().chain(scan).collect();
        if problems.is_empty() {
            return None;
        }
        let name = kind.as_str();
        // Another bucket may have the name of a deleted one.
        let source = format!("{bucket}{}", if self.bucket_deleted { " (deleted)" } else { "" });
        let advice = match (self.bucket_deleted, has_lost) {
            (true, _) => kind.advice().to_owned(),
            (false, false) if self.rejected > 0 => format!(
                "run `coffer bucket {name} rejected {bucket}`, then retry or drop those events"
            ),
            (false, false) => self
                .advice()
                .into_iter()
                .next()
                .unwrap_or_else(|| format!("run `coffer bucket {name} status {bucket}`")),
            (false, true) => format!(
                "run `coffer bucket {name} status {bucket}`, then `coffer bucket {name} \
                 acknowledge {bucket}`"
            ),
        };
        let message = format!("{name} from {source} to {to}: {}", problems.join(", "));
        let subject = format!("{bucket}{}/{to}", if self.bucket_deleted { "+deleted" } else { "" });
        Some(Alert { severity, advice, ..Alert::new(kind, message).about(subject) })
    }
}

fn count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

fn duration(seconds: u64) -> String {
    match seconds {
        0..120 => count(seconds, "second"),
        120..7_200 => count(seconds / 60, "minute"),
        _ => count(seconds / 3_600, "hour"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn severity(changes: &Value) -> Option<Severity> {
        let mut status = json!({
            "bucket": "photos", "bucketDeleted": false, "target": "other", "toBucket": "copy",
            "state": "current", "backlog": 0, "backlogLimit": 100, "lagSeconds": 0, "lost": 0,
            "failed": 0, "failures": [], "recent": [], "folded": [], "rules": [], "warnings": [],
            "leftOut": 0, "leftOutKeys": [], "pausedByRestore": false, "hasUncheckedRule": false,
            "rejected": 0, "rejectedEvents": [],
        });
        for (field, value) in changes.as_object().expect("fields") {
            status[field] = value.clone();
        }
        let status: DeliveryStatus = serde_json::from_value(status).expect("a status");
        status.alert(60).map(|alert| alert.severity)
    }

    #[test]
    fn each_problem_of_a_destination_has_its_severity() {
        use Severity::{Critical, Info, Warning};
        for (changes, expected) in [
            (json!({"backlog": 10, "lagSeconds": 60}), None),
            (json!({"lagSeconds": 61, "state": "paused"}), None),
            (json!({"lost": 1}), None),
            (json!({"scannedKeys": 0}), Some(Info)),
            (json!({"scannedKeys": 0, "error": "403"}), Some(Warning)),
            (json!({"backlog": 11}), Some(Warning)),
            (json!({"lagSeconds": 61}), Some(Warning)),
            (json!({"failed": 1}), Some(Warning)),
            (json!({"leftOut": 1}), Some(Warning)),
            (json!({"pausedByRestore": true, "state": "paused"}), Some(Warning)),
            (json!({"hasUncheckedRule": true}), Some(Warning)),
            (json!({"rejected": 1, "toBucket": null}), Some(Warning)),
            (json!({"lost": 1, "toBucket": null}), Some(Critical)),
        ] {
            assert_eq!(severity(&changes), expected, "{changes}");
        }
    }
}

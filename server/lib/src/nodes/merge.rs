//! Combines the figures and alerts of several nodes.
//!
//! Percentiles cannot be added. The highest one of any node is an upper bound for the cluster.

use std::collections::BTreeMap;

use coffer_alerts::NodeAlerts;
use coffer_mgmt_api::{
    Alert, AlertKind, Forecast, Metrics, Overview, Period, State, TimeRange, Trace, TracedRequest,
};
use coffer_types::Timestamp;

use super::reports::Report;

/// Adds the other nodes to the overview of the node at `address`.
pub(super) fn add_overviews(
    total: &mut Overview,
    address: String,
    is_leader: bool,
    reports: Vec<Report<Overview>>,
) {
    let mut nodes =
        vec![NodeAlerts { address, is_leader, alerts: std::mem::take(&mut total.alerts) }];
    for Report { address, is_leader, body, .. } in reports {
        add_figures(total, &body, is_leader);
        nodes.push(NodeAlerts { address, is_leader, alerts: body.alerts });
    }
    total.alerts = coffer_alerts::merge(nodes);
}

/// Adds the traffic and raw capacity of another node.
fn add_figures(total: &mut Overview, other: &Overview, is_leader: bool) {
    total.traffic.seconds = total.traffic.seconds.max(other.traffic.seconds);
    total.traffic.requests += other.traffic.requests;
    total.traffic.failed += other.traffic.failed;
    total.traffic.p99_micros = total.traffic.p99_micros.max(other.traffic.p99_micros);
    if let (Some(sum), Some(drive)) = (&mut total.drive, other.drive) {
        sum.total += drive.total;
        sum.available += drive.available;
        sum.stored += drive.stored;
        sum.overhead += drive.overhead;
        sum.full = earlier(sum.full, drive.full);
    }
    total.scrubbed = total.scrubbed.min(other.scrubbed);
    total.writes_slowed |= other.writes_slowed;
    let verifying = [total.index_verification_percent, other.index_verification_percent];
    total.index_verification_percent = verifying.into_iter().flatten().min();
    if matches!(other.state, State::Degraded | State::Failed) {
        degrade(total);
    }
    // Only the leader knows how the latest backup went.
    if is_leader {
        total.backup = other.backup;
    }
}

/// Adds the alerts about the cluster as a whole.
pub(super) fn add_cluster_alerts(overview: &mut Overview, is_healthy: bool, more: Vec<Alert>) {
    if !is_healthy {
        degrade(overview);
    }
    let alerts = &mut overview.alerts;
    alerts.extend(more);
    // Another node may see a problem that this one does not.
    let is_unexplained = !alerts.iter().any(|it| it.is_failure() && !is_about_backups(it));
    if is_unexplained && matches!(overview.state, State::Degraded | State::Failed) {
        let why = "not all nodes report a healthy cluster yet".to_owned();
        alerts.push(Alert::new(AlertKind::Nodes, why));
    }
}

fn degrade(overview: &mut Overview) {
    if overview.state == State::Serving {
        overview.state = State::Degraded;
    }
}

fn is_about_backups(alert: &Alert) -> bool {
    matches!(
        alert.known_kind(),
        Some(AlertKind::Backup | AlertKind::BackupKey | AlertKind::BackupTiers)
    )
}

fn earlier(first: Forecast, second: Forecast) -> Forecast {
    std::cmp::min_by_key(first, second, |forecast| match forecast {
        Forecast::Within { days } => *days,
        Forecast::Unknown => u32::MAX - 1,
        Forecast::NotSoon => u32::MAX,
    })
}

/// Adds the live requests of the node with this address.
pub(super) fn add_trace(total: &mut Trace, trace: Trace, address: &str) {
    let on_node = |request| TracedRequest { node: Some(address.to_owned()), ..request };
    total.requests.extend(trace.requests.into_iter().map(on_node));
    total.dropped += trace.dropped;
    total.started |= trace.started;
}

/// Sums the requests of all nodes. Each node counts periods from its own start, so they are moved to
/// a common grid, by less than one step.
pub(super) fn sum_metrics(
    mut total: Metrics,
    others: impl Iterator<Item = Metrics>,
    range: TimeRange,
) -> Metrics {
    let step = u64::from(range.step()) * 1_000;
    let mut grid = BTreeMap::new();
    add_periods(&mut grid, &total.periods, step);
    for other in others {
        add_periods(&mut grid, &other.periods, step);
        total.until = total.until.max(other.until);
        total.operations.extend(other.operations);
        total.buckets.extend(other.buckets);
    }
    for names in [&mut total.operations, &mut total.buckets] {
        names.sort_unstable();
        names.dedup();
    }
    total.periods = grid.into_values().collect();
    if let Some(last) = total.periods.last() {
        // The newest period has moved too, and the range must not end in a gap for that.
        let end = last.began.as_millis() + u64::from(last.seconds) * 1_000;
        if total.until.as_millis().abs_diff(end) <= step {
            total.until = Timestamp::from_millis(end);
        }
    }
    total
}

fn add_periods(grid: &mut BTreeMap<u64, Period>, periods: &[Period], step: u64) {
    let add = |sum: &mut Option<u64>, more: Option<u64>| {
        *sum = sum.iter().copied().chain(more).reduce(u64::saturating_add);
    };
    let mut previous_start = None;
    for period in periods {
        let start = period.began.as_millis() / step * step;
        let sum = grid.entry(start).or_default();
        sum.began = Timestamp::from_millis(start);
        sum.seconds = sum.seconds.max(period.seconds);
        sum.started |= period.started;
        sum.requests += period.requests;
        sum.client_errors += period.client_errors;
        sum.server_errors += period.server_errors;
        sum.received += period.received;
        sum.sent += period.sent;
        sum.p50_micros = sum.p50_micros.max(period.p50_micros);
        sum.p99_micros = sum.p99_micros.max(period.p99_micros);
        add(&mut sum.cpu_millis, period.cpu_millis);
        add(&mut sum.disk_read, period.disk_read);
        add(&mut sum.disk_written, period.disk_written);
        // Around a restart, a node has several periods in one step, but its memory only once.
        if previous_start.replace(start) != Some(start) {
            add(&mut sum.memory, period.memory);
            add(&mut sum.stored, period.stored);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metrics(operation: &str, starts: &[u64], requests: u64) -> Metrics {
        let period = |start: &u64| Period {
            began: Timestamp::from_millis(*start),
            seconds: 10,
            requests,
            p99_micros: Some(requests),
            ..Period::default()
        };
        Metrics {
            until: Timestamp::from_millis(40_000),
            operations: vec![operation.to_owned()],
            periods: starts.iter().map(period).collect(),
            ..Metrics::default()
        }
    }

    #[test]
    fn periods_of_nodes_that_started_at_different_times_are_summed() {
        let local = metrics("PutObject", &[11_000, 21_000], 1);
        let others = [metrics("GetObject", &[7_000, 17_000], 10), metrics("PutObject", &[], 0)];
        let sum = sum_metrics(local, others.into_iter(), TimeRange::Hour);
        assert_eq!(sum.operations, ["GetObject", "PutObject"]);
        assert_eq!(
            sum.periods.iter().map(|period| period.requests).collect::<Vec<_>>(),
            [10, 11, 1]
        );
        assert_eq!(sum.periods[1].p99_micros, Some(10));
    }
}

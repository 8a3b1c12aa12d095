//! `docs/reference/metrics.md`, from a scrape in which every metric is present.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::tier::TierStatus;

use crate::http::tls::managed::ManagedCertificate;
use crate::observability::health::tests::vitals;
use crate::observability::health::{BackupHealth, BucketActivity, Lifecycle};
use crate::observability::metrics::Metrics;
use crate::observability::traces::Traces;
use crate::observability::traffic::FinishedRequest;
use coffer_environment::config::{ServiceUrl, TraceSettings};
use coffer_storage_engine::engine::{DriveReport, EngineStatus, Redundancy};
use coffer_storage_engine::jobs::{JobScope, JobState, JobStatus};
use http_body_util::BodyExt;
use prometheus_client::metrics::counter::Counter;

use super::{check_page, code, row, table_head};

const INTRODUCTION: &str = "\
# Metrics reference

The server exposes these Prometheus metrics at `/metrics` on the management port, and with a token or a key at `/-/metrics`
on the S3 port. Counters restart at zero with the process. Storage metrics
appear once the store is open, and `coffer_cluster_*` only on the nodes of a cluster.
`coffer_acme_*`, `coffer_key_service_*`, `coffer_tier_*` and `coffer_traces_*` appear only if those features are configured.

| label | values |
|---|---|
| `op` | The operation, such as `PutObject`. |
| `status` | The HTTP status code. |
| `code` | The error code of a registry or a share link. |
| `slot` | The number of a drive, as `coffer drive list` shows it. |
| `level` | Redundancy at the last background count: `full`, `reduced`, `last_copy` or `unreadable`. |
| `kind` | What a lifecycle rule removed: `current`, `noncurrent`, `delete_marker` or `upload`. What a sweep deleted: `version` or `blob`. The [kind of an alert](../monitoring/alerts.md#kinds). |
| `severity` | The severity of an alert: `critical`, `warning` or `info`. |
| `name` | The name of a background job, as `coffer alert jobs` shows it. |
| `result` | How a transaction, cache lookup or sweep ended: `committed`, `conflict`, `hit`, `miss`, `completed` or `failed`. |
| `reason` | Why encryption failed: `key_unavailable`, `wrong_customer_key` or `authentication`. |
| `state` | The state of a node: `joining`, `up`, `draining` or `away`. |
| `provider` | An identity provider: `ldap`, `oidc` or `github`. |
| `class` | The storage class of a tier. |
| `le` | The upper bound of a histogram bucket, in seconds. |

## Metrics";

struct Family<'a> {
    help: &'a str,
    kind: &'a str,
    labels: BTreeSet<&'a str>,
}

#[tokio::test]
async fn the_metrics_reference_is_current() {
    let scrape = full_scrape().await;
    let mut lines =
        vec![INTRODUCTION.to_owned(), table_head(&["name", "type", "labels", "description"])];
    for (name, Family { help, kind, labels }) in families(&scrape) {
        // OpenMetrics leaves the suffix out of a counter's name, but queries need it.
        let suffix = if kind == "counter" { "_total" } else { "" };
        let labels: Vec<_> = labels.into_iter().map(code).collect();
        for label in &labels {
            assert!(INTRODUCTION.contains(&format!("| {label} |")), "{label} is not explained");
        }
        let help = format!("{}.", help.trim_end_matches('.'));
        lines.push(row(&[&format!("`{name}{suffix}`"), kind, &labels.join(", "), &help]));
    }
    check_page("metrics.md", &lines);
}

fn example_job() -> JobStatus {
    JobStatus {
        name: "lifecycle",
        instance: None,
        scope: JobScope::Leader,
        state: JobState::Running,
        last_success: None,
        last_error: None,
        failing_since: None,
        failures: 0,
        panics: 0,
    }
}

/// Scrapes a server that has a drive, a redundancy count, a backup, a request and a registry error.
async fn full_scrape() -> String {
    let mut status =
        EngineStatus { drives: vec![DriveReport::default()], ..EngineStatus::default() };
    status.safety.redundancy = Some(Redundancy::default());
    let mut vitals = vitals(status, &[]);
    vitals.providers = Box::new(|| vec![coffer_access::ProviderStatus::default()]);
    vitals.bucket_activity = Box::new(|| {
        let mut activity = BucketActivity::default();
        activity.key_service.unusable_keys = 1;
        activity.tiers.push(TierStatus::default());
        activity
    });
    vitals.alerts = Box::new(|| Some(coffer_alerts::Latest::default()));
    vitals.background_jobs = Box::new(|| vec![example_job()]);
    vitals.audit_file = Some(crate::observability::audit_file::AuditFileStatus::default());
    vitals.backup = Box::new(|| BackupHealth { age_seconds: Some(1), ..BackupHealth::default() });
    let lifecycle = Arc::new(lifecycle_with_integrations());
    lifecycle.serving(vitals);
    let metrics =
        Metrics::new(lifecycle).counting_dropped(Counter::default()).with_example_cluster();
    metrics.count_registry_error("operation", "code");
    metrics.count_share_error("operation", "code");
    metrics.requests().count(FinishedRequest {
        operation: "PutObject",
        status: 200,
        took: Duration::ZERO,
        received: 0,
        sent: 0,
    });
    let body = metrics.response().into_body().collect().await.expect("read").to_bytes();
    String::from_utf8(body.to_vec()).expect("text")
}

/// No span ends, so nothing connects to the collector.
fn lifecycle_with_integrations() -> Lifecycle {
    let endpoint = coffer_environment::config::url("http://collector.invalid").expect("valid");
    let url = ServiceUrl { endpoint, path: "/".to_owned() };
    let settings = TraceSettings { url, sample_ratio: 0.0, service_name: String::new() };
    let mut lifecycle = Lifecycle::begin();
    lifecycle.traces = Traces::start(&settings, None).ok();
    lifecycle.certificate = ManagedCertificate::new(&[]).ok();
    lifecycle
}

/// The metric families of a scrape, by name. Each is a HELP line, a TYPE line and its samples.
fn families(scrape: &str) -> BTreeMap<&str, Family<'_>> {
    let mut families = BTreeMap::new();
    for block in scrape.split("# HELP ").skip(1) {
        let mut lines = block.lines();
        let (name, help) = lines.next().and_then(|line| line.split_once(' ')).expect("HELP");
        let (_, kind) = lines.next().and_then(|line| line.rsplit_once(' ')).expect("TYPE");
        let label_sets = lines.filter_map(|sample| sample.split(['{', '}']).nth(1));
        let pairs = label_sets.flat_map(|set| set.split(','));
        let labels = pairs.filter_map(|pair| Some(pair.split_once('=')?.0)).collect();
        families.insert(name, Family { help, kind, labels });
    }
    families
}

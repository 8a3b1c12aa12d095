//! Notification and replication rules of buckets, and the state of their deliveries.

use coffer_types::{BucketName, TargetName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{FetchNewer, StartImport, Tag};

/// Sends events to a target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NotificationRule {
    /// Unique in the bucket. The server chooses one if it is empty.
    #[serde(default)]
    pub id: String,
    /// A webhook or a broker.
    pub target: TargetName,
    /// Such as `s3:ObjectCreated:*`.
    pub events: Vec<String>,
    /// What keys must begin with.
    #[serde(default)]
    pub prefix: String,
    /// What they must end with.
    #[serde(default)]
    pub suffix: String,
    /// Whether events are named as in MinIO instead of AWS.
    #[serde(default)]
    pub minio_names: bool,
}

/// Copies versions to a bucket of another store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools)] // independent options
pub struct ReplicationRule {
    /// Unique in the bucket. The server chooses one if it is empty.
    #[serde(default)]
    pub id: String,
    /// The other store.
    pub target: TargetName,
    /// The bucket there, which must exist.
    pub to_bucket: BucketName,
    /// Whether the rule is paused.
    #[serde(default)]
    pub disabled: bool,
    /// Of the matching rules with one destination, the highest applies.
    #[serde(default)]
    pub priority: i32,
    /// What keys must begin with.
    #[serde(default)]
    pub prefix: String,
    /// Tags that a version must all have.
    #[serde(default)]
    pub tags: Vec<Tag>,
    /// Whether delete markers stay here.
    #[serde(default)]
    pub skip_delete_markers: bool,
    /// Whether permanent deletions follow.
    #[serde(default)]
    pub permanent_deletes: bool,
    /// The storage class of replicas, in place of their own.
    pub storage_class: Option<String>,
    /// The destination's key for SSE-KMS versions, in place of the key of the same name.
    pub encryption_key: Option<String>,
    /// Whether the ACLs of versions follow. Only a Coffer store takes them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub acls: bool,
    /// Whether versions that were replicated from another store are sent on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forward_replicas: bool,
}

/// Gets the notification rules of a bucket, and their state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetNotifications {
    /// Lists only the rejected events with a higher number, to get their next page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rejected_after: Option<u64>,
}

/// The notification rules of a bucket, and their state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Notifications {
    /// In their order.
    pub rules: Vec<NotificationRule>,
    /// Changes with the notification and replication rules.
    pub revision: u64,
    /// One for each destination.
    pub destinations: Vec<DeliveryStatus>,
}

/// Replaces the notification rules. A destination that no rule names loses its backlog. The targets
/// of new and changed rules are sent a test event, whose result is in their `lastTest`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetNotifications {
    /// At most 100.
    pub rules: Vec<NotificationRule>,
    /// The request fails with 409 if the rules no longer have this revision.
    pub revision: Option<u64>,
    /// Does not test the destinations whose rules are new or changed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_test: bool,
}

/// Gets the replication rules of a bucket, and their state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetBucketReplication {}

/// The replication rules of a bucket, and their state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketReplication {
    /// In their order.
    pub rules: Vec<ReplicationRule>,
    /// Changes with the notification and replication rules.
    pub revision: u64,
    /// One for each destination.
    pub destinations: Vec<DeliveryStatus>,
}

/// Replaces the replication rules. A destination that no rule names loses its backlog. The
/// destinations of new and changed rules are tested, and the result is in their `lastTest`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBucketReplication {
    /// At most 100.
    pub rules: Vec<ReplicationRule>,
    /// The request fails with 409 if the rules no longer have this revision.
    pub revision: Option<u64>,
    /// Does not test the destinations whose rules are new or changed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_test: bool,
}

/// Acts on the deliveries of events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ControlNotifications {
    /// What to do.
    pub action: NotificationAction,
    /// Only for this target.
    pub target: Option<TargetName>,
    /// For a replay: the time of the first event. Without it, all that are kept.
    pub since: Option<Timestamp>,
    /// For a retry or a drop: only the rejected event with this number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
}

/// What to do with the deliveries of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum NotificationAction {
    /// Tries again now, and sends the rejected events again.
    Retry,
    /// Sends delivered events again.
    Replay,
    /// Gives up the oldest waiting event, which then counts as lost and is in `lastSkipped`. The
    /// request fails with 409 unless that event is failing.
    Skip,
    /// Resets the count of lost events, and so ends their alert.
    Acknowledge,
    /// Gives up the rejected events of a target. They do not count as lost.
    Drop,
}

/// Acts on replication.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ControlBucketReplication {
    /// What to do.
    pub action: ReplicationAction,
    /// Only for this target.
    pub target: Option<TargetName>,
    /// For a resync: also sends the versions that came from another store.
    #[serde(default)]
    pub include_replicas: bool,
}

/// What to do with replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum ReplicationAction {
    /// Tries again now.
    Retry,
    /// Compares every version with the destination, and sends what is missing.
    Resync,
    /// Tests the enabled rules, without changing anything there. The result is in `lastTest`.
    Test,
}

/// Lists the destinations of all buckets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListDeliveries {}

/// Some destinations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Deliveries {
    /// By bucket.
    pub destinations: Vec<DeliveryStatus>,
    /// The access logs and inventories whose configuration the caller may read, by bucket.
    pub reports: Vec<ReportDelivery>,
}

/// An access log or an inventory, and its state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ReportDelivery {
    /// The bucket that it describes.
    pub bucket: BucketName,
    /// The ID of an inventory; null for an access log.
    pub inventory: Option<String>,
    /// The bucket of this store that receives it.
    pub to_bucket: BucketName,
    /// The start of its keys there.
    pub to_prefix: String,
    /// Whether it is paused.
    pub disabled: bool,
    /// When the last complete inventory began.
    pub delivered_at: Option<Timestamp>,
    /// Why the last attempt failed.
    pub error: Option<String>,
    /// What its filter matches, if that is not what it seems to.
    pub warnings: Vec<String>,
}

/// The state of one bucket's rules with one destination.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DeliveryStatus {
    /// The source.
    pub bucket: BucketName,
    /// Whether the source was deleted, and its last changes still wait.
    pub bucket_deleted: bool,
    /// The other server.
    pub target: TargetName,
    /// The bucket there; absent for notifications.
    pub to_bucket: Option<BucketName>,
    /// The IDs of the rules. Like `warnings`, only for a caller who may read the rules.
    pub rules: Vec<String>,
    /// The filters and events of those rules that cannot do what they seem to.
    pub warnings: Vec<String>,
    /// In one word.
    pub state: DeliveryState,
    /// How many changes of the bucket wait, whether or not a rule selects them.
    pub backlog: u64,
    /// How many can wait before the oldest are lost.
    pub backlog_limit: u64,
    /// The age of the oldest.
    pub lag_seconds: u64,
    /// Events that were dropped or skipped. Replication makes up for them with a scan.
    pub lost: u64,
    /// Keys that wait for a retry.
    pub failed: u64,
    /// Keys with replicas from another store, which the rules cover but do not send, and which the
    /// destination lacks. With any, the state is never `current`.
    pub left_out: u64,
    /// The first 100 of them; only in the response about one bucket.
    pub left_out_keys: Vec<String>,
    /// The time of the backup from which these rules were restored, if they were.
    pub restored_from: Option<Timestamp>,
    /// Whether that restore has disabled a rule, which was not enabled since.
    pub paused_by_restore: bool,
    /// Whether a rule of an older release may send objects that its creator could not read.
    pub has_unchecked_rule: bool,
    /// Events that the target has rejected, and that wait to be retried or dropped.
    pub rejected: u64,
    /// The oldest 100 of them; only in the response about one bucket, and with `s3:ListBucket`.
    pub rejected_events: Vec<RejectedNotification>,
    /// How many requests the leader sends to the target at once now, for all buckets together.
    pub concurrency: Option<u32>,
    /// The progress of a scan, while one runs.
    pub scanned_keys: Option<u64>,
    /// Why it is backing off, or the error of a test that no delivery or later test has followed.
    pub error: Option<String>,
    /// When it tries again.
    pub retry_at: Option<Timestamp>,
    /// While it is failing: how often, and since when.
    pub failing: Option<RepeatedFailure>,
    /// When it last accepted something, if that is among its last attempts.
    pub last_success_at: Option<Timestamp>,
    /// The leader's last test of these rules; only in the response about one bucket, and with
    /// `coffer:UseTarget`.
    pub last_test: Option<DestinationTest>,
    /// The time of the oldest event that is kept.
    pub replay_from: Option<Timestamp>,
    /// The first 100 failed keys; only in the response about one bucket.
    pub failures: Vec<ReplicationFailure>,
    /// The leader's last 20 attempts, newest first; likewise.
    pub recent: Vec<DeliveryAttempt>,
    /// The last attempts with one entry for each repeated failure, newest first; likewise.
    pub folded: Vec<FoldedAttempt>,
    /// The last attempt of the event that the leader skipped last; likewise.
    pub last_skipped: Option<DeliveryAttempt>,
}

impl BucketReplication {
    /// The request that fetches what is newer at a destination into `bucket`, which has these rules.
    pub fn fetch_from(&self, bucket: &BucketName, status: &DeliveryStatus) -> Option<StartImport> {
        let from = status.to_bucket.clone()?;
        let own = self.rules.iter().filter(|it| it.target == status.target && it.to_bucket == from);
        let common = |one: String, other: String| {
            one.chars().zip(other.chars()).take_while(|(a, b)| a == b).map(|(a, _)| a).collect()
        };
        let prefix = own.map(|rule| rule.prefix.clone()).reduce(common)?;
        Some(StartImport {
            target: status.target.clone(),
            buckets: vec![from],
            dry_run: false,
            delete: false,
            verify: false,
            apply_lifecycle: false,
            ignore_etags: false,
            bytes_per_second: None,
            fetch: Some(FetchNewer { into: bucket.clone(), prefix, since: status.restored_from }),
            packages: None,
            options: crate::ImportOptions::default(),
        })
    }
}

impl DeliveryStatus {
    /// Whether everything was sent, except for the replicas that are left out.
    pub fn is_incomplete(&self) -> bool {
        self.state == DeliveryState::Failing
            && self.error.is_none()
            && self.failed == 0
            && self.left_out > 0
    }
}

/// Failed attempts in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepeatedFailure {
    /// How many.
    pub count: u64,
    /// When the first ended.
    pub since: Timestamp,
}

/// One attempt, or several that failed with the same error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct FoldedAttempt {
    /// The newest.
    pub last: DeliveryAttempt,
    /// How many there were.
    pub count: u64,
    /// When the first ended.
    pub since: Timestamp,
}

/// The result of a test of the rules with one destination.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DestinationTest {
    /// When it ended.
    pub time: Timestamp,
    /// If it passed: the response to the test event, or what was checked.
    pub response: Option<String>,
    /// If it failed: why.
    pub error: Option<String>,
}

/// The state of a destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum DeliveryState {
    /// Nothing waits.
    Current,
    /// Changes are on their way.
    Sending,
    /// All keys are being compared.
    Scanning,
    /// The destination, or some keys, wait for a retry; it has rejected events; its test has failed; or
    /// keys are left out.
    Failing,
    /// All its rules are disabled.
    Paused,
}

/// A key that waits for a retry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ReplicationFailure {
    /// The key.
    pub key: String,
    /// Why the last attempt failed.
    pub error: String,
}

/// An event that a target has rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RejectedNotification {
    /// Its number among the events of its bucket.
    pub number: u64,
    /// When it happened.
    pub time: Timestamp,
    /// Its name.
    pub event: String,
    /// The object's key.
    pub key: String,
    /// The target's last response.
    pub error: String,
    /// The time of that response.
    pub rejected_at: Timestamp,
}

/// One attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DeliveryAttempt {
    /// When it ended.
    pub time: Timestamp,
    /// The name of the event, or what was replicated.
    pub event: String,
    /// The object's key; empty if the attempt was to connect.
    pub key: String,
    /// Whether the destination accepted it.
    pub succeeded: bool,
    /// Its response, or the error.
    pub response: String,
}

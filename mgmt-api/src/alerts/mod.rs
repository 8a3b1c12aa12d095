//! The server's list of alerts, their silences, and where they are sent.

mod destination;
mod kind;

use coffer_types::{TargetName, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::kind::AlertKind;

/// Something that an operator should look at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Alert {
    /// `KIND[:SUBJECT][@NODE]`. It stays the same while the alert lasts.
    pub id: String,
    /// Such as `replication` or `job`. Later releases add kinds.
    pub kind: String,
    /// How urgent it is.
    pub severity: Severity,
    /// What it is about, such as a target or a job, if its kind can have several alerts.
    pub subject: Option<String>,
    /// In a cluster: the address of the node that has the problem, if it is local to one.
    pub node: Option<String>,
    /// What is wrong.
    pub message: String,
    /// What to do.
    pub advice: String,
    /// The affected objects, policies or keys, or further messages; at most 100.
    pub details: Vec<String>,
    /// The total number of those, or the percentage of storage in use.
    pub value: Option<u64>,
    /// When it began, or when the server first noticed it.
    pub since: Option<Timestamp>,
    /// When its silence ends, if it is silenced.
    pub silenced_until: Option<Timestamp>,
}

/// How urgent an alert is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Severity {
    /// Nothing has failed, but something is unfinished or not set up.
    Info,
    /// Something does not work.
    Warning,
    /// Data is at risk, or requests are rejected.
    Critical,
}

impl Severity {
    /// Every severity, the lowest first.
    pub const ALL: [Self; 3] = [Self::Info, Self::Warning, Self::Critical];

    /// Its name in JSON and in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }
}

impl Alert {
    /// The most entries of [`Self::details`].
    pub const DETAILS_MAX: usize = 100;

    /// An alert with the usual severity and advice of its kind.
    pub fn new(kind: AlertKind, message: String) -> Self {
        Self {
            id: kind.as_str().to_owned(),
            kind: kind.as_str().to_owned(),
            severity: kind.severity(),
            subject: None,
            node: None,
            message,
            advice: kind.advice().to_owned(),
            details: Vec::new(),
            value: None,
            since: None,
            silenced_until: None,
        }
    }

    /// Sets the subject.
    #[must_use]
    pub fn about(self, subject: String) -> Self {
        Self { subject: Some(subject), ..self }.with_new_id()
    }

    /// Sets the node.
    #[must_use]
    pub fn on_node(self, address: &str) -> Self {
        Self { node: Some(address.to_owned()), ..self }.with_new_id()
    }

    /// Sets the first of these details, and their total number.
    #[must_use]
    pub fn with_details(self, mut details: Vec<String>) -> Self {
        let value = Some(details.len() as u64);
        details.truncate(Self::DETAILS_MAX);
        Self { details, value, ..self }
    }

    fn with_new_id(self) -> Self {
        let subject = self.subject.as_ref().map(|it| format!(":{it}")).unwrap_or_default();
        let node = self.node.as_ref().map(|it| format!("@{it}")).unwrap_or_default();
        Self { id: format!("{}{subject}{node}", self.kind), ..self }
    }

    /// `None` for a kind of a later release.
    pub fn known_kind(&self) -> Option<AlertKind> {
        AlertKind::parse(&self.kind)
    }

    /// The message, after the name of its node.
    pub fn located_message(&self) -> String {
        match &self.node {
            Some(node) => format!("node {node}: {}", self.message),
            None => self.message.clone(),
        }
    }

    /// What is wrong and what to do, in one line.
    pub fn sentence(&self) -> String {
        format!("{}; {}", self.located_message(), self.advice)
    }

    /// Whether something has failed. A silence does not change that. Storage that is nearly full
    /// still works, so its alert is only an early warning.
    pub fn is_failure(&self) -> bool {
        self.severity > Severity::Info && self.known_kind() != Some(AlertKind::StorageFull)
    }
}

/// Lists the alerts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListAlerts {}

/// The alerts of all nodes, and what is done with them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names)] // the name of the list in JSON
pub struct Alerts {
    /// The most urgent first, including those that are silenced.
    pub alerts: Vec<Alert>,
    /// The silences that have not ended.
    pub silences: Vec<Silence>,
    /// Thresholds and recipients.
    pub settings: AlertSettings,
}

/// Keeps alerts out of notifications, the console's badge and the metric `coffer_alerts` until a
/// time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Silence {
    /// The ID of an alert, or a kind, for all of its alerts.
    pub alert: String,
    /// When the silence ends.
    pub until: Timestamp,
}

/// Silences alerts, and replaces an earlier silence of the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SilenceAlert {
    /// The ID of a current alert, or a kind, for all of its alerts.
    pub alert: String,
    /// When the silence ends; at most a year from now.
    pub until: Timestamp,
}

/// Ends a silence now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UnsilenceAlert {
    /// The ID or kind that was silenced.
    pub alert: String,
}

/// When alerts are raised, and where they are sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AlertSettings {
    /// The target that receives them.
    pub target: Option<TargetName>,
    /// The addresses that receive them by mail.
    pub mail: Vec<String>,
    /// How long an alert must last, or be gone, before that is sent.
    pub delay_seconds: u64,
    /// Storage raises an alert when more than this share of it is in use.
    pub storage_percent: u8,
    /// A destination raises an alert when a change has waited longer than this.
    pub lag_seconds: u64,
}

impl Default for AlertSettings {
    fn default() -> Self {
        Self {
            target: None,
            mail: Vec::new(),
            delay_seconds: 60,
            storage_percent: 85,
            lag_seconds: 15 * 60,
        }
    }
}

/// Changes the settings that are given, and sends a test message to each new recipient.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetAlertSettings {
    /// A webhook or a broker, or an empty text for none. Requires `coffer:UseTarget`.
    #[serde(default)]
    pub target: Option<String>,
    /// At most 10 addresses, which replace the present ones. The server needs a mail relay.
    #[serde(default)]
    pub mail: Option<Vec<String>>,
    /// Up to one day.
    #[serde(default)]
    pub delay_seconds: Option<u64>,
    /// From 1 to 99.
    #[serde(default)]
    pub storage_percent: Option<u8>,
    /// From one second to 30 days.
    #[serde(default)]
    pub lag_seconds: Option<u64>,
}

/// Sends a test message to every recipient of alerts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct TestAlerts {}

/// Lists the server's own endless jobs, such as garbage collection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListBackgroundJobs {}

/// The background jobs of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackgroundJobs {
    /// Those with a problem first, then by name.
    pub jobs: Vec<BackgroundJob>,
    /// The addresses of the nodes that did not report their jobs.
    pub missing_nodes: Vec<String>,
}

/// An endless job on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackgroundJob {
    /// Its name.
    pub name: String,
    /// Which one it is, if there are several, such as one for each drive.
    pub instance: Option<String>,
    /// In a cluster: the address of its node.
    pub node: Option<String>,
    /// Whether only the leader of a cluster runs it.
    pub leader_only: bool,
    /// `running`, `standby`, `failing`, `stalled` or `dead`. Later releases may add states.
    pub state: String,
    /// Whether it is running, or on standby.
    pub healthy: bool,
    /// When a step last succeeded.
    pub last_success_at: Option<Timestamp>,
    /// The last error, even if the job has recovered since.
    pub last_error: Option<String>,
    /// When that happened.
    pub last_error_at: Option<Timestamp>,
    /// Steps that have failed since the server started.
    pub failures: u64,
}

impl BackgroundJob {
    /// `NAME` or `NAME/INSTANCE`.
    pub fn full_name(&self) -> String {
        match &self.instance {
            Some(instance) => format!("{}/{instance}", self.name),
            None => self.name.clone(),
        }
    }
}

//! The nodes of a cluster. IDs are 32 hexadecimal digits.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{Drain, DriveInfo, Scrub};

/// Lists the nodes as the responding node sees them. It needs no leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListNodes {
    /// Include the drives, scrub and clock offset of each node, and whether it can be stopped.
    #[serde(default)]
    pub details: bool,
}

/// Starts moving all data off a node, which is then removed from the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DrainNode {
    /// The ID or the cluster address of the node.
    pub node: String,
    /// Only check the drain and report its effect, and change nothing.
    #[serde(default)]
    pub preview: bool,
}

/// The estimated effect of draining a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct NodeDrain {
    /// The ID of the node.
    pub id: String,
    /// What it holds, the parity, and what each other node gains.
    pub effect: Drain,
    /// Raw bytes to write. If objects are coded again, that is more than the node holds.
    pub bytes_to_write: u64,
    /// The duration at the rate of recent moves; null if there were too few.
    pub seconds: Option<u64>,
}

/// Cancels a drain, and keeps the node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelNodeDrain {
    /// The ID or the cluster address of the node.
    pub node: String,
}

/// Removes a dead node for good. Its data is rebuilt from the other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RemoveNode {
    /// The ID or the cluster address of the node.
    pub node: String,
    /// Remove it even if objects cannot be read without it.
    #[serde(default)]
    pub accept_loss: bool,
}

/// Lets a node that a recovery gave up return with its shards. Its metadata is replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ReadmitNode {
    /// The ID of the node.
    pub node: String,
    /// Its cluster address.
    pub address: String,
}

/// Changes the parity of a cluster. All data is written again in the background.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetParity {
    /// The number of parity shards.
    pub parity: u8,
    /// Only check the change and report its effect, and change nothing.
    #[serde(default)]
    pub preview: bool,
}

/// The estimated effect of another parity, for large objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ParityChange {
    /// The cluster as it is.
    pub before: ParityEffect,
    /// The cluster afterwards.
    pub after: ParityEffect,
    /// Raw bytes to write.
    pub bytes_to_write: u64,
}

/// A cluster with some parity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ParityEffect {
    /// Data shards.
    pub data: u8,
    /// Parity shards.
    pub parity: u8,
    /// How many nodes may fail without an outage.
    pub tolerates: u8,
    /// The bytes of objects that all drives hold.
    pub capacity: u64,
}

/// The node that a change applies to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChangedNode {
    /// Its ID.
    pub id: String,
}

/// A cluster, or a store without peers as its only node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[allow(clippy::struct_field_names)] // the name of the list in JSON
pub struct Nodes {
    /// The ID of the cluster; null without peers.
    pub cluster: Option<String>,
    /// Counts changes of members, roles, addresses and drives.
    pub epoch: u64,
    /// The ID of the responding node.
    #[serde(rename = "self")]
    pub this_node: String,
    /// The ID of the leader; null if the responding node knows none.
    pub leader: Option<String>,
    /// Whether all nodes are up, and all data has full redundancy.
    pub healthy: bool,
    /// How many more nodes may fail without an outage.
    pub tolerates: u32,
    /// Whether any one zone may fail without an outage; absent without zones.
    #[serde(default, rename = "toleratesZone", skip_serializing_if = "Option::is_none")]
    pub tolerates_zone: Option<bool>,
    /// Sorted by ID.
    pub nodes: Vec<NodeInfo>,
    /// Why the cluster is not healthy, and other problems; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// What would make the cluster safer; absent if nothing would.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<String>,
    /// The addresses of the nodes that run an older version; absent if none does.
    #[serde(default, rename = "olderVersionOn", skip_serializing_if = "Vec::is_empty")]
    pub older_version_on: Vec<String>,
}

/// One node. The figures of a node that is away are the last known ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NodeInfo {
    /// Its ID.
    pub id: String,
    /// Where other nodes reach it; null without peers.
    pub address: Option<String>,
    /// Its zone, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// Its role in elections.
    pub role: NodeRole,
    /// Its state.
    pub state: NodeState,
    /// While it is away: when the responding node first noticed that.
    #[serde(default, rename = "offlineSince", skip_serializing_if = "Option::is_none")]
    pub offline_since: Option<Timestamp>,
    /// The version of Coffer that it runs; empty if unknown.
    pub version: String,
    /// Its position in the cluster's log; 0 without peers.
    pub applied: u64,
    /// Raw bytes of its shards. Like `applied`, it is unknown and 0 while `version` is empty.
    pub stored: u64,
    /// With `details`: its drives, unless it does not respond.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub drives: Vec<DriveInfo>,
    /// With `details`: how far its clock is ahead of the responding node's.
    #[serde(default, rename = "clockOffsetMillis", skip_serializing_if = "Option::is_none")]
    pub clock_offset_millis: Option<i64>,
    /// With `details`, in a cluster: its scrub, unless it does not respond.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scrub: Option<Scrub>,
    /// With `details`: whether it can be stopped now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stop: Option<StopCheck>,
}

/// Whether reads and writes would go on without a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct StopCheck {
    /// Whether they would.
    pub can_stop: bool,
    /// Why not.
    pub reason: Option<String>,
}

impl StopCheck {
    /// The reason of a store without peers.
    pub const ONLY_NODE: &str = "this server is not part of a cluster";

    /// The node can be stopped, unless there is a reason against it.
    pub fn unless(reason: Option<String>) -> Self {
        Self { can_stop: reason.is_none(), reason }
    }
}

/// The role of a node. Both kinds store data and serve requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum NodeRole {
    /// It counts toward the majority.
    Voter,
    /// It follows the log without a vote.
    Learner,
}

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum NodeState {
    /// It is receiving the metadata.
    Joining,
    /// It serves requests.
    Up,
    /// Its data is moving to other nodes.
    Draining,
    /// It does not respond.
    Away,
}

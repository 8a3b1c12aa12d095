//! Access logs and inventories. They are written with the permissions of the caller who saved them,
//! who needs `s3:PutObject` in the destination, and permanent credentials.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

/// The optional columns of an inventory.
pub const INVENTORY_FIELDS: [&str; 5] =
    ["Size", "LastModifiedDate", "ETag", "StorageClass", "IsMultipartUploaded"];

/// How the objects of an access log are named.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum LogKeyFormat {
    /// Directly below the prefix.
    #[default]
    Simple,
    /// Partitioned by the day of the requests.
    EventTime,
    /// Partitioned by the day of the delivery.
    DeliveryTime,
}

/// Enables or replaces the access log of the bucket in the path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetLogging {
    /// The bucket that receives the log.
    pub to_bucket: BucketName,
    /// The start of the keys there.
    #[serde(default)]
    pub to_prefix: String,
    /// How the objects are named.
    #[serde(default)]
    pub key_format: LogKeyFormat,
}

/// Disables the access log of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteLogging {}

/// The access log of a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct LoggingState {
    /// Null if logging is disabled.
    pub configuration: Option<SetLogging>,
    /// Why the last delivery failed.
    pub error: Option<String>,
}

/// Adds or replaces an inventory of the bucket in the path. Its first report starts at once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetInventory {
    /// 1 to 64 letters, digits, hyphens, underscores and periods.
    pub id: String,
    /// The bucket that receives the reports.
    pub to_bucket: BucketName,
    /// The start of the keys there.
    #[serde(default)]
    pub to_prefix: String,
    /// The number of the account that must own that bucket.
    #[serde(default)]
    pub to_account: Option<String>,
    /// Lists only keys with this prefix.
    #[serde(default)]
    pub prefix: String,
    /// Weekly instead of daily.
    #[serde(default)]
    pub weekly: bool,
    /// Includes noncurrent versions and delete markers.
    #[serde(default)]
    pub all_versions: bool,
    /// Keeps the configuration, but writes no reports.
    #[serde(default)]
    pub disabled: bool,
    /// Optional columns: `Size`, `LastModifiedDate`, `ETag`, `StorageClass`, `IsMultipartUploaded`.
    #[serde(default)]
    pub fields: Vec<String>,
}

/// Deletes an inventory of the bucket in the path. Its reports are kept.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteInventory {
    /// The inventory's ID.
    pub id: String,
}

/// An inventory and its last report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct InventoryState {
    /// Its configuration.
    pub configuration: SetInventory,
    /// When the last complete report began.
    pub delivered_at: Option<Timestamp>,
    /// The key of that report's manifest in the destination.
    pub manifest: Option<String>,
    /// Why the last attempt failed.
    pub error: Option<String>,
}

/// The inventories of a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct InventoryList {
    /// Sorted by ID.
    pub inventories: Vec<InventoryState>,
}

//! Fields of these types are on disk: never reorder them, nor the variants of an enum.
//!
//! The contents of commands and rows, and the inputs and results of listings: buckets, versions,
//! uploads and events as values. Nothing here does I/O. Commands and rows encode these types in the
//! order of their fields (postcard), so a new field goes after the others, with a new version of
//! every command and row that holds it.

mod asker;
mod attributes;
mod audit;
mod bucket;
mod clock;
mod compression;
mod encryption;
mod foreign_id;
mod group;
pub mod kinds;
mod lifecycle;
mod listing;
mod lock;
mod options;
mod parts;
mod replication;
mod rule_options;
mod subscription;
mod tags;
mod tier;
pub(crate) mod topology;
mod upload;
mod version;

pub use asker::CommandActor;
pub use attributes::{AttributeChange, Attributes};
pub use audit::{AuditEntry, Trail};
pub use bucket::{BucketInfo, BucketRef, BucketStats, ListBuckets, Versioning};
pub(crate) use clock::JUMPS_MAX;
pub use clock::{ClockHistory, ClockJump};
pub use compression::Compression;
pub(crate) use compression::{Compressed, FrameIndex};
pub use encryption::{
    BucketEncryption, CustomerKey, DefaultEncryption, EncryptionInfo, EncryptionRequest,
};
pub use encryption::{InvalidKeyName, KeyName, KeyState};
pub use foreign_id::ForeignId;
pub use lifecycle::{
    Expiry, Filter, FilterForm, InvalidRules, LifecycleProgress, LifecycleRules, NoncurrentExpiry,
    RemovalCounts, RemovalKind, Rule, RuleField, RuleProblem, Transition, TransitionMinimum,
    TransitionTime,
};
pub use listing::{ListEntry, ListObjects, ListVersions, ObjectPage, ObjectSummary, VersionPage};
pub use lock::{
    DefaultRetention, LegalHold, LockConfiguration, LockReason, Retention, RetentionMode,
    RetentionPeriod,
};
pub use options::{Expiration, ReadOptions, WriteOptions};
pub use parts::{InvalidLayout, PartLayout, PartPlace};
pub use replication::{
    BucketEvent, Cause, ChangeTimes, EventKind, EventSubject, Origin, Placement, ReplicaRecord,
    SharedAttributes, VersionChange, VersionIdentity,
};
pub use replication::{RejectedEvent, Requester};
pub use rule_options::RuleOptions;
pub use subscription::{
    Control, Destination, FeedRules, FeedState, NotificationRule, Reader, ReplicationRule, Scan,
};
pub use tags::{InvalidTags, Tag, Tags};
pub use tier::{RestoreStatus, Tier, TierCounts, TierLocation, TierProblem, TierReadError};
pub use upload::{ListUploads, PartSummary, UploadChecksum, UploadPage, UploadSummary};
pub use version::{
    ChecksumKind, ChecksumSet, ETag, InvalidVersionId, RangeCondition, ReadCondition,
    ReplicationStatus, StoredHeader, TagCondition, VersionId, VersionInfo, WriteCondition,
};

pub(crate) use encryption::{Envelope, Master, MasterId};
pub(crate) use group::all_groups;
pub(crate) use lifecycle::{Day, TrustedClock};
pub(crate) use tier::{PieceId, TIER_CLASSES};
pub(crate) use version::{TagRow, VersionName};

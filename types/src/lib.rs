//! Names, ids, networks, checksums, time and randomness: the types that all crates share.
//!
//! Nothing here does I/O, waits, or knows a protocol. Constructors parse; a raw `String` never
//! crosses a crate border.

mod access_key;
mod account;
mod audit;
pub mod calendar;
mod checksum;
mod clock;
mod id;
mod issuer;
pub mod json_error;
pub mod markdown;
mod name;
mod nearest;
mod network;
mod package;
pub mod printable;
pub mod quantity;
mod rand;
pub mod telemetry;
pub mod text_file;
mod user;

pub use access_key::{AccessKeyId, InvalidAccessKeyId};
pub use account::{AccountId, AccountName, InvalidAccount};
pub use audit::AuditTopic;
pub use checksum::{ChecksumAlgorithm, ChecksumValue, InvalidChecksum};
pub use clock::{Clock, Timestamp};
pub use id::{
    BucketId, ClusterId, CommandId, DriveId, ExtentId, GroupId, InvalidId, NodeId, PartNumber,
    RequestId, StoreId, UploadId, VersionSeq, WriterEpoch,
};
pub use issuer::{issuer_arn, issuer_name};
pub use name::{BucketName, InvalidBucketName, InvalidObjectKey, ObjectKey};
pub use nearest::nearest;
pub use network::{Network, network};
pub use package::PackageFormat;
pub use rand::Rand;
pub use user::{
    GroupName, InvalidText, PolicyName, RepositoryName, SessionId, TargetName, UserId, UserName,
};

//! What client and server of the management API share: the endpoints, their bodies, the format of
//! errors, and the signature of requests. This crate has no handler, no client and no engine type.
//! The server, the command line and future clients agree because they all use it.
//!
//! ```text
//! client:  Endpoint ─► target, body ─► signature::sign ─► the wire
//! server:  the wire ─► Endpoint ─► signature::Claim ─► body ─► answer | Problem
//! ```
//!
//! The console has a session instead of an access key, so it is built without `signature`.
//!
//! Fields are in camel case, except `up_to`. A request with an unknown field is refused; a response
//! may have fields that a client does not know.

mod access_key;
mod audit;
mod backup;
mod bucket;
mod drives;
mod endpoint;
mod hidden;
mod metrics;
mod object;
mod overview;
mod package;
mod policy;
mod problem;
mod scrub;
mod session;
mod setting;
#[cfg(feature = "signature")]
pub mod signature;
mod user;

pub use access_key::{
    AccessKey, AccessKeys, ChangeAccessKey, CreateAccessKey, DeleteAccessKey, KeySource,
    ListAccessKeys, NewAccessKey,
};
pub use audit::{AuditEntries, AuditEntry, ListAuditEntries, Property};
pub use backup::{
    Backup, BackupJob, BackupState, Backups, CancelBackupJob, CreateBackup, GetBackupState,
    JobState, ListBackups, RestoreBucket, SetBackupRemote, VerifyBackups,
};
pub use bucket::{
    Bucket, BucketAccess, Buckets, Content, CreateBucket, DeleteBucket, Emptied, EmptyBucket,
    GetBucket, ListBuckets, ListSweeps, Reach, SetVersioning, Sweep, Sweeps, Versioning,
};
pub use drives::{
    AddDrive, CancelDrain, Drain, DrainDrive, DriveInfo, DriveState, Drives, Gain, ListDrives,
    Moved, Moving, Redundancy, SetPace, Tally,
};
pub use endpoint::{At, ENDPOINTS, Endpoint, Line, Method, Needs, ROOT, body, has_fields, target};
pub use hidden::Hidden;
pub use metrics::{ListMetrics, Metrics, Period, TimeRange};
pub use object::{
    DeleteObjects, Deleted, Doomed, Entry, ListObjects, ListParts, ListUploads, ListVersions,
    NotDeleted, Object, Objects, Part, Parts, RestoreVersion, Upload, Uploads, Version, Versions,
};
pub use overview::{
    BucketSize, Drive, Forecast, GetOverview, Need, Overview, Start, State, Stored, Traffic,
};
pub use package::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, GetPackage, LeftObjects,
    ListPackages, ListRepositories, Packages, PurgeRepository, ReindexRepository, Repositories,
    Repository, RestorePackage, VerifyRepository, YankPackage,
};
pub use policy::{
    Actions, ChangePolicy, CheckPolicy, CheckedPolicy, CreatePolicy, DecidingStatement,
    DeletePolicy, GetPolicy, ListActions, ListPolicies, ListReaders, Mistake, Policies, Policy,
    PolicyLine, PolicyPlace, Reader, Readers, TriedAccess, TryAccess,
};
pub use problem::{ALREADY_YOURS, PROBLEM_KIND, PROBLEM_TYPE, Problem};
pub use scrub::{BeginScrub, CancelScrub, GetScrub, Scrub, ScrubPass};
pub use session::{
    CreateSignInLink, GetMe, ListSessions, Me, PersonKind, Place, RevokeSession, Session, Sessions,
    SignIn, SignInByLink, SignInLink, SignOut,
};
pub use setting::{ListSettings, Setting, Settings};
pub use user::{
    AttachedPolicy, ChangeGroup, ChangePassword, ChangeUser, CreateGroup, CreateUser, DeleteGroup,
    DeleteUser, GetUser, Group, Groups, ListGroups, ListUsers, SetPassword, User, Users,
};

/// Below this path, the S3 API answers whoever is signed in to the console.
pub const S3_PATH: &str = "/s3/";
/// The most bytes that the body of a request may have.
pub const BODY_MAX: usize = 64 << 10;
/// The content type of all bodies, except those of problems.
pub const JSON_TYPE: &str = "application/json";
/// The header that ties an answer to its lines in the log.
pub const REQUEST_ID_HEADER: &str = "x-request-id";
/// The header that only the console sends, so that a foreign page cannot act with its cookie.
pub const CONSOLE_HEADER: &str = "x-coffer-console";
/// The value of [`CONSOLE_HEADER`] if a person caused the request.
pub const CONSOLE_ACTS: &str = "1";
/// The value of [`CONSOLE_HEADER`] if nobody did: such requests do not keep a session alive.
pub const CONSOLE_POLLS: &str = "poll";

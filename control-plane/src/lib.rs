//! Changes what `coffer-access` reads on every request, and keeps the documents of features.
//!
//! ```text
//! Authorized<A, T> ─► Iam, BucketSettings, Repositories ─► ChangeQueue ─► document ─► Directory
//!                  └► audit log, share links, jobs, targets, rules, alerts, backups ─► document
//! ```
//!
//! No ordinary object request runs this code, so it is not optimised for speed.

pub mod acme;
pub mod alerts;
mod audit;
pub mod audit_export;
mod backups;
mod buckets;
mod changes;
pub mod feeds;
#[doc(hidden)]
pub mod fuzzing;
mod iam;
pub mod job;
mod provision;
pub mod reports;
mod repositories;
pub mod share;
pub mod sites;
pub mod targets;
pub mod tiers;

pub use audit::{Audit, AuditFilter, ListedEntry};
pub use backups::{
    BackupBook, KeptAt, LaterCredentials, RestoredPolicy, Revoked, last_backups, store_last_backup,
};
pub use buckets::{BucketDefaults, BucketSettings, SeenPolicy, WriteLocks};
pub use changes::ChangeQueue;
pub use iam::ensure::{Bootstrap, BootstrapAccount, EnsuredKey, KeyChange, ROOT_NAME};
pub use iam::lost_key::{Forgotten, forget_secrets};
pub use iam::own_session::{OwnSession, OwnSessionKind};
pub use iam::retired_keys::is_retired_root_key;
pub use iam::{
    Applicant, BucketAccess, Callback, Challenge, CreatedToken, CreatedUser, EntityEdit,
    EntityError, EntityInfo, Export, Factors, Iam, IamError, IssuedCode, KeyInfo, KeyPermissions,
    Link, Missing, NewEntity, NewRole, PolicyInfo, PolicyState, Redirect, RedirectError,
    RedirectProvider, RefusedPassword, Registered, RegistrationError, Returned, RoleEdit, Rotation,
    SessionInfo, SignInError, SignedIn, TokenInfo, UserChange, UserInfo, VersionEdit, Visit,
};
pub use iam::{
    Changes, IMPORTED_KEY, Import, ImportOutcome, ImportedGroup, ImportedKey, ImportedPolicy,
    ImportedUser, RejectedEntry, parse_given_key_id,
};
pub use provision::{Provision, ProvisionFailure, ProvisionedKey, ProvisionedUser, RejectedGrants};
pub use repositories::{Repositories, RepositoryError};

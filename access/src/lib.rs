//! Who sent a request, and what it may do: accounts, users, sessions, authorization.
//!
//! ```text
//! documents of the engine ──load──► Directory (immutable, swapped as a whole)
//!                                      │ access key id ─► AccessKey ─► Account
//! session, signature ─► Principal, Sent ─┐
//!             action, input of the call ─┴─► authorize ─► Authorized<A, T> ─► Store ─► engine
//! ```
//!
//! Every protocol crate (S3, package registries, management) has its
//! requests authorized here, so the rules are the same for all, and reaches the engine only through
//! [`Store`]. The methods of `Store`, except the lookup of a bucket, require an [`Authorized`] for
//! their own action, and only [`Access::authorize`] can build one: a protocol crate that skips
//! authorization does not compile. Looking up a key never touches the engine.
//!
//! Changes are made by `coffer-control-plane`. The hidden modules are public only for that crate.

pub mod acl;
pub mod action;
mod authorize;
#[doc(hidden)]
pub mod directory;
#[doc(hidden)]
pub mod documents;
mod error;
#[doc(hidden)]
pub mod fuzzing;
pub mod internal;
pub mod limiter;
mod lookup;
#[doc(hidden)]
pub mod model;
mod pace;
pub mod policy;
#[doc(hidden)]
pub mod record;
#[doc(hidden)]
pub mod setting;
mod store;
#[doc(hidden)]
pub mod temporary;

pub use authorize::throttling::{Bandwidth, RateExceeded};
pub use authorize::{
    ActionDenied, ApiHeaders, AuthType, Authorized, Denied, Explanation, Headers, Labeled,
    ListingParameters, Signature, UNSIGNED_PAYLOAD,
};
pub use directory::{Access, PolicyAlert};
pub use documents::DocumentStore;
pub use error::{AccessError, RulesError};
pub use lookup::Lookup;
pub use model::account::{AccessKey, Account, KeyLineage, KeyOrigin, KeyTerms};
pub use model::backup_state::{BackupKey, LastBackup, Remote};
pub use model::client::{Client, Sent, TlsVersion, network};
pub use model::connections::{
    Approval, ApprovedVariable, BoundSecret, ConnectionChange, Follow, RepositoryConnections,
};
pub use model::credentials::{Credentials, RefusedCredentials};
pub use model::denial::{Decided, Denial, Denials, Place};
pub use model::entry::{Actor, Entry, Properties};
pub use model::grant::{Grant, publisher_policy};
pub use model::identity::{
    AssumeRole, Attached, BearerToken, EmailStatus, Entity, EntityDetails, EntityKind, EntityOf,
    External, Group, GroupOf, IamOf, InlinePolicies, KeyOf, LabelChange, Labels, ListKeys,
    ListUsers, NewKey, NewToken, NewUser, PolicyOf, PolicyVersion, Registration, Role, RoleName,
    RoleOf, RoleSession, Server, SessionOf, SigningKey, TemporaryKey, User, UserOf,
};
pub use model::new_bucket::NewBucket;
pub use model::principal::{Principal, Signer};
pub use model::provider::{
    Candidate, ExternalIdentity, IdentityProvider, LeaseTerms, PasswordProvider, PolicyMap,
    ProviderError, ProviderStatus, Recheck,
};
pub use model::rate::{Rate, RateScope, RateSubject, RateUsage, Throttled};
pub use model::repository::{PackageOf, Repository, RepositoryTerms};
pub use model::repository_settings::{RateLimits, RepositorySettings, Signatures};
pub use model::resource::{Details, Identity, ObjectsOf, Requested, Resource, Subject};
pub use model::rules::{BucketPolicy, BucketRules, PublicAccessBlock};
pub use model::secret::Secret;
pub use model::web_identity::{WebIdentity, WebIssuers, WebTokenError};
pub use pace::{give_way, giving_way, one_by_one};
pub use record::RecordError;
pub use setting::{SettingField, SimpleSetting, SimpleSettings, cors, website};
pub use store::store_key::StoreKeyReport;
pub use store::{
    FoundAcl, ObjectAclError, OwnUpload, Owners, REPOSITORY_MARKER, RepositoryReader,
    RepositoryWriter, Store, UploadOwners, WriteError,
};
pub use temporary::{TokenError, is_jwt, is_temporary_key};

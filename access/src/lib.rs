//! Who sent a request, and what it may do: accounts, people, sessions, authorization.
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

mod account;
pub mod acl;
pub mod acme;
pub mod action;
mod audit;
pub mod audit_export;
mod authorize;
mod backup_state;
mod backups;
mod client;
mod connections;
pub mod cors;
mod credentials;
mod deployment;
mod directory;
mod documents;
mod ensure;
mod entry;
mod features;
#[doc(hidden)]
pub mod fuzzing;
mod grant;
mod identity;
pub mod job;
mod job_state;
mod lookup;
mod lost_key;
mod new_bucket;
mod pace;
mod people;
pub mod policy;
mod policy_warnings;
mod principal;
mod provider;
mod rate;
mod record;
mod repository;
mod repository_settings;
mod resource;
mod retired_keys;
mod rules;
mod secret;
mod session_cache;
pub mod share;
mod share_state;
mod store;
mod tally;
mod temporary;
mod throttling;
mod web_identity;
pub mod website;

pub use account::{AccessKey, Account, KeyOrigin, KeyTerms};
pub use audit::{Audit, AuditFilter, ListedEntry};
pub use authorize::{
    ActionDenied, ApiHeaders, AuthType, Authorized, Decided, Denied, Explanation, Headers,
    ListingParameters, Place, Signature, UNSIGNED_PAYLOAD,
};
pub use backup_state::{LastBackup, Remote};
pub use backups::BackupBook;
pub use client::{Client, Sent, TlsVersion};
pub use connections::{
    Approval, ApprovedVariable, BoundSecret, ConnectionChange, Follow, RepositoryConnections,
};
pub use credentials::{Credentials, RefusedCredentials};
pub use directory::Access;
pub use documents::DocumentStore;
pub use ensure::{BootstrapAccount, EnsuredKey, KeyChange, ROOT_NAME};
pub use entry::{Actor, Entry, Properties};
pub use grant::{Grant, publisher_policy};
pub use identity::{
    AssumeRole, Attached, BearerToken, EmailStatus, Entity, EntityDetails, EntityKind, EntityOf,
    External, Group, GroupOf, InlinePolicies, KeyOf, LabelChange, Labels, ListKeys, ListUsers,
    NewKey, NewToken, NewUser, PeopleOf, PolicyOf, PolicyVersion, Registration, Role, RoleName,
    RoleOf, RoleSession, Server, SessionOf, SigningKey, TemporaryKey, User, UserOf,
};
pub use lookup::Lookup;
pub use lost_key::{Forgotten, forget_secrets};
pub use new_bucket::NewBucket;
pub use pace::one_by_one;
pub use people::{
    Applicant, BucketAccess, Callback, Challenge, CreatedToken, CreatedUser, EntityEdit,
    EntityError, EntityInfo, Export, Factors, IssuedCode, KeyInfo, KeyPermissions, Link, Missing,
    NewEntity, NewRole, People, PeopleError, PolicyInfo, PolicyState, Redirect, RedirectError,
    RedirectProvider, RefusedPassword, Registered, RegistrationError, RepositoryError, Returned,
    RoleEdit, Rotation, RulesError, SeenPolicy, SessionInfo, SignInError, SignedIn, TokenInfo,
    UserChange, UserInfo, VersionEdit, Visit, network,
};
pub use principal::{Principal, Signer};
pub use provider::{
    Candidate, ExternalIdentity, IdentityProvider, LeaseTerms, PasswordProvider, PolicyMap,
    ProviderError, ProviderStatus, Recheck,
};
pub use rate::{Rate, RateScope, RateSubject, RateUsage, Throttled};
pub use record::RecordError;
pub use repository::{PackageOf, Repository, RepositoryTerms};
pub use repository_settings::{RateLimits, RepositorySettings, Signatures};
pub use resource::{Details, Identity, ObjectsOf, Requested, Resource, Subject};
pub use retired_keys::is_retired_root_key;
pub use rules::{BucketPolicy, BucketRules, PublicAccessBlock};
pub use secret::Secret;
pub use store::store_key::StoreKeyReport;
pub use store::{
    FoundAcl, ObjectAclError, OwnUpload, Owners, RepositoryReader, RepositoryWriter, Store,
    UploadOwners, WriteError,
};
pub use temporary::{TokenError, is_jwt, is_temporary_key};
pub use throttling::{Bandwidth, RateExceeded};
pub use web_identity::{WebIdentity, WebIssuers, WebTokenError};

/// Why accounts or keys could not be loaded or changed.
#[derive(Debug, thiserror::Error)]
pub enum AccessError {
    /// The credentials are not fit for use.
    #[error(transparent)]
    Credentials(#[from] RefusedCredentials),
    /// An account of this name exists, with another id.
    #[error(
        "the account {name} of this store has the canonical id {id}: give that one, or choose \
         another name"
    )]
    NameTaken {
        /// The name.
        name: coffer_types::AccountName,
        /// The id of the account that has it.
        id: coffer_types::AccountId,
    },
    /// The access key belongs to another account, or was not made by the configuration.
    #[error("the access key {0} already belongs to another account; choose another one")]
    KeyTaken(String),
    /// The configuration names the root account as one of its own.
    #[error("the canonical id {0} is that of the root account; choose another one")]
    IsRoot(coffer_types::AccountId),
    /// A stored document does not decode.
    #[error("the stored {kind} {name:?} cannot be read")]
    Record {
        /// Its kind.
        kind: &'static str,
        /// Its name.
        name: String,
        /// Why.
        source: RecordError,
    },
    /// An access key or a user whose account does not exist.
    #[error("the stored {kind} {name:?} belongs to the account {account}, which does not exist")]
    Orphan {
        /// The kind of its document.
        kind: &'static str,
        /// Its id.
        name: String,
        /// The account it names.
        account: coffer_types::AccountId,
    },
    /// The engine could not read or write documents.
    #[error(transparent)]
    Store(#[from] coffer_storage_engine::documents::DocumentError),
}

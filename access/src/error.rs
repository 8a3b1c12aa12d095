//! Errors that several modules return.

use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::documents::{DocumentError, DocumentKind};
use coffer_types::{BucketName, RepositoryName};

use crate::acl::AclError;
use crate::model::credentials::RefusedCredentials;
use crate::policy::PolicyError;
use crate::record::RecordError;
use crate::setting::reports::INVENTORIES_MAX;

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
        kind: DocumentKind,
        /// Its name.
        name: String,
        /// Why.
        source: RecordError,
    },
    /// An access key or a user whose account does not exist.
    #[error("the stored {kind} {name:?} belongs to the account {account}, which does not exist")]
    Orphan {
        /// The kind of its document.
        kind: DocumentKind,
        /// Its id.
        name: String,
        /// The account it names.
        account: coffer_types::AccountId,
    },
    /// The engine could not read or write documents.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// Why the rules of a bucket were not changed.
#[derive(Debug, thiserror::Error)]
pub enum RulesError {
    /// The text is not a policy for this bucket.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    /// The policy is public, and the bucket blocks such policies.
    #[error(
        "the policy would make the bucket public, which its block of public access prevents. \
         Name who may do what, or lift the block first: run `aws s3api delete-public-access-block \
         --bucket BUCKET`, or clear \"Block public access\" in the console"
    )]
    Public,
    /// The policy is not the one that the caller has read.
    #[error("the policy was modified after you loaded it")]
    Changed,
    /// The access control list or the ownership is rejected.
    #[error(transparent)]
    Acl(#[from] AclError),
    /// Object lock was requested for the bucket of a repository.
    #[error(
        "the bucket holds the package repository {0}, which has to delete its own files: use \
         another bucket for object lock"
    )]
    Repository(RepositoryName),
    /// The bucket's URLs are those of repositories.
    #[error(
        "package repositories are served below /{0}/: choose another name, or remove their old \
         paths with `coffer registry set NAME --old-paths \"\"`"
    )]
    OldPath(BucketName),
    /// The other site may have a kept bucket of this name, and could then not follow this one.
    #[error("names that begin with coffer-kept- are reserved in a pair of sites")]
    KeptName,
    /// The bucket cannot have another inventory.
    #[error("a bucket has at most {INVENTORIES_MAX} inventories")]
    TooManyInventories,
    /// The engine did not create or change the bucket.
    #[error(transparent)]
    Bucket(#[from] BucketError),
    /// The change could not be stored.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

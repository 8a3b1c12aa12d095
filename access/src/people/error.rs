//! Why nobody was signed in, and why a change was not made.

use std::fmt;
use std::time::Duration;

use coffer_storage_engine::documents::DocumentError;
use coffer_types::BucketName;

use super::hashing::Busy;
use crate::Denied;
use crate::policy::PolicyError;

/// Why nobody was signed in.
#[derive(Debug, thiserror::Error)]
pub enum SignInError {
    /// No such name, or another password. The caller does not learn which.
    #[error("the name or the password is wrong")]
    Wrong,
    /// Too many wrong ones for this name from this address.
    #[error("too many wrong passwords")]
    TooMany {
        /// When to try again.
        retry_after: Duration,
    },
    /// Too many people are signing in.
    #[error("too many people are signing in")]
    Busy,
    /// The link was used, or is older than 15 minutes.
    #[error("the link was used already, or is older than 15 minutes")]
    LinkOver,
    /// The link could not be used up, so it signs nobody in.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// Why a password is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RefusedPassword {
    /// Fewer than 12 characters.
    #[error("the password has fewer than 12 characters")]
    Short,
    /// More than 256 bytes.
    #[error("the password has more than 256 bytes")]
    Long,
    /// One of those that are tried first.
    #[error("the password is one of those that are tried first")]
    WellKnown,
    /// It is the user's name, perhaps with digits and signs around it.
    #[error("the password is too close to the name")]
    LikeName,
}

/// Why a change of users, policies, keys or sessions was not made.
#[derive(Debug, thiserror::Error)]
pub enum PeopleError {
    /// Another one has this name.
    #[error("a {0} is already named {1}")]
    NameTaken(&'static str, String),
    /// The policy of a bucket would let a new user of this name in.
    #[error(
        "the policy of the bucket {0} gives access to a user of this name: remove the name there \
         first, or choose another"
    )]
    NameGranted(BucketName),
    /// The name cannot stand in a path.
    #[error("a name cannot be . or ..")]
    Dots,
    /// The account has nothing of this name.
    #[error("there is no such {0}")]
    Missing(Missing),
    /// Somebody has changed it since the caller has read it.
    #[error("somebody else has changed it since you read it")]
    Changed,
    /// Nobody would be left who signs in with a password and may do everything.
    #[error(
        "nobody else can sign in with a password and has the policy administrator: give it to \
         another user first"
    )]
    LastAdministrator,
    /// The user or the key does not get in.
    #[error("the user or the access key is locked or has expired, so nothing is allowed")]
    LockedOut,
    /// The policy is attached to somebody.
    #[error("the policy is attached to a user or a group: detach it first")]
    InUse,
    /// It cannot be changed here.
    #[error("{0}")]
    Fixed(&'static str),
    /// A key would lose limits that it has to keep.
    #[error("{0}")]
    Wider(&'static str),
    /// There can be no more.
    #[error("there can be at most {1} {0}")]
    TooMany(&'static str, usize),
    /// A key shall end at a time that is past, or too far away.
    #[error("the end has to be between now and the year 3000: give it in milliseconds since 1970")]
    End,
    /// The text is not a policy.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    /// Whoever asks may not do all that the change does.
    #[error(transparent)]
    Denied(#[from] Denied),
    /// The new password is refused.
    #[error(transparent)]
    Password(#[from] RefusedPassword),
    /// The old password was not accepted.
    #[error(transparent)]
    OldPassword(SignInError),
    /// Too much is being changed at once.
    #[error("too many people are signing in")]
    Busy,
    /// It could not be stored.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// What an account does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// A user.
    User,
    /// A group.
    Group,
    /// A policy.
    Policy,
    /// An access key.
    AccessKey,
    /// A session.
    Session,
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::User => "user",
            Self::Group => "group",
            Self::Policy => "policy",
            Self::AccessKey => "access key",
            Self::Session => "session",
        })
    }
}

impl From<Busy> for SignInError {
    fn from(_: Busy) -> Self {
        Self::Busy
    }
}

impl From<Busy> for PeopleError {
    fn from(_: Busy) -> Self {
        Self::Busy
    }
}

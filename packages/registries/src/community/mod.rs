//! What users add around packages: comments and stars, and for Zig aliases and trusted keys.
//!
//! Each function authorizes its caller and makes at most one commit. The data is in
//! [documents](crate::package::Document) below `.coffer/community/`.

mod alias_record;
pub(crate) mod aliases;
mod checks;
pub(crate) mod comments;
pub(crate) mod dependents;
pub(crate) mod keys;
pub(crate) mod proposals;
pub(crate) mod stars;

pub(crate) use self::checks::Feature;
pub(crate) use self::keys::Keyring;

//! Packages with versions: the record of each, and changing it.
//!
//! The record holds what is true. What clients read is rendered from it, in the same commit as the
//! record and the artifacts.

mod copy;
mod creation;
mod document;
mod edit;
pub(crate) mod namespace;
pub(crate) mod policy;
mod private_versions;
mod publish;
pub(crate) mod receipt;
pub(crate) mod reservation;
mod roles;
mod texts;
mod trash;

pub(crate) use self::copy::{CopiedFile, VersionCopy};
#[cfg(test)]
pub(crate) use self::document::assert_golden;
pub(crate) use self::document::{COMMENTS, Document, STARS, name_unreadable};
pub(crate) use self::edit::{Edit, is_current};
pub(crate) use self::private_versions::{PrivateVersions, keep_private};
pub(crate) use self::publish::{NewFile, Publication, Published, exists};
pub(crate) use self::roles::{
    is_administrator, is_among, may_publish, member_id, rights, set_role,
};
pub(crate) use self::texts::DESCRIPTION_MAX;

//! Packages with versions: the record of each, and changing it.
//!
//! The record holds what is true. What clients read is rendered from it, in the same commit as the
//! record and the artifacts.

mod edit;
mod publish;
mod trash;

pub(crate) use self::edit::{Edit, is_current};
pub(crate) use self::publish::{DESCRIPTION_MAX, Publication, Published, README_MAX, exists};

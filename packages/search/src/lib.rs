//! An in-memory full-text index of packages, and its query language.
//!
//! An [`Index`] holds the packages of one repository. It is derived from their records.
//! Queries run on a [`View`], which applies the caller's permissions before it counts.

mod dictionary;
mod document;
mod index;
mod postings;
mod query;
mod words;

pub use document::{Document, Downloads, Label, Listing, Metrics};
pub use index::{Hit, Hits, Index, Page, Totals, View};
pub use query::{Field, Query, QueryError, check_text};
pub use words::{fold_name, slug};

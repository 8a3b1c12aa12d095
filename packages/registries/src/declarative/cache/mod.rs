//! The caches behind `cache.get` and `cache.put`. They are in memory and start empty.
//!
//! An entry belongs to one repository, one version of its schema, and the package that the request
//! was authorized for, so no choice of keys can show one package's data to the readers of another.
//! A commit drops the entries of its package. Blobs are cached as references, not as bytes.

mod request;
mod state;
mod store;

pub(crate) use self::request::{Generation, RequestCache};
pub(crate) use self::state::{Caches, invalidate, usage};

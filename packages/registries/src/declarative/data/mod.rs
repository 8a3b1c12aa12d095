//! Documents, index rows, blobs and events of a declarative repository, stored as objects.
//!
//! A [`View`] reads committed data. A [`Transaction`] buffers writes over a view, and commits them
//! as one command of the engine. Blobs are stored before the transaction that refers to them.
//! Decision 36 describes the objects and the isolation levels.

mod blobs;
mod budget;
mod catalog;
mod commit;
mod documents;
mod events;
pub(crate) mod history;
mod index_writes;
pub(crate) mod origin;
pub(crate) mod packages;
mod query;
pub(crate) mod repair;
mod rows;
mod rules;
mod schema_change;
mod transaction;
mod view;
mod walk;

pub(crate) use self::blobs::{
    Blob, LOCATORS, Locator, STORE_NOTE, Upload, canonical_digest, put_blob, read_locator,
    references, templated_path,
};
pub(crate) use self::budget::IoBudget;
pub(crate) use self::commit::{CommitError, Counters, Turn};
pub(crate) use self::events::{Event, EventBlob, EventLimits, log_prefix, read_events, read_head};
pub(crate) use self::query::Query;
pub(crate) use self::rows::index_prefix;
pub(crate) use self::schema_change::{check_compatible, is_empty, put_schema, replace_schema};
pub(crate) use self::transaction::{Guard, Precondition, Replay, ReplayObject, Transaction};
pub(crate) use self::view::View;

//! Compiles and checks the JSON documents that describe declarative repositories.
//!
//! The crate is pure: it does no I/O and reads no clock. `Schema::compile` turns a document into
//! the types of [`model`], all or nothing. The other public modules are the small language that
//! pipelines are written in.

pub mod builtin;
mod check;
mod compile;
pub mod condition;
pub mod describe;
pub mod entity;
pub mod json_schema;
pub mod model;
pub mod openapi;
mod pattern;
mod report;
pub mod router;
pub mod schedule;
pub mod sort_key;
pub mod template;
pub mod value;

pub use check::id::CHECK_IDS;
pub use condition::Condition;
pub use describe::describe;
pub use entity::Entity;
pub use json_schema::JsonSchema;
pub use model::*;
pub use openapi::openapi;
pub use report::{CategoryResult, Report, check_report};
pub use router::{Method, Router};
pub use schedule::Schedule;
pub use template::{Bindings, Template, Text};
pub use value::Value;

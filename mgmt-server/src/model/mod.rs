//! Conversions between the API's types and the models of bucket settings and object attributes.
//!
//! In each module, `parse` builds a model and `shown` converts one back. Validation is left to the
//! models, which the S3 API uses too; only combinations that a model cannot hold are rejected here.

pub(crate) mod acl;
pub(crate) mod cors;
pub(crate) mod deliveries;
pub(crate) mod encryption;
pub(crate) mod lifecycle;
pub(crate) mod lock;
pub(crate) mod tags;
pub(crate) mod website;

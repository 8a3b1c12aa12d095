//! What a step reads and what it sets.

use crate::condition::Condition;
use crate::model::{BlobSource, Expected, KeyField, Op, Step};
use crate::template::{Reference, Template};

/// Every reference in the step's condition and arguments.
pub(super) fn references(step: &Step) -> Vec<&Reference> {
    let in_condition = step.when.iter().flat_map(Condition::references);
    in_condition.chain(in_arguments(&step.op)).collect()
}

fn in_arguments(op: &Op) -> Vec<&Reference> {
    match op {
        Op::RequireScopes { .. }
        | Op::ParsePath { .. }
        | Op::ParseQuery { .. }
        | Op::ParseJson { .. }
        | Op::NormalizeEntity { .. }
        | Op::ValidateEntity { .. }
        | Op::TxnBegin { .. }
        | Op::TxnCommit
        | Op::TxnAbort
        | Op::BlobPut { from: BlobSource::RequestBody, .. }
        | Op::TimeNow { .. } => Vec::new(),
        Op::ValidateJsonSchema { value, .. }
        | Op::BlobPut { from: BlobSource::Value(value), .. }
        | Op::EmitEvent { payload: value, .. } => value.references(),
        Op::KvGet { key: text, .. }
        | Op::KvDelete { key: text, .. }
        | Op::BlobGet { digest: text, .. }
        | Op::CacheGet { key: text, .. }
        | Op::ProxyFetch { path: text, .. }
        | Op::RespondRedirect { location: text, .. }
        | Op::RespondError { message: text, .. }
        | Op::StringFormat { template: text, .. } => text.references(),
        Op::KvPut { key, value, .. }
        | Op::KvCasPut { key, value, expected: Expected::Absent, .. }
        | Op::CachePut { key, value, .. } => [key.references(), value.references()].concat(),
        Op::KvCasPut { key, value, expected: Expected::Value(expected), .. } => {
            [key.references(), value.references(), expected.references()].concat()
        }
        Op::BlobVerifyDigest { digest, expected, .. } => {
            [digest.references(), in_all(expected)].concat()
        }
        Op::IndexQuery { key, limit, after, .. } => {
            [in_key(key), in_all(limit), in_all(after)].concat()
        }
        Op::IndexUpsert { key, value, .. } => [in_key(key), value.references()].concat(),
        Op::IndexDelete { key, .. } => in_key(key),
        Op::RespondJson { headers, body, .. } | Op::RespondBytes { headers, body, .. } => {
            [in_all(headers), body.references()].concat()
        }
    }
}

fn in_all<'a>(templates: impl IntoIterator<Item = &'a Template>) -> Vec<&'a Reference> {
    templates.into_iter().flat_map(Template::references).collect()
}

fn in_key(key: &[KeyField]) -> Vec<&Reference> {
    in_all(key.iter().map(|field| &field.value))
}

/// The variables that the operation sets.
pub(super) fn outputs(op: &Op) -> Vec<&str> {
    match op {
        Op::ParseQuery { out }
        | Op::ParseJson { out }
        | Op::KvGet { out, .. }
        | Op::BlobGet { out, .. }
        | Op::IndexQuery { out, next_out: None, .. }
        | Op::ProxyFetch { out, .. }
        | Op::TimeNow { out }
        | Op::StringFormat { out, .. } => vec![out],
        Op::BlobPut { out, out_size: second, .. }
        | Op::IndexQuery { out, next_out: Some(second), .. }
        | Op::CacheGet { hit_out: out, value_out: second, .. } => vec![out, second],
        _ => Vec::new(),
    }
}

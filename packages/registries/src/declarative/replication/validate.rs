//! Checks a received event against the schema of the repository that is to apply it.

use coffer_repo_schema::Schema;
use coffer_repo_schema::value::Value;

use super::batch::invalid;
use crate::declarative::data::Event;
use crate::digest::{Algorithm, Digest};
use crate::failure::{Failure, quoted};

pub(super) fn validate(schema: &Schema, event: &Event) -> Result<(), Failure> {
    let Some(kind) = schema.find_event(&event.kind) else {
        let message = "the schema has no such event type: load the source's schema";
        return Err(invalid(message.to_owned()));
    };
    if event.time.len() > 40 || event.time.parse::<jiff::Timestamp>().is_err() {
        return Err(invalid(format!("{} is not a time", quoted(&event.time))));
    }
    let (json, limit) = (event.payload.get(), schema.replication.max_event_bytes);
    if json.len() > limit {
        return Err(invalid(format!("its payload exceeds max_event_bytes ({limit})")));
    }
    let rejected =
        |error: &dyn std::fmt::Display| invalid(format!("its payload is invalid: {error}"));
    let payload = Value::parse(json.as_bytes()).map_err(|error| rejected(&error))?;
    if let Some(payload_schema) = &schema[kind].schema {
        payload_schema.validate(&payload).map_err(|error| rejected(&error))?;
    }
    for blob in &event.blobs {
        if Digest::parse(&blob.digest).is_none_or(|it| it.algorithm != Algorithm::Sha256) {
            return Err(invalid(format!("{} is not a SHA-256 digest", quoted(&blob.digest))));
        }
    }
    Ok(())
}

//! Where documents are stored, and which keys and values are accepted.

use bytes::Bytes;
use coffer_repo_schema::template::check_key;
use coffer_repo_schema::value::{JsonError, MAX_DEPTH, MAX_VALUES};
use coffer_repo_schema::{Document, JsonSchema, Schema, Value};

use crate::failure::{Failure, Kind, quoted};
use crate::store::foreign;

/// The object of a document. A valid key cannot leave the document's prefix.
pub(super) fn path(document: &Document, key: &str) -> Result<String, Failure> {
    let invalid = |message: String| Failure::invalid(message).coded("INVALID_KEY");
    check_key(key).map_err(|error| invalid(error.to_string()))?;
    if !key.starts_with(&document.key_prefix) {
        return Err(invalid(format!(
            "the key {} is outside the document type {}, whose keys begin with {:?}",
            quoted(key),
            document.name,
            document.key_prefix
        )));
    }
    Ok([&document.prefix, key].concat())
}

/// Checks a value for a document, and returns what to store.
pub(super) fn encode(
    schema: &Schema,
    document: &Document,
    key: &str,
    value: &Value,
) -> Result<Bytes, Failure> {
    let what = format!("the {} document", document.name);
    if value.is_null() {
        let message = format!("{what} cannot be null, which is how an absent key reads");
        return Err(invalid_value(message));
    }
    let bytes = to_bytes(value, schema.limits.max_kv_value_bytes, &what)?;
    validate(document.schema.as_deref(), value, &what)?;
    // Permissions, retention and the console find a version or a tag by either, so both must agree.
    if describes_package(schema, document)
        && document.key.eval_key(value).ok().as_deref() != Some(key)
    {
        return Err(invalid_value(format!(
            "{what} does not match its key {}: its members must fill in {}",
            quoted(key),
            document.key_template
        )));
    }
    Ok(bytes)
}

fn describes_package(schema: &Schema, document: &Document) -> bool {
    holds_versions(schema, document) || holds_tags(schema, document)
}

pub(super) fn holds_versions(schema: &Schema, document: &Document) -> bool {
    schema.packages.as_ref().is_some_and(|it| schema[it.versions.document].name == document.name)
}

pub(super) fn holds_tags(schema: &Schema, document: &Document) -> bool {
    let tags = schema.packages.as_ref().and_then(|packages| packages.tags.as_ref());
    tags.is_some_and(|tags| schema[tags.document].name == document.name)
}

pub(super) fn validate(
    rules: Option<&JsonSchema>,
    value: &Value,
    what: &str,
) -> Result<(), Failure> {
    let result = rules.map_or(Ok(()), |rules| rules.validate(value));
    result.map_err(|error| invalid_value(format!("{what} does not match its schema: {error}")))
}

/// JSON of at most `limit` bytes that [`parse`] can read back.
pub(super) fn to_bytes(value: &Value, limit: usize, what: &str) -> Result<Bytes, Failure> {
    let failure = |error: JsonError| match error {
        JsonError::TooLarge { .. } => Failure::new(
            Kind::TooLarge,
            format!("{what} is larger than the limit of {limit} bytes"),
        ),
        other => invalid_value(format!("{what} cannot be stored: {other}")),
    };
    if value.depth() > MAX_DEPTH {
        return Err(invalid_value(format!("{what} is nested too deeply to be stored")));
    }
    let bytes = value.to_vec(limit).map_err(failure)?;
    if bytes.len() > MAX_VALUES {
        // A template can combine more values than the parser accepts.
        Value::parse(&bytes).map_err(failure)?;
    }
    Ok(bytes.into())
}

pub(super) fn parse(path: &str, bytes: &[u8]) -> Result<Value, Failure> {
    Value::parse(bytes).map_err(|error| foreign(path).caused_by(error))
}

/// A scalar member as text; empty if there is none.
pub(super) fn text_of(value: &Value, member: &str) -> String {
    value.get(member).and_then(Value::to_text).unwrap_or_default().into_owned()
}

pub(super) fn invalid_value(message: String) -> Failure {
    Failure::invalid(message).coded("VALIDATION_ERROR")
}

//! Converts values from and to JSON. Output is canonical: compact, with members sorted by name.

use std::cell::Cell;
use std::fmt;
use std::io;
use std::sync::Arc;

use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer, ser};
use serde_json::Number;

use super::{MAX_DEPTH, MAX_VALUES, Value};

/// Why a value could not be read from JSON or written as JSON.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JsonError {
    /// The input is malformed, nested too deeply, or has too many values.
    #[error("invalid JSON: {0}")]
    Invalid(String),
    /// The value contains a blob or a stream.
    #[error("a blob or a stream cannot be written as JSON; use its digest, or respond.bytes")]
    NotJson,
    /// The output is longer than the limit.
    #[error("the JSON is larger than the limit of {limit} bytes")]
    TooLarge {
        /// The limit in bytes.
        limit: usize,
    },
}

impl Value {
    /// Reads JSON, within [`MAX_DEPTH`] and [`MAX_VALUES`]. A byte order mark is skipped.
    pub fn parse(json: &[u8]) -> Result<Self, JsonError> {
        let json = json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json);
        serde_json::from_slice(json).map_err(|error| JsonError::Invalid(error.to_string()))
    }

    /// Converts a tree that is already in memory.
    pub fn from_json(json: &serde_json::Value) -> Self {
        match json {
            serde_json::Value::Null => Self::Null,
            serde_json::Value::Bool(flag) => Self::Bool(*flag),
            serde_json::Value::Number(number) => Self::Number(number.clone()),
            serde_json::Value::String(text) => text.as_str().into(),
            serde_json::Value::Array(items) => Self::list(items.iter().map(Self::from_json)),
            serde_json::Value::Object(members) => Self::object(
                members.iter().map(|(name, value)| (name.as_str(), Self::from_json(value))),
            ),
        }
    }

    /// Copies the value into a `serde_json` tree.
    pub fn to_json(&self) -> Result<serde_json::Value, JsonError> {
        serde_json::to_value(self).map_err(|_| JsonError::NotJson)
    }

    /// Writes canonical JSON of at most `max_bytes`.
    pub fn to_vec(&self, max_bytes: usize) -> Result<Vec<u8>, JsonError> {
        let too_large = JsonError::TooLarge { limit: max_bytes };
        if self.has_blob() || self.has_stream() {
            return Err(JsonError::NotJson);
        }
        if self.size() > max_bytes {
            return Err(too_large);
        }
        let mut output = BoundedOutput { bytes: Vec::with_capacity(self.size()), max_bytes };
        serde_json::to_writer(&mut output, self).map_err(|_| too_large)?;
        Ok(output.bytes)
    }
}

/// Stops at the limit, which escapes can exceed although [`Value::size`] is within it.
struct BoundedOutput {
    bytes: Vec<u8>,
    max_bytes: usize,
}

impl io::Write for BoundedOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if bytes.len() > self.max_bytes - self.bytes.len() {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Null => serializer.serialize_unit(),
            Self::Bool(flag) => serializer.serialize_bool(*flag),
            Self::Number(number) => number.serialize(serializer),
            Self::String(text) => serializer.serialize_str(text),
            Self::List(items) => serializer.collect_seq(items.iter()),
            Self::Object(members) => serializer.collect_map(members.iter()),
            Self::Blob(_) | Self::Stream(_) => Err(ser::Error::custom(JsonError::NotJson)),
        }
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Reader { values: &Cell::new(0), depth: 0 }.deserialize(deserializer)
    }
}

#[derive(Clone, Copy)]
struct Reader<'a> {
    values: &'a Cell<usize>,
    depth: usize,
}

impl Reader<'_> {
    fn nested<E: de::Error>(self) -> Result<Self, E> {
        if self.depth == MAX_DEPTH {
            return Err(E::custom(format_args!("nested more than {MAX_DEPTH} levels deep")));
        }
        Ok(Self { depth: self.depth + 1, ..self })
    }
}

impl<'de> DeserializeSeed<'de> for Reader<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        if self.values.replace(self.values.get() + 1) == MAX_VALUES {
            return Err(de::Error::custom(format_args!("more than {MAX_VALUES} values")));
        }
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Reader<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Value, E> {
        Ok(flag.into())
    }

    fn visit_u64<E>(self, number: u64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_f64<E>(self, number: f64) -> Result<Value, E> {
        Ok(Number::from_f64(number).map_or(Value::Null, Value::Number))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut input: A) -> Result<Value, A::Error> {
        let nested = self.nested()?;
        let mut items = Vec::new();
        while let Some(item) = input.next_element_seed(nested)? {
            items.push(item);
        }
        Ok(Value::list(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut input: A) -> Result<Value, A::Error> {
        let nested = self.nested()?;
        let mut members = Vec::new();
        while let Some(name) = input.next_key_seed(NameReader)? {
            members.push((name, input.next_value_seed(nested)?));
        }
        Ok(Value::object(members))
    }
}

/// Reads a member's name with one allocation.
struct NameReader;

impl<'de> DeserializeSeed<'de> for NameReader {
    type Value = Arc<str>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Arc<str>, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for NameReader {
    type Value = Arc<str>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a member name")
    }

    fn visit_str<E>(self, name: &str) -> Result<Arc<str>, E> {
        Ok(name.into())
    }
}

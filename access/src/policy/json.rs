//! Reads JSON level by level and remembers where each value is written.
//!
//! `serde_json` does the parsing. It hands out each value as a slice of the text ([`RawValue`]), so
//! its position is known without a second parser, and keys that are written twice stay visible.
//! Nothing here calls itself: deep nesting costs no stack, and a policy is only as deep as its
//! elements are.

use std::collections::BTreeSet;
use std::fmt;

use coffer_types::json_error::JsonError;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::error::{PolicyError, Problem, position};

/// A value, and where it is written.
#[derive(Clone, Copy)]
pub(super) struct Node<'t> {
    /// The whole text.
    text: &'t str,
    /// The part of it that is this value.
    raw: &'t str,
}

/// A key of an object, decoded, and its value.
pub(super) struct Field<'t> {
    pub(super) name: String,
    pub(super) key: Node<'t>,
    pub(super) value: Node<'t>,
}

impl<'t> Node<'t> {
    /// The value that a text consists of.
    pub(super) fn parse(text: &'t str) -> Result<Self, PolicyError> {
        match serde_json::from_str::<&RawValue>(text) {
            Ok(raw) => Ok(Self { text, raw: raw.get() }),
            Err(error) => {
                let before: usize =
                    text.split_inclusive('\n').take(error.line() - 1).map(str::len).sum();
                let mut offset = (before + error.column().saturating_sub(1)).min(text.len());
                while !text.is_char_boundary(offset) {
                    offset -= 1;
                }
                Err(PolicyError::at(text, offset, syntax(text, &error)))
            }
        }
    }

    /// This problem, with this value's position.
    pub(super) fn error(self, problem: Problem) -> PolicyError {
        PolicyError::at(self.text, self.offset(), problem)
    }

    /// Where it begins in the text, of which it is a slice.
    fn offset(self) -> usize {
        self.raw.as_ptr().addr() - self.text.as_ptr().addr()
    }

    /// The line and the column at which it begins.
    pub(super) fn position(self) -> (usize, usize) {
        position(self.text, self.offset())
    }

    fn inner(self, raw: &'t RawValue) -> Self {
        Self { raw: raw.get(), ..self }
    }

    fn wrong_type(self, wanted: &'static str) -> PolicyError {
        let found = match self.raw.as_bytes().first() {
            Some(b'{') => "an object",
            Some(b'[') => "a list",
            Some(b'"') => "a string",
            Some(b't' | b'f') => "true or false",
            Some(b'n') => "null",
            _ => "a number",
        };
        self.error(Problem::Type { wanted, found })
    }

    /// The fields of an object, each of which is there once.
    pub(super) fn fields(self) -> Result<Vec<Field<'t>>, PolicyError> {
        if !self.raw.starts_with('{') {
            return Err(self.wrong_type("an object"));
        }
        let pairs = serde_json::Deserializer::from_str(self.raw).deserialize_map(Pairs);
        let pairs = pairs.map_err(|error| self.error(syntax(self.raw, &error)))?;
        let mut seen = BTreeSet::new();
        let mut fields = Vec::with_capacity(pairs.len());
        for (key, value) in pairs {
            let key = self.inner(key);
            let name = key.string()?;
            if !seen.insert(name.clone()) {
                return Err(key.error(Problem::Twice(name)));
            }
            fields.push(Field { name, key, value: self.inner(value) });
        }
        Ok(fields)
    }

    /// The items of a list that is not empty; any other value is a list of one.
    pub(super) fn items(self) -> Result<Vec<Self>, PolicyError> {
        if !self.raw.starts_with('[') {
            return Ok(vec![self]);
        }
        let items: Vec<&RawValue> =
            serde_json::from_str(self.raw).map_err(|error| self.error(syntax(self.raw, &error)))?;
        if items.is_empty() {
            return Err(self.error(Problem::refused("the list is empty")));
        }
        Ok(items.into_iter().map(|item| self.inner(item)).collect())
    }

    /// A string.
    pub(super) fn string(self) -> Result<String, PolicyError> {
        if !self.raw.starts_with('"') {
            return Err(self.wrong_type("a string"));
        }
        serde_json::from_str(self.raw).map_err(|error| self.error(syntax(self.raw, &error)))
    }

    /// A string, or a number or `true` or `false` as written.
    pub(super) fn scalar(self) -> Result<String, PolicyError> {
        match self.raw.as_bytes().first() {
            Some(b'{' | b'[' | b'n') => Err(self.wrong_type("a string, a number, true or false")),
            Some(b'"') => self.string(),
            _ => Ok(self.raw.to_owned()),
        }
    }
}

/// The reason without the position, which counts bytes and not characters.
fn syntax(text: &str, error: &serde_json::Error) -> Problem {
    Problem::Syntax(JsonError::new(text, &error.to_string()).cause())
}

/// Collects an object as it is written; a map would lose keys that are there twice.
struct Pairs;

impl<'de> Visitor<'de> for Pairs {
    type Value = Vec<(&'de RawValue, &'de RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut pairs = Vec::new();
        while let Some(pair) = map.next_entry()? {
            pairs.push(pair);
        }
        Ok(pairs)
    }
}

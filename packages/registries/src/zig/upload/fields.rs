//! The fields of an upload or a change, from JSON and from form parts, under one name each.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::failure::{Failure, quoted};
use crate::json;

/// What the field `name` means.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NameField {
    Package,
    /// As on GitHub, where the URL names the package.
    Title,
}

#[derive(Default)]
pub(super) struct Fields(BTreeMap<String, Value>);

impl Fields {
    pub(super) fn insert(
        &mut self,
        name: &str,
        value: Value,
        name_field: NameField,
    ) -> Result<(), Failure> {
        let name = match name {
            "name" if name_field == NameField::Title => "title",
            "tag_name" | "tag" => "version",
            "body" => "notes",
            "keywords" | "tags" => "topics",
            "categories" => "category",
            "repository_url" => "repository",
            other => other,
        };
        if value.is_null() {
            return Ok(());
        }
        if self.0.get(name).is_some_and(|earlier| *earlier != value) {
            return Err(Failure::invalid(format!("the field {} has two values", quoted(name))));
        }
        self.0.insert(name.to_owned(), value);
        Ok(())
    }

    pub(super) fn insert_json(
        &mut self,
        text: &[u8],
        name_field: NameField,
    ) -> Result<(), Failure> {
        let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
        let object = json::parse(text, "the metadata")
            .or_else(|failure| parse_zion_metadata(text).ok_or(failure))?;
        object.into_iter().try_for_each(|(name, value)| self.insert(&name, value, name_field))
    }

    /// Treats empty strings as omitted.
    pub(super) fn remove_empty(&mut self) {
        self.0.retain(|_, value| value.as_str() != Some(""));
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// A trimmed text of at most `limit` bytes, which may have several lines.
    pub(super) fn text(&self, name: &str, limit: usize) -> Result<Option<String>, Failure> {
        let Some(value) = self.0.get(name) else { return Ok(None) };
        let text = value.as_str().ok_or_else(|| must_be(name, "a string"))?;
        let text = text.trim_start_matches('\u{feff}').trim().replace("\r\n", "\n");
        if text.len() > limit {
            return Err(must_be(name, &format!("at most {limit} bytes long")));
        }
        if text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\t')) {
            return Err(must_be(name, "free of control characters"));
        }
        Ok(Some(text))
    }

    /// Like [`Self::text`], joined into one line.
    pub(super) fn line(&self, name: &str, limit: usize) -> Result<Option<String>, Failure> {
        Ok(self.text(name, limit)?.map(|text| text.replace(['\n', '\t'], " ")))
    }

    /// A short line, unless it is empty: browsers also send the inputs that were left blank.
    pub(super) fn word(&self, name: &str) -> Result<Option<String>, Failure> {
        Ok(self.line(name, 200)?.filter(|word| !word.is_empty()))
    }

    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, Failure> {
        let Some(value) = self.0.get(name) else { return Ok(None) };
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_ascii_lowercase);
        match text.trim() {
            "true" | "on" | "yes" | "1" => Ok(Some(true)),
            "false" | "off" | "no" | "0" | "" => Ok(Some(false)),
            _ => Err(must_be(name, "true or false")),
        }
    }

    /// An array of strings, or one string with commas.
    pub(super) fn list(&self, name: &str) -> Result<Option<Vec<&str>>, Failure> {
        let items = match self.0.get(name) {
            None => return Ok(None),
            Some(Value::Array(items)) => items.iter().map(Value::as_str).collect(),
            Some(other) => other.as_str().map(|text| text.split(',').collect()),
        };
        items.map(Some).ok_or_else(|| must_be(name, "a list of strings"))
    }
}

pub(super) fn must_be(name: &str, expected: &str) -> Failure {
    Failure::invalid(format!("the field {name} must be {expected}"))
}

/// Zion copies a line of the README into a fixed template without escaping it, so a quote in that
/// line makes its metadata invalid JSON.
fn parse_zion_metadata(text: &[u8]) -> Option<BTreeMap<String, Value>> {
    let inner = str::from_utf8(text).ok()?.strip_prefix("{\n")?.strip_suffix("\"\n}")?;
    let mut lines = inner.split("\",\n");
    let mut object = BTreeMap::new();
    for name in ["name", "version", "description", "license"] {
        let value = lines.next()?.strip_prefix(&format!("  \"{name}\": \""))?;
        object.insert(name.to_owned(), value.into());
    }
    lines.next().is_none().then_some(object)
}

//! Settings that are JSON documents with a list of rules: lifecycle, CORS, websites and ACLs.
//!
//! A [`Schema`] describes the form for one kind of document, so that one editor serves them all.
//! The JSON text is the only state. A form field changes only its own member, so values that the
//! form cannot express survive.

mod describe;
mod field;
pub(crate) mod schemas;
#[cfg(test)]
mod tests;
mod warnings;

use serde_json::{Map, Value};

#[cfg(target_arch = "wasm32")]
pub(crate) use self::field::{Choice, whole_number};
pub(crate) use self::field::{FieldSpec, Kind};

/// One kind of document.
pub(crate) struct Schema {
    /// The fields of the document itself.
    pub(crate) top: &'static [FieldSpec],
    /// The member that holds the rules.
    pub(crate) list: &'static str,
    /// The fields of one rule.
    pub(crate) fields: &'static [FieldSpec],
    /// Rules that a button adds.
    pub(crate) presets: &'static [Preset],
    /// Parses a document as the API's type.
    pub(crate) read: fn(&str) -> serde_json::Result<Reading>,
}

/// A rule to start from.
pub(crate) struct Preset {
    pub(crate) label: fn() -> String,
    pub(crate) json: &'static str,
}

/// What a valid document says.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Reading {
    /// The document, indented and with its members in the API's order.
    pub(crate) json: String,
    /// One entry for each rule.
    pub(crate) rules: Vec<RuleSummary>,
    /// What may not work as its author expects.
    pub(crate) warnings: Vec<String>,
}

/// A rule in words.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct RuleSummary {
    pub(crate) name: String,
    pub(crate) sentence: String,
}

/// A form field: of the document itself, or of the rule at an index.
#[derive(Clone, Copy)]
pub(crate) struct Location {
    pub(crate) rule: Option<usize>,
    pub(crate) spec: &'static FieldSpec,
}

impl Schema {
    /// The member at `location`.
    pub(crate) fn get<'a>(&self, document: &'a Value, location: Location) -> Option<&'a Value> {
        let parent = match location.rule {
            Some(index) => document.get(self.list)?.get(index)?,
            None => document,
        };
        location.spec.path.split('.').try_fold(parent, |value, name| value.get(name))
    }

    /// The text with the member at `location` replaced or removed; `None` if it has no such place.
    pub(crate) fn set(&self, text: &str, location: Location, new: Option<Value>) -> Option<String> {
        let mut document: Value = serde_json::from_str(text).ok()?;
        let parent = match location.rule {
            Some(index) => document.get_mut(self.list)?.get_mut(index)?,
            None => &mut document,
        };
        set_member(parent.as_object_mut()?, location.spec.path, new);
        Some(self.write(&document))
    }

    /// The text after `change` was applied to its rules; `None` if it has no list of rules.
    pub(crate) fn change_rules(
        &self,
        text: &str,
        change: &mut dyn FnMut(&mut Vec<Value>),
    ) -> Option<String> {
        let mut document: Value = serde_json::from_str(text).ok()?;
        let rules = document.as_object_mut()?.entry(self.list).or_insert(Value::Array(Vec::new()));
        change(rules.as_array_mut()?);
        Some(self.write(&document))
    }

    /// The form field that a server error names, as in `rules[2].expireDays`.
    pub(crate) fn locate(&self, path: &str) -> Option<Location> {
        let (rule, specs, name) = match path.split_once(&format!("{}[", self.list)) {
            Some((_, rest)) => {
                let (index, name) = rest.split_once("].")?;
                (Some(index.parse().ok()?), self.fields, name)
            }
            None => (None, self.top, path),
        };
        let name = name.split('[').next()?;
        let spec = specs.iter().find(|spec| name.ends_with(spec.path))?;
        Some(Location { rule, spec })
    }

    fn write(&self, document: &Value) -> String {
        let text = format!("{document:#}");
        (self.read)(&text).map_or(text, |reading| reading.json)
    }
}

/// Sets or removes the member at a dotted path. An object that loses its last member is removed.
fn set_member(object: &mut Map<String, Value>, path: &str, new: Option<Value>) {
    let (name, new) = match path.split_once('.') {
        None => (path, new),
        Some((name, rest)) => {
            let mut inner =
                object.get(name).and_then(Value::as_object).cloned().unwrap_or_default();
            set_member(&mut inner, rest, new);
            (name, (!inner.is_empty()).then_some(Value::Object(inner)))
        }
    };
    match new {
        Some(value) => object.insert(name.to_owned(), value),
        None => object.remove(name),
    };
}

/// A document as the editor shows it.
pub(crate) fn to_json<T: serde::Serialize>(document: &T) -> String {
    serde_json::to_string_pretty(document).expect("plain fields always become JSON")
}

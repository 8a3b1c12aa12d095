//! Templates: JSON in which strings refer to fields, variables, the caller and the event.
//!
//! A template is parsed when the schema is loaded. Evaluation is a single pass: text that comes
//! from a value is never searched for references.

mod error;
mod reference;
#[cfg(test)]
mod tests;
mod text;

use std::sync::Arc;

pub use self::error::{EvalError, TemplateError};
pub use self::reference::{
    Accessor, Bindings, Reference, Slice, Source, is_field_name, is_identifier,
};
pub use self::text::{MAX_KEY_BYTES, MAX_PATH_BYTES, Part, Text, check_key};
pub(crate) use self::text::{URL_COMPONENT, is_dot_segment};
use crate::value::{MAX_DEPTH, Value};

/// A parsed JSON template.
#[derive(Clone, Debug, PartialEq)]
pub enum Template {
    /// A value without references.
    Constant(Value),
    /// A string that is exactly one reference. It keeps the value's type, and is `null` if absent.
    Reference(Reference),
    /// A string with references among other text.
    Text(Text),
    /// An array with references. An optional reference that is absent is left out.
    List(Vec<Template>),
    /// An object with references. An optional reference that is absent is left out.
    Object(Vec<TemplateMember>),
}

/// A member of an object template. Its name is literal.
#[derive(Clone, Debug, PartialEq)]
pub struct TemplateMember {
    /// The name.
    pub name: Arc<str>,
    /// The value.
    pub value: Template,
}

impl Template {
    /// Parses every string in `json`.
    pub fn parse(json: &serde_json::Value) -> Result<Self, TemplateError> {
        let template = match json {
            serde_json::Value::String(source) => return Ok(Text::parse(source)?.into()),
            serde_json::Value::Array(items) => {
                Self::List(items.iter().map(Self::parse).collect::<Result<_, _>>()?)
            }
            serde_json::Value::Object(members) => {
                let members = members.iter().map(|(name, value)| {
                    Ok(TemplateMember { name: name.as_str().into(), value: Self::parse(value)? })
                });
                Self::Object(members.collect::<Result<_, TemplateError>>()?)
            }
            scalar => Self::Constant(Value::from_json(scalar)),
        };
        Ok(template.folded())
    }

    /// The value, if the template has no references.
    pub fn constant(&self) -> Option<&Value> {
        if let Self::Constant(value) = self { Some(value) } else { None }
    }

    /// The members, if the template is written as an object, with or without references.
    pub fn members(&self) -> Option<Vec<TemplateMember>> {
        match self {
            Self::Object(members) => Some(members.clone()),
            Self::Constant(Value::Object(members)) => {
                let members = members.iter().map(|(name, value)| TemplateMember {
                    name: name.into(),
                    value: Self::Constant(value.clone()),
                });
                Some(members.collect())
            }
            _ => None,
        }
    }

    /// Every reference, in order.
    pub fn references(&self) -> Vec<&Reference> {
        match self {
            Self::Constant(_) => Vec::new(),
            Self::Reference(reference) => vec![reference],
            Self::Text(text) => text.references(),
            Self::List(items) => items.iter().flat_map(Self::references).collect(),
            Self::Object(members) => {
                members.iter().flat_map(|member| member.value.references()).collect()
            }
        }
    }

    /// Computes a value whose [`Value::size`] is at most `max_bytes`.
    pub fn eval(&self, bindings: &impl Bindings, max_bytes: usize) -> Result<Value, EvalError> {
        let too_large = EvalError::TooLarge { limit: max_bytes };
        match self.build(bindings, &mut { max_bytes }) {
            Err(EvalError::TooLarge { .. }) => Err(too_large),
            Ok(value) if value.size() > max_bytes => Err(too_large),
            Ok(value) if value.depth() > MAX_DEPTH => Err(EvalError::TooDeep),
            result => result,
        }
    }

    /// `budget` is charged for each leaf, so that evaluation stops before it allocates too much.
    fn build(&self, bindings: &impl Bindings, budget: &mut usize) -> Result<Value, EvalError> {
        let leaf = match self {
            Self::Constant(value) => value.clone(),
            Self::Reference(reference) => reference.resolve(bindings),
            Self::Text(text) => text.eval(bindings, *budget)?.into(),
            Self::List(items) => {
                let mut values = Vec::with_capacity(items.len());
                for item in items {
                    values.extend(item.build_present(bindings, budget)?);
                }
                return Ok(Value::list(values));
            }
            Self::Object(members) => {
                let mut values = Vec::with_capacity(members.len());
                for member in members {
                    let value = member.value.build_present(bindings, budget)?;
                    values.extend(value.map(|value| (Arc::clone(&member.name), value)));
                }
                return Ok(Value::object(values));
            }
        };
        if !leaf.is_null() {
            *budget =
                budget.checked_sub(leaf.size()).ok_or(EvalError::TooLarge { limit: *budget })?;
        }
        Ok(leaf)
    }

    fn build_present(
        &self,
        bindings: &impl Bindings,
        budget: &mut usize,
    ) -> Result<Option<Value>, EvalError> {
        let value = self.build(bindings, budget)?;
        let is_optional = matches!(self, Self::Reference(reference) if reference.optional);
        Ok((!(is_optional && value.is_null())).then_some(value))
    }

    /// Turns a container of constants into a constant, which evaluates without allocating.
    fn folded(self) -> Self {
        let constant = match &self {
            Self::List(items) => items
                .iter()
                .map(|item| item.constant().cloned())
                .collect::<Option<_>>()
                .map(Value::List),
            Self::Object(members) => members
                .iter()
                .map(|member| Some((Arc::clone(&member.name), member.value.constant()?.clone())))
                .collect::<Option<_>>()
                .map(Value::Object),
            _ => None,
        };
        constant.map_or(self, Self::Constant)
    }
}

impl From<Text> for Template {
    fn from(text: Text) -> Self {
        if let Some(literal) = text.literal() {
            Self::Constant(literal.into())
        } else if let Some(reference) = text.as_reference() {
            Self::Reference(reference.clone())
        } else {
            Self::Text(text)
        }
    }
}

/// A short form for descriptions: a container shows only its first level.
impl std::fmt::Display for Template {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Constant(value) => {
                out.write_str(&serde_json::to_string(value).unwrap_or_default())
            }
            Self::Reference(reference) => write!(out, "{reference}"),
            Self::Text(text) => write!(out, "\"{text}\""),
            Self::List(items) => write!(out, "an array of {}", items.len()),
            Self::Object(members) => {
                let names: Vec<&str> = members.iter().map(|member| &*member.name).collect();
                write!(out, "an object with {}", names.join(", "))
            }
        }
    }
}

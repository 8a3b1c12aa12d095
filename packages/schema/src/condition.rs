//! The `when` of a step: a predicate over templates.

use std::fmt;

use crate::template::{Bindings, EvalError, Reference, Template, TemplateError};
use crate::value::Value;

/// A parsed `when`.
#[derive(Clone, Debug, PartialEq)]
pub enum Condition {
    /// Both values are equal. Types are not converted.
    Equals(Template, Template),
    /// The value is null or absent.
    IsNull(Template),
    /// The value is neither null nor absent.
    IsNotNull(Template),
    /// The value is absent, `null`, `""`, `[]` or `{}`.
    IsEmpty(Template),
    /// The first value equals no item of the second, an array.
    NotIn(Template, Template),
    /// Every condition holds.
    All(Vec<Condition>),
    /// At least one condition holds.
    Any(Vec<Condition>),
    /// The condition does not hold.
    Not(Box<Condition>),
}

/// A mistake in a `when`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConditionError {
    /// It is not an object with one member.
    #[error("a condition must be an object with exactly one predicate")]
    NotOnePredicate,
    /// The predicate does not exist.
    #[error("unknown predicate '{0}'")]
    UnknownPredicate(String),
    /// The operands have the wrong shape.
    #[error("'{predicate}' takes {expected}")]
    Operands {
        /// The predicate.
        predicate: String,
        /// What it takes.
        expected: &'static str,
    },
    /// An operand is not a valid template.
    #[error(transparent)]
    Template(#[from] TemplateError),
}

impl ConditionError {
    /// What the author of the schema should do.
    pub fn remedy(&self) -> &'static str {
        match self {
            Self::NotOnePredicate | Self::UnknownPredicate(_) => {
                "Use one of equals, is_null, is_not_null, is_empty and not_in; \
                 combine them with all, any and not"
            }
            Self::Operands { .. } => {
                r#"Write {"equals": [a, b]}, {"not_in": [a, [b, c]]} or {"all": [condition, …]}"#
            }
            Self::Template(error) => error.remedy(),
        }
    }
}

impl Condition {
    /// Parses the value of `when`.
    pub fn parse(json: &serde_json::Value) -> Result<Self, ConditionError> {
        let only = json.as_object().filter(|members| members.len() == 1);
        let (predicate, operand) = only
            .and_then(|members| members.iter().next())
            .ok_or(ConditionError::NotOnePredicate)?;
        let takes = |expected| ConditionError::Operands { predicate: predicate.clone(), expected };
        let operands = operand.as_array().map_or(&[][..], Vec::as_slice);
        let nested = || operands.iter().map(Self::parse).collect::<Result<Vec<_>, _>>();
        Ok(match (predicate.as_str(), operands) {
            ("is_null", _) => Self::IsNull(Template::parse(operand)?),
            ("is_not_null", _) => Self::IsNotNull(Template::parse(operand)?),
            ("is_empty", _) => Self::IsEmpty(Template::parse(operand)?),
            ("equals", [a, b]) => Self::Equals(Template::parse(a)?, Template::parse(b)?),
            ("equals", _) => return Err(takes("an array of two values")),
            ("not_in", [value, list]) => match Template::parse(list)? {
                parsed if list.is_array() || matches!(parsed, Template::Reference(_)) => {
                    Self::NotIn(Template::parse(value)?, parsed)
                }
                _ => return Err(takes("an array as its second operand")),
            },
            ("not_in", _) => return Err(takes("an array of a value and an array")),
            ("all" | "any", []) => return Err(takes("a non-empty array of conditions")),
            ("all", _) => Self::All(nested()?),
            ("any", _) => Self::Any(nested()?),
            ("not", _) => Self::Not(Box::new(Self::parse(operand)?)),
            _ => return Err(ConditionError::UnknownPredicate(predicate.clone())),
        })
    }

    /// Every reference, in order.
    pub fn references(&self) -> Vec<&Reference> {
        match self {
            Self::IsNull(value) | Self::IsNotNull(value) | Self::IsEmpty(value) => {
                value.references()
            }
            Self::Equals(a, b) | Self::NotIn(a, b) => [a.references(), b.references()].concat(),
            Self::All(parts) | Self::Any(parts) => {
                parts.iter().flat_map(Self::references).collect()
            }
            Self::Not(inner) => inner.references(),
        }
    }

    /// Whether the condition holds. Each operand is limited to `max_bytes`, and all of them
    /// together to twice that, which bounds the work.
    pub fn eval(&self, bindings: &impl Bindings, max_bytes: usize) -> Result<bool, EvalError> {
        self.holds(&mut Operands { bindings, max_bytes, used: 0 })
    }

    fn holds(&self, operands: &mut Operands<'_, impl Bindings>) -> Result<bool, EvalError> {
        Ok(match self {
            Self::Equals(a, b) => operands.eval(a)? == operands.eval(b)?,
            Self::IsNull(value) => operands.peek(value)?.is_null(),
            Self::IsNotNull(value) => !operands.peek(value)?.is_null(),
            Self::IsEmpty(value) => operands.peek(value)?.is_empty(),
            Self::NotIn(value, list) => match operands.eval(list)? {
                Value::List(items) => !items.contains(&operands.eval(value)?),
                Value::Null => true,
                other => {
                    let reference = list.to_string();
                    return Err(EvalError::WrongType {
                        reference,
                        found: other.kind(),
                        expected: "an array",
                    });
                }
            },
            Self::All(parts) => !Self::any_is(false, parts, operands)?,
            Self::Any(parts) => Self::any_is(true, parts, operands)?,
            Self::Not(inner) => !inner.holds(operands)?,
        })
    }

    fn any_is(
        wanted: bool,
        parts: &[Self],
        operands: &mut Operands<'_, impl Bindings>,
    ) -> Result<bool, EvalError> {
        for part in parts {
            if part.holds(operands)? == wanted {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

struct Operands<'a, B> {
    bindings: &'a B,
    max_bytes: usize,
    used: usize,
}

impl<B: Bindings> Operands<'_, B> {
    fn eval(&mut self, template: &Template) -> Result<Value, EvalError> {
        let value = template.eval(self.bindings, self.max_bytes)?;
        self.used = self.used.saturating_add(value.size());
        let limit = self.max_bytes.saturating_mul(2);
        if self.used > limit { Err(EvalError::TooLarge { limit }) } else { Ok(value) }
    }

    /// For predicates that do not look inside the value, a plain reference costs nothing.
    fn peek(&mut self, template: &Template) -> Result<Value, EvalError> {
        match template {
            Template::Reference(plain) if plain.slice.is_none() => Ok(plain.resolve(self.bindings)),
            computed => self.eval(computed),
        }
    }
}

/// The condition in plain words.
impl fmt::Display for Condition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let joined = |parts: &[Self], word: &str| {
            parts.iter().map(ToString::to_string).collect::<Vec<_>>().join(word)
        };
        match self {
            Self::Equals(a, b) => write!(out, "{a} equals {b}"),
            Self::IsNull(value) => write!(out, "{value} is null"),
            Self::IsNotNull(value) => write!(out, "{value} is not null"),
            Self::IsEmpty(value) => write!(out, "{value} is empty"),
            Self::NotIn(value, list) => write!(out, "{value} is not in {list}"),
            Self::All(parts) => write!(out, "({})", joined(parts, " and ")),
            Self::Any(parts) => write!(out, "({})", joined(parts, " or ")),
            Self::Not(inner) => write!(out, "not ({inner})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn eval(condition: &serde_json::Value) -> Result<bool, EvalError> {
        let fields = Value::from_json(&json!({"status": 200, "none": [], "name": "a"}));
        Condition::parse(condition).unwrap().eval(&fields, 100)
    }

    #[test]
    fn each_predicate_has_both_results() {
        let (yes, no) = (json!({"is_null": null}), json!({"is_null": 0}));
        for (predicate, holds, fails) in [
            ("equals", json!(["{status}", 200]), json!(["{status}", "200"])),
            ("is_null", json!("{absent.member}"), json!("{none}")),
            ("is_not_null", json!("{none}"), json!("{absent}")),
            ("is_empty", json!("{none}"), json!(false)),
            ("not_in", json!(["{status}", [404]]), json!(["a", ["b", "{name}"]])),
            ("all", json!([yes, yes]), json!([yes, no])),
            ("any", json!([no, yes]), json!([no, no])),
            ("not", no.clone(), yes.clone()),
        ] {
            assert_eq!(eval(&json!({predicate: holds})), Ok(true), "{predicate}");
            assert_eq!(eval(&json!({predicate: fails})), Ok(false), "{predicate}");
        }
    }

    #[test]
    fn mistakes_and_excessive_work_are_errors() {
        for json in [
            json!({}),
            json!({"is_null": 1, "is_empty": 1}),
            json!({"less": 1}),
            json!({"equals": [1]}),
            json!({"not_in": [1, "a"]}),
            json!({"all": []}),
            json!({"is_null": "{"}),
        ] {
            assert!(Condition::parse(&json).is_err(), "{json}");
        }
        assert!(matches!(
            eval(&json!({"not_in": [1, "{name}"]})),
            Err(EvalError::WrongType { .. })
        ));
        let many = json!({"all": vec![json!({"equals": ["{name}", "a"]}); 100]});
        assert_eq!(eval(&many), Err(EvalError::TooLarge { limit: 200 }));
    }
}

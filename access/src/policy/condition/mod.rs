//! Conditions: what else must be true of a request for a statement to apply.
//!
//! All conditions of a statement must hold. Within one condition, one of the wanted values must
//! match, or none of them if the operator is a negated one such as `StringNotEquals`.

mod operator;
mod test;

pub(super) use test::Test;

use operator::Operator;

use super::error::{PolicyError, Problem};
use super::glob::{MANY, ONE};
use super::json::Node;
use super::names::{ActionSet, Key, find_key};
use super::principal::Principal;
use super::request::{Context, Value};
use super::warning::Warnings;

/// How the values that a request has for one key are combined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Values {
    /// There is one.
    One,
    /// `ForAllValues`: each must pass; none at all is fine.
    All,
    /// `ForAnyValue`: one must pass.
    Any,
}

/// One key with the values that are wanted of it.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Condition {
    pub(super) key: Key,
    tag: Box<str>,
    pub(super) values: Values,
    /// `…IfExists`: holds if the request has no value.
    pub(super) if_exists: bool,
    /// `…Not…`: no wanted value may match.
    pub(super) negated: bool,
    pub(super) test: Test,
}

impl Condition {
    /// The conditions of a `Condition` element, in a statement about these actions. They may be
    /// about the claims of the issuers among `trusted`.
    pub(super) fn parse_all(
        node: Node<'_>,
        actions: ActionSet,
        trusted: &[Principal],
        variables: bool,
        warnings: &mut Warnings,
    ) -> Result<Vec<Self>, PolicyError> {
        let mut conditions = Vec::new();
        for block in node.fields()? {
            let operator = Operator::parse(&block.name).map_err(|why| block.key.error(why))?;
            let first = conditions.len();
            for field in block.value.fields()? {
                let (key, tag) = match find_key(&field.name) {
                    Err(_) if trusted.iter().any(|issuer| issuer.has_claim(&field.name)) => {
                        (Key::Claim, field.name.as_str().into())
                    }
                    found => found.map_err(|why| field.key.error(why))?,
                };
                // The names are compared without case, so the same key can be there twice.
                let twice = |other: &Self| other.key == key && other.tag.eq_ignore_ascii_case(&tag);
                if conditions[first..].iter().any(twice) {
                    return Err(field.key.error(Problem::Twice(field.name)));
                }
                let test = Test::parse(operator.compare, field.value, variables)?;
                if let Some(caveat) = key.caveat().or_else(|| key.caveat_for(actions)) {
                    let name = &field.name;
                    warnings.add(field.key, format!("the condition key {name:?} {caveat}"));
                }
                for pattern in test.patterns() {
                    pattern.warn_about_variables(field.value, warnings);
                }
                let Operator { values, if_exists, negated, .. } = operator;
                conditions.push(Self { key, tag, values, if_exists, negated, test });
            }
        }
        Ok(conditions)
    }

    /// Whether it holds for a request.
    pub(super) fn holds(&self, context: &Context<'_>) -> bool {
        let value = context.value(self.key, &self.tag);
        // A list without items, and for the set operators also an empty text, are no value.
        let is_null = match &value {
            Value::Absent => true,
            Value::List(items) => items.is_empty(),
            Value::Text(text) => self.values != Values::One && text.is_empty(),
            _ => false,
        };
        if let Test::Null(wanted) = self.test {
            return is_null == wanted;
        }
        if is_null {
            return self.if_exists
                || match self.values {
                    Values::One => self.negated,
                    Values::All => true,
                    Values::Any => false,
                };
        }
        let passes = |value: &Value<'_>| self.test.matches(value, context) != self.negated;
        let Value::List(items) = value else { return passes(&value) };
        let mut items = items.into_iter().map(|item| Value::optional(Some(item)));
        match self.values {
            Values::Any => items.any(|item| passes(&item)),
            Values::All => items.all(|item| passes(&item)),
            // Several values for an operator that expects one: one match is a match.
            Values::One => items.any(|item| self.test.matches(&item, context)) != self.negated,
        }
    }

    /// Its key, if it holds only for tokens that have this claim with certain values.
    pub(super) fn required_claim(&self) -> Option<&str> {
        let (Test::Text(patterns) | Test::TextInAnyCase(patterns)) = &self.test else {
            return None;
        };
        let holds_without_claim = self.negated || self.if_exists || self.values == Values::All;
        let is_specific = patterns.iter().all(|pattern| names_someone(&pattern.widest()));
        (self.key == Key::Claim && !holds_without_claim && is_specific).then_some(&self.tag)
    }

    /// The listing prefixes that it names, up to their first wildcard.
    pub(super) fn prefixes(&self, context: &Context<'_>) -> Vec<String> {
        let patterns = self.test.patterns().filter(|_| self.key == Key::Prefix);
        patterns.filter_map(|pattern| pattern.fixed_start(context)).collect()
    }

    /// Whether it is known if it holds before it is known what exactly a request asks for.
    pub(super) fn is_known_early(&self) -> bool {
        self.key.is_known_early() && self.test.is_known_early()
    }
}

/// Whether a pattern for a claim excludes an issuer's other customers. The subjects of GitHub and
/// GitLab have the owner after a fixed prefix, so `repo:*` and `repo:*/tool:*` do not. Nor does
/// `repo:*@*`: GitHub writes the owner of newer repositories as `NAME@ID`.
fn names_someone(pattern: &[u8]) -> bool {
    let prefixes = ["repo:", "project_path:"];
    let rest = prefixes.iter().find_map(|prefix| pattern.strip_prefix(prefix.as_bytes()));
    let owner = rest.and_then(|rest| rest.split(|byte| b"/:".contains(byte)).next());
    owner.unwrap_or(pattern).iter().any(|byte| ![MANY, ONE, b'@'].contains(byte))
}

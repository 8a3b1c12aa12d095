//! Conditions: what else must be true of a request for a statement to apply.
//!
//! All conditions of a statement must hold. Within one condition, one of the wanted values must
//! match, or none of them if the operator is a negated one such as `StringNotEquals`.

mod operator;
mod test;

pub(super) use test::Test;

use operator::Operator;

use super::action_list::ActionList;
use super::error::{PolicyError, Problem};
use super::json::Node;
use super::names::{Key, find_key};
use super::pattern::{Pattern, identifies_user};
use super::principal::{Principal, Reference};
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
        actions: &ActionList,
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
                actions.check_key(key, &field, warnings);
                for pattern in test.patterns() {
                    pattern.warn_about_variables(field.value, actions.all, warnings);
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

    /// Whether `other` surely holds whenever this one does. Wildcards are not compared.
    pub(super) fn implies(&self, other: &Self) -> bool {
        let (wide, narrow) = if self.negated { (self, other) } else { (other, self) };
        (self.key, &self.tag, self.values) == (other.key, &other.tag, other.values)
            && (self.if_exists, self.negated) == (other.if_exists, other.negated)
            && wide.test.includes(&narrow.test)
    }

    /// Whether it holds only for tokens that have a claim of this issuer, and each wanted pattern
    /// `is_specific` for that claim.
    pub(super) fn requires_claim(
        &self,
        issuer: &str,
        is_specific: fn(&str, &[u8]) -> bool,
    ) -> bool {
        let (Test::Text(patterns) | Test::TextInAnyCase(patterns)) = &self.test else {
            return false;
        };
        let holds_without_claim = self.negated || self.if_exists || self.values == Values::All;
        let claim = self.tag.strip_prefix(issuer).and_then(|rest| rest.strip_prefix(':'));
        self.key == Key::Claim
            && !holds_without_claim
            && claim.is_some_and(|claim| patterns.iter().all(|it| is_specific(claim, &it.widest())))
    }

    /// The callers that it names exactly.
    pub(super) fn references(&self) -> Vec<Reference> {
        let reference: fn(String) -> Option<Reference> = match self.key {
            Key::Username => |name| Some(Reference::UserName(name)),
            Key::PrincipalArn | Key::PrincipalAccount => {
                |text| Principal::parse(&text).ok().map(Reference::Principal)
            }
            _ => return Vec::new(),
        };
        self.test.fixed_texts().into_iter().filter_map(reference).collect()
    }

    /// Whether it selects certain users, or requires something else of each.
    pub(super) fn is_personal(&self) -> bool {
        let selects = || self.test.patterns().any(|pattern| !pattern.is_everything());
        (identifies_user(self.key) && !self.negated && selects())
            || self.test.patterns().any(Pattern::varies_by_user)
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

    /// Whether it has the same result for every version that one caller reads in the same way.
    pub(super) fn is_same_for_all_versions(&self) -> bool {
        let existing_tag = Key::Attribute(super::AttributeKey::ExistingObjectTag);
        self.key != Key::VersionId && self.key != existing_tag && self.test.is_known_early()
    }
}

//! The parameters of a call. Lists are flattened, as in `Tags.member.1.Key`.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use percent_encoding::percent_decode;

use super::error::QueryError;
use super::xml::fits_xml;

const COUNT_MAX: usize = 256;

pub(super) struct Params(BTreeMap<String, String>);

impl Params {
    /// Parses URL-encoded forms, in which each name may occur once.
    pub(super) fn parse(forms: &[&[u8]]) -> Result<Self, QueryError> {
        let mut all = BTreeMap::new();
        for form in forms {
            if !percent_decode(form).decode_utf8().is_ok_and(|text| text.chars().all(fits_xml)) {
                return Err(QueryError::validation(
                    "parameters must be UTF-8, without control characters",
                ));
            }
            for (name, value) in form_urlencoded::parse(form) {
                if all.insert(name.to_string(), value.into_owned()).is_some() {
                    return Err(QueryError::validation(format!("{name:.64} is given twice")));
                }
                if all.len() > COUNT_MAX {
                    return Err(QueryError::validation("there are too many parameters"));
                }
            }
        }
        // An item after a gap would be ignored, and it might have narrowed a permission.
        let params = Self(all);
        match params.0.keys().find(|name| params.is_out_of_sequence(name)) {
            Some(name) => Err(QueryError::validation(format!(
                "{name:.64}: number list items from 1, without gaps"
            ))),
            None => Ok(params),
        }
    }

    fn is_out_of_sequence(&self, name: &str) -> bool {
        let Some((list, rest)) = name.split_once(".member.") else { return false };
        let (number, field) = rest.split_at(rest.find('.').unwrap_or(rest.len()));
        match number.parse::<usize>().ok().filter(|parsed| parsed.to_string() == number) {
            None | Some(0) => true,
            Some(1) => false,
            Some(number) => !self.0.contains_key(&format!("{list}.member.{}{field}", number - 1)),
        }
    }

    pub(super) fn optional(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub(super) fn required(&self, name: &str) -> Result<&str, QueryError> {
        self.optional(name).ok_or_else(|| QueryError::validation(format!("{name} is required")))
    }

    pub(super) fn number(
        &self,
        name: &str,
        range: RangeInclusive<u64>,
    ) -> Result<Option<u64>, QueryError> {
        let Some(text) = self.optional(name) else { return Ok(None) };
        let number = text.parse::<u64>().ok().filter(|number| range.contains(number));
        number.map(Some).ok_or_else(|| {
            QueryError::validation(format!(
                "{name} must be a number from {} to {}",
                range.start(),
                range.end()
            ))
        })
    }

    pub(super) fn choice(&self, name: &str, values: &[&str]) -> Result<Option<&str>, QueryError> {
        match self.optional(name) {
            Some(value) if !values.contains(&value) => {
                Err(QueryError::validation(format!("{name} must be one of {}", values.join(", "))))
            }
            value => Ok(value),
        }
    }

    pub(super) fn flag(&self, name: &str) -> Result<bool, QueryError> {
        Ok(self.choice(name, &["true", "false"])? == Some("true"))
    }

    /// One field, such as `.Key`, of each item of a list; with an empty field, the items themselves.
    pub(super) fn members(&self, list: &str, field: &str) -> Vec<&str> {
        (1..=COUNT_MAX)
            .map_while(|number| self.optional(&format!("{list}.member.{number}{field}")))
            .collect()
    }

    /// Fails if one of these unsupported parameters or lists has a value.
    pub(super) fn reject(&self, names: &[&str]) -> Result<(), QueryError> {
        let given = self.0.iter().filter(|(_, value)| !value.is_empty());
        let mut stems = given.filter_map(|(name, _)| name.split('.').next());
        match stems.find(|stem| names.contains(stem)) {
            Some(name) => Err(QueryError::validation(format!(
                "{name} is not supported: send the request without it"
            ))),
            None => Ok(()),
        }
    }
}

//! The operations that parse and validate a request.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use coffer_repo_schema::json_schema::Invalid;
use coffer_repo_schema::{EntityId, JsonSchema, Template, Value};
use percent_encoding::percent_decode_str;

use super::grant::invalid_field;
use super::state::{ParsedBody, Run, Source, check};
use crate::failure::{Failure, Kind, quoted};

impl<'r> Run<'r> {
    pub(super) fn parse_query(&mut self, out: &'r str) -> Result<(), Failure> {
        self.set(out, query_object(self.request().query)?);
        Ok(())
    }

    pub(super) async fn parse_json(&mut self, out: &'r str) -> Result<(), Failure> {
        let value = match &self.transfers.parsed {
            Some(parsed) => parsed.value.clone(),
            None => self.receive_json().await?,
        };
        self.progress.variables.body = value.clone();
        self.set(out, value);
        Ok(())
    }

    async fn receive_json(&mut self) -> Result<Value, Failure> {
        let limits = self.context.schema().limits;
        self.turn = None;
        let bytes = match self.transfers.request.take() {
            Some(body) => {
                body.read_json(limits.max_json_bytes, limits.max_request_body_bytes).await?
            }
            None => self.open(&Source::Request).await?.read_json(limits.max_json_bytes).await?,
        };
        let value = Value::parse(&bytes).map_err(|error| {
            Failure::invalid(format!("the body is {error}")).coded("INVALID_JSON")
        })?;
        self.transfers.parsed = Some(ParsedBody { bytes, value: value.clone() });
        Ok(value)
    }

    pub(super) fn normalize_entity(&mut self, entity: EntityId) -> Result<(), Failure> {
        let entity = &self.context.schema()[entity].entity;
        entity.normalize(self.progress.variables.fields_of(entity)).map_err(|it| invalid_field(&it))
    }

    pub(super) fn validate_entity(&mut self, entity: EntityId) -> Result<(), Failure> {
        let entity = &self.context.schema()[entity].entity;
        entity.validate(self.progress.variables.fields_of(entity)).map_err(|it| invalid_field(&it))
    }

    pub(super) fn validate_json(
        &self,
        schema: &JsonSchema,
        value: &Template,
    ) -> Result<(), Failure> {
        schema.validate(&self.eval(value)?).map_err(|error| match error {
            Invalid::Mismatch(message) => Failure::invalid(message).coded("VALIDATION_ERROR"),
            Invalid::NotJson => self.fault(check::VALUE, error),
            Invalid::TooLarge => self.failure(Kind::TooLarge, check::LIMIT, error),
        })
    }
}

/// A query parameter, or those whose names have the same part before the first dot.
enum Parameter {
    Single(Value),
    Group(BTreeMap<String, Value>),
}

/// `a=1&label.os=linux` becomes `{"a": "1", "label": {"os": "linux"}}`. Repeated names are rejected,
/// because a proxy in front may have checked another occurrence than the one that would be used.
fn query_object(query: &str) -> Result<Value, Failure> {
    if percent_decode_str(query).decode_utf8().is_err() {
        return Err(Failure::invalid("the query string is not UTF-8"));
    }
    let mut parameters = BTreeMap::new();
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        let value = Value::from(&*value);
        let is_new = match name.split_once('.') {
            Some((group, member)) => {
                let group = parameters.entry(group.to_owned());
                match group.or_insert_with(|| Parameter::Group(BTreeMap::new())) {
                    Parameter::Group(members) => members.insert(member.to_owned(), value).is_none(),
                    Parameter::Single(_) => false,
                }
            }
            None => match parameters.entry(name.to_string()) {
                Entry::Vacant(entry) => {
                    entry.insert(Parameter::Single(value));
                    true
                }
                Entry::Occupied(_) => false,
            },
        };
        if !is_new {
            let message = format!("the query parameter {} is given twice", quoted(&name));
            return Err(Failure::invalid(message));
        }
    }
    Ok(Value::object(parameters.into_iter().map(|(name, parameter)| match parameter {
        Parameter::Single(value) => (name, value),
        Parameter::Group(members) => (name, Value::object(members)),
    })))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn dotted_parameters_are_grouped_by_one_level() {
        let parsed = query_object("a=1&b&label.os=li+nux&label.x.y=%C3%A9").expect("valid");
        let expected = json!({"a": "1", "b": "", "label": {"os": "li nux", "x.y": "é"}});
        assert_eq!(parsed, Value::from_json(&expected));
    }

    #[test]
    fn ambiguous_queries_are_rejected() {
        for query in ["a=1&a=2", "a=1&a.b=2", "a.b=1&a=2", "a.b=1&a.b=2", "a=%ff"] {
            assert!(query_object(query).is_err(), "{query}");
        }
    }
}

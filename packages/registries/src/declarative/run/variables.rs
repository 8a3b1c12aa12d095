//! The values that templates and conditions refer to.

use coffer_repo_schema::template::Source;
use coffer_repo_schema::value::Fields;
use coffer_repo_schema::{Bindings, Entity, Value};
use hyper::HeaderMap;

use super::context::{Context, Trigger};

/// Cheap to clone, which is how a transaction is rerun from its beginning.
#[derive(Clone)]
pub(super) struct Variables<'r> {
    context: &'r Context<'r>,
    /// The path's fields, and those that an entity step has taken over from `body`.
    fields: Fields,
    /// The JSON body or the event's payload. Its members are fields too, but never hide `fields`.
    pub(super) body: Value,
    /// A list, because a pipeline has few variables.
    outputs: Vec<Output<'r>>,
    /// The bytes of all values that the steps have produced.
    pub(super) memory: usize,
}

#[derive(Clone)]
struct Output<'r> {
    name: &'r str,
    value: Value,
}

impl<'r> Variables<'r> {
    pub(super) fn new(context: &'r Context<'r>, fields: Fields) -> Self {
        Self { context, fields, body: Value::Null, outputs: Vec::new(), memory: 0 }
    }

    pub(super) fn set(&mut self, name: &'r str, value: impl Into<Value>) {
        let value = value.into();
        self.count(&value);
        match self.outputs.iter_mut().find(|output| output.name == name) {
            Some(output) => output.value = value,
            None => self.outputs.push(Output { name, value }),
        }
    }

    /// Counts a value that the request keeps, in a variable or elsewhere.
    pub(super) fn count(&mut self, value: &Value) {
        self.memory = self.memory.saturating_add(value.memory());
    }

    /// The fields, including every member of the body that `entity` declares.
    pub(super) fn fields_of(&mut self, entity: &Entity) -> &mut Fields {
        for field in &entity.fields {
            if let Some(value) = self.body.get(&field.name) {
                self.fields.entry(field.name.clone()).or_insert_with(|| value.clone());
            }
        }
        &mut self.fields
    }
}

impl Bindings for Variables<'_> {
    fn get(&self, source: &Source) -> Option<Value> {
        match (source, &self.context.trigger) {
            (Source::Field(name), _) => {
                self.fields.get(name).or_else(|| self.body.get(name)).cloned()
            }
            (Source::Variable(name), _) => {
                let output = self.outputs.iter().find(|output| output.name == name)?;
                Some(output.value.clone())
            }
            (Source::Principal, Trigger::Request(request)) => {
                Some(Value::object([("sub", request.asker.name().into())]))
            }
            (Source::Header(name), Trigger::Request(request)) => {
                header_value(request.headers, name)
            }
            (Source::Event, Trigger::Event { event, .. }) => Some(event.clone()),
            _ => None,
        }
    }
}

/// A header as text. Repeated headers are joined by commas, as in RFC 9110, section 5.3.
pub(super) fn header_value(headers: &HeaderMap, name: &str) -> Option<Value> {
    let values = headers.get_all(name).iter().map(|it| String::from_utf8_lossy(it.as_bytes()));
    let values: Vec<_> = values.collect();
    (!values.is_empty()).then(|| values.join(", ").into())
}

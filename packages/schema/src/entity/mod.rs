//! Entities: the types, normalizers and constraints of named fields.
//!
//! This is the only place where fields are normalized and validated, so routes, authorization and
//! management commands agree on every name and report the same errors.

#[cfg(test)]
mod tests;

use std::borrow::Cow;

use regex::{Regex, RegexBuilder};
use serde_json::{Map, Value as Json};

use crate::pattern;
use crate::template::is_field_name;
use crate::value::{Fields, Value};

/// The longest value of a field, before and during normalization.
pub const MAX_FIELD_BYTES: usize = 4096;

const MAX_FIELDS: usize = 64;
const MAX_CONSTRAINTS: usize = 64;
/// For all constraints together; see [`pattern::positions`].
const MAX_POSITIONS: usize = 8192;
const MAX_NORMALIZERS: usize = 8;
const MAX_REPLACEMENT_BYTES: usize = 16;

/// A compiled entry of `entities`.
#[derive(Debug)]
pub struct Entity {
    /// The fields, sorted by name.
    pub fields: Vec<Field>,
    /// The fields that identify an instance.
    pub primary_key: Vec<String>,
}

/// One field of an entity.
#[derive(Debug)]
pub struct Field {
    /// Its key in `fields`.
    pub name: String,
    /// What it means.
    pub description: String,
    /// The type of its values.
    pub kind: FieldType,
    /// Whether it may be null or empty.
    pub optional: bool,
    /// Applied in order.
    pub normalizers: Vec<Normalizer>,
    /// All must hold.
    pub constraints: Vec<Constraint>,
}

/// The `type` of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldType {
    /// Text.
    String,
    /// A 64-bit integer. Normalizing converts decimal text.
    Integer,
    /// Normalizing converts the text `true` and `false`.
    Boolean,
}

/// An entry of a field's `normalize`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Normalizer {
    /// `trim`: removes white space at both ends.
    Trim,
    /// `lower`: converts to lowercase.
    Lower,
    /// `replace:FROM:TO`: replaces every occurrence.
    Replace {
        /// Never empty.
        from: String,
        /// May be empty.
        to: String,
    },
}

/// An entry of `constraints`.
#[derive(Debug)]
pub struct Constraint {
    /// Must match somewhere in the value.
    pub regex: Regex,
    /// Whether a null or empty value is exempt.
    pub when_present: bool,
}

/// A mistake in the definition of an entity.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct EntityError {
    /// Where it is below the entity, such as `.constraints[0].regex`.
    pub path: String,
    /// What is wrong.
    pub message: String,
    /// What the author of the schema should do.
    pub remedy: &'static str,
}

/// A field's value is not acceptable (400 `VALIDATION_ERROR`).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the field '{field}' {violation}")]
pub struct FieldError {
    /// The field's name.
    pub field: String,
    /// What is wrong with its value.
    pub violation: Violation,
}

/// What is wrong with a field's value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Violation {
    /// It is null or empty, and not optional.
    #[error("must not be empty")]
    Empty,
    /// It has another type.
    #[error("must be of type {}", .0.name())]
    WrongType(FieldType),
    /// It is longer than [`MAX_FIELD_BYTES`].
    #[error("is longer than {MAX_FIELD_BYTES} bytes")]
    TooLong,
    /// It does not match this pattern.
    #[error("must match {0}")]
    Mismatch(String),
    /// Normalizing it twice gives another result than normalizing it once. A caller could then be
    /// authorized for one name and reach another.
    #[error("has no stable normal form")]
    Unstable,
}

impl Entity {
    /// Compiles a definition, and reports all of its mistakes.
    pub fn compile(definition: &Json) -> Result<Self, Vec<EntityError>> {
        let mut compiler = Compiler::default();
        let entity = compiler.entity(definition);
        entity.filter(|_| compiler.errors.is_empty()).ok_or(compiler.errors)
    }

    /// The field with this name.
    pub fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// The number of compiled regular expressions.
    pub fn patterns(&self) -> usize {
        self.fields.iter().map(|field| field.constraints.len()).sum()
    }

    /// Normalizes those of `fields` that the entity defines. Doing so again changes nothing.
    pub fn normalize(&self, fields: &mut Fields) -> Result<(), FieldError> {
        for field in &self.fields {
            if let Some(value) = fields.get_mut(&field.name) {
                field.normalize(value)?;
            }
        }
        Ok(())
    }

    /// Validates those of `fields` that the entity defines. A field that the route does not bind
    /// is skipped, even if it is not optional.
    pub fn validate(&self, fields: &Fields) -> Result<(), FieldError> {
        self.fields.iter().try_for_each(|field| {
            fields.get(&field.name).map_or(Ok(()), |value| field.validate(value))
        })
    }
}

impl Field {
    /// Applies the normalizers to a string, and converts it to the field's type if possible.
    pub fn normalize(&self, value: &mut Value) -> Result<(), FieldError> {
        let Some(text) = value.as_str() else { return Ok(()) };
        let normal = self.normal_form(text)?;
        let is_changed = normal != text;
        if is_changed && self.normal_form(&normal)? != normal {
            return Err(self.error(Violation::Unstable));
        }
        if let Some(new) =
            self.kind.convert(&normal).or_else(|| is_changed.then(|| (*normal).into()))
        {
            *value = new;
        }
        Ok(())
    }

    /// Checks the type and the constraints.
    pub fn validate(&self, value: &Value) -> Result<(), FieldError> {
        let is_absent = value.is_null() || value.as_str() == Some("");
        if is_absent && !self.optional {
            return Err(self.error(Violation::Empty));
        }
        if !is_absent && !self.kind.admits(value) {
            return Err(self.error(Violation::WrongType(self.kind)));
        }
        let text = value.to_text().unwrap_or_default();
        if text.len() > MAX_FIELD_BYTES {
            return Err(self.error(Violation::TooLong));
        }
        let fails =
            |rule: &&Constraint| !((is_absent && rule.when_present) || rule.regex.is_match(&text));
        match self.constraints.iter().find(fails) {
            Some(rule) => Err(self.error(Violation::Mismatch(rule.regex.as_str().to_owned()))),
            None => Ok(()),
        }
    }

    fn normal_form<'a>(&self, text: &'a str) -> Result<Cow<'a, str>, FieldError> {
        let within = |text: Cow<'a, str>| {
            if text.len() > MAX_FIELD_BYTES {
                Err(self.error(Violation::TooLong))
            } else {
                Ok(text)
            }
        };
        self.normalizers.iter().try_fold(within(text.into())?, |text, normalizer| {
            within(normalizer.apply(&text).map_or(text, Cow::Owned))
        })
    }

    fn error(&self, violation: Violation) -> FieldError {
        FieldError { field: self.name.clone(), violation }
    }
}

impl FieldType {
    const ALL: [Self; 3] = [Self::String, Self::Integer, Self::Boolean];

    /// Its name in a schema.
    pub fn name(self) -> &'static str {
        match self {
            Self::String => "string",
            Self::Integer => "integer",
            Self::Boolean => "boolean",
        }
    }

    fn convert(self, text: &str) -> Option<Value> {
        match self {
            Self::String => None,
            Self::Integer => text.parse::<i64>().ok().map(Value::from),
            Self::Boolean => text.parse::<bool>().ok().map(Value::from),
        }
    }

    fn admits(self, value: &Value) -> bool {
        match value {
            Value::String(text) => self == Self::String || self.convert(text).is_some(),
            Value::Number(number) => self == Self::Integer && number.is_i64(),
            Value::Bool(_) => self == Self::Boolean,
            _ => false,
        }
    }
}

impl Normalizer {
    fn parse(text: &str) -> Option<Self> {
        match text {
            "trim" => Some(Self::Trim),
            "lower" => Some(Self::Lower),
            _ => {
                let (from, to) = text.strip_prefix("replace:")?.split_once(':')?;
                (!from.is_empty() && from.len().max(to.len()) <= MAX_REPLACEMENT_BYTES)
                    .then(|| Self::Replace { from: from.to_owned(), to: to.to_owned() })
            }
        }
    }

    /// `None` if the text stays as it is, which is the common case.
    fn apply(&self, text: &str) -> Option<String> {
        match self {
            Self::Trim => (text.trim().len() < text.len()).then(|| text.trim().to_owned()),
            Self::Lower => text
                .bytes()
                .any(|byte| byte.is_ascii_uppercase() || !byte.is_ascii())
                .then(|| text.to_lowercase()),
            Self::Replace { from, to } => {
                text.contains(from.as_str()).then(|| text.replace(from, to))
            }
        }
    }
}

/// The normalizer as written in a schema.
impl std::fmt::Display for Normalizer {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Trim => out.write_str("trim"),
            Self::Lower => out.write_str("lower"),
            Self::Replace { from, to } => write!(out, "replace:{from}:{to}"),
        }
    }
}

/// Reads a definition and collects its mistakes.
#[derive(Default)]
struct Compiler {
    errors: Vec<EntityError>,
}

impl Compiler {
    fn entity(&mut self, json: &Json) -> Option<Entity> {
        let definition = self.object(json, "", &["fields", "primary_key", "constraints"])?;
        let listed = definition.get("fields").and_then(Json::as_object);
        let listed = listed.filter(|fields| (1..=MAX_FIELDS).contains(&fields.len()));
        let message = format!("an entity needs an object of 1 to {MAX_FIELDS} fields");
        let listed = self.require(
            listed,
            ".fields",
            message,
            r#"Write "fields": {"name": {"type": "string"}}"#,
        )?;
        let mut fields: Vec<Field> =
            listed.iter().map(|(name, json)| self.field(name, json)).collect();
        fields.sort_by(|a, b| a.name.cmp(&b.name));

        let mut primary_key = Vec::new();
        for (at, name) in self.array(definition, "", "primary_key", MAX_FIELDS).iter().enumerate() {
            let field = self.find_field(&mut fields, Some(name), &format!(".primary_key[{at}]"));
            primary_key.extend(field.map(|field| field.name.clone()));
        }
        for (at, json) in
            self.array(definition, "", "constraints", MAX_CONSTRAINTS).iter().enumerate()
        {
            self.constraint(&mut fields, json, &format!(".constraints[{at}]"));
        }
        let constraints = fields.iter().flat_map(|field| &field.constraints);
        let positions = constraints.map(|rule| pattern::positions(rule.regex.as_str()));
        if positions.fold(0, usize::saturating_add) > MAX_POSITIONS {
            let message = format!("the patterns expand to more than {MAX_POSITIONS} characters");
            self.report(".constraints", message, "Use fewer or smaller counted repetitions");
        }
        Some(Entity { fields, primary_key })
    }

    fn field(&mut self, name: &str, json: &Json) -> Field {
        let path = format!(".fields.{name}");
        if !is_field_name(name) {
            let remedy = "Use letters, digits and _, and none of principal, event and request";
            self.report(&path, format!("'{name}' cannot be the name of a field"), remedy);
        }
        let empty = Map::new();
        let definition =
            self.object(json, &path, &["type", "optional", "normalize"]).unwrap_or(&empty);
        let kind = definition.get("type").map_or(Some(FieldType::String), |written| {
            FieldType::ALL.into_iter().find(|kind| written == kind.name())
        });
        let kind = self.require(
            kind,
            &format!("{path}.type"),
            "unknown type",
            "Use string, integer or boolean",
        );
        let mut normalizers = Vec::new();
        for (at, json) in
            self.array(definition, &path, "normalize", MAX_NORMALIZERS).iter().enumerate()
        {
            normalizers.extend(self.require(
                json.as_str().and_then(Normalizer::parse),
                &format!("{path}.normalize[{at}]"),
                "unknown normalizer",
                "Use trim, lower or replace:FROM:TO, with at most 16 bytes each for FROM and TO",
            ));
        }
        Field {
            name: name.to_owned(),
            description: definition
                .get("description")
                .and_then(Json::as_str)
                .unwrap_or_default()
                .to_owned(),
            kind: kind.unwrap_or(FieldType::String),
            optional: self.flag(definition, &path, "optional"),
            normalizers,
            constraints: Vec::new(),
        }
    }

    fn constraint(&mut self, fields: &mut [Field], json: &Json, path: &str) {
        let Some(definition) = self.object(json, path, &["field", "regex", "when_present"]) else {
            return;
        };
        let field = self.find_field(fields, definition.get("field"), &format!("{path}.field"));
        let when_present = self.flag(definition, path, "when_present");
        match (compile_regex(definition.get("regex")), field) {
            (Ok(regex), Some(field)) => field.constraints.push(Constraint { regex, when_present }),
            (Ok(_), None) => {}
            (Err(message), _) => self.report(&format!("{path}.regex"), message, pattern::REMEDY),
        }
    }

    fn find_field<'a>(
        &mut self,
        fields: &'a mut [Field],
        name: Option<&Json>,
        path: &str,
    ) -> Option<&'a mut Field> {
        let name = name.and_then(Json::as_str).unwrap_or_default();
        let field = fields.iter_mut().find(|field| field.name == name);
        self.require(
            field,
            path,
            format!("the entity has no field '{name}'"),
            "Name one of its fields",
        )
    }

    fn object<'a>(
        &mut self,
        json: &'a Json,
        path: &str,
        known: &[&str],
    ) -> Option<&'a Map<String, Json>> {
        let members =
            self.require(json.as_object(), path, "expected an object", "Write a JSON object")?;
        for name in members.keys().map(String::as_str) {
            if !known.contains(&name) && !matches!(name, "description" | "comment" | "examples") {
                let message = format!("unknown key '{name}'; known keys are {}", known.join(", "));
                self.report(
                    &format!("{path}.{name}"),
                    message,
                    "Remove the key, or correct its spelling",
                );
            }
        }
        Some(members)
    }

    fn array<'a>(
        &mut self,
        parent: &'a Map<String, Json>,
        path: &str,
        key: &str,
        most: usize,
    ) -> &'a [Json] {
        let Some(json) = parent.get(key) else { return &[] };
        let items = json.as_array().map(Vec::as_slice).filter(|items| items.len() <= most);
        let message = format!("expected an array of at most {most} items");
        self.require(items, &format!("{path}.{key}"), message, "Write a shorter JSON array")
            .unwrap_or_default()
    }

    fn flag(&mut self, parent: &Map<String, Json>, path: &str, key: &str) -> bool {
        let flag = parent.get(key).map_or(Some(false), Json::as_bool);
        self.require(flag, &format!("{path}.{key}"), "expected a boolean", "Write true or false")
            .unwrap_or_default()
    }

    fn require<T>(
        &mut self,
        found: Option<T>,
        path: &str,
        message: impl Into<String>,
        remedy: &'static str,
    ) -> Option<T> {
        if found.is_none() {
            self.report(path, message, remedy);
        }
        found
    }

    fn report(&mut self, path: &str, message: impl Into<String>, remedy: &'static str) {
        self.errors.push(EntityError { path: path.to_owned(), message: message.into(), remedy });
    }
}

fn compile_regex(json: Option<&Json>) -> Result<Regex, String> {
    let source = json.and_then(Json::as_str).filter(|source| source.len() <= pattern::MAX_LENGTH);
    let source = source
        .ok_or_else(|| format!("expected a pattern of at most {} bytes", pattern::MAX_LENGTH))?;
    RegexBuilder::new(source)
        .size_limit(pattern::MAX_COMPILED_BYTES)
        .dfa_size_limit(pattern::MAX_COMPILED_BYTES)
        .build()
        .map_err(|error| {
            // A syntax error draws the pattern on several lines; the last one has the reason.
            let text = error.to_string();
            let reason = text.lines().last().unwrap_or_default().trim_start_matches("error: ");
            format!("invalid regular expression: {}", reason.trim_end_matches('.'))
        })
}

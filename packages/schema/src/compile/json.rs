//! Parses the bytes of a schema document, rejecting duplicate keys.
//!
//! Parsers disagree on which duplicate wins, so a reviewer could see another schema than the server.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value as Json};

use crate::check::findings::{Findings, quote};
use crate::check::id;
use crate::check::node::path_step;
use crate::model::{Category, Problem, Schema};

pub(super) fn parse(bytes: &[u8], findings: &Findings) -> Option<Json> {
    let reject = |check, message: String, remedy| {
        findings.reject(problem(check, "$".to_owned(), message, remedy));
        None
    };
    if bytes.len() > Schema::MAX_BYTES {
        let message = format!("the document is larger than {} bytes", Schema::MAX_BYTES);
        return reject(id::JSON_SIZE, message, "Shorten it");
    }
    if bytes.starts_with(b"\xff\xfe") || bytes.starts_with(b"\xfe\xff") {
        return reject(id::JSON_SYNTAX, "the document is UTF-16".to_owned(), "Save it as UTF-8");
    }
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
    let mut parser = serde_json::Deserializer::from_slice(text);
    let parsed = Strict { place: &Place::Root, findings }.deserialize(&mut parser);
    match parsed.and_then(|json| parser.end().map(|()| json)) {
        Ok(json) => Some(json),
        Err(error) => {
            let error = coffer_types::json_error::describe(&String::from_utf8_lossy(text), &error);
            let message = format!("the document is not valid JSON: {error}");
            reject(id::JSON_SYNTAX, message, "Correct the syntax at that position")
        }
    }
}

fn problem(check: &str, path: String, message: String, remedy: &str) -> Problem {
    let (check, remedy) = (check.to_owned(), remedy.to_owned());
    Problem { check, category: Category::Document, path, message, remedy }
}

/// A JSON path as a linked list, which is turned into text only for a problem.
enum Place<'a> {
    Root,
    Member(&'a Place<'a>, &'a str),
    Item(&'a Place<'a>, usize),
}

impl fmt::Display for Place<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root => f.write_str("$"),
            Self::Member(parent, key) => write!(f, "{parent}{}", path_step(key)),
            Self::Item(parent, position) => write!(f, "{parent}[{position}]"),
        }
    }
}

struct Strict<'a> {
    place: &'a Place<'a>,
    findings: &'a Findings,
}

impl<'de> DeserializeSeed<'de> for Strict<'_> {
    type Value = Json;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Json, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Strict<'_> {
    type Value = Json;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Json, A::Error> {
        let mut items = Vec::new();
        loop {
            let place = Place::Item(self.place, items.len());
            match access.next_element_seed(Strict { place: &place, findings: self.findings })? {
                Some(item) => items.push(item),
                None => return Ok(Json::Array(items)),
            }
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Json, A::Error> {
        let mut members = Map::new();
        while let Some(key) = access.next_key::<String>()? {
            let place = Place::Member(self.place, &key);
            let value =
                access.next_value_seed(Strict { place: &place, findings: self.findings })?;
            if members.contains_key(&key) && !self.findings.is_full(Category::Document) {
                let message = format!("the key {} occurs twice", quote(&key));
                let path = place.to_string();
                self.findings.reject(problem(
                    id::DUPLICATE_KEY,
                    path,
                    message,
                    "Remove one of them",
                ));
            }
            members.insert(key, value);
        }
        Ok(Json::Object(members))
    }
}

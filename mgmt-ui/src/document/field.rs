//! The kinds of form fields, and how each converts between typed text and JSON.

use coffer_types::{Timestamp, calendar};
use serde_json::{Value, json};

use crate::{format, size_input, text};

/// One field of a form.
pub(crate) struct FieldSpec {
    /// The JSON member that it edits; a dot leads into a nested object.
    pub(crate) path: &'static str,
    pub(crate) kind: Kind,
    pub(crate) label: fn() -> String,
    pub(crate) help: fn() -> String,
    /// The heading of the group of fields that starts with this one.
    pub(crate) heading: Option<fn() -> String>,
}

/// What a field holds. An empty field removes its member, except for a list.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// Text, with its spaces.
    Text,
    /// A key prefix. The form reads it as a location, and passes on the path.
    Prefix,
    /// Words that are separated by commas or spaces.
    List,
    /// A whole number in a range.
    Number { min: u32, max: u32 },
    /// A number of bytes, which may be typed with a unit.
    Size,
    /// A midnight UTC.
    Date,
    /// `key=value` pairs that are separated by commas, which tags cannot contain.
    Tags,
    /// A checkbox, whose text is `true` or `false`.
    Flag { default: bool },
    /// One of these strings.
    Choice(&'static [Choice]),
}

/// An option of [`Kind::Choice`].
pub(crate) struct Choice {
    pub(crate) value: &'static str,
    pub(crate) label: fn() -> String,
}

impl Kind {
    /// The text of the field for a member.
    pub(crate) fn show(self, value: Option<&Value>) -> String {
        let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let joined = |items: &[Value], show: &dyn Fn(&Value) -> String| {
            items.iter().map(show).collect::<Vec<_>>().join(", ")
        };
        match (self, value) {
            (Self::Flag { default }, None) => default.to_string(),
            (_, None | Some(Value::Null)) => String::new(),
            (Self::List, Some(Value::Array(items))) => joined(items, &plain),
            (Self::Tags, Some(Value::Array(tags))) => joined(tags, &|tag| {
                let [key, value] = ["key", "value"].map(|it| tag[it].as_str().unwrap_or_default());
                format!("{key}={value}")
            }),
            (Self::Date, Some(value)) => value.as_u64().map_or_else(
                || plain(value),
                |it| calendar::format_day(Timestamp::from_millis(it)),
            ),
            (_, Some(value)) => plain(value),
        }
    }

    /// The member for the text of the field. An error is the sentence to show below the field.
    pub(crate) fn parse(self, typed: &str) -> Result<Option<Value>, String> {
        let trimmed = typed.trim();
        Ok(Some(match self {
            Self::List => typed.split([',', ' ']).filter(|item| !item.is_empty()).collect(),
            Self::Text | Self::Prefix if !typed.is_empty() => typed.into(),
            Self::Text | Self::Prefix => return Ok(None),
            _ if trimmed.is_empty() => return Ok(None),
            Self::Number { min, max } => whole_number(trimmed, min, max)?.into(),
            Self::Size => size_input::parse(trimmed).ok_or_else(text::field_bad_size)?.into(),
            Self::Date => {
                calendar::parse_day(trimmed).ok_or_else(text::field_bad_date)?.as_millis().into()
            }
            Self::Tags => {
                let pairs = trimmed.split(',').filter(|pair| !pair.trim().is_empty());
                let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
                pairs
                    .map(|(key, value)| json!({"key": key.trim(), "value": value.trim()}))
                    .collect()
            }
            Self::Flag { .. } => (trimmed == "true").into(),
            Self::Choice(_) => trimmed.into(),
        }))
    }
}

/// Parses a number from `min` to `max`. An error is the sentence to show below the field.
pub(crate) fn whole_number(typed: &str, min: u32, max: u32) -> Result<u32, String> {
    let number = typed.parse().ok().filter(|number| (min..=max).contains(number));
    number.ok_or_else(|| match max {
        u32::MAX => text::field_bad_number(min),
        _ => text::field_bad_range(min, format::count(max.into())),
    })
}

//! The wanted values of a condition, compiled, and their comparison with a value of the request.

use std::net::IpAddr;

use coffer_types::Network;

use super::operator::{Compare, Order};
use crate::policy::error::{PolicyError, Problem};
use crate::policy::glob::Text;
use crate::policy::json::Node;
use crate::policy::pattern::{Pattern, Syntax};
use crate::policy::request::{Context, Value};

/// What is wanted. It matches if one of the listed values does.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::policy) enum Test {
    Text(Vec<Pattern>),
    TextInAnyCase(Vec<Pattern>),
    Number(Order, Vec<f64>),
    /// In seconds since 1970-01-01T00:00:00Z.
    Date(Order, Vec<i64>),
    Bool(Vec<bool>),
    Binary(Vec<Vec<u8>>),
    Address(Vec<Network>),
    /// The parts between the first five colons, and the rest. No parts stand for any name.
    Arn(Vec<Vec<Pattern>>),
    /// Whether the request must lack the key.
    Null(bool),
}

impl Test {
    pub(super) fn parse(
        compare: Compare,
        node: Node<'_>,
        variables: bool,
    ) -> Result<Self, PolicyError> {
        let syntax = |wildcards| Syntax { wildcards, variables };
        Ok(match compare {
            Compare::Text { wildcards, any_case } => {
                let wanted = each(node, |text| Pattern::parse(text, syntax(wildcards)))?;
                if any_case { Self::TextInAnyCase(wanted) } else { Self::Text(wanted) }
            }
            Compare::Number(order) => Self::Number(order, each(node, number)?),
            Compare::Date(order) => Self::Date(order, each(node, date)?),
            Compare::Bool => Self::Bool(each(node, flag)?),
            Compare::Binary => Self::Binary(each(node, binary)?),
            Compare::Address => Self::Address(each(node, network)?),
            Compare::Arn => Self::Arn(each(node, |text| arn(text, syntax(true)))?),
            Compare::Null => match each(node, flag)?[..] {
                [wanted] => Self::Null(wanted),
                _ => return Err(node.error(Problem::refused("Null takes one value"))),
            },
        })
    }

    /// Whether it is the same test as `other`, apart from further wanted values.
    pub(super) fn includes(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Text(own), Self::Text(other))
            | (Self::TextInAnyCase(own), Self::TextInAnyCase(other)) => {
                other.iter().all(|it| own.contains(it))
            }
            (Self::Address(own), Self::Address(other)) => other.iter().all(|it| own.contains(it)),
            (Self::Arn(own), Self::Arn(other)) => other.iter().all(|it| own.contains(it)),
            _ => self == other,
        }
    }

    /// Whether a value of the request matches one of the wanted ones.
    pub(super) fn matches(&self, value: &Value<'_>, context: &Context<'_>) -> bool {
        let text = || value.text().unwrap_or_default();
        if !context.budget.spend(self.steps(value)) {
            return false;
        }
        match self {
            Self::Text(wanted) => {
                let text = text();
                wanted.iter().any(|wanted| wanted.matches(Text::plain(&text), context))
            }
            Self::TextInAnyCase(wanted) => {
                let text = text().to_lowercase();
                wanted.iter().any(|wanted| {
                    let wanted = wanted.filled(context);
                    wanted.is_some_and(|bytes| {
                        context.budget.spend(1 + bytes.len())
                            && str::from_utf8(&bytes).is_ok_and(|it| it.to_lowercase() == text)
                    })
                })
            }
            Self::Number(order, wanted) => {
                let value = if let Value::Number(value) = value { Some(*value) } else { None };
                let value = value.or_else(|| number(&text()).ok());
                value.is_some_and(|value| wanted.iter().any(|wanted| order.holds(value, *wanted)))
            }
            Self::Date(order, wanted) => {
                let value = if let Value::Time(value) = value { Some(*value) } else { None };
                let value = value.or_else(|| date(&text()).ok());
                value.is_some_and(|value| wanted.iter().any(|wanted| order.holds(value, *wanted)))
            }
            Self::Bool(wanted) => flag(&text()).is_ok_and(|value| wanted.contains(&value)),
            Self::Binary(wanted) => wanted.iter().any(|wanted| wanted == text().as_bytes()),
            Self::Address(wanted) => {
                let value = if let Value::Address(value) = value { Some(*value) } else { None };
                let value =
                    value.or_else(|| text().parse().ok()).map(|ip: IpAddr| ip.to_canonical());
                value.is_some_and(|value| wanted.iter().any(|wanted| wanted.holds(value)))
            }
            Self::Arn(wanted) => {
                let text = text();
                let parts: Vec<&str> = text.splitn(6, ':').collect();
                let matches = |wanted: &Vec<Pattern>| {
                    let mut pairs = wanted.iter().zip(&parts);
                    pairs.all(|(wanted, part)| wanted.matches(Text::plain(part), context))
                };
                parts.len() == 6 && wanted.iter().any(matches)
            }
            Self::Null(_) => false,
        }
    }

    /// What a comparison takes besides its patterns, which count their own steps.
    fn steps(&self, value: &Value<'_>) -> usize {
        let length = if let Value::Text(text) = value { text.len() } else { 0 };
        match self {
            Self::Text(_) | Self::Null(_) => 1,
            Self::TextInAnyCase(_) | Self::Arn(_) => 1 + length,
            Self::Number(_, wanted) => wanted.len() + length,
            Self::Date(_, wanted) => wanted.len() + length,
            Self::Bool(wanted) => wanted.len() + length,
            Self::Binary(wanted) => wanted.len() + length,
            Self::Address(wanted) => wanted.len() + length,
        }
    }

    /// The wanted values that are compared exactly, and have neither wildcards nor variables.
    pub(super) fn fixed_texts(&self) -> Vec<String> {
        let joined = |parts: &[Pattern]| {
            let parts: Option<Vec<_>> = parts.iter().map(Pattern::fixed_text).collect();
            parts.filter(|parts| !parts.is_empty()).map(|parts| parts.join(":"))
        };
        match self {
            Self::Text(wanted) => wanted.chunks(1).filter_map(joined).collect(),
            Self::Arn(wanted) => wanted.iter().map(Vec::as_slice).filter_map(joined).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether all variables in it are known before it is known what exactly a request asks for.
    pub(super) fn is_known_early(&self) -> bool {
        self.patterns().all(Pattern::is_known_early)
    }

    /// The wanted values that can have wildcards or variables.
    pub(super) fn patterns(&self) -> impl Iterator<Item = &Pattern> {
        let lists = match self {
            Self::Text(wanted) | Self::TextInAnyCase(wanted) => std::slice::from_ref(wanted),
            Self::Arn(wanted) => wanted,
            _ => &[],
        };
        lists.iter().flatten()
    }
}

/// Parses each wanted value; what is wrong with one gets its position.
fn each<T>(
    node: Node<'_>,
    parse: impl Fn(&str) -> Result<T, Problem>,
) -> Result<Vec<T>, PolicyError> {
    let items = node.items()?.into_iter();
    items.map(|item| parse(&item.scalar()?).map_err(|problem| item.error(problem))).collect()
}

fn number(text: &str) -> Result<f64, Problem> {
    let parsed = text.trim().parse().ok().filter(|number: &f64| number.is_finite());
    parsed.ok_or_else(|| Problem::refused(format!("{text:?} is not a number")))
}

fn flag(text: &str) -> Result<bool, Problem> {
    match text {
        _ if text.eq_ignore_ascii_case("true") => Ok(true),
        _ if text.eq_ignore_ascii_case("false") => Ok(false),
        _ => Err(Problem::refused(format!("{text:?} is neither true nor false"))),
    }
}

fn binary(text: &str) -> Result<Vec<u8>, Problem> {
    let decoded = base64_simd::STANDARD.decode_to_vec(text);
    decoded.map_err(|_| Problem::refused(format!("{text:?} is not Base64")))
}

fn network(text: &str) -> Result<Network, Problem> {
    let advice = "is not an address or a network such as 203.0.113.0/24";
    Network::parse(text).ok_or_else(|| Problem::refused(format!("{text:?} {advice}")))
}

/// A point in time: seconds since 1970, or a year, a month, a day or a time as ISO 8601 has them.
fn date(text: &str) -> Result<i64, Problem> {
    if let Ok(seconds) = text.parse()
        && text.len() != 4
    {
        return Ok(seconds);
    }
    let whole_day = match text.len() {
        4 => format!("{text}-01-01"),
        7 => format!("{text}-01"),
        _ => text.to_owned(),
    };
    let parsed = whole_day.parse::<jiff::Timestamp>().ok().or_else(|| {
        let day: jiff::civil::Date = whole_day.parse().ok().filter(|_| whole_day.len() == 10)?;
        day.to_zoned(jiff::tz::TimeZone::UTC).ok().map(|midnight| midnight.timestamp())
    });
    let advice = "is not a time such as 2026-12-31T23:59:59Z";
    parsed
        .map(jiff::Timestamp::as_second)
        .ok_or_else(|| Problem::refused(format!("{text:?} {advice}")))
}

/// Splits an ARN at its first five colons, not counting those within variables.
fn arn(text: &str, syntax: Syntax) -> Result<Vec<Pattern>, Problem> {
    if text == "*" {
        return Ok(Vec::new());
    }
    let mut parts = vec![""];
    let (mut begins, mut within) = (0, false);
    for (at, c) in text.char_indices() {
        match c {
            '{' if text[..at].ends_with('$') => within = syntax.variables,
            '}' => within = false,
            ':' if !within && parts.len() < 6 => {
                begins = at + 1;
                parts.push("");
            }
            _ => {}
        }
        if let Some(last) = parts.last_mut() {
            *last = &text[begins..at + c.len_utf8()];
        }
    }
    if parts.len() < 6 {
        return Err(Problem::refused(format!(
            "{text:?} is not an ARN; it has six parts with : between"
        )));
    }
    parts.into_iter().map(|part| Pattern::parse(part, syntax)).collect()
}

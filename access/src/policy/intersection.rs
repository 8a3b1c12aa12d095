//! Combines two policy texts into one that allows only what both allow, and denies what either denies.
//!
//! Allow statements are intersected in pairs, element by element. What the language cannot express
//! with an Allow, such as the keys that match both `a/*` and `*.txt`, is left out.

use std::net::IpAddr;

use serde_json::{Map, Value, json};

use super::glob::{Text, glob};
use super::pattern::Pattern;
use super::{ActionName, Effect, Kind, Policy, without_bom};

const VERSION: &str = "2012-10-17";

type Object = Map<String, Value>;
/// The name and the value of an element of a statement.
type Element = (String, Value);

/// A statement.
#[derive(Clone, PartialEq)]
struct Rule {
    sid: Option<Value>,
    /// Its other elements.
    elements: Object,
    allows: bool,
    actions: Vec<ActionName>,
}

/// The text of a policy that allows only what both allow, and denies what either denies. That is `own`
/// itself if it does so already. `None` stands for a policy without statements.
///
/// The result is always valid. It denies everything if a text is not, or if the denials are too long.
pub fn intersect(own: Option<&str>, theirs: Option<&str>, kind: Kind<'_>) -> Option<String> {
    let read = |text: Option<&str>| text.map_or(Some(Vec::new()), |text| rules(text, kind));
    let (Some(mine), Some(others)) = (read(own), read(theirs)) else {
        return Some(deny_all(kind));
    };
    let is_valid = |text: &String| Policy::parse(text, kind).is_ok();
    let mut all: Vec<Rule> = Vec::new();
    let add = |all: &mut Vec<Rule>, rule: Rule| {
        if all.iter().all(|it| it.elements != rule.elements) {
            all.push(Rule { sid: None, ..rule });
        }
    };
    for rule in &mine {
        let allowing = others.iter().filter(|other| rule.allows && other.allows);
        let parts: Vec<_> = allowing.filter_map(|other| common(rule, other)).collect();
        if !rule.allows || parts.contains(&rule.elements) {
            all.push(rule.clone());
            continue;
        }
        for elements in parts {
            let part = Rule { elements, ..rule.clone() };
            if is_valid(&text_of(std::slice::from_ref(&part))) {
                add(&mut all, part);
            }
        }
    }
    for denial in others.into_iter().filter(|other| !other.allows) {
        add(&mut all, denial);
    }
    if all == mine {
        return own.map(str::to_owned);
    }
    if all.is_empty() {
        return None;
    }
    let whole = text_of(&all);
    all.retain(|rule| !rule.allows || mine.contains(rule));
    Some([whole, text_of(&all)].into_iter().find(is_valid).unwrap_or_else(|| deny_all(kind)))
}

fn rules(text: &str, kind: Kind<'_>) -> Option<Vec<Rule>> {
    let compiled = Policy::parse(text, kind).ok()?;
    let mut policy: Value = serde_json::from_str(without_bom(text)).ok()?;
    if policy["Version"] != VERSION {
        // The older version has no variables.
        policy = serde_json::from_str(&policy.to_string().replace("${", "${$}{")).ok()?;
    }
    let all = list(&policy["Statement"]).iter().zip(compiled.statements());
    all.map(|(written, statement)| {
        let mut elements = written.as_object()?.clone();
        let sid = elements.remove("Sid");
        let actions = ActionName::all().filter(|action| statement.has_any(&[*action])).collect();
        Some(Rule { sid, elements, allows: statement.effect() == Effect::Allow, actions })
    })
    .collect()
}

fn text_of(rules: &[Rule]) -> String {
    let statement = |rule: &Rule| {
        let mut elements = rule.elements.clone();
        elements.extend(rule.sid.clone().map(|sid| ("Sid".to_owned(), sid)));
        elements
    };
    let statements: Vec<_> = rules.iter().map(statement).collect();
    json!({"Version": VERSION, "Statement": statements}).to_string()
}

fn deny_all(kind: Kind<'_>) -> String {
    let statement = match kind {
        Kind::Identity => json!({"Effect": "Deny", "Action": "*", "Resource": "*"}),
        Kind::Trust => json!({"Effect": "Deny", "Action": "sts:*", "Principal": "*"}),
        Kind::Bucket(name) => json!({
            "Effect": "Deny", "Action": "s3:*", "Principal": "*",
            "Resource": [format!("arn:aws:s3:::{name}"), format!("arn:aws:s3:::{name}/*")],
        }),
    };
    json!({"Version": VERSION, "Statement": statement}).to_string()
}

/// The elements of a statement that applies only where both do.
fn common(own: &Rule, theirs: &Rule) -> Option<Object> {
    let (mine, other) = (&own.elements, &theirs.elements);
    if mine == other {
        return Some(mine.clone());
    }
    let mut both =
        Object::from_iter([("Effect".to_owned(), json!("Allow")), actions(own, theirs)?]);
    if let Some((mine, other)) = element(mine, "Resource").zip(element(other, "Resource")) {
        both.extend([resources(mine, other)?]);
    }
    if let Some((mine, other)) = element(mine, "Principal").zip(element(other, "Principal")) {
        both.extend([principals(mine, other)?]);
    }
    let condition = match (mine.get("Condition"), other.get("Condition")) {
        (Some(mine), Some(other)) => Some(conditions(mine, other)?),
        (mine, other) => mine.or(other).cloned(),
    };
    both.extend(condition.map(|it| ("Condition".to_owned(), it)));
    Some(both)
}

/// An element, or its `Not…` form.
fn element(statement: &Object, name: &str) -> Option<Element> {
    let mut names = [name.to_owned(), format!("Not{name}")].into_iter();
    names.find_map(|name| statement.get(&name).cloned().map(|value| (name, value)))
}

fn is_negated(element: &Element) -> bool {
    element.0.starts_with("Not")
}

/// The compiled sets decide, because a wildcard does not include every action that it matches.
fn actions(own: &Rule, theirs: &Rule) -> Option<Element> {
    let both = own.actions.iter().filter(|action| theirs.actions.contains(action));
    let names: Vec<_> = both.map(|action| action.as_str()).collect();
    match [own, theirs].into_iter().find(|rule| rule.actions.len() == names.len()) {
        _ if names.is_empty() && !own.actions.is_empty() => None,
        Some(narrower) => element(&narrower.elements, "Action"),
        None => Some(("Action".to_owned(), json!(names))),
    }
}

fn resources(own: Element, theirs: Element) -> Option<Element> {
    let (named, excepted) = match (is_negated(&own), is_negated(&theirs)) {
        (false, false) => return shared(&own.1, &theirs.1, matches_all).map(|it| (own.0, it)),
        (true, true) => return Some((own.0, joined(&own.1, &theirs.1))),
        (false, true) => (own, theirs),
        (true, false) => (theirs, own),
    };
    if list(&named.1).contains(&json!("*")) {
        return Some(excepted);
    }
    let fixed = |pattern: &Value| {
        let text = scalar(pattern);
        let end = text.find(['*', '?', '$']);
        (text[..end.unwrap_or(text.len())].to_owned(), end.is_some())
    };
    let is_apart = |one: &Value, other: &Value| {
        let ((a, a_goes_on), (b, b_goes_on)) = (fixed(one), fixed(other));
        !(a == b || (a_goes_on && b.starts_with(&a)) || (b_goes_on && a.starts_with(&b)))
    };
    let stays = |one: &&Value| list(&excepted.1).iter().all(|other| is_apart(one, other));
    let kept: Vec<_> = list(&named.1).iter().filter(stays).cloned().collect();
    if kept.len() == list(&named.1).len() {
        return Some(named);
    }
    (!kept.is_empty()).then(|| (named.0, kept.into()))
}

fn principals(own: Element, theirs: Element) -> Option<Element> {
    // Web identities have to be named.
    let includes = |wide: &Element, narrow: &Element| {
        wide == narrow
            || (!is_negated(wide)
                && (wide.1 == "*" || wide.1["AWS"] == "*")
                && narrow.1.get("Federated").is_none())
    };
    if includes(&theirs, &own) {
        return Some(own);
    }
    if includes(&own, &theirs) {
        return Some(theirs);
    }
    if is_negated(&own) || is_negated(&theirs) {
        return None;
    }
    let both = own.1.as_object()?.iter().filter_map(|(kind, names)| {
        Some((kind.clone(), shared(names, theirs.1.get(kind)?, |_, _| false)?))
    });
    let both: Object = both.collect();
    (!both.is_empty()).then(|| (own.0, both.into()))
}

/// All conditions have to hold, but an operator can have each key only once.
fn conditions(own: &Value, theirs: &Value) -> Option<Value> {
    let mut both = own.as_object()?.clone();
    for (operator, keys) in theirs.as_object()? {
        let name = operator.to_ascii_lowercase();
        let known = both.entry(operator.clone()).or_insert_with(|| json!({})).as_object_mut()?;
        for (key, values) in keys.as_object()? {
            let values = match known.get(key) {
                None => values.clone(),
                Some(own) if name.contains("not") => joined(own, values),
                Some(own) => shared(own, values, |wide, narrow| implies(&name, narrow, wide))?,
            };
            known.insert(key.clone(), values);
        }
    }
    Some(both.into())
}

/// Whether a condition surely holds for the value `wide` whenever it does for `narrow`.
fn implies(operator: &str, narrow: &str, wide: &str) -> bool {
    let order = || {
        if operator.contains("numeric") {
            return narrow.parse::<f64>().ok()?.partial_cmp(&wide.parse::<f64>().ok()?);
        }
        let time = |text: &str| text.parse::<jiff::Timestamp>().ok();
        Some(time(narrow)?.cmp(&time(wide)?))
    };
    match operator {
        _ if operator.contains("like") => matches_all(wide, narrow),
        _ if operator.contains("ipaddress") => network(wide)
            .zip(network(narrow))
            .is_some_and(|(wide, narrow)| wide.0 == narrow.0 && narrow.1.starts_with(&wide.1)),
        _ if operator.contains("lessthan") => order().is_some_and(std::cmp::Ordering::is_le),
        _ if operator.contains("greaterthan") => order().is_some_and(std::cmp::Ordering::is_ge),
        _ => false,
    }
}

/// Whether a range of addresses is of IPv4, and the binary digits that they all begin with.
fn network(text: &str) -> Option<(bool, String)> {
    let (address, length) = text.split_once('/').unwrap_or((text, "128"));
    let address: IpAddr = address.parse().ok()?;
    let mut digits = match address {
        IpAddr::V4(address) => format!("{:032b}", address.to_bits()),
        IpAddr::V6(address) => format!("{:0128b}", address.to_bits()),
    };
    digits.truncate(length.parse().ok()?);
    Some((address.is_ipv4(), digits))
}

/// Whether a pattern surely matches all that another one does.
fn matches_all(wide: &str, narrow: &str) -> bool {
    let beginning = wide.strip_suffix('*').filter(|it| !it.ends_with('$'));
    let is_plain = !(wide.contains(['?', '$']) || narrow.contains('$'));
    beginning.is_some_and(|it| narrow.starts_with(it))
        || (is_plain && glob(&Pattern::wildcards(wide), Text::plain(narrow)))
}

/// The values of each list that one of the other list `includes`; `own` itself if that is all of it.
fn shared(own: &Value, theirs: &Value, includes: impl Fn(&str, &str) -> bool) -> Option<Value> {
    let within = |part: &Value, whole: &Value| -> Vec<Value> {
        let is_in = |narrow: &&Value| {
            list(whole)
                .iter()
                .any(|wide| wide == *narrow || includes(&scalar(wide), &scalar(narrow)))
        };
        list(part).iter().filter(is_in).cloned().collect()
    };
    let kept = within(own, theirs);
    if kept.len() == list(own).len() {
        return Some(own.clone());
    }
    let both = joined(&kept.into(), &within(theirs, own).into());
    (!list(&both).is_empty()).then_some(both)
}

/// The values of both lists; `own` itself if it has them all.
fn joined(own: &Value, theirs: &Value) -> Value {
    let mut added = list(theirs).iter().filter(|value| !list(own).contains(value)).peekable();
    if added.peek().is_none() {
        return own.clone();
    }
    list(own).iter().chain(added).cloned().collect()
}

/// Any other value is a list of one.
fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

fn scalar(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

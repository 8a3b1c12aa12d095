//! The forms agree with the API's types, and rules are described correctly.

use super::schemas::{ACL, CORS, LIFECYCLE, WEBSITE};
use super::*;

fn lifecycle(rules: &str) -> Reading {
    (LIFECYCLE.read)(&format!(r#"{{"rules": [{rules}]}}"#)).expect("valid rules")
}

fn sample(kind: Kind) -> String {
    match kind {
        Kind::Text | Kind::Prefix => " a b".to_owned(),
        Kind::List => "a, b".to_owned(),
        Kind::Number { min, .. } => min.to_string(),
        Kind::Size => "1024".to_owned(),
        Kind::Date => "2028-02-29".to_owned(),
        Kind::Tags => "a=b=c, d=".to_owned(),
        Kind::Flag { default } => (!default).to_string(),
        Kind::Choice(choices) => choices[1].value.to_owned(),
    }
}

#[test]
fn every_field_and_preset_is_part_of_the_api() {
    for schema in [&LIFECYCLE, &CORS, &WEBSITE, &ACL] {
        for preset in schema.presets {
            let rule: Value = serde_json::from_str(preset.json).expect("JSON");
            let added = schema.change_rules("{}", &mut |rules| rules.push(rule.clone()));
            let mut text = added.expect("a list");
            let top = schema.top.iter().map(|spec| Location { rule: None, spec });
            let fields = schema.fields.iter().map(|spec| Location { rule: Some(0), spec });
            for location in top.chain(fields) {
                let FieldSpec { kind, path, .. } = *location.spec;
                let value = kind.parse(&sample(kind)).expect("a valid sample");
                text = schema.set(&text, location, value).expect("a place");
                assert!((schema.read)(&text).is_ok(), "{path}: {text}");
                let document = serde_json::from_str(&text).expect("JSON");
                assert_eq!(kind.show(schema.get(&document, location)), sample(kind), "{path}");
            }
        }
    }
}

#[test]
fn clearing_the_last_member_removes_its_object() {
    let host = WEBSITE.locate("website.redirectAll.host").expect("a field");
    let text = WEBSITE.set(r#"{"redirectAll": {"host": "a"}}"#, host, None);
    assert_eq!(text.as_deref(), Some("{}"));
}

#[test]
fn server_errors_find_their_field() {
    let find = |schema: &Schema, path| schema.locate(path).map(|it| (it.rule, it.spec.path));
    assert_eq!(find(&LIFECYCLE, "rules[2].expireDays"), Some((Some(2), "expireDays")));
    assert_eq!(find(&LIFECYCLE, "rules[0].tags[1].key"), Some((Some(0), "tags")));
    assert_eq!(find(&WEBSITE, "website.routingRules[1].status"), Some((Some(1), "status")));
    assert_eq!(find(&LIFECYCLE, "rules[2]"), None);
}

#[test]
fn bad_numbers_are_rejected() {
    for typed in ["0", "-1", "1.5", "seven", "4294967296"] {
        assert!(Kind::Number { min: 1, max: u32::MAX }.parse(typed).is_err(), "{typed}");
    }
}

#[test]
fn a_lifecycle_rule_becomes_a_sentence() {
    let sentence = |rule| lifecycle(rule).rules.remove(0).sentence;
    assert_eq!(
        sentence(r#"{"prefix": "tmp/", "expireDays": 7}"#),
        "For objects under tmp/: expire them 7 days after they are written."
    );
    assert_eq!(
        sentence(r#"{"enabled": false, "abortUploadsDays": 1}"#),
        "Disabled. For all objects: abort incomplete uploads after 1 day."
    );
}

#[test]
fn only_rules_that_compete_overlap() {
    let first = r#"{"prefix": "logs/", "tags": [{"key": "a", "value": "1"}], "smallerThan": 10,
        "expireDays": 7}"#;
    for (second, overlaps) in [
        (r#"{"prefix": "logs/audit/", "expireDays": 365}"#, true),
        (r#"{"tags": [{"key": "b", "value": "2"}], "largerThan": 8, "expireDate": 0}"#, true),
        (r#"{"prefix": "tmp/", "expireDays": 1}"#, false),
        (r#"{"abortUploadsDays": 7}"#, false),
        (r#"{"enabled": false, "expireDays": 1}"#, false),
        (r#"{"tags": [{"key": "a", "value": "2"}], "expireDays": 1}"#, false),
        (r#"{"largerThan": 9, "expireDays": 1}"#, false),
    ] {
        let warnings = lifecycle(&format!("{first}, {second}")).warnings;
        assert_eq!(warnings.len(), usize::from(overlaps), "{second}");
    }
}

//! Tests of templates as values, keys and paths.

use serde_json::json;

use super::*;

struct Sample;

impl Bindings for Sample {
    fn get(&self, source: &Source) -> Option<Value> {
        let json = match source {
            Source::Field(name) => json!({"name": "tool", "count": 3, "slash": "a/b", "dots": "..", "empty": "", "odd": "a b?é", "sly": "{name}$rows"})[name].clone(),
            Source::Variable(name) => json!({"rows": [{"version": "2.0.0", "x-y": 1}], "key": "a/b", "url": "https://a.example/b?c=%20"})[name].clone(),
            Source::Principal => json!({"sub": "ana"}),
            Source::Header(name) => json!(name),
            Source::Event => return None,
        };
        Some(Value::from_json(&json))
    }
}

fn eval(template: &serde_json::Value) -> Result<serde_json::Value, EvalError> {
    Template::parse(template).unwrap().eval(&Sample, 1000).map(|value| value.to_json().unwrap())
}

fn text(source: &str) -> Text {
    Text::parse(source).unwrap()
}

#[test]
fn references_are_resolved_once() {
    for (template, expected) in [
        ("{count}", json!(3)),
        ("$rows[0].version", json!("2.0.0")),
        ("$rows[1].version.more", json!(null)),
        ("{event.payload}", json!(null)),
        ("{name}@$rows[0].version.", json!("tool@2.0.0.")),
        ("${key}.tar.gz", json!("a/b.tar.gz")),
        ("$key-$key[x]", json!("a/b-a/b[x]")),
        ("${rows[0].x-y}", json!(1)),
        ("{principal.sub} {request.header.X-Trace}", json!("ana x-trace")),
        ("{odd:2:99}{name:0:2}{absent?}", json!("b?éto")),
        ("$$key {{name}} $5 $", json!("$key {name} $5 $")),
        ("<{sly}>", json!("<{name}$rows>")),
    ] {
        assert_eq!(eval(&json!(template)), Ok(expected), "{template}");
    }
}

#[test]
fn absent_optional_references_are_left_out() {
    let template = json!({"a": "{absent?}", "b": "{absent}", "{name}": ["${absent?}", "{name?}"]});
    assert_eq!(eval(&template), Ok(json!({"b": null, "{name}": ["tool"]})));
}

#[test]
fn text_needs_scalars() {
    assert_eq!(eval(&json!("a$absent")).unwrap_err().to_string(), "${absent} has no value");
    assert!(matches!(eval(&json!("a$rows")), Err(EvalError::WrongType { .. })));
}

#[test]
fn results_are_bounded() {
    assert_eq!(eval(&json!(vec!["$rows"; 100])), Err(EvalError::TooLarge { limit: 1000 }));
    assert_eq!(eval(&json!("{name}".repeat(300))), Err(EvalError::TooLarge { limit: 1000 }));
    let deep = (1..MAX_DEPTH).fold(json!("$rows"), |inner, _| json!([inner]));
    assert_eq!(eval(&deep), Err(EvalError::TooDeep));
}

#[test]
fn mistakes_are_found_by_parsing() {
    for source in [
        "{",
        "a}",
        "${",
        "{}",
        "{a b}",
        "{a.}",
        "{a:1}",
        "{a:0:0}",
        "{a:5000:1}",
        "{a[x]}",
        "{request.body}",
        "{request.header.COOKIE}",
        "{request.header.Authorization}",
    ] {
        assert!(Text::parse(source).is_err(), "{source}");
    }
}

#[test]
fn keys_stay_below_their_prefix() {
    for (source, expected) in [
        ("k/{name}/{absent?}", "k/tool"),
        ("{empty?}/{name}", "tool"),
        ("k/{absent?}/$key", "k/a/b"),
        ("k/v{absent?}/x", "k/v/x"),
    ] {
        assert_eq!(text(source).eval_key(&Sample).as_deref(), Ok(expected));
    }
    for source in [
        "k/{slash}",
        "k/{dots}",
        "k/{empty}",
        "k/{absent}",
        "/k",
        "k/.",
        "k\n",
        "",
        &"k".repeat(MAX_KEY_BYTES + 1),
    ] {
        assert!(text(source).eval_key(&Sample).is_err(), "{source}");
    }
}

#[test]
fn paths_are_encoded() {
    assert_eq!(
        text("/v1/{slash}?q={odd}").eval_path(&Sample).unwrap(),
        "/v1/a%2Fb?q=a%20b%3F%C3%A9"
    );
    assert_eq!(text("$url").eval_path(&Sample).unwrap(), "https://a.example/b?c=%20");
    for source in ["/{dots}/x", "/%2e%2E", "/{dots}{slash:1:2}", "/{empty}/host", "/a b", "/\\host"]
    {
        assert!(text(source).eval_path(&Sample).is_err(), "{source}");
    }
}

#[test]
fn capture_reverses_a_key() {
    let key = text("k/{name}@{version}/{variant?}");
    let names = |found: crate::value::Fields| found.into_keys().collect::<Vec<_>>().join(" ");
    assert_eq!(key.capture("k/a@1/x").map(names).unwrap(), "name variant version");
    assert_eq!(key.capture("k/a@1").map(names).unwrap(), "name version");
    for other in ["k/a", "j/a@1", "k/a@1/x/y", "k/a/b@1"] {
        assert_eq!(key.capture(other), None, "{other}");
    }
}

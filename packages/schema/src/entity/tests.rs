//! Tests of entities.

use serde_json::json;

use super::*;

fn apply(field: &str, value: &Json) -> Result<Json, Violation> {
    let entity = Entity::compile(&json!({
        "fields": {
            "name": {"normalize": ["trim", "lower", "replace:_:-"]},
            "tag": {"optional": true, "normalize": ["trim"]},
            "strict": {"optional": true},
            "count": {"type": "integer"},
            "squeezed": {"normalize": ["replace:--:-"]},
            "growing": {"normalize": vec!["replace:a:aaaaaaaaaaaaaaaa"; 8]},
        },
        "constraints": [
            {"field": "name", "regex": "^[a-z][a-z-]*$"},
            {"field": "tag", "regex": "^v$", "when_present": true},
            {"field": "strict", "regex": "^v$"},
        ],
    }))
    .unwrap();
    let mut fields = Fields::from([(field.to_owned(), Value::from_json(value))]);
    entity
        .normalize(&mut fields)
        .and_then(|()| entity.validate(&fields))
        .map_err(|error| error.violation)?;
    Ok(fields[field].to_json().unwrap())
}

#[test]
fn values_are_normalized_then_validated() {
    let mismatch = |pattern: &str| Err(Violation::Mismatch(pattern.to_owned()));
    for (field, value, expected) in [
        ("name", json!(" My_Tool "), Ok(json!("my-tool"))),
        ("name", json!("-bad"), mismatch("^[a-z][a-z-]*$")),
        ("name", json!(" "), Err(Violation::Empty)),
        ("name", json!(["a"]), Err(Violation::WrongType(FieldType::String))),
        ("tag", json!(" "), Ok(json!(""))),
        ("tag", json!(null), Ok(json!(null))),
        ("strict", json!(""), mismatch("^v$")),
        ("strict", json!("v\n"), mismatch("^v$")),
        ("count", json!("007"), Ok(json!(7))),
        ("count", json!("7.5"), Err(Violation::WrongType(FieldType::Integer))),
        ("squeezed", json!("a--b"), Ok(json!("a-b"))),
        ("squeezed", json!("a----b"), Err(Violation::Unstable)),
        ("growing", json!("a"), Err(Violation::TooLong)),
        ("unknown", json!(" A "), Ok(json!(" A "))),
    ] {
        assert_eq!(apply(field, &value), expected, "{field}: {value}");
    }
}

#[test]
fn all_mistakes_are_reported_with_their_paths() {
    let errors = Entity::compile(&json!({
        "fields": {"a": {"type": "float", "normalize": ["upper", "replace::x"], "optinal": true}, "event": {}},
        "primary_key": ["b"],
        "constraints": [{"field": "a", "regex": "(?=a)"}, {"field": "a", "regex": "((a{99}){99}){99}"}],
    }))
    .unwrap_err();
    let paths: Vec<&str> = errors.iter().map(|error| error.path.as_str()).collect();
    let expected = [
        ".fields.a.optinal",
        ".fields.a.type",
        ".fields.a.normalize[0]",
        ".fields.a.normalize[1]",
        ".fields.event",
        ".primary_key[0]",
        ".constraints[0].regex",
        ".constraints[1].regex",
    ];
    assert_eq!(paths, expected);
}

#[test]
fn the_patterns_of_an_entity_are_limited_together() {
    let compile = |count| {
        let constraints = vec![json!({"field": "a", "regex": "a[ab]{999}"}); count];
        Entity::compile(&json!({"fields": {"a": {}}, "constraints": constraints}))
    };
    assert!(compile(8).is_ok());
    assert_eq!(compile(9).unwrap_err()[0].path, ".constraints");
}

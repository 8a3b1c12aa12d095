//! Schemas of declarative repositories, and their templates: any input is compiled or rejected, and
//! what compiles stays within its limits.

use coffer_repo_schema::builtin::{DEFAULT_SCHEMA, TEMPLATES, add};
use coffer_repo_schema::template::{MAX_KEY_BYTES, Source as Origin};
use coffer_repo_schema::value::MAX_DEPTH;
use coffer_repo_schema::{
    Bindings, Condition, Limits, Schema, Template, Text, Value, describe, openapi,
};
use serde_json::{Value as Json, json};

use crate::{Source, split_mode};

/// The input as a schema, as a template added to the default schema, or as edits to that schema.
pub fn schemas(data: &[u8]) {
    let Some((mode, rest)) = split_mode(data, 8) else { return };
    let document = match mode {
        0 => Some(rest.to_vec()),
        1 => rest.split_first().and_then(|(kind, fragment)| {
            add(
                DEFAULT_SCHEMA.as_bytes(),
                TEMPLATES[usize::from(*kind) % TEMPLATES.len()].kind,
                fragment,
            )
            .ok()
        }),
        _ => Some(edited_default(Source(rest))),
    };
    match document.map(|document| Schema::compile(&document)) {
        Some(Ok(schema)) => check_loaded(&schema),
        Some(Err(rejection)) => {
            assert!(!rejection.problems.is_empty());
            for problem in &rejection.problems {
                assert!(problem.path.starts_with('$'), "{problem}");
                assert!(!problem.check.is_empty() && !problem.remedy.is_empty(), "{problem}");
            }
        }
        None => {}
    }
}

fn check_loaded(schema: &Schema) {
    for route in &schema.routes {
        assert!(route.steps.len() <= Limits::HIGHEST.max_pipeline_ops);
        let last = route.steps.last().expect("a pipeline is not empty");
        assert!(last.op.kind().responds() && last.when.is_none(), "{} may not respond", route.id);
        assert!(!route.required.is_empty() && route.required.iter().all(|any| !any.is_empty()));
    }
    // Both look up every id, so a dangling one panics here.
    assert_eq!(describe(schema).len(), schema.routes.len());
    assert!(openapi(schema, "/r/fuzz").is_object());
}

/// Random bytes are never a schema, so up to four parts of a valid one are replaced or removed.
fn edited_default(mut source: Source<'_>) -> Vec<u8> {
    let original: Json = serde_json::from_str(DEFAULT_SCHEMA).expect("the default schema is JSON");
    let mut pointers = Vec::new();
    collect_pointers(&original, String::new(), &mut pointers);
    let mut document = original.clone();
    for _ in 0..=source.byte() % 4 {
        let Some(target) = document.pointer_mut(&pointers[source.below(pointers.len())]) else {
            continue;
        };
        match (source.byte() % 4, target) {
            (0, Json::Array(items)) if !items.is_empty() => {
                drop(items.remove(source.below(items.len())))
            }
            (0, Json::Object(members)) => {
                let name = members.keys().nth(source.below(members.len())).cloned();
                members.remove(&name.unwrap_or_default());
            }
            (0 | 1, target) => {
                *target = original
                    .pointer(&pointers[source.below(pointers.len())])
                    .cloned()
                    .unwrap_or_default();
            }
            (_, target) => {
                let length = source.byte();
                *target = json_or_string(source.up_to(usize::from(length)));
            }
        }
    }
    document.to_string().into_bytes()
}

fn collect_pointers(node: &Json, pointer: String, pointers: &mut Vec<String>) {
    for (name, child) in node.as_object().into_iter().flatten() {
        collect_pointers(child, format!("{pointer}/{name}"), pointers);
    }
    for (at, child) in node.as_array().into_iter().flatten().enumerate() {
        collect_pointers(child, format!("{pointer}/{at}"), pointers);
    }
    pointers.push(pointer);
}

fn json_or_string(bytes: &[u8]) -> Json {
    serde_json::from_slice(bytes).unwrap_or_else(|_| json!(String::from_utf8_lossy(bytes)))
}

/// Gives every field, variable and header the same value.
struct Everything(Value);

impl Bindings for Everything {
    fn get(&self, _: &Origin) -> Option<Value> {
        Some(self.0.clone())
    }
}

/// The input is a template, then `|`, then the value of whatever it refers to.
pub fn templates(data: &[u8]) {
    const LIMIT: usize = 512;
    let mut pieces = data.splitn(2, |byte| *byte == b'|').map(json_or_string);
    let source = pieces.next().unwrap_or_default();
    let bindings = Everything(Value::from_json(&pieces.next().unwrap_or_default()));

    if let Ok(Ok(value)) = Template::parse(&source).map(|template| template.eval(&bindings, LIMIT))
    {
        assert!(value.size() <= LIMIT && value.depth() <= MAX_DEPTH);
        let json = value.to_vec(6 * LIMIT).expect("an escape has at most six bytes");
        assert!(json.len() >= value.size());
        assert_eq!(Value::parse(&json).expect("output is JSON").depth(), value.depth());
    }
    if let Ok(condition) = Condition::parse(&source) {
        let negated = Condition::Not(Box::new(condition.clone()));
        assert_eq!(
            negated.eval(&bindings, LIMIT),
            condition.eval(&bindings, LIMIT).map(|holds| !holds)
        );
    }
    if let Some(Ok(text)) = source.as_str().map(Text::parse) {
        check_text(&text, &bindings);
    }
}

fn check_text(text: &Text, bindings: &Everything) {
    for reference in text.references() {
        let again =
            Text::parse(&reference.to_string()).expect("a reference prints as valid syntax");
        assert_eq!(again.as_reference(), Some(reference));
    }
    if let Ok(key) = text.eval_key(bindings) {
        assert!(key.len() <= MAX_KEY_BYTES && !key.contains(char::is_control), "{key:?}");
        assert!(key.split('/').all(|segment| !matches!(segment, "" | "." | "..")), "{key:?}");
        if let Some(fields) = text.capture(&key) {
            assert_eq!(text.eval_key(&fields), Ok(key));
        }
    }
    if let Ok(url) = text.eval_path(bindings) {
        assert!(
            url.bytes().all(|byte| byte.is_ascii_graphic()) && !url.starts_with("//"),
            "{url:?}"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_templates() {
        const PIECES: [&str; 16] = [
            "{a}", "{a?}", "$b", "${b.c}", "/", "..", "{", "}", "$", "|", "x", ":0:2", "[0]", "é",
            "\"", "%2e",
        ];
        crate::sweep(|data| {
            let pieces =
                data.iter().take(data.len() % 9).map(|byte| PIECES[usize::from(byte % 16)]);
            templates(pieces.collect::<String>().as_bytes());
        });
    }

    #[test]
    fn generated_schemas() {
        // Compiling is slow without optimization, so only a few of the inputs are used.
        crate::sweep(|data| {
            if data.len() % 350 == 99 {
                schemas(data);
            }
        });
    }
}

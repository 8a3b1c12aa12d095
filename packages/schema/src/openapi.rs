//! Derives an OpenAPI 3.1 document from a schema's routes.
//!
//! Parameters, bodies and responses are read off the pipelines, so the document cannot drift from
//! what is served. What a pipeline computes at run time is described as "any value".

use std::collections::BTreeMap;

use serde_json::{Map, Value as Json, json};

use crate::describe::describe_access;
use crate::entity::Field;
use crate::json_schema::JsonSchema;
use crate::model::{BlobSource, Op, Route, Schema};
use crate::router::Method;
use crate::template::{Accessor, Reference, Source, Template};
use crate::value::{MAX_DEPTH, Value};

/// Inlining stops when a JSON Schema has grown this much. Further references become "any value".
const MAX_INLINED_BYTES: usize = 64 << 10;

/// The API of a repository that has this schema and is served at `url`.
pub fn openapi(schema: &Schema, url: &str) -> Json {
    let mut paths = Map::new();
    for route in &schema.routes {
        let item = paths.entry(route.path.clone()).or_insert_with(|| json!({}));
        item[route.method.as_str().to_ascii_lowercase()] = operation(schema, route);
    }
    let text = json!({"type": "string"});
    let error = json!({"type": "object", "required": ["code", "message"], "properties": {"code": text, "message": text}});
    json!({
        "openapi": "3.1.0",
        "info": {"title": schema.type_id, "description": schema.description, "version": "1"},
        "servers": [{"url": url.trim_end_matches('/')}],
        "security": [{"bearer": []}, {"basic": []}],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "bearer": {"type": "http", "scheme": "bearer", "description": "A registry token."},
                "basic": {"type": "http", "scheme": "basic", "description": "A registry token as the password."},
            },
            "schemas": {"Error": {"type": "object", "required": ["error"], "properties": {"error": error}}},
        },
    })
}

fn operation(schema: &Schema, route: &Route) -> Json {
    let mut parameters: Vec<Json> =
        route.path_fields.iter().map(|name| path_parameter(schema, route, name)).collect();
    parameters.extend(query_parameters(route));
    parameters.extend(header_parameters(route));
    let mut operation = json!({
        "operationId": route.id,
        "summary": route.description,
        "description": describe_access(schema, route),
        "tags": route.tags,
        "parameters": parameters,
        "responses": responses(route),
    });
    if let Some(content) = route.steps.iter().find_map(|step| request_content(route, &step.op)) {
        operation["requestBody"] = json!({"required": true, "content": content});
    }
    operation
}

fn path_parameter(schema: &Schema, route: &Route, name: &str) -> Json {
    let field = route.steps.iter().find_map(|step| match step.op {
        Op::ValidateEntity { entity } => schema[entity].entity.field(name),
        _ => None,
    });
    json!({
        "name": name,
        "in": "path",
        "required": true,
        "description": field.map(field_description).unwrap_or_default(),
        "schema": {"type": field.map_or("string", |field| field.kind.name())},
    })
}

/// Constraints apply after normalizing, so they cannot be given as the parameter's `pattern`.
fn field_description(field: &Field) -> String {
    let mut sentences = vec![field.description.clone()];
    if !field.normalizers.is_empty() {
        let names: Vec<String> = field.normalizers.iter().map(|step| format!("`{step}`")).collect();
        sentences.push(format!("Normalized by {}.", names.join(", ")));
    }
    sentences.extend(field.constraints.iter().map(|rule| format!("Must match `{}`.", rule.regex)));
    sentences.join(" ").trim().to_owned()
}

/// The members of the parsed query that the pipeline validates or reads.
fn query_parameters(route: &Route) -> Vec<Json> {
    let Some(variable) = route.steps.iter().find_map(|step| match &step.op {
        Op::ParseQuery { out } => Some(out),
        _ => None,
    }) else {
        return Vec::new();
    };
    let mut members = BTreeMap::new();
    for reference in references(route).iter().filter(|found| found.variable() == Some(variable)) {
        if let Some(Accessor::Member(name)) = reference.path.first() {
            members.insert(name.clone(), json!({"type": "string"}));
        }
    }
    let declared = schema_of(route, variable).map(inlined).unwrap_or_default();
    members.extend(declared["properties"].as_object().cloned().unwrap_or_default());
    let required = declared["required"].as_array().cloned().unwrap_or_default();
    let parameters = members.into_iter().map(|(name, mut schema)| {
        let is_required = required.contains(&json!(name));
        if schema["type"] == "object" {
            // An exploded object sends its members as parameters, so their names carry the prefix.
            let values = schema.get("additionalProperties").cloned().unwrap_or(json!(true));
            schema = json!({
                "type": "object",
                "description": schema["description"].as_str().unwrap_or_default(),
                "propertyNames": {"pattern": format!("^{}\\.", regex::escape(&name))},
                "additionalProperties": values,
            });
        }
        json!({"name": name, "in": "query", "required": is_required, "schema": schema})
    });
    parameters.collect()
}

fn header_parameters(route: &Route) -> Vec<Json> {
    let headers = references(route).into_iter().filter_map(|reference| match reference.source {
        Source::Header(name) => Some(name),
        _ => None,
    });
    let names: std::collections::BTreeSet<String> = headers.collect();
    names
        .iter()
        .map(|name| json!({"name": name, "in": "header", "schema": {"type": "string"}}))
        .collect()
}

/// Every reference in the route's arguments, conditions included.
fn references(route: &Route) -> Vec<Reference> {
    let arguments = route.steps.iter().flat_map(|step| step.args.as_object().into_iter().flatten());
    let templates = arguments
        .filter(|(name, _)| *name != "schema")
        .filter_map(|(_, json)| Template::parse(json).ok());
    templates
        .flat_map(|template| template.references().into_iter().cloned().collect::<Vec<_>>())
        .collect()
}

/// The JSON Schema against which the pipeline always validates `variable`.
fn schema_of<'a>(route: &'a Route, variable: &str) -> Option<&'a JsonSchema> {
    route.steps.iter().filter(|step| step.when.is_none()).find_map(|step| match &step.op {
        Op::ValidateJsonSchema { schema, value: Template::Reference(value) } => {
            (value.variable() == Some(variable) && value.path.is_empty()).then_some(&**schema)
        }
        _ => None,
    })
}

/// The schema with each `$ref` replaced by its target, because inside the OpenAPI document `#`
/// would mean that document.
fn inlined(schema: &JsonSchema) -> Json {
    let mut copy = schema.source().clone();
    if let Some(members) = copy.as_object_mut() {
        members.retain(|name, _| !matches!(name.as_str(), "$defs" | "definitions" | "$schema"));
    }
    inline(&mut copy, schema.source(), 0, &mut { MAX_INLINED_BYTES });
    copy
}

fn inline(node: &mut Json, root: &Json, depth: usize, budget: &mut usize) {
    let target = node["$ref"].as_str().and_then(|to| root.pointer(to.strip_prefix('#')?));
    if let (Some(target), Some(members)) = (target, node.as_object_mut()) {
        members.remove("$ref");
        if *budget > 0
            && depth < MAX_DEPTH
            && let Some(all) = members.entry("allOf").or_insert(json!([])).as_array_mut()
        {
            *budget = budget.saturating_sub(target.to_string().len());
            all.push(target.clone());
        }
    }
    let children: Vec<&mut Json> = match node {
        Json::Object(members) => members.values_mut().collect(),
        Json::Array(items) => items.iter_mut().collect(),
        _ => return,
    };
    for child in children {
        inline(child, root, depth + 1, budget);
    }
}

fn request_content(route: &Route, op: &Op) -> Option<Json> {
    match op {
        Op::ParseJson { out } => {
            Some(json_content(&schema_of(route, out).map_or(json!({}), inlined)))
        }
        Op::BlobPut { from: BlobSource::RequestBody, .. } => {
            Some(json!({"application/octet-stream": {}}))
        }
        _ => None,
    }
}

fn responses(route: &Route) -> Json {
    let mut responses = json!({
        "401": error("The credentials are missing or invalid."),
        "403": error("The caller lacks a required scope."),
        "default": error("Invalid input, an exceeded limit, or a failure of the server."),
    });
    // In reverse, so that of two steps with one status the later, more general one is described.
    for step in route.steps.iter().rev() {
        let (status, response) = match &step.op {
            Op::RespondJson { status, body, .. } => {
                (*status, json!({"description": "JSON.", "content": json_content(&shape(body))}))
            }
            Op::RespondBytes { status, .. } => {
                (*status, json!({"description": "Bytes.", "content": {"*/*": {}}}))
            }
            Op::RespondRedirect { status, location } => {
                let headers = json!({"Location": {"schema": {"type": "string"}}});
                (
                    *status,
                    json!({"description": format!("A redirect to `{location}`."), "headers": headers}),
                )
            }
            Op::RespondError { status, code, message } => {
                (*status, error(&format!("`{code}`: {message}")))
            }
            Op::KvCasPut { .. } => (409, error("The document exists, or has changed.")),
            Op::ProxyFetch { .. } => (502, error("The upstream failed.")),
            Op::ValidateEntity { .. } | Op::ValidateJsonSchema { .. } => {
                (400, error("`VALIDATION_ERROR`: the input is not acceptable."))
            }
            _ => continue,
        };
        let slot = &mut responses[status.to_string()];
        if slot.is_null() {
            *slot = response;
        }
    }
    // Unless they are listed, `default` describes these as errors.
    if matches!(route.method, Method::Get | Method::Head) && !responses["200"].is_null() {
        let mut implied = vec![("304", json!({"description": "Not modified."}))];
        if route.steps.iter().any(|step| matches!(step.op, Op::RespondBytes { status: 200, .. })) {
            let range = json!({"description": "The requested range.", "content": {"*/*": {}}});
            implied.push(("206", range));
        }
        for (status, response) in implied {
            if responses[status].is_null() {
                responses[status] = response;
            }
        }
    }
    responses
}

fn error(description: &str) -> Json {
    json!({"description": description, "content": json_content(&json!({"$ref": "#/components/schemas/Error"}))})
}

fn json_content(schema: &Json) -> Json {
    json!({"application/json": {"schema": schema}})
}

/// What is known about a template's value without running it.
fn shape(template: &Template) -> Json {
    if let Some(members) = template.members() {
        let properties: Map<String, Json> =
            members.iter().map(|member| (member.name.to_string(), shape(&member.value))).collect();
        return json!({"type": "object", "properties": properties});
    }
    match template {
        Template::Text(_) | Template::Constant(Value::String(_)) => json!({"type": "string"}),
        Template::List(_) | Template::Constant(Value::List(_)) => json!({"type": "array"}),
        Template::Constant(Value::Bool(_)) => json!({"type": "boolean"}),
        Template::Constant(Value::Number(_)) => json!({"type": "number"}),
        _ => json!({}),
    }
}

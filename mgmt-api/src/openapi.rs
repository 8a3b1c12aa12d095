//! The OpenAPI 3.1 document of the management API.
//!
//! Operations come from the endpoint table and schemas from the request and response types, so the
//! document cannot drift from the server. Routes that are not in the table are in `extra`.

mod extra;
#[cfg(test)]
mod tests;

use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use crate::{
    BATCH_BODY_MAX, BODY_MAX, CONSOLE_HEADER, DOCUMENT_BODY_MAX, Endpoint, JSON_TYPE, Line, Method,
    Needs, PROBLEM_TYPE, Problem, REQUEST_ID_HEADER, RULES_BODY_MAX, has_fields,
};

/// Where the server publishes the document. No authentication is required.
pub const PATH: &str = "/api/v1/openapi.json";

const SCHEMAS: &str = "#/components/schemas/";

/// Generates the document for the endpoints that `describe` adds.
pub(crate) fn document(describe: fn(&mut Builder)) -> Value {
    let mut builder = Builder::default();
    builder.reference::<Problem>();
    describe(&mut builder);
    extra::describe(&mut builder);
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Coffer management API",
            "version": env!("CARGO_PKG_VERSION"),
            "description": format!(
                "Administers a Coffer server. Objects are read and written through the S3 API. \
                 Request bodies are limited to {BODY_MAX} bytes ({RULES_BODY_MAX} for bucket rules, \
                 {DOCUMENT_BODY_MAX} for schemas, {BATCH_BODY_MAX} for batches of events), \
                 and unknown request fields are rejected. \
                 Responses may gain fields, and enumerations may gain values. \
                 Times are milliseconds since the Unix epoch."
            ),
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" },
        },
        "servers": [{ "url": "/" }],
        "tags": builder.tags,
        "paths": builder.paths,
        "components": {
            "schemas": builder.schemas,
            "responses": { "Problem": problem_response() },
            "headers": { "RequestId": {
                "description": "Identifies the request in the server's log.",
                "schema": { "type": "string" },
            } },
            "securitySchemes": security_schemes(),
        },
    })
}

/// Collects operations and the schemas that they refer to.
#[derive(Default)]
pub(crate) struct Builder {
    tags: Vec<Value>,
    paths: Map<String, Value>,
    schemas: Map<String, Value>,
}

impl Builder {
    /// Starts a group of operations.
    pub(crate) fn tag(&mut self, name: &str, description: &str) {
        self.tags.push(json!({ "name": name, "description": description }));
    }

    /// Adds an endpoint of the table to the current group.
    pub(crate) fn endpoint<E>(&mut self)
    where
        E: Endpoint + ToSchema,
        E::Answer: ToSchema,
    {
        let request = has_fields::<E>().then(|| self.reference::<E>());
        let response = has_fields::<E::Answer>().then(|| self.reference::<E::Answer>());
        let operation = self.operation(E::LINE, request, response);
        self.insert(E::LINE.method, E::LINE.path, operation);
    }

    fn insert(&mut self, method: Method, path: &str, operation: Value) {
        let item = self.paths.entry(path).or_insert_with(|| json!({}));
        item[method.as_str().to_ascii_lowercase()] = operation;
    }

    /// `request` and `response` are schemas, or `None` for a type without fields.
    fn operation(&self, line: Line, request: Option<Value>, response: Option<Value>) -> Value {
        let mut parameters: Vec<_> = path_parameter(line.path).into_iter().collect();
        let mut operation = json!({
            "operationId": line.name,
            "summary": line.about,
            "tags": [self.tags.last().map(|tag| &tag["name"])],
            "security": security(line.needs),
            "responses": responses(line, response),
        });
        match request {
            Some(schema) if line.method.has_body() => {
                // The server reads an empty body as `{}`.
                let fields = self.resolve(&schema);
                let required = fields["required"].is_array() || fields["type"] != "object";
                operation["requestBody"] =
                    json!({ "required": required, "content": { JSON_TYPE: { "schema": schema } } });
            }
            Some(schema) => self.add_query_parameters(&schema, &mut parameters),
            None => {}
        }
        if !parameters.is_empty() {
            operation["parameters"] = parameters.into();
        }
        if let Needs::Action(action) = line.needs {
            operation["description"] = format!("Policy action: `{action}`.").into();
            operation["x-coffer-action"] = action.into();
        }
        operation
    }

    /// Registers the schema of `T` and those that it uses, and returns a reference to it.
    fn reference<T: ToSchema>(&mut self) -> Value {
        let mut schemas = vec![(T::name().into_owned(), T::schema())];
        T::schemas(&mut schemas);
        for (name, schema) in schemas {
            self.register(&name, json!(schema));
        }
        json!({ "$ref": format!("{SCHEMAS}{}", T::name()) })
    }

    fn register(&mut self, name: &str, schema: Value) {
        let replaced = self.schemas.insert(name.to_owned(), schema);
        debug_assert!(
            replaced.is_none_or(|replaced| replaced == self.schemas[name]),
            "two types are named {name}: rename one with #[schema(as = ...)]"
        );
    }

    fn resolve<'a>(&'a self, schema: &'a Value) -> &'a Value {
        let name = schema["$ref"].as_str().and_then(|target| target.strip_prefix(SCHEMAS));
        name.map_or(schema, |name| &self.schemas[name])
    }

    /// Turns each field of an object schema into a query parameter.
    fn add_query_parameters(&self, schema: &Value, parameters: &mut Vec<Value>) {
        let schema = self.resolve(schema);
        // Flattened fields.
        for part in schema["allOf"].as_array().into_iter().flatten() {
            self.add_query_parameters(part, parameters);
        }
        let required = schema["required"].as_array();
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            let mut field = without_null(field);
            let description = field.as_object_mut().and_then(|field| field.remove("description"));
            let mut parameter = json!({
                "name": name,
                "in": "query",
                "required": required.is_some_and(|names| names.iter().any(|other| other == name)),
                "schema": field,
            });
            if let Some(description) = description {
                parameter["description"] = description;
            }
            parameters.push(parameter);
        }
    }
}

/// The schema of `T` for that of `Option<T>`: a query omits a parameter and cannot set it to null.
fn without_null(schema: &Value) -> Value {
    let variants = schema["oneOf"].as_array().into_iter().flatten();
    let mut others = variants.filter(|variant| variant["type"] != "null");
    let mut schema = match (others.next(), others.next()) {
        (Some(only), None) => only.clone(),
        _ => schema.clone(),
    };
    let types = schema["type"].as_array().into_iter().flatten();
    if let Some(only) = types.into_iter().find(|name| *name != "null").cloned() {
        schema["type"] = only;
    }
    if let Some(members) = schema.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    schema
}

fn path_parameter(path: &str) -> Option<Value> {
    let (name, _) = path.split_once('{')?.1.split_once('}')?;
    Some(json!({
        "name": name,
        "in": "path",
        "required": true,
        "description": format!("The name or ID of the {name}."),
        "schema": { "type": "string", "minLength": 1 },
    }))
}

fn responses(line: Line, body: Option<Value>) -> Value {
    let description = if line.status == 202 { "Accepted; the work continues." } else { "Success." };
    let mut success = json!({ "description": description, "headers": response_headers() });
    let problem = json!({ "$ref": "#/components/responses/Problem" });
    let mut responses = json!({ "default": problem });
    if let Some(schema) = body {
        success["content"] = json!({ JSON_TYPE: { "schema": schema } });
        if line.method == Method::Get {
            responses["304"] = json!({ "description": "`If-None-Match` has the current ETag." });
        }
    }
    responses[line.status.to_string()] = success;
    responses
}

fn response_headers() -> Value {
    json!({ REQUEST_ID_HEADER: { "$ref": "#/components/headers/RequestId" } })
}

fn problem_response() -> Value {
    json!({
        "description": "An error (RFC 9457). `code` identifies it.",
        "headers": response_headers(),
        "content": { PROBLEM_TYPE: { "schema": { "$ref": format!("{SCHEMAS}Problem") } } },
    })
}

fn security(needs: Needs) -> Value {
    match needs {
        Needs::Nothing => json!([{ "csrfHeader": [] }]),
        Needs::Sender | Needs::Action(_) => {
            json!([{ "sigV4": [] }, { "bearer": [] }, { "sessionCookie": [], "csrfHeader": [] }])
        }
    }
}

fn security_schemes() -> Value {
    json!({
        "bearer": {
            "type": "http",
            "scheme": "bearer",
            "bearerFormat": "JWT",
            "description": "A token from `POST /api/v1/tokens`.",
        },
        "sigV4": {
            "type": "apiKey",
            "in": "header",
            "name": "Authorization",
            "description": "AWS Signature Version 4 with an access key, the service name `coffer` \
                and any region. It must cover `host`, `x-amz-date` and `x-amz-content-sha256`, \
                which must be the SHA-256 of the body.",
            "x-amazon-apigateway-authtype": "awsSigv4",
        },
        // Not `in: cookie`, which needs a fixed name: each store has its own.
        "sessionCookie": {
            "type": "apiKey",
            "in": "header",
            "name": "Cookie",
            "description": "The cookie that `SignIn` sets, as `name=value`.",
        },
        "csrfHeader": {
            "type": "apiKey",
            "in": "header",
            "name": CONSOLE_HEADER,
            "description": "Send the value `1` when signing in and with every session request.",
        },
    })
}

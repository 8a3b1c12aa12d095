//! Operations that are not in the endpoint table, because their responses are not typed JSON.

use serde_json::json;

use super::{Builder, PATH, response_headers};
use crate::{JSON_TYPE, Method};

pub(super) fn describe(builder: &mut Builder) {
    let operation = json!({
        "operationId": "GetOpenApi",
        "summary": "Get this OpenAPI document",
        "tags": ["Server"],
        "security": [],
        "responses": { "200": {
            "description": "The document.",
            "headers": response_headers(),
            "content": { JSON_TYPE: { "schema": { "type": "object" } } },
        } },
    });
    builder.insert(Method::Get, PATH, operation);
}

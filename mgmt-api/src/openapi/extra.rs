//! Operations that are not in the endpoint table, because their responses are not typed JSON.

use serde_json::json;

use super::{Builder, PATH, path_parameter, response_headers};
use crate::{DOWNLOAD_PATH, JSON_TYPE, Method};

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

    let operation = json!({
        "operationId": "DownloadZip",
        "summary": "Download a prepared selection of objects as a zip archive",
        "tags": ["Objects"],
        "security": [{ "sigV4": [] }, { "sessionCookie": [] }],
        "parameters": [path_parameter(DOWNLOAD_PATH)],
        "responses": {
            "200": {
                "description": "The archive, streamed.",
                "headers": response_headers(),
                "content": { "application/zip": {
                    "schema": { "type": "string", "format": "binary" },
                } },
            },
            "default": { "$ref": "#/components/responses/Problem" },
        },
    });
    builder.insert(Method::Get, DOWNLOAD_PATH, operation);
}

//! Calls a schema's routes for the management API. Their responses are reduced to text, because
//! nothing that a schema shapes may be served from the console's origin.

use coffer_repo_schema::value::Fields;
use coffer_repo_schema::{Route, RouteId, Schema, Value};
use http_body_util::BodyExt;
use hyper::StatusCode;

use crate::failure::{Failure, Kind};
use crate::service::Answer;

/// How much of a route's response body is kept.
const BODY_MAX: usize = 4 << 10;

/// A successful response of a route.
pub(super) struct RouteResponse {
    pub(super) status: StatusCode,
    pub(super) body: String,
}

/// The route that the `packages` section names under `role`, such as `publish`.
pub(super) fn route<'s>(
    schema: &'s Schema,
    id: Option<RouteId>,
    role: &str,
) -> Result<&'s Route, Failure> {
    let message = || format!("the schema has no {role} route: name one in its `packages` section");
    id.map(|id| &schema[id]).ok_or_else(|| Failure::new(Kind::Conflict, message()))
}

/// The values of a route's path fields.
pub(super) fn path_fields(
    route: &Route,
    fields: &Fields,
) -> Result<Vec<(String, String)>, Failure> {
    let value = |name: &String| {
        let text = fields.get(name).and_then(Value::to_text).filter(|it| !it.is_empty());
        let missing = || Failure::invalid(format!("the route {} needs the field {name}", route.id));
        Ok((name.clone(), text.ok_or_else(missing)?.into_owned()))
    };
    route.path_fields.iter().map(value).collect()
}

/// Reads a route's response. Any status but 2xx becomes a failure.
pub(super) async fn outcome(response: Answer) -> Result<RouteResponse, Failure> {
    let (status, mut body, mut start) = (response.status(), response.into_body(), Vec::new());
    while start.len() < BODY_MAX
        && let Some(Ok(frame)) = body.frame().await
    {
        let data = frame.into_data().unwrap_or_default();
        start.extend_from_slice(&data[..data.len().min(BODY_MAX - start.len())]);
    }
    if status.is_success() {
        return Ok(RouteResponse { status, body: String::from_utf8_lossy(&start).into_owned() });
    }
    let json: serde_json::Value = serde_json::from_slice(&start).unwrap_or_default();
    let message = match json["error"]["message"].as_str() {
        Some(message) => message.to_owned(),
        None => format!("the route of the schema responded with status {status}"),
    };
    Err(Failure::new(kind_of(status), message))
}

/// A schema must not sign the user out with a 401, or have an error logged with a 500.
fn kind_of(status: StatusCode) -> Kind {
    match status {
        StatusCode::BAD_REQUEST => Kind::Invalid,
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Kind::Denied,
        StatusCode::NOT_FOUND => Kind::NotFound,
        StatusCode::CONFLICT => Kind::Conflict,
        StatusCode::PAYLOAD_TOO_LARGE => Kind::TooLarge,
        _ => Kind::Unprocessable,
    }
}

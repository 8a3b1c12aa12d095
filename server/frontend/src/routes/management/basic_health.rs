//! `/healthz` for a host name that the port does not know. Probes use such names, but so can a web
//! page (DNS rebinding). So this has the status of the full response, and only its basic fields.

use hyper::Response;
use serde_json::Value;

use crate::http::body::ResponseBody;
use crate::http::response;
use crate::observability::health::Lifecycle;

// Lists of what is allowed, so that a field that is added to the full response stays out.
const FIELDS: &[&str] = &[
    "state",
    "failing_checks",
    "version",
    "uptime_seconds",
    "write_refusal",
    "damaged",
    "damage",
    "start",
    "store",
];
const START_FIELDS: &[&str] =
    &["formatted", "replayed_commands", "replayed_bytes", "rebuilt_indexes", "milliseconds"];
const STORE_FIELDS: &[&str] =
    &["drive_total", "drive_available", "live_bytes", "buckets", "objects", "bytes"];

pub(super) fn response(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    let health = lifecycle.health();
    let mut json = serde_json::to_value(&health).expect("plain fields always become JSON");
    keep(&mut json, FIELDS);
    keep(&mut json["start"], START_FIELDS);
    keep(&mut json["store"], STORE_FIELDS);
    response::with_type(health.state.status(), "application/json", json.to_string())
}

fn keep(object: &mut Value, fields: &[&str]) {
    if let Some(object) = object.as_object_mut() {
        object.retain(|name, _| fields.contains(&name.as_str()));
    }
}

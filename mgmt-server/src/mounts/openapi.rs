//! Serves the OpenAPI document. It describes the API and not the store, so it is public.

use std::future::ready;
use std::sync::{Arc, OnceLock};

use axum::Extension;
use axum::routing::get;
use coffer_access::Sent;
use coffer_mgmt_api::{JSON_TYPE, openapi};
use hyper::StatusCode;

use super::Routes;
use crate::answer;
use crate::failure::Failure;

pub(super) fn mount(routes: &mut Routes) {
    // Generated on first use, to keep it out of the startup time.
    let document = Arc::new(OnceLock::new());
    let respond = move |Extension(sent): Extension<Sent>| {
        let json: &Vec<u8> =
            document.get_or_init(|| answer::json(&coffer_mgmt_api::openapi_document()));
        ready(answer::finished(answer::with_type(StatusCode::OK, JSON_TYPE, json.clone()), sent.id))
    };
    let reject =
        |Extension(sent): Extension<Sent>| ready(Failure::wrong_method(&["GET"]).answer(sent.id));
    routes.router =
        std::mem::take(&mut routes.router).route(openapi::PATH, get(respond).fallback(reject));
}

//! Mounts the redirects of single sign-on. They are not in the endpoint table, which is for JSON.

use std::future::ready;

use axum::Extension;
use axum::routing::get;
use coffer_access::Sent;
use coffer_mgmt_api::SSO_ROOT;

use super::Routes;
use crate::failure::Failure;
use crate::handlers::sso::navigate;

pub(super) fn mount(routes: &mut Routes) {
    let reject =
        |Extension(sent): Extension<Sent>| ready(Failure::wrong_method(&["GET"]).answer(sent.id));
    let path = format!("{SSO_ROOT}{{*page}}");
    routes.router = std::mem::take(&mut routes.router).route(&path, get(navigate).fallback(reject));
}

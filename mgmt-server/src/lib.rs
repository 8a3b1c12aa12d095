//! The server of the management API: finds out who asks, decides whether they may, calls the
//! engine, and responds in JSON.
//!
//! ```text
//! server ─► ManagementApi::answer ─► axum: routes ─► auth: signature, or cookie and header
//!                 │                    404, 405               401, 403      │
//!                 │                                             fields: 413, 400
//!                 │                                                         │
//!                 │      Store, Iam ◄───── Authorized<A, T> ◄── ApiRequest::may
//!                 └◄─ answer: JSON | problem ◄── failure: one table ◄─┘  404, 403
//! ```
//!
//! No signed body is read before the signature over its hash is verified, and the engine is not
//! called before [`coffer_access::Access::authorize`] has allowed it. Only a bucket is looked up first,
//! because the decision depends on its owner. As on the S3 port, a bucket of another account gives
//! 403, and a missing one 404.

mod answer;
mod api;
mod auth;
mod body;
mod cluster;
mod failure;
mod handlers;
mod model;
mod moment;
mod mounts;
mod objects;
mod proxy;
mod revision;
mod route;

pub use api::{Api, BackupRequestError, BackupService, Process};
pub use cluster::{ClusterService, NodeChange, NodeChangeError, RunsOn, ScrubCommand, runs_on};
pub use handlers::audit::shown_audit_entry;
pub use handlers::declarative::{schema_report, schema_templates};
pub use handlers::drives::{shown_drain, shown_drives};
pub use handlers::scrub::shown_scrub;
pub use handlers::try_access::shown as shown_statement;
pub use objects::BrowserState;

use std::convert::Infallible;
use std::future::ready;
use std::sync::Arc;

use axum::response::Response;
use axum::{BoxError, Extension, Router};
use bytes::Bytes;
use coffer_access::{Client, Principal, Sent};
use coffer_control_plane::Link;
use coffer_mgmt_api::{DOWNLOAD_PATH, ENDPOINTS, Hidden, Line, TRANSFERS};
use coffer_types::{RequestId, SessionId};
use futures::future::BoxFuture;
use hyper::{Request, StatusCode, Uri, header};
use tower_service::Service;

use crate::failure::Failure;
use crate::mounts::Routes;

/// Answers the requests below `/api/`.
pub struct ManagementApi {
    router: Router,
    api: Arc<Api>,
}

impl ManagementApi {
    /// Creates the API for an open store.
    pub fn new(api: Api) -> Self {
        let (api, (_, router)) = (Arc::new(api), router());
        Self { router: router.with_state(Arc::clone(&api)), api }
    }

    /// A loop that keeps the list of alerts current while nobody asks for it. Run it as a job.
    pub fn alert_job(&self) -> Box<dyn Fn() -> BoxFuture<'static, ()> + Send + Sync> {
        let api = Arc::clone(&self.api);
        Box::new(move || Box::pin(handlers::alerts::keep_current(Arc::clone(&api))))
    }

    /// Who sent a request for bytes of objects: whoever is signed in to the console. The error is
    /// the answer for everybody else.
    pub fn visitor<B>(
        &self,
        request: &Request<B>,
        id: RequestId,
        client: Client,
    ) -> Result<(Principal, SessionId), Box<Response>> {
        let sent = Sent { id, client, time: self.api.clock.wall(), session: None };
        let cookies = route::text_of(request.headers(), &header::COOKIE);
        let acts = auth::check_bytes(request.method(), request.headers());
        let resumed = acts.map(|acts| self.api.iam.resume(&cookies, &sent, acts));
        let visitor = resumed.and_then(|resumed| resumed.ok_or_else(Failure::signed_out));
        visitor.map_err(|failure| Box::new(failure.answer(id)))
    }

    /// Answers one request of a client. A failure is returned as a problem in the response.
    pub async fn answer<B>(
        &self,
        mut request: Request<B>,
        id: RequestId,
        client: Client,
    ) -> Response
    where
        B: hyper::body::Body<Data = Bytes> + Send + 'static,
        B::Error: Into<BoxError>,
    {
        request.extensions_mut().insert(Sent {
            id,
            client,
            time: self.api.clock.wall(),
            session: None,
        });
        let answered: Result<Response, Infallible> = self.router.clone().call(request).await;
        answered.unwrap_or_else(|never| match never {})
    }
}

/// The routes of all endpoints, and their lines in the order in which they were mounted.
fn router() -> (Vec<Line>, Router<Arc<Api>>) {
    let Routes { lines, router } = Routes::all();
    let router = router
        .fallback(|Extension(sent): Extension<Sent>| ready(Failure::no_endpoint().answer(sent.id)));
    // Applies to the routes that exist by now. axum adds the header `allow`.
    let router =
        router.method_not_allowed_fallback(|Extension(sent): Extension<Sent>, uri: Uri| {
            ready(Failure::wrong_method(&methods_at(uri.path())).answer(sent.id))
        });
    (lines, router)
}

/// The methods of the endpoints that have this path.
fn methods_at(path: &str) -> Vec<&'static str> {
    let is_there = |route: &str| {
        let same = |(ours, theirs): (&str, &str)| ours.starts_with('{') || ours == theirs;
        let (ours, theirs) = (route.split('/'), path.split('/'));
        ours.clone().count() == theirs.clone().count() && ours.zip(theirs).all(same)
    };
    let lines = ENDPOINTS.iter().chain(&TRANSFERS).filter(|line| is_there(line.path));
    lines.map(|line| line.method.as_str()).chain(is_there(DOWNLOAD_PATH).then_some("GET")).collect()
}

/// The link that opens the console at this URL and signs in. Its secret stands behind the `#`,
/// which browsers do not send.
pub fn sign_in_url(console: &str, link: &Link) -> Hidden {
    Hidden::new(format!("{console}/signin#{}", link.secret.expose()))
}

/// The response while the engine is not open yet. `state` says what the server is doing.
pub fn starting(id: RequestId, state: &str) -> Response {
    Failure::starting(state).answer(id)
}

/// The response of a node that cannot serve a request at the moment.
pub fn unavailable(id: RequestId, detail: &'static str) -> Response {
    Failure::unavailable(detail).answer(id)
}

/// The response to a request for a host name that this port does not answer to.
pub fn not_here(id: RequestId, status: StatusCode, detail: String) -> Response {
    Failure::not_here(status, detail).answer(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_endpoint_has_a_route() {
        assert_eq!(router().0, ENDPOINTS);
    }

    #[test]
    fn a_path_says_which_methods_it_has() {
        assert_eq!(methods_at("/api/v1/session"), ["POST", "DELETE"]);
        assert_eq!(methods_at("/api/v1/buckets/photos/empty"), ["POST"]);
        assert_eq!(methods_at("/api/v1/buckets/photos"), ["GET", "DELETE"]);
        assert_eq!(methods_at("/api/v1/buckets/photos/none"), [""; 0]);
    }
}

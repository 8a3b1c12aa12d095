//! What the requests share that stream a file to or from a repository.
//!
//! They authenticate like JSON endpoints, except that a signed body is checked as it arrives.

use axum::extract::Request;
use axum::response::Response;
use coffer_access::{Actor, Sent};
use coffer_mgmt_api::{At, Line};
use coffer_package_registries::{Caller, StreamedRequest};
use coffer_types::RepositoryName;
use http_body_util::BodyExt;
use hyper::header;

use crate::api::Api;
use crate::auth::{self, StreamSender};
use crate::failure::Failure;
use crate::route;

/// An authenticated request whose body has not been read.
pub(super) struct Streamed {
    pub(super) caller: Caller,
    pub(super) repository: RepositoryName,
    pub(super) request: StreamedRequest,
}

pub(super) async fn run<F: Future<Output = Result<Response, Failure>>>(
    api: &Api,
    line: Line,
    sent: Sent,
    request: Request,
    handle: impl FnOnce(Streamed) -> F,
) -> Response {
    let (id, mut actor) = (sent.id, Actor::default());
    let result = match Streamed::open(api, line, sent, request, &mut actor) {
        Ok(streamed) => Box::pin(handle(streamed)).await,
        Err(failure) => Err(failure),
    };
    route::finish(result, id, line, actor)
}

impl Streamed {
    /// Sets `actor` once the caller is authenticated, so that failures name the caller too.
    fn open(
        api: &Api,
        line: Line,
        mut sent: Sent,
        request: Request,
        actor: &mut Actor,
    ) -> Result<Self, Failure> {
        let (head, body) = request.into_parts();
        let cookies = route::text_of(&head.headers, &header::COOKIE);
        let StreamSender { principal, session, body_hash } =
            auth::identify_stream(api, line.needs, &head, &cookies, &sent)?;
        *actor = api.iam.actor(&principal);
        let name = head.uri.path().rsplit('/').nth(1).unwrap_or_default();
        let name = RepositoryName::from_path(name);
        let name = name.map_err(|why| Failure::path(RepositoryName::INVALID, why))?;
        let headers = route::policy_headers(&head.headers, session.is_some());
        sent.session = session;
        let caller = Caller { principal, sent, headers };
        let body = body.map_err(Into::into).boxed_unsync();
        Ok(Self {
            caller,
            repository: name,
            request: StreamedRequest { head, body, signed_sha256: body_hash },
        })
    }
}

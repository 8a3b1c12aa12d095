//! The requests that stream a file: publishing, and the blobs of exported events.
//!
//! They authenticate like JSON endpoints, except that a signed body is checked as it arrives. No
//! response has headers or a content type that a schema chose.

use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::Response;
use coffer_access::{Actor, Sent};
use coffer_mgmt_api::{
    At, JSON_TYPE, Line, NO_SUCH_BLOB, PublishArtifact, PublishedArtifact, RepositoryBlob,
};
use coffer_package_registries::{
    Caller, DeclarativeRepository, NewArtifact, Published, StreamedRequest,
};
use coffer_types::RepositoryName;
use http_body_util::BodyExt;
use hyper::StatusCode;
use hyper::header::{self, HeaderValue};

use crate::api::Api;
use crate::auth::{self, StreamSender};
use crate::failure::Failure;
use crate::{answer, body, route};

/// An authenticated request to a declarative repository.
struct Transfer {
    repository: DeclarativeRepository,
    request: StreamedRequest,
}

pub(crate) async fn publish(
    State(api): State<Arc<Api>>,
    Extension(sent): Extension<Sent>,
    request: Request,
) -> Response {
    run(&api, PublishArtifact::LINE, sent, request, Transfer::publish).await
}

pub(crate) async fn get_blob(
    State(api): State<Arc<Api>>,
    Extension(sent): Extension<Sent>,
    request: Request,
) -> Response {
    run(&api, RepositoryBlob::GET, sent, request, Transfer::get_blob).await
}

pub(crate) async fn put_blob(
    State(api): State<Arc<Api>>,
    Extension(sent): Extension<Sent>,
    request: Request,
) -> Response {
    run(&api, RepositoryBlob::PUT, sent, request, Transfer::put_blob).await
}

async fn run<F: Future<Output = Result<Response, Failure>>>(
    api: &Api,
    line: Line,
    sent: Sent,
    request: Request,
    handle: fn(Transfer) -> F,
) -> Response {
    let (id, mut actor) = (sent.id, Actor::default());
    let result = match Transfer::open(api, line, sent, request, &mut actor) {
        Ok(transfer) => Box::pin(handle(transfer)).await,
        Err(failure) => Err(failure),
    };
    let mut response = match result {
        Ok(response) => answer::finished(response, id),
        Err(failure) => failure.answer(id),
    };
    // For the access log.
    response.extensions_mut().insert(line);
    response.extensions_mut().insert(actor);
    response
}

impl Transfer {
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
        *actor = api.people.actor(&principal);
        let name = head.uri.path().rsplit('/').nth(1).unwrap_or_default();
        let name = RepositoryName::from_path(name);
        let name = name.map_err(|why| Failure::path(RepositoryName::INVALID, why))?;
        let headers = route::policy_headers(&head.headers, session.is_some());
        sent.session = session;
        let caller = Caller { principal, sent, headers };
        let body = body.map_err(Into::into).boxed_unsync();
        Ok(Self {
            repository: api.registries.declarative(&caller, &name)?,
            request: StreamedRequest { head, body, signed_sha256: body_hash },
        })
    }

    fn query(&self) -> &str {
        self.request.head.uri.query().unwrap_or_default()
    }

    async fn publish(self) -> Result<Response, Failure> {
        let what = PublishArtifact::from_query(self.query());
        let what = what.map_err(|why| Failure::malformed_query(&why))?;
        let artifact =
            NewArtifact { query: what.route_query(), fields: what.fields, digest: what.digest };
        let Published { package, digest, size, status, body } =
            self.repository.publish(artifact, self.request).await?;
        let published = PublishedArtifact { name: package, digest, size, status, body };
        Ok(answer::with_type(StatusCode::CREATED, JSON_TYPE, answer::json(&published)))
    }

    async fn get_blob(self) -> Result<Response, Failure> {
        let RepositoryBlob { store, digest } = body::parse_query(self.query())?;
        let blob = self.repository.read_blob(&store, &digest).await?.ok_or_else(|| {
            let detail = "the repository has no such blob: a sweep may have collected it";
            Failure::new(StatusCode::NOT_FOUND, NO_SUCH_BLOB, "Blob not found", detail)
        })?;
        let mut response = answer::bare(StatusCode::OK);
        *response.body_mut() = Body::from_stream(blob.chunks);
        response.headers_mut().extend([
            (header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream")),
            (header::CONTENT_DISPOSITION, HeaderValue::from_static("attachment")),
            (header::CONTENT_LENGTH, HeaderValue::from(blob.size)),
        ]);
        Ok(response)
    }

    async fn put_blob(self) -> Result<Response, Failure> {
        let RepositoryBlob { store, digest } = body::parse_query(self.query())?;
        self.repository.write_blob(&store, &digest, self.request).await?;
        Ok(answer::bare(StatusCode::NO_CONTENT))
    }
}

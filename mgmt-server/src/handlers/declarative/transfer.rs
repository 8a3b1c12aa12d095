//! The requests that stream a file: publishing, and the blobs of exported events.
//!
//! No response has headers or a content type that a schema chose.

use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::Response;
use coffer_access::Sent;
use coffer_mgmt_api::{
    JSON_TYPE, Line, NO_SUCH_BLOB, PublishArtifact, PublishedArtifact, RepositoryBlob,
};
use coffer_package_registries::{DeclarativeRepository, NewArtifact, Published, StreamedRequest};
use hyper::StatusCode;
use hyper::header::{self, HeaderValue};

use crate::api::Api;
use crate::failure::Failure;
use crate::handlers::streamed::{self, Streamed};
use crate::{answer, body};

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
    let open = |Streamed { caller, repository, request }| async move {
        let repository = api.registries.declarative(&caller, &repository)?;
        handle(Transfer { repository, request }).await
    };
    streamed::run(api, line, sent, request, open).await
}

impl Transfer {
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

//! Declarative repositories: a format whose routes are the pipelines of a schema.
//!
//! ```text
//! manage ─► replication ─► run ──────► upstream
//!    │                      │
//!    └────► retention ────► data ────► cache, loaded
//! ```
//!
//! `coffer_repo_schema` compiles schemas. Decision 36 describes the objects and transactions.

mod background;
pub(crate) mod cache;
pub(crate) mod data;
pub(crate) mod loaded;
pub(crate) mod manage;
pub(crate) mod replication;
pub(crate) mod retention;
pub(crate) mod run;
pub(crate) mod stats;
pub(crate) mod upstream;

use std::sync::Arc;

use coffer_package_types::Setup;
use coffer_storage_engine::object::StoredHeader;
use futures::future::BoxFuture;
use hyper::http::Extensions;
use serde_json::json;

use crate::conventions::{self, Conventions, KEY, Place, SECRET};
use crate::failure::{Failure, Kind};
use crate::format::{ErrorReport, Format, ReadRequest};
use crate::profile::Profile;
use crate::service::{self, Answer, Call, Inbound};

pub(crate) struct Declarative;

impl Format for Declarative {
    fn is_local_read<'a>(&self, read: &'a ReadRequest<'a>) -> BoxFuture<'a, Result<bool, Failure>> {
        Box::pin(async move {
            let loaded = loaded::current(read.shared, &*read.open()?).await?;
            let found = loaded.schema.router.find(read.method.as_str(), read.path);
            Ok(found.is_ok_and(|found| run::is_local(&loaded.schema.routes[found.route])))
        })
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        match call.path {
            [first, second, ..] if first == "-" && second != "openapi.json" => {
                Box::pin(replication::serve(call))
            }
            _ => Box::pin(run::serve(call, body)),
        }
    }

    fn error_code(&self, failure: &Failure) -> &'static str {
        failure.code.unwrap_or_else(|| code_of(failure.kind))
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        let body = json!({"error": {"code": error.code, "message": error.message}});
        service::json(error.status, &body)
    }

    fn add_state(&self, states: &mut Extensions) {
        states.insert(Arc::<loaded::Schemas>::default());
        states.insert(Arc::<run::LargeRequests>::default());
        states.insert(Arc::<manage::SchemaChanges>::default());
        states.insert(Arc::<data::Counters>::default());
        states.insert(Arc::<retention::Sweeps>::default());
        states.insert(Arc::<replication::Followers>::default());
        states.insert(Arc::<cache::Caches>::default());
        states.insert(Arc::<upstream::Upstreams>::default());
    }
}

impl Conventions for Declarative {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "Versioned artifacts",
            has_dependencies: false,
            has_capitals: true,
            installs_by_download: true,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, _: &str, notes: &[StoredHeader]) -> bool {
        // The schema chooses the paths of blobs, but each of them names its store.
        notes.iter().all(|note| note.name != data::STORE_NOTE)
    }

    /// Only the schema knows how names are spelled, so callers that have it normalize them.
    fn package(&self, name: &str) -> Result<String, Failure> {
        Ok(name.to_owned())
    }

    fn install(&self, place: &Place<'_>, _name: &str, _latest: &str) -> String {
        format!("curl -f -u \"{KEY}:{SECRET}\" {}/-/openapi.json", place.url())
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        let variable = format!("{}_URL", place.variable());
        let curl = format!("curl --fail-with-body -u \"{KEY}:{SECRET}\"");
        let lines = [
            format!("{variable}={}", place.url()),
            format!("# {curl} \"${variable}/schema\""),
            format!("# {curl} \"${variable}/-/openapi.json\""),
        ];
        vec![conventions::setup("curl", &lines)]
    }
}

/// The code of a failure that names none.
fn code_of(kind: Kind) -> &'static str {
    match kind {
        Kind::Invalid | Kind::Encoding => "INVALID_REQUEST",
        Kind::Unauthenticated => "UNAUTHORIZED",
        Kind::Denied => "FORBIDDEN",
        Kind::NotFound => "NOT_FOUND",
        Kind::WrongMethod => "METHOD_NOT_ALLOWED",
        Kind::Exists => "ALREADY_EXISTS",
        Kind::Conflict => "CONFLICT",
        Kind::Precondition => "PRECONDITION_FAILED",
        Kind::TooLarge => "TOO_LARGE",
        Kind::Range => "INVALID_RANGE",
        Kind::Unprocessable => "PIPELINE_ERROR",
        Kind::BadGateway | Kind::GatewayTimeout => "UPSTREAM_ERROR",
        Kind::TooMany => "TOO_MANY_REQUESTS",
        Kind::Internal => "INTERNAL_ERROR",
        Kind::Unsupported => "NOT_IMPLEMENTED",
        Kind::Unavailable => "UNAVAILABLE",
        Kind::Full => "STORAGE_FULL",
    }
}

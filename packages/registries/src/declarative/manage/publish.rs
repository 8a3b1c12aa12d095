//! Publishing and tagging through the routes of the schema, which authorize the caller.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use coffer_repo_schema::value::Fields;
use coffer_repo_schema::{OpKind, Value};
use futures::future::BoxFuture;
use futures::{Stream, StreamExt, TryStreamExt};
use serde_json::json;

use super::artifacts::ArtifactRef;
use super::handle::{DeclarativeRepository, Opened};
use super::package::{Package, layout};
use super::routes::{outcome, path_fields, route};
use crate::declarative::run::{RequestBody, RouteRequest, call_route};
use crate::digest::{Algorithm, Digest, Hasher};
use crate::failure::{Failure, quoted};
use crate::json;
use crate::service::{Inbound, StreamedRequest};

/// What to publish a file as.
pub struct NewArtifact {
    /// The path fields of the publish route.
    pub fields: BTreeMap<String, String>,
    /// The query that the route receives.
    pub query: Vec<(String, String)>,
    /// The digest that the file must have.
    pub digest: Option<String>,
}

/// A file that the publish route has accepted.
pub struct Published {
    /// The name of its package.
    pub package: String,
    /// The digest of the received bytes.
    pub digest: String,
    /// Their number.
    pub size: u64,
    /// The status of the route's response.
    pub status: u16,
    /// The start of the route's response body.
    pub body: String,
}

impl DeclarativeRepository {
    /// The caller must drain it: most clients see an early error response only after they have sent
    /// everything.
    pub(super) fn inbound(&self, request: StreamedRequest) -> Inbound {
        let mut body = Inbound::new(request.body, &request.head, &self.asker.shared);
        body.expect_sha256(request.signed_sha256);
        body
    }

    /// Streams a request's body into the publish route.
    pub fn publish(
        &self,
        artifact: NewArtifact,
        request: StreamedRequest,
    ) -> BoxFuture<'_, Result<Published, Failure>> {
        Box::pin(async move {
            let mut body = self.inbound(request);
            let published = self.publish_body(artifact, &mut body).await;
            body.drain().await;
            published
        })
    }

    async fn publish_body(
        &self,
        artifact: NewArtifact,
        body: &mut Inbound,
    ) -> Result<Published, Failure> {
        let Opened { loaded, .. } = self.enter().await?;
        let layout = layout(&loaded.schema)?;
        let route = route(&loaded.schema, layout.publish_route, "publish")?;
        if let Some(unknown) = artifact.fields.keys().find(|it| !route.path_fields.contains(it)) {
            let (unknown, known) = (quoted(unknown), route.path_fields.join(", "));
            return Err(Failure::invalid(format!(
                "unknown field {unknown}: the fields are {known}"
            )));
        }
        if artifact.query.iter().any(|(name, _)| name != "digest")
            && !route.steps.iter().any(|step| step.op.kind() == OpKind::ParseQuery)
        {
            return Err(Failure::invalid(format!(
                "the route {} has no `parse.query`, so it cannot store a description or labels: \
                 leave them out",
                route.id
            )));
        }
        let values = artifact.fields.iter().map(|(name, it)| (name.clone(), Value::from(&**it)));
        let fields = path_fields(route, &values.collect::<Fields>())?;
        let name = layout.name_from(|field| artifact.fields.get(field).map(String::as_str));
        let package = Package::new(&loaded, &name.unwrap_or_default())?.name;
        let expected = artifact.digest.as_deref().map(parse_sha256).transpose()?;
        let length = body.length();
        let mut file = Hashed { body, hasher: Hasher::new(Algorithm::Sha256), size: 0, expected };
        let body = RequestBody::stream(&mut file, length);
        let request = RouteRequest { route, fields, query: artifact.query, body };
        let response = outcome(call_route(&self.asker, &loaded, request).await?).await?;
        // A route may succeed without reading the file.
        while file.try_next().await?.is_some() {}
        Ok(Published {
            package,
            digest: file.hasher.finish().to_string(),
            size: file.size,
            status: response.status.as_u16(),
            body: response.body,
        })
    }

    /// Calls the tag route. The variant may be empty if the version has only one.
    pub fn set_tag<'a>(
        &'a self,
        target: ArtifactRef<'a>,
        tag: &'a str,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.enter().await?;
            let package = Package::new(&loaded, target.package)?;
            let tags = package.tag_layout()?;
            let route = route(&loaded.schema, package.layout.tag_route, "tag")?;
            let variant = if target.variant.is_empty() {
                let reader = self.asker.read(Some(&package.name))?;
                package.default_variant(&reader, target.version).await?.variant
            } else {
                target.variant.to_owned()
            };
            let mut body = json!({ &tags.version_argument: target.version });
            if !variant.is_empty() {
                body[&tags.variant_argument] = variant.into();
            }
            let request = RouteRequest {
                route,
                fields: path_fields(route, &package.tag_fields(tag)?)?,
                query: Vec::new(),
                body: RequestBody::bytes(json::bytes(&body).into()),
            };
            outcome(call_route(&self.asker, &loaded, request).await?).await.map(drop)
        })
    }
}

fn parse_sha256(text: &str) -> Result<Digest, Failure> {
    let hex = text.strip_prefix("sha256:").unwrap_or(text).to_ascii_lowercase();
    Digest::parse(&format!("sha256:{hex}")).ok_or_else(|| {
        Failure::invalid(format!("{} is not sha256: and 64 hexadecimal digits", quoted(text)))
    })
}

/// Hashes a body, which ends in an error unless it has the expected digest. The check is here
/// because a schema's publish route need not make it.
struct Hashed<'b> {
    body: &'b mut Inbound,
    hasher: Hasher,
    size: u64,
    expected: Option<Digest>,
}

impl Stream for Hashed<'_> {
    type Item = Result<Bytes, Failure>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if let Some(chunk) = ready!(self.body.poll_next_unpin(cx)?) {
            self.hasher.update(&chunk);
            self.size += chunk.len() as u64;
            return Poll::Ready(Some(Ok(chunk)));
        }
        let found = self.hasher.clone().finish();
        let wrong = self.expected.as_ref().filter(|expected| **expected != found);
        Poll::Ready(wrong.map(|expected| {
            Err(Failure::invalid(format!("the file has the digest {found}, not {expected}")))
        }))
    }
}

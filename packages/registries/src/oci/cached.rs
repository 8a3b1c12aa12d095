//! Caches of an image registry. A tag is a moving file, and all else is named by its digest.

use coffer_connectors::guarded::Target;
use coffer_types::Timestamp;
use futures::future::BoxFuture;
use hyper::StatusCode;
use hyper::header;
use serde::Deserialize;

use super::layout::Reference;
use super::manifest::MANIFEST_MAX;
use super::{Oci, lists, location};
use crate::cache::{Cache, Fetch, Item, List, is_release};
use crate::checksum::Checksum;
use crate::conventions::Conventions;
use crate::digest::{Algorithm, Digest};
use crate::failure::{Failure, Kind};
use crate::format::{Caching, Route};
use crate::json;
use crate::json::Fields;
use crate::service::{self, Answer, Call};
use crate::store::content_type;
use crate::store::noted;
use crate::text::{parse_time, without_bom};
use crate::usage;

const ACCEPT: &str = "application/vnd.oci.image.index.v1+json, \
    application/vnd.oci.image.manifest.v1+json, \
    application/vnd.docker.distribution.manifest.list.v2+json, \
    application/vnd.docker.distribution.manifest.v2+json";
const MANIFESTS: &str = "manifests";
const BLOBS: &str = "blobs";
/// The parameters that are passed on.
const PARAMETERS: [&str; 4] = ["n", "last", "next_page", "artifactType"];

impl Caching for Oci {
    fn route(&self, path: &[&str]) -> Option<Route> {
        let [name @ .., kind, last] = path else { return None };
        let package = self.package(&name.join("/")).ok()?;
        Some(match (*kind, Reference::parse(last)) {
            (BLOBS, Ok(Reference::Digest(_))) => Route::File(Item::file(package, last, BLOBS)),
            (MANIFESTS, Ok(_))
            | ("referrers", Ok(Reference::Digest(_)))
            | ("tags", Ok(Reference::Tag("list"))) => Route::Package(package),
            _ => Route::Service,
        })
    }

    fn versions(
        &self,
        cache: &Cache,
        _: &Call<'_>,
        package: &str,
    ) -> Option<Result<Fetch, Failure>> {
        Some(listing(cache, package, "tags/list?n=1"))
    }

    fn serve_list<'a>(
        &self,
        cache: &'a Cache,
        call: &'a Call<'a>,
        package: &'a str,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(async move {
            let [.., kind, last] = call.path else { return Err(Failure::no_path()) };
            if kind == MANIFESTS {
                return serve_manifest(cache, call, package, last).await;
            }
            let parameters =
                PARAMETERS.into_iter().filter_map(|name| Some((name, call.parameter(name)?)));
            let query =
                form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
            let list = cache
                .list(listing(
                    cache,
                    package,
                    format!("{kind}/{last}?{query}").trim_end_matches('?'),
                )?)
                .await?;
            let (mut document, mut rules) = (read(cache, &list).await?, cache.rules());
            if let Some(mut tags) = json::field::<Vec<&str>>(&document, "tags") {
                tags.retain(|tag| rules.keeps(package, tag, None));
                let tags = json::raw(&tags);
                document.insert("tags".to_owned(), tags);
            }
            let mut response =
                call.listing(content_type(&list.info), json::bytes(&document)).await?;
            if let Some((next, _)) =
                noted(&list.info, "link").and_then(|it| it.split_once('?')?.1.split_once('>'))
            {
                lists::link(
                    &mut response,
                    &format!("{}?{next}", location(call, &call.path.join("/"))),
                );
            }
            Ok(response)
        })
    }

    fn locate<'a>(
        &self,
        cache: &'a Cache,
        _call: &'a Call<'a>,
        item: &'a Item,
    ) -> BoxFuture<'a, Result<Fetch, Failure>> {
        Box::pin(async move { content(cache, &item.package, BLOBS, &item.version) })
    }

    fn describe_file(&self, item: &Item, response: &mut Answer) {
        service::set(response, "docker-content-digest", &item.version);
    }

    /// A pusher skips a layer that seems to be there, and the hosted member would then lack it.
    fn precedes_upload(&self, call: &Call<'_>) -> bool {
        call.head.method == hyper::Method::HEAD && matches!(call.segments()[..], [.., BLOBS, _])
    }
}

fn url(cache: &Cache, image: &str, rest: &str) -> Result<Target, Failure> {
    let root =
        if cache.sources().upstream.split('/').skip(3).any(|it| it == "v2") { "" } else { "v2/" };
    cache.link(&cache.url(None, &format!("{root}{image}/"))?, rest)
}

fn listing(cache: &Cache, image: &str, rest: &str) -> Result<Fetch, Failure> {
    let fetch = Fetch::new(Item::list(image, rest), url(cache, image, rest)?);
    Ok(fetch.validated(|bytes| fields(bytes).is_some()))
}

/// A manifest or a blob.
fn content(cache: &Cache, image: &str, kind: &str, reference: &str) -> Result<Fetch, Failure> {
    let checksum = Checksum::parse(reference);
    let item = Item { is_moving: checksum.is_none(), ..Item::file(image, reference, kind) };
    let fetch =
        Fetch { checksum, ..Fetch::new(item, url(cache, image, &format!("{kind}/{reference}"))?) };
    let is_manifest =
        |bytes: &[u8]| fields(bytes).and_then(|it| json::field(&it, "schemaVersion")) == Some(2);
    Ok(if kind == BLOBS { fetch } else { Fetch { accept: ACCEPT, ..fetch.validated(is_manifest) } })
}

fn fields(bytes: &[u8]) -> Option<Fields> {
    (bytes.len() <= MANIFEST_MAX).then(|| json::parse(without_bom(bytes), "").ok())?
}

async fn read(cache: &Cache, list: &List) -> Result<Fields, Failure> {
    Ok(fields(&cache.bytes(list).await?).unwrap_or_default())
}

async fn serve_manifest(
    cache: &Cache,
    call: &Call<'_>,
    image: &str,
    reference: &str,
) -> Result<Answer, Failure> {
    let manifest = cache.list(content(cache, image, MANIFESTS, reference)?).await;
    let manifest = manifest
        .map_err(|it| if it.kind == Kind::NotFound { it.coded("MANIFEST_UNKNOWN") } else { it })?;
    let (bytes, mut rules) = (cache.bytes(&manifest).await?, cache.rules());
    let digest = Digest::parse(reference)
        .unwrap_or_else(|| Digest::of(Algorithm::Sha256, &bytes))
        .to_string();
    rules.check(image, &digest, None)?;
    if rules.needs_age(image, reference) {
        let created = Box::pin(created(cache, image, fields(&bytes).unwrap_or_default())).await?;
        rules.check(image, reference, Some(created.unwrap_or_else(|| manifest.published())))?;
    }
    // Docker goes on with the digest. If that copy cannot be stored, it is fetched then.
    let _ = cache.keep(&Item::file(image, &digest, MANIFESTS), &manifest, bytes.clone()).await;
    let length = bytes.len();
    let mut response = service::with_type(StatusCode::OK, content_type(&manifest.info), bytes);
    service::set(&mut response, header::CONTENT_LENGTH, length);
    service::set(&mut response, header::ETAG, format!("\"{digest}\""));
    service::set(&mut response, "docker-content-digest", digest);
    if is_release(reference) {
        usage::count_download(call, &mut response, image, reference);
    }
    Ok(response)
}

/// When an image was built, by the configuration of its first platform.
async fn created(
    cache: &Cache,
    image: &str,
    mut document: Fields,
) -> Result<Option<Timestamp>, Failure> {
    #[derive(Deserialize)]
    struct Descriptor {
        digest: String,
    }
    for kind in [MANIFESTS, BLOBS] {
        let next: Option<Descriptor> = match kind {
            MANIFESTS => {
                json::field::<Vec<_>>(&document, kind).and_then(|all| all.into_iter().next())
            }
            _ => json::field(&document, "config"),
        };
        if let Some(next) = next.filter(|it| Digest::parse(&it.digest).is_some()) {
            document =
                read(cache, &cache.list(content(cache, image, kind, &next.digest)?).await?).await?;
        }
    }
    Ok(json::field(&document, "created").and_then(parse_time))
}

//! The tags of an image, and the manifests that refer to one of its manifests.

use hyper::header;
use serde_json::json;

use super::manifest::{INDEX, MANIFEST_MAX};
use super::{Image, location};
use crate::digest::Digest;
use crate::failure::Failure;
use crate::json::{self, Fields};
use crate::record::no_package;
use crate::service::{self, Answer, Call};
use crate::store::Reader;

/// The most lines of a page.
const TAGS_MAX: usize = 10_000;
const REFERRERS_MAX: usize = 1_000;

/// At most so many tags, and whether more follow.
pub(super) async fn tags_after(
    reader: &Reader,
    image: Image<'_>,
    mut after: Option<String>,
    most: usize,
) -> Result<(Vec<String>, bool), Failure> {
    let (prefix, mut tags) = (image.manifest(""), Vec::new());
    loop {
        // Only digests have a colon, and only the objects of other images a slash.
        let page = reader.list((&prefix, ":"), after.as_deref(), 1_000).await?;
        tags.extend(page.paths.into_iter().filter(|path| !path.contains('/')));
        after = page.next;
        if tags.len() > most || after.is_none() {
            let more = tags.len() > most;
            tags.truncate(most);
            return Ok((tags, more));
        }
        coffer_http_common::yield_now().await;
    }
}

pub(super) async fn tags(call: &Call<'_>, image: Image<'_>) -> Result<Answer, Failure> {
    let reader = call.asker.read(Some(image.0))?;
    let most = call.count("n")?.map_or(TAGS_MAX, |n| n.min(TAGS_MAX));
    let (tags, more) = tags_after(&reader, image, call.parameter("last"), most).await?;
    if tags.is_empty() && reader.first(&format!("{}/blobs/", image.0), 1).await?.is_empty() {
        reader.summary(image.0).await?.ok_or_else(|| no_package(image.0))?;
    }
    let path = location(call, image.0);
    let list = json!({"name": path["/v2/".len()..], "tags": tags});
    let mut answer = call.json_listing(&list).await?;
    if let Some(last) = tags.last().filter(|_| more) {
        link(&mut answer, &format!("{path}/tags/list?n={most}&last={last}"));
    }
    Ok(answer)
}

pub(super) async fn referrers(
    call: &Call<'_>,
    image: Image<'_>,
    subject: &Digest,
) -> Result<Answer, Failure> {
    let (reader, prefix) = (call.asker.read(Some(image.0))?, image.referrer(subject, ""));
    let wanted = call.parameter("artifactType").filter(|it| !it.is_empty());
    let page = reader.list((&prefix, ""), call.parameter("last").as_deref(), REFERRERS_MAX).await?;
    let (mut found, mut bytes, mut next) = (Vec::new(), 0, page.next);
    for digest in page.paths {
        let Some((read, _)) = reader.read(&[&*prefix, &digest].concat()).await? else { continue };
        let descriptor: Fields = json::parse(&read, "a stored descriptor")?;
        if wanted.is_none() || json::field(&descriptor, "artifactType") == wanted {
            found.push(descriptor);
        }
        // Clients read no more than a manifest may have.
        bytes += read.len();
        if bytes > MANIFEST_MAX / 2 {
            next = Some(digest);
            break;
        }
    }
    let index = json!({"schemaVersion": 2, "mediaType": INDEX, "manifests": found});
    let mut answer = call.listing(INDEX, json::bytes(&index)).await?;
    let mut query = form_urlencoded::Serializer::new(String::new());
    if let Some(wanted) = &wanted {
        service::set(&mut answer, "oci-filters-applied", "artifactType");
        query.append_pair("artifactType", wanted);
    }
    if let Some(last) = next {
        let (path, query) = (location(call, image.0), query.append_pair("last", &last).finish());
        link(&mut answer, &format!("{path}/referrers/{subject}?{query}"));
    }
    Ok(answer)
}

pub(super) fn link(answer: &mut Answer, next: &str) {
    service::set(answer, header::LINK, format!("<{next}>; rel=\"next\""));
}

//! Zepplin's unversioned routes, in which a package's `name` is `owner/repo`.

use std::collections::BTreeMap;

use coffer_package_types::{SearchHit, SearchSort};
use hyper::StatusCode;
use semver::VersionReq;
use serde::Deserialize;
use serde_json::{Value, json};

use super::discovery::filters;
use super::lookup::{Drafts, LATEST, find_version, resolve_name, visible_record};
use super::paging::Page;
use super::response::forbid_caching;
use crate::failure::{Failure, quoted};
use crate::record::{Record, Version, no_version};
use crate::search::{self, SearchRequest};
use crate::service::{self, Answer, Call, Inbound};
use crate::zig::name::parse_version;
use crate::zig::release::Release;
use crate::zig::versions;
use crate::zig::view::Urls;

const BODY_MAX: usize = 64 << 10;
const REQUIREMENTS_MAX: usize = 100;

pub(super) async fn list(call: &Call<'_>) -> Result<Answer, Failure> {
    let page = Page::of(call)?;
    let results = search::search(&call.asker, &filters(call, page, SearchSort::Name)?).await?;
    let packages: Vec<_> = results.hits.iter().map(item).collect();
    page.respond(call, &json!({"packages": packages, "total": results.total}), results.total).await
}

pub(super) async fn search(call: &Call<'_>) -> Result<Answer, Failure> {
    let page = Page::of(call)?;
    let query = call.parameter("q").unwrap_or_default();
    let request = SearchRequest { query, ..filters(call, page, SearchSort::Relevance)? };
    let results = search::search(&call.asker, &request).await?;
    let items: Vec<_> = results.hits.iter().map(item).collect();
    let body = json!({"results": items, "total": results.total, "query": request.query});
    page.respond(call, &body, results.total).await
}

fn item(hit: &SearchHit) -> Value {
    let (owner, repo) = hit.package.split_once('/').unwrap_or_default();
    json!({
        "name": hit.package,
        "owner": owner,
        "author": owner,
        "repo": repo,
        "description": hit.description,
        "license": hit.license.as_deref().unwrap_or_default(),
        "version": hit.latest,
        "latest_version": hit.latest,
        "github_stars": hit.stars,
        "download_count": hit.downloads,
    })
}

#[derive(Deserialize)]
struct Requirements {
    /// Versions or ranges, by package or alias.
    dependencies: BTreeMap<String, String>,
}

/// Chooses a release for each requirement. Their own dependencies are pinned in their manifests.
pub(super) async fn resolve(call: &Call<'_>, body: &mut Inbound) -> Result<Answer, Failure> {
    call.asker.read(None)?;
    let bytes = body.document(BODY_MAX, "the list of dependencies").await?;
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&bytes);
    let Requirements { dependencies } = crate::json::parse(text, "the list of dependencies")?;
    if dependencies.len() > REQUIREMENTS_MAX {
        return Err(Failure::invalid(format!(
            "a request resolves at most {REQUIREMENTS_MAX} dependencies"
        )));
    }
    let urls = Urls::as_requested(call)?;
    let mut packages = Vec::new();
    for (name, requirement) in &dependencies {
        let package = resolve_name(&call.asker, name).await?;
        let record = visible_record(&call.asker, package.as_str(), Drafts::Hidden).await?;
        let version = best_match(&record, requirement.trim())?;
        packages.push(json!({
            "name": name,
            "full_name": package.as_str(),
            "version": version.version,
            "url": urls.downloads(package.as_str(), version).tarball(),
            "hash": Release::of(version).zig_hash,
        }));
    }
    let mut response =
        service::json(StatusCode::OK, &json!({"resolved": true, "packages": packages}));
    forbid_caching(&mut response);
    Ok(response)
}

fn best_match<'r>(record: &'r Record, requirement: &str) -> Result<&'r Version, Failure> {
    if requirement == LATEST || parse_version(requirement).is_ok() {
        return find_version(record, requirement);
    }
    let range = VersionReq::parse(requirement).map_err(|_| {
        Failure::invalid(format!(
            "{} is not a version or a range such as ^1.2",
            quoted(requirement)
        ))
    })?;
    let matches =
        |version: &&Version| versions::number(version).is_some_and(|it| range.matches(&it));
    versions::latest(record.versions.iter().filter(matches))
        .ok_or_else(|| no_version(&record.name, requirement))
}

//! The metadata of one package and its releases.

use coffer_package_types::SearchHit;
use serde::Serialize;
use serde_json::{Value, json};

use super::discovery::{PackageList, short_list};
use super::endpoint::Resource;
use super::lookup::{Drafts, LATEST, check_reference, find_version, visible_record};
use super::paging::Page;
use super::{github, response};
use crate::failure::Failure;
use crate::record::{Record, Version};
use crate::service::{Answer, Call};
use crate::text::iso;
use crate::zig::name::{PackageName, parse_version};
use crate::zig::release::{self, Dependency, Release};
use crate::zig::setup::zon_entry;
use crate::zig::view::{PackageDetail, ReleaseContext, Urls, optional, zion};
use crate::zig::{client, versions};
use crate::{search, usage};

const DAYS_DEFAULT: usize = 30;

pub(super) async fn serve(
    call: &Call<'_>,
    name: &PackageName,
    resource: Resource<'_>,
) -> Result<Answer, Failure> {
    let caller = &call.asker;
    let package = name.as_str();
    // Neither these responses nor Zion can tell a draft from a release.
    let hides_drafts = matches!(resource, Resource::Detail | Resource::Tags | Resource::Changelog)
        || client::is_any_zion(call);
    let drafts = if hides_drafts { Drafts::Hidden } else { Drafts::ForPublishers };
    let record = &visible_record(caller, package, drafts).await?;
    let urls = Urls::as_requested(call)?;
    let parameter = call.parameter("version");
    let find =
        |tag: Option<&str>| find_version(record, tag.or(parameter.as_deref()).unwrap_or(LATEST));
    match resource {
        Resource::Detail => detail(call, &urls, record).await,
        Resource::Releases => releases(call, urls, record).await,
        Resource::Release(tag) => {
            let version = find_release(call, record, tag)?;
            let context = ReleaseContext::load(caller, urls, record).await?;
            response::json(call, &context.view(version)).await
        }
        Resource::Assets(tag) => {
            github::assets(call, urls, record, find_release(call, record, tag)?).await
        }
        Resource::Asset(id) => github::asset(call, urls, record, id).await,
        Resource::Topics => {
            response::json(call, &json!({"names": caller.format().facts(record).keywords})).await
        }
        Resource::Tags => version_list(call, record, |version| tag(&urls, package, version)).await,
        Resource::Changelog => version_list(call, record, changelog_entry).await,
        Resource::Readme => {
            let tag = call.parameter("ref");
            check_reference(call, package, tag.as_deref().unwrap_or(LATEST))?;
            Box::pin(github::readme(call, &urls, record, find(tag.as_deref())?)).await
        }
        Resource::Zon(tag) => {
            let version = find(tag)?;
            let url = urls.downloads(package, version).tarball();
            response::text(call, zon_entry(&Release::of(version), &url) + "\n").await
        }
        Resource::Hash(tag) => response::text(call, Release::of(find(tag)?).zig_hash).await,
        Resource::Url(tag) => {
            response::text(call, urls.downloads(package, find(tag)?).tarball()).await
        }
        Resource::Dependencies(tag) => {
            let view = if client::is_zion(call) { zion::dependency } else { dependency };
            let list: Vec<_> = Release::of(find(tag)?).dependencies.iter().map(view).collect();
            response::json(call, &json!({"dependencies": list})).await
        }
        Resource::Dependents => dependents(call, package, parameter.as_deref()).await,
        Resource::Graph => {
            response::json(call, &search::dependency_graph(caller, package).await?).await
        }
        Resource::Related => {
            let hits = search::related(caller, package, Page::short_list_size(call)?).await?;
            short_list(call, &hits).await
        }
        Resource::Downloads => downloads(call, package).await,
    }
}

async fn downloads(call: &Call<'_>, package: &str) -> Result<Answer, Failure> {
    let days = u32::try_from(call.count("days")?.unwrap_or(DAYS_DEFAULT)).unwrap_or(u32::MAX);
    response::json(call, &usage::package_downloads(&call.asker, package, days).await?).await
}

async fn releases(call: &Call<'_>, urls: Urls<'_>, record: &Record) -> Result<Answer, Failure> {
    let context = ReleaseContext::load(&call.asker, urls, record).await?;
    if client::is_zion(call) {
        let latest = find_version(record, LATEST)?;
        return version_list(call, record, |version| context.view(version).for_zion(latest)).await;
    }
    version_list(call, record, |version| context.view(version)).await
}

/// Does not use the search index, because an install must not wait for it to be built.
async fn detail(call: &Call<'_>, urls: &Urls<'_>, record: &Record) -> Result<Answer, Failure> {
    let caller = &call.asker;
    let latest = find_version(record, LATEST)?;
    let facts = caller.format().facts(record);
    let downloads = usage::totals(caller).await?.get(&record.name);
    let times = record.versions.iter().map(|version| version.published);
    let summary = SearchHit {
        repository: caller.repository.name.clone(),
        format: caller.repository.format,
        package: record.name.clone(),
        name: record.name.clone(),
        latest: latest.version.clone(),
        description: record.description.clone(),
        keywords: facts.keywords,
        categories: facts.categories,
        license: facts.license,
        deprecated: latest.yanked.is_some(),
        downloads: downloads.total,
        recent_downloads: downloads.recent,
        stars: record.stars,
        created_at: times.clone().fold(latest.published, Ord::min),
        updated_at: times.fold(latest.published, Ord::max),
        // The response has neither of these.
        featured: false,
        score: 0,
    };
    response::json(call, &PackageDetail::new(call, urls, &summary, latest)).await
}

/// GitHub has a release's id where Zepplin has its tag.
fn find_release<'r>(
    call: &Call<'_>,
    record: &'r Record,
    tag: &str,
) -> Result<&'r Version, Failure> {
    if tag.parse::<u64>().is_ok() {
        return versions::find_release(record, tag);
    }
    check_reference(call, &record.name, tag)?;
    find_version(record, tag)
}

async fn version_list<'r, T: Serialize + Sync>(
    call: &Call<'_>,
    record: &'r Record,
    view: impl Fn(&'r Version) -> T,
) -> Result<Answer, Failure> {
    let page = Page::or_everything(call)?;
    let mut ordered = versions::descending(record);
    if client::is_any_zion(call) {
        // Zion before 1.1 installs the first entry, even if it is deprecated.
        let latest = find_version(record, LATEST)?;
        ordered.sort_by_key(|version| version.version != latest.version);
    }
    let entries: Vec<_> =
        ordered.into_iter().skip(page.offset()).take(page.size).map(view).collect();
    page.respond(call, &entries, record.versions.len()).await
}

fn tag(urls: &Urls<'_>, package: &str, version: &Version) -> Value {
    let name = Release::of(version).tag;
    let downloads = urls.downloads(package, version);
    // There are no commits here; the archive's digest identifies the content instead.
    let sha = release::tarball(version).map(|file| &file.sha256);
    json!({
        "name": name,
        "tarball_url": downloads.tarball(),
        "zipball_url": downloads.zipball(),
        "commit": {"sha": sha, "url": urls.release(package, &name)},
    })
}

fn changelog_entry(version: &Version) -> Value {
    let release = Release::of(version);
    json!({
        "version": version.version,
        "name": optional(release.title).unwrap_or(release.tag),
        "body": release.notes,
        "published_at": iso(version.published, false),
        "deprecated": version.yanked.is_some(),
    })
}

fn dependency(dependency: &Dependency) -> Value {
    json!({
        "name": dependency.name,
        "full_name": dependency.package,
        "version": optional(dependency.version.clone()),
        "optional": dependency.lazy,
        "url": dependency.url,
        "hash": optional(dependency.hash.clone()),
    })
}

async fn dependents(call: &Call<'_>, package: &str, tag: Option<&str>) -> Result<Answer, Failure> {
    let page = Page::of(call)?;
    let version = tag.map(parse_version).transpose()?.map(|version| version.to_string());
    let results =
        search::dependents(&call.asker, package, version.as_deref(), page.offset(), page.size)
            .await?;
    page.respond(call, &PackageList::new(call, &results.hits, results.total), results.total).await
}

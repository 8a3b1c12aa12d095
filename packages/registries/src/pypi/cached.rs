//! Caches of a simple index. The upstream may have either JSON or HTML, and clients get both.

use std::collections::BTreeSet;

use coffer_package_types::{RepositoryKind, Setup};
use futures::future::BoxFuture;
use maud::html;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::file_name::FileName;
use super::{Pypi, pages};
use crate::cache::Rules;
use crate::cache::{Cache, Fetch, Item, Listed};
use crate::checksum::Checksum;
use crate::conventions::Conventions;
use crate::conventions::{self, KEY, Place, SECRET, SECRET_IN_URL};
use crate::failure::Failure;
use crate::format::{Caching, Route};
use crate::json;
use crate::readme::raw_html::{self, RawTag, Token};
use crate::service::{self, Answer, Call};
use crate::text::parse_time;

const ACCEPT: &str = "application/vnd.pypi.simple.v1+json, application/vnd.pypi.simple.v1+html;q=0.2, text/html;q=0.1";

/// Bounds the memory of a parsed page. A file takes about three.
const ELEMENTS_MAX: usize = 400_000;

#[derive(Deserialize)]
struct Page {
    files: Vec<Distribution>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Distribution {
    filename: String,
    url: String,
    hashes: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    requires_python: Option<String>,
    /// A boolean, or hashes.
    #[serde(skip_serializing_if = "Value::is_null")]
    core_metadata: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    upload_time: Option<String>,
    /// A boolean, or the reason.
    #[serde(skip_serializing_if = "Value::is_null")]
    yanked: Value,
}

impl Caching for Pypi {
    fn route(&self, path: &[&str]) -> Option<Route> {
        Some(match path {
            ["simple", name, ""] if self.package(name).ok()? == *name => {
                Route::Package((*name).to_owned())
            }
            ["packages", name, file] => {
                let package = self.package(name).ok()?;
                let version = version_of(&package, file.strip_suffix(".metadata").unwrap_or(file))?;
                Route::File(Item::file(package, &version, file))
            }
            _ => Route::Service,
        })
    }

    fn versions(
        &self,
        cache: &Cache,
        _: &Call<'_>,
        package: &str,
    ) -> Option<Result<Fetch, Failure>> {
        Some(page(cache, package))
    }

    fn serve_list<'a>(
        &self,
        cache: &'a Cache,
        call: &'a Call<'a>,
        package: &'a str,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(async move {
            let (list, name) = (cache.list(page(cache, package)?).await?, package.to_owned());
            let media_type = pages::media_type(call);
            let view = cache
                .derive(&list, media_type, move |bytes, rules| {
                    Some(render(parse(bytes)?, &name, media_type, rules))
                })
                .await?;
            let mut response = call.rendering(view).await?;
            service::vary(&mut response, "accept");
            Ok(response)
        })
    }

    fn locate<'a>(
        &self,
        cache: &'a Cache,
        _call: &'a Call<'a>,
        item: &'a Item,
    ) -> BoxFuture<'a, Result<Fetch, Failure>> {
        Box::pin(async move {
            cache.locate(item, page(cache, &item.package)?, catalog, &item.name).await
        })
    }
}

fn page(cache: &Cache, package: &str) -> Result<Fetch, Failure> {
    let fetch = cache.fetch(Item::list(package, "page"), &format!("{package}/"))?;
    Ok(Fetch { accept: ACCEPT, ..fetch.validated(|bytes| parse(bytes).is_some()) })
}

/// `None` for a file that installers ignore, such as an egg.
fn version_of(package: &str, file: &str) -> Option<String> {
    Some(
        FileName::parse(file)
            .ok()?
            .readings
            .iter()
            .find(|it| it.package == package)?
            .version
            .to_string(),
    )
}

fn parse(bytes: &[u8]) -> Option<Vec<Distribution>> {
    if memchr::memchr2_iter(b'{', b'<', bytes).nth(ELEMENTS_MAX).is_some() {
        return None;
    }
    if bytes.trim_ascii_start().starts_with(b"{") {
        return serde_json::from_slice(bytes).ok().map(|page: Page| page.files);
    }
    let text = String::from_utf8_lossy(bytes);
    let files: Vec<_> = raw_html::tokens(&text)
        .filter_map(|token| match token {
            Token::Tag(tag) if tag.name() == "a" => link(tag),
            _ => None,
        })
        .collect();
    // A sign-in or error page is HTML too.
    (!files.is_empty() || text.contains("pypi:repository-version")).then_some(files)
}

fn link(tag: RawTag<'_>) -> Option<Distribution> {
    let attribute = |name| tag.attribute(name).map(raw_html::unescape);
    let hashes =
        |text: &str| text.split_once('=').map(|(name, digits)| serde_json::json!({name: digits}));
    let href = attribute("href")?;
    let (url, fragment) = href.split_once('#').unwrap_or((&href, ""));
    let name = percent_decode_str(url.split('?').next()?.rsplit('/').next()?).decode_utf8().ok()?;
    let metadata = attribute("data-core-metadata").or_else(|| attribute("data-dist-info-metadata"));
    Some(Distribution {
        filename: FileName::parse(&name).ok()?.text,
        url: url.to_owned(),
        hashes: hashes(fragment).unwrap_or_else(|| serde_json::json!({})),
        requires_python: attribute("data-requires-python"),
        core_metadata: metadata.map(|it| hashes(&it).unwrap_or((it != "false").into())).into(),
        size: None,
        upload_time: attribute("data-upload-time"),
        yanked: attribute("data-yanked")
            .filter(|it| !it.is_empty())
            .map_or_else(|| tag.to_html().contains(" data-yanked").into(), Value::from),
    })
}

fn checksum(hashes: &Value) -> Option<Checksum> {
    ["sha256", "sha512", "sha384", "sha1", "md5"]
        .into_iter()
        .find_map(|name| Checksum::new(name, hashes[name].as_str()?))
}

pub(crate) fn catalog(bytes: &[u8]) -> Option<Vec<Listed>> {
    let both = |file: Distribution| {
        let published = file.upload_time.as_deref().and_then(parse_time);
        let url = file.url.split('#').next().unwrap_or_default();
        [("", &file.hashes), (".metadata", &file.core_metadata)].map(|(end, hashes)| Listed {
            key: [&file.filename, end].concat(),
            url: [url, end].concat(),
            checksum: checksum(hashes),
            published,
        })
    };
    Some(parse(bytes)?.into_iter().flat_map(both).collect())
}

fn render(
    mut files: Vec<Distribution>,
    package: &str,
    media_type: &str,
    rules: &mut Rules,
) -> Vec<u8> {
    let mut versions = BTreeSet::new();
    files.retain_mut(|file| {
        file.url = format!("../../packages/{package}/{}", file.filename);
        let published = file.upload_time.as_deref().and_then(parse_time);
        let version =
            version_of(package, &file.filename).filter(|it| rules.keeps(package, it, published));
        version.map(|it| versions.insert(it)).is_some()
    });
    if media_type == pages::JSON {
        // Version 1.1 promises sizes.
        let api = if files.iter().all(|it| it.size.is_some()) { "1.1" } else { "1.0" };
        return json::bytes(
            &serde_json::json!({"meta": {"api-version": api}, "name": package, "versions": versions, "files": files}),
        );
    }
    let pair = |hashes| checksum(hashes).map(|it| format!("{}={}", it.algorithm, it.hex));
    let links = html! {
        @for file in &files {
            a href={ (file.url) @if let Some(pair) = pair(&file.hashes) { "#" (pair) } }
                data-requires-python=[&file.requires_python]
                data-core-metadata=[pair(&file.core_metadata)]
                data-upload-time=[&file.upload_time]
                data-yanked=[file.yanked.as_str().or((file.yanked == true).then_some(""))]
                { (file.filename) }
            br; "\n"
        }
    };
    pages::document(package, &links)
}

pub(super) fn setup(place: &Place<'_>) -> Vec<Setup> {
    let (name, url, (scheme, host)) = (place.name(), place.url(), place.split());
    let pip = [format!(
        "export PIP_INDEX_URL=\"{scheme}://{KEY}:{SECRET_IN_URL}@{host}/r/{name}/simple/\""
    )];
    let mut uv = vec![
        format!("export UV_DEFAULT_INDEX={name}={url}/simple/"),
        format!("export UV_INDEX_{}_USERNAME=\"{KEY}\"", place.variable()),
        format!("export UV_INDEX_{}_PASSWORD=\"{SECRET}\"", place.variable()),
    ];
    if place.repository.kind() == RepositoryKind::Group {
        uv.push(format!("export UV_PUBLISH_URL={url}/legacy/ UV_PUBLISH_TOKEN=\"{KEY}:{SECRET}\""));
    }
    vec![conventions::setup("pip", &pip), conventions::setup("uv", &uv)]
}

//! Caches of a simple index. The upstream may have either JSON or HTML, and clients get both.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use coffer_types::Timestamp;
use futures::future::BoxFuture;
use maud::{Html, html};
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use super::file_name::FileName;
use super::{Pypi, pages};
use crate::cache::{Addition, Cache, Fetch, Item, Listed, Removal};
use crate::checksum::Checksum;
use crate::conventions::Conventions;
use crate::copier::SourceFile;
use crate::failure::Failure;
use crate::format::{Caching, Merging, Publishing, Route};
use crate::json::{self, CappedList, MARK};
use crate::readme::raw_html::{self, RawTag, Token};
use crate::remote::Document;
use crate::service::{self, Answer, Call};
use crate::text::parse_time;

pub(super) const ACCEPT: &str = "application/vnd.pypi.simple.v1+json, application/vnd.pypi.simple.v1+html;q=0.2, text/html;q=0.1";

/// Bounds the memory of a parsed page. A file takes about three.
const ELEMENTS_MAX: usize = 400_000;
/// The most character references of a page in HTML, which bounds the time to parse it.
const REFERENCES_MAX: usize = 1_000_000;
/// The most bytes that describe one file. They are escaped again for clients.
const FILE_MAX: usize = 64 << 10;
/// Follows the name of a file in the path of its attestations.
const PROVENANCE: &str = ".provenance";

#[derive(Deserialize)]
struct Page<'a> {
    #[serde(borrow)]
    files: CappedList<&'a RawValue, ELEMENTS_MAX>,
}

#[derive(Serialize)]
struct JsonPage<'a> {
    meta: Value,
    name: &'a str,
    versions: BTreeSet<String>,
    files: Vec<Distribution>,
}

/// A field that can have several types. It stays JSON, which takes less memory than a [`Value`].
type Unparsed = Option<Box<RawValue>>;

fn value_of(field: Option<&RawValue>) -> Value {
    field.and_then(|it| serde_json::from_str(it.get()).ok()).unwrap_or_default()
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Distribution {
    filename: String,
    url: String,
    hashes: Unparsed,
    #[serde(skip_serializing_if = "Option::is_none")]
    requires_python: Option<String>,
    /// A boolean, or hashes.
    #[serde(skip_serializing_if = "Option::is_none")]
    core_metadata: Unparsed,
    #[serde(skip_serializing_if = "Option::is_none")]
    size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    upload_time: Option<String>,
    /// A boolean, or the reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    yanked: Unparsed,
    /// The URL of its attestations (PEP 740).
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<String>,
}

impl Caching for Pypi {
    fn route(&self, path: &[&str]) -> Option<Route> {
        Some(match path {
            ["simple", name, ""] if self.package(name).ok()? == *name => {
                Route::Package((*name).to_owned())
            }
            ["packages", name, file] => {
                let package = self.package(name).ok()?;
                let described =
                    [".metadata", PROVENANCE].iter().find_map(|it| file.strip_suffix(it));
                let version = version_of(&package, described.unwrap_or(file))?;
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
                    let mut files = parse(bytes)?;
                    // Unlike the link to a file, this one must be absolute.
                    for file in files.iter_mut().filter(|it| it.provenance.is_some()) {
                        let (mark, file_name) = (char::from(MARK), &file.filename);
                        file.provenance =
                            Some(format!("{mark}/packages/{name}/{file_name}{PROVENANCE}"));
                    }
                    let keeps =
                        &mut |version: &str, published| rules.keeps(&name, version, published);
                    render(files, &name, media_type, keeps).map(without_stray_marks)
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

    /// uv names its command, and can check for existing files before it uploads.
    fn publishing(&self, call: &Call<'_>) -> Publishing {
        let is_upload = call.header("user-agent").is_some_and(|it| it.contains(r#"["publish"]"#));
        if is_upload { Publishing::Perhaps } else { Publishing::No }
    }

    fn merging(&self, call: &Call<'_>, package: &str) -> Option<Merging> {
        let (content_type, package) = (pages::media_type(call), package.to_owned());
        let finish = Box::new(move |list: Bytes| {
            render(parse(&list)?, &package, content_type, &mut |_, _| true).map(Into::into)
        });
        Some(Merging { finish, content_type, ..Merging::of(call, pages::JSON, merge) })
    }
}

/// Drops the marks in the upstream's own texts, which would otherwise become URLs.
fn without_stray_marks(mut page: Vec<u8>) -> Vec<u8> {
    let mut from = 0;
    while let Some(offset) = memchr::memchr(MARK, &page[from..]) {
        from += offset + 1;
        if !page[from..].starts_with(b"/packages/") {
            page[from - 1] = b' ';
        }
    }
    page
}

/// The result is JSON with the links of both pages. Withdrawn files are yanked (PEP 592).
fn merge(addition: &Addition<'_>) -> Option<Vec<u8>> {
    let mut files = addition.list.map_or(Some(Vec::new()), parse)?;
    let known: BTreeSet<_> = files.iter().map(|it| it.filename.clone()).collect();
    let count = files.len();
    for mut file in parse(addition.other)?.into_iter().filter(|it| !known.contains(&it.filename)) {
        // The name of a source archive can have several readings.
        let Ok(FileName { readings, .. }) = FileName::parse(&file.filename) else { continue };
        let mut wanted = readings.iter().map(|it| (addition.is_wanted)(&it.version.to_string()));
        if addition.is_withdrawn && wanted.clone().any(|it| it) {
            file.yanked = Some(json::raw(&Addition::REASON));
            files.push(file);
        } else if wanted.all(|it| it) {
            files.push(file);
        }
    }
    (files.len() > count).then(|| json::bytes(&BTreeMap::from([("files", files)])))
}

fn page(cache: &Cache, package: &str) -> Result<Fetch, Failure> {
    let fetch = cache.fetch(Item::list(package, "page"), &format!("{package}/"))?;
    Ok(Fetch {
        accept: ACCEPT,
        removal: Removal::Relist(merge),
        ..fetch.validated(|bytes| parse(bytes).is_some())
    })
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
        let files = serde_json::from_slice::<Page<'_>>(bytes).ok()?.files.0;
        let parse = |file: &RawValue| {
            serde_json::from_str(Some(file.get()).filter(|it| it.len() <= FILE_MAX)?).ok()
        };
        return files.into_iter().map(parse).collect();
    }
    // Each byte that is not UTF-8 would become three.
    let is_text = bytes.len() < Cache::DERIVED_MAX / 3 || str::from_utf8(bytes).is_ok();
    if !is_text || memchr::memchr_iter(b'&', bytes).nth(REFERENCES_MAX).is_some() {
        return None;
    }
    let (text, mut files) = (String::from_utf8_lossy(bytes), Vec::new());
    for token in raw_html::tokens(&text) {
        match token {
            Token::Tag(tag) if tag.size > FILE_MAX => return None,
            Token::Tag(tag) if tag.name == "a" => files.extend(link(&tag)),
            _ => {}
        }
    }
    // A sign-in or error page is HTML too.
    (!files.is_empty() || text.contains("pypi:repository-version")).then_some(files)
}

fn link(tag: &RawTag) -> Option<Distribution> {
    let attribute = |name| tag.attribute(name).map(str::to_owned);
    let hashes =
        |text: &str| text.split_once('=').map(|(name, digits)| serde_json::json!({name: digits}));
    let href = attribute("href")?;
    let (url, fragment) = href.split_once('#').unwrap_or((&href, ""));
    let name = percent_decode_str(url.split('?').next()?.rsplit('/').next()?).decode_utf8().ok()?;
    let metadata = attribute("data-core-metadata").or_else(|| attribute("data-dist-info-metadata"));
    let yanked = match tag.attribute("data-yanked") {
        None => Value::from(false),
        Some("") => Value::from(true),
        Some(reason) => Value::from(reason),
    };
    Some(Distribution {
        filename: FileName::parse(&name).ok()?.text,
        url: url.to_owned(),
        hashes: Some(json::raw(&hashes(fragment).unwrap_or_else(|| serde_json::json!({})))),
        requires_python: attribute("data-requires-python"),
        core_metadata: metadata
            .filter(|it| !it.is_empty())
            .map(|it| json::raw(&hashes(&it).unwrap_or((it != "false").into()))),
        size: None,
        upload_time: attribute("data-upload-time"),
        yanked: Some(json::raw(&yanked)),
        provenance: attribute("data-provenance"),
    })
}

fn checksum(hashes: Option<&RawValue>) -> Option<Checksum> {
    let hashes = value_of(hashes);
    ["sha256", "sha512", "sha384", "sha1", "md5"]
        .into_iter()
        .find_map(|name| Checksum::new(name, hashes[name].as_str()?))
}

pub(crate) fn catalog(bytes: &[u8], add: &mut dyn FnMut(Listed)) -> Option<()> {
    let listed = |file: Distribution| {
        let published = file.upload_time.as_deref().and_then(parse_time);
        let url = file.url.split('#').next().unwrap_or_default();
        let key = |end: &str| [&file.filename, end].concat();
        let files =
            [("", &file.hashes), (".metadata", &file.core_metadata)].map(|(end, hashes)| Listed {
                key: key(end),
                url: [url, end].concat(),
                checksum: checksum(hashes.as_deref()),
                published,
            });
        let provenance = |url| Listed { key: key(PROVENANCE), url, checksum: None, published };
        files.into_iter().chain(file.provenance.clone().map(provenance))
    };
    parse(bytes)?.into_iter().flat_map(listed).for_each(add);
    Some(())
}

/// The files of a project's page, for an import. Their details are the Python that they require.
pub(super) fn source_files(package: &str, page: &Document) -> Result<Vec<SourceFile>, Failure> {
    let file = |listed: Distribution| {
        let url = page.link(listed.url.split('#').next().unwrap_or_default())?;
        let yanked = value_of(listed.yanked.as_deref());
        Ok(SourceFile {
            size: listed.size,
            checksum: checksum(listed.hashes.as_deref()),
            published: listed.upload_time.as_deref().and_then(parse_time),
            yanked: yanked.as_str().or((yanked == true).then_some("")).map(str::to_owned),
            details: listed.requires_python.unwrap_or_default(),
            ..SourceFile::new(format!("{package}/{}", listed.filename), url)
        })
    };
    parse(&page.bytes).ok_or_else(|| page.invalid())?.into_iter().map(file).collect()
}

fn render(
    mut files: Vec<Distribution>,
    package: &str,
    media_type: &str,
    keeps: &mut dyn FnMut(&str, Option<Timestamp>) -> bool,
) -> Option<Vec<u8>> {
    let mut versions = BTreeSet::new();
    files.retain_mut(|file| {
        file.url = format!("../../packages/{package}/{}", file.filename);
        let published = file.upload_time.as_deref().and_then(parse_time);
        let version = version_of(package, &file.filename).filter(|it| keeps(it, published));
        version.map(|it| versions.insert(it)).is_some()
    });
    if media_type == pages::JSON {
        // Version 1.1 promises sizes, and 1.3 adds provenance.
        let api = if files.iter().any(|it| it.provenance.is_some()) { "1.3" } else { "1.1" };
        let api = if files.iter().all(|it| it.size.is_some()) { api } else { "1.0" };
        let meta = serde_json::json!({"api-version": api});
        let (page, mut out) = (JsonPage { meta, name: package, versions, files }, Vec::new());
        return json::append(&mut out, &page, Cache::DERIVED_MAX).map(|()| out);
    }
    let mut links = String::new();
    for file in files {
        links.push_str(&anchor(&file));
        if links.len() > Cache::DERIVED_MAX {
            return None;
        }
    }
    Some(pages::document(package, &Html::from_already_escaped(links)))
}

fn anchor(file: &Distribution) -> String {
    let pair = |hashes| checksum(hashes).map(|it| format!("{}={}", it.algorithm, it.hex));
    let yanked = value_of(file.yanked.as_deref());
    let markup = html! {
        a href={ (file.url) @if let Some(pair) = pair(file.hashes.as_deref()) { "#" (pair) } }
            data-requires-python=[&file.requires_python]
            data-core-metadata=[pair(file.core_metadata.as_deref())]
            data-upload-time=[&file.upload_time]
            data-provenance=[&file.provenance]
            data-yanked=[yanked.as_str().or((yanked == true).then_some(""))]
            { (file.filename) }
        br; "\n"
    };
    markup.into_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_describes_one_file_is_limited() {
        let json = |count| format!(r#"{{"files":[{{"hashes":[{}0]}}]}}"#, "0,".repeat(count));
        let html = |count| format!("<a href=a-1.zip data-yanked='{}'>", "\"".repeat(count));
        for page in [&json as &dyn Fn(usize) -> String, &html] {
            assert_eq!(parse(page(10).as_bytes()).unwrap().len(), 1);
            assert!(parse(page(FILE_MAX).as_bytes()).is_none());
        }
    }
}

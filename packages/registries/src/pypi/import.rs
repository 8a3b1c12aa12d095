//! Imports Python distributions from Nexus, Artifactory, devpi, or any simple index.

use std::collections::{BTreeMap, BTreeSet};

use coffer_connectors::guarded::Target;
use coffer_package_types::RepositoryKind;
use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::file_name::{FileName, Release};
use super::upload::{Distribution, Metadata, core_metadata, rules};
use super::{Pypi, cached};
use crate::checksum::Checksum;
use crate::conventions::Conventions;
use crate::copier::{Copier, ImportSeverity, Incoming, Packages, SourceFile, Stored};
use crate::failure::{Failure, if_found};
use crate::format::importing::{ForeignNames, Importing, Role, Step, sort_by_path};
use crate::readme::raw_html::{self, Token};
use crate::remote::{Document, JSON, below, path_of, with_query};
use crate::text::{cut, parse_time};

const DISTRIBUTION: &str = "a wheel or a source distribution with a valid name";
/// Marks the page of a project as one of devpi's own API, in [`SourceFile::details`].
const DEVPI: &str = "devpi";

/// The project that a path is likely to belong to. A file's name alone can have several readings.
fn project_of(segments: &[&str]) -> Option<String> {
    let (name, folders) = segments.split_last()?;
    let name = [".metadata", ".asc"].iter().find_map(|it| name.strip_suffix(it)).unwrap_or(name);
    let readings = FileName::parse(name).ok()?.readings;
    let is_in_path = |it: &&Release| folders.iter().any(|name| it.matches(Some(name), None));
    Some(readings.iter().find(is_in_path).unwrap_or(&readings[0]).package.clone())
}

/// Each server has its own folders for files, and lock files have them. devpi also has `+simple`, and
/// serves the page of a project directly below its index.
pub(super) fn from_old_path(_: RepositoryKind, segments: &[&str]) -> Option<String> {
    if let Some(project) = project_of(segments) {
        return Some(format!("packages/{project}/{}", segments.last()?));
    }
    match segments {
        ["simple" | "legacy", ..] => None,
        ["+simple", rest @ ..] => Some([&["simple"], rest].concat().join("/")),
        // Without the slash, this redirects to where the page's relative links work.
        [name, ""] => Some(format!("simple/{name}")),
        _ => None,
    }
}

fn role(path: &str) -> Role {
    match path.split('/').collect::<Vec<_>>()[..] {
        ["simple"] | ["simple", _, ""] | [".pypi", ..] => Role::Generated,
        // The page of a project has its normalized name, which has no dot. A file's name has one.
        ["simple", name] if !name.contains('.') || name == "index.html" => Role::Generated,
        [.., name] if name.ends_with(".whl.metadata") => Role::Generated,
        ref segments => project_of(segments).map_or(Role::Unknown, Role::Package),
    }
}

impl Importing for Pypi {
    fn foreign_names(&self) -> &'static ForeignNames {
        &ForeignNames { nexus: &["pypi"], artifactory: &["pypi"], artifactory_api: Some("pypi") }
    }

    fn upstream_for(&self, url: &str) -> String {
        match url {
            "https://files.pythonhosted.org" => "https://pypi.org/simple".to_owned(),
            _ => format!("{}/simple", url.trim_end_matches("/simple")),
        }
    }

    fn root_of<'p>(&self, path: &'p str) -> &'p str {
        ["/simple", "/+simple"].iter().find_map(|it| path.strip_suffix(it)).unwrap_or(path)
    }

    fn sort<'a>(&self, copier: &'a Copier, files: Vec<SourceFile>) -> Step<'a, Packages> {
        Box::pin(async move {
            let files = SourceFile::pair(files, |it| it.strip_suffix(".asc").map(str::to_owned));
            Ok(sort_by_path(copier, files, &role, DISTRIBUTION))
        })
    }

    /// Each project has one entry, which stands for its page.
    fn browse<'a>(&self, copier: &'a Copier) -> Step<'a, Packages> {
        Box::pin(async move {
            let (remote, path) = (copier.remote(), path_of(&copier.url));
            let root = [&copier.url.origin(), Pypi.root_of(path.trim_end_matches('/'))].concat();
            let root = Target::base(&root).map_err(|it| Failure::invalid(it.to_string()))?;
            // devpi's simple index has no dates, and includes the projects of its bases.
            let own = remote.document(&root, JSON).await.and_then(|it| it.json());
            let own = own.or_else(|it| if it.is_outage() { Err(it) } else { Ok(Value::Null) })?;
            if let Some(names) = own["result"]["projects"].as_array() {
                let page = |name: &str| with_query(&root, name, "?ignore_bases=1");
                return Ok(pages(copier, names.iter().filter_map(Value::as_str), &page, DEVPI));
            }
            let mut index = None;
            for url in [below(&root, "simple/")?, below(&copier.url, "")?] {
                index = if_found(remote.document(&url, cached::ACCEPT).await)?;
                if index.is_some() {
                    break;
                }
            }
            let index = index.ok_or_else(|| Failure::invalid("its URL has no simple index"))?;
            let page = |name: &str| index.link(&format!("./{name}/"));
            Ok(pages(copier, project_names(&index)?.iter().map(String::as_str), &page, ""))
        })
    }

    fn copy<'a>(
        &self,
        copier: &'a Copier,
        package: &'a str,
        listed: Vec<SourceFile>,
    ) -> Step<'a, ()> {
        Box::pin(async move {
            let remote = copier.remote();
            let mut files = match &listed[..] {
                [page] if page.path.is_empty() && page.details == DEVPI => {
                    devpi_files(package, &remote.document(&page.url, JSON).await?)?
                }
                [page] if page.path.is_empty() => {
                    let page = remote.document(&page.url, cached::ACCEPT).await?;
                    for name in link_names(&page).iter().filter(|it| FileName::parse(it).is_err()) {
                        let message = format!("it is not {DISTRIBUTION}");
                        copier.miss(&format!("{package}/{name}"), None, &message);
                    }
                    cached::source_files(package, &page)?
                }
                _ => with_yanks(copier, package, listed).await?,
            };
            agree_on_yanks(copier, package, &mut files);
            copier.copy_files(package, files, store).await
        })
    }
}

fn pages<'n>(
    copier: &Copier,
    names: impl Iterator<Item = &'n str>,
    url: &dyn Fn(&str) -> Result<Target, Failure>,
    kind: &str,
) -> Packages {
    let page = |name| {
        let found = Pypi.package(name).and_then(|package| Ok((url(&package)?, package)));
        let (url, package) = found.inspect_err(|it| copier.miss(name, None, &it.message)).ok()?;
        let page = SourceFile { details: kind.to_owned(), ..SourceFile::new(String::new(), url) };
        Some((package, vec![page]))
    };
    names.filter_map(page).collect()
}

/// The last segments of the links of a page in HTML, without those that lead upwards.
fn link_names(page: &Document) -> Vec<String> {
    let text = String::from_utf8_lossy(&page.bytes);
    let name = |token| {
        let Token::Tag(tag) = token else { return None };
        let href = tag.attribute("href").filter(|_| tag.name == "a")?;
        let last = href.split(['#', '?']).next()?.trim_end_matches('/').rsplit('/').next()?;
        let name = percent_decode_str(last).decode_utf8_lossy().into_owned();
        (!["", ".", ".."].contains(&&*name)).then_some(name)
    };
    raw_html::tokens(&text).filter_map(name).collect()
}

fn project_names(index: &Document) -> Result<Vec<String>, Failure> {
    if !index.bytes.trim_ascii_start().starts_with(b"{") {
        return Ok(link_names(index));
    }
    let page = index.json()?;
    let projects = page["projects"].as_array().ok_or_else(|| index.invalid())?;
    Ok(projects.iter().filter_map(|it| it["name"].as_str().map(str::to_owned)).collect())
}

fn devpi_files(package: &str, page: &Document) -> Result<Vec<SourceFile>, Failure> {
    let (project, mut files) = (page.json()?, Vec::new());
    for version in project["result"].as_object().ok_or_else(|| page.invalid())?.values() {
        // Other links lead to documentation and to the results of tests.
        let links = version["+links"].as_array().into_iter().flatten();
        for link in links.filter(|it| it["rel"] == "releasefile") {
            let href = link["href"].as_str().ok_or_else(|| page.invalid())?;
            let url = page.link(href)?;
            let name = percent_decode_str(href.rsplit('/').next().unwrap_or_default());
            let claimed = link["hash_spec"].as_str().and_then(|it| it.split_once('='));
            let sha256 = link["hashes"]["sha256"].as_str().map(|hex| ("sha256", hex));
            let upload = link["log"]
                .as_array()
                .and_then(|log| log.iter().rfind(|it| it["what"] == "upload"));
            let yanked = &version["yanked"];
            files.push(SourceFile {
                checksum: sha256.or(claimed).and_then(|(name, hex)| Checksum::new(name, hex)),
                published: upload.and_then(|it| parse_time(&devpi_time(&it["when"])?)),
                uploader: upload.and_then(|it| it["who"].as_str()).map(str::to_owned),
                yanked: yanked.as_str().or((*yanked == true).then_some("")).map(str::to_owned),
                details: version["requires_python"].as_str().unwrap_or_default().to_owned(),
                ..SourceFile::new(format!("{package}/{}", name.decode_utf8_lossy()), url)
            });
        }
    }
    Ok(files)
}

/// devpi writes a time in UTC as a list of numbers.
fn devpi_time(when: &Value) -> Option<String> {
    let [year, month, day, hour, minute, second] = [0, 1, 2, 3, 4, 5].map(|at| when[at].as_u64());
    let date = format!("{:04}-{:02}-{:02}", year?, month?, day?);
    Some(format!("{date}T{:02}:{:02}:{:02}Z", hour?, minute?, second?))
}

/// Adds what only the project's page says to the files of a server's listing.
async fn with_yanks(
    copier: &Copier,
    package: &str,
    mut files: Vec<SourceFile>,
) -> Result<Vec<SourceFile>, Failure> {
    let url = below(&copier.url, &format!("simple/{package}/"))?;
    let Some(page) = if_found(copier.remote().document(&url, cached::ACCEPT).await)? else {
        return Ok(files);
    };
    let linked = cached::source_files(package, &page)?;
    let mut linked: BTreeMap<_, _> =
        linked.into_iter().map(|it| (it.name().to_owned(), it)).collect();
    for file in &mut files {
        if let Some(SourceFile { yanked, details, .. }) = linked.remove(file.name()) {
            (file.yanked, file.details) = (yanked, details);
        }
    }
    Ok(files)
}

/// The source yanks files, and Coffer yanks versions. One that has a usable file stays usable.
fn agree_on_yanks(copier: &Copier, package: &str, files: &mut [SourceFile]) {
    let version = |file: &SourceFile| {
        let readings = FileName::parse(file.name()).ok()?.readings;
        readings.into_iter().find(|it| it.package == package).map(|it| it.version)
    };
    let usable: BTreeSet<_> = files.iter().filter(|it| it.yanked.is_none()).map(version).collect();
    for file in files.iter_mut().filter(|it| it.yanked.is_some() && usable.contains(&version(it))) {
        file.yanked = None;
        let message = "it is not yanked here, because other files of its version are not";
        copier.find(ImportSeverity::Warning, &file.path, message);
    }
}

fn store(incoming: Incoming<'_>) -> Stored<'_> {
    Box::pin(async move {
        let Incoming { copier, caller, package, file: source, staged, companion, .. } = incoming;
        let file = FileName::parse(source.name())?;
        let (staged, contents) = copier.inspect(source, staged, rules(&file)).await?;
        let raw = contents.and_then(|contents| {
            let raw = core_metadata(&file, contents);
            raw.inspect_err(|why| copier.note_rejection(source, why)).ok().flatten()
        });
        let size = raw.as_ref().map_or(0, Vec::len) as u64;
        let parse = move || (raw.as_deref().map(Metadata::parse), raw);
        let (metadata, raw) = copier.shared().process(size, parse).await?;
        let agrees = |release: &&Release| {
            metadata.as_ref().is_some_and(|it| release.matches(Some(&it.name), Some(&it.version)))
        };
        let by_metadata = file.readings.iter().find(agrees);
        let by_listing = || file.readings.iter().find(|it| it.package == package);
        let release = by_metadata.or_else(by_listing).unwrap_or(&file.readings[0]);
        let mut metadata = metadata.unwrap_or_default();
        if by_metadata.is_none() {
            metadata.name.clone_from(&release.package);
        }
        // Installers go by the index.
        if !source.details.is_empty() {
            metadata.requires_python = Some(cut(&source.details, 500).to_owned());
        }
        let (file, signature) = (&file, companion);
        Distribution { file, release, staged, metadata, raw, signature }.publish(&caller).await
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_urls_in_lock_files_lead_to_the_file() {
        let own = |path: &str| {
            from_old_path(RepositoryKind::Hosted, &path.split('/').collect::<Vec<_>>())
        };
        for folder in
            ["packages/my-a/1.0", "my-a/1.0", "packages/packages/1e/db/00", "+f/a/b", "simple/my-a"]
        {
            let path = own(&format!("{folder}/My_A-1.0-py3-none-any.whl.metadata"));
            assert_eq!(path.unwrap(), "packages/my-a/My_A-1.0-py3-none-any.whl.metadata");
        }
        assert_eq!(own("packages/a-1/2/a-1-2.tar.gz").unwrap(), "packages/a-1/a-1-2.tar.gz");
        assert_eq!(own("+simple/a/").unwrap(), "simple/a/");
        assert_eq!([own("simple/a/"), own(""), own("legacy/")], [None, None, None]);
    }
}

//! Caches of RPM repositories. Everything passes unchanged. A list is stored under its type, so that
//! the copies with changing hashes in their names do not pile up.

use futures::future::BoxFuture;
use hyper::header::AUTHORIZATION;
use rpm_version::Evr;

use super::Rpm;
use super::addresses::{Form, is_local_repomd};
use super::repodata::{Entry, Repomd, each_package, split_base};
use crate::cache::{Cache, Fetch, INDEX, IndexEntry, Item, Listed, Removal};
use crate::conventions::Conventions;
use crate::failure::{Failure, Kind, if_found};
use crate::format::{Caching, Route};
use crate::openpgp;
use crate::service::{Answer, Call};
use crate::text::{is_word, split_at_version};

pub(super) const REPOMD: &str = "repodata/repomd.xml";

impl Caching for Rpm {
    fn route(&self, path: &[&str]) -> Option<Route> {
        let Some(stem) = path.last().filter(|it| !it.is_empty())?.strip_suffix(".rpm") else {
            return Some(Route::Index);
        };
        // The usual name is `NAME-VERSION-RELEASE.ARCHITECTURE.rpm`, but nothing requires that.
        let usual = stem.rsplit_once('.').filter(|(_, architecture)| is_word(architecture, "_"));
        let usual = usual.and_then(|(it, _)| {
            it.rmatch_indices('-').nth(1).map(|(at, _)| (&it[..at], &it[at + 1..]))
        });
        let (name, version) = usual.or_else(|| split_at_version(stem)).unwrap_or((stem, "unknown"));
        Some(Route::File(Item::file(
            self.package(name).ok()?,
            is_word(version, "._+~^:-").then_some(version)?,
            &path.join("/"),
        )))
    }

    fn serve_list<'a>(
        &self,
        cache: &'a Cache,
        call: &'a Call<'a>,
        _package: &'a str,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(async move {
            let path = call.path.join("/");
            let (directory, name) = path.split_at(path.rfind("repodata/").unwrap_or(0));
            let fetch = if name == REPOMD {
                repomd(cache, directory)?
            } else if name.strip_suffix(".asc") == Some(REPOMD) {
                openpgp::signature_of(cache, &cache.list(repomd(cache, directory)?).await?, &path)?
            } else if let Some(stored) = stored_repomd(cache, directory).await?
                && let Some(entry) = stored.data.iter().find(|it| it.location.href == name)
            {
                data_file(cache, directory, entry)?
            } else {
                cache.fetch(Item::list(INDEX, &path), &path)?
            };
            let is_local: fn(&[u8]) -> bool = match Form::of_path(&path) {
                _ if !call.head.headers.contains_key(AUTHORIZATION) => {
                    return cache.respond(call, fetch).await;
                }
                Some(Form::Xml) => |it| Form::Xml.is_local(it),
                Some(Form::Sqlite) => |it| Form::Sqlite.is_local(it),
                None if name == REPOMD => is_local_repomd,
                None => return cache.respond(call, fetch).await,
            };
            cache.respond_if(call, fetch, is_local).await?.ok_or_else(would_leak_key)
        })
    }

    fn locate<'a>(
        &self,
        cache: &'a Cache,
        _call: &'a Call<'a>,
        item: &'a Item,
    ) -> BoxFuture<'a, Result<Fetch, Failure>> {
        Box::pin(async move {
            let fetch = cache.fetch(item.clone(), &item.name)?;
            let ends: Vec<_> =
                item.name.rmatch_indices('/').map(|(at, _)| at + 1).chain([0]).collect();
            for end in ends {
                let (directory, href) = item.name.split_at(end);
                if let Some(stored) = stored_repomd(cache, directory).await?
                    && let Some(primary) = stored.get("primary")
                    && let Some(list) =
                        if_found(cache.list(data_file(cache, directory, primary)?).await)?
                    && let Some(Listed { checksum, published, url, .. }) =
                        cache.find(&list, catalog, href).await?
                {
                    let target = if url.is_empty() {
                        fetch.target.clone()
                    } else {
                        cache.link(&fetch.target, &url)?
                    };
                    return Ok(Fetch { target, checksum, published, ..fetch });
                }
            }
            Ok(fetch)
        })
    }
}

pub(super) fn repomd(cache: &Cache, directory: &str) -> Result<Fetch, Failure> {
    let path = [directory, REPOMD].concat();
    Ok(cache
        .fetch(Item::list(INDEX, &path), &path)?
        .validated(|bytes| Repomd::parse(bytes).is_some()))
}

async fn stored_repomd(cache: &Cache, directory: &str) -> Result<Option<Repomd>, Failure> {
    let Some(list) = cache.peek(repomd(cache, directory)?).await? else { return Ok(None) };
    cache.read(&list, Repomd::parse).await
}

/// dnf sends a repository's credentials to every address in its lists. The upstream has signed
/// those, so a cache cannot change them.
fn would_leak_key() -> Failure {
    let message = "the upstream places files at another address, to which dnf would send your \
                   key, or this list cannot be checked for that: use a group that contains this cache";
    Failure::new(Kind::Denied, message)
}

/// A file that `repomd.xml` lists.
pub(super) fn data_file(cache: &Cache, directory: &str, entry: &Entry) -> Result<Fetch, Failure> {
    let checksum =
        entry.sum().ok_or_else(|| cache.failure("its repomd.xml lacks a known checksum"))?;
    let item = Item::list(INDEX, &format!("{directory}{REPOMD}/{}", entry.kind));
    Ok(Fetch {
        checksum: Some(checksum),
        removal: if entry.kind == "primary" {
            Removal::KeepEntries(entries)
        } else {
            Removal::Follow
        },
        ..cache.fetch(item, &[directory, &entry.location.href].concat())?
    })
}

fn entries(name: &str, bytes: &[u8], add: &mut dyn FnMut(IndexEntry)) {
    let directory = &name[..name.rfind(REPOMD).unwrap_or(0)];
    _ = each_package(bytes, &mut |it, text| {
        add(IndexEntry {
            file: [directory, &it.location.href].concat(),
            version: it.version_with_epoch(),
            published: it.published(),
            package: it.name,
            architecture: it.arch,
            text: text.to_owned(),
        });
    });
}

/// dnf takes the highest version of a package.
pub(super) fn is_superseded(version: &str, listed: &[String]) -> bool {
    listed.iter().any(|it| Evr::parse(it) > Evr::parse(version))
}

pub(crate) fn catalog(bytes: &[u8], add: &mut dyn FnMut(Listed)) -> Option<()> {
    each_package(bytes, &mut |it, text| {
        let base = split_base(text).map(|(base, _)| base.trim_end_matches('/'));
        let url = base.map(|base| format!("{base}/{}", it.location.href)).unwrap_or_default();
        add(Listed { checksum: it.sum(), published: it.published(), key: it.location.href, url });
    })
    .ok()
}

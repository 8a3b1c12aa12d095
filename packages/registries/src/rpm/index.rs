//! Generates and signs `repodata/` of a hosted repository or a group.

use std::collections::{BTreeMap, HashSet};

use bytes::Bytes;
use coffer_types::Timestamp;
use maud::html;

use super::Rpm;
use super::cached::{REPOMD, data_file, repomd};
use super::repodata::{Entry, Repomd, each_package};
use super::upload::Entries;
use crate::cache::{Cache, List};
use crate::conventions::Conventions;
use crate::failure::{Failure, Kind, if_found};
use crate::index::{Build, Compressed, Files, Hosted, IndexFile, Inputs, Selector};
use crate::openpgp;
use crate::service::{Answer, Call};

const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
const NAMESPACE: &str = "http://linux.duke.edu/metadata";
/// The lists that are taken unchanged from the first upstream that has them.
const PASSED: [&str; 4] = ["group", "group_gz", "modules", "updateinfo"];

struct Signed {
    member: usize,
    document: List,
    signature: Option<List>,
}

struct Upstream {
    member: usize,
    cache: Cache,
    primary: Bytes,
    filelists: Option<Bytes>,
}

/// A file for `repomd.xml`.
struct Data {
    /// Its end tells clients how it is compressed.
    name: String,
    file: IndexFile,
}

#[derive(Default)]
struct Contents {
    hosted: Vec<Entries>,
    upstreams: Vec<Upstream>,
    /// By type.
    data: BTreeMap<String, Data>,
}

pub(super) async fn serve(call: &Call<'_>, directory: &str) -> Result<Answer, Failure> {
    let inputs = Inputs::open(call, directory)?;
    if !call.path.join("/").ends_with(REPOMD)
        && let Some(response) = inputs.respond_unchanged().await?
    {
        return Ok(response);
    }
    let mut found = Vec::new();
    for (member, cache) in inputs.caches.iter().enumerate() {
        if let Some(document) = if_found(cache.list(repomd(cache, directory)?).await)? {
            let signature = if_found(
                cache
                    .list(openpgp::signature_of(
                        cache,
                        &document,
                        &format!("{directory}{REPOMD}.asc"),
                    )?)
                    .await,
            )?;
            found.push(Signed { member, document, signature });
        }
    }
    if found.is_empty() && !directory.is_empty() {
        return Err(Failure::no_path());
    }
    let lists = found.iter().map(|it| &it.document).collect();
    let (found, caches) = (&found, &inputs.caches);
    inputs
        .respond(lists, |hosted| {
            Box::pin(async move {
                let mut contents = Contents::default();
                for package in hosted {
                    contents.add_hosted(package).await?;
                }
                for signed in found {
                    contents.add_upstream(&caches[signed.member], directory, signed).await?;
                }
                let (key, directory, now) = (
                    openpgp::Signer::of(call.shared, call.addressed)?,
                    directory.to_owned(),
                    call.shared.now(),
                );
                Ok(Box::new(move |selector: &mut Selector| {
                    sign(contents.merge(selector)?, &directory, now, key)
                }) as Build)
            })
        })
        .await
}

impl Contents {
    async fn add_hosted(&mut self, Hosted { reader, record }: Hosted) -> Result<(), Failure> {
        let files: Vec<_> = record
            .versions
            .into_iter()
            .flat_map(|it| it.files)
            .filter(|it| it.details.is_none())
            .collect();
        for file in files {
            let missing = || {
                Failure::new(
                    Kind::Unavailable,
                    format!("{} is missing: try again, or run `coffer registry verify`", file.path),
                )
            };
            self.hosted.push(reader.json(&file.path).await?.ok_or_else(missing)?.0);
        }
        Ok(())
    }

    /// Verifies an upstream's `repomd.xml`, and fetches the lists that it vouches for.
    async fn add_upstream(
        &mut self,
        cache: &Cache,
        directory: &str,
        signed: &Signed,
    ) -> Result<(), Failure> {
        let document =
            openpgp::verified(cache, &signed.document, signed.signature.as_ref()).await?;
        let mut upstream = Upstream {
            member: signed.member,
            cache: cache.clone(),
            primary: Bytes::new(),
            filelists: None,
        };
        for entry in Repomd::parse(&document)
            .ok_or_else(|| cache.failure("its repomd.xml is not valid"))?
            .data
        {
            let is_passed = PASSED.contains(&&*entry.kind) && !self.data.contains_key(&entry.kind);
            if !is_passed && !["primary", "filelists"].contains(&&*entry.kind) {
                continue;
            }
            let list = if_found(cache.list(data_file(cache, directory, &entry)?).await)?;
            let bytes = cache
                .bytes(&list.ok_or_else(|| {
                    cache.failure(format_args!("it lacks its {} list", entry.kind))
                })?)
                .await?;
            match &*entry.kind {
                "primary" => upstream.primary = bytes,
                "filelists" => upstream.filelists = Some(bytes),
                _ => {
                    let name = entry
                        .location
                        .href
                        .rsplit(['/', '-'])
                        .next()
                        .unwrap_or_default()
                        .to_owned();
                    self.data.insert(entry.kind, Data { name, file: IndexFile::new(bytes.into()) });
                }
            }
        }
        self.upstreams.push(upstream);
        Ok(())
    }

    fn merge(mut self, selector: &mut Selector) -> Result<BTreeMap<String, Data>, Failure> {
        let each = |upstream: &Upstream, bytes: &[u8], visit: &mut dyn FnMut(Entry, &str)| {
            each_package(bytes, visit).map_err(|error| {
                upstream.cache.failure(format_args!("one of its lists is not valid: {error}"))
            })
        };
        let mut admits = |upstream: &Upstream, it: &Entry| {
            // dnf installs a package in place of one that it obsoletes.
            Rpm.package(&it.name).is_ok()
                && !it.obsoletes().any(|name| selector.is_ours(name))
                && selector.admits(upstream.member, &it.name, &it.version(), it.published())
        };
        // Both lists begin with the number of their packages.
        let mut count = self.hosted.len();
        for upstream in &self.upstreams {
            each(upstream, &upstream.primary, &mut |it, _| {
                count += usize::from(admits(upstream, &it));
            })?;
        }
        let (mut primary, mut filelists) = (Compressed::default(), Compressed::default());
        primary.push(&format!(r#"{DECLARATION}<metadata xmlns="{NAMESPACE}/common" xmlns:rpm="{NAMESPACE}/rpm" packages="{count}">"#));
        filelists.push(&format!(
            r#"{DECLARATION}<filelists xmlns="{NAMESPACE}/filelists" packages="{count}">"#
        ));
        for entries in &self.hosted {
            primary.push(&entries.primary);
            filelists.push(&entries.filelists);
        }
        for upstream in &self.upstreams {
            let mut ids = HashSet::new();
            each(upstream, &upstream.primary, &mut |it, text| {
                if admits(upstream, &it) {
                    primary.push(text);
                    ids.insert(it.checksum.text);
                }
            })?;
            if let Some(bytes) = &upstream.filelists {
                each(upstream, bytes, &mut |it, text| {
                    if ids.contains(&it.id) {
                        filelists.push(text);
                    }
                })?;
            }
        }
        primary.push("</metadata>\n");
        filelists.push("</filelists>\n");
        for (kind, list) in [("primary", primary), ("filelists", filelists)] {
            self.data.insert(
                kind.to_owned(),
                Data { name: format!("{kind}.xml.gz"), file: list.finish().file },
            );
        }
        Ok(self.data)
    }
}

fn sign(
    all: BTreeMap<String, Data>,
    directory: &str,
    now: Timestamp,
    mut key: openpgp::Signer,
) -> Result<Files, Failure> {
    let href = |it: &Data| format!("repodata/{}-{}", it.file.hex(), it.name);
    let markup = html! {
        repomd xmlns={ (NAMESPACE) "/repo" } {
            revision { (now.as_secs()) }
            @for (kind, it) in &all {
                data type=(kind) {
                    checksum type="sha256" { (it.file.hex()) }
                    location href=(href(it)) {}
                    timestamp { (now.as_secs()) }
                    size { (it.file.bytes.len()) }
                }
            }
        }
    };
    let document = [DECLARATION, &markup.0, "\n"].concat().into_bytes();
    let mut files: Files =
        all.into_values().map(|it| ([directory, &href(&it)].concat(), it.file)).collect();
    files.insert(format!("{directory}{REPOMD}.asc"), IndexFile::new(key.detached(&document)?));
    files.insert([directory, REPOMD].concat(), IndexFile::new(document));
    Ok(files)
}

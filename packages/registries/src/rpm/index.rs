//! Generates and signs `repodata/` of a hosted repository or a group.

use std::collections::{BTreeMap, HashSet};

use coffer_types::Timestamp;
use futures_executor::block_on;
use maud::html;
use sha2::{Digest, Sha256};

use super::Rpm;
use super::addresses::is_local_package;
use super::cached::{REPOMD, data_file, is_superseded, repomd};
use super::entries::Entries;
use super::repodata::{Entry, Repomd, each_package, split_base};
use crate::cache::{Cache, List};
use crate::conventions::Conventions;
use crate::failure::{Failure, Kind, if_found};
use crate::index::{
    Allowance, Build, Compressed, Files, Hosted, IndexFile, Inputs, Selector, Signed, Tail,
};
use crate::openpgp;
use crate::service::{Answer, Call};

const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
const NAMESPACE: &str = "http://linux.duke.edu/metadata";
/// The lists that are taken unchanged from the first upstream that has them.
const PASSED: [&str; 4] = ["group", "group_gz", "modules", "updateinfo"];

struct Upstream {
    member: usize,
    cache: Cache,
    primary: List,
    filelists: Option<List>,
}

/// The upstreams' part of an index, which an upload leaves as it is.
struct Merged {
    count: usize,
    primary: Tail,
    filelists: Tail,
    passed: BTreeMap<String, Data>,
}

/// A file for `repomd.xml`.
#[derive(Clone)]
struct Data {
    /// Its end tells clients how it is compressed.
    name: String,
    file: IndexFile,
}

/// A list of an upstream that is passed on unchanged.
struct Passed {
    name: String,
    cache: Cache,
    list: List,
}

/// Where the contents are. They are loaded one at a time, while the index is generated.
struct Contents {
    hosted: Hosted,
    upstreams: Vec<Upstream>,
    /// By type.
    passed: BTreeMap<String, Passed>,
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
    let lists = Signed::lists(&found);
    let (found, inputs) = (&found, &inputs);
    inputs
        .respond(lists, |hosted| {
            Box::pin(async move {
                let mut contents =
                    Contents { hosted, upstreams: Vec::new(), passed: BTreeMap::new() };
                for signed in found {
                    let text = inputs.verify(signed, date_of).await?;
                    let cache = &inputs.caches[signed.member];
                    contents.add_upstream(cache, signed.member, directory, &text).await?;
                }
                let (key, directory, now) = (
                    openpgp::Signer::of(call.shared, call.addressed)?,
                    directory.to_owned(),
                    call.shared.now(),
                );
                Ok(Box::new(move |selector: &mut Selector, allowance: &mut Allowance| {
                    sign(contents.merge(selector, allowance)?, &directory, now, &key)
                }) as Build)
            })
        })
        .await
}

fn date_of(text: &[u8]) -> u64 {
    Repomd::parse(text).as_ref().map_or(0, Repomd::date)
}

impl Contents {
    /// Fetches the lists that an upstream's verified `repomd.xml` vouches for.
    async fn add_upstream(
        &mut self,
        cache: &Cache,
        member: usize,
        directory: &str,
        text: &[u8],
    ) -> Result<(), Failure> {
        let (mut primary, mut filelists) = (None, None);
        let parsed =
            Repomd::parse(text).ok_or_else(|| cache.failure("its repomd.xml is not valid"))?;
        for entry in parsed.data {
            let is_passed =
                PASSED.contains(&&*entry.kind) && !self.passed.contains_key(&entry.kind);
            if !is_passed && !["primary", "filelists"].contains(&&*entry.kind) {
                continue;
            }
            let list = if_found(cache.list(data_file(cache, directory, &entry)?).await)?;
            let list = list
                .ok_or_else(|| cache.failure(format_args!("it lacks its {} list", entry.kind)))?;
            match &*entry.kind {
                "primary" => primary = Some(list),
                "filelists" => filelists = Some(list),
                _ => {
                    let name = entry.location.href.rsplit(['/', '-']).next().unwrap_or_default();
                    let passed = Passed { name: name.to_owned(), cache: cache.clone(), list };
                    self.passed.insert(entry.kind, passed);
                }
            }
        }
        let primary = primary.expect("a valid repomd.xml has one");
        self.upstreams.push(Upstream { member, cache: cache.clone(), primary, filelists });
        Ok(())
    }

    /// This blocks.
    fn merge(
        self,
        selector: &mut Selector,
        allowance: &mut Allowance,
    ) -> Result<BTreeMap<String, Data>, Failure> {
        let mut hosted = Vec::new();
        block_on(self.hosted.each_file(&mut |reader, file| {
            hosted.extend(file.details.is_none().then(|| (reader.clone(), file.path.clone())));
            Ok(())
        }))?;
        let lists =
            self.upstreams.iter().flat_map(|it| [&it.primary].into_iter().chain(&it.filelists));
        let identity =
            lists.chain(self.passed.values().map(|it| &it.list)).map(|it| it.info.etag.as_str());
        let members = self.upstreams.iter().map(|it| it.member.to_string());
        let mut is_counted = false;
        let merged =
            selector.merged(members.chain(identity.map(str::to_owned)).collect(), |selector| {
                is_counted = true;
                self.merge_upstreams(selector, allowance)
            })?;
        if !is_counted {
            let passed = merged.passed.values().map(|it| it.file.size);
            allowance.spend(
                passed.chain([&merged.primary, &merged.filelists].map(|it| it.blocks.size)).sum(),
            );
        }
        // Both lists begin with the number of their packages.
        let count = hosted.len() + merged.count;
        let (mut primary, mut filelists) = (Compressed::default(), Compressed::default());
        primary.push(&format!(r#"{DECLARATION}<metadata xmlns="{NAMESPACE}/common" xmlns:rpm="{NAMESPACE}/rpm" packages="{count}">"#));
        filelists.push(&format!(
            r#"{DECLARATION}<filelists xmlns="{NAMESPACE}/filelists" packages="{count}">"#
        ));
        for (reader, path) in hosted {
            let (entries, _) = block_on(reader.json::<Entries>(&path))?.ok_or_else(|| {
                let message =
                    format!("{path} is missing: try again, or run `coffer registry verify`");
                Failure::new(Kind::Unavailable, message)
            })?;
            allowance.compress(&mut primary, &entries.primary);
            allowance.compress(&mut filelists, &entries.filelists);
            allowance.check()?;
        }
        let mut data = merged.passed.clone();
        for (kind, mut list, tail) in
            [("primary", primary, &merged.primary), ("filelists", filelists, &merged.filelists)]
        {
            data.insert(
                kind.to_owned(),
                Data { name: format!("{kind}.xml.gz"), file: list.file_with(tail) },
            );
        }
        Ok(data)
    }

    fn merge_upstreams(
        &self,
        selector: &mut Selector,
        allowance: &mut Allowance,
    ) -> Result<Merged, Failure> {
        let (mut primary, mut filelists, mut count) =
            (Compressed::default(), Compressed::default(), 0);
        for upstream in &self.upstreams {
            // Hashed, because an upstream chooses their length.
            let mut ids = HashSet::new();
            upstream.each_admitted(selector, &mut |it, text| {
                // dnf would send its credentials for this group to the other address.
                let local = split_base(text).map(|it| it.1);
                let text = local.as_deref().unwrap_or(text);
                if is_local_package(text) {
                    allowance.compress(&mut primary, text);
                    count += 1;
                    ids.insert(Sha256::digest(&it.checksum.text));
                }
            })?;
            if let Some(list) = &upstream.filelists {
                upstream.each(list, &mut |it, text| {
                    if ids.contains(&Sha256::digest(it.id)) && is_local_package(text) {
                        allowance.compress(&mut filelists, text);
                    }
                })?;
            }
            allowance.check()?;
        }
        primary.push("</metadata>\n");
        filelists.push("</filelists>\n");
        let mut passed = BTreeMap::new();
        for (kind, Passed { name, cache, list }) in &self.passed {
            let bytes = block_on(cache.bytes(list))?;
            allowance.spend(bytes.len());
            allowance.check()?;
            passed.insert(kind.clone(), Data { name: name.clone(), file: IndexFile::new(&bytes) });
        }
        Ok(Merged { count, primary: primary.into_tail(), filelists: filelists.into_tail(), passed })
    }
}

impl Upstream {
    /// Passes each package of one of its lists. This blocks.
    fn each(&self, list: &List, visit: &mut dyn FnMut(Entry, &str)) -> Result<(), Failure> {
        each_package(&block_on(self.cache.bytes(list))?, visit).map_err(|error| {
            self.cache.failure(format_args!("one of its lists is not valid: {error}"))
        })
    }

    /// Passes each package that the index gets from this upstream. This blocks.
    fn each_admitted(
        &self,
        selector: &mut Selector,
        visit: &mut dyn FnMut(&Entry, &str),
    ) -> Result<(), Failure> {
        let (mut delisted, mut names) =
            (block_on(self.cache.delisted(&self.primary))?, HashSet::new());
        self.each(&self.primary, &mut |it, text| {
            if self.admits(selector, &it) {
                delisted.note_listed(&it.name, &it.version_with_epoch(), &it.arch);
                names.insert(Sha256::digest(&it.name));
                visit(&it, text);
            }
        })?;
        // These have no entry in the file lists, which dnf does not need to install them.
        for entry in delisted.into_entries(is_superseded) {
            let Ok(it) = Entry::parse(&entry.text) else { continue };
            let replaces_another =
                it.obsoletes().any(|name| name != it.name && names.contains(&Sha256::digest(name)));
            if !replaces_another && self.admits(selector, &it) {
                visit(&it, &entry.text);
            }
        }
        Ok(())
    }

    fn admits(&self, selector: &mut Selector, it: &Entry) -> bool {
        // dnf installs a package in place of one that it obsoletes.
        Rpm.package(&it.name).is_ok()
            && !it.obsoletes().any(|name| selector.is_ours(name))
            && selector.admits(self.member, &it.name, &it.version(), it.published())
    }
}

fn sign(
    all: BTreeMap<String, Data>,
    directory: &str,
    now: Timestamp,
    key: &openpgp::Signer,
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
                    size { (it.file.size) }
                }
            }
        }
    };
    let document = [DECLARATION, &markup.into_string(), "\n"].concat().into_bytes();
    let mut files: Files =
        all.into_values().map(|it| ([directory, &href(&it)].concat(), it.file)).collect();
    files.insert(format!("{directory}{REPOMD}.asc"), IndexFile::new(&key.detached(&document)?));
    files.insert([directory, REPOMD].concat(), IndexFile::new(&document));
    Ok(files)
}

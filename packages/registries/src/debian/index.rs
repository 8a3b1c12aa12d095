//! Generates and signs `dists/SUITE/` of a hosted repository or a group.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, UNIX_EPOCH};

use futures_executor::block_on;

use super::Debian;
use super::cached::{LISTS_OF_PACKAGES, index_file, is_superseded, release};
use super::control::{Release, Stanza, each_stanza};
use crate::cache::{Cache, List};
use crate::conventions::Conventions;
use crate::facts::FileFacts;
use crate::failure::{Failure, if_found};
use crate::index::{
    Allowance, Build, Compressed, Files, Gzipped, Head, Hosted, IndexFile, Inputs, Selector, Signed,
};
use crate::openpgp;
use crate::record::File;
use crate::service::{Answer, Call};
use crate::text::is_word;

/// apt rejects a `Release` from the future, and its clock may be behind ours.
const CLOCK_MARGIN: Duration = Duration::from_mins(10);
/// Taken from the first upstream, because pinning and unattended upgrades select by them.
const INHERITED: [&str; 6] =
    ["Origin", "Label", "Suite", "Codename", "NotAutomatic", "ButAutomaticUpgrades"];
const VALID_UNTIL: &str = "Valid-Until";
/// What a list takes beside its contents: its paths, and its lines in three forms of `Release`.
const LIST_OVERHEAD: usize = 3 << 10;

/// One of an upstream's lists of packages.
struct Part {
    member: usize,
    cache: Cache,
    component: String,
    architecture: String,
    list: List,
}

struct Suite {
    name: String,
    components: BTreeSet<String>,
    architectures: BTreeSet<String>,
    fields: BTreeMap<&'static str, String>,
    parts: Vec<Part>,
}

pub(super) async fn serve(call: &Call<'_>, suite: &str) -> Result<Answer, Failure> {
    let directory = format!("dists/{suite}/");
    let inputs = Inputs::open(call, &directory)?;
    let is_follow_up = matches!(call.segments()[..], [.., "by-hash", _, _] | [.., "Release.gpg"]);
    if is_follow_up && let Some(response) = inputs.respond_unchanged().await? {
        return Ok(response);
    }
    let mut upstreams = Vec::new();
    for (member, cache) in inputs.caches.iter().enumerate() {
        if let Some(document) = if_found(release(cache, &directory, "InRelease").await)? {
            upstreams.push(Signed { member, document, signature: None });
        } else if let Some(document) = if_found(release(cache, &directory, "Release").await)? {
            let signature = if_found(
                cache
                    .list(openpgp::signature_of(
                        cache,
                        &document,
                        &format!("{directory}Release.gpg"),
                    )?)
                    .await,
            )?;
            upstreams.push(Signed { member, document, signature });
        }
    }
    let lists = Signed::lists(&upstreams);
    let (upstreams, inputs, caches) = (&upstreams, &inputs, &inputs.caches);
    inputs
        .respond(lists, |hosted| {
            Box::pin(async move {
                let mut suite = Suite::new(call, suite);
                // The architectures of hosted packages decide which lists are fetched.
                if !caches.is_empty() {
                    let name = suite.name.clone();
                    let mut note = |_: &_, file: &_| {
                        suite.place(file);
                        Ok(())
                    };
                    hosted.each_file_in_pool(&name, &mut note).await?;
                }
                for upstream in upstreams {
                    let text = inputs.verify(upstream, date_of).await?;
                    suite.add(&caches[upstream.member], upstream.member, &text).await?;
                }
                if suite.components.is_empty() && !caches.is_empty() {
                    return Err(Failure::not_found(format!(
                        "no member has the suite {}",
                        suite.name
                    )));
                }
                let signer = openpgp::Signer::of(call.shared, call.addressed)?;
                Ok(Box::new(move |selector: &mut Selector, allowance: &mut Allowance| {
                    let lists = suite.lists(&hosted, selector, allowance)?;
                    suite.build(lists, &signer)
                }) as Build)
            })
        })
        .await
}

/// A date of a `Release`, in seconds since 1970.
fn parse_date(text: &str) -> Option<i64> {
    let date = jiff::fmt::rfc2822::parse(&text.replace("UTC", "+0000")).ok()?;
    Some(date.timestamp().as_second())
}

/// When a `Release` was made, in the same unit; 0 if it does not say.
fn date_of(text: &[u8]) -> u64 {
    let date = Release::parse(text).and_then(|it| parse_date(it.get("Date")));
    date.and_then(|it| u64::try_from(it).ok()).unwrap_or_default()
}

/// Which list a package is in.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    component: String,
    architecture: String,
}

/// Packages for `all` have a list of their own here, with which those of the architectures end.
type Lists = BTreeMap<Place, Compressed>;

impl Place {
    fn new(component: &str, architecture: &str) -> Self {
        Self { component: component.to_owned(), architecture: architecture.to_owned() }
    }
}

impl Suite {
    fn new(call: &Call<'_>, name: &str) -> Self {
        let mut architectures =
            BTreeSet::from_iter(call.addressed.terms.sources.architectures.clone());
        if architectures.is_empty() {
            architectures.extend(["amd64", "arm64"].map(str::to_owned));
        }
        architectures.remove("all");
        let date = UNIX_EPOCH
            + Duration::from_secs(call.shared.now().as_secs()).saturating_sub(CLOCK_MARGIN);
        let fields = BTreeMap::from([
            ("Origin", call.addressed.name.to_string()),
            ("Suite", name.to_owned()),
            ("Codename", name.to_owned()),
            ("Date", httpdate::fmt_http_date(date)),
            ("Acquire-By-Hash", "yes".to_owned()),
        ]);
        let (components, parts) = Default::default();
        Self { name: name.to_owned(), components, architectures, fields, parts }
    }

    /// The list of a hosted file, if it is in this suite, which then has that list.
    fn place(&mut self, file: &File) -> Option<Place> {
        let ["pool", suite, component, name] = file.path.split('/').collect::<Vec<_>>()[..] else {
            return None;
        };
        let architecture =
            name.strip_suffix(".deb").filter(|_| suite == self.name)?.rsplit('_').next()?;
        self.components.insert(component.to_owned());
        self.architectures.extend((architecture != "all").then(|| architecture.to_owned()));
        Some(Place::new(component, architecture))
    }

    /// Fetches the lists that an upstream's verified `Release` vouches for.
    async fn add(&mut self, cache: &Cache, member: usize, text: &[u8]) -> Result<(), Failure> {
        let is_this_suite = |it: &Release| {
            let names = ["Suite", "Codename"].map(|field| it.get(field));
            names.contains(&&*self.name) || names == ["", ""]
        };
        let release = Release::parse(text).filter(is_this_suite).ok_or_else(|| {
            cache.failure(format_args!("its signed Release is not that of {}", self.name))
        })?;
        self.inherit(&release);
        let mut directories = BTreeMap::new();
        for (component, rest) in release.files.keys().filter_map(|path| path.split_once("/binary-"))
        {
            let Some((architecture, name)) =
                rest.split_once('/').filter(|_| is_word(component, "._-"))
            else {
                continue;
            };
            let has_own_list =
                architecture == "all" && release.get("No-Support-for-Architecture-all").is_empty();
            // A mirror of a part of an archive can keep the checksums of all of it.
            let is_named = |field, wanted| {
                let mut names = release.get(field).split_whitespace().peekable();
                names.peek().is_none() || names.any(|it| it.rsplit('/').next() == Some(wanted))
            };
            if LISTS_OF_PACKAGES.contains(&name)
                && is_named("Components", component)
                && is_named("Architectures", architecture)
                && (has_own_list || self.architectures.contains(architecture))
            {
                directories.insert(
                    format!("{component}/binary-{architecture}/"),
                    [component, architecture].map(str::to_owned),
                );
            }
        }
        for (directory, [component, architecture]) in directories {
            // Like apt, this takes the first form that exists.
            let (suite, mut list) = (format!("dists/{}/", self.name), None);
            for path in LISTS_OF_PACKAGES.map(|name| [&directory, name].concat()) {
                if list.is_none() && release.files.contains_key(&path) {
                    list = if_found(cache.list(index_file(cache, &suite, &release, &path)?).await)?;
                }
            }
            // Some mirrors have only a part of the architectures that their `Release` lists.
            let list = list.ok_or_else(|| {
                cache.failure(format_args!(
                    "it lacks {directory}Packages: check the group's --architectures"
                ))
            })?;
            self.components.insert(component.clone());
            self.parts.push(Part { member, cache: cache.clone(), component, architecture, list });
        }
        Ok(())
    }

    fn inherit(&mut self, release: &Release) {
        let ends_earlier = self
            .fields
            .get(VALID_UNTIL)
            .is_none_or(|own| parse_date(release.get(VALID_UNTIL)) < parse_date(own));
        let names = INHERITED
            .into_iter()
            .filter(|_| self.parts.is_empty())
            .chain(ends_earlier.then_some(VALID_UNTIL));
        self.fields.extend(
            names
                .map(|name| (name, release.get(name).to_owned()))
                .filter(|(_, value)| !value.is_empty()),
        );
    }

    fn build(mut self, mut lists: Lists, signer: &openpgp::Signer) -> Result<Files, Failure> {
        if self.components.is_empty() {
            self.components.insert("main".to_owned());
        }
        let (mut files, mut sums) = (BTreeMap::new(), Vec::new());
        for component in &self.components {
            let mut take = |it: &str| lists.remove(&Place::new(component, it)).unwrap_or_default();
            let for_all = take("all").into_tail();
            for architecture in &self.architectures {
                let Gzipped { file, plain_sha256, plain_size } =
                    take(architecture).finish_with(&for_all);
                let directory = format!("{component}/binary-{architecture}");
                sums.push(format!(" {plain_sha256} {plain_size} {directory}/Packages\n"));
                sums.push(format!(" {} {} {directory}/Packages.gz\n", file.hex(), file.size));
                files.insert(format!("{directory}/by-hash/SHA256/{}", file.hex()), file.clone());
                files.insert(format!("{directory}/Packages.gz"), file);
            }
        }
        self.fields.insert("Components", Vec::from_iter(self.components).join(" "));
        self.fields.insert("Architectures", Vec::from_iter(self.architectures).join(" "));
        let fields: String =
            self.fields.iter().flat_map(|(name, value)| [name, ": ", value, "\n"]).collect();
        let release = format!("{fields}SHA256:\n{}", sums.concat());
        let documents = [
            ("InRelease", signer.cleartext(&release)?),
            ("Release.gpg", signer.detached(release.as_bytes())?),
            ("Release", release.into_bytes()),
        ];
        files.extend(documents.map(|(name, bytes)| (name.to_owned(), IndexFile::new(&bytes))));
        Ok(files
            .into_iter()
            .map(|(path, file)| (format!("dists/{}/{path}", self.name), file))
            .collect())
    }

    /// This blocks.
    fn lists(
        &mut self,
        hosted: &Hosted,
        selector: &mut Selector,
        allowance: &mut Allowance,
    ) -> Result<Lists, Failure> {
        let identity = self.parts.iter().flat_map(|it| {
            [it.member.to_string(), it.list.fetch.item.name.clone(), it.list.info.etag.to_string()]
        });
        let mut is_counted = false;
        let heads = selector.merged(identity.collect(), |selector| {
            is_counted = true;
            self.merge_upstreams(selector, allowance)
        })?;
        if !is_counted {
            allowance.spend(heads.values().map(|it| it.blocks.size).sum());
        }
        let mut lists: Lists =
            heads.iter().map(|(place, head)| (place.clone(), Compressed::after(head))).collect();
        let name = self.name.clone();
        block_on(hosted.each_file_in_pool(&name, &mut |_, file| {
            let Some(place) = self.place(file) else { return Ok(()) };
            let (File { path, size, sha256, .. }, entry) = (file, FileFacts::of(file).entry);
            let stanza = format!("{entry}Filename: {path}\nSize: {size}\nSHA256: {sha256}\n\n");
            allowance.compress(lists.entry(place).or_default(), &stanza);
            allowance.check()
        }))?;
        allowance.spend(self.components.len() * self.architectures.len() * LIST_OVERHEAD);
        allowance.check().map(|()| lists)
    }

    /// The upstreams' packages come first in each list, so that an upload leaves them as they are.
    fn merge_upstreams(
        &self,
        selector: &mut Selector,
        allowance: &mut Allowance,
    ) -> Result<BTreeMap<Place, Head>, Failure> {
        let mut lists = Lists::new();
        for part in &self.parts {
            allowance.check()?;
            let list = lists.entry(Place::new(&part.component, &part.architecture)).or_default();
            let mut offer = |package: &str, version: &str, text: &str| {
                let name = Debian.package(package);
                let is_admitted =
                    name.is_ok_and(|it| selector.admits(part.member, &it, version, None));
                if is_admitted {
                    allowance.compress(list, &[text, "\n"].concat());
                }
                is_admitted
            };
            let mut delisted = block_on(part.cache.delisted(&part.list))?;
            let mut visit = |text: &str| {
                let stanza = Stanza::parse_listed(text)?;
                let (package, version) = (stanza.get("Package"), stanza.get("Version"));
                if offer(package, version, text) {
                    // A list has only one architecture, and the packages for all.
                    delisted.note_listed(package, version, "");
                }
                Ok(())
            };
            each_stanza(&block_on(part.cache.bytes(&part.list))?, &mut visit).map_err(|error| {
                part.cache
                    .failure(format_args!("its list of {} is not valid: {error}", part.component))
            })?;
            for entry in delisted.into_entries(is_superseded) {
                offer(&entry.package, &entry.version, &entry.text);
            }
        }
        allowance.check()?;
        Ok(lists.into_iter().map(|(place, list)| (place, list.into_head())).collect())
    }
}

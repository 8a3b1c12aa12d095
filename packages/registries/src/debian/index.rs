//! Generates and signs `dists/SUITE/` of a hosted repository or a group.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, UNIX_EPOCH};

use bytes::Bytes;

use super::Debian;
use super::cached::{LISTS_OF_PACKAGES, index_file, release};
use super::control::{Release, Stanza, each_stanza};
use crate::cache::{Cache, List};
use crate::conventions::Conventions;
use crate::facts::FileFacts;
use crate::failure::{Failure, if_found};
use crate::index::{Build, Compressed, Files, Gzipped, Hosted, IndexFile, Inputs, Selector};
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

/// A cache that has the suite.
struct Upstream {
    member: usize,
    document: List,
    signature: Option<List>,
}

/// One of its lists of packages.
struct Part {
    member: usize,
    cache: Cache,
    component: String,
    architecture: String,
    bytes: Bytes,
}

struct Suite {
    name: String,
    components: BTreeSet<String>,
    architectures: BTreeSet<String>,
    fields: BTreeMap<&'static str, String>,
    hosted: Vec<Hosted>,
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
            upstreams.push(Upstream { member, document, signature: None });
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
            upstreams.push(Upstream { member, document, signature });
        }
    }
    let lists = upstreams.iter().map(|it| &it.document).collect();
    let (upstreams, caches) = (&upstreams, &inputs.caches);
    inputs
        .respond(lists, |hosted| {
            Box::pin(async move {
                let mut suite = Suite::new(call, suite, hosted);
                for upstream in upstreams {
                    suite.add(&caches[upstream.member], upstream).await?;
                }
                if suite.components.is_empty() && !caches.is_empty() {
                    return Err(Failure::not_found(format!(
                        "no member has the suite {}",
                        suite.name
                    )));
                }
                let signer = openpgp::Signer::of(call.shared, call.addressed)?;
                Ok(Box::new(move |selector: &mut Selector| suite.build(selector, signer)) as Build)
            })
        })
        .await
}

/// The hosted files of a suite, each with its component and architecture.
fn hosted_files<'a>(
    hosted: &'a [Hosted],
    suite: &'a str,
) -> impl Iterator<Item = (&'a File, &'a str, &'a str)> {
    hosted.iter().flat_map(|it| &it.record.versions).flat_map(|it| &it.files).filter_map(
        move |file| match file.path.split('/').collect::<Vec<_>>()[..] {
            ["pool", own, component, name] if own == suite => {
                Some((file, component, name.strip_suffix(".deb")?.rsplit('_').next()?))
            }
            _ => None,
        },
    )
}

impl Suite {
    fn new(call: &Call<'_>, name: &str, hosted: Vec<Hosted>) -> Self {
        let (mut components, mut architectures) = (
            BTreeSet::new(),
            BTreeSet::from_iter(call.addressed.terms.sources.architectures.clone()),
        );
        if architectures.is_empty() {
            architectures.extend(["amd64", "arm64"].map(str::to_owned));
        }
        for (_, component, architecture) in hosted_files(&hosted, name) {
            components.insert(component.to_owned());
            architectures.insert(architecture.to_owned());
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
        Self { name: name.to_owned(), components, architectures, fields, hosted, parts: Vec::new() }
    }

    /// Verifies an upstream's `Release`, and fetches the lists that it vouches for.
    async fn add(&mut self, cache: &Cache, upstream: &Upstream) -> Result<(), Failure> {
        let signed =
            openpgp::verified(cache, &upstream.document, upstream.signature.as_ref()).await?;
        let is_this_suite = |it: &Release| {
            let names = ["Suite", "Codename"].map(|field| it.get(field));
            names.contains(&&*self.name) || names == ["", ""]
        };
        let release = Release::parse(&signed).filter(is_this_suite).ok_or_else(|| {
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
            if LISTS_OF_PACKAGES.contains(&name)
                && (has_own_list || self.architectures.contains(architecture))
            {
                directories.insert(
                    format!("{component}/binary-{architecture}/"),
                    [component, architecture].map(str::to_owned),
                );
            }
        }
        for (directory, [component, architecture]) in directories {
            let path = LISTS_OF_PACKAGES
                .into_iter()
                .map(|name| [&directory, name].concat())
                .find(|it| release.files.contains_key(it))
                .expect("one was seen");
            let list = if_found(
                cache
                    .list(index_file(cache, &format!("dists/{}/", self.name), &release, &path)?)
                    .await,
            )?;
            // Some mirrors have only a part of the architectures that their `Release` lists.
            let list = list.ok_or_else(|| {
                cache.failure(format_args!("it lacks {path}: check the group's --architectures"))
            })?;
            self.components.insert(component.clone());
            self.parts.push(Part {
                member: upstream.member,
                cache: cache.clone(),
                component,
                architecture,
                bytes: cache.bytes(&list).await?,
            });
        }
        Ok(())
    }

    fn inherit(&mut self, release: &Release) {
        let date = |text: &str| jiff::fmt::rfc2822::parse(&text.replace("UTC", "+0000")).ok();
        let ends_earlier = self
            .fields
            .get(VALID_UNTIL)
            .is_none_or(|own| date(release.get(VALID_UNTIL)) < date(own));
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

    fn build(
        mut self,
        selector: &mut Selector,
        mut signer: openpgp::Signer,
    ) -> Result<Files, Failure> {
        if self.components.is_empty() {
            self.components.insert("main".to_owned());
        }
        let (mut files, mut sums) = (BTreeMap::new(), Vec::new());
        for (directory, list) in self.lists(selector)? {
            let Gzipped { file, plain_sha256, plain_size } = list.finish();
            sums.push(format!(" {plain_sha256} {plain_size} {directory}/Packages\n"));
            sums.push(format!(" {} {} {directory}/Packages.gz\n", file.hex(), file.bytes.len()));
            files.insert(format!("{directory}/by-hash/SHA256/{}", file.hex()), file.clone());
            files.insert(format!("{directory}/Packages.gz"), file);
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
        files.extend(documents.map(|(name, bytes)| (name.to_owned(), IndexFile::new(bytes))));
        Ok(files
            .into_iter()
            .map(|(path, file)| (format!("dists/{}/{path}", self.name), file))
            .collect())
    }

    /// `Packages` of each component and architecture, by directory.
    fn lists(&self, selector: &mut Selector) -> Result<BTreeMap<String, Compressed>, Failure> {
        let mut lists = BTreeMap::<_, Compressed>::new();
        let mut push = |component: &str, architecture: &str, text: &str| {
            for own in
                self.architectures.iter().filter(|it| architecture == "all" || architecture == *it)
            {
                lists.entry(format!("{component}/binary-{own}")).or_default().push(text);
            }
        };
        for component in &self.components {
            push(component, "all", "");
        }
        for (file, component, architecture) in hosted_files(&self.hosted, &self.name) {
            let File { path, size, sha256, .. } = file;
            push(
                component,
                architecture,
                &format!(
                    "{}Filename: {path}\nSize: {size}\nSHA256: {sha256}\n\n",
                    FileFacts::of(file).entry
                ),
            );
        }
        for part in &self.parts {
            let mut visit = |text: &str| {
                let stanza = Stanza::parse(text)?;
                if Debian.package(stanza.get("Package")).is_ok_and(|name| {
                    selector.admits(part.member, &name, stanza.get("Version"), None)
                }) {
                    push(&part.component, &part.architecture, &[text, "\n"].concat());
                }
                Ok(())
            };
            each_stanza(&part.bytes, &mut visit).map_err(|error| {
                part.cache
                    .failure(format_args!("its list of {} is not valid: {error}", part.component))
            })?;
        }
        Ok(lists)
    }
}

//! npm, pnpm and yarn. There is no specification: this follows what they send.

mod account;
mod attachment;
mod audit;
pub(crate) mod cached;
mod change;
mod facts;
mod hosted;
mod import;
mod legacy_audit;
mod management;
mod normalize;
mod packed;
mod packument;
mod publish;
mod search;
mod setup;
mod signatures;
mod upgrade;

use std::sync::Arc;

use coffer_package_types::Setup;
use coffer_storage_engine::object::StoredHeader;
use futures::future::BoxFuture;
use hyper::StatusCode;
use hyper::http::Extensions;
use serde_json::json;

use self::account::Logins;
pub(crate) use self::attachment::Splitter;
use self::upgrade::Upgrades;
use crate::conventions::{self, Conventions, Place, Rendering};
use crate::facts::{PackageFacts, VersionFacts};
use crate::failure::{Failure, quoted};
use crate::format::{Caching, ErrorReport, Format, Importing, ReadRequest};
use crate::json;
use crate::package::{DESCRIPTION_MAX, is_current};
use crate::profile::Profile;
use crate::record::{Record, Summary, Version, no_package, no_version};
use crate::service::{self, Answer, Call, Inbound};
use crate::source_archive::SourceArchive;
use crate::store::Reader;
use crate::text::cut;
use crate::throttle::RequestClass;
use crate::usage;

const LATEST: &str = "latest";

pub(crate) struct Npm;

/// What npm repositories keep in memory.
#[derive(Default)]
pub(crate) struct State {
    logins: Logins,
    upgrades: Upgrades,
}

impl Format for Npm {
    fn caching(&self) -> Option<&dyn Caching> {
        Some(self)
    }

    fn importing(&self) -> Option<&dyn Importing> {
        Some(self)
    }

    fn request_class(&self, call: &Call<'_>) -> RequestClass {
        match (call.method(), call.segments().as_slice()) {
            ("GET", ["-", "v1", "search", ..]) => RequestClass::Search,
            ("GET", ["-", "ping"] | [_, "-", _, ..] | [_, _, "-", _, ..]) => RequestClass::Exempt,
            ("PUT", [_] | [_, _] | [_, _, ""]) => RequestClass::Upload,
            _ => RequestClass::Api,
        }
    }

    fn is_local_read<'a>(&self, read: &'a ReadRequest<'a>) -> BoxFuture<'a, Result<bool, Failure>> {
        Box::pin(async move { is_local_read(&*read.open()?, &read.segments()).await })
    }

    fn serve<'a>(
        &self,
        call: &'a Call<'a>,
        body: &'a mut Inbound,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(serve(call, body, call.shared.state()))
    }

    fn error_response(&self, error: &ErrorReport<'_>) -> Answer {
        service::json(error.status, &json!({"error": error.message}))
    }

    /// npm prints the message of the body only for a scheme that it has no advice for.
    fn challenge(&self, _origin: &str, _repository_url: &str) -> String {
        r#"Token realm="coffer""#.to_owned()
    }

    fn add_state(&self, states: &mut Extensions) {
        states.insert(Arc::<State>::default());
    }
}

impl Conventions for Npm {
    fn profile(&self) -> &'static Profile {
        &Profile {
            contents: "npm packages",
            language: Some("javascript"),
            has_marks: true,
            has_capitals: true,
            // npm writes `@scope%2fname`.
            has_encoded_slashes: true,
            prompts_browsers: false,
            ..Profile::DEFAULT
        }
    }

    fn is_metadata(&self, path: &str, _: &[StoredHeader]) -> bool {
        crate::text::extension(path) == "json"
    }

    fn package(&self, name: &str) -> Result<String, Failure> {
        // All that is safe in a URL, as npm's `validate-npm-package-name` has it for existing
        // packages; but no `*`, which would be a wildcard in a policy.
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-~!'()".contains(c);
        let is_part = |part: &str| !part.is_empty() && part.chars().all(is_allowed);
        let is_reserved =
            ["node_modules", "favicon.ico"].iter().any(|it| name.eq_ignore_ascii_case(it));
        let is_valid = match name.strip_prefix('@').and_then(|rest| rest.split_once('/')) {
            Some((scope, name)) => is_part(scope) && is_part(name) && !name.starts_with('.'),
            None => is_part(name) && !name.starts_with(['.', '_', '-']) && !is_reserved,
        };
        if is_valid && name.len() <= 214 {
            return Ok(name.to_owned());
        }
        Err(Failure::invalid(format!(
            "the name of a package is NAME or @SCOPE/NAME, of up to 214 of A-Z a-z 0-9 . _ - ~ ! ' ( ), \
             and starts with none of . _ -, not {}",
            quoted(name)
        )))
    }

    fn revision(&self) -> u32 {
        1
    }

    fn is_complete(&self, record: &Record) -> bool {
        record.versions.iter().all(upgrade::is_examined)
    }

    fn summary(&self, record: &Record) -> Option<Summary> {
        let latest = self.latest(record)?;
        Some(Summary {
            name: record.name.clone(),
            latest: latest.version.clone(),
            description: cut(&packument::description(record), DESCRIPTION_MAX).to_owned(),
            revision: self.revision(),
            details: Some(json::raw(&search::Details::of(record, latest))),
        })
    }

    fn render(&self, record: &Record) -> Vec<Rendering> {
        vec![packument::full(record), packument::abbreviated(record)]
    }

    fn latest<'r>(&self, record: &'r Record) -> Option<&'r Version> {
        let tagged = record.tags.get(LATEST).and_then(|version| record.version(version));
        tagged.or_else(|| crate::cargo::Cargo.latest(record))
    }

    fn facts(&self, record: &Record) -> PackageFacts {
        self.latest(record)
            .map(|latest| facts::of_package(&record.name, latest))
            .unwrap_or_default()
    }

    fn source_archive<'v>(&self, version: &'v Version) -> Option<SourceArchive<'v>> {
        version.files.first().map(SourceArchive::tarball)
    }

    fn version_facts(&self, version: &Version) -> VersionFacts {
        facts::of_version(self, version)
    }

    fn install(&self, place: &Place<'_>, name: &str, latest: &str) -> String {
        let spec = shell_word(&format!("{name}@{latest}"));
        match name.strip_prefix('@').and_then(|rest| rest.split_once('/')) {
            Some((scope, _)) if scope == place.name() => format!("npm install {spec}"),
            Some((scope, _)) => {
                let option = shell_word(&format!("--@{scope}:registry"));
                format!("npm install {spec} {option}={}/", place.url())
            }
            None => format!("npm install {spec} --registry={}/", place.url()),
        }
    }

    fn anonymous_setup(&self, place: &Place<'_>, url: &str) -> Vec<Setup> {
        let line = format!("npm config set {} {url}/", setup::registry_key(place));
        vec![conventions::setup("npm", &[line])]
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        setup::all(place)
    }
}

/// A word for a shell, quoted if it has any of the special characters that names may have.
fn shell_word(word: &str) -> String {
    if word.contains(['~', '!', '\'', '(', ')']) {
        format!("'{}'", word.replace('\'', r"'\''"))
    } else {
        word.to_owned()
    }
}

/// The name of a package at the beginning of a path, and the rest.
fn split<'p>(segments: &'p [&'p str]) -> Result<(String, &'p [&'p str]), Failure> {
    let len = 1 + usize::from(segments.first().is_some_and(|first| first.starts_with('@')));
    let (name, rest) = segments.split_at_checked(len).ok_or_else(Failure::no_path)?;
    Ok((Npm.package(&name.join("/"))?, rest))
}

/// Whether a GET below a package needs no lock. Reading an outdated packument upgrades it.
async fn is_local_read(reader: &Reader, route: &[&str]) -> Result<bool, Failure> {
    let (package, rest) = split(route)?;
    if matches!(rest, ["-", _, ..]) {
        return Ok(true);
    }
    let packument = reader.head(&packument::path(&package, false)).await?;
    Ok(packument.is_none_or(|info| is_current(&info, &Npm)))
}

/// Where the tarball with this file name lies.
fn tarball(package: &str, file: &str) -> String {
    format!("{package}/-/{file}")
}

async fn serve(call: &Call<'_>, body: &mut Inbound, state: &State) -> Result<Answer, Failure> {
    let (method, segments) = (call.method(), call.segments());
    let segments = segments.strip_suffix(&[""]).unwrap_or(&segments);
    let named = |segments| match split(segments) {
        Err(failure) if method == "GET" => Err(failure.into_not_found()),
        named => named,
    };
    match (method, segments) {
        ("GET", [] | ["-", "ping"]) => Ok(ok(StatusCode::OK)),
        ("GET", ["-", "v1", "search"]) => search::search(call.is("NpmSearch")).await,
        (_, ["-", "npm", "v1", "security", rest @ ..]) => {
            Box::pin(audit::serve(call.is("NpmAudit"), body, rest)).await
        }
        ("GET", ["-", "npm", "v1", "keys"]) => Box::pin(signatures::keys(call.is("NpmKeys"))).await,
        (_, ["-", "package", rest @ ..]) => {
            let (package, rest) = named(rest)?;
            match (method, rest) {
                ("GET", ["dist-tags"]) => tags(call.is("NpmTags"), &package).await,
                ("PUT" | "POST" | "DELETE", ["dist-tags", tag]) => {
                    change::tag(call.is("NpmChangeTag"), body, &package, tag).await
                }
                _ => Err(Failure::no_path()),
            }
        }
        (_, ["-", rest @ ..]) => account::serve(call, body, &state.logins, rest).await,
        _ => {
            let (package, rest) = named(segments)?;
            serve_package(call, body, &package, rest, &state.upgrades).await
        }
    }
}

async fn serve_package(
    call: &Call<'_>,
    body: &mut Inbound,
    package: &str,
    rest: &[&str],
    upgrades: &Upgrades,
) -> Result<Answer, Failure> {
    match (call.method(), rest) {
        ("GET", []) => read(call.is("NpmPackument"), package, upgrades).await,
        ("GET", [version]) => one_version(call.is("NpmVersion"), package, version, upgrades).await,
        // Some clients repeat the scope in the name of the file.
        ("GET", ["-", file] | ["-", _, file]) => {
            let reader = call.is("NpmTarball").asker.read(Some(package))?;
            let missing = || Failure::not_found(format!("{package} has no file {}", quoted(file)));
            let mut response = call.download(&reader, &tarball(package, file), missing).await?;
            let unscoped = package.rsplit('/').next().unwrap_or_default();
            let version = file.get(unscoped.len() + 1..).and_then(|rest| rest.strip_suffix(".tgz"));
            usage::count_download(call, &mut response, package, version.unwrap_or_default());
            Ok(response)
        }
        ("PUT", []) => publish::put(call, body, package).await,
        ("PUT", ["-rev", revision]) => {
            change::put(call.is("NpmEdit"), body, package, revision).await
        }
        ("DELETE", ["-rev", revision]) => change::unpublish(call, package, None, revision).await,
        ("DELETE", ["-", file, "-rev", revision] | ["-", _, file, "-rev", revision]) => {
            change::unpublish(call, package, Some(file), revision).await
        }
        _ => Err(Failure::no_path()),
    }
}

fn ok(status: StatusCode) -> Answer {
    service::json(status, &json!({"ok": true}))
}

async fn read(call: &Call<'_>, package: &str, upgrades: &Upgrades) -> Result<Answer, Failure> {
    let preferred = call.preferred(&["application/json", packument::ABBREVIATED]);
    let is_short = preferred == packument::ABBREVIATED && call.parameter("write").is_none();
    let (reader, path) = (call.asker.read(Some(package))?, packument::path(package, is_short));
    let mut found = reader.rendered(&path).await?;
    if found.take_if(|it| !is_current(it.info(), &Npm)).is_some() {
        Box::pin(upgrades.advance(&call.asker, package)).await;
        found = reader.rendered(&path).await?;
    }
    let mut answer = call.rendering(found.ok_or_else(|| no_package(package))?).await?;
    service::vary(&mut answer, "accept");
    Ok(answer)
}

async fn one_version(
    call: &Call<'_>,
    package: &str,
    version: &str,
    upgrades: &Upgrades,
) -> Result<Answer, Failure> {
    let reader = call.asker.read(Some(package))?;
    let mut record = reader.package(package).await?;
    if !Npm.is_complete(&record) {
        Box::pin(upgrades.advance(&call.asker, package)).await;
        record = reader.package(package).await?;
    }
    let tags = packument::tags(&record);
    let found = record.version(tags.get(version).copied().unwrap_or(version));
    let manifest = packument::manifest(found.ok_or_else(|| no_version(package, version))?);
    call.listing("application/json", json::unmark(&manifest, &call.url())).await
}

async fn tags(call: &Call<'_>, package: &str) -> Result<Answer, Failure> {
    let record = call.asker.read(Some(package))?.package(package).await?;
    Ok(service::json(StatusCode::OK, &packument::tags(&record)))
}

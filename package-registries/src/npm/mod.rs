//! npm, pnpm and yarn. There is no specification: this follows what they send.

mod account;
mod attachment;
mod change;
mod packument;
mod publish;

use coffer_access::action;
use coffer_types::package::Setup;
use hyper::{StatusCode, header};
use serde_json::json;

pub(crate) use self::account::Logins;
pub(crate) use self::attachment::Splitter;
use crate::failure::{Failure, Kind, quoted};
use crate::format::{self, Format, KEY, Place, Rendering, SECRET};
use crate::package::{Record, Version, no_package, no_version};
use crate::service::{self, Answer, Call, Inbound};

const LATEST: &str = "latest";

pub(crate) struct Npm;

impl Format for Npm {
    fn package(&self, name: &str) -> Result<String, Failure> {
        let is_part = |part: &str| {
            let is_allowed =
                |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "._-".contains(c);
            part.starts_with(|c: char| c.is_ascii_alphanumeric()) && part.chars().all(is_allowed)
        };
        let is_valid = match name.strip_prefix('@').and_then(|rest| rest.split_once('/')) {
            Some((scope, name)) => is_part(scope) && is_part(name),
            None => is_part(name) && !["node_modules", "favicon.ico"].contains(&name),
        };
        if is_valid && name.len() <= 214 {
            return Ok(name.to_owned());
        }
        Err(Failure::invalid(format!(
            "the name of a package is NAME or @SCOPE/NAME, of up to 214 of a-z 0-9 . _ -, not {}",
            quoted(name)
        )))
    }

    fn render(&self, record: &Record) -> Vec<Rendering> {
        vec![packument::full(record), packument::abbreviated(record)]
    }

    fn latest<'r>(&self, record: &'r Record) -> Option<&'r Version> {
        let tagged = record.tags.get(LATEST).and_then(|version| record.version(version));
        tagged.or_else(|| crate::cargo::Cargo.latest(record))
    }

    fn install(&self, place: &Place<'_>, name: &str, latest: &str) -> String {
        match name.strip_prefix('@').and_then(|rest| rest.split_once('/')) {
            Some((scope, _)) if scope == place.name() => format!("npm install {name}@{latest}"),
            Some((scope, _)) => {
                format!("npm install {name}@{latest} --@{scope}:registry={}/", place.url())
            }
            None => format!("npm install {name}@{latest} --registry={}/", place.url()),
        }
    }

    fn setup(&self, place: &Place<'_>) -> Vec<Setup> {
        let (name, (_, host)) = (place.name(), place.split());
        let lines = [
            format!("npm config set @{name}:registry {}/", place.url()),
            format!("npm config set //{host}/r/{name}/:_authToken \"{KEY}:{SECRET}\""),
            format!(
                "# Packages named @{name}/… now go here; repeat the first line for other scopes."
            ),
        ];
        vec![format::setup("npm", &lines)]
    }
}

/// The name of a package at the beginning of a path, and the rest.
fn split<'p>(segments: &'p [&'p str]) -> Result<(String, &'p [&'p str]), Failure> {
    let len = 1 + usize::from(segments.first().is_some_and(|first| first.starts_with('@')));
    let (name, rest) = segments.split_at_checked(len).ok_or_else(Failure::no_path)?;
    Ok((Npm.package(&name.join("/"))?, rest))
}

/// Where the tarball with this file name lies.
fn tarball(package: &str, file: &str) -> String {
    format!("{package}/-/{file}")
}

pub(crate) async fn serve(
    call: &Call<'_>,
    body: &mut Inbound,
    logins: &Logins,
) -> Result<Answer, Failure> {
    let (method, segments) = (call.method(), call.segments());
    let segments = segments.strip_suffix(&[""]).unwrap_or(&segments);
    let named = |segments| match split(segments) {
        Err(failure) if method == "GET" => Err(failure.into_not_found()),
        named => named,
    };
    match (method, segments) {
        ("GET", [] | ["-", "ping"]) => Ok(ok(StatusCode::OK)),
        ("GET", ["-", "v1", "search"]) => search(call.is("NpmSearch")).await,
        (_, ["-", "npm", "v1", "security", ..]) => {
            call.is("NpmAudit");
            let message = "this registry has no advisories, so nobody has looked: audit with \
                           another one, or install with --no-audit";
            Err(Failure::new(Kind::Unsupported, message))
        }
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
        (_, ["-", rest @ ..]) => account::serve(call, body, logins, rest).await,
        _ => {
            let (package, rest) = named(segments)?;
            serve_package(call, body, &package, rest).await
        }
    }
}

async fn serve_package(
    call: &Call<'_>,
    body: &mut Inbound,
    package: &str,
    rest: &[&str],
) -> Result<Answer, Failure> {
    match (call.method(), rest) {
        ("GET", []) => read(call.is("NpmPackument"), package).await,
        ("GET", [version]) => one_version(call.is("NpmVersion"), package, version).await,
        // Some clients repeat the scope in the name of the file.
        ("GET", ["-", file] | ["-", _, file]) => {
            let reader = call.is("NpmTarball").asker.read(Some(package))?;
            let missing = || Failure::not_found(format!("{package} has no file {}", quoted(file)));
            call.object_or(&reader, &tarball(package, file), missing).await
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

async fn read(call: &Call<'_>, package: &str) -> Result<Answer, Failure> {
    let is_short = call.accepts(packument::ABBREVIATED) && call.parameter("write").is_none();
    let reader = call.asker.read(Some(package))?;
    let found = call.marked(&reader, &packument::path(package, is_short)).await?;
    let mut answer = found.ok_or_else(|| no_package(package))?;
    service::set(&mut answer, header::VARY, "accept");
    Ok(answer)
}

async fn one_version(call: &Call<'_>, package: &str, version: &str) -> Result<Answer, Failure> {
    let record = call.asker.read(Some(package))?.package(package).await?;
    let tags = packument::tags(&record);
    let found = record.version(tags.get(version).copied().unwrap_or(version));
    let manifest = packument::manifest(found.ok_or_else(|| no_version(package, version))?);
    let manifest = crate::json::unmark(&manifest, &call.url());
    Ok(service::with_type(StatusCode::OK, "application/json", manifest))
}

async fn tags(call: &Call<'_>, package: &str) -> Result<Answer, Failure> {
    let record = call.asker.read(Some(package))?.package(package).await?;
    Ok(service::json(StatusCode::OK, &packument::tags(&record)))
}

async fn search(call: &Call<'_>) -> Result<Answer, Failure> {
    call.asker.authorize(action::ReadPackage, None)?;
    let page = (call.count("from")?.unwrap_or(0), call.count("size")?.unwrap_or(20).min(250));
    let (lines, total) =
        call.asker.search(&call.parameter("text").unwrap_or_default(), page).await?;
    let objects = lines.iter().map(|line| {
        let package = json!({
            "name": line.name,
            "version": line.latest,
            "description": line.description,
            "keywords": [],
            "maintainers": [],
        });
        json!({"package": package})
    });
    let found = json!({"objects": objects.collect::<Vec<_>>(), "total": total});
    Ok(service::json(StatusCode::OK, &found))
}

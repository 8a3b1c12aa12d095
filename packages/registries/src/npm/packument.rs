//! The packument: all versions of a package in one document, in full or with only what an
//! installation needs. The details of a version are its manifest, those of its file its digests.

use std::collections::BTreeMap;

use serde_json::json;
use serde_json::value::RawValue;

use super::{LATEST, Npm};
use crate::conventions::{Conventions, Rendering};
use crate::json::{self, Marked};
use crate::record::{Record, Version};
use crate::text::iso;

pub(super) const ABBREVIATED: &str = "application/vnd.npm.install-v1+json";

/// The fields of a manifest that an installation needs.
pub(super) const NEEDED: [&str; 18] = [
    "name",
    "version",
    "dependencies",
    "acceptDependencies",
    "optionalDependencies",
    "devDependencies",
    "bundleDependencies",
    "peerDependencies",
    "peerDependenciesMeta",
    "bin",
    "directories",
    "engines",
    "cpu",
    "os",
    "libc",
    "funding",
    "hasInstallScript",
    "_hasShrinkwrap",
];

/// The fields of the latest version that the full packument repeats at its top.
const HOISTED: [&str; 7] =
    ["author", "bugs", "contributors", "homepage", "keywords", "license", "repository"];
const README_FILENAME: &str = "readmeFilename";

/// Whether a field at the top of a packument is taken from a version. Clients send these back with
/// an edit, and storing them then would freeze them.
pub(super) fn is_hoisted(field: &str) -> bool {
    HOISTED.contains(&field) || field == README_FILENAME
}

pub(super) fn path(package: &str, is_abbreviated: bool) -> String {
    format!("{package}/{}.json", if is_abbreviated { "install" } else { "index" })
}

/// What a client has to send back with a change.
pub(super) fn revision(record: &Record) -> String {
    format!("{}-{:x}", record.revision, record.changed.as_millis())
}

/// Its tags. There is always a `latest`.
pub(super) fn tags(record: &Record) -> BTreeMap<&str, &str> {
    let latest = Npm.latest(record).map(|latest| (LATEST, latest.version.as_str()));
    record
        .tags
        .iter()
        .map(|(tag, version)| (tag.as_str(), version.as_str()))
        .chain(latest)
        .collect()
}

/// The text between the braces of an object.
fn inside(object: Option<&RawValue>) -> &str {
    object.and_then(|it| it.get().get(1..it.get().len() - 1)).unwrap_or_default()
}

/// Why it is deprecated, if it is. To npm, an empty reason means that it is not.
pub(super) fn deprecation(version: &Version) -> Option<&str> {
    version.yanked.as_deref().map(|it| if it.is_empty() { "This version was yanked." } else { it })
}

/// Ends a manifest with what the registry adds.
fn end(out: &mut Marked, version: &Version) {
    if let Some(reason) = deprecation(version) {
        out.field("deprecated", &reason);
    }
    if let Some(file) = version.files.first() {
        out.name("dist").text("{").text(inside(file.details.as_deref()));
        out.name("tarball").url(&file.path).text("}");
    }
    out.text("}");
}

/// Who maintains a version: the owners of the package, or without any, its publisher.
pub(super) fn maintainers<'r>(
    record: &'r Record,
    version: &'r Version,
) -> impl Iterator<Item = &'r str> {
    let publisher = record.owners.is_empty().then_some(version.by.as_str());
    record.owners.iter().map(|owner| owner.name.as_str()).chain(publisher)
}

/// That of the latest version, or else of the last one that was published with a description.
pub(super) fn description(record: &Record) -> String {
    let latest = json::fields_of(Npm.latest(record).and_then(|it| it.details.as_deref()));
    json::field(&latest, "description").unwrap_or_else(|| record.description.clone())
}

/// Users of Coffer have no address, but clients expect the member.
fn user(name: &str) -> serde_json::Value {
    json!({"name": name, "email": ""})
}

fn write_manifest(out: &mut Marked, version: &Version) {
    out.text("{").text(inside(version.details.as_deref()));
    // Not the owners: they would be repeated in every version, and change with each.
    if !has_field(version, "maintainers") {
        out.field("maintainers", &[user(&version.by)]);
    }
    out.field("_npmUser", &user(&version.by));
    end(out, version);
}

/// Parses the manifest only if a text search cannot rule the field out.
fn has_field(version: &Version, name: &str) -> bool {
    let manifest = version.details.as_deref();
    manifest.is_some_and(|it| it.get().contains(name))
        && json::fields_of(manifest).contains_key(name)
}

pub(super) fn manifest(version: &Version) -> Vec<u8> {
    let mut out = Marked::default();
    write_manifest(&mut out, version);
    out.finish()
}

fn write_hoisted(out: &mut Marked, record: &Record) {
    let latest = json::fields_of(Npm.latest(record).and_then(|it| it.details.as_deref()));
    for (name, value) in latest.iter().filter(|(name, _)| HOISTED.contains(&name.as_str())) {
        out.name(name).text(value.get());
    }
    // An earlier Coffer kept the README of the last version that was published with one.
    let last = || record.versions.iter().rfind(|it| has_field(it, README_FILENAME));
    let source = Npm.latest(record).filter(|it| it.readme.is_some()).or_else(last);
    let source = json::fields_of(source.and_then(|it| it.details.as_deref()));
    let file: String = json::field(&source, README_FILENAME).unwrap_or_default();
    out.field("readme", &record.readme).field(README_FILENAME, &file);
}

pub(super) fn full(record: &Record) -> Rendering {
    let mut out = Marked::default();
    out.text("{").field("_id", &record.name).field("_rev", &revision(record));
    out.field("name", &record.name).field("description", &description(record));
    out.field("dist-tags", &tags(record)).name("versions").text("{");
    for version in &record.versions {
        write_manifest(out.name(&version.version), version);
    }
    let created = record.versions.first().map_or(record.changed, |first| first.published);
    out.text("}").name("time").text("{").field("created", &iso(created, true));
    out.field("modified", &iso(record.changed, true));
    for version in &record.versions {
        out.field(&version.version, &iso(version.published, true));
    }
    // Only the owners: `npm owner` and `npm deprecate` send this list back, which would make anyone
    // in it an owner.
    let owners: Vec<_> = record.owners.iter().map(|it| user(&it.name)).collect();
    out.text("}").field("maintainers", &owners);
    write_hoisted(&mut out, record);
    // `npm star` keeps its list among the extra fields.
    if !record.extra.contains_key("users") {
        out.name("users").text("{}");
    }
    for (name, value) in record.extra.iter().filter(|(name, _)| !is_hoisted(name)) {
        out.name(name).text(value.get());
    }
    out.text("}");
    let path = path(&record.name, false);
    Rendering { path, content_type: "application/json", bytes: out.finish(), is_marked: true }
}

pub(super) fn abbreviated(record: &Record) -> Rendering {
    let mut out = Marked::default();
    out.text("{").field("name", &record.name).field("modified", &iso(record.changed, true));
    out.field("dist-tags", &tags(record)).name("versions").text("{");
    for version in &record.versions {
        out.name(&version.version).text("{");
        let manifest = version.details.as_ref().map_or("{}", |details| details.get());
        let fields: BTreeMap<String, &RawValue> =
            serde_json::from_str(manifest).unwrap_or_default();
        for (name, value) in fields.iter().filter(|(name, _)| NEEDED.contains(&name.as_str())) {
            out.name(name).text(value.get());
        }
        end(&mut out, version);
    }
    out.text("}}");
    let path = path(&record.name, true);
    Rendering { path, content_type: ABBREVIATED, bytes: out.finish(), is_marked: true }
}

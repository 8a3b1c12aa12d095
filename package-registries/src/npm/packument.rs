//! The packument: all versions of a package in one document, in full or with only what an
//! installation needs. The details of a version are its manifest, those of its file its digests.

use std::collections::BTreeMap;

use serde_json::json;
use serde_json::value::RawValue;

use super::{LATEST, Npm};
use crate::format::{Format, Rendering};
use crate::json::Marked;
use crate::package::{Record, Version};
use crate::text::iso;

pub(super) const ABBREVIATED: &str = "application/vnd.npm.install-v1+json";

/// The fields of a manifest that an installation needs.
const NEEDED: [&str; 18] = [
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

fn write_manifest(out: &mut Marked, version: &Version) {
    out.text("{").text(inside(version.details.as_deref()));
    out.name("_npmUser").text("{").field("name", &version.by).text("}");
    end(out, version);
}

pub(super) fn manifest(version: &Version) -> Vec<u8> {
    let mut out = Marked::default();
    write_manifest(&mut out, version);
    out.finish()
}

pub(super) fn full(record: &Record) -> Rendering {
    let mut out = Marked::default();
    out.text("{").field("_id", &record.name).field("_rev", &revision(record));
    out.field("name", &record.name).field("description", &record.description);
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
    let owners = record.owners.iter().map(|it| json!({"name": it.name, "email": ""}));
    out.text("}").field("maintainers", &owners.collect::<Vec<_>>()).field("readme", &record.readme);
    for (name, value) in &record.extra {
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

//! Generates `maven-metadata.xml`. Clients would merge it themselves, and lose each other's versions.

use std::collections::BTreeMap;

use coffer_types::Timestamp;
use maud::{Markup, html};

use super::Maven;
use super::path::{SNAPSHOT, SnapshotBuild, directory};
use crate::conventions::Conventions;
use crate::order::{numbers, rank};
use crate::record::{Record, Version};
use crate::text::iso;

pub(super) const XML: &str = "text/xml";

/// As in `20270101120000`.
fn compact(time: Timestamp) -> String {
    iso(time, false).replace(|c: char| !c.is_ascii_digit(), "")
}

/// That of an artifact, or of one of its snapshots; `None` if there is no such snapshot.
pub(super) fn render(record: &Record, snapshot: Option<&str>) -> Option<String> {
    let (group, artifact) = record.name.split_once(':')?;
    let live = record.versions.iter().filter(|it| it.yanked.is_none());
    let versioning = match snapshot {
        None => versions(live.map(directory).collect()),
        Some(snapshot) => builds(live.filter(|it| directory(it) == snapshot).collect())?,
    };
    let document = html! {
        metadata modelVersion="1.1.0" {
            groupId { (group) }
            artifactId { (artifact) }
            @if let Some(snapshot) = snapshot { version { (snapshot) } }
            versioning { (versioning) lastUpdated { (compact(record.changed)) } }
        }
    };
    Some(format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{}\n", document.0))
}

fn versions(mut all: Vec<&str>) -> Markup {
    // By their numbers first: `2.0-SNAPSHOT` follows `1.0`.
    all.sort_by_cached_key(|it| (numbers(it), !Maven.is_prerelease(it), rank(it), *it));
    all.dedup();
    html! {
        @if let Some(version) = all.last() { latest { (version) } }
        @if let Some(version) = all.iter().rfind(|it| !it.ends_with(SNAPSHOT)) { release { (version) } }
        versions { @for version in &all { version { (version) } } }
    }
}

fn builds(mut all: Vec<&Version>) -> Option<Markup> {
    // A deployer's clock may be wrong, so the order is that of arrival.
    all.sort_by_key(|it| it.files.iter().map(|file| file.published).max());
    let mut newest = BTreeMap::new();
    for version in &all {
        for file in &version.files {
            let kind =
                file.name().split_once(&version.version).and_then(|(_, rest)| rest.split_once('.'));
            newest.extend(kind.map(|kind| (kind, (&version.version, file.published))));
        }
    }
    let last = SnapshotBuild::parse(&all.last()?.version);
    Some(html! {
        @if let Some(build) = last {
            snapshot { timestamp { (build.timestamp) } buildNumber { (build.number) } }
        }
        snapshotVersions {
            @for ((variant, suffix), (version, time)) in newest {
                snapshotVersion {
                    @if let Some(name) = variant.strip_prefix('-') { classifier { (name) } }
                    extension { (suffix) }
                    value { (version) }
                    updated { (compact(time)) }
                }
            }
        }
    })
}

//! The metadata of npm packages, for search and pages, from their manifests.

use std::collections::BTreeMap;

use serde_json::Value;

use super::hosted::Hosted;
use super::normalize::normalize;
use crate::conventions::Conventions;
use crate::facts::{Dependency, Detail, Download, PackageFacts, VersionFacts};
use crate::json;
use crate::record::Version;

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

pub(super) fn of_package(name: &str, latest: &Version) -> PackageFacts {
    let mut manifest = json::fields_of(latest.details.as_deref());
    // A manifest that an earlier Coffer stored may not be normalized yet.
    normalize(&mut manifest, name, &latest.version);
    let field = |name| json::field::<Value>(&manifest, name).unwrap_or_default();
    let source = text(&field("repository")["url"]);
    let facts = PackageFacts {
        keywords: field("keywords").as_array().into_iter().flatten().filter_map(text).collect(),
        authors: text(&field("author")["name"]).into_iter().collect(),
        license: text(&field("license")),
        homepage: text(&field("homepage")),
        source: source.as_deref().and_then(Hosted::parse).map(|hosted| hosted.web_url()).or(source),
        ..PackageFacts::default()
    };
    facts.bounded()
}

pub(super) fn of_version(conventions: &dyn Conventions, version: &Version) -> VersionFacts {
    let manifest = json::fields_of(version.details.as_deref());
    let field = |name| json::field::<Value>(&manifest, name).unwrap_or_default();
    let mut dependencies = BTreeMap::new();
    // A package may be in several lists. The later one counts.
    for list in ["devDependencies", "peerDependencies", "dependencies", "optionalDependencies"] {
        for (name, requirement) in field(list).as_object().into_iter().flatten() {
            let requirement = requirement.as_str().unwrap_or_default();
            let dependency = Dependency {
                is_optional: list == "optionalDependencies",
                is_development: list == "devDependencies",
                ..dependency(conventions, name, requirement)
            };
            dependencies.insert(name.clone(), dependency);
        }
    }
    VersionFacts {
        dependencies: dependencies.into_values().collect(),
        details: Detail::if_present("Node.js", text(&field("engines")["node"])),
        downloads: version.files.iter().map(Download::from).collect(),
        ..VersionFacts::default()
    }
}

fn dependency(conventions: &dyn Conventions, name: &str, requirement: &str) -> Dependency {
    let (target, range) = match requirement.strip_prefix("npm:") {
        Some(alias) => {
            alias.rsplit_once('@').filter(|(name, _)| !name.is_empty()).unwrap_or((alias, ""))
        }
        None => (name, requirement),
    };
    let is_path_or_url = range.contains([':', '/']);
    Dependency {
        name: name.to_owned(),
        requirement: requirement.to_owned(),
        package: conventions.package(target).ok().filter(|_| !is_path_or_url),
        version: semver::Version::parse(range).is_ok().then(|| range.to_owned()),
        ..Dependency::default()
    }
}

//! The metadata of crates, for search and pages.
//!
//! The details of a version are copied into the index that cargo reads. So keywords and the like
//! are stored as the details of its file.

use serde::Deserialize;
use toml::{Table, Value};

use crate::conventions::Conventions;
use crate::facts::{Dependency, Detail, Download, PackageFacts, VersionFacts, parse_details};
use crate::record::Version;

#[derive(Default, Deserialize)]
struct IndexLine {
    deps: Vec<IndexDependency>,
    rust_version: Option<String>,
}

#[derive(Deserialize)]
struct IndexDependency {
    name: String,
    req: String,
    optional: bool,
    kind: String,
    registry: Option<String>,
    package: Option<String>,
}

pub(super) fn of_manifest(manifest: &Table) -> PackageFacts {
    let field = |name: &str| manifest.get("package")?.get(name);
    let text = |name| field(name)?.as_str().map(str::to_owned);
    let list = |name| {
        let items = field(name).and_then(Value::as_array).into_iter().flatten();
        items.filter_map(Value::as_str).map(str::to_owned).collect()
    };
    let facts = PackageFacts {
        keywords: list("keywords"),
        categories: list("categories"),
        authors: list("authors"),
        license: text("license"),
        homepage: text("homepage"),
        source: text("repository"),
        documentation: text("documentation"),
    };
    facts.bounded()
}

pub(super) fn of_package(latest: &Version) -> PackageFacts {
    parse_details(latest.files.first().and_then(|file| file.details.as_deref()))
}

pub(super) fn of_version(conventions: &dyn Conventions, version: &Version) -> VersionFacts {
    let line: IndexLine = parse_details(version.details.as_deref());
    let dependencies = line.deps.into_iter().map(|dependency| {
        let name = dependency.package.unwrap_or(dependency.name);
        let exact = dependency.req.strip_prefix('=').map(str::trim);
        Dependency {
            package: conventions.package(&name).ok().filter(|_| dependency.registry.is_none()),
            version: exact.filter(|exact| semver::Version::parse(exact).is_ok()).map(str::to_owned),
            name,
            requirement: dependency.req,
            is_optional: dependency.optional,
            is_development: dependency.kind == "dev",
        }
    });
    VersionFacts {
        dependencies: dependencies.collect(),
        details: Detail::if_present("Minimum Rust", line.rust_version),
        downloads: version.files.iter().map(Download::from).collect(),
        ..VersionFacts::default()
    }
}

//! Crate arrows: which crate may depend on which. ARCHITECTURE.md has the drawing.
//!
//! Normal, dev- and build-dependencies count alike, with or without a target condition: a test that
//! imports a crate depends on it too. Every crate that may import the engine may also import
//! `types`.

use std::collections::BTreeMap;

use toml::{Table, Value};

use super::Finding;
use super::source::{Crate, Repository};

const LIBRARIES: &[&str] = &[
    "types",
    "storage-engine",
    "runtime",
    "access",
    "control-plane",
    "connectors",
    "cluster",
    "http-common",
    "sigv4",
    "s3-gateway",
    "packages/schema",
    "packages/types",
    "packages/search",
    "packages/zig",
    "packages/registries",
    "mgmt-api",
    "transfer",
    "alerts",
    "mgmt-server",
    "tools/simulator",
];

/// The allowed arrows: the folder of a crate, and the folders of the crates that it may depend on.
const ARROWS: &[(&str, &[&str])] = &[
    ("types", &[]),
    ("storage-engine", &["types"]),
    ("runtime", &["storage-engine", "types"]),
    ("access", &["packages/types", "sigv4", "storage-engine", "types"]),
    ("control-plane", &["access", "http-common", "packages/types", "storage-engine", "types"]),
    ("http-common", &["storage-engine", "types"]),
    ("sigv4", &["types"]),
    // The runtime is only for the gateway's tests.
    (
        "s3-gateway",
        &["access", "control-plane", "http-common", "runtime", "sigv4", "storage-engine", "types"],
    ),
    ("packages/schema", &["types"]),
    ("packages/types", &["types"]),
    ("packages/search", &["packages/types", "types"]),
    ("packages/zig", &["types"]),
    (
        "packages/registries",
        &[
            "access",
            "control-plane",
            "connectors",
            "http-common",
            "packages/search",
            "packages/types",
            "packages/schema",
            "sigv4",
            "storage-engine",
            "types",
            "packages/zig",
        ],
    ),
    ("cluster", &["storage-engine", "types"]),
    ("connectors/http", &["types"]),
    ("connectors", &["connectors/http", "types", "storage-engine"]),
    ("cli/common", &["sigv4", "types"]),
    ("tools/console-build", &[]),
    ("mgmt-api", &["packages/types", "sigv4", "types"]),
    ("mgmt-ui", &["mgmt-api", "packages/types", "types"]),
    (
        "transfer",
        &[
            "access",
            "control-plane",
            "connectors",
            "mgmt-api",
            "packages/registries",
            "s3-gateway",
            "storage-engine",
            "types",
        ],
    ),
    (
        "alerts",
        &[
            "access",
            "control-plane",
            "connectors",
            "mgmt-api",
            "packages/registries",
            "storage-engine",
            "transfer",
            "types",
        ],
    ),
    (
        "mgmt-server",
        &[
            "alerts",
            "transfer",
            "mgmt-api",
            "packages/registries",
            "packages/types",
            "packages/schema",
            "cluster",
            "access",
            "control-plane",
            "http-common",
            "storage-engine",
            "types",
        ],
    ),
    (
        "server/environment",
        &[
            "cli/common",
            "access",
            "cluster",
            "connectors",
            "control-plane",
            "mgmt-api",
            "runtime",
            "s3-gateway",
            "storage-engine",
            "types",
        ],
    ),
    (
        "server/frontend",
        &[
            "cli/common",
            "access",
            "alerts",
            "cluster",
            "connectors",
            "control-plane",
            "http-common",
            "mgmt-api",
            "mgmt-server",
            "packages/registries",
            "runtime",
            "s3-gateway",
            "server/environment",
            "storage-engine",
            "transfer",
            "types",
        ],
    ),
    (
        "server/lib",
        &[
            "cli/common",
            "types",
            "storage-engine",
            "runtime",
            "access",
            "control-plane",
            "connectors",
            "cluster",
            "http-common",
            "s3-gateway",
            "packages/registries",
            "mgmt-api",
            "mgmt-server",
            "transfer",
            "alerts",
            "server/environment",
            "server/frontend",
        ],
    ),
    ("server/console", &["server/lib", "tools/console-build"]),
    (
        "cli",
        &[
            "cli/common",
            "server/lib",
            "server/environment",
            "types",
            "storage-engine",
            "access",
            "control-plane",
            "connectors/http",
            "cluster",
            "packages/types",
            "packages/zig",
            "sigv4",
            "mgmt-api",
            "mgmt-server",
        ],
    ),
    ("server", &["cli", "server/console"]),
    ("tools/simulator", &["cluster", "storage-engine", "types"]),
    ("tests", &[]),
    ("tests/clients/rust", &[]),
    ("tools/benches", LIBRARIES),
    ("tools/fuzz", LIBRARIES),
    ("tools/xtask", &["mgmt-api"]),
    ("kubernetes", &["mgmt-api", "types"]),
];

const SECTIONS: [&str; 3] = ["dependencies", "dev-dependencies", "build-dependencies"];

pub(super) fn check(repository: &Repository) -> Vec<Finding> {
    let mut folders = BTreeMap::new();
    for member in &repository.crates {
        if let Some(name) = package_name(&member.manifest) {
            folders.insert(name.to_owned(), member.folder.clone());
        }
    }
    let mut findings = Vec::new();
    for member in &repository.crates {
        let Some((_, allowed)) = ARROWS.iter().find(|(folder, _)| *folder == member.folder) else {
            findings.push(Finding {
                file: format!("{}/Cargo.toml", member.folder),
                line: 1,
                rule: "arrow",
                advice: "a crate the drawing does not know; draw its arrows in ARCHITECTURE.md \
                         and in tools/xtask/src/tidy/arrows.rs, or make it a module"
                    .to_owned(),
            });
            continue;
        };
        for dependency in dependencies(&member.manifest) {
            let Some(target) = folders.get(&dependency) else {
                continue;
            };
            if !allowed.contains(&target.as_str()) {
                findings.push(forbidden(member, &dependency, target));
            }
        }
    }
    findings
}

fn forbidden(member: &Crate, dependency: &str, target: &str) -> Finding {
    Finding {
        file: format!("{}/Cargo.toml", member.folder),
        line: member.line_of(dependency),
        rule: "arrow",
        advice: format!(
            "{} may not depend on {target}; turn the arrow with a port that {} owns, or move the \
             code",
            member.folder, member.folder
        ),
    }
}

fn package_name(manifest: &Table) -> Option<&str> {
    manifest.get("package")?.get("name")?.as_str()
}

/// Package names of everything a manifest depends on, target-specific sections included.
pub(super) fn dependencies(manifest: &Table) -> Vec<String> {
    let mut tables = vec![manifest];
    if let Some(targets) = manifest.get("target").and_then(Value::as_table) {
        tables.extend(targets.values().filter_map(Value::as_table));
    }
    let mut names = Vec::new();
    for table in tables {
        for section in SECTIONS {
            let Some(entries) = table.get(section).and_then(Value::as_table) else {
                continue;
            };
            for (name, entry) in entries {
                let renamed = entry.get("package").and_then(Value::as_str);
                names.push(renamed.unwrap_or(name).to_owned());
            }
        }
    }
    names
}

impl Crate {
    /// The first line that names `word`, or the first line at all.
    pub(super) fn line_of(&self, word: &str) -> usize {
        self.text.lines().position(|line| line.contains(word)).map_or(1, |index| index + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::tidy::tree::{Tree, places};

    fn drawn() -> Tree {
        Tree::new()
            .with_crate("types", "dependencies", &[])
            .with_crate("storage-engine", "dependencies", &["coffer-types"])
            .with_crate("access", "dependencies", &["coffer-types", "coffer-storage-engine"])
            .with_crate("s3-gateway", "dependencies", &["coffer-access", "bytes"])
            .with_crate("mgmt-api", "dependencies", &["coffer-types"])
            .with_crate("mgmt-server", "dependencies", &["coffer-mgmt-api", "coffer-access"])
            .with_crate("server/lib", "dependencies", &["coffer-s3-gateway", "coffer-mgmt-server"])
            .with_crate("tools/benches", "dev-dependencies", &["coffer-s3-gateway"])
    }

    #[test]
    fn the_drawn_arrows_pass() {
        assert_eq!(check(&drawn().read()), []);
    }

    #[test]
    fn every_section_counts() {
        for section in [
            "dependencies",
            "dev-dependencies",
            "build-dependencies",
            "target.'cfg(unix)'.dev-dependencies",
        ] {
            let tree = drawn().with_crate("storage-engine", section, &["coffer-access"]);
            let findings = check(&tree.read());
            assert_eq!(places(&findings), ["storage-engine/Cargo.toml:5: arrow"], "{section}");
        }
    }

    #[test]
    fn a_renamed_dependency_is_seen_through() {
        let manifest = "[package]\nname = \"coffer-types\"\n[dependencies]\n\
                        x = { path = \"../access\", package = \"coffer-access\" }\n";
        let tree = drawn().with("types/Cargo.toml", manifest);
        assert_eq!(places(&check(&tree.read())), ["types/Cargo.toml:4: arrow"]);
    }

    #[test]
    fn black_box_tests_know_no_crate_and_fronts_not_each_other() {
        let tree = drawn().with_crate("tests", "dev-dependencies", &["coffer-types"]).with_crate(
            "packages/registries",
            "dependencies",
            &["coffer-s3-gateway"],
        );
        assert_eq!(
            places(&check(&tree.read())),
            ["packages/registries/Cargo.toml:5: arrow", "tests/Cargo.toml:5: arrow"]
        );
    }

    #[test]
    fn the_wire_of_the_management_api_knows_no_engine_and_no_handler() {
        let forbidden = ["coffer-storage-engine", "coffer-access", "coffer-mgmt-server"];
        let tree = drawn().with_crate("mgmt-api", "dependencies", &forbidden);
        let found = ["mgmt-api/Cargo.toml:5: arrow", "mgmt-api/Cargo.toml:6: arrow"];
        assert_eq!(places(&check(&tree.read()))[..2], found);
        assert_eq!(check(&tree.read()).len(), 3);
    }

    #[test]
    fn the_server_depends_neither_on_the_command_line_nor_on_the_console() {
        let tree = drawn()
            .with_crate("cli", "dependencies", &["coffer-server-lib"])
            .with_crate("server/console", "dependencies", &["coffer-server-lib"])
            .with_crate("server", "dependencies", &["coffer-cli", "coffer-server-console"]);
        assert_eq!(check(&tree.read()), []);
        let tree =
            tree.with_crate("server/lib", "dependencies", &["coffer-cli", "coffer-server-console"]);
        let found = ["server/lib/Cargo.toml:5: arrow", "server/lib/Cargo.toml:6: arrow"];
        assert_eq!(places(&check(&tree.read())), found);
    }

    #[test]
    fn an_undrawn_crate_is_refused() {
        let tree = drawn().with_crate("helper", "dependencies", &[]);
        assert_eq!(places(&check(&tree.read())), ["helper/Cargo.toml:1: arrow"]);
    }
}

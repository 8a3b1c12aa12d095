//! The registries and the management API do not branch on a package format, so that adding one
//! changes no shared code.
//!
//! A variant of `PackageFormat` may be named only in the directory of that format, which has the
//! variant's name in lower case, and in `format_of`.

use super::Finding;
use super::source::{Repository, Source};

const SOURCE_DIRECTORIES: [&str; 2] = ["packages/registries/src/", "mgmt-server/src/"];
const DISPATCH_FILE: &str = "packages/registries/src/registries.rs";
const ENUM: &str = "PackageFormat";

pub(super) fn check(repository: &Repository) -> Vec<Finding> {
    let mut findings = Vec::new();
    for source in &repository.sources {
        let Some(path) = SOURCE_DIRECTORIES.iter().find_map(|it| source.path.strip_prefix(it))
        else {
            continue;
        };
        let directories: Vec<_> = path.split('/').rev().skip(1).collect();
        let mut report = |line: usize, advice: String| {
            if !source.is_test_line(line) && !is_in_format_of(source, line) {
                findings.push(source.finding(line, "format", advice));
            }
        };
        for (path, line) in source.paths() {
            let [.., parent, name] = &path[..] else { continue };
            let directory = name.to_ascii_lowercase();
            if parent == ENUM && is_variant(name) && !directories.contains(&directory.as_str()) {
                let advice = format!(
                    "`{ENUM}::{name}` belongs in `{directory}/`; read a field of `Capabilities` or \
                     `Profile`, or add a method to the trait `Format`"
                );
                report(line, advice);
            }
        }
        for import in &source.imports {
            if import.glob && import.path.last().is_some_and(|last| last == ENUM) {
                report(import.line, format!("a glob hides the variants of `{ENUM}`: name them"));
            }
        }
    }
    findings
}

/// Tells `Npm` from the constant `ALL` and from the method `as_str`.
fn is_variant(name: &str) -> bool {
    name.starts_with(char::is_uppercase) && name.contains(char::is_lowercase)
}

/// rustfmt ends a top-level function with a brace in the first column.
fn is_in_format_of(source: &Source, line: usize) -> bool {
    let before: Vec<_> = source.text.lines().take(line).collect();
    let mut item = before.iter().rev().take_while(|text| **text != "}");
    source.path == DISPATCH_FILE && item.any(|text| text.contains("fn format_of("))
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::tidy::tree::{Tree, places};

    const NPM: &str = "fn f(format: PackageFormat) -> bool { format == PackageFormat::Npm }\n";

    #[test]
    fn a_variant_is_named_only_in_its_own_directory() {
        let others = "fn f() { PackageFormat::ALL.map(PackageFormat::as_str); }\n\
                      #[cfg(test)]\nmod tests {\n    const F: Format = PackageFormat::Zig;\n}\n";
        let tree = Tree::new()
            .with("packages/registries/src/npm/publish/a.rs", NPM)
            .with("packages/registries/src/zig/b.rs", NPM)
            .with("packages/registries/src/site/npm.rs", NPM)
            .with("packages/registries/src/c.rs", others)
            .with("packages/types/src/capabilities.rs", NPM)
            .with("mgmt-server/src/handlers/npm/d.rs", NPM)
            .with("mgmt-server/src/handlers/e.rs", NPM);
        let found = [
            "mgmt-server/src/handlers/e.rs:1: format",
            "packages/registries/src/site/npm.rs:1: format",
            "packages/registries/src/zig/b.rs:1: format",
        ];
        assert_eq!(places(&check(&tree.read())), found);
    }

    #[test]
    fn only_format_of_names_every_variant() {
        let text = format!("{NPM}fn format_of() {{\n    PackageFormat::Zig;\n}}\n{NPM}");
        let tree = Tree::new()
            .with("packages/registries/src/registries.rs", &text)
            .with("packages/registries/src/a.rs", "fn format_of() { PackageFormat::Zig; }\n");
        let found = [
            "packages/registries/src/a.rs:1: format",
            "packages/registries/src/registries.rs:1: format",
            "packages/registries/src/registries.rs:5: format",
        ];
        assert_eq!(places(&check(&tree.read())), found);
    }

    #[test]
    fn imports_do_not_hide_a_variant() {
        let renamed = "use coffer_types::PackageFormat as F;\nfn f() { F::Oci; }\n";
        let tree = Tree::new()
            .with("mgmt-server/src/a.rs", "use coffer_types::PackageFormat::{Npm, Zig};\n")
            .with("mgmt-server/src/b.rs", "use coffer_types::PackageFormat::*;\n")
            .with("mgmt-server/src/c.rs", renamed);
        let found = [
            "mgmt-server/src/a.rs:1: format",
            "mgmt-server/src/b.rs:1: format",
            "mgmt-server/src/c.rs:2: format",
        ];
        assert_eq!(places(&check(&tree.read())), found);
    }
}

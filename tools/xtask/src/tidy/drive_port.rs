//! Extents and the mover use drives only through `ports::Drive`, so that a drive can be remote.
//!
//! Rejecting type names is not enough, because type inference lets code use a local drive without
//! naming it. So the accessors that return one, or its parts, are rejected too.

use super::Finding;
use super::source::Repository;

const DIRECTORIES: [&str; 2] =
    ["storage-engine/src/extents/", "storage-engine/src/background/mover/"];
const LOCAL_TYPES: [&str; 4] = ["LocalDrive", "Drives", "SegmentPool", "ShardIndex"];
const LOCAL_ACCESSORS: [&str; 4] = ["drives", "pool", "pools", "in_service"];

pub(super) fn check(repository: &Repository) -> Vec<Finding> {
    let mut findings = Vec::new();
    for source in &repository.sources {
        if !DIRECTORIES.iter().any(|directory| source.path.starts_with(directory)) {
            continue;
        }
        for (at, lexeme) in source.lexemes.iter().enumerate() {
            let Some(name) = source.ident(at) else { continue };
            let is_method_call = at > 0
                && source.is_punct(at - 1, '.')
                && source.is_open(at + 1, proc_macro2::Delimiter::Parenthesis);
            let is_local =
                LOCAL_TYPES.contains(&name) || (is_method_call && LOCAL_ACCESSORS.contains(&name));
            if is_local && !source.is_test_line(lexeme.line) {
                let advice = format!(
                    "`{name}` works only for local drives; get the drive from `DrivePorts`, and add \
                     the operation to `ports::Drive` and its suite if it is missing"
                );
                findings.push(source.finding(lexeme.line, "drive-port", advice));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::tidy::tree::{Tree, places};

    #[test]
    fn extents_and_the_mover_use_only_the_port() {
        let import = "use crate::drive::LocalDrive;\n";
        let inferred = "fn f(store: &Store) {\n    let drive = store.drives().first();\n    \
                        drive.pool().room();\n}\n";
        let port = "/// Not a `LocalDrive`.\nfn f(store: &Store, layout: &Layout) {\n    \
                    store.drive_ports().get(layout.drives[0]);\n}\n\
                    #[cfg(test)]\nmod tests {\n    use crate::drive::LocalDrive;\n}\n";
        let tree = Tree::new()
            .with("storage-engine/src/extents/a.rs", import)
            .with("storage-engine/src/background/mover/b.rs", inferred)
            .with("storage-engine/src/extents/c.rs", port)
            .with("storage-engine/src/background/scrub.rs", import);
        let found = [
            "storage-engine/src/background/mover/b.rs:2: drive-port",
            "storage-engine/src/background/mover/b.rs:3: drive-port",
            "storage-engine/src/extents/a.rs:1: drive-port",
        ];
        assert_eq!(places(&check(&tree.read())), found);
    }
}

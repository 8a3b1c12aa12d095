//! Rooms of the engine: its modules import downward only, by the floors in the table in
//! ARCHITECTURE.md.
//!
//! A room is a file or a folder of `storage-engine/src`. It may import every room of a lower floor,
//! and those of its own floor as long as there is no cycle. So each room can be read, tested and
//! changed by knowing only the rooms that it imports. Test code may import anything, and so may
//! `lib.rs`, which declares all rooms. The rule sees paths that begin with `crate::`, in a `use` or
//! where they are used.

use std::collections::{BTreeMap, BTreeSet};

use super::Finding;
use super::source::{Repository, Source};

const ENGINE: &str = "storage-engine/src/";

/// The rooms by floor, the lowest first.
const FLOORS: &[&[&str]] = &[
    // Values, and what needs nothing but them.
    &["damage", "encryption", "error", "limits", "model", "planted", "read_gate", "switch", "sync"],
    // Bytes on disk, the world as traits, and what needs only these.
    &["format", "md5", "ports", "shadow", "tasks"],
    // What holds rows and bytes.
    &["drive", "index"],
    // What rows mean, where bytes go, and how a change becomes durable.
    &["commit", "extents", "metadata"],
    // What every use case works on.
    &["store"],
    // Use cases, and what runs in the background.
    &[
        "audit",
        "background",
        "bucket",
        "changes",
        "documents",
        "feed",
        "multipart",
        "object",
        "status",
    ],
    // Opening a store, and checking one that is closed.
    &["backup", "check", "start"],
    // The public API.
    &["engine"],
    // Entry points for the tests of other crates.
    &["fuzzing", "ports/suite"],
];

/// An import of another room.
struct Import<'a> {
    source: &'a Source,
    line: usize,
    from: &'static str,
    to: &'static str,
}

pub(super) fn check(repository: &Repository) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut level = Vec::new();
    for source in &repository.sources {
        let Some(path) = source.path.strip_prefix(ENGINE).filter(|path| *path != "lib.rs") else {
            continue;
        };
        if source.is_test_line(1) {
            continue;
        }
        let Some((floor, from)) = room(path.trim_end_matches(".rs")) else {
            findings.push(without_floor(source, 1, path));
            continue;
        };
        for (line, path) in crate_paths(source) {
            let Some((below, to)) = room(&path) else {
                findings.push(without_floor(source, line, &path));
                continue;
            };
            let import = Import { source, line, from, to };
            if below > floor {
                findings.push(import.refused("stands above it"));
            } else if below == floor && from != to {
                level.push(import);
            }
        }
    }
    let mut arrows: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for import in &level {
        arrows.entry(import.from).or_default().insert(import.to);
    }
    let circles = level.iter().filter(|import| leads(&arrows, import.to, import.from));
    findings.extend(circles.map(|import| import.refused("imports it in turn, on the same floor")));
    findings
}

fn without_floor(source: &Source, line: usize, path: &str) -> Finding {
    let advice = format!(
        "`{path}` is in no room that has a floor; give it one in xtask/src/tidy/rooms.rs and in \
         ARCHITECTURE.md, or move it into one that has"
    );
    source.finding(line, "room", advice)
}

impl Import<'_> {
    fn refused(&self, why: &str) -> Finding {
        let Self { from, to, .. } = self;
        let advice = format!(
            "the room `{from}` may not import `{to}`, which {why}; move what both need to a lower \
             room, or the code to where it may ask"
        );
        self.source.finding(self.line, "room", advice)
    }
}

/// The room of a path below the engine's root, with `/`, and its floor.
fn room(path: &str) -> Option<(usize, &'static str)> {
    let holds = |room: &str| {
        path.strip_prefix(room).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    let rooms =
        FLOORS.iter().enumerate().flat_map(|(floor, rooms)| rooms.iter().map(move |r| (floor, *r)));
    rooms.filter(|(_, room)| holds(room)).max_by_key(|(_, room)| room.len())
}

/// Paths from the root of the crate, with `/`, outside test code.
fn crate_paths(source: &Source) -> BTreeSet<(usize, String)> {
    let imported = source.imports.iter().map(|import| (import.line, import.path.clone()));
    let mut paths: Vec<_> = imported.collect();
    for at in 0..source.lexemes.len() {
        let (path, line, _) = source.path_at(at);
        paths.push((line, path));
    }
    let ours = paths.into_iter().filter_map(|(line, path)| {
        let (first, rest) = path.split_first()?;
        let is_ours = first == "crate" && !rest.is_empty() && !source.is_test_line(line);
        is_ours.then(|| (line, rest.join("/")))
    });
    ours.collect()
}

/// Whether arrows lead from one room to another.
fn leads(arrows: &BTreeMap<&str, BTreeSet<&str>>, from: &str, to: &str) -> bool {
    let mut seen = BTreeSet::new();
    let mut next = vec![from];
    while let Some(room) = next.pop() {
        if room == to {
            return true;
        }
        if seen.insert(room) {
            next.extend(arrows.get(room).into_iter().flatten());
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::tidy::tree::{Tree, places};

    /// An engine whose rooms import downward only.
    fn engine() -> Tree {
        Tree::new()
            .with("storage-engine/src/lib.rs", "mod store;\npub use crate::engine::Engine;\n")
            .with("storage-engine/src/model/mod.rs", "pub struct ETag;\n")
            .with("storage-engine/src/metadata/rows/mod.rs", "use crate::model::ETag;\n")
            .with("storage-engine/src/store.rs", "use crate::{metadata::rows, model::ETag};\n")
            .with("storage-engine/src/object/get.rs", "use crate::bucket::read;\n")
            .with("storage-engine/src/bucket/read.rs", "use crate::store::Store;\n")
            .with("storage-engine/src/ports/suite/mod.rs", "use crate::store::Store;\n")
            .with("access/src/lib.rs", "use crate::engine::x;\n")
    }

    #[test]
    fn downward_and_along_a_floor_is_allowed() {
        assert_eq!(check(&engine().read()), []);
    }

    #[test]
    fn upward_is_refused_with_line_and_rooms() {
        let text = "use std::fmt;\nuse crate::{\n    model::ETag,\n    object::get,\n};\n\
                    fn f() { crate::engine::x() }\n";
        let tree = engine().with("storage-engine/src/metadata/rows/mod.rs", text);
        let findings = check(&tree.read());
        assert_eq!(
            places(&findings),
            [
                "storage-engine/src/metadata/rows/mod.rs:4: room",
                "storage-engine/src/metadata/rows/mod.rs:6: room",
            ]
        );
        let said = "the room `metadata` may not import `object`, which stands above it";
        assert!(findings[0].advice.starts_with(said), "{findings:?}");
    }

    #[test]
    fn a_circle_on_a_floor_is_refused_wherever_it_could_be_cut() {
        let text = "use crate::store::Store;\nuse crate::feed::Feed;\n";
        let tree = engine()
            .with("storage-engine/src/bucket/read.rs", text)
            .with("storage-engine/src/feed.rs", "use crate::object::get;\n")
            .with("storage-engine/src/status.rs", "use crate::object::get;\n");
        assert_eq!(
            places(&check(&tree.read())),
            [
                "storage-engine/src/bucket/read.rs:2: room",
                "storage-engine/src/feed.rs:1: room",
                "storage-engine/src/object/get.rs:1: room",
            ]
        );
    }

    #[test]
    fn what_only_tests_import_does_not_count() {
        let text = "#[cfg(test)]\nmod tests {\n    use crate::ports::suite;\n}\n";
        let tree = engine().with("storage-engine/src/model/mod.rs", text);
        assert_eq!(check(&tree.read()), []);
        let tree = engine().with("storage-engine/src/ports/mod.rs", "use crate::ports::suite;\n");
        assert_eq!(places(&check(&tree.read())), ["storage-engine/src/ports/mod.rs:1: room"]);
    }

    #[test]
    fn a_room_needs_a_floor() {
        let tree = engine()
            .with("storage-engine/src/helper/mod.rs", "//! Helps.\n")
            .with("storage-engine/src/store.rs", "use crate::helper::help;\n");
        assert_eq!(
            places(&check(&tree.read())),
            ["storage-engine/src/helper/mod.rs:1: room", "storage-engine/src/store.rs:1: room"]
        );
    }
}

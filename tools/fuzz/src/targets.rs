//! The fuzz targets by name. A name also selects the dictionary `words/NAME.dict`, and the
//! directories `corpus/NAME` and `artifacts/NAME`.

use std::{env, process};

use crate::{
    archive, backup, chunks, cluster, declarative, dump, headers, log, management_query, metadata,
    package_search, packages, policy, query, range, readme, replica, small_files, xml, zig,
};

/// Checks one input, and panics if it finds a defect.
pub type Target = fn(&[u8]);

const TARGETS: &[(&str, Target)] = &[
    ("archive", archive::uploads),
    ("backup", backup::files),
    ("batch", log::batch),
    ("chunks", chunks::streams),
    ("command", metadata::command),
    ("compressed_frames", metadata::compressed_frames),
    ("consensus", cluster::consensus),
    ("cookies", |data| coffer_control_plane::fuzzing::cookies(text(data))),
    ("document", metadata::document),
    ("drive_identity", small_files::identity),
    ("dump", dump::dump),
    ("headers", headers::fields),
    ("log_entry", log::entry),
    ("management_query", |data| management_query::queries(text(data))),
    ("package_search", |data| package_search::searches(text(data))),
    ("packages", packages::published),
    ("policy", |data| policy::documents(text(data))),
    ("query", query::queries),
    ("range", range::ranges),
    ("readme", |data| readme::pages(text(data))),
    ("record", log::record),
    ("replica_message", replica::messages),
    ("row", metadata::row),
    ("schema", declarative::schemas),
    ("segment_header", small_files::segment_header),
    ("source_listing", |data| _ = coffer_transfer::parse_for_fuzzing(data)),
    ("store_key", small_files::store_key),
    ("table_key", metadata::key),
    ("template", declarative::templates),
    ("upstream_document", coffer_package_registries::fuzzing::upstream_document),
    ("xml", xml::documents),
    ("zig_manifest", zig::manifests),
];

/// The target that `FUZZ_TARGET` names. `list` prints all names and exits; an unknown name exits
/// with code 2. The command line cannot carry the name, because it belongs to libFuzzer.
pub fn from_environment() -> Target {
    let name = env::var("FUZZ_TARGET").unwrap_or_default();
    if let Some(target) = find(&name) {
        return target;
    }
    let names: Vec<_> = TARGETS.iter().map(|(name, _)| *name).collect();
    if name == "list" {
        println!("{}", names.join("\n"));
        process::exit(0);
    }
    eprintln!("unknown fuzz target {name:?}; set FUZZ_TARGET to one of: {}", names.join(", "));
    process::exit(2)
}

fn find(name: &str) -> Option<Target> {
    TARGETS.iter().find(|(known, _)| *known == name).map(|(_, target)| *target)
}

/// The input up to its first byte that is not UTF-8.
fn text(data: &[u8]) -> &str {
    data.utf8_chunks().next().map_or("", |chunk| chunk.valid())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn names_are_sorted_and_distinct() {
        assert!(TARGETS.is_sorted_by(|a, b| a.0 < b.0));
        assert!(find("list").is_none() && find("").is_none());
    }

    #[test]
    fn every_dictionary_has_a_target() {
        for file in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("words")).unwrap() {
            let path = file.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap();
            assert!(find(name).is_some(), "{}", path.display());
        }
    }

    #[test]
    fn text_ends_before_invalid_bytes() {
        assert_eq!([text(b""), text(b"ab"), text(b"a\xffb"), text(b"\xffb")], ["", "ab", "a", ""]);
    }
}

//! A declarative repository with the default schema, compared with a `files` repository.

use super::tools::{Call, Tools};
use super::{Figures, READS, beside, bodies, settle};
use crate::goals::Bench;
use crate::goals::server::Drive;

/// Versions that are read in turn.
const VERSIONS: usize = 100;
const SMALL: usize = 4 << 10;

fn start(bench: &Bench, drive: &Drive) -> anyhow::Result<Tools> {
    let tools = Tools::start(bench, drive)?;
    for format in ["declarative", "files"] {
        tools.server.command(&bench.binary, &["registry", "create", format, "--format", format])?;
    }
    Ok(tools)
}

/// Where a version is in the declarative repository, and in the other one.
fn paths(package: &str, version: usize) -> [String; 2] {
    [
        format!("/r/declarative/v1/team/{package}/1.{version}.0/any/blob"),
        format!("/r/files/{package}/1.{version}.0/any"),
    ]
}

fn latest(package: &str) -> Call {
    Call::get(&format!("/r/declarative/v1/team/{package}/latest"))
}

fn put(path: &str, seed: usize, len: usize) -> Call {
    Call::new("PUT", path.to_owned(), bodies::noise(seed, len))
}

/// `latest`, a fetch of 4 KiB, and a publish of 1 MiB.
pub(super) fn beside_files(bench: &Bench) -> anyhow::Result<Figures> {
    const PUBLISHES: usize = 200;
    let drive = Drive::new(&bench.dir)?;
    let tools = start(bench, &drive)?;
    for side in 0..2 {
        tools.cost(VERSIONS, 1, |at| put(&paths("tool", at)[side], side * VERSIONS + at, SMALL))?;
    }
    let fetch = |side: usize, at: usize| Call::get(&paths("tool", at % VERSIONS)[side]);
    let latest_or_fetch = |side, at| if side == 0 { latest("tool") } else { fetch(side, at) };
    // Each body is different, or a repository would share the bytes instead of storing them.
    let publish = |side: usize, number: usize| {
        put(&paths(&format!("large{number}"), 0)[side], 2 * number + side, 1 << 20)
    };
    Ok(vec![
        beside(|side, _| tools.cost(READS, 16, |at| latest_or_fetch(side, at)))?,
        beside(|side, _| tools.cost(READS, 16, |at| fetch(side, at)))?,
        beside(|side, round| tools.cost(PUBLISHES, 1, |at| publish(side, round * PUBLISHES + at)))?,
    ])
}

/// A cached response costs the same whatever is stored, and would hide a slow index.
fn disable_cache(bench: &Bench, tools: &Tools) -> anyhow::Result<()> {
    let command = |arguments: &[&str]| tools.server.command(&bench.binary, arguments);
    let mut schema: serde_json::Value =
        serde_json::from_str(&command(&["registry", "schema", "default"])?)?;
    schema["caching"]["response_cache"]["enabled"] = false.into();
    let file = tempfile::NamedTempFile::new_in(&bench.dir)?;
    serde_json::to_writer(&file, &schema)?;
    let path = file.path().to_string_lossy();
    command(&["registry", "schema", "load", "declarative", &path]).map(drop)
}

/// `latest` of a package with many versions, compared with one that has a hundred.
pub(super) fn many_versions(bench: &Bench) -> anyhow::Result<Figures> {
    let drive = Drive::new(&bench.dir)?;
    let tools = start(bench, &drive)?;
    disable_cache(bench, &tools)?;
    let packages = [("long", if bench.quick { 10_000 } else { 100_000 }), ("short", VERSIONS)];
    for (package, versions) in packages {
        tools.cost(versions, 32, |at| put(&paths(package, at)[0], at, 64))?;
    }
    settle(&tools.server)?;
    Ok(vec![beside(|side, _| tools.cost(READS, 16, |_| latest(packages[side].0)))?])
}

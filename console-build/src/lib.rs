//! Builds the console for the server's build script: compiles `mgmt-ui` to WebAssembly, generates
//! its JavaScript bindings, and compresses the files that the server embeds.
//!
//! Running inside the server's build is what gives `cargo build` and `cargo install` a binary whose
//! console matches its sources.

mod compile;
mod names;
mod pack;

use std::fmt::Write;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};

use names::{Sources, digest};
use pack::{Packed, Site};

/// The largest compressed module of a release, in bytes. Larger ones load too slowly.
const MODULE_MAX: usize = 900_000;
/// The most that a first visit to a release downloads, in bytes.
const VISIT_MAX: usize = 1_100_000;

/// The code that packs. If it changes, the console is packed again.
const PACKER_SOURCES: [&str; 3] =
    [include_str!("lib.rs"), include_str!("names.rs"), include_str!("pack.rs")];

/// What the build is optimised for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Build time: no link-time optimisation, and light compression.
    Fast,
    /// Download size, which is also checked against its limits.
    Release,
}

/// The inputs of one build.
#[derive(Debug)]
pub struct Build<'a> {
    /// The root of the workspace.
    pub workspace: &'a Path,
    /// Cargo's target directory for the WebAssembly build. It must differ from that of the outer
    /// build, which is locked.
    pub target_dir: &'a Path,
    /// What to optimise for.
    pub mode: Mode,
}

/// The result of a build.
#[derive(Debug)]
pub struct Console {
    /// A Rust expression of the server's type `Packed`, which includes the packed files.
    pub expression: String,
    /// The files that the console was built from.
    pub inputs: Vec<PathBuf>,
}

impl Build<'_> {
    /// Builds the console. Steps whose inputs have not changed are skipped.
    pub fn run(&self) -> Result<Console> {
        let compiled = compile::run(self)?;
        let crate_dir = self.workspace.join("mgmt-ui");
        let sources = Sources::read(&crate_dir)?;
        let module = fs::read(&compiled.module).with_context(|| name_of(&compiled.module))?;

        // The table holds absolute paths, so the location is an input, too.
        let mut parts = vec![module.as_slice(), self.target_dir.as_os_str().as_encoded_bytes()];
        parts.extend(PACKER_SOURCES.map(str::as_bytes));
        parts.extend(sources.all().map(str::as_bytes));
        // One directory per content, so that the builds of several profiles can share it, and none
        // replaces files that another is about to include.
        let packed_dir = compiled.module.with_file_name("packed").join(&digest(&parts)[..16]);
        fs::create_dir_all(&packed_dir).with_context(|| name_of(&packed_dir))?;
        // Builds of two profiles may run at once. The lock is released when the file is closed.
        let lock = File::create(packed_dir.join("lock"))?;
        lock.lock()?;
        // Written last and atomically: if it is missing, packing was interrupted.
        let table = packed_dir.join("table.rs");
        if !table.exists() {
            let bindings = bind(&compiled.module, &packed_dir.join("bindings"))?;
            let site = Site::new(&sources, &bindings.script, &bindings.module, self.mode)?;
            if self.mode == Mode::Release {
                check_sizes(&site)?;
            }
            let unfinished = table.with_extension("tmp");
            fs::write(&unfinished, write_files(&packed_dir, &site)?)?;
            fs::rename(&unfinished, &table)?;
        }

        let mut inputs = compiled.inputs;
        inputs.extend(names::source_files().map(|file| crate_dir.join(file)));
        Ok(Console { expression: fs::read_to_string(&table)?, inputs })
    }
}

/// The module as the browser loads it, and the script that calls it.
struct Bindings {
    script: String,
    module: Vec<u8>,
}

fn bind(module: &Path, scratch: &Path) -> Result<Bindings> {
    wasm_bindgen_cli_support::Bindgen::new()
        .input_path(module)
        .web(true)?
        .typescript(false)
        .remove_name_section(true)
        .remove_producers_section(true)
        .omit_default_module_path(true)
        .out_name("app")
        .generate(scratch)?;
    // Such files would need their own entries in the server's table of assets.
    if scratch.join("snippets").exists() {
        bail!("a dependency of the console brings scripts of its own; use one that does not");
    }
    let script = fs::read_to_string(scratch.join("app.js")).context("app.js")?;
    let module = fs::read(scratch.join("app_bg.wasm")).context("app_bg.wasm")?;
    fs::remove_dir_all(scratch).with_context(|| name_of(scratch))?;
    Ok(Bindings { script, module })
}

fn check_sizes(site: &Site) -> Result<()> {
    let mut visit = site.index.len();
    for Packed { name, br, .. } in &site.assets {
        visit += br.len();
        let is_module = Path::new(name).extension().is_some_and(|kind| kind == "wasm");
        ensure!(
            !is_module || br.len() <= MODULE_MAX,
            "the console's module has {} bytes; the limit is {MODULE_MAX}",
            br.len()
        );
    }
    ensure!(visit <= VISIT_MAX, "a first visit loads {visit} bytes; the limit is {VISIT_MAX}");
    Ok(())
}

/// Writes the files into `directory`, and returns the expression that includes them.
fn write_files(directory: &Path, site: &Site) -> Result<String> {
    let include = |name: &str, bytes: &[u8]| -> Result<String> {
        let path = directory.join(name);
        fs::write(&path, bytes).with_context(|| name_of(&path))?;
        let path = path.to_str().context("the path of the target directory is not UTF-8")?;
        Ok(format!("include_bytes!({path:?})"))
    };
    let index = include("index.html", site.index.as_bytes())?;
    let mut table = format!("Packed {{\n    index: {index},\n    assets: &[\n");
    for Packed { name, br, gz } in &site.assets {
        let br = include(&format!("{name}.br"), br)?;
        let gz = include(&format!("{name}.gz"), gz)?;
        writeln!(table, "        Asset {{ path: \"/assets/{name}\", br: {br}, gz: {gz} }},")?;
    }
    table.push_str("    ],\n}");
    Ok(table)
}

fn name_of(path: &Path) -> String {
    path.display().to_string()
}

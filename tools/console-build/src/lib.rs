//! Builds the console for the server's build script: compiles `mgmt-ui` to WebAssembly, generates
//! its JavaScript bindings, bundles the manual, and compresses the files that the server embeds.
//!
//! Running inside the server's build is what gives `cargo build` and `cargo install` a binary whose
//! console matches its sources.

mod cache;
mod compile;
mod manual;
mod names;
mod pack;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};

use names::Sources;
use pack::{Packed, Site};

/// A release warns about a larger compressed module, in bytes. The benchmark has the same goal.
const MODULE_GOAL: usize = 900_000;

const INDEX_FILE: &str = "index.html";

/// The code that packs. If it changes, the console is packed again.
const PACKER_SOURCES: [&str; 3] =
    [include_str!("lib.rs"), include_str!("names.rs"), include_str!("pack.rs")];

/// What the build is optimised for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Build time: no link-time optimisation, and light compression.
    Fast,
    /// Download size.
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
    /// Runs wasm-bindgen on a module, and writes `app.js` and `app_bg.wasm` into a directory. As a
    /// dependency of this crate, wasm-bindgen would be compiled a second time for its tests.
    pub bindgen: fn(module: &Path, directory: &Path) -> Result<()>,
    /// The code of `bindgen`. If it changes, the console is packed again.
    pub bindgen_source: &'a str,
}

/// The result of a build.
#[derive(Debug)]
pub struct Console {
    /// A Rust expression of the server's type `Packed`, which includes the packed files.
    pub expression: String,
    /// The files and directories that the console was built from.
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
        parts.push(self.bindgen_source.as_bytes());
        parts.extend(sources.all().map(str::as_bytes));
        let app = cache::entry(&compiled.module.with_file_name("packed"), &parts, |directory| {
            let scratch = directory.join("bindings");
            (self.bindgen)(&compiled.module, &scratch)?;
            let bindings = take_bindings(&scratch)?;
            let site = Site::new(&sources, &bindings.script, &bindings.module, self.mode)?;
            if self.mode == Mode::Release {
                warn_if_large(&site);
            }
            fs::write(directory.join(INDEX_FILE), &site.index)?;
            site.assets.iter().map(|asset| write_asset(directory, asset)).collect()
        })?;

        // The manual is packed on its own, so that editing a page does not pack the module again.
        let docs = self.workspace.join("docs");
        let manual::Bundle { text: bundle, inputs: pages } = manual::bundle(&docs)?;
        let parts = [app.directory.as_os_str().as_encoded_bytes(), bundle.as_bytes()];
        let site = cache::entry(&compiled.module.with_file_name("manual"), &parts, |directory| {
            self.add_manual(&app, &bundle, directory)
        })?;

        let mut inputs = compiled.inputs;
        inputs.extend(names::source_files().map(|file| crate_dir.join(file)));
        inputs.extend(pages);
        Ok(Console { expression: site.table, inputs })
    }

    /// Writes the manual, and the page that names it, into `directory`. Returns the expression
    /// that includes them together with the files of `app`.
    fn add_manual(&self, app: &cache::Entry, bundle: &str, directory: &Path) -> Result<String> {
        let name = names::name("manual", "txt", bundle.as_bytes());
        let index = fs::read_to_string(app.directory.join(INDEX_FILE))?;
        ensure!(index.contains("</head>"), "mgmt-ui/static/index.html has no </head>");
        let head_end = format!("<meta name=\"manual\" content=\"/assets/{name}\">\n</head>");
        let index = include(directory, INDEX_FILE, index.replace("</head>", &head_end).as_bytes())?;
        let manual = write_asset(directory, &Packed::new(name, bundle.as_bytes(), self.mode)?)?;
        Ok(format!(
            "Packed {{\n    index: {index},\n    assets: &[\n{}{manual}    ],\n}}",
            app.table
        ))
    }
}

/// The module as the browser loads it, and the script that calls it.
struct Bindings {
    script: String,
    module: Vec<u8>,
}

fn take_bindings(scratch: &Path) -> Result<Bindings> {
    // Such files would need their own entries in the server's table of assets.
    if scratch.join("snippets").exists() {
        bail!("a dependency of the console brings scripts of its own; use one that does not");
    }
    let script = fs::read_to_string(scratch.join("app.js")).context("app.js")?;
    let module = fs::read(scratch.join("app_bg.wasm")).context("app_bg.wasm")?;
    fs::remove_dir_all(scratch).with_context(|| name_of(scratch))?;
    Ok(Bindings { script, module })
}

/// The size depends on the compiler's version too, so it must never fail an installation.
fn warn_if_large(site: &Site) {
    for Packed { name, br, .. } in &site.assets {
        if br.len() > MODULE_GOAL {
            println!("cargo::warning={name} has {} bytes; the goal is {MODULE_GOAL}", br.len());
        }
    }
}

/// Writes an asset into `directory`, and returns its line in the server's table.
fn write_asset(directory: &Path, Packed { name, br, gz }: &Packed) -> Result<String> {
    let br = include(directory, &format!("{name}.br"), br)?;
    let gz = include(directory, &format!("{name}.gz"), gz)?;
    Ok(format!("        Asset {{ path: \"/assets/{name}\", br: {br}, gz: {gz} }},\n"))
}

/// Writes a file into `directory`, and returns the expression that includes it.
fn include(directory: &Path, name: &str, bytes: &[u8]) -> Result<String> {
    let path = directory.join(name);
    fs::write(&path, bytes).with_context(|| name_of(&path))?;
    let path = path.to_str().context("the path of the target directory is not UTF-8")?;
    Ok(format!("include_bytes!({path:?})"))
}

fn name_of(path: &Path) -> String {
    path.display().to_string()
}

//! `cargo xtask dist`: builds the console for the browser, and packs it into `mgmt-ui/dist`, from
//! where the server's build script takes it.
//!
//! If nothing has changed since the last run, no file is touched, so that cargo does not build the
//! server again. `made-from` in that folder has the hash of what it was made from. It is removed
//! first and written last, so an interrupted run is repeated.

mod names;
mod pack;

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};

use names::{Sources, digest};
use pack::{Packed, Site};

const TARGET: &str = "wasm32-unknown-unknown";
const PROFILE: &str = "console";
const PACKAGE: &str = "coffer-mgmt-ui";
/// Without this, leptos compiles each shape of a page by itself, and the module is a tenth larger.
const FLAGS: &str = "--cfg erase_components";

/// The module as sent, in bytes. Larger ones take too long on a slow line.
const MODULE_MAX: usize = 900_000;
/// Everything that a first visit loads, in bytes.
const VISIT_MAX: usize = 1_100_000;

/// The code that packs. If it changes, the console is packed again.
const PACKER: [&str; 3] =
    [include_str!("mod.rs"), include_str!("names.rs"), include_str!("pack.rs")];

/// Builds and packs the console of the repository at `root`.
pub(crate) fn run(root: &Path) -> Result<()> {
    let built = root.join(env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()));
    build(root, &built)?;
    let folder = built.join(TARGET).join(PROFILE);
    let module = folder.join(format!("{PACKAGE}.wasm"));
    let sources = Sources::read(&root.join("mgmt-ui"))?;
    let made_from = made_from(&module, &sources)?;
    let dist = root.join("mgmt-ui/dist");
    if fs::read_to_string(dist.join("made-from")).is_ok_and(|last| last == made_from) {
        println!("the console has not changed");
        return Ok(());
    }
    println!("packing the console");
    let (glue, module) = bind(&module, &folder.join("bound"))?;
    let site = Site::new(&sources, &glue, &module)?;
    check_sizes(&site)?;
    write(&dist, &site, &made_from)
}

/// Runs cargo, which shows its progress itself.
fn build(root: &Path, built: &Path) -> Result<()> {
    println!("building the console");
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let status = Command::new(cargo)
        .current_dir(root)
        .args(["build", "--locked", "--profile", PROFILE, "--target", TARGET])
        .args(["--package", PACKAGE, "--target-dir"])
        .arg(built)
        .env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", FLAGS)
        .status()
        .context("cannot start cargo")?;
    ensure!(status.success(), "the console does not build");
    Ok(())
}

fn made_from(module: &Path, sources: &Sources) -> Result<String> {
    let module = fs::read(module).with_context(|| module.display().to_string())?;
    let mut parts = vec![module.as_slice()];
    parts.extend(sources.all().map(str::as_bytes));
    parts.extend(PACKER.map(str::as_bytes));
    Ok(digest(&parts))
}

/// Makes the module callable from the browser. Returns its script and the module.
fn bind(module: &Path, folder: &Path) -> Result<(String, Vec<u8>)> {
    if folder.exists() {
        fs::remove_dir_all(folder).with_context(|| folder.display().to_string())?;
    }
    wasm_bindgen_cli_support::Bindgen::new()
        .input_path(module)
        .web(true)?
        .typescript(false)
        .remove_name_section(true)
        .remove_producers_section(true)
        .omit_default_module_path(true)
        .out_name("app")
        .generate(folder)?;
    // Such files would need names and places of their own in the table of the server.
    if folder.join("snippets").exists() {
        bail!("a dependency of the console brings scripts of its own; use one that does not");
    }
    let glue = fs::read_to_string(folder.join("app.js")).context("app.js")?;
    let module = fs::read(folder.join("app_bg.wasm")).context("app_bg.wasm")?;
    Ok((glue, module))
}

fn check_sizes(site: &Site) -> Result<()> {
    let mut visit = site.index.len();
    for Packed { name, br, gz } in &site.assets {
        println!("  {:>7} bytes ({:>7} with gzip)  {name}", br.len(), gz.len());
        visit += br.len();
        let is_module = Path::new(name).extension().is_some_and(|kind| kind == "wasm");
        ensure!(
            !is_module || br.len() <= MODULE_MAX,
            "the module has {} bytes, at most {MODULE_MAX}",
            br.len()
        );
    }
    println!("  {visit:>7} bytes in a first visit");
    ensure!(visit <= VISIT_MAX, "a first visit loads {visit} bytes, at most {VISIT_MAX}");
    Ok(())
}

fn write(dist: &Path, site: &Site, made_from: &str) -> Result<()> {
    let put = |name: PathBuf, bytes: &[u8]| {
        fs::write(&name, bytes).with_context(|| name.display().to_string())
    };
    let assets = dist.join("assets");
    for old in [dist.join("made-from"), dist.join("index.html")] {
        if old.exists() {
            fs::remove_file(&old).with_context(|| old.display().to_string())?;
        }
    }
    if assets.exists() {
        fs::remove_dir_all(&assets).with_context(|| assets.display().to_string())?;
    }
    fs::create_dir_all(&assets).with_context(|| assets.display().to_string())?;
    for Packed { name, br, gz } in &site.assets {
        put(assets.join(format!("{name}.br")), br)?;
        put(assets.join(format!("{name}.gz")), gz)?;
    }
    put(dist.join("index.html"), site.index.as_bytes())?;
    put(dist.join("made-from"), made_from.as_bytes())
}

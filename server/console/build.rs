//! Builds the console, and writes `console.rs`, the table of its files, for this crate to include.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

use coffer_console_build::{Build, Mode};

fn main() -> ExitCode {
    match write_table() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn write_table() -> Result<(), Box<dyn Error>> {
    let crate_dir = PathBuf::from(env::var("CARGO_MANIFEST_DIR")?);
    let workspace = crate_dir.ancestors().nth(2).ok_or("the crate is not inside its workspace")?;
    let out_dir = PathBuf::from(env::var("OUT_DIR")?);
    // These choose the console's dependencies. Cargo also copies them into `coffer.d`, from which
    // the black-box tests learn whether the binary is stale.
    for manifest in ["Cargo.toml", "Cargo.lock", "mgmt-ui/Cargo.toml", "server/Cargo.toml"] {
        watch(&workspace.join(manifest));
    }
    let table = console(workspace, &out_dir)?;
    Ok(fs::write(out_dir.join("console.rs"), table)?)
}

fn console(workspace: &Path, out_dir: &Path) -> Result<String, Box<dyn Error>> {
    // `OUT_DIR` is below `<target>/<profile>/build`, or `<target>/<triple>/<profile>/build`. All
    // builds share `<target>/wasm`, so that `make run`, clippy, the tests and a build for another
    // architecture compile the console once.
    let profile_dir = out_dir.ancestors().find(|dir| dir.ends_with("build")).and_then(Path::parent);
    let mut target_dir = profile_dir.and_then(Path::parent).unwrap_or(out_dir).to_owned();
    if target_dir.ends_with(env::var("TARGET")?) {
        target_dir.pop();
    }
    target_dir.push("wasm");
    // Cargo reports `release` for every profile that inherits from it, so look at the level.
    let is_release = matches!(env::var("OPT_LEVEL")?.as_str(), "3" | "s" | "z");
    let mode = if is_release { Mode::Release } else { Mode::Fast };

    let bindgen_source = include_str!("build.rs");
    let console =
        Build { workspace, target_dir: &target_dir, mode, bindgen, bindgen_source }.run()?;
    for input in &console.inputs {
        watch(input);
    }
    Ok(console.expression)
}

fn bindgen(module: &Path, directory: &Path) -> anyhow::Result<()> {
    wasm_bindgen_cli_support::Bindgen::new()
        .input_path(module)
        .web(true)?
        .typescript(false)
        .remove_name_section(true)
        .remove_producers_section(true)
        .omit_default_module_path(true)
        .out_name("app")
        .generate(directory)
}

fn watch(file: &Path) {
    println!("cargo::rerun-if-changed={}", file.display());
}

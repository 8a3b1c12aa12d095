//! Embeds the console: writes `console.rs`, the table of its files, for the server to include.
//! Without the feature `console` the table is empty, and no WebAssembly is built.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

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
    let server = PathBuf::from(env::var("CARGO_MANIFEST_DIR")?);
    let workspace = server.parent().ok_or("the server is not inside its workspace")?;
    let out_dir = PathBuf::from(env::var("OUT_DIR")?);
    // These choose the console's dependencies. Cargo also copies them into `coffer.d`, from which
    // the black-box tests learn whether the binary is stale.
    for manifest in ["Cargo.toml", "Cargo.lock", "mgmt-ui/Cargo.toml", "server/Cargo.toml"] {
        watch(&workspace.join(manifest));
    }
    let table = format!("const PACKED: Option<Packed> = {};\n", console(workspace, &out_dir)?);
    Ok(fs::write(out_dir.join("console.rs"), table)?)
}

#[cfg(feature = "console")]
fn console(workspace: &Path, out_dir: &Path) -> Result<String, Box<dyn Error>> {
    use coffer_console_build::{Build, Mode};

    // `OUT_DIR` is below `<target>/<profile>/build`. All profiles share `<target>/wasm`, so that
    // `make run`, clippy and the tests compile the console once.
    let profile_dir = out_dir.ancestors().find(|dir| dir.ends_with("build")).and_then(Path::parent);
    let target_dir = profile_dir.and_then(Path::parent).unwrap_or(out_dir).join("wasm");
    // Cargo reports `release` for every profile that inherits from it, so look at the level.
    let is_release = matches!(env::var("OPT_LEVEL")?.as_str(), "3" | "s" | "z");
    let mode = if is_release { Mode::Release } else { Mode::Fast };

    let console = Build { workspace, target_dir: &target_dir, mode }.run()?;
    for input in &console.inputs {
        watch(input);
    }
    Ok(format!("Some({})", console.expression))
}

#[cfg(not(feature = "console"))]
#[expect(clippy::unnecessary_wraps, reason = "the signature of the variant with a console")]
fn console(_workspace: &Path, _out_dir: &Path) -> Result<String, Box<dyn Error>> {
    Ok("None".to_owned())
}

fn watch(file: &Path) {
    println!("cargo::rerun-if-changed={}", file.display());
}

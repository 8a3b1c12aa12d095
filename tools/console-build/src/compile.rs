//! Runs cargo from inside a build script, to compile the console to WebAssembly.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

use crate::{Build, Mode, name_of};

const TARGET: &str = "wasm32-unknown-unknown";
const PACKAGE: &str = "coffer-mgmt-ui";
/// Without this, Leptos compiles each shape of a page separately: a tenth larger, and slower.
const FLAGS: &str = "--cfg erase_components";

/// Settings of the outer build that are wrong for this one: flags for the server's CPU or linker,
/// clippy, and the directory whose lock the outer cargo holds.
const OUTER_SETTINGS: [&str; 6] = [
    "CARGO_BUILD_BUILD_DIR",
    "CARGO_BUILD_RUSTFLAGS",
    "CARGO_ENCODED_RUSTFLAGS",
    "CLIPPY_ARGS",
    "RUSTC_WORKSPACE_WRAPPER",
    "RUSTFLAGS",
];

/// What cargo produced.
pub(crate) struct Compiled {
    /// The WebAssembly module.
    pub(crate) module: PathBuf,
    /// The source files of the workspace that went into it.
    pub(crate) inputs: Vec<PathBuf>,
}

pub(crate) fn run(build: &Build) -> Result<Compiled> {
    require_target()?;
    let profile = match build.mode {
        Mode::Fast => "console-fast",
        Mode::Release => "console",
    };
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo
        .current_dir(build.workspace)
        .args(["build", "--locked", "--profile", profile, "--target", TARGET])
        .args(["--package", PACKAGE, "--target-dir"])
        .arg(build.target_dir)
        .env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", FLAGS)
        // The outer cargo reads a build script's standard output as instructions.
        .stdout(Stdio::null());
    for name in OUTER_SETTINGS {
        cargo.env_remove(name);
    }
    ensure!(cargo.status().context("cannot start cargo")?.success(), "the console does not build");

    let module = build.target_dir.join(TARGET).join(profile).join(format!("{PACKAGE}.wasm"));
    let dep_info = module.with_extension("d");
    let rule = fs::read_to_string(&dep_info).with_context(|| name_of(&dep_info))?;
    Ok(Compiled { module, inputs: prerequisites(&rule) })
}

/// Fails with the command that installs the target, rather than with an error for each crate.
fn require_target() -> Result<()> {
    let output = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()))
        .args(["--print", "target-libdir", "--target", TARGET])
        .output()
        .context("cannot start rustc")?;
    let libraries = String::from_utf8_lossy(&output.stdout);
    let toolchain = env::var("RUSTUP_TOOLCHAIN").map(|name| format!(" --toolchain {name}"));
    ensure!(
        Path::new(libraries.trim()).is_dir(),
        "the console needs Rust's WebAssembly target. Install it with:\n\n    \
         rustup target add {TARGET}{}\n\n\
         Or build a server without the console, with --no-default-features.",
        toolchain.unwrap_or_default()
    );
    Ok(())
}

/// The files after the colon of a make rule, in which a backslash escapes a space.
fn prerequisites(rule: &str) -> Vec<PathBuf> {
    let files = rule.split_once(": ").map_or("", |(_, files)| files).trim_end();
    let files = files.replace("\\ ", "\0");
    files.split(' ').map(|file| PathBuf::from(file.replace('\0', " "))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_with_spaces_stay_whole() {
        let files = prerequisites("/my\\ work/ui.wasm: /my\\ work/a.rs /b.rs\n");
        assert_eq!(files, [PathBuf::from("/my work/a.rs"), PathBuf::from("/b.rs")]);
    }
}

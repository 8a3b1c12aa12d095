//! Repository checks and generators, run as `cargo xtask <command>`.
//!
//! `tidy` checks what neither rustc nor clippy sees: crate arrows, module docs, sizes, forbidden
//! words and calls. It prints one line per finding and exits 1 if there is any.
//! `summary` copies the output of test runs, and ends it with the totals and what was skipped.

mod summary;
mod tidy;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};

const USAGE: &str = "usage: cargo xtask tidy [ROOT]
       cargo xtask summary < TEST-OUTPUT";

fn main() -> Result<ExitCode> {
    let arguments: Vec<OsString> = std::env::args_os().skip(1).collect();
    let words: Vec<Option<&str>> = arguments.iter().map(|word| word.to_str()).collect();
    match words.as_slice() {
        [Some("tidy")] => run_tidy(&repository_root()?),
        [Some("tidy"), _] => run_tidy(Path::new(&arguments[1])),
        [Some("summary")] => {
            let passed = summary::run(std::io::stdin().lock(), std::io::stdout().lock())?;
            Ok(if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
        }
        _ => {
            eprintln!("{USAGE}");
            Ok(ExitCode::from(2))
        }
    }
}

fn run_tidy(root: &Path) -> Result<ExitCode> {
    let report = tidy::check(root)?;
    for finding in &report.findings {
        println!("{finding}");
    }
    if report.findings.is_empty() {
        println!("tidy: {} files in {} crates are in order", report.files, report.crates);
        Ok(ExitCode::SUCCESS)
    } else {
        println!("tidy: {} findings in {} files", report.findings.len(), report.files);
        Ok(ExitCode::FAILURE)
    }
}

fn repository_root() -> Result<PathBuf> {
    let manifest = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    let root = manifest.ancestors().nth(2).context("xtask is in tools/ below the root")?;
    Ok(root.to_path_buf())
}

//! Sets `BUILD_COFFER_VERSION` to the version and, if it is known, the commit. This is done in the
//! top crate, so that a new commit compiles no library again. It also chooses how test builds link.
//!
//! A build without git can name the commit in `BUILD_COFFER_COMMIT`. Neither name begins with
//! `COFFER_`, because the program takes such variables for settings.

use std::env;
use std::path::Path;
use std::process::Command;

/// `git archive` replaces this with the commit, as `.gitattributes` asks.
const ARCHIVED_COMMIT: &str = "$Format:%H$";
/// How many digits of the commit are shown.
const DIGITS: usize = 8;

fn main() -> Result<(), String> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=BUILD_COFFER_COMMIT");
    let commit = match env::var("BUILD_COFFER_COMMIT").ok().filter(|given| !given.is_empty()) {
        Some(given) => Some(
            abbreviate(&given).ok_or(format!("BUILD_COFFER_COMMIT is not a commit: {given}"))?,
        ),
        None => abbreviate(ARCHIVED_COMMIT).or_else(checked_out_commit),
    };
    let commit = commit.map(|commit| format!(" ({commit})")).unwrap_or_default();
    println!("cargo::rustc-env=BUILD_COFFER_VERSION={}{commit}", env!("CARGO_PKG_VERSION"));

    // Tests start the unoptimised binary thousands of times, and each start would relocate it. The
    // builds that users run have no debug assertions, and keep their random addresses.
    let is_for_tests = env::var_os("CARGO_CFG_DEBUG_ASSERTIONS").is_some();
    if is_for_tests && env::var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu")) {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
    Ok(())
}

fn abbreviate(commit: &str) -> Option<String> {
    let is_commit = commit.len() >= 7 && commit.bytes().all(|digit| digit.is_ascii_hexdigit());
    is_commit.then(|| commit[..commit.len().min(DIGITS)].to_owned())
}

fn checked_out_commit() -> Option<String> {
    // Sources that were copied into another project's repository must not get its commit.
    if !Path::new("../.git").exists() {
        return None;
    }
    // A commit changes the branch's file and the reflog. Either may be missing, and cargo would
    // run this script for every build if it watched a missing file.
    let branch = git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD", "logs/HEAD"].into_iter().chain(branch.as_deref()) {
        let file = git(&["rev-parse", "--git-path", name])?;
        if Path::new(&file).exists() {
            println!("cargo::rerun-if-changed={file}");
        }
    }
    abbreviate(&git(&["rev-parse", "HEAD"])?)
}

/// The output of a git command; `None` if git is missing or fails.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

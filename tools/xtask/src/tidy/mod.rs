//! Checks of the whole repository: the rules that a reviewer would otherwise have to remember.
//!
//! Each file has a function that turns the parsed repository into findings, and tests with tiny
//! source trees that break its rules or pass. A finding says where, which rule, and what to do
//! about it.
//!
//! | rule | what it refuses |
//! |---|---|
//! | `arrow` | a dependency between our crates that the drawing in ARCHITECTURE.md does not have |
//! | `door` | a front that names the engine itself, and not `access::Store` |
//! | `layer` | an import inside the engine or the server that goes upward, or closes a cycle |
//! | `drive-port` | a local drive or its parts in `extents/` or the mover, which use `ports::Drive` |
//! | `format` | a package format's variant outside its directory and `format_of` |
//! | `module-doc` | a `.rs` file that does not open with `//!` |
//! | `file-length`, `function-length` | more than 800 and 70 lines |
//! | `word`, `protocol-crate` | the front's protocols in the engine, as a word or as a dependency |
//! | `caller` | an endpoint of the management API that neither the console nor a command calls |
//! | `call` | clock, randomness, thread, file or socket outside the shells |
//! | `ignored-test` | a test that does not run |
//! | `hash-order`, `select-order` | orders that differ between two runs of the same seed |

mod arrows;
mod callers;
mod calls;
mod door;
mod drive_port;
mod formats;
mod layers;
mod order;
mod shape;
mod source;
#[cfg(test)]
mod tree;
mod words;

use std::fmt;
use std::path::Path;

use anyhow::Result;

use source::Repository;

/// One broken rule.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Finding {
    /// Path below the root, with `/`.
    pub(crate) file: String,
    /// Counted from 1.
    pub(crate) line: usize,
    /// The rule's name.
    pub(crate) rule: &'static str,
    /// What is wrong and what to do.
    pub(crate) advice: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}: {}", self.file, self.line, self.rule, self.advice)
    }
}

/// What a run saw.
#[derive(Debug)]
pub(crate) struct Report {
    /// Sorted by place.
    pub(crate) findings: Vec<Finding>,
    /// Rust files read.
    pub(crate) files: usize,
    /// Manifests read.
    pub(crate) crates: usize,
}

/// Runs every rule over the repository at `root`.
pub(crate) fn check(root: &Path) -> Result<Report> {
    let repository = Repository::read(root)?;
    let mut findings = repository.unreadable.clone();
    findings.extend(arrows::check(&repository));
    findings.extend(door::check(&repository));
    findings.extend(layers::check(&repository));
    findings.extend(drive_port::check(&repository));
    findings.extend(formats::check(&repository));
    findings.extend(shape::check(&repository));
    findings.extend(words::check(&repository));
    findings.extend(calls::check(&repository));
    findings.extend(callers::check(&repository));
    findings.extend(order::check(&repository));
    findings.sort();
    findings.dedup();
    Ok(Report { findings, files: repository.sources.len(), crates: repository.crates.len() })
}

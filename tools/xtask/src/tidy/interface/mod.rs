//! The released interface: no JSON field, log field or kind of problem may disappear.
//!
//! The names are read from the source, because a running server shows an optional field or a rare
//! variant only in states that are hard to reach. They are compared with the snapshots in
//! `tests/interface/`; the black-box test `interface` checks the other files there.

mod json;
mod log_fields;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use proc_macro2::{TokenStream, TokenTree};

use super::Finding;
use super::source::{Repository, Source};

const DIRECTORY: &str = "tests/interface";

/// A snapshot file, and how to get its lines from the source.
struct Snapshot {
    file: &'static str,
    current: fn(&Repository) -> BTreeSet<String>,
}

const SNAPSHOTS: [Snapshot; 3] = [
    Snapshot { file: "json.txt", current: json::fields },
    Snapshot { file: "log-fields.txt", current: log_fields::fields },
    Snapshot { file: "problems.txt", current: problem_kinds },
];

/// The rule applies to repositories that have the directory of snapshots.
pub(super) fn check(root: &Path, repository: &Repository) -> Result<Vec<Finding>> {
    let mut findings = Vec::new();
    if !root.join(DIRECTORY).exists() {
        return Ok(findings);
    }
    for snapshot in SNAPSHOTS {
        let file = format!("{DIRECTORY}/{}", snapshot.file);
        let released = fs::read_to_string(root.join(&file)).with_context(|| file.clone())?;
        let current = (snapshot.current)(repository);
        for (line, name) in (1..).zip(released.lines()) {
            if !name.is_empty() && !name.starts_with('#') && !current.contains(name) {
                let advice =
                    format!("`{name}` was released and is gone: keep it beside the new name");
                findings.push(Finding { file: file.clone(), line, rule: "interface", advice });
            }
        }
    }
    Ok(findings)
}

/// What the source at `root` has for a snapshot file, to be added to that file at a release.
pub(crate) fn current(root: &Path, file: &str) -> Result<BTreeSet<String>> {
    let snapshot = SNAPSHOTS.iter().find(|snapshot| snapshot.file == file);
    let snapshot = snapshot.context("name json.txt, log-fields.txt or problems.txt")?;
    Ok((snapshot.current)(&Repository::read(root)?))
}

/// Kinds are string literals in kebab case, wherever the management API builds its errors.
fn problem_kinds(repository: &Repository) -> BTreeSet<String> {
    let places = ["mgmt-server/src/", "mgmt-api/src/endpoint.rs", "mgmt-api/src/problem.rs"];
    let is_kind = |text: &String| {
        text.starts_with(|c: char| c.is_ascii_lowercase())
            && text.chars().all(|c| c.is_ascii_lowercase() || c == '-')
    };
    let sources = repository.sources.iter();
    let sources = sources.filter(|source| places.iter().any(|at| source.path.starts_with(at)));
    let tokens = sources.flat_map(product_tokens);
    tokens.filter_map(|token| string(&token)).filter(is_kind).collect()
}

/// The tokens of a file outside its tests. Each group is followed by its own tokens.
fn product_tokens(source: &Source) -> Vec<TokenTree> {
    let mut tokens = flatten(source.text.parse().unwrap_or_default());
    tokens.retain(|token| !source.is_test_line(token.span().start().line));
    tokens
}

fn flatten(stream: TokenStream) -> Vec<TokenTree> {
    let with_contents = |token: TokenTree| {
        let inner = match &token {
            TokenTree::Group(group) => flatten(group.stream()),
            _ => Vec::new(),
        };
        [token].into_iter().chain(inner)
    };
    stream.into_iter().flat_map(with_contents).collect()
}

/// The top-level tokens between separators.
fn split(stream: TokenStream, separator: char) -> Vec<Vec<TokenTree>> {
    let tokens: Vec<_> = stream.into_iter().collect();
    tokens.split(|token| is_punct(token, separator)).map(<[_]>::to_vec).collect()
}

fn is_punct(token: &TokenTree, mark: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == mark)
}

/// The text of a string literal.
fn string(token: &TokenTree) -> Option<String> {
    let TokenTree::Literal(literal) = token else { return None };
    Some(literal.to_string().strip_prefix('"')?.strip_suffix('"')?.to_owned())
}

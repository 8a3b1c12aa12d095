//! The fields of log lines that have a target of their own, such as `access` and `audit`. Those are
//! the lines that collectors parse.

use std::collections::BTreeSet;

use proc_macro2::TokenTree;

use super::{is_punct, product_tokens, split, string};
use crate::tidy::source::Repository;

const MACROS: [&str; 5] = ["error", "warn", "info", "debug", "trace"];

/// Lines of the form `TARGET LEVEL FIELD`.
pub(super) fn fields(repository: &Repository) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for source in repository.sources.iter().filter(|source| source.text.contains("target:")) {
        let tokens = product_tokens(source);
        for call in tokens.windows(3) {
            let [TokenTree::Ident(level), bang, TokenTree::Group(arguments)] = call else {
                continue;
            };
            if !is_punct(bang, '!') || !MACROS.iter().any(|name| level == name) {
                continue;
            }
            let arguments = split(arguments.stream(), ',');
            let Some(target) = target(&arguments[0], &tokens) else { continue };
            // The message ends the fields; what follows it are its arguments.
            let is_field = |argument: &&Vec<TokenTree>| argument.first().and_then(string).is_none();
            for argument in arguments[1..].iter().take_while(is_field) {
                let name = argument.iter().find(|token| matches!(token, TokenTree::Ident(_)));
                found.extend(name.map(|name| format!("{target} {level} {name}")));
            }
        }
    }
    found
}

/// The value of `target: "name"`, or of `target: CONSTANT` if the same file defines the constant.
fn target(argument: &[TokenTree], file: &[TokenTree]) -> Option<String> {
    let [TokenTree::Ident(key), colon, value] = argument else { return None };
    if key != "target" || !is_punct(colon, ':') {
        return None;
    }
    string(value).or_else(|| {
        let defines = |pair: &[TokenTree]| {
            pair[0].to_string() == "const" && pair[1].to_string() == value.to_string()
        };
        file[file.windows(2).position(defines)?..].iter().find_map(string)
    })
}

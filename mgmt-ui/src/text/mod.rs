//! All texts of the console. What the server says is not among them: sentences, names and figures
//! are data, and stand in elements with `data-server`.
//!
//! With `?lang=test` in the address each text is a third longer and in brackets. So a text that is
//! missing here, or a place that is too narrow for another language, can be seen.
#![cfg_attr(not(target_arch = "wasm32"), allow(unused_imports))] // most texts are for pages only

/// Declares texts; `{names}` are parameters.
macro_rules! texts {
    ($($name:ident $(($($value:ident),+))? = $text:literal;)*) => {
        $(pub(crate) fn $name($($($value: impl std::fmt::Display),+)?) -> String {
            $crate::text::shown(format_args!($text))
        })*
    };
}

mod access;
mod alerts;
mod browser;
mod bucket;
mod bucket_settings;
mod common;
mod declarative;
mod deliveries;
mod diagnostics;
mod encryption_keys;
mod limits;
mod nodes;
mod package_sources;
mod packages;
mod reports;
mod rules;
mod server;
mod shares;
mod site;
mod tiers;
mod transfer;
mod uploads;

pub(crate) use self::access::*;
pub(crate) use self::alerts::*;
pub(crate) use self::browser::*;
pub(crate) use self::bucket::*;
pub(crate) use self::bucket_settings::*;
pub(crate) use self::common::*;
pub(crate) use self::declarative::*;
pub(crate) use self::deliveries::*;
pub(crate) use self::diagnostics::*;
pub(crate) use self::encryption_keys::*;
pub(crate) use self::limits::*;
pub(crate) use self::nodes::*;
pub(crate) use self::package_sources::*;
pub(crate) use self::packages::*;
pub(crate) use self::reports::*;
pub(crate) use self::rules::*;
pub(crate) use self::server::*;
pub(crate) use self::shares::*;
pub(crate) use self::site::*;
pub(crate) use self::tiers::*;
pub(crate) use self::transfer::*;
pub(crate) use self::uploads::*;

/// A text as it is shown: itself, or longer and in brackets.
#[inline(never)] // all texts share the code that makes a string
fn shown(text: std::fmt::Arguments<'_>) -> String {
    let text = std::fmt::format(text);
    if is_test() { stretched(&text) } else { text }
}

fn stretched(text: &str) -> String {
    format!("[{text}{}]", "~".repeat(text.chars().count().div_ceil(3)))
}

/// Whether the console was opened with `?lang=test`. It stays so on the way to other pages.
#[cfg(target_arch = "wasm32")]
fn is_test() -> bool {
    static TEST: std::sync::OnceLock<bool> = std::sync::OnceLock::new();
    *TEST.get_or_init(|| {
        let query = leptos::prelude::location().search().unwrap_or_default();
        query.trim_start_matches('?').split('&').any(|pair| pair == "lang=test")
    })
}

#[cfg(not(target_arch = "wasm32"))]
fn is_test() -> bool {
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_take_their_parameters() {
        assert_eq!(sign_in(), "Sign in");
        assert_eq!(browser_on("Firefox", "Linux"), "Firefox on Linux");
        assert_eq!(stretched("Sign in"), "[Sign in~~~]");
    }
}

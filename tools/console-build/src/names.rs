//! The handwritten files of the console, the names of its packed files, and templates.
//!
//! A packed file is named by its content, so browsers may keep it for good: other content has
//! another name.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use sha2::{Digest, Sha256};

/// The parts of the stylesheet. The first declares the order of the cascade layers.
const STYLE_FILES: [&str; 8] = [
    "style/console.css",
    "style/access.css",
    "style/browser.css",
    "style/bucket.css",
    "style/declarative.css",
    "style/packages.css",
    "style/server.css",
    "style/shares.css",
];
const INDEX_FILE: &str = "static/index.html";
const BOOT_FILE: &str = "static/boot.js";

/// The paths of the [`Sources`] in `mgmt-ui`.
pub(crate) fn source_files() -> impl Iterator<Item = &'static str> {
    STYLE_FILES.into_iter().chain([INDEX_FILE, BOOT_FILE])
}

/// The files that are not compiled.
#[derive(Debug)]
pub(crate) struct Sources {
    /// The stylesheet.
    pub(crate) css: String,
    /// The page that every address gets.
    pub(crate) index: String,
    /// The script that starts the module.
    pub(crate) boot: String,
}

impl Sources {
    /// Reads them from the folder of the crate.
    pub(crate) fn read(folder: &Path) -> Result<Self> {
        let read = |name: &str| {
            fs::read_to_string(folder.join(name)).with_context(|| format!("mgmt-ui/{name}"))
        };
        let css = STYLE_FILES.into_iter().map(read).collect::<Result<String>>()?;
        Ok(Self { css, index: read(INDEX_FILE)?, boot: read(BOOT_FILE)? })
    }

    /// All of them, always in the same order.
    pub(crate) fn all(&self) -> impl Iterator<Item = &str> {
        [&self.css, &self.index, &self.boot].into_iter().map(String::as_str)
    }
}

/// The SHA-256 of several parts as text. Where one ends and the next begins counts as well.
pub(crate) fn digest(parts: &[&[u8]]) -> String {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let mut text = String::with_capacity(64);
    for byte in hash.finalize() {
        write!(text, "{byte:02x}").expect("a string takes every text");
    }
    text
}

/// The name of a file with this content, as `app-0123456789abcdef.wasm`.
pub(crate) fn name(stem: &str, kind: &str, content: &[u8]) -> String {
    let digest = digest(&[content]);
    format!("{stem}-{}.{kind}", &digest[..16])
}

/// Puts values into the places of a template, which are written as `{{name}}`. Every value has to
/// have a place, and every place a value.
pub(crate) fn fill(template: &str, values: &[(&str, &str)]) -> Result<String> {
    let mut text = template.to_owned();
    for (name, value) in values {
        let place = format!("{{{{{name}}}}}");
        ensure!(text.contains(&place), "the template has no {place}");
        text = text.replace(&place, value);
    }
    ensure!(!text.contains("{{"), "the template has a place that nothing is known for");
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_follow_the_content() {
        let first = name("app", "wasm", b"one");
        assert_eq!(first, name("app", "wasm", b"one"));
        assert_ne!(first, name("app", "wasm", b"two"));
        assert_eq!(first.len(), "app-0123456789abcdef.wasm".len());
        assert_ne!(digest(&[b"ab", b"c"]), digest(&[b"a", b"bc"]));
    }

    #[test]
    fn templates_are_filled_completely() {
        let filled = fill("<a {{x}}> {{y}} {{x}}", &[("x", "1"), ("y", "2")]).expect("complete");
        assert_eq!(filled, "<a 1> 2 1");
        assert!(fill("{{x}}", &[]).is_err());
        assert!(fill("", &[("x", "1")]).is_err());
    }
}

//! Turns object keys into entry names that are safe to extract.
//!
//! A name is relative, stays inside the target directory, and has components that common file
//! systems accept. No two files get the same name, even where case and Unicode normalization are
//! ignored, and no file gets the name of a directory.

use std::collections::{BTreeMap, BTreeSet};

use super::{ENTRIES_MAX, NAME_BYTES_MAX, ZipError};
use crate::folded;

/// File systems allow 255 bytes. The rest is left for the suffix of a duplicate.
const COMPONENT_MAX: usize = 240;
/// Longer endings are not treated as file name extensions.
const EXTENSION_MAX: usize = 16;

/// The names used so far, [`folded`].
#[derive(Default)]
pub(super) struct Names {
    files: BTreeSet<String>,
    /// Directories that have an entry of their own, with the final slash.
    directories: BTreeSet<String>,
    /// The last suffix used for a name, so that many duplicates do not take quadratic time.
    suffixes: BTreeMap<String, usize>,
    bytes: usize,
}

impl Names {
    /// The name for a file.
    pub(super) fn file(&mut self, key: &str) -> Result<String, ZipError> {
        let (parents, leaf) = key.rsplit_once('/').unwrap_or(("", key));
        let (parent, leaf) = (self.path(parents), component(leaf));
        let mut name = format!("{parent}{leaf}");
        let wanted = folded(&name);
        while self.is_taken(&folded(&name)) {
            let number = self.suffixes.entry(wanted.clone()).or_insert(1);
            *number += 1;
            let (stem, extension) = split_extension(&leaf);
            name = format!("{parent}{stem} ({number}){extension}");
        }
        self.count(&name)?;
        self.files.insert(folded(&name));
        Ok(name)
    }

    /// The name for a directory entry; `None` for the root, or if there already is one.
    pub(super) fn directory(&mut self, key: &str) -> Result<Option<String>, ZipError> {
        let name = self.path(key);
        if name.is_empty() || self.directories.contains(&folded(&name)) {
            return Ok(None);
        }
        self.count(&name)?;
        self.directories.insert(folded(&name));
        Ok(Some(name))
    }

    fn count(&mut self, name: &str) -> Result<(), ZipError> {
        self.bytes += name.len();
        let is_full = self.files.len() + self.directories.len() >= ENTRIES_MAX;
        if is_full || self.bytes > NAME_BYTES_MAX { Err(ZipError::TooLarge) } else { Ok(()) }
    }

    /// A directory path with a final slash, which avoids the names of files.
    fn path(&self, directories: &str) -> String {
        // Folding does not reach across a slash, so each component is folded only once.
        let (mut path, mut folded_path) = (String::new(), String::new());
        for directory in directories.split('/').filter(|directory| !directory.is_empty()) {
            let name = component(directory);
            path.push_str(&name);
            folded_path.push_str(&folded(&name));
            while self.files.contains(&folded_path) {
                path.push('_');
                folded_path.push('_');
            }
            path.push('/');
            folded_path.push('/');
        }
        path
    }

    fn is_taken(&self, name: &str) -> bool {
        let directory = format!("{name}/");
        let has_children = |names: &BTreeSet<String>| {
            let first = names.range::<String, _>(&directory..).next();
            first.is_some_and(|first| first.starts_with(&directory))
        };
        self.files.contains(name) || has_children(&self.files) || has_children(&self.directories)
    }
}

/// One safe path component.
pub(super) fn component(text: &str) -> String {
    // Bidirectional overrides can disguise a file's extension.
    let is_override = |c| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_reserved = |c: char| c.is_control() || r#"\:*?"<>|"#.contains(c);
    let safe = text.replace(|c| is_reserved(c) || is_override(c), "_");
    let (stem, extension) = split_extension(&safe);
    let stem = &stem[..stem.floor_char_boundary(COMPONENT_MAX - extension.len())];
    let safe = format!("{stem}{extension}");
    // Windows drops trailing dots and spaces, which turns ".. " into "..".
    let kept = safe.trim_end_matches(['.', ' ']);
    let safe = format!("{kept}{}", "_".repeat(safe.len() - kept.len()));
    if safe.is_empty() || is_device(&safe) { format!("_{safe}") } else { safe }
}

/// Whether Windows takes the name for a device, which it does with any extension.
fn is_device(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or_default().trim_end().to_ascii_uppercase();
    let port = stem.strip_prefix("COM").or_else(|| stem.strip_prefix("LPT"));
    let is_digit = |text: &str| text.chars().count() == 1 && "0123456789¹²³".contains(text);
    port.is_some_and(is_digit)
        || matches!(stem.as_str(), "CON" | "PRN" | "AUX" | "NUL" | "CONIN$" | "CONOUT$")
}

fn split_extension(name: &str) -> (&str, &str) {
    let dot = name.rfind('.').filter(|dot| *dot > 0 && name.len() - dot <= EXTENSION_MAX);
    name.split_at(dot.unwrap_or(name.len()))
}

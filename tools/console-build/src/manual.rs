//! Bundles the user-facing pages of `docs/` into the one text that the console's manual loads: each
//! Markdown file's path and then its content, both followed by a NUL.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use crate::name_of;

/// Directories of `docs/` that are for contributors.
const EXCLUDED: [&str; 1] = ["decisions"];

/// The bundle of all pages below `docs`, in the order of their paths.
pub(crate) fn bundle(docs: &Path) -> Result<String> {
    let mut files = Vec::new();
    collect(docs, "", &mut files)?;
    files.sort();
    let mut bundle = String::new();
    for file in files {
        let path = docs.join(&file);
        let source = fs::read_to_string(&path).with_context(|| name_of(&path))?;
        ensure!(!source.contains('\0'), "docs/{file} contains a NUL");
        bundle.extend([&file, "\0"]);
        // The console shows raw HTML as text, so markers for generators have to go.
        let is_comment = |line: &str| line.starts_with("<!--") && line.trim_end().ends_with("-->");
        bundle.extend(source.split_inclusive('\n').filter(|line| !is_comment(line)));
        bundle.push('\0');
    }
    Ok(bundle)
}

/// Adds the Markdown files below `prefix`, which is empty or ends with a slash.
fn collect(docs: &Path, prefix: &str, files: &mut Vec<String>) -> Result<()> {
    let directory = docs.join(prefix);
    for entry in fs::read_dir(&directory).with_context(|| name_of(&directory))? {
        let entry = entry?;
        let name = format!("{prefix}{}", entry.file_name().display());
        if entry.file_type()?.is_dir() {
            if !EXCLUDED.contains(&name.as_str()) {
                collect(docs, &format!("{name}/"), files)?;
            }
        } else if entry.path().extension().is_some_and(|extension| extension == "md") {
            files.push(name);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundle_has_the_pages_for_users() {
        let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs");
        let bundle = bundle(&docs).expect("the repository's docs");
        let files: Vec<&str> = bundle.split_terminator('\0').step_by(2).collect();
        assert!(files.contains(&"start/console.md") && files.contains(&"operations/backup.md"));
        assert!(!files.iter().any(|file| file.starts_with("decisions/") || file.contains(".png")));
        assert!(!bundle.contains("\n<!--"));
    }
}

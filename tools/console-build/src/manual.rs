//! Bundles the user-facing pages that `docs/SUMMARY.md` lists, in its order, into the one text that
//! the console's manual loads: each page's group, title, path and content, each followed by a NUL.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use crate::name_of;

const SUMMARY_FILE: &str = "SUMMARY.md";
/// The group that is for contributors. The image's build context does not contain its pages.
const EXCLUDED_GROUP: &str = "Design";

/// The manual as the console loads it.
pub(crate) struct Bundle {
    pub(crate) text: String,
    /// The files that it was built from.
    pub(crate) inputs: Vec<PathBuf>,
}

/// A link in the table of contents.
struct Entry<'a> {
    /// The title of the top-level list item that it belongs to. The site's front page has none.
    group: Option<&'a str>,
    title: &'a str,
    file: &'a str,
}

/// Reads the table of contents in `docs`, and its pages for users.
pub(crate) fn bundle(docs: &Path) -> Result<Bundle> {
    let summary_path = docs.join(SUMMARY_FILE);
    let summary = fs::read_to_string(&summary_path).with_context(|| name_of(&summary_path))?;
    let mut bundle = Bundle { text: String::new(), inputs: vec![summary_path] };
    for Entry { group, title, file } in entries(&summary) {
        let Some(group) = group.filter(|group| *group != EXCLUDED_GROUP) else { continue };
        let path = docs.join(file);
        let source = fs::read_to_string(&path).with_context(|| name_of(&path))?;
        ensure!(!source.contains('\0'), "docs/{file} contains a NUL");
        bundle.text.extend([group, "\0", title, "\0", file, "\0"]);
        // The console shows raw HTML as text, so markers for generators have to go.
        let is_comment = |line: &str| line.starts_with("<!--") && line.trim_end().ends_with("-->");
        bundle.text.extend(source.split_inclusive('\n').filter(|line| !is_comment(line)));
        bundle.text.push('\0');
        bundle.inputs.push(path);
    }
    Ok(bundle)
}

/// The links of a table of contents in mdBook's format, which has one per line.
fn entries(summary: &str) -> Vec<Entry<'_>> {
    let mut group = None;
    let parsed = summary.lines().filter_map(|line| {
        let (marker, link) = line.trim_end().split_once('[')?;
        let (title, file) = link.strip_suffix(')')?.split_once("](")?;
        if marker == "- " {
            group = Some(title);
        }
        Some(Entry { group, title, file })
    });
    parsed.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn docs() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs")
    }

    /// The Markdown files below `prefix`, which is empty or ends with a slash.
    fn pages_below(prefix: &str) -> Vec<String> {
        let mut files = Vec::new();
        for entry in fs::read_dir(docs().join(prefix)).expect("a directory") {
            let entry = entry.expect("readable");
            let name = format!("{prefix}{}", entry.file_name().display());
            if entry.path().is_dir() {
                files.extend(pages_below(&format!("{name}/")));
            } else if entry.path().extension().is_some_and(|extension| extension == "md") {
                files.push(name);
            }
        }
        files
    }

    #[test]
    fn the_summary_lists_every_page_exactly_once() {
        let summary = fs::read_to_string(docs().join(SUMMARY_FILE)).expect("readable");
        let entries = entries(&summary);
        let pages = pages_below("");
        for page in pages.iter().filter(|page| *page != SUMMARY_FILE) {
            let count = entries.iter().filter(|entry| entry.file == page).count();
            assert_eq!(count, 1, "docs/SUMMARY.md lists {page} {count} times");
        }
        for Entry { file, .. } in entries {
            assert!(pages.iter().any(|page| page == file), "docs/{file} does not exist");
        }
    }

    #[test]
    fn the_bundle_has_the_pages_for_users() {
        let bundle = bundle(&docs()).expect("the repository's docs").text;
        let files: Vec<&str> = bundle.split_terminator('\0').skip(2).step_by(4).collect();
        assert!(files.contains(&"start/console.md") && files.contains(&"operations/backup.md"));
        assert!(!files.iter().any(|file| file.starts_with("decisions/") || file.contains(".png")));
        assert!(!bundle.contains("\n<!--"));
    }

    #[test]
    fn the_summary_decides_groups_titles_order_and_inputs() {
        let docs = tempfile::tempdir().expect("a directory");
        let summary = "# Summary\n\n[Home](home.md)\n\n- [S3](z.md)\n  - [Locks](a.md)\n\
            - [Design](design.md)\n  - [Why](why.md)\n";
        let files = [(SUMMARY_FILE, summary), ("z.md", "Z"), ("a.md", "A")];
        for (file, text) in files {
            fs::write(docs.path().join(file), text).expect("writable");
        }
        let bundle = bundle(docs.path()).expect("only the bundled pages are read");
        assert_eq!(bundle.text, "S3\0S3\0z.md\0Z\0S3\0Locks\0a.md\0A\0");
        assert_eq!(bundle.inputs, files.map(|(file, _)| docs.path().join(file)));
    }
}

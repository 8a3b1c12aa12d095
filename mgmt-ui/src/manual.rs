//! The manual's pages, the links between them, and searching them. It needs no browser, so its
//! tests run on the host.
//!
//! `console-build` bundles the pages that `docs/SUMMARY.md` lists into one text: each page's group,
//! title, path and content, each followed by a NUL.

use std::sync::OnceLock;

use crate::markdown::{self, Anchors, Step};

/// The path of the table of contents. Pages are below it.
pub(crate) const PATH: &str = "/manual";
/// How many characters of context an excerpt has before the match, and in total.
const EXCERPT_LEAD: usize = 40;
const EXCERPT_LENGTH: usize = 180;

/// All pages, in the order of the table of contents.
pub(crate) struct Manual {
    pub(crate) pages: Vec<Page>,
}

/// One Markdown file.
pub(crate) struct Page {
    /// The part of the table of contents that lists it.
    pub(crate) group: String,
    /// Its name in the table of contents.
    pub(crate) title: String,
    /// Its path below `docs/`.
    file: String,
    pub(crate) source: String,
    /// Its sections; computed on first use, because that means parsing the page.
    sections: OnceLock<Vec<Section>>,
}

/// A heading and the plain text up to the next one.
#[derive(Default)]
pub(crate) struct Section {
    /// The heading's element, such as `h2`.
    pub(crate) tag: &'static str,
    pub(crate) heading: String,
    pub(crate) anchor: String,
    text: String,
}

/// A section that contains all words of a query.
pub(crate) struct Hit<'a> {
    pub(crate) page: &'a Page,
    pub(crate) section: &'a Section,
    pub(crate) excerpt: String,
}

impl Manual {
    /// Splits a bundle into pages.
    pub(crate) fn parse(bundle: &str) -> Self {
        let mut fields = bundle.split('\0').map(str::to_owned);
        let mut pages = Vec::new();
        while let (Some(group), Some(title), Some(file), Some(source)) =
            (fields.next(), fields.next(), fields.next(), fields.next())
        {
            pages.push(Page { group, title, file, source, sections: OnceLock::new() });
        }
        Self { pages }
    }

    /// The page at a path of the console.
    pub(crate) fn page(&self, path: &str) -> Option<&Page> {
        self.pages.iter().find(|page| page.path() == path)
    }

    /// The console URL for a relative link in `from`; `None` if its target is not in the manual.
    pub(crate) fn resolve(&self, from: &Page, link: &str) -> Option<String> {
        let (target, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
        if target.is_empty() {
            return Some(format!("{}{fragment}", from.path()));
        }
        let mut segments = Vec::new();
        for segment in from.directory().split('/').chain(target.split('/')) {
            match segment {
                "" | "." => {}
                ".." => {
                    segments.pop()?;
                }
                name => segments.push(name),
            }
        }
        let file = segments.join("/");
        let page = self.pages.iter().find(|page| page.file == file)?;
        Some(format!("{}{fragment}", page.path()))
    }

    /// The sections that contain every word of `query`. Matches in page titles come first, then
    /// those in other headings. `fold` normalizes the case and composition of text that is not ASCII.
    pub(crate) fn search(&self, query: &str, fold: fn(&str) -> String) -> Vec<Hit<'_>> {
        let fold =
            |text: &str| if text.is_ascii() { text.to_ascii_lowercase() } else { fold(text) };
        let query = fold(query);
        let words: Vec<&str> = query.split_whitespace().collect();
        let (mut in_titles, mut in_headings, mut in_text) = (Vec::new(), Vec::new(), Vec::new());
        for page in &self.pages {
            for section in page.sections() {
                let (heading, text) = (fold(&section.heading), fold(&section.text));
                if !words.iter().all(|word| heading.contains(word) || text.contains(word)) {
                    continue;
                }
                let offset = words.iter().find_map(|word| text.find(word)).unwrap_or_default();
                // Folding can shift an offset by a few bytes, which the excerpt's context absorbs.
                let offset = section.text.floor_char_boundary(offset);
                let hit = Hit { page, section, excerpt: excerpt(&section.text, offset) };
                if !words.iter().all(|word| heading.contains(word)) {
                    in_text.push(hit);
                } else if section.tag == "h1" {
                    in_titles.push(hit);
                } else {
                    in_headings.push(hit);
                }
            }
        }
        in_titles.into_iter().chain(in_headings).chain(in_text).collect()
    }
}

impl Page {
    /// Its path in the console. A `README.md` is the `index` of its directory.
    pub(crate) fn path(&self) -> String {
        match self.file.strip_suffix("/README.md") {
            Some(directory) => format!("{PATH}/{directory}/index"),
            None => format!("{PATH}/{}", self.file.trim_end_matches(".md")),
        }
    }

    /// Its directory below `docs/`; empty at the top level.
    fn directory(&self) -> &str {
        self.file.rsplit_once('/').map_or("", |(directory, _)| directory)
    }

    /// Its sections, in order.
    pub(crate) fn sections(&self) -> &[Section] {
        self.sections.get_or_init(|| sections_of(&self.source))
    }
}

fn sections_of(source: &str) -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();
    let mut open_tags = Vec::new();
    for step in markdown::parse(source, &|_| None) {
        match step {
            Step::Open(element) => {
                if markdown::is_heading(element.tag) {
                    sections.push(Section { tag: element.tag, ..Section::default() });
                }
                open_tags.push(element.tag);
            }
            Step::Text(text) => match sections.last_mut() {
                Some(section) if open_tags.contains(&section.tag) => section.heading += &text,
                Some(section) => section.text += &text,
                None => {}
            },
            Step::Close => {
                let ends_block = matches!(open_tags.pop(), Some("p" | "li" | "td" | "th" | "pre"));
                if let Some(section) = sections.last_mut().filter(|_| ends_block) {
                    section.text.push(' ');
                }
            }
        }
    }
    let mut anchors = Anchors::default();
    for section in &mut sections {
        section.anchor = anchors.next(&section.heading);
    }
    sections
}

/// The part of `text` around the byte at `offset`.
fn excerpt(text: &str, offset: usize) -> String {
    let skipped = text[..offset].chars().count().saturating_sub(EXCERPT_LEAD);
    let mut rest = text.trim_end().chars().skip(skipped);
    let shown: String = rest.by_ref().take(EXCERPT_LENGTH).collect();
    let ellipsis = |is_cut| if is_cut { "…" } else { "" };
    format!("{}{shown}{}", ellipsis(skipped > 0), ellipsis(rest.next().is_some()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUNDLE: &str = "\
        Start\0Disks\0drives.md\0# Drives\nKeep a backup.\n## Drive `failure`\nReplace it.\0\
        Packages\0Packages\0packages/README.md\0# Packages\0\
        Packages\0Registries\0packages/packages.md\0# Registries\0\
        Operations\0Operations\0operations/README.md\0# Operations\0\
        Operations\0Configuration\0operations/settings.md\0# Configuration\n## Backup interval\0\
        Operations\0Backup\0operations/backup.md\0# Backup\nCopies a drive to Zürich.\0\
        Reference\0Settings\0reference/settings.md\0# Settings\0";

    #[test]
    fn pages_keep_the_order_groups_and_titles_of_the_bundle() {
        let pages = Manual::parse(BUNDLE).pages;
        let paths: Vec<_> = pages.iter().take(4).map(Page::path).collect();
        let expected = ["drives", "packages/index", "packages/packages", "operations/index"];
        assert_eq!(paths, expected.map(|name| format!("/manual/{name}")));
        assert_eq!([&pages[0].group, &pages[0].title], ["Start", "Disks"]);
    }

    #[test]
    fn a_page_is_found_only_by_its_whole_path() {
        let manual = Manual::parse(BUNDLE);
        let file = |path| manual.page(path).map(|page| page.file.as_str());
        assert_eq!(file("/manual/reference/settings"), Some("reference/settings.md"));
        assert_eq!(file("/manual/packages/index"), Some("packages/README.md"));
        for path in ["/manual", "/manual/", "/manual/settings", "/manual/s3/settings", "/settings"]
        {
            assert_eq!(file(path), None, "{path}");
        }
    }

    #[test]
    fn links_lead_only_to_pages_of_the_manual() {
        let manual = Manual::parse(BUNDLE);
        let page = manual.page("/manual/operations/backup").expect("in the bundle");
        let resolve = |link| manual.resolve(page, link);
        assert_eq!(resolve("../drives.md#a").as_deref(), Some("/manual/drives#a"));
        assert_eq!(resolve("README.md").as_deref(), Some("/manual/operations/index"));
        assert_eq!(resolve("#b").as_deref(), Some("/manual/operations/backup#b"));
        assert_eq!(resolve("../../drives.md"), None);
        assert_eq!(resolve("../decisions/0001.md"), None);
    }

    #[test]
    fn search_needs_all_words_and_prefers_titles_then_headings() {
        let manual = Manual::parse(BUNDLE);
        let anchors = |query| -> Vec<&str> {
            manual
                .search(query, str::to_lowercase)
                .into_iter()
                .map(|hit| hit.section.anchor.as_str())
                .collect()
        };
        assert_eq!(anchors("BACKUP"), ["backup", "backup-interval", "drives"]);
        assert_eq!(anchors("replace failure"), ["drive-failure"]);
        assert_eq!(anchors("ZÜRICH"), ["backup"]);
        assert!(anchors("replace backup").is_empty());
    }

    #[test]
    fn excerpts_are_cut_between_characters() {
        let text = format!("{}needle{}", "é".repeat(100), "é".repeat(300));
        let expected = format!("…{}needle{}…", "é".repeat(40), "é".repeat(134));
        assert_eq!(excerpt(&text, 200), expected);
    }
}

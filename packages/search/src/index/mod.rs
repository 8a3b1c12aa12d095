//! The index of one repository, and changing it.
//!
//! Ids only grow, so postings are only appended to. An update retires the old id and takes a new
//! one; when enough ids are retired, all are renumbered.

mod discover;
mod matching;
mod names;
mod ranking;
mod snapshot;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use serde::{Deserialize, Serialize};

pub use self::discover::Totals;
pub use self::ranking::{Hit, Hits, Page};
use crate::dictionary::{Dictionary, Section};
use crate::document::{Document, Downloads, Metrics, PackedListing};
use crate::query::Field;
use crate::words::{fold_name, is_stop_word, slug, stem, words};

/// The README words of an index are shared out among its packages: 128 each at 100,000.
const README_WORDS: usize = 12_800_000;
const README_WORDS_EACH_MIN: usize = 64;
const README_WORDS_EACH_MAX: usize = 4_000;
/// Longer words in a README are hashes or encoded images.
const README_WORD_BYTES_MAX: usize = 48;
/// The most terms of a package in its description, in its keywords, and for each filter.
const TERMS_MAX: usize = 400;
/// The same for its dependencies, which have several terms each.
const DEPENDENCY_TERMS_MAX: usize = 2_000;
/// An estimate for an entry of `ids` or `categories`, and the allocator's overhead.
const OVERHEAD_BYTES: usize = 64;

/// A full-text index of packages.
#[derive(Default)]
pub struct Index {
    ids: HashMap<Box<str>, usize>,
    /// By id. Queries scan these, so they are small and apart from `entries`.
    rows: Vec<Row>,
    /// By id.
    entries: Vec<Entry>,
    /// The folded names by id, one per line, so that one scan finds a substring in all.
    names: Vec<u8>,
    dictionary: Dictionary,
    categories: BTreeSet<String>,
    /// Of the listings, and of the keys of `ids`.
    listing_bytes: usize,
    category_bytes: usize,
}

struct Row {
    /// Its position in `names`.
    name: Range<usize>,
    /// Where the part after the last slash starts.
    base: usize,
    /// The [first bytes](names::head) of both.
    name_head: u64,
    base_head: u64,
    popularity: u32,
    is_live: bool,
    is_deprecated: bool,
}

#[derive(Default, Serialize, Deserialize)]
struct Entry {
    listing: PackedListing,
    metrics: Metrics,
}

/// The packages of an index that one caller can read. All queries go through this.
#[derive(Clone, Copy)]
pub struct View<'a> {
    index: &'a Index,
    can_read: Option<&'a dyn Fn(&str) -> bool>,
}

impl Index {
    /// Restricts queries to the packages that `can_read` accepts; `None` accepts all.
    pub fn view<'a>(&'a self, can_read: Option<&'a dyn Fn(&str) -> bool>) -> View<'a> {
        View { index: self, can_read }
    }

    /// How many packages it has.
    pub fn packages(&self) -> usize {
        self.ids.len()
    }

    /// An estimate of the memory that it takes.
    pub fn bytes(&self) -> usize {
        let fixed = size_of::<Row>() + size_of::<Entry>() + OVERHEAD_BYTES;
        let texts = self.names.len() + self.listing_bytes + self.category_bytes;
        self.rows.len() * fixed + texts + self.dictionary.bytes()
    }

    /// The memory that the next insertion may allocate at once, besides that of its package.
    pub fn growth_bytes(&self) -> usize {
        self.dictionary.growth_bytes(README_WORDS_EACH_MAX)
    }

    /// Adds or replaces a package. `upcoming` is how many more are about to be added, so that the
    /// first ones do not take more than their share of README words.
    pub fn insert(&mut self, document: &Document, upcoming: usize) {
        let Document { listing, metrics, readme, labels } = document;
        self.remove(&listing.package);
        let id = self.push(Entry { listing: PackedListing::new(listing), metrics: *metrics });
        self.ids.insert(listing.package.as_str().into(), id as usize);
        for category in listing.categories.iter().map(|category| slug(category)) {
            let bytes = category_bytes(&category);
            if self.categories.insert(category) {
                self.category_bytes += bytes;
            }
        }

        let dictionary = &mut self.dictionary;
        let mut counts = [0; 1 << u8::BITS];
        let mut add = |section: Section, term: &str| {
            let count = &mut counts[usize::from(section.number())];
            if *count < terms_max(section) {
                *count += usize::from(dictionary.add(section, term, id));
            }
        };
        for label in labels {
            add(Section::Label(label.field), &slug(&label.value));
        }
        for (field, values) in
            [(Field::Tag, &listing.keywords), (Field::Category, &listing.categories)]
        {
            for value in values {
                add(Section::Label(field), &slug(value));
                for word in words(value) {
                    add(Section::Keywords, stem(&word));
                }
            }
        }
        for word in words(&listing.description).filter(|word| !is_stop_word(word)) {
            add(Section::Description, stem(&word));
        }
        let share = README_WORDS / (self.ids.len() + upcoming);
        let mut remaining = share.clamp(README_WORDS_EACH_MIN, README_WORDS_EACH_MAX);
        for word in readme_words(readme) {
            remaining -= usize::from(dictionary.add(Section::Readme, stem(&word), id));
            if remaining == 0 {
                break;
            }
        }
    }

    /// Removes a package, if it is present.
    pub fn remove(&mut self, package: &str) {
        let Some(id) = self.ids.remove(package) else { return };
        self.rows[id].is_live = false;
        let retired = self.rows.len() - self.ids.len();
        if retired > 16 + self.ids.len() / 4 {
            self.compact();
        }
    }

    /// Updates the downloads of a package, if it is present.
    pub fn set_downloads(&mut self, package: &str, downloads: Downloads) {
        if let Some(&id) = self.ids.get(package) {
            self.entries[id].metrics.downloads = downloads;
            self.rows[id].popularity = popularity(&self.entries[id].metrics);
        }
    }

    fn push(&mut self, entry: Entry) -> u32 {
        let id = u32::try_from(self.rows.len()).expect("memory ends before the ids do");
        let name = fold_name(entry.listing.package());
        let start = self.names.len();
        let base = start + name.rfind('/').map_or(0, |slash| slash + 1);
        self.names.extend(name.bytes().chain(*b"\n"));
        self.rows.push(Row {
            name: start..start + name.len(),
            base,
            name_head: names::head(name.as_bytes()),
            base_head: names::head(&name.as_bytes()[base - start..]),
            popularity: popularity(&entry.metrics),
            is_live: true,
            is_deprecated: entry.metrics.is_deprecated,
        });
        self.listing_bytes += entry.listing.bytes() + entry.listing.package().len();
        self.entries.push(entry);
        id
    }

    fn compact(&mut self) {
        let old = std::mem::take(&mut self.rows).into_iter().zip(std::mem::take(&mut self.entries));
        self.names.clear();
        self.listing_bytes = 0;
        let new_ids: Vec<_> =
            old.map(|(row, entry)| row.is_live.then(|| self.push(entry))).collect();
        for id in self.ids.values_mut() {
            *id = new_ids[*id].expect("only live packages have an id") as usize;
        }
        self.dictionary.renumber(&new_ids);
        let section = Section::Label(Field::Category);
        self.categories.retain(|category| self.dictionary.get(section, category).len() > 0);
        self.count_category_bytes();
    }

    fn count_category_bytes(&mut self) {
        self.category_bytes = self.categories.iter().map(|it| category_bytes(it)).sum();
    }

    fn name(&self, row: &Row) -> &[u8] {
        &self.names[row.name.clone()]
    }
}

impl View<'_> {
    /// Whether a package exists and is readable.
    pub fn contains(&self, package: &str) -> bool {
        self.id(package).is_some()
    }

    fn is_visible(&self, id: usize) -> bool {
        self.index.rows[id].is_live
            && self
                .can_read
                .is_none_or(|can_read| can_read(self.index.entries[id].listing.package()))
    }

    fn id(&self, package: &str) -> Option<usize> {
        self.index.ids.get(package).copied().filter(|id| self.is_visible(*id))
    }
}

fn terms_max(section: Section) -> usize {
    match section {
        Section::Label(Field::Depends | Field::LocalDependency) => DEPENDENCY_TERMS_MAX,
        _ => TERMS_MAX,
    }
}

fn category_bytes(category: &str) -> usize {
    category.len() + OVERHEAD_BYTES
}

/// What downloads and stars add to a score. It is logarithmic, so it decides only between matches
/// of similar quality.
fn popularity(metrics: &Metrics) -> u32 {
    let bits = |count: u64| count.saturating_add(1).ilog2();
    2 * bits(metrics.downloads.total) + bits(metrics.downloads.recent) + 3 * bits(metrics.stars)
}

/// Skips URLs: badges would use up the word limit, and every README would match `http`.
fn readme_words(readme: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let parts =
        readme.split(|c: char| c.is_whitespace() || matches!(c, '(' | ')' | '<' | '>' | '"'));
    let prose = parts.filter(|part| {
        part.split_once(':')
            .is_none_or(|(scheme, rest)| scheme != "data" && !rest.starts_with("//"))
    });
    prose.flat_map(words).filter(|word| word.len() <= README_WORD_BYTES_MAX && !is_stop_word(word))
}

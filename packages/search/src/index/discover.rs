//! Questions other than searches: similar packages, categories and totals.

use std::collections::{BTreeMap, BTreeSet};

use super::View;
use super::ranking::{Best, Candidate, Hit, Page};
use crate::dictionary::Section;
use crate::postings::Postings;
use crate::query::Field;
use crate::words::{slug, stem, words};

/// How many words of a name and description are compared.
const COMPARED_WORDS: usize = 24;

/// Sums over the readable packages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// Their number.
    pub packages: usize,
    /// Their versions.
    pub versions: usize,
    /// The users who maintain one.
    pub maintainers: usize,
    /// Their downloads.
    pub downloads: u64,
}

impl View<'_> {
    /// Packages that share keywords, categories or words of the description with this one. Rare
    /// ones count more. Deprecated packages are not recommended.
    pub fn related(&self, package: &str, limit: usize) -> Vec<Hit> {
        let index = self.index;
        let Some(own_id) = self.id(package) else { return Vec::new() };
        let listing = index.entries[own_id].listing.unpack();
        let mut similarity = vec![0; index.rows.len()];
        let mut add = |section, term: &str, weight: u32| {
            let postings = index.dictionary.get(section, term);
            let rarity = 1 + (index.rows.len() / postings.len().max(1)).ilog2();
            postings.for_each(|id| similarity[id] += weight * rarity);
        };
        for keyword in &listing.keywords {
            add(Section::Label(Field::Tag), &slug(keyword), 6);
        }
        for category in &listing.categories {
            add(Section::Label(Field::Category), &slug(category), 3);
        }
        let base_name = package.rsplit('/').next().unwrap_or(package);
        let own_words = words(base_name).chain(words(&listing.description)).take(COMPARED_WORDS);
        for word in own_words.collect::<BTreeSet<_>>() {
            add(Section::Description, stem(&word), 1);
        }
        let mut best = Best::new(index, Page { limit, ..Page::default() });
        for (id, row) in index.rows.iter().enumerate() {
            if similarity[id] > 0 && id != own_id && !row.is_deprecated {
                let rank = (u64::from(similarity[id]) << 32) | u64::from(row.popularity);
                best.offer(Candidate { id, score: 0, rank }, || self.is_visible(id));
            }
        }
        best.finish()
    }

    /// How many readable packages each category has, if it has any.
    pub fn categories(&self) -> BTreeMap<&str, usize> {
        let visible = self.visible_ids();
        let counts = self.index.categories.iter().map(|category| {
            let postings = self.index.dictionary.get(Section::Label(Field::Category), category);
            (category.as_str(), count(postings, &visible))
        });
        counts.filter(|(_, count)| *count > 0).collect()
    }

    /// Sums over the readable packages.
    pub fn totals(&self) -> Totals {
        let visible = self.visible_ids();
        let maintainers =
            self.index.dictionary.starting_with(Section::Label(Field::Maintainer), "");
        let maintainers = maintainers.filter(|postings| count(postings, &visible) > 0).count();
        let mut totals = Totals { maintainers, ..Totals::default() };
        for (entry, _) in
            self.index.entries.iter().zip(visible).filter(|(_, is_visible)| *is_visible)
        {
            totals.packages += 1;
            totals.versions = totals.versions.saturating_add(entry.metrics.versions);
            totals.downloads = totals.downloads.saturating_add(entry.metrics.downloads.total);
        }
        totals
    }

    fn visible_ids(&self) -> Vec<bool> {
        (0..self.index.rows.len()).map(|id| self.is_visible(id)).collect()
    }
}

fn count(postings: &Postings, visible: &[bool]) -> usize {
    let mut count = 0;
    postings.for_each(|id| count += usize::from(visible[id]));
    count
}

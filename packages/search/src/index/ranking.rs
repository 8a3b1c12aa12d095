//! Orders matches and selects a page, without sorting all of them.

use std::cmp::Ordering;

use coffer_package_types::SearchSort;

use super::names::Prefix;
use super::{Index, View};
use crate::document::{Listing, Metrics};
use crate::query::Query;
use crate::words::fold_name;

/// Suggestions inside names are chosen from this many, so that a common syllable is no slower.
const SUBSTRING_CANDIDATES: usize = 200;
/// Ids are often in the order of names or times. Visited in that order, each could be the best so
/// far, which is the slow case. So one of every so many is visited first.
const SAMPLE_STEP: usize = 64;

/// Which results to return.
#[derive(Clone, Copy, Debug, Default)]
pub struct Page {
    /// Their order.
    pub order: SearchSort,
    /// Whether to reverse it.
    pub reverse: bool,
    /// How many to skip.
    pub offset: usize,
    /// How many to return.
    pub limit: usize,
}

/// A package that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    /// Its texts.
    pub listing: Listing,
    /// Its numbers.
    pub metrics: Metrics,
    /// Its relevance to the query; 0 without one.
    pub score: u32,
    /// The value that it was sorted by, for merging the results of several indexes.
    pub rank: u64,
}

/// A page of results.
#[derive(Debug, PartialEq, Eq)]
pub struct Hits {
    /// The results on the page.
    pub hits: Vec<Hit>,
    /// How many readable packages match.
    pub total: usize,
}

#[derive(Clone, Copy)]
pub(super) struct Candidate {
    pub(super) id: usize,
    pub(super) score: u32,
    pub(super) rank: u64,
}

impl View<'_> {
    /// The packages that match a query.
    pub fn search(&self, query: &Query, page: Page) -> Hits {
        let index = self.index;
        let mut best = Best::new(index, page);
        let mut total = 0;
        let prefix = Prefix::new(&query.name);
        let scores = index.scores(query);
        let sample = (0..scores.len()).step_by(SAMPLE_STEP);
        for id in sample.chain((0..scores.len()).filter(|id| id % SAMPLE_STEP != 0)) {
            let words_score = scores[id];
            if words_score == 0 || !self.is_visible(id) {
                continue;
            }
            total += 1;
            let score = u32::from(words_score) + prefix.bonus(index, &index.rows[id]);
            let candidate = index.by_relevance(id, score);
            let metrics = &index.entries[id].metrics;
            let rank = match page.order {
                SearchSort::Relevance if query.words.is_empty() => candidate.score.into(),
                SearchSort::Relevance => candidate.rank,
                SearchSort::Downloads => metrics.downloads.total,
                SearchSort::Trending => metrics.downloads.recent,
                SearchSort::Stars => metrics.stars,
                SearchSort::Updated => metrics.updated,
                SearchSort::Created => metrics.created,
                SearchSort::Name => 0,
            };
            best.offer(Candidate { rank, ..candidate }, || true);
        }
        Hits { hits: best.finish(), total }
    }

    /// The packages whose names start with a text, with or without their namespace; then those
    /// whose names contain it.
    pub fn suggest(&self, text: &str, limit: usize) -> Vec<Hit> {
        let index = self.index;
        let text = fold_name(text.trim());
        let prefix = Prefix::new(&text);
        let mut best = Best::new(index, Page { limit, ..Page::default() });
        for (id, row) in index.rows.iter().enumerate() {
            let bonus = prefix.bonus(index, row);
            if bonus > 0 {
                best.offer(index.by_relevance(id, bonus), || self.is_visible(id));
            }
        }
        let mut hits = best.finish();
        if hits.len() < limit && !text.is_empty() {
            let mut best = Best::new(index, Page { limit: limit - hits.len(), ..Page::default() });
            let mut previous = None;
            let inside = index.find_in_names(&text).filter(|found| {
                previous.replace(found.id) != Some(found.id)
                    && prefix.bonus(index, &index.rows[found.id]) == 0
                    && self.is_visible(found.id)
            });
            for found in inside.take(SUBSTRING_CANDIDATES.max(limit)) {
                best.offer(index.by_relevance(found.id, found.score.into()), || true);
            }
            hits.extend(best.finish());
        }
        hits
    }

    /// A package by its canonical name.
    pub fn get(&self, package: &str) -> Option<Hit> {
        self.id(package).map(|id| self.index.hit(Candidate { id, score: 0, rank: 0 }))
    }
}

impl Index {
    /// Adds popularity to a score. Of equal scores, the shorter name is the closer match.
    fn by_relevance(&self, id: usize, score: u32) -> Candidate {
        let row = &self.rows[id];
        let score = (score + row.popularity) >> u32::from(row.is_deprecated);
        let brevity = 255_usize.saturating_sub(row.name.end - row.base) as u64;
        Candidate { id, score, rank: (u64::from(score) << 8) | brevity }
    }

    #[inline]
    fn compare(&self, a: &Candidate, b: &Candidate, reverse: bool) -> Ordering {
        let head = |id: usize| self.rows[id].name_head;
        let ordering = b.rank.cmp(&a.rank).then_with(|| head(a.id).cmp(&head(b.id)));
        let ordering = ordering.then_with(|| self.compare_names(a.id, b.id));
        if reverse { ordering.reverse() } else { ordering }
    }

    fn compare_names(&self, a: usize, b: usize) -> Ordering {
        let package = |id: usize| self.entries[id].listing.package();
        self.name(&self.rows[a])
            .cmp(self.name(&self.rows[b]))
            .then_with(|| package(a).cmp(package(b)))
    }

    fn hit(&self, Candidate { id, score, rank }: Candidate) -> Hit {
        let entry = &self.entries[id];
        Hit { listing: entry.listing.unpack(), metrics: entry.metrics, score, rank }
    }
}

/// Keeps the best candidates up to the end of a page.
pub(super) struct Best<'a> {
    index: &'a Index,
    page: Page,
    kept: Vec<Candidate>,
    /// The best candidate that was dropped. Worse ones need no look.
    cutoff: Option<Candidate>,
}

impl<'a> Best<'a> {
    pub(super) fn new(index: &'a Index, page: Page) -> Self {
        Self { index, page, kept: Vec::new(), cutoff: None }
    }

    /// `is_eligible` may be slow, and is called only if the candidate is good enough.
    #[inline]
    pub(super) fn offer(&mut self, candidate: Candidate, is_eligible: impl FnOnce() -> bool) {
        let is_better = |cutoff| self.index.compare(&candidate, cutoff, self.page.reverse).is_lt();
        if self.cutoff.as_ref().is_none_or(is_better) && is_eligible() {
            self.keep(candidate);
        }
    }

    fn keep(&mut self, candidate: Candidate) {
        let compare = |a: &_, b: &_| self.index.compare(a, b, self.page.reverse);
        self.kept.push(candidate);
        let end = self.page.offset.saturating_add(self.page.limit);
        if self.kept.len() / 4 > end {
            self.cutoff = Some(*self.kept.select_nth_unstable_by(end, compare).1);
            self.kept.truncate(end);
        }
    }

    pub(super) fn finish(self) -> Vec<Hit> {
        let Self { index, page, mut kept, .. } = self;
        let compare = |a: &_, b: &_| index.compare(a, b, page.reverse);
        if page.offset >= kept.len() {
            return Vec::new();
        }
        kept.select_nth_unstable_by(page.offset, compare);
        let mut rest = &mut kept[page.offset..];
        if page.limit < rest.len() {
            rest = rest.select_nth_unstable_by(page.limit, compare).0;
        }
        rest.sort_unstable_by(compare);
        rest.iter().map(|candidate| index.hit(*candidate)).collect()
    }
}

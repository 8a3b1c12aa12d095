//! Decides which packages match a query, and how well.
//!
//! A word scores by the best place where a package has it. Scores depend on no other package, so
//! they can be compared across repositories and reveal nothing about unreadable packages.

use memchr::memmem::Finder;

use super::Index;
use crate::dictionary::Section;
use crate::postings::Postings;
use crate::query::Query;
use crate::words::stem;

const NAME_WORD: u16 = 600;
const NAME_WORD_START: u16 = 400;
const NAME_SUBSTRING: u16 = 320;
const KEYWORD: u16 = 300;
const DESCRIPTION: u16 = 200;
const README: u16 = 50;
/// Shorter prefixes would match too many unrelated words.
const PREFIX_BYTES_MIN: usize = 3;

pub(super) struct NameMatch {
    pub(super) id: usize,
    pub(super) score: u16,
}

impl Index {
    /// The score of each id, including retired ones; 0 if it does not match.
    pub(super) fn scores(&self, query: &Query) -> Vec<u16> {
        let mut scores = self.scores_of_all(&query.words);
        for words in &query.excluded {
            retain(&mut scores, &self.scores_of_all(words), false);
        }
        for filter in &query.filters {
            let mut matches = vec![0; scores.len()];
            for value in &filter.values {
                raise(&mut matches, self.dictionary.get(Section::Label(filter.field), value), 1);
            }
            retain(&mut scores, &matches, !filter.is_negated);
        }
        scores
    }

    fn scores_of_all(&self, words: &[String]) -> Vec<u16> {
        let mut scores = vec![1_u16; self.rows.len()];
        for word in words {
            for (score, more) in scores.iter_mut().zip(self.word_scores(word)) {
                *score = if *score == 0 || more == 0 { 0 } else { score.saturating_add(more) };
            }
        }
        scores
    }

    fn word_scores(&self, word: &str) -> Vec<u16> {
        let mut scores = vec![0; self.rows.len()];
        for NameMatch { id, score } in self.find_in_names(word) {
            scores[id] = score.max(scores[id]);
        }
        raise(&mut scores, self.dictionary.get(Section::Readme, stem(word)), README);
        for (section, score) in [(Section::Keywords, KEYWORD), (Section::Description, DESCRIPTION)]
        {
            let whole = self.dictionary.get(section, stem(word));
            raise(&mut scores, whole, score);
            if word.len() >= PREFIX_BYTES_MIN {
                let longer = self.dictionary.starting_with(section, word);
                for postings in longer.filter(|postings| !std::ptr::eq(*postings, whole)) {
                    raise(&mut scores, postings, score / 2);
                }
            }
        }
        scores
    }

    /// The first occurrence in each namespace and in each base name, in the order of ids.
    /// The text must not be empty.
    pub(super) fn find_in_names(&self, text: &str) -> impl Iterator<Item = NameMatch> {
        let finder = Finder::new(text);
        let is_boundary = |at: usize| !self.names[at].is_ascii_alphabetic();
        let mut id = 0;
        let mut from = 0;
        std::iter::from_fn(move || {
            let at = from + finder.find(&self.names[from..])?;
            while self.rows[id].name.end < at {
                id += 1;
            }
            let row = &self.rows[id];
            let score = match (at == 0 || is_boundary(at - 1), is_boundary(at + text.len())) {
                (true, true) => NAME_WORD,
                (true, false) => NAME_WORD_START,
                (false, _) => NAME_SUBSTRING,
            };
            let is_in_namespace = at < row.base;
            from = if is_in_namespace { row.base } else { row.name.end + 1 };
            Some(NameMatch { id, score: if is_in_namespace { score / 3 } else { score } })
        })
    }
}

fn raise(scores: &mut [u16], postings: &Postings, score: u16) {
    postings.for_each(|id| scores[id] = score.max(scores[id]));
}

fn retain(scores: &mut [u16], matches: &[u16], must_match: bool) {
    for (score, matched) in scores.iter_mut().zip(matches) {
        *score *= u16::from((*matched > 0) == must_match);
    }
}

//! An index as bytes, which load much faster than its documents are indexed.
//!
//! In postcard: the layout, the entries by id, the dictionary and the categories.

use super::{Entry, Index};
use crate::dictionary::{Dictionary, hash};

/// Raise the number with any change to the stored types, or to the terms that a document gets. It is
/// hashed because terms are, and another compiler version may have another hash function.
fn layout() -> u64 {
    hash(b"search index 3")
}

impl Index {
    /// Appends the index, without its download counts.
    pub fn encode(&self, mut bytes: Vec<u8>) -> Vec<u8> {
        let entries = self.rows.iter().zip(&self.entries);
        let entries: Vec<_> = entries.map(|(row, entry)| row.is_live.then_some(entry)).collect();
        postcard::to_extend(&(layout(), entries, &self.dictionary, &self.categories), &mut bytes)
            .expect("all lengths are known");
        bytes
    }

    /// `None` for another layout, and for malformed bytes.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (_, bytes) =
            postcard::take_from_bytes::<u64>(bytes).ok().filter(|it| it.0 == layout())?;
        let (entries, dictionary, categories): (Vec<Option<Entry>>, Dictionary, _) =
            postcard::from_bytes(bytes).ok()?;
        let dictionary = dictionary.validated(entries.len())?;
        let mut index = Self { dictionary, categories, ..Self::default() };
        index.count_category_bytes();
        index.ids.reserve(entries.len());
        index.rows.reserve(entries.len());
        index.entries.reserve(entries.len());
        for (id, entry) in entries.into_iter().enumerate() {
            if let Some(Entry { listing, .. }) = &entry
                && (!listing.is_valid() || index.ids.insert(listing.package().into(), id).is_some())
            {
                return None;
            }
            // Postings may still name a retired id, so it keeps its place.
            let is_live = entry.is_some();
            index.push(entry.unwrap_or_default());
            index.rows[id].is_live = is_live;
        }
        Some(index)
    }
}

//! When each item has changed at this site, and which changes of the other site were merged.
//!
//! Each item has a `site-ledger` document with the JSON of the item and its [`Record`], named by the
//! item's digest. The record of a removed item stays as a tombstone.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use coffer_access::documents;
use coffer_access::record::site::SITE_LEDGER;
use coffer_storage_engine::documents::{Document, PutDocument};
use serde::{Deserialize, Serialize};

use super::items::{Item, State, States, digest};
use crate::sites::protocol;

/// Stands for the digest of an item that does not exist.
const ABSENT: u64 = 0;
/// The changes that are remembered of an item.
const CHANGES_MAX: usize = 8;
/// A site that is rolled back past more removals does not learn of the oldest.
const TOMBSTONES_MAX: usize = 100_000;
/// The items are compared in so many parts.
const PARTS: usize = 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Change {
    /// Random, because all changes during a conflict have one position.
    id: u64,
    /// Of the state after it.
    digest: u64,
    position: u64,
    /// Whether it repeats the other site's change with this ID. Only a site that has lost that change
    /// takes it back.
    is_merged: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Record {
    /// Oldest first.
    changes: Vec<Change>,
    /// The IDs of the other site's last changes that were merged, with or without an effect.
    seen: Vec<u64>,
}

/// An item as one site tells the other about it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Remote {
    pub(super) item: Item,
    pub(super) state: Option<State>,
    last: Change,
    /// The site's own change, if the last one is merged.
    earlier: Option<Change>,
}

/// A part of the primary's ledger, for its standby. Sections show only the result of changes, and so
/// none that was undone between two rounds.
#[derive(Default, Serialize, Deserialize)]
pub struct Stamps {
    /// Items, with the digest and the position of their last change.
    changes: Vec<(Item, u64, u64)>,
    /// The standby has the changes of objects that preceded the changes up to this position.
    released: Option<u64>,
}

impl Stamps {
    /// Tells whether an item may take this state without waiting for objects.
    pub(super) fn released(&self) -> impl Fn(&Item, Option<&State>) -> bool + '_ {
        let due = self.changes.iter().filter(|(_, _, position)| Some(*position) <= self.released);
        let due: BTreeMap<&Item, u64> = due.map(|(item, digest, _)| (item, *digest)).collect();
        move |item: &Item, state: Option<&State>| {
            due.get(item).is_some_and(|it| *it == state.map_or(ABSENT, State::digest))
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Ledger {
    records: BTreeMap<Item, Record>,
    /// The items whose documents are outdated.
    unsaved: BTreeSet<Item>,
}

impl Record {
    fn digest(&self) -> u64 {
        self.changes.last().map_or(ABSENT, |last| last.digest)
    }

    fn position(&self) -> u64 {
        self.changes.last().map_or(0, |last| last.position)
    }

    fn last_own(&self) -> Option<usize> {
        self.changes.iter().rposition(|it| !it.is_merged)
    }

    fn push(&mut self, change: Change) {
        self.changes.push(change);
        if self.changes.len() > CHANGES_MAX {
            // A fork cannot lie between two changes with one position.
            let spare = (0..CHANGES_MAX).filter(|at| Some(*at) != self.last_own());
            let is_needed =
                |at: &usize| self.changes[*at].position != self.changes[at + 1].position;
            let at = spare.min_by_key(is_needed).expect("only one change has to stay");
            self.changes.remove(at);
        }
    }

    /// Whether this item's state takes a change of the other site into account.
    fn covers(&self, theirs: Change, fork: u64) -> bool {
        let mut ids = self.changes.iter().map(|it| &it.id).chain(&self.seen);
        if ids.any(|id| *id == theirs.id) {
            return true;
        }
        // A standby stores a mark before its settings, so it may lack a change from before the fork.
        let was_there_at_fork = match self.changes.iter().rfind(|it| it.position <= fork) {
            Some(own) => own.digest == theirs.digest || own.position > theirs.position,
            None => theirs.digest == ABSENT && self.changes.len() < CHANGES_MAX,
        };
        let came_later =
            |own: &Change| own.digest == theirs.digest && own.position >= theirs.position;
        theirs.position <= fork && (was_there_at_fork || self.changes.iter().any(came_later))
    }
}

/// The name of an item's document.
pub(super) fn name_of(item: &Item) -> String {
    format!("{:.32}", protocol::digest_of(&protocol::encode(item)))
}

fn part_of(item: &Item) -> usize {
    usize::try_from(digest(item) % PARTS as u64).expect("it is less than a usize")
}

impl Ledger {
    /// The item of a document that does not decode is stamped again.
    pub(super) fn read(stored: &[Document]) -> Self {
        let records = stored.iter().filter_map(|it| serde_json::from_slice(&it.bytes).ok());
        Self { records: records.collect(), unsaved: BTreeSet::new() }
    }

    /// The writes that store what has changed.
    pub(super) fn save(&mut self) -> Vec<PutDocument> {
        let put = |item: Item| {
            let name = name_of(&item);
            match self.records.get(&item) {
                Some(it) => {
                    documents::write(SITE_LEDGER, name, protocol::encode(&(&item, it)).into())
                }
                None => documents::remove(SITE_LEDGER, name),
            }
        };
        std::mem::take(&mut self.unsaved).into_iter().map(put).collect()
    }

    /// Whether an item exists, or has existed.
    pub(super) fn has_had(&self, item: &Item) -> bool {
        self.records.get(item).is_some_and(|record| !record.changes.is_empty())
    }

    /// The items that exist, and may have existed at this position.
    pub(super) fn had_by(&self, position: u64) -> impl Iterator<Item = &Item> {
        let existed = move |record: &Record| {
            let then = record.changes.iter().rfind(|it| it.position <= position);
            then.map_or(record.changes.len() >= CHANGES_MAX, |it| it.digest != ABSENT)
        };
        let all = self.records.iter();
        all.filter(move |(_, it)| it.digest() != ABSENT && existed(it)).map(|(item, _)| item)
    }

    /// Records what differs from `states` as a change of this site, with a random `id`.
    pub(super) fn stamp(&mut self, states: &States, position: u64, id: u64) {
        let position = if self.records.is_empty() { 0 } else { position };
        // Those are positions of a history that this site has left.
        for (item, record) in self.records.iter_mut().filter(|(_, it)| it.position() > position) {
            for change in &mut record.changes {
                change.position = change.position.min(position);
            }
            self.unsaved.insert(item.clone());
        }
        self.record(states, |_, digest| Change { id, digest, position, is_merged: false });
        let removed = self.records.iter().filter(|(_, record)| record.digest() == ABSENT);
        let mut removed: Vec<_> =
            removed.map(|(item, it)| (Reverse(it.position()), item)).collect();
        removed.sort_unstable();
        let old = removed.into_iter().skip(TOMBSTONES_MAX).filter(|(at, _)| at.0 < position);
        for item in old.map(|(_, item)| item.clone()).collect::<Vec<_>>() {
            self.records.remove(&item);
            self.unsaved.insert(item);
        }
    }

    /// The last changes that were made at `from` or later, or that are `released`.
    pub(super) fn stamps(&self, from: u64, released: Option<u64>) -> Stamps {
        let all = self.records.iter().filter_map(|(item, it)| Some((item, it.changes.last()?)));
        let wanted = all.filter(|(_, it)| it.position >= from || Some(it.position) <= released);
        let changes = wanted.map(|(item, it)| (item.clone(), it.digest, it.position)).collect();
        Stamps { changes, released }
    }

    /// Records, with a random `id`, the primary's changes at these `positions` that have led to a state which this
    /// site had already. A primary that is rolled back to the state in between then gets them as news.
    pub(super) fn learn(&mut self, stamps: &Stamps, positions: RangeInclusive<u64>, id: u64) {
        for (item, digest, position) in &stamps.changes {
            let (digest, position) = (*digest, *position);
            let own = self.records.get(item).map_or((ABSENT, 0), |it| (it.digest(), it.position()));
            if own.0 == digest && own.1 < position && positions.contains(&position) {
                let change = Change { id, digest, position, is_merged: false };
                self.records.entry(item.clone()).or_default().push(change);
                self.unsaved.insert(item.clone());
            }
        }
    }

    /// Records that merging `news` has resulted in `states`, and returns the items that it has changed.
    pub(super) fn stamp_merge(
        &mut self,
        news: &[Remote],
        states: &States,
        position: u64,
    ) -> Vec<Item> {
        let Some(newest) = news.iter().map(|it| it.last).max_by_key(|it| it.position) else {
            return Vec::new();
        };
        let ids: BTreeMap<_, _> = news.iter().map(|it| (&it.item, it.last.id)).collect();
        for Remote { item, last, earlier, .. } in news {
            let record = self.records.entry(item.clone()).or_default();
            record.seen = earlier.iter().chain([last]).map(|it| it.id).collect();
            // The other site forgets the IDs of its older changes.
            if let Some(merged) = record.changes.last_mut().filter(|it| it.is_merged) {
                merged.id = last.id;
            }
            self.unsaved.insert(item.clone());
        }
        self.record(states, |item, digest| {
            // An item may have changed only because it depends on another.
            let id = ids.get(item).copied().unwrap_or(newest.id);
            Change { id, digest, position, is_merged: true }
        })
    }

    fn record(&mut self, states: &States, change: impl Fn(&Item, u64) -> Change) -> Vec<Item> {
        let removed = self.records.keys().filter(|item| !states.contains_key(*item));
        let all = states.iter().map(|(item, state)| (item, state.digest()));
        let differs = |(item, digest): &(&Item, u64)| {
            self.records.get(*item).map_or(ABSENT, Record::digest) != *digest
        };
        let changed = all.chain(removed.map(|item| (item, ABSENT))).filter(differs);
        let changed: Vec<_> = changed.map(|(item, digest)| (item.clone(), digest)).collect();
        for (item, digest) in &changed {
            self.records.entry(item.clone()).or_default().push(change(item, *digest));
            self.unsaved.insert(item.clone());
        }
        changed.into_iter().map(|(item, _)| item).collect()
    }

    /// A digest of each part of the items that exist.
    pub(super) fn parts(&self) -> Vec<u64> {
        let mut parts = vec![0; PARTS];
        for (item, record) in self.records.iter().filter(|(_, it)| it.digest() != ABSENT) {
            parts[part_of(item)] ^= digest(&(item, record.digest()));
        }
        parts
    }

    /// What a site with these [parts](Self::parts) may have to merge, in order. That includes equal items
    /// which have changed since the fork, so that it can grant them again afterwards.
    pub(super) fn offer<'a>(
        &'a self,
        states: &'a States,
        parts: &'a [u64],
        fork: u64,
    ) -> impl Iterator<Item = Remote> + 'a {
        let own = self.parts();
        self.records.iter().filter_map(move |(item, record)| {
            let (last, part) = (*record.changes.last()?, part_of(item));
            let earlier = record.last_own().filter(|_| last.is_merged).map(|at| record.changes[at]);
            (last.position > fork || own.get(part) != parts.get(part)).then(|| Remote {
                item: item.clone(),
                state: states.get(item).cloned(),
                last,
                earlier,
            })
        })
    }

    /// Keeps the items that have a change which this site has not taken into account.
    pub(super) fn keep_news(&self, offered: &mut Vec<Remote>, fork: u64) {
        let own = self.records.values().flat_map(|record| &record.changes);
        let own: BTreeSet<_> = own.filter(|it| !it.is_merged).map(|it| it.id).collect();
        let unknown = Record::default();
        offered.retain(|Remote { item, last, earlier, .. }| {
            let record = self.records.get(item).unwrap_or(&unknown);
            let earlier = earlier.iter().filter(|_| last.position > fork);
            earlier.chain([last]).any(|it| !own.contains(&it.id) && !record.covers(*it, fork))
        });
    }
}

#[cfg(test)]
mod tests;

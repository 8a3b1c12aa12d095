//! Iterates over the paths below a prefix, merging stored objects with uncommitted writes.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use bytes::Bytes;
use coffer_storage_engine::object::ETag;

use super::budget::IoBudget;
use crate::failure::Failure;
use crate::store::{Entry, EntryPage, Reader};

/// The most entries of one listing.
const PAGE_MAX: usize = 1_000;

/// Uncommitted writes by path. `None` is a deletion.
pub(super) type Overlay = BTreeMap<String, Option<Bytes>>;

/// What range reads have seen, so that a serializable transaction can check it at commit.
#[derive(Default)]
pub(super) struct Trace {
    listings: Vec<Listing>,
    /// Whether an object changed between its listing and its read.
    is_torn: bool,
}

struct Listing {
    prefix: String,
    after: Option<String>,
    limit: usize,
    page: EntryPage,
}

impl Trace {
    pub(super) fn is_empty(&self) -> bool {
        self.listings.is_empty()
    }

    /// Whether every listing still gives the same objects.
    pub(super) async fn holds(&self, reader: &Reader) -> Result<bool, Failure> {
        for Listing { prefix, after, limit, page } in &self.listings {
            if reader.entries((prefix, ""), after.as_deref(), *limit).await? != *page {
                return Ok(false);
            }
        }
        Ok(!self.is_torn)
    }
}

/// Where a walk reads.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) reader: &'a Reader,
    pub(super) overlay: Option<&'a Overlay>,
    pub(super) budget: Option<&'a IoBudget>,
}

impl Source<'_> {
    pub(super) fn spend(&self) -> Result<(), Failure> {
        self.budget.map_or(Ok(()), |budget| budget.spend(1))
    }
}

/// A path that a walk has reached.
pub(super) struct Item {
    /// The path without the walk's prefix.
    pub(super) name: String,
    /// `None` for an uncommitted write.
    listed: Option<ETag>,
}

/// An ascending iteration. It is charged for its listings; the caller charges for what it reads.
pub(super) struct Walk<'a> {
    source: Source<'a>,
    trace: Option<&'a mut Trace>,
    prefix: String,
    /// The last name that was returned or skipped.
    position: Option<String>,
    listed: VecDeque<Entry>,
    /// The name after which the next listing begins.
    listed_to: Option<String>,
    has_listed_all: bool,
    page_size: usize,
}

impl<'a> Walk<'a> {
    /// `expected` is how many items the caller will probably take.
    pub(super) fn new(source: Source<'a>, prefix: String, expected: usize) -> Self {
        Self {
            source,
            trace: None,
            prefix,
            position: None,
            listed: VecDeque::new(),
            listed_to: None,
            has_listed_all: false,
            page_size: expected.clamp(1, PAGE_MAX),
        }
    }

    pub(super) fn traced(self, trace: Option<&'a mut Trace>) -> Self {
        Self { trace, ..self }
    }

    /// Skips every name up to and including this one. It never moves backward.
    pub(super) fn seek(&mut self, after: &str) {
        let skipped = self.listed.iter().take_while(|entry| entry.path.as_str() <= after).count();
        self.listed.drain(..skipped);
        for mark in [&mut self.position, &mut self.listed_to] {
            if mark.as_deref() < Some(after) {
                *mark = Some(after.to_owned());
            }
        }
    }

    pub(super) async fn next(&mut self) -> Result<Option<Item>, Failure> {
        loop {
            while self.listed.is_empty() && !self.has_listed_all {
                self.list().await?;
            }
            let stored = self.listed.front().map(|entry| entry.path.as_str());
            match self.next_write().filter(|(name, _)| stored.is_none_or(|stored| *name <= stored))
            {
                Some((name, bytes)) => {
                    self.seek(name);
                    if bytes.is_some() {
                        return Ok(Some(Item { name: name.to_owned(), listed: None }));
                    }
                }
                None => {
                    let Some(Entry { path, etag }) = self.listed.pop_front() else {
                        return Ok(None);
                    };
                    self.position = Some(path.clone());
                    return Ok(Some(Item { name: path, listed: Some(etag) }));
                }
            }
        }
    }

    /// The bytes of an item; `None` if it was deleted since it was listed.
    pub(super) async fn read(&mut self, item: &Item) -> Result<Option<Bytes>, Failure> {
        let path = [self.prefix.as_str(), &item.name].concat();
        if let Some(written) = self.source.overlay.and_then(|overlay| overlay.get(&path)) {
            return Ok(written.clone());
        }
        let stored = self.source.reader.read(&path).await?;
        if let Some(trace) = &mut self.trace {
            trace.is_torn |= stored.as_ref().map(|(_, info)| &info.etag) != item.listed.as_ref();
        }
        Ok(stored.map(|(bytes, _)| bytes))
    }

    /// The first uncommitted write after the position.
    fn next_write(&self) -> Option<(&'a str, &'a Option<Bytes>)> {
        let overlay = self.source.overlay?;
        let start = match &self.position {
            Some(position) => Bound::Excluded([self.prefix.as_str(), position].concat()),
            None => Bound::Included(self.prefix.clone()),
        };
        let (path, bytes) = overlay.range((start, Bound::Unbounded)).next()?;
        Some((path.strip_prefix(&self.prefix)?, bytes))
    }

    async fn list(&mut self) -> Result<(), Failure> {
        self.source.spend()?;
        let (after, limit) = (self.listed_to.take(), self.page_size);
        if after.is_some() {
            // Cached objects are always ready, so a long walk would otherwise keep its thread.
            coffer_http_common::yield_now().await;
        }
        let page = self.source.reader.entries((&self.prefix, ""), after.as_deref(), limit).await?;
        if let Some(trace) = &mut self.trace {
            let (prefix, page) = (self.prefix.clone(), page.clone());
            trace.listings.push(Listing { prefix, after, limit, page });
        }
        self.has_listed_all = page.next.is_none();
        self.listed_to = page.next;
        self.listed = page.entries.into();
        self.page_size = (2 * limit).min(PAGE_MAX);
        Ok(())
    }
}

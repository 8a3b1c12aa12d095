//! The index of one repository, and bringing it up to date.
//!
//! Every step leaves the catalog consistent, so if a request is cancelled during the first build,
//! the next one continues it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coffer_package_search::{Document, Downloads, Hit, Index};
use coffer_package_types::SearchHit;
use coffer_storage_engine::object::ETag;
use coffer_types::Timestamp;
use futures::future::join_all;

use super::budget::Claim;
use super::curation::Curation;
use super::document::{self, Loaded, Stamp};
use crate::changes::Changes;
use crate::failure::Failure;
use crate::record::RECORDS;
use crate::store::{Reader, RepositoryCaller};
use crate::usage::{Counts, Totals};

/// Copying download counts takes a pass over all packages. So they may be a second old for every
/// so many packages, and smaller repositories are always current.
const PACKAGES_PER_SECOND_OF_DELAY: usize = 10_000;
/// An estimate for an entry of `stamps` or `name_only`.
const STAMP_BYTES: usize = 72;
/// After a start the records are not cached, and a drive serves several reads faster together.
const CONCURRENT_READS: usize = 16;

/// A package's stored object, compared with the one that was indexed.
enum Read {
    Unchanged,
    /// `None` if the package is gone.
    Changed(Option<Box<Loaded>>),
}

pub(super) type Stamps = BTreeMap<Box<str>, Stamp>;

#[derive(Default)]
pub(super) struct Catalog {
    pub(super) index: Index,
    pub(super) curation: Curation,
    /// The objects that the index was made from.
    stamps: Stamps,
    /// The packages that were indexed while the budget was used up.
    name_only: BTreeSet<Box<str>>,
    claim: Claim,
    /// How many packages were indexed or removed since a snapshot was last loaded or saved.
    pub(super) unsaved: usize,
    /// The [epoch](Changes::epoch) in which all objects were last listed.
    listed_in: Option<u64>,
    downloads_generation: u64,
    downloads_copied: Timestamp,
}

/// What a catalog is compared with.
pub(super) struct Sources<'a> {
    pub(super) caller: &'a RepositoryCaller,
    pub(super) reader: Reader,
    pub(super) changes: &'a Changes,
    pub(super) downloads: Totals,
    pub(super) curation_etag: Option<ETag>,
}

impl Catalog {
    pub(super) fn new(claim: Claim) -> Self {
        Self { claim, ..Self::default() }
    }

    pub(super) fn restored(index: Index, stamps: Stamps, claim: Claim) -> Self {
        let mut catalog = Self { index, stamps, ..Self::new(claim) };
        catalog.claim.set(catalog.bytes());
        catalog
    }

    /// How many packages are indexed only by name.
    pub(super) fn name_only(&self) -> usize {
        self.name_only.len()
    }

    /// Whether the budget allows indexing another package in full.
    fn can_grow(&self) -> bool {
        self.claim.can_grow(self.index.growth_bytes())
    }

    /// Whether nothing was loaded or listed yet.
    pub(super) fn is_new(&self) -> bool {
        self.listed_in.is_none() && self.stamps.is_empty()
    }

    /// A snapshot lacks the curation, so packages with assigned categories must be read again.
    pub(super) fn stamps_to_save(&self) -> BTreeMap<&str, Stamp> {
        let mut stamps: BTreeMap<_, _> =
            self.stamps.iter().map(|(package, stamp)| (&**package, *stamp)).collect();
        for assignment in self.curation.assignments() {
            stamps.entry(assignment.package).and_modify(|stamp| *stamp = Stamp::STALE);
        }
        stamps
    }

    pub(super) fn bytes(&self) -> usize {
        self.index.bytes() + (self.stamps.len() + self.name_only.len()) * STAMP_BYTES
    }

    pub(super) fn describe(
        &self,
        caller: &RepositoryCaller,
        Hit { listing, metrics, score, .. }: Hit,
    ) -> SearchHit {
        SearchHit {
            repository: caller.repository.name.clone(),
            format: caller.repository.format,
            featured: self.curation.featured.contains(&listing.package),
            package: listing.package,
            name: listing.name,
            latest: listing.latest,
            description: listing.description,
            keywords: listing.keywords,
            categories: listing.categories,
            license: Some(listing.license).filter(|license| !license.is_empty()),
            deprecated: metrics.is_deprecated,
            downloads: metrics.downloads.total,
            recent_downloads: metrics.downloads.recent,
            stars: metrics.stars,
            created_at: Timestamp::from_millis(metrics.created),
            updated_at: Timestamp::from_millis(metrics.updated),
            score,
        }
    }

    pub(super) fn is_current(&self, sources: &Sources<'_>) -> bool {
        self.listed_in == Some(sources.changes.epoch())
            && self.curation.etag == sources.curation_etag
            && sources.changes.is_empty()
            && !self.needs_downloads(sources)
    }

    fn needs_downloads(&self, sources: &Sources<'_>) -> bool {
        let delay =
            Duration::from_secs((self.index.packages() / PACKAGES_PER_SECOND_OF_DELAY) as u64);
        let fresh = self.downloads_copied..self.downloads_copied.plus(delay);
        let known = self.downloads_generation;
        !fresh.contains(&sources.caller.shared.now())
            && sources.downloads.for_each_changed(known, |_, _| {}) != known
    }

    /// Applies everything that was committed before this call.
    pub(super) async fn update(&mut self, sources: &Sources<'_>) -> Result<(), Failure> {
        let Sources { caller, reader, changes, .. } = sources;
        let now = caller.shared.now();
        let epoch = changes.epoch();
        if self.listed_in != Some(epoch) {
            self.apply_listing(&list_stamps(reader).await?, epoch, changes);
        }
        if self.curation.etag != sources.curation_etag {
            self.update_curation(sources).await?;
        }
        let pending = changes.pending();
        let mut upcoming =
            pending.keys().filter(|package| !self.stamps.contains_key(*package)).count();
        let pending: Vec<_> = pending.into_iter().collect();
        for batch in pending.chunks(CONCURRENT_READS) {
            let reads: Vec<_> = batch.iter().map(|(name, _)| self.read(sources, name)).collect();
            for ((package, mark), read) in batch.iter().zip(join_all(reads).await) {
                upcoming -= usize::from(!self.stamps.contains_key(package));
                if let Read::Changed(loaded) = read? {
                    self.replace(sources, package, loaded.map(|loaded| *loaded), upcoming);
                    self.claim.set(self.bytes());
                }
                changes.acknowledge(package, *mark, now);
            }
            coffer_http_common::yield_now().await;
        }
        if self.needs_downloads(sources) {
            let copy = |package: &str, counts| self.index.set_downloads(package, downloads(counts));
            self.downloads_generation =
                sources.downloads.for_each_changed(self.downloads_generation, copy);
            self.downloads_copied = now;
        }
        Ok(())
    }

    /// The listing must have begun in `epoch` or later.
    pub(super) fn apply_listing(&mut self, stored: &Stamps, epoch: u64, changes: &Changes) {
        self.mark_differences(stored, changes);
        self.listed_in = Some(epoch);
    }

    /// Marks the packages whose objects are not those that the index was made from, and those that
    /// are indexed only by name if memory has become free.
    pub(super) fn mark_differences(&self, stored: &Stamps, changes: &Changes) {
        if self.can_grow() {
            for package in &self.name_only {
                changes.changed(package);
            }
        }
        // Both are sorted, so one pass replaces two lookups per package.
        let mut indexed = self.stamps.iter().peekable();
        for (package, stamp) in stored {
            while let Some((removed, _)) = indexed.next_if(|(name, _)| *name < package) {
                changes.changed(removed);
            }
            if indexed.next_if(|(name, _)| *name == package).is_none_or(|(_, old)| old != stamp) {
                changes.changed(package);
            }
        }
        for (removed, _) in indexed {
            changes.changed(removed);
        }
    }

    async fn update_curation(&mut self, sources: &Sources<'_>) -> Result<(), Failure> {
        let curation = Curation::read(&sources.reader).await?;
        // Assigned categories are part of the documents.
        for assignment in self.curation.assignments().symmetric_difference(&curation.assignments())
        {
            if let Some(stamp) = self.stamps.get_mut(assignment.package) {
                *stamp = Stamp::STALE;
                sources.changes.changed(assignment.package);
            }
        }
        self.curation = curation;
        Ok(())
    }

    async fn read(&self, sources: &Sources<'_>, package: &str) -> Result<Read, Failure> {
        let reader = &sources.reader;
        // A record can be large, and is unchanged while its commit is still under way.
        if let Some(stamp) = self.stamps.get(package)
            && !(self.name_only.contains(package) && self.can_grow())
            && let Some(info) = reader.head(&[RECORDS, package].concat()).await?
            && Stamp::of(&info.etag) == *stamp
        {
            return Ok(Read::Unchanged);
        }
        let loaded = document::load(reader, sources.caller.format(), package).await?;
        Ok(Read::Changed(loaded.map(Box::new)))
    }

    fn replace(
        &mut self,
        sources: &Sources<'_>,
        package: &str,
        loaded: Option<Loaded>,
        upcoming: usize,
    ) {
        // A package with assigned categories is read again after each load, so saving it gains nothing.
        self.unsaved += usize::from(self.stamps.get(package) != Some(&Stamp::STALE));
        self.index.remove(package);
        self.name_only.remove(package);
        let Some(Loaded { stamp, document }) = loaded else {
            self.stamps.remove(package);
            return;
        };
        self.stamps.insert(package.into(), stamp);
        if let Some(mut document) = document {
            let categories = &mut document.listing.categories;
            categories.extend(self.curation.categories_of(package).cloned());
            categories.sort_unstable();
            categories.dedup();
            document.metrics.downloads = downloads(sources.downloads.get(package));
            self.insert(document, upcoming);
        }
    }

    fn insert(&mut self, mut document: Document, upcoming: usize) {
        if !self.can_grow() {
            document.keep_only_name();
            self.name_only.insert(document.listing.package.as_str().into());
        }
        self.index.insert(&document, upcoming);
    }
}

fn downloads(counts: Counts) -> Downloads {
    Downloads { total: counts.total, recent: counts.recent }
}

/// The stamps of all stored packages.
pub(super) async fn list_stamps(reader: &Reader) -> Result<Stamps, Failure> {
    // A map is built much faster from a sorted list than by insertions.
    let mut stamps = Vec::new();
    let mut after = None;
    loop {
        let page = reader.entries((document::prefix(reader), ""), after.as_deref(), 1_000).await?;
        stamps.extend(
            page.entries.into_iter().map(|entry| (entry.path.into(), Stamp::of(&entry.etag))),
        );
        after = page.next;
        if after.is_none() {
            return Ok(stamps.into_iter().collect());
        }
        coffer_http_common::yield_now().await;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use coffer_package_search::{Listing, Page, Query};

    use super::super::budget::Budget;
    use super::*;

    /// A catalog of packages whose words are all different, except for `common`.
    fn filled(budget: &Arc<Budget>, packages: usize) -> Catalog {
        let mut catalog = Catalog::new(Claim::new(budget));
        for number in 0..packages {
            let words: Vec<_> = (0..300).map(|it| format!("w{number}x{it}")).collect();
            let readme = format!("common {}", words.join(" "));
            let (package, description) = (format!("package{number}"), readme.clone());
            let listing = Listing { package, description, ..Listing::default() };
            catalog.insert(Document { listing, readme, ..Document::default() }, 0);
            catalog.claim.set(catalog.bytes());
        }
        catalog
    }

    fn found(catalog: &Catalog, text: &str) -> usize {
        let page = Page { limit: 1, ..Page::default() };
        catalog.index.view(None).search(&Query::parse(text).unwrap(), page).total
    }

    #[test]
    fn beyond_the_shared_budget_packages_are_found_only_by_name() {
        let budget = Arc::new(Budget::new(1 << 20));
        let catalogs = [(); 8].map(|()| filled(&budget, 50));
        for catalog in &catalogs {
            assert_eq!(found(catalog, "package"), 50);
            assert_eq!(found(catalog, "common"), 50 - catalog.name_only());
        }
        assert!(found(&catalogs[0], "common") > 0);
        assert!(catalogs.iter().map(Catalog::bytes).sum::<usize>() < 5 << 18);
        assert!(Claim::reserve(&budget, 1 << 19).is_none());
        drop(catalogs);
        assert!(Claim::reserve(&budget, 1 << 20).is_some());
    }

    #[test]
    fn packages_are_read_again_once_memory_is_free() {
        let budget = Arc::new(Budget::new(1 << 20));
        let other = Claim::reserve(&budget, 1 << 20).unwrap();
        let (catalog, changes) = (filled(&budget, 3), Changes::default());
        catalog.mark_differences(&Stamps::new(), &changes);
        assert_eq!((catalog.name_only(), changes.len()), (3, 0));
        drop(other);
        catalog.mark_differences(&Stamps::new(), &changes);
        assert_eq!(changes.len(), 3);
    }
}

//! The names of the packages that have versions, and searching them.
//!
//! Each has a small object with its summary. A search reads their names into memory, where they stay
//! for a few minutes. That list may have names too many, never too few: a name is added before and
//! after its commit, and a hit counts only if its summary can be read.

use std::time::Duration;

use coffer_access::{Headers, action};
use coffer_package_types::{Capabilities, RepositoryKind};

use super::{Commit, Page, Reader, RepositoryCaller, Stored};
use crate::failure::Failure;
use crate::json;
use crate::record::Summary;

pub(crate) const PREFIX: &str = ".coffer/names/";
/// Has an empty object for each name that has lost its last version. Groups keep treating it as ours.
pub(crate) const FORMER: &str = ".coffer/community/reservations/names/";
/// Has an empty object for each image name under which only signatures and the like were pushed.
/// They belong to somebody else's image, so groups do not treat the name as ours.
pub(crate) const ATTACHED: &str = ".coffer/community/reservations/names-attached/";
/// Hits are counted up to this number: for each, the policies are asked.
const HITS_MAX: usize = 1_000;
/// How long decisions may keep their thread.
const YIELD_AFTER: Duration = Duration::from_micros(200);

impl Commit<'_> {
    /// Commits, with the summary of a package, or without one if it has no version left.
    pub(crate) async fn finish_with(
        mut self,
        (package, summary): (&str, Option<Summary>),
        told: &[(&str, &str)],
    ) -> Result<(), Failure> {
        let (names, repository) = (&self.writer.shared.names, self.writer.repository());
        let writer = self.writer;
        let is_first = summary.as_ref().is_some_and(|it| !it.latest.is_empty())
            && writer.asker.is_some()
            && (!writer.has(&[PREFIX, package].concat()).await?
                || writer.has_only_attachments(package).await?);
        self.put_summary(package, summary.as_ref()).await?;
        self.finish(told).await?;
        if let Some(caller) = writer.asker.as_ref().filter(|_| is_first) {
            caller.warn_if_hiding(package);
        }
        names.note(repository, package, summary.is_some()).await;
        Ok(())
    }

    /// Stores or deletes a summary. After the commit, the caller must note the name again.
    pub(crate) async fn put_summary(
        &mut self,
        package: &str,
        summary: Option<&Summary>,
    ) -> Result<(), Failure> {
        let path = [PREFIX, package].concat();
        let shared = &self.writer.shared;
        if let Some(summary) = summary {
            self.put_bytes(Stored::json(&path), json::bytes(summary)).await?;
            shared.names.note(self.writer.repository(), package, true).await;
        } else {
            self.delete(&path)?;
            let can_be_member = self.writer.capabilities().has_caches
                && self.writer.repository().kind() == RepositoryKind::Hosted;
            if self.writer.has_only_attachments(package).await? {
                self.delete(&[ATTACHED, package].concat())?;
            } else if can_be_member && self.writer.has(&path).await? {
                self.put_empty(&[FORMER, package].concat()).await?;
            }
        }
        if let Some(changes) = shared.names.watchers.of(self.writer.repository()) {
            changes.committing(package, shared.now());
        }
        Ok(())
    }
}

impl Reader {
    /// An older release may have added a tag without removing the mark, so the summary counts too.
    pub(crate) async fn has_only_attachments(&self, package: &str) -> Result<bool, Failure> {
        Ok(Capabilities::of(self.0.repository().format).has_images
            && self.has(&[ATTACHED, package].concat()).await?
            && self.summary(package).await?.is_some_and(|it| it.latest.is_empty()))
    }

    pub(crate) async fn summary(&self, package: &str) -> Result<Option<Summary>, Failure> {
        Ok(self.json(&[PREFIX, package].concat()).await?.map(|(summary, _)| summary))
    }
}

impl RepositoryCaller {
    /// Warns if a new package takes the place of a public one that a group's cache holds. The upstream is
    /// not asked, because that would tell it the private name.
    fn warn_if_hiding(&self, package: &str) {
        let (shared, path) = (&self.shared, [[PREFIX, package].concat()]);
        let is_held = |name: &coffer_types::RepositoryName| {
            let cache = shared
                .access
                .repository(name.as_str())
                .filter(|it| it.kind() == RepositoryKind::Cache);
            let objects = cache.and_then(|it| shared.store.maintain_repository(&it).ok());
            objects.is_some_and(|it| matches!(it.first_existing(&path), Ok(Some(_))))
        };
        let hiding = shared.access.repositories().into_iter().find(|group| {
            let sources = &group.terms.sources;
            sources.members.contains(&self.repository.name)
                && !sources.merge_upstream.iter().any(|it| it == package)
                && sources.claim_of(package).is_none()
                && sources.members.iter().any(is_held)
        });
        if let Some(group) = hiding.as_ref().map(|it| it.name.as_str()) {
            tracing::info!(group, package, "a hosted package now hides the public one of its name");
            _ = self.warning.set(format!(
                "the group {group} no longer serves the public versions of {package}; an administrator \
                 can merge them with `coffer registry set {group} --merge-upstream`"
            ));
        }
    }

    pub(crate) fn can_read(&self, package: &str) -> bool {
        self.may(action::ReadPackage, Some(package))
    }

    /// True only if [`Self::can_read`] holds for every name, which spares asking for each.
    pub(crate) fn can_read_all(&self) -> bool {
        let access = &self.shared.access;
        let from = (&self.sent, &self.headers as &dyn Headers);
        access.is_fully_public_for(&self.principal, &self.repository)
            || access.may_read_every_package(&self.principal, from, &self.repository)
    }

    /// The first `most` of these packages that the sender may read. Other tasks run in between,
    /// so the caller should hold no lock.
    pub(crate) async fn readable(&self, packages: Vec<String>, most: usize) -> Vec<String> {
        let clock = &self.shared.config.world.clock;
        let can_read_all = self.can_read_all();
        let (mut readable, mut yielded_at) = (Vec::new(), clock.monotonic());
        for package in packages {
            if readable.len() == most {
                break;
            }
            if can_read_all || self.can_read(&package) {
                readable.push(package);
            }
            if clock.monotonic() > yielded_at + YIELD_AFTER {
                coffer_http_common::yield_now().await;
                yielded_at = clock.monotonic();
            }
        }
        readable
    }

    /// A page of the packages that the sender may read.
    pub(crate) async fn packages(&self, after: Option<&str>) -> Result<Page, Failure> {
        let (reader, mut after) = (self.read(None)?, after.map(str::to_owned));
        let mut paths = Vec::new();
        loop {
            let page = reader.list((PREFIX, ""), after.as_deref(), 1_000).await?;
            paths.extend(self.readable(page.paths, usize::MAX).await);
            after = page.next;
            // The last name that was looked at may be one that the sender must not learn.
            if after.is_none() || paths.len() >= 1_000 {
                return Ok(Page { next: after.and(paths.last().cloned()), paths });
            }
            coffer_http_common::yield_now().await;
        }
    }

    /// Packages that the sender may read and whose names contain a text, the best matches first, and
    /// how many there are.
    pub(crate) async fn search(
        &self,
        text: &str,
        (from, most): (usize, usize),
    ) -> Result<(Vec<Summary>, usize), Failure> {
        let reader = self.read(None)?;
        let text = text.trim();
        let text = self.format().package(text).unwrap_or_else(|_| text.to_owned()).to_lowercase();
        self.shared.names.enter_term(self.shared.access.task_term());
        self.shared.names.follow_replica(&reader.0, self.shared.now())?;
        let list = self.shared.names.of(&self.repository, self.shared.now());
        let mut list = list.lock().await;
        if list.is_none() {
            let names = reader.first(PREFIX, usize::MAX).await?;
            *list = Some(names.into_iter().map(String::into_boxed_str).collect());
        }
        let matches = self.matches(list.iter().flatten(), &text);
        drop(list);
        let hits = self.readable(matches, HITS_MAX).await;
        let total = hits.len();
        let mut summaries = Vec::new();
        for package in hits.into_iter().skip(from).take(most) {
            summaries.extend(self.current_summary(&reader, &package).await?);
        }
        Ok((summaries, total))
    }

    /// The stored summary of a package, or a new one if an earlier Coffer wrote that.
    pub(crate) async fn current_summary(
        &self,
        reader: &Reader,
        package: &str,
    ) -> Result<Option<Summary>, Failure> {
        let stored = reader.summary(package).await?;
        if stored.as_ref().is_none_or(|it| it.revision >= self.format().revision()) {
            return Ok(stored);
        }
        let record = reader.record(package).await?;
        Ok(record.and_then(|(record, _)| self.format().summary(&record)))
    }

    /// The names that contain a text, the best matches first.
    fn matches<'n>(&self, names: impl Iterator<Item = &'n Box<str>>, text: &str) -> Vec<String> {
        let folds = self.format().profile().has_capitals;
        let finder = memchr::memmem::Finder::new(text);
        let at = |name: &str| {
            if folds && name.bytes().any(|byte| byte.is_ascii_uppercase()) {
                finder.find(name.to_ascii_lowercase().as_bytes())
            } else {
                finder.find(name.as_bytes())
            }
        };
        let hits = names.filter_map(|name| Some(((name.len() != text.len(), at(name)? > 0), name)));
        // Ranked before they are cut, or the very name that was asked for could be left out.
        let mut hits: Vec<_> = hits.collect();
        hits.sort_by_key(|(rank, _)| *rank);
        if self.can_read_all() {
            hits.truncate(HITS_MAX);
        }
        hits.into_iter().map(|(_, name)| String::from(&**name)).collect()
    }
}

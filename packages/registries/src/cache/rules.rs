//! Which upstream releases a cache serves: its allow and block lists, advisories, and the minimum age.

use std::sync::Arc;
use std::time::Duration;

use coffer_package_types::{Advisory, AdvisoryProfile, Sources};
use coffer_types::Timestamp;

use super::item::{INDEX, Item, LISTS, is_release};
use super::state::CacheState;
use crate::advisories::{Exception, Table};
use crate::conventions::Conventions;
use crate::failure::{Failure, Kind};
use crate::order::without_epoch;
use crate::ranges;
use crate::text::iso;

/// The rules of a cache at one moment.
pub(crate) struct Rules {
    pub(super) state: Arc<CacheState>,
    pub(super) format: &'static dyn Conventions,
    pub(super) now: Timestamp,
    /// `None` if none can block anything.
    pub(super) table: Option<Table>,
    /// A list names one package many times, so its advisories are parsed once.
    pub(super) parsed: ParsedAdvisories,
    /// When the first release that was too young is old enough, or the first exception that was used expires.
    pub(crate) changes_at: Option<Timestamp>,
}

#[derive(Default)]
pub(super) struct ParsedAdvisories {
    package: String,
    all: Arc<[Advisory]>,
}

/// The name and the version of `NAME[@VERSION]`. An npm name can begin with `@`.
pub(crate) fn split_pattern(pattern: &str) -> (&str, Option<&str>) {
    let split = pattern.rsplit_once('@').filter(|(name, _)| !name.is_empty());
    split.map_or((pattern, None), |(name, version)| (name, Some(version)))
}

/// Whether a text matches a pattern in which `*` stands for anything.
pub(crate) fn is_like(pattern: &str, text: &str) -> bool {
    let mut parts = pattern.split('*');
    let (Some(first), Some(last)) = (parts.next(), parts.next_back()) else {
        return pattern == text;
    };
    let middle = text.strip_prefix(first).and_then(|rest| rest.strip_suffix(last));
    middle
        .and_then(|middle| parts.try_fold(middle, |rest, part| Some(rest.split_once(part)?.1)))
        .is_some()
}

/// Whether these settings block what an advisory affects, apart from exceptions.
fn is_severe(sources: &Sources, advisory: &Advisory) -> bool {
    sources.block_severity.is_some_and(|it| advisory.severity >= Some(it))
        || (sources.block_malware && advisory.malware)
}

impl Rules {
    fn matches(&self, pattern: &str, package: &str, version: &str) -> bool {
        let (name, wanted) = split_pattern(pattern);
        let is_version = |wanted: &str| {
            if ranges::is_range(wanted) {
                return self.is_in(wanted, version);
            }
            let [wanted, version] =
                [wanted, version].map(|it| without_epoch(it).trim_start_matches('v'));
            let is_same = |it: &str| {
                self.format.canonical_version(it) == self.format.canonical_version(version)
            };
            is_like(wanted, version)
                || is_same(wanted.strip_suffix(".*").unwrap_or(wanted))
                || self.format.built_from(version).is_some_and(|it| is_like(wanted, &it))
        };
        is_like(name, package) && wanted.is_none_or(|it| version != LISTS && is_version(it))
    }

    /// Lists belong to all versions, so only the range of all has them.
    pub(crate) fn is_in(&self, range: &str, version: &str) -> bool {
        let order = AdvisoryProfile::of(self.state.repository.format).order;
        let order = order.filter(|_| is_release(version));
        range == ranges::ALL || order.is_some_and(|it| ranges::contains(it, range, version))
    }

    fn expire_at(&mut self, time: Timestamp) {
        self.changes_at = Some(self.changes_at.map_or(time, |earlier| earlier.min(time)));
    }

    /// Whether these settings make an advisory block a release that it affects.
    pub(crate) fn is_blocked_by(
        &mut self,
        sources: &Sources,
        advisory: &Advisory,
        package: &str,
        version: &str,
    ) -> bool {
        if !is_severe(sources, advisory) {
            return false;
        }
        let Some(until) = self.exception_end(sources, advisory, package, version) else {
            return true;
        };
        self.expire_at(until);
        false
    }

    fn exception_end(
        &self,
        sources: &Sources,
        advisory: &Advisory,
        package: &str,
        version: &str,
    ) -> Option<Timestamp> {
        let all = sources.advisory_exceptions.iter().filter_map(|it| Exception::parse(it));
        let applying = all.filter(|it| {
            it.until > self.now
                && (it.names(advisory) || self.excepts(it.subject, package, version))
        });
        applying.map(|it| it.until).max()
    }

    /// When these advisories begin to block a release, if only exceptions keep them from it.
    pub(crate) fn excepted_until(
        &self,
        sources: &Sources,
        advisories: &[Advisory],
        package: &str,
        version: &str,
    ) -> Option<Timestamp> {
        let severe = advisories.iter().filter(|it| is_severe(sources, it));
        // `None` is the least, so one advisory without an exception decides.
        severe.map(|it| self.exception_end(sources, it, package, version)).min().flatten()
    }

    /// The most severe advisory that blocks a release.
    fn blocking_advisory(&mut self, package: &str, version: &str) -> Option<String> {
        let table = self.table.as_ref()?;
        if self.parsed.package != package {
            let mut all = table.advisories(package);
            all.sort_by_key(|it| std::cmp::Reverse((it.malware, it.severity)));
            self.parsed = ParsedAdvisories { package: package.to_owned(), all: all.into() };
        }
        let (all, state) = (Arc::clone(&self.parsed.all), Arc::clone(&self.state));
        let found = all.iter().find(|it| {
            self.is_in(&it.range, version)
                && self.is_blocked_by(state.sources(), it, package, version)
        })?;
        let reason =
            format!("it has the advisory {} ({}): {}", found.id, found.rating(), found.summary);
        Some(reason.trim_end_matches([':', ' ']).to_owned())
    }

    /// Whether the release must have a minimum age.
    pub(crate) fn needs_age(&self, package: &str, version: &str) -> bool {
        let sources = self.state.sources();
        sources.min_age_seconds > 0
            && version != LISTS
            && !self.is_listed(&sources.min_age_exempt, package, version)
    }

    /// Lists and digests can belong to any version, so only their name must be among the exceptions.
    fn excepts(&self, pattern: &str, package: &str, version: &str) -> bool {
        let pattern = if is_release(version) { pattern } else { split_pattern(pattern).0 };
        self.matches(pattern, package, version)
    }

    fn is_listed(&self, exceptions: &[String], package: &str, version: &str) -> bool {
        exceptions.iter().any(|it| self.excepts(it, package, version))
    }

    pub(crate) fn allows(&self, package: &str, version: &str) -> bool {
        let allow = &self.state.sources().allow;
        allow.is_empty() || self.is_listed(allow, package, version)
    }

    /// Why a rule rejects a release. Unlike [`Self::check`], this records nothing.
    pub(crate) fn objection(
        &mut self,
        package: &str,
        version: &str,
        published: Option<Timestamp>,
    ) -> Option<String> {
        let sources = self.state.sources();
        if let Some(pattern) = sources.block.iter().find(|it| self.matches(it, package, version)) {
            return Some(format!("it matches {pattern} on the block list"));
        }
        if !self.allows(package, version) {
            return Some("it is not on the allow list".to_owned());
        }
        let min_age = Duration::from_secs(sources.min_age_seconds.into());
        if let Some(reason) = self.blocking_advisory(package, version) {
            return Some(reason);
        }
        let ready = published.filter(|_| self.needs_age(package, version))?.plus(min_age);
        (ready > self.now).then(|| {
            self.expire_at(ready);
            format!("it is below the minimum age until {}", iso(ready, false))
        })
    }

    /// Fails if a rule rejects the release. Without a date, its age is not checked.
    pub(crate) fn check(
        &mut self,
        package: &str,
        version: &str,
        published: Option<Timestamp>,
    ) -> Result<(), Failure> {
        let Some(reason) = self.objection(package, version, published).filter(|_| package != INDEX)
        else {
            return Ok(());
        };
        let subject = Item::file(package, version, LISTS).label();
        let message =
            format!("the cache {} blocks {subject}: {reason}", self.state.repository.name);
        self.state.activity.blocked(self.now, subject, reason);
        let is_probe =
            self.format.profile().probes && version == LISTS && !self.allows(package, version);
        Err(Failure::new(if is_probe { Kind::NotFound } else { Kind::Denied }, message))
    }

    /// Whether a release stays in lists.
    pub(crate) fn keeps(
        &mut self,
        package: &str,
        version: &str,
        published: Option<Timestamp>,
    ) -> bool {
        self.check(package, version, published).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcards_match_any_text_without_overlapping() {
        for (pattern, text) in [("*", ""), ("a*", "ab"), ("a*b*c", "a-b-b-c"), ("a", "a")] {
            assert!(is_like(pattern, text), "{pattern} {text}");
        }
        for (pattern, text) in [("a", "ab"), ("ab*ba", "aba"), ("a*c*c", "ac"), ("*a", "ab")] {
            assert!(!is_like(pattern, text), "{pattern} {text}");
        }
    }

    #[test]
    fn a_scope_is_no_version() {
        assert_eq!(split_pattern("@a/b"), ("@a/b", None));
        assert_eq!(split_pattern("@a/b@1.*"), ("@a/b", Some("1.*")));
    }
}

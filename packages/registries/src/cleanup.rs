//! What clean-up rules select among the versions of one package, whatever its format or kind.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coffer_package_types::CleanupRules;
use coffer_storage_engine::engine::ClockHistory;
use coffer_types::Timestamp;

use crate::conventions::Conventions;
use crate::failure::Failure;
use crate::record::{Record, Version};
use crate::store::Writer;

/// A version, a tag, or a manifest without one.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) version: String,
    pub(crate) class: Class,
    /// Versions count among the newest only within their series.
    pub(crate) series: String,
    pub(crate) bytes: u64,
    pub(crate) stored: Timestamp,
    /// Other versions whose reads count as its own.
    pub(crate) aliases: Vec<String>,
    /// It counts towards the newest ones, but is never deleted.
    pub(crate) is_protected: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Class {
    #[default]
    Release,
    Prerelease,
    Untagged,
    /// The lists and layers of a cache.
    Auxiliary,
}

impl Class {
    pub(crate) fn of(format: &dyn Conventions, version: &str) -> Self {
        if format.is_prerelease(version) { Self::Prerelease } else { Self::Release }
    }
}

pub(crate) struct Verdict {
    pub(crate) candidate: Candidate,
    /// When it was last stored or read.
    pub(crate) used: Timestamp,
    /// Why it is to be deleted, if it is.
    pub(crate) reason: Option<String>,
}

pub(crate) fn judge(
    rules: CleanupRules,
    clock: &ClockHistory,
    last_read: impl Fn(&str) -> Timestamp,
    mut candidates: Vec<Candidate>,
) -> Vec<Verdict> {
    let CleanupRules { keep_last, unread_days, prerelease_days, untagged_days, .. } = rules;
    let has_passed = |days: u32, since| {
        days > 0 && clock.has_elapsed(since, Duration::from_hours(24 * u64::from(days)))
    };
    candidates.sort_by_key(|it| it.stored);
    let mut counts = BTreeMap::<_, u32>::new();
    let verdict = |candidate: Candidate| {
        let class = candidate.class;
        let used = candidate
            .aliases
            .iter()
            .chain([&candidate.version])
            .map(|it| last_read(it))
            .fold(candidate.stored, Timestamp::max);
        let count = counts.entry((class as u8, candidate.series.clone())).or_default();
        *count += 1;
        let is_surplus = *count > keep_last;
        let unread =
            has_passed(unread_days, used).then(|| format!("not read for {unread_days} days"));
        let reason = match class {
            _ if candidate.is_protected => None,
            Class::Untagged => has_passed(untagged_days, used)
                .then(|| format!("untagged, and not used for {untagged_days} days")),
            Class::Auxiliary => unread,
            Class::Prerelease if has_passed(prerelease_days, candidate.stored) => {
                Some(format!("a prerelease older than {prerelease_days} days"))
            }
            _ if unread_days > 0 => unread.filter(|_| is_surplus),
            _ => (keep_last > 0 && is_surplus).then(|| format!("not among the last {keep_last}")),
        };
        Verdict { candidate, used, reason }
    };
    candidates.into_iter().rev().map(verdict).collect()
}

/// The versions of a hosted package.
pub(crate) fn candidates(format: &dyn Conventions, record: &Record) -> Vec<Candidate> {
    // An index has a latest version for each suite and architecture.
    let mut lines = BTreeMap::<_, Record>::new();
    for version in record.versions.iter().filter(|_| format.profile().has_index) {
        for file in version.files.iter().filter(|it| it.details.is_some()) {
            lines
                .entry(format.index_line(&version.version, &file.path))
                .or_default()
                .versions
                .push(Version { files: Vec::new(), ..version.clone() });
        }
    }
    let latest =
        lines.values().chain([record]).filter_map(|it| format.latest(it)).map(|it| &it.version);
    let protected: BTreeSet<_> = latest.chain(record.tags.values()).collect();
    let released = record
        .versions
        .iter()
        .filter(|it| !format.profile().has_drafts || !format.version_facts(it).is_hidden);
    released
        .map(|it| Candidate {
            version: it.version.clone(),
            class: Class::of(format, &it.version),
            series: series(format, it),
            bytes: it.files.iter().map(|file| file.size).sum(),
            stored: it
                .files
                .iter()
                .map(|file| file.published)
                .chain(it.arrived)
                .fold(it.published, Timestamp::max),
            aliases: Vec::new(),
            is_protected: protected.contains(&it.version),
        })
        .collect()
}

/// Yanked versions do not displace usable ones, nor one snapshot's builds those of another.
fn series(format: &dyn Conventions, version: &Version) -> String {
    if version.is_restored {
        return restored_series(&version.version);
    }
    let snapshot = format.built_from(&version.version).filter(|it| format.is_replaceable(it));
    version.yanked.as_ref().map(|_| "yanked".to_owned()).or(snapshot).unwrap_or_default()
}

/// A restored version is a series of its own, so that the rule which deleted it deletes neither it
/// again, nor another version in its place.
pub(crate) fn restored_series(version: &str) -> String {
    format!("restored {version}")
}

/// Deletes a version, unless it has changed since it was selected.
pub(crate) async fn delete(
    writer: &Writer,
    package: &str,
    selected: &Candidate,
) -> Result<bool, Failure> {
    let mut edit = writer.edit(package).await?;
    if !candidates(edit.format(), &edit.record).contains(selected) {
        return Ok(false);
    }
    edit.delete(&selected.version, |_| true).await?;
    edit.finish(&[("deleted", &selected.version), ("by", "clean-up")]).await.map(|()| true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: u64) -> Timestamp {
        Timestamp::from_millis(number * 24 * 60 * 60 * 1_000)
    }

    /// On day 100, of versions that were stored on the day in their name. Version 20 was just read.
    fn deleted(rules: CleanupRules) -> String {
        use Class::{Prerelease, Release, Untagged};
        let all = [
            (5, Release),
            (10, Release),
            (20, Release),
            (30, Release),
            (40, Prerelease),
            (50, Untagged),
            (95, Prerelease),
            (99, Untagged),
        ];
        let all = all.map(|(stored, class)| Candidate {
            version: stored.to_string(),
            class,
            stored: day(stored),
            is_protected: stored == 5,
            ..Candidate::default()
        });
        let verdicts = judge(
            rules,
            &ClockHistory::new(&[], day(100)),
            |it| day(if it == "20" { 99 } else { 0 }),
            all.into(),
        );
        verdicts
            .into_iter()
            .filter(|it| it.reason.is_some())
            .map(|it| it.candidate.version)
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn each_rule_selects_only_its_own() {
        let none = CleanupRules::default();
        assert_eq!(deleted(none), "");
        assert_eq!(deleted(CleanupRules { keep_last: 1, ..none }), "40 20 10");
        assert_eq!(deleted(CleanupRules { unread_days: 30, ..none }), "40 30 10");
        assert_eq!(deleted(CleanupRules { keep_last: 1, unread_days: 30, ..none }), "40 10");
        assert_eq!(deleted(CleanupRules { prerelease_days: 3, ..none }), "95 40");
        assert_eq!(deleted(CleanupRules { untagged_days: 3, ..none }), "50");
    }
}

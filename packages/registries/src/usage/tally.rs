//! The counts as they are stored, and how they are merged and kept bounded. No I/O.
//!
//! Sums saturate, because an imported repository can hold any numbers.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::day::{Day, HISTORY_DAYS};

const WEEK: u32 = 7;
/// The versions of a package that have a total. Those not downloaded for longest are dropped.
const VERSIONS_MAX: usize = 2_000;
/// The versions that are broken out for one day. The day's total includes the others.
const DAILY_VERSIONS_MAX: usize = 100;
/// The distinct queries that are stored for one day. The rarest are dropped.
const DAILY_QUERIES_MAX: usize = 1_000;

pub(super) fn add(sum: &mut u64, count: u64) {
    *sum = sum.saturating_add(count);
}

/// The downloads of one package.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PackageTally {
    pub(super) total: u64,
    pub(super) versions: BTreeMap<String, VersionTally>,
    pub(super) days: BTreeMap<Day, DayTally>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct VersionTally {
    pub(super) total: u64,
    /// The day of its latest download.
    last: Day,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DayTally {
    pub(super) total: u64,
    pub(super) versions: BTreeMap<String, u64>,
}

impl PackageTally {
    /// Counts one download. An empty version counts only for the package.
    pub(super) fn count(&mut self, today: Day, version: &str) {
        let day = self.days.entry(today).or_default();
        self.total += 1;
        day.total += 1;
        let fits = self.versions.len() < VERSIONS_MAX || self.versions.contains_key(version);
        if fits && !version.is_empty() {
            *day.versions.entry(version.to_owned()).or_default() += 1;
            let tally = self.versions.entry(version.to_owned()).or_default();
            *tally = VersionTally { total: tally.total + 1, last: today };
        }
    }

    /// Notes a read that is no download.
    pub(super) fn touch(&mut self, today: Day, version: &str) {
        if self.versions.len() < VERSIONS_MAX || self.versions.contains_key(version) {
            self.versions.entry(version.to_owned()).or_default().last = today;
        }
    }

    /// The last day on which each version was read, and the last on which any other can have been.
    pub(super) fn last_reads(self) -> (BTreeMap<String, Day>, Option<Day>) {
        let dropped = self
            .versions
            .values()
            .map(|it| it.last)
            .min()
            .filter(|_| self.versions.len() >= VERSIONS_MAX);
        (self.versions.into_iter().map(|(version, it)| (version, it.last)).collect(), dropped)
    }

    pub(super) fn merge(&mut self, other: &Self) {
        add(&mut self.total, other.total);
        for (version, added) in &other.versions {
            let tally = self.versions.entry(version.clone()).or_default();
            add(&mut tally.total, added.total);
            tally.last = tally.last.max(added.last);
        }
        for (day, added) in &other.days {
            let tally = self.days.entry(*day).or_default();
            add(&mut tally.total, added.total);
            for (version, count) in &added.versions {
                add(tally.versions.entry(version.clone()).or_default(), *count);
            }
        }
    }

    pub(super) fn trim(&mut self, today: Day) {
        keep_days(&mut self.days, today, HISTORY_DAYS);
        keep_highest(&mut self.versions, VERSIONS_MAX, |it| (it.last, it.total));
        for day in self.days.values_mut() {
            keep_highest(&mut day.versions, DAILY_VERSIONS_MAX, |count| *count);
        }
    }
}

/// The downloads by which a package is ranked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) total: u64,
    pub(crate) today: u64,
    /// The last 7 days, including today.
    pub(crate) recent: u64,
    /// The 7 days before those.
    pub(crate) previous: u64,
}

impl Counts {
    pub(super) const ONE_TODAY: Self = Self { total: 1, today: 1, recent: 1, previous: 0 };

    pub(super) fn merge(&mut self, other: Self) {
        add(&mut self.total, other.total);
        add(&mut self.today, other.today);
        add(&mut self.recent, other.recent);
        add(&mut self.previous, other.previous);
    }
}

/// Downloads without versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Series {
    pub(super) total: u64,
    pub(super) days: BTreeMap<Day, u64>,
}

impl Series {
    pub(super) fn of(package: &PackageTally) -> Self {
        let days = package.days.iter().map(|(day, tally)| (*day, tally.total)).collect();
        Self { total: package.total, days }
    }

    pub(super) fn merge(&mut self, other: &Self) {
        add(&mut self.total, other.total);
        for (day, count) in &other.days {
            add(self.days.entry(*day).or_default(), *count);
        }
    }

    pub(super) fn on(&self, day: Day) -> u64 {
        self.days.get(&day).copied().unwrap_or(0)
    }

    pub(super) fn counts(&self, today: Day) -> Counts {
        let week = |end: Day| end.last(WEEK).map(|day| self.on(day)).fold(0, u64::saturating_add);
        Counts {
            total: self.total,
            today: self.on(today),
            recent: week(today),
            previous: week(today.minus(WEEK)),
        }
    }
}

/// A summary of some packages, so that ranking does not read one object per package.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shard {
    /// The sum of its packages, including those that have been purged.
    pub(super) all: Series,
    pub(super) packages: BTreeMap<String, Series>,
}

impl Shard {
    pub(super) fn merge(&mut self, package: &str, added: &PackageTally) {
        let added = Series::of(added);
        self.all.merge(&added);
        self.packages.entry(package.to_owned()).or_default().merge(&added);
    }

    pub(super) fn trim(&mut self, today: Day) {
        keep_days(&mut self.all.days, today, HISTORY_DAYS);
        for series in self.packages.values_mut() {
            keep_days(&mut series.days, today, 2 * WEEK);
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Searches {
    pub(super) total: u64,
    /// Those that found nothing.
    pub(super) empty: u64,
}

impl Searches {
    fn merge(&mut self, other: Self) {
        add(&mut self.total, other.total);
        add(&mut self.empty, other.empty);
    }
}

/// The searches of a day, or of a period.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct QueryTally {
    pub(super) all: Searches,
    pub(super) queries: BTreeMap<String, Searches>,
}

impl QueryTally {
    pub(super) fn count(&mut self, query: String, is_empty: bool) {
        let search = Searches { total: 1, empty: is_empty.into() };
        self.all.merge(search);
        self.queries.entry(query).or_default().merge(search);
        // The slack lets a new query become frequent while rare ones flood in.
        if self.queries.len() >= 2 * DAILY_QUERIES_MAX {
            self.trim();
        }
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.all.merge(other.all);
        for (query, searches) in &other.queries {
            self.queries.entry(query.clone()).or_default().merge(*searches);
        }
    }

    pub(super) fn trim(&mut self) {
        keep_highest(&mut self.queries, DAILY_QUERIES_MAX, |it| it.total);
    }
}

fn keep_days<T>(days: &mut BTreeMap<Day, T>, today: Day, count: u32) {
    days.retain(|day, _| *day > today.minus(count));
}

fn keep_highest<T, R: Ord>(map: &mut BTreeMap<String, T>, limit: usize, rank: impl Fn(&T) -> R) {
    if map.len() > limit {
        let mut entries: Vec<_> = std::mem::take(map).into_iter().collect();
        entries.sort_by_key(|(_, value)| Reverse(rank(value)));
        map.extend(entries.into_iter().take(limit));
    }
}

#[cfg(test)]
mod tests;

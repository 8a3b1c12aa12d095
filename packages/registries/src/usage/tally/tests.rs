//! Periods and bounds of the counts.

use super::*;

const TODAY: Day = Day(20_000);

fn one_download(day: Day, version: &str) -> PackageTally {
    let mut tally = PackageTally::default();
    tally.count(day, version);
    tally
}

#[test]
fn old_days_expire_and_totals_stay() {
    let mut package = PackageTally::default();
    let mut shard = Shard::default();
    for day in TODAY.last(400) {
        package.merge(&one_download(day, "1.0.0"));
        package.trim(day);
        shard.merge("a", &one_download(day, "1.0.0"));
        shard.trim(day);
    }
    assert_eq!(package.versions["1.0.0"].total, 400);
    assert!(package.days.keys().copied().eq(TODAY.last(90)));
    assert_eq!(shard.all, Series::of(&package));
    let series = &shard.packages["a"];
    assert_eq!(series.days.len(), 14);
    assert_eq!(series.counts(TODAY), Counts { total: 400, today: 1, recent: 7, previous: 7 });
    assert_eq!(series.counts(Day(20_009)), Counts { total: 400, today: 0, recent: 0, previous: 5 });
}

#[test]
fn a_new_version_displaces_one_that_is_no_longer_downloaded() {
    let mut package = PackageTally::default();
    for number in 0..3_000 {
        package.count(TODAY.minus(1), &number.to_string());
    }
    package.merge(&one_download(TODAY, "new"));
    package.trim(TODAY);
    assert_eq!(package.total, 3_001);
    assert_eq!(package.versions.len(), VERSIONS_MAX);
    assert_eq!(package.versions["new"].total, 1);
    let yesterday = &package.days[&TODAY.minus(1)];
    assert_eq!(yesterday.total, 3_000);
    assert_eq!(yesterday.versions.len(), DAILY_VERSIONS_MAX);
}

#[test]
fn a_flood_of_rare_queries_does_not_hide_a_frequent_one() {
    let mut tally = QueryTally::default();
    for number in 0..10_000 {
        tally.count(number.to_string(), true);
        if number >= 5_000 && number % 100 == 0 {
            tally.count("zlib".to_owned(), false);
        }
        assert!(tally.queries.len() < 2 * DAILY_QUERIES_MAX);
    }
    assert_eq!(tally.all, Searches { total: 10_050, empty: 10_000 });
    assert_eq!(tally.queries["zlib"], Searches { total: 50, empty: 0 });
}

#[test]
fn sums_saturate() {
    let mut package = PackageTally { total: u64::MAX, ..PackageTally::default() };
    package.merge(&one_download(TODAY, "1"));
    assert_eq!(package.total, u64::MAX);
}

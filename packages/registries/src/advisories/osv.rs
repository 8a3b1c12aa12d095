//! Reads advisories in the [OSV format](https://ossf.github.io/osv-schema/) into an [`Update`].
//!
//! The input is a zip archive of JSON files, or one file with an advisory, an array of them, or one on each
//! line. That file may be compressed.

use std::collections::BTreeSet;
use std::io::{self, Read};

use coffer_package_types::{Advisory, AdvisorySeverity, LoadedAdvisories, VersionOrder};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::update::Update;
use crate::archive::{self, Source};
use crate::conventions::Conventions;
use crate::failure::quoted;
use crate::json;
use crate::ranges::{self, ALL};
use crate::text::{cut, extension, is_word, parse_time};

/// The most bytes of one JSON file, and of a table.
pub(super) const TEXT_MAX: usize = 128 << 20;
const ADVISORY_MAX: usize = 8 << 20;
const EVENTS_MAX: usize = 1_000;
/// Go's database has advisories for these, which no client requests as modules.
const GO_ITSELF: [&str; 2] = ["stdlib", "toolchain"];

#[derive(Deserialize)]
struct Entry {
    id: String,
    modified: Option<String>,
    withdrawn: Option<String>,
    aliases: Option<Vec<String>>,
    summary: Option<String>,
    details: Option<String>,
    severity: Option<Vec<Score>>,
    affected: Option<Vec<Affected>>,
    database_specific: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
struct Score {
    score: String,
}

#[derive(Deserialize)]
struct Affected {
    package: Option<Package>,
    severity: Option<Vec<Score>>,
    ranges: Option<Vec<Range>>,
    versions: Option<Vec<String>>,
    database_specific: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
struct Package {
    ecosystem: String,
    name: String,
}

#[derive(Deserialize)]
struct Range {
    #[serde(rename = "type")]
    kind: String,
    events: Vec<Event>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Event {
    Introduced(String),
    Fixed(String),
    LastAffected(String),
    Limit(String),
}

impl Event {
    fn version(&self) -> &str {
        let (Self::Introduced(it) | Self::Fixed(it) | Self::LastAffected(it) | Self::Limit(it)) =
            self;
        it
    }

    /// `0` stands for less than any version, even than the prereleases of 0.
    fn is_beginning(&self) -> bool {
        matches!(self, Self::Introduced(it) if it == "0")
    }

    fn is_infinity(&self) -> bool {
        matches!(self, Self::Limit(it) if it.contains('*'))
    }
}

/// The advisories that were read so far.
pub(crate) struct Collector {
    format: &'static dyn Conventions,
    ecosystem: &'static str,
    order: VersionOrder,
    lines: Vec<Box<[u8]>>,
    named: BTreeSet<String>,
    bytes: usize,
    loaded: LoadedAdvisories,
    /// The first few, for the error if there are only those.
    other_ecosystems: BTreeSet<String>,
}

impl Collector {
    pub(crate) fn new(
        format: &'static dyn Conventions,
        ecosystem: &'static str,
        order: VersionOrder,
    ) -> Self {
        let (lines, named, bytes, loaded, other_ecosystems) = Default::default();
        Self { format, ecosystem, order, lines, named, bytes, loaded, other_ecosystems }
    }

    /// This blocks. A download that went wrong must not replace good advisories, so finding none is an error.
    pub(crate) fn read(mut self, source: &Source<'_>) -> io::Result<Update> {
        if (source.window)(0)?.starts_with(b"PK") {
            source.zip_files(&mut |path, file| {
                if extension(path).eq_ignore_ascii_case("json") && !path.starts_with("__MACOSX/") {
                    let bytes = read_whole(file)?;
                    if let Err(error) = self.add_file(&bytes) {
                        self.skip(&format!("{}: {error}", quoted(path)));
                    }
                }
                self.check_size()
            })?;
        } else {
            let bytes = read_whole(&mut archive::decompress(&mut source.reader(0..source.size))?)?;
            self.add_file(&bytes)?;
        }
        if self.named.is_empty() {
            let others = Vec::from_iter(self.other_ecosystems).join(", ");
            let hint = self.loaded.first_skipped.map(|it| format!(" ({it})"));
            let hint = (!others.is_empty()).then(|| format!(", only for {others}")).or(hint);
            let message = format!("it has no advisories for {}", self.ecosystem);
            return Err(io::Error::other(message + &hint.unwrap_or_default()));
        }
        Ok(Update { lines: self.lines, named: self.named, loaded: self.loaded })
    }

    fn check_size(&self) -> io::Result<()> {
        if self.bytes > TEXT_MAX {
            return Err(io::Error::other("its advisories take more than 128 MiB as a table"));
        }
        Ok(())
    }

    fn add_file(&mut self, bytes: &[u8]) -> io::Result<()> {
        let text = coffer_types::text_file::decode(bytes).map_err(io::Error::other)?;
        let invalid =
            |error| io::Error::other(format!("it is neither a zip archive nor JSON: {error}"));
        for value in serde_json::Deserializer::from_str(&text).into_iter::<&RawValue>() {
            let value = value.map_err(invalid)?;
            let is_array = value.get().starts_with('[');
            let all = if is_array {
                serde_json::from_str::<json::CappedList<_, 2_000_000>>(value.get())
                    .map_err(invalid)?
                    .0
            } else {
                vec![value]
            };
            for one in all {
                if let Err(why) = self.add(one.get()) {
                    self.skip(&why);
                }
                self.check_size()?;
            }
        }
        Ok(())
    }

    /// Keeps the withdrawals in another ecosystem's file from making it pass for one of this cache.
    fn may_concern(&self, entry: &Entry) -> bool {
        let mut packages = entry.affected.iter().flatten().flat_map(|it| &it.package).peekable();
        packages.peek().is_none()
            || packages.any(|it| it.ecosystem.eq_ignore_ascii_case(self.ecosystem))
    }

    fn skip(&mut self, why: &str) {
        self.loaded.skipped += 1;
        self.loaded.first_skipped.get_or_insert_with(|| cut(why, 300).to_owned());
    }

    fn add(&mut self, text: &str) -> Result<(), String> {
        if text.len() > ADVISORY_MAX {
            return Err("an advisory is larger than 8 MiB".to_owned());
        }
        let entry: Entry =
            serde_json::from_str(text).map_err(|it| format!("not in the OSV format: {it}"))?;
        if !is_word(&entry.id, "-_.:") {
            return Err(format!("{} is not an ID", quoted(&entry.id)));
        }
        let (before, common, mut is_rated) = (self.lines.len(), entry.common(), false);
        let modified = entry.modified.as_deref().and_then(parse_time);
        if entry.withdrawn.is_some() {
            // Otherwise withdrawing the newest advisory would make a file look older.
            self.loaded.newest = self.loaded.newest.max(modified);
            self.named.extend(self.may_concern(&entry).then(|| entry.id.clone()));
            return Ok(());
        }
        let all = entry.affected.as_deref().unwrap_or_default();
        // What cannot be read does not keep the rest of the advisory from applying.
        let mut problem =
            all.iter().all(|it| it.package.is_none()).then_some("it names no package");
        for affected in all {
            let Some(Package { ecosystem, name }) = &affected.package else { continue };
            let ecosystem = ecosystem.split(':').next().unwrap_or_default();
            if !ecosystem.eq_ignore_ascii_case(self.ecosystem) {
                if self.other_ecosystems.len() < 5 {
                    self.other_ecosystems.insert(quoted(ecosystem));
                }
                continue;
            }
            let Ok(package) = self.format.package(name) else {
                if !GO_ITSELF.contains(&name.as_str()) {
                    problem = Some("the name of a package is not valid");
                }
                continue;
            };
            if affected.has_unreadable_versions() {
                problem = Some("an entry of its versions is not a single version");
            }
            let range = affected.range(self.order).unwrap_or_else(|why| {
                problem = Some(why);
                String::new()
            });
            if range.is_empty() {
                problem = problem.or(Some("it names no versions"));
                continue;
            }
            let specific = json::fields_of(affected.database_specific.as_deref());
            let malware = common.malware || has(&specific, "categories", "malicious");
            let severity = malware.then_some(AdvisorySeverity::Critical);
            let severity =
                severity.or_else(|| highest(affected.severity.as_deref())).or(common.severity);
            is_rated |= severity.is_some();
            let advisory = Advisory { severity, malware, range, ..common.clone() };
            let line = [package.as_bytes(), b"\t", &json::bytes(&advisory), b"\n"].concat();
            self.bytes += line.len();
            self.lines.push(line.into());
        }
        if self.lines.len() > before {
            self.named.insert(entry.id.clone());
            self.loaded.count += 1;
            self.loaded.unrated += u64::from(!is_rated);
            self.loaded.newest = self.loaded.newest.max(modified);
        }
        problem.map_or(Ok(()), |why| Err(format!("{}: {why}", entry.id)))
    }
}

fn read_whole(file: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if file.take(TEXT_MAX as u64 + 1).read_to_end(&mut bytes)? > TEXT_MAX {
        return Err(io::Error::other(
            "a JSON file has at most 128 MiB: use a zip archive of smaller ones",
        ));
    }
    Ok(bytes)
}

fn has(fields: &json::Fields, list: &str, wanted: &str) -> bool {
    json::field::<Vec<String>>(fields, list).is_some_and(|all| all.iter().any(|it| it == wanted))
}

fn highest(scores: Option<&[Score]>) -> Option<AdvisorySeverity> {
    let severity =
        |it: &Score| it.score.parse::<cvss::Cvss>().ok()?.severity().as_str().parse().ok();
    scores?.iter().filter_map(severity).max()
}

impl Entry {
    /// What is the same for all its packages.
    fn common(&self) -> Advisory {
        let specific = json::fields_of(self.database_specific.as_deref());
        let text = self.summary.as_deref().or(self.details.as_deref()).unwrap_or_default();
        let line = text.split(char::is_control).find(|it| !it.is_empty()).unwrap_or_default();
        let aliases = self.aliases.iter().flatten().filter(|it| is_word(it, "-_.:"));
        // GitHub's own rating is the one that `npm audit` shows.
        let rating = json::field::<String>(&specific, "severity").and_then(|it| it.parse().ok());
        Advisory {
            id: self.id.clone(),
            aliases: aliases.take(10).cloned().collect(),
            summary: cut(line, 200).to_owned(),
            severity: rating.or_else(|| highest(self.severity.as_deref())),
            // CWE-506 is "embedded malicious code". Go's database has only the summary.
            malware: self.id.starts_with("MAL-")
                || has(&specific, "cwe_ids", "CWE-506")
                || line.starts_with("Malicious code in "),
            range: String::new(),
        }
    }
}

impl Affected {
    /// Beside a range, the list only repeats it, and may have any spelling that was ever published.
    fn has_unreadable_versions(&self) -> bool {
        self.ranges.iter().flatten().all(|it| it.kind == "GIT")
            && !self.versions.iter().flatten().all(|it| is_version(it))
    }

    fn range(&self, order: VersionOrder) -> Result<String, &'static str> {
        let mut parts = Vec::new();
        // GitHub puts the end of a range here if no version is known to fix it, as in `< 1.2.3`.
        let specific = json::fields_of(self.database_specific.as_deref());
        let end = json::field::<String>(&specific, "last_known_affected_version_range")
            .unwrap_or_default();
        let end = ranges::comparisons(&end)
            .find(|it| matches!(it.operator, "<" | "<=") && is_version(it.version));
        let open_end = end.map(|it| [it.operator, it.version].concat()).unwrap_or_default();
        // Ranges of commits say nothing about versions.
        for range in self.ranges.iter().flatten().filter(|it| it.kind != "GIT") {
            parts.extend(intervals(order, &range.events, &open_end)?);
        }
        if parts.len() > EVENTS_MAX {
            return Err("it has too many ranges");
        }
        // Most advisories also list each version of their ranges.
        let covered = parts.join(" || ");
        let listed = self.versions.iter().flatten();
        let others = listed.filter(|it| is_version(it) && !ranges::contains(order, &covered, it));
        parts.extend(others.map(|it| format!("={it}")));
        Ok(if parts.iter().any(|it| it == ALL) { ALL.to_owned() } else { parts.join(" || ") })
    }
}

fn is_version(text: &str) -> bool {
    is_word(text, "._+~:!-")
}

/// Follows the events in the order of their versions, as the specification's algorithm does.
fn intervals(
    order: VersionOrder,
    events: &[Event],
    open_end: &str,
) -> Result<Vec<String>, &'static str> {
    if events.len() > EVENTS_MAX {
        return Err("a range has too many events");
    }
    let sorted = sorted(order, events)?;
    let is_unlimited = events.iter().any(Event::is_infinity);
    let limit = sorted.iter().rfind(|it| matches!(it, Event::Limit(_)) && !is_unlimited);
    Ok(follow(&sorted, &limit.map(|it| format!("<{}", it.version())).unwrap_or_default(), open_end))
}

fn sorted(order: VersionOrder, events: &[Event]) -> Result<Vec<&Event>, &'static str> {
    let mut sorted = Vec::<&Event>::new();
    for event in events.iter().filter(|it| !it.is_infinity()) {
        if !is_version(event.version()) {
            return Err("a bound of a range is not a version");
        }
        let at = sorted.partition_point(|it| {
            it.is_beginning()
                || (!event.is_beginning()
                    && ranges::compare(order, it.version(), event.version()).is_le())
        });
        sorted.insert(at, event);
    }
    Ok(sorted)
}

fn follow(events: &[&Event], limit: &str, open_end: &str) -> Vec<String> {
    let interval = |start: &Event, end: &str| {
        let start =
            if start.is_beginning() { String::new() } else { format!(">={}", start.version()) };
        let parts: Vec<_> = [&start, end, limit].into_iter().filter(|it| !it.is_empty()).collect();
        if parts.is_empty() { ALL.to_owned() } else { parts.join(" ") }
    };
    let (mut all, mut open) = (Vec::new(), None);
    for &event in events {
        match event {
            Event::Introduced(_) => open = open.or(Some(event)),
            Event::Fixed(end) => all.extend(open.take().map(|it| interval(it, &format!("<{end}")))),
            Event::LastAffected(end) => {
                all.extend(open.take().map(|it| interval(it, &format!("<={end}"))));
            }
            Event::Limit(_) => {}
        }
    }
    all.extend(open.map(|it| interval(it, open_end)));
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(events: &str, versions: &str) -> String {
        let event = |it: &str| format!(r#"{{"{}"}}"#, it.replace('=', r#"":""#));
        let events = events.split_whitespace().map(event).collect::<Vec<_>>().join(",");
        let text = format!(
            r#"{{"ranges":[{{"type":"SEMVER","events":[{events}]}}],"versions":[{versions}]}}"#
        );
        serde_json::from_str::<Affected>(&text).unwrap().range(VersionOrder::Semver).unwrap()
    }

    #[test]
    fn events_in_any_order_become_a_range() {
        assert_eq!(range("introduced=0", r#""1.0.0""#), "*");
        assert_eq!(range("fixed=0.0.0-2021 introduced=0", ""), "<0.0.0-2021");
        assert_eq!(
            range("fixed=1.10.0 introduced=3.0.0 introduced=1.9.0", r#""1.9.1","2.0.0""#),
            ">=1.9.0 <1.10.0 || >=3.0.0 || =2.0.0"
        );
        assert_eq!(range("introduced=2.0.0 last_affected=2.0.0", ""), ">=2.0.0 <=2.0.0");
        assert_eq!(range("introduced=1.0.0 limit=3.0.0 limit=2.0.0", ""), ">=1.0.0 <3.0.0");
        assert_eq!(range("introduced=1.0.0 limit=* limit=2.0.0", ""), ">=1.0.0");
        assert_eq!(range("", ""), "");
    }
}

//! Parses the patterns of caches and the claims of groups, and rejects those that can match nothing.
//! Those that match something else than they seem to get [warnings](super::pattern_warnings).

use coffer_package_types::{
    AdvisoryProfile, CacheProfile, Capabilities, VersionOrder, VersionSyntax,
};
use coffer_types::quantity::parse_duration;
use coffer_types::{PackageFormat, Timestamp};

use crate::advisories::Exception;
use crate::cache::{is_like, split_pattern};
use crate::digest::Digest;
use crate::failure::{Failure, quoted};
use crate::ranges::{self, Comparison};
use crate::registries::format_of;
use crate::text::{is_word, iso, parse_time};

const SYNTAX: &str = "write NAME or NAME@VERSION, with * as the only wildcard, as in NAME@1.2.*; \
                      a range is written NAME@>=1.2 <1.4, and there are no regular expressions";

/// Stands for a wildcard while a format spells a name.
const WILDCARD: &str = "q0zq";
/// The first wildcard may have to stand for a separator that every name has, as in `GROUP:ARTIFACT`.
const FIRST_WILDCARDS: [&str; 5] = [WILDCARD, "q0:zq", "q0/zq", "q0.zq", "@q0zq"];

/// A pattern in its canonical spelling.
pub(super) fn pattern(format: PackageFormat, text: &str) -> Result<String, Failure> {
    let invalid =
        |why: &str| Failure::invalid(format!("the pattern {} is not valid: {why}", quoted(text)));
    if split_pattern(text).1.is_some_and(is_interval) {
        return Err(invalid("a range has no brackets: write NAME@>=1.0 <2.0 for [1.0,2.0)"));
    }
    if text.contains(',') {
        return Err(invalid("each entry of a list is one pattern, without commas"));
    }
    let (name, version) = split_pattern(text);
    let name = spell_name(format, name).map_err(|it| invalid(&format!("{SYNTAX} ({it})")))?;
    let Some(version) = version else { return Ok(name) };
    if ranges::is_range(version) {
        return Ok(format!("{name}@{}", range(format, version).map_err(|why| invalid(&why))?));
    }
    let mut version = without_x_range(version);
    if AdvisoryProfile::of(format).order == Some(VersionOrder::Nuget) {
        version.make_ascii_lowercase();
    }
    match version_objection(format, &name, &version) {
        Some(why) => Err(invalid(&why)),
        None => Ok(format!("{name}@{version}")),
    }
}

/// Whether a version begins like a range of NuGet or Maven.
fn is_interval(version: &str) -> bool {
    version.trim_start().starts_with(['[', '(', ']'])
}

/// A lower bound, an upper bound, or both, between which a version can lie.
fn range(format: PackageFormat, text: &str) -> Result<String, String> {
    let order = AdvisoryProfile::of(format).order;
    let order = order.ok_or("the versions of this format have no order, and so no ranges")?;
    let CacheProfile { versions, version_marks, .. } = CacheProfile::of(format);
    let mut bounds: Vec<_> = ranges::comparisons(text).collect();
    bounds.sort_by_key(|it| it.operator.starts_with('<'));
    for Comparison { operator, version } in &bounds {
        let is_version = is_word(version, version_marks)
            && version.trim_start_matches('v').starts_with(|c: char| c.is_ascii_digit())
            && !version.split('.').any(|it| it.is_empty() || it.eq_ignore_ascii_case("x"))
            && (versions != VersionSyntax::Pep440 || version.parse::<pep440_rs::Version>().is_ok());
        if !is_version || !["<", "<=", ">", ">="].contains(operator) {
            return Err(
                "each bound of a range is <, <=, > or >= and a version, as in NAME@>=1.2 <1.4"
                    .to_owned(),
            );
        }
    }
    // To npm and Cargo, `<=1.2` includes 1.2.9 and `>1.2` excludes it, against the order of versions.
    let is_ambiguous = |it: &Comparison<'_>| {
        matches!(it.operator, "<=" | ">") && it.version.matches('.').count() < 2
    };
    if order == VersionOrder::Semver && bounds.iter().any(is_ambiguous) {
        return Err("a version after <= or > needs all three numbers; or use < or >=".to_owned());
    }
    match &bounds[..] {
        [_] => {}
        [lower, upper] if lower.operator.starts_with('>') && upper.operator.starts_with('<') => {
            let order = ranges::compare(order, lower.version, upper.version);
            if order.is_gt() || (order.is_eq() && (lower.operator, upper.operator) != (">=", "<="))
            {
                return Err(
                    "no version is in this range: write two patterns for two ranges".to_owned()
                );
            }
        }
        _ => return Err("a range has one lower and one upper bound at most".to_owned()),
    }
    Ok(bounds.iter().map(|it| [it.operator, it.version].concat()).collect::<Vec<_>>().join(" "))
}

/// `SUBJECT=TIME`, with a time in the future. A date means the beginning of that day in UTC.
pub(super) fn exception(
    format: PackageFormat,
    text: &str,
    now: Timestamp,
) -> Result<String, Failure> {
    let invalid = |why| Failure::invalid(format!("the exception {} {why}", quoted(text)));
    let parsed = text.rsplit_once('=').and_then(|(subject, time)| {
        let time = time.trim();
        let until = parse_time(time).or_else(|| parse_time(&format!("{time}T00:00:00Z")));
        Some((subject, until.or_else(|| Some(now.plus(parse_duration(time).ok()?)))?))
    });
    let (subject, until) =
        parsed.ok_or_else(|| invalid("needs an end, as in ID=30d or NAME@VERSION=2030-01-31"))?;
    if until <= now {
        return Err(invalid("has already expired"));
    }
    let subject = subject.trim();
    if is_mistaken_id(subject) {
        return Err(invalid(
            "names no advisory: write a whole ID such as GHSA-35jh-r3h4-6jhm, or NAME@* for packages",
        ));
    }
    Ok(format!("{}={}", exception_subject(format, subject)?, iso(until, false)))
}

/// Whether a subject is one of npm's numbers for advisories, or an ID with a wildcard. Both would
/// pass for package names.
fn is_mistaken_id(subject: &str) -> bool {
    let (sample, prefix) =
        (subject.replace('*', "0"), subject.split('-').next().unwrap_or_default());
    let is_id =
        Exception::is_id(&sample) || (["cve", "ghsa"].contains(&prefix) && is_word(&sample, "-"));
    is_number(subject) || (subject.contains('*') && is_id)
}

/// The ID of an advisory, or a pattern.
pub(super) fn exception_subject(format: PackageFormat, text: &str) -> Result<String, Failure> {
    if Exception::is_id(text) { Ok(text.to_owned()) } else { pattern(format, text) }
}

/// A claimed prefix in its canonical spelling.
pub(super) fn claim(format: PackageFormat, text: &str) -> Result<String, Failure> {
    let spelled = pattern(format, &format!("{}*", text.trim_end_matches('*'))).unwrap_or_default();
    let prefix = spelled
        .strip_suffix('*')
        .filter(|it| !it.is_empty() && !it.contains('*') && split_pattern(it).1.is_none());
    prefix.map(str::to_owned).ok_or_else(|| {
        Failure::invalid(format!("the claim {} is not the beginning of a name", quoted(text)))
    })
}

/// One name, without a wildcard, which could open many private names to public versions.
pub(super) fn name(format: PackageFormat, text: &str) -> Result<String, Failure> {
    format_of(format).package(text)
}

/// `NAME=MEMBER`, where the name can have wildcards.
pub(super) fn assignment(format: PackageFormat, text: &str) -> Result<String, Failure> {
    let invalid = || {
        Failure::invalid(format!(
            "the assignment {} is not NAME=MEMBER or PREFIX*=MEMBER",
            quoted(text)
        ))
    };
    let (names, member) = text.rsplit_once('=').ok_or_else(invalid)?;
    let names = pattern(format, names.trim())?;
    split_pattern(&names)
        .1
        .is_none()
        .then(|| format!("{names}={}", member.trim()))
        .ok_or_else(invalid)
}

/// A pattern for paths below a repository.
pub(super) fn path(text: &str) -> Result<String, Failure> {
    let path = text.trim_start_matches('/');
    if path.is_empty()
        || path.ends_with('/')
        || path.contains("//")
        || path.contains(|c| "?^$[]{}\\|".contains(c))
    {
        return Err(Failure::invalid(format!(
            "{} is not a pattern for files below the upstream's URL, such as dist/v*/* or *.apk",
            quoted(text)
        )));
    }
    Ok(path.to_owned())
}

/// A pattern for versions or tags.
pub(super) fn version(text: &str) -> Result<String, Failure> {
    if is_word(&text.replace('*', "0"), "._+~:!-") {
        return Ok(text.to_owned());
    }
    Err(Failure::invalid(format!(
        "{} is not a version or tag with * as the only wildcard",
        quoted(text)
    )))
}

/// Whether a pattern for [versions](version) protects this one. A miss would delete it, so the
/// pattern is also read as npm's `1.x`, and as a regular expression such as `v.*`.
pub(super) fn protects(pattern: &str, version: &str) -> bool {
    // `1.*` must not cover 10.0.
    let has_number = pattern.contains(|it: char| it.is_ascii_digit());
    is_like(pattern, version)
        || is_like(&without_x_range(pattern), version)
        || (!has_number && is_like(&pattern.replace(".*", "*"), version))
}

/// Rejects an entry that is the rest of a list of versions, as `NAME@1.0,1.1` leaves it.
pub(super) fn check_follows(previous: &str, entry: &str) -> Result<(), Failure> {
    let (name, version) = split_pattern(previous);
    if version.is_none_or(is_interval) || !is_like_version(entry) {
        return Ok(());
    }
    Err(Failure::invalid(format!(
        "{} would be a package name, not another version of {name}: write {name}@{entry}, or \
         {entry}@* for a package of that name",
        quoted(entry)
    )))
}

/// Whether a text begins with a number that is followed by a dot, or is only a number.
pub(super) fn is_like_version(text: &str) -> bool {
    let bare = text.strip_prefix('v').filter(|it| it.contains('.')).unwrap_or(text);
    let first = bare.split(['.', ':']).next().unwrap_or_default();
    is_number(first) && !text.contains(['@', '/'])
}

pub(super) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

fn spell_name(format: PackageFormat, name: &str) -> Result<String, Failure> {
    let format = format_of(format);
    if !name.contains('*') {
        return format.package(name);
    }
    let spell = |first: &str| {
        let spelled = format.package(&name.replacen('*', first, 1).replace('*', WILDCARD)).ok()?;
        Some(spelled.replacen(first, "*", 1).replace(WILDCARD, "*"))
    };
    let spelled = FIRST_WILDCARDS.into_iter().find_map(spell);
    spelled.ok_or_else(|| Failure::invalid("no name of this format can match it"))
}

/// Turns npm's `1.x` and `1.x.x` into `1.*`.
fn without_x_range(version: &str) -> String {
    let mut stem = version;
    while let Some(rest) = stem.strip_suffix(".x").or_else(|| stem.strip_suffix(".X")) {
        stem = rest;
    }
    if stem == version { version.to_owned() } else { format!("{stem}.*") }
}

/// Why no version of the format can match, if that is so.
fn version_objection(format: PackageFormat, name: &str, version: &str) -> Option<String> {
    let CacheProfile { versions, version_marks, .. } = CacheProfile::of(format);
    let sample = version.replace('*', "0");
    if Capabilities::of(format).has_images && version.starts_with("sha") && version.contains(':') {
        let is_digest = if version.contains('*') {
            sample.split_once(':').is_some_and(|(algorithm, hex)| {
                ["sha256", "sha512"].contains(&algorithm)
                    && hex.bytes().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
            })
        } else {
            Digest::parse(version).is_some()
        };
        return (!is_digest)
            .then(|| "write the whole digest in lower case, or its beginning and *".to_owned());
    }
    let has_bad_epoch = sample.rsplit_once(':').is_some_and(|(epoch, _)| !is_number(epoch));
    // `1.+` is a range to Gradle, and `1..2` to others.
    let is_range = version.ends_with(".+") || version.contains("..");
    if !is_word(&sample, version_marks) || has_bad_epoch || is_range {
        return Some(SYNTAX.to_owned());
    }
    if versions != VersionSyntax::Semver || can_match_semver(version.trim_start_matches('v')) {
        return None;
    }
    let is_partial = version.trim_start_matches('v').split('.').all(is_number)
        && version.matches('.').count() < 2;
    Some(if is_partial {
        format!(
            "versions of this format have three numbers: write {name}@{version}.* for all that begin so"
        )
    } else {
        format!("versions of this format look like 1.2.3 or 1.2.3-beta.1; {SYNTAX}")
    })
}

fn can_match_semver(pattern: &str) -> bool {
    let is_version = |text: &str| semver::Version::parse(text).is_ok();
    let Some((start, _)) = pattern.split_once('*') else { return is_version(pattern) };
    pattern.strip_suffix(".*").is_some_and(is_version)
        || ["", "0", ".0", "0.0", ".0.0", "0.0.0"]
            .iter()
            .any(|end| is_version(&[start, end].concat()))
}

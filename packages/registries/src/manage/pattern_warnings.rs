//! Warnings about list entries that are valid, but match something else than they seem to. Each says
//! what the entry does match.

use coffer_access::Repository;
use coffer_connectors::guarded::Target;
use coffer_package_types::{CacheProfile, Capabilities, RepositoryList, VersionSyntax};

use super::list_edits::stored;
use super::patterns::{self, is_like_version, is_number};
use crate::cache::{is_like, split_pattern};
use crate::failure::quoted;
use crate::registries::format_of;

const WARNINGS_MAX: usize = 20;
/// What file names have after a name or a version.
#[rustfmt::skip]
const FILE_ENDINGS: [&str; 16] = [
    ".x86_64", ".aarch64", ".i686", ".noarch", ".rpm", ".deb", ".jar", ".pom", ".tgz", ".tar.gz",
    ".whl", ".zip", ".crate", ".nupkg", ".conda", ".tar.bz2",
];
/// Hosts on which the first segment of a path is an owner, and never a Go module.
const CODE_HOSTS: [&str; 5] =
    ["github.com", "gitlab.com", "bitbucket.org", "codeberg.org", "golang.org"];
#[rustfmt::skip]
const DEBIAN_ARCHITECTURES: [&str; 21] = [
    "all", "alpha", "amd64", "arm64", "armel", "armhf", "hppa", "i386", "ia64", "loong64", "m68k",
    "mips64el", "mipsel", "powerpc", "ppc64", "ppc64el", "riscv64", "s390x", "sh4", "sparc64", "x32",
];

/// An entry as its user wrote it.
pub(super) struct Typed {
    pub(super) list: RepositoryList,
    pub(super) text: String,
}

/// The warnings about all stored entries. An earlier version may have accepted invalid ones.
pub(super) fn of_stored(repository: &Repository) -> Vec<String> {
    let entries = RepositoryList::ALL.into_iter().flat_map(|list| {
        stored(&repository.terms, list).into_iter().map(move |text| Typed { list, text })
    });
    of_entries(repository, &entries.collect::<Vec<_>>())
}

/// The warnings about entries that were saved in this repository.
pub(super) fn of_entries(repository: &Repository, entries: &[Typed]) -> Vec<String> {
    let mut all: Vec<_> = entries
        .iter()
        .filter_map(|Typed { list, text }| {
            let doubt = doubt(repository, *list, text.trim())?;
            Some(format!("{} in {} {doubt}", quoted(text.trim()), list.label()))
        })
        .collect();
    if all.len() > WARNINGS_MAX {
        let more = all.split_off(WARNINGS_MAX).len();
        all.push(format!("{more} more entries have warnings"));
    }
    all
}

/// The end of a sentence about the entry.
fn doubt(repository: &Repository, list: RepositoryList, text: &str) -> Option<String> {
    let sources = &repository.terms.sources;
    let patterns = match list {
        _ if text.is_empty() => return None,
        RepositoryList::Hosts
        | RepositoryList::Notify
        | RepositoryList::Members
        | RepositoryList::AdvisoryExceptions => return None,
        RepositoryList::CredentialOrigins => return origin_doubt(text),
        RepositoryList::Claims => return claim_doubt(repository, text),
        RepositoryList::Architectures => {
            return (!DEBIAN_ARCHITECTURES.contains(&text)).then(|| {
                "is not one of Debian's usual names, such as amd64 and arm64, and matches only \
                 packages that have exactly this one"
                    .to_owned()
            });
        }
        RepositoryList::MinAgeExempt => &sources.min_age_exempt,
        RepositoryList::Allow => &sources.allow,
        RepositoryList::Block => &sources.block,
    };
    let spelled = match patterns::pattern(repository.format, text) {
        Ok(spelled) => spelled,
        Err(failure) => return Some(format!("matches nothing, because {failure}")),
    };
    let ((typed_name, _), (name, version)) = (split_pattern(text), split_pattern(&spelled));
    let blocked_by = sources.block.iter().find(|block| {
        let (blocked_name, blocked_version) = split_pattern(block);
        list != RepositoryList::Block
            && is_like(blocked_name, name)
            && blocked_version.is_none_or(|it| is_like(it, version.unwrap_or("*")))
    });
    if let Some(block) = blocked_by {
        return Some(format!("has no effect, because {block} in the block list wins"));
    }
    if list == RepositoryList::MinAgeExempt && sources.min_age_seconds == 0 {
        return Some("has no effect while the cache has no minimum age".to_owned());
    }
    // Python spells a dot as a dash, which hides it from the checks below.
    if typed_name.contains(".*") && !name.contains(".*") {
        return Some(format!("matches only {name}: the dot is no wildcard"));
    }
    let has_version_in_name = version.is_none() && has_version(typed_name);
    has_version_in_name
        .then(|| format!("matches only packages whose name is {name}: a version follows an @"))
        .or_else(|| name_doubt(name, patterns))
        .or_else(|| path_doubt(repository, name, patterns))
        .or_else(|| commit_doubt(repository, name, version?))
        .or_else(|| version_doubt(repository, name, version?))
}

/// Whether a name is a version, or ends with one as in `NAME-1.2` or `NAME.1.2`.
fn has_version(name: &str) -> bool {
    let ends = name.match_indices(['-', '_', '~', '.']).map(|(at, _)| &name[at + 1..]);
    is_like_version(name) || ends.filter(|it| it.contains('.')).any(is_like_version)
}

/// `others` are the entries of the same list.
fn name_doubt(name: &str, others: &[String]) -> Option<String> {
    if let Some(stem) = name.strip_suffix(".*") {
        let covers_stem = |it: &String| {
            let other = split_pattern(it).0;
            other.strip_suffix(":*").unwrap_or(other) == stem
        };
        if !others.iter().any(covers_stem) {
            return Some(format!(
                "matches only names that begin with \"{stem}.\", including the dot: write {stem}* \
                 for all that begin with \"{stem}\""
            ));
        }
    }
    let literal = name.replace(".*", "");
    Some(if name.contains(['!', '\'', '(', ')']) || name.contains(".+") || name.ends_with("...") {
        "matches only names that contain these characters literally: * is the only wildcard"
            .to_owned()
    } else if name.trim_end_matches('*').contains(".*") {
        format!("matches only names with a dot where it has one, and not {literal}")
    } else if name.contains("**/") {
        "matches only names with a slash where it has one: ** is the same as *".to_owned()
    } else if name.contains(char::is_uppercase) {
        format!("does not match {}, because names are case-sensitive", name.to_lowercase())
    } else if FILE_ENDINGS.iter().any(|it| name.ends_with(it)) && !name.contains([':', '/']) {
        "matches only packages of exactly this name, and not files or architectures".to_owned()
    } else {
        return None;
    })
}

/// For names that are paths: those of images, models and Go modules.
fn path_doubt(repository: &Repository, name: &str, others: &[String]) -> Option<String> {
    let (first, segments) = (name.split('/').next()?, name.split('/').count());
    if Capabilities::of(repository.format).has_images {
        if segments > 1 && first.contains('.') {
            return Some(format!(
                "matches only images whose path at the upstream begins with {first}/: leave out \
                 the host of the registry"
            ));
        }
        let is_whole_registry = repository.terms.sources.upstream.matches('/').count() == 2;
        let official = format!("library/{name}");
        let is_covered = others.iter().any(|it| is_like(split_pattern(it).0, &official));
        return (segments == 1 && is_whole_registry && !is_covered).then(|| {
            format!("does not match {official}, as Docker Hub names its official images")
        });
    }
    if format_of(repository.format).profile().has_commits {
        let is_owner = !name.trim_start_matches("datasets/").contains(['/', '*']);
        return is_owner.then(|| {
            format!(
                "matches only a repository without an owner: write {name}/* for those of an owner"
            )
        });
    }
    let is_owner = segments == 1 || (segments == 2 && CODE_HOSTS.contains(&first));
    (format_of(repository.format).profile().owns_subpaths && is_owner && !name.contains('*')).then(
        || {
            format!(
                "matches only a module with exactly this path: write {name}/* for those below it"
            )
        },
    )
}

/// Git accepts the ID of a commit abbreviated and in upper case, but a pattern does not.
fn commit_doubt(repository: &Repository, name: &str, version: &str) -> Option<String> {
    let id = version.trim_end_matches('*').to_ascii_lowercase();
    let is_id = id.len() >= 6 && id.bytes().all(|it| it.is_ascii_hexdigit());
    let is_whole = [40, 64].contains(&version.len()) || version.ends_with('*');
    let has_commits = format_of(repository.format).profile().has_commits;
    (has_commits && is_id && !(is_whole && version.starts_with(&id))).then(|| {
        format!("matches only a branch or tag of this name: write {name}@{id}* for a commit")
    })
}

fn version_doubt(repository: &Repository, name: &str, version: &str) -> Option<String> {
    let syntax = CacheProfile::of(repository.format).versions;
    let bare = version.rsplit(':').next()?.trim_start_matches('v');
    let is_short = |it: &str| it.split('.').all(is_number) && it.matches('.').count() < 2;
    let is_dotted = |it: &str| it.contains('.') && it.split('.').all(is_number);
    let is_range = bare.split_once('-').is_some_and(|(from, to)| is_dotted(from) && is_dotted(to));
    let has_x = bare.split('.').any(|it| it.eq_ignore_ascii_case("x"));
    let is_commit = format_of(repository.format).profile().has_commits
        && bare.len() >= 6
        && is_number(bare.trim_end_matches('*'));
    let is_word = !bare.starts_with(|it: char| it.is_ascii_digit() || it == '*');
    Some(if version.starts_with("sha") || is_commit || crate::ranges::is_range(version) {
        return None;
    } else if is_short(bare) {
        format!(
            "matches only the version {version}, and not {version}.1: write {name}@{version}.* for both"
        )
    } else if let Some(stem) = bare.strip_suffix('*').filter(|it| is_short(it)) {
        format!("also matches {stem}0 and {stem}1: write {name}@{stem}.* for {stem} alone")
    } else if syntax == VersionSyntax::Pep440
        && bare.contains('*')
        && bare.contains(|it: char| it.is_uppercase() || it == '-')
    {
        "matches only versions that are spelled so, but files spell them like 1.0rc1".to_owned()
    } else if has_x
        || (is_range && syntax != VersionSyntax::WithRevision)
        || (is_word && (syntax != VersionSyntax::Label || bare.starts_with('V')))
        || FILE_ENDINGS.iter().any(|it| bare.ends_with(it))
    {
        format!(
            "matches only a version that is written exactly {version}: a range is written with < or >, and there are no tags or file names"
        )
    } else {
        return None;
    })
}

fn claim_doubt(repository: &Repository, text: &str) -> Option<String> {
    let prefix = patterns::claim(repository.format, text).ok()?;
    let claims = &repository.terms.sources.claims;
    if let Some(stem) = text.trim_end_matches('*').strip_suffix('.') {
        // In Maven, this is how a group is claimed with those below it.
        let has_groups = format_of(repository.format).package(&format!("{stem}:a")).is_ok();
        if !has_groups && text.ends_with('*') {
            return Some(format!(
                "covers only names that begin with \"{prefix}\": a claim is no regular expression"
            ));
        }
    }
    if prefix.starts_with('@') && !prefix.contains('/') {
        return Some(format!(
            "also covers scopes such as {prefix}-other: write {prefix}/ for one scope"
        ));
    }
    let has_images = Capabilities::of(repository.format).has_images;
    name_doubt(&prefix, claims).or_else(|| {
        path_doubt(repository, &prefix, claims).filter(|_| has_images && prefix.contains('/'))
    })
}

fn origin_doubt(text: &str) -> Option<String> {
    let url = Target::base(text).ok()?;
    if text.contains('*') {
        return Some("matches no server: an origin has no wildcards".to_owned());
    }
    (url.to_string().trim_end_matches('/') != url.origin())
        .then(|| format!("allows all of {}, and not only that path", url.origin()))
}

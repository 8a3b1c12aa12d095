//! Turns changes to single entries of lists into whole lists.
//!
//! The commit of the new settings fails if the old ones have changed meanwhile, so two callers who add
//! entries at once cannot lose one.

use coffer_access::RepositoryTerms;
use coffer_connectors::guarded::Target;
use coffer_package_types::{ChangeRepository, ListEdit, RepositoryList};
use coffer_types::{PackageFormat, RepositoryName};

use super::pattern_warnings::Typed;
use super::patterns;
use crate::advisories::Exception;
use crate::failure::{Failure, quoted};

/// What an empty list of architectures stands for.
const DEFAULT_ARCHITECTURES: [&str; 2] = ["amd64", "arm64"];

pub(super) fn stored(terms: &RepositoryTerms, list: RepositoryList) -> Vec<String> {
    list.entries(&terms.hosts, &terms.settings.notify, &terms.sources)
}

/// An entry as it would be stored, if it is valid.
fn spelled(format: PackageFormat, list: RepositoryList, text: &str) -> Option<String> {
    match list {
        RepositoryList::Hosts => Some(text.trim_end_matches('.').to_ascii_lowercase()),
        RepositoryList::CredentialOrigins => Target::base(text).ok().map(|it| it.origin()),
        RepositoryList::Claims => patterns::claim(format, text).ok(),
        RepositoryList::MinAgeExempt | RepositoryList::Allow | RepositoryList::Block => {
            patterns::pattern(format, text).ok()
        }
        RepositoryList::Notify
        | RepositoryList::Members
        | RepositoryList::Architectures
        | RepositoryList::AdvisoryExceptions => None,
    }
}

/// The place of a list in a change. Members are names rather than texts, and have none.
fn texts(change: &mut ChangeRepository, list: RepositoryList) -> Option<&mut Option<Vec<String>>> {
    Some(match list {
        RepositoryList::Hosts => &mut change.hosts,
        RepositoryList::Notify => &mut change.settings.notify,
        RepositoryList::CredentialOrigins => &mut change.sources.credential_origins,
        RepositoryList::MinAgeExempt => &mut change.sources.min_age_exempt,
        RepositoryList::Allow => &mut change.sources.allow,
        RepositoryList::Block => &mut change.sources.block,
        RepositoryList::Claims => &mut change.sources.claims,
        RepositoryList::Architectures => &mut change.sources.architectures,
        RepositoryList::AdvisoryExceptions => &mut change.sources.advisory_exceptions,
        RepositoryList::Members => return None,
    })
}

/// Replaces the edits with whole lists. Returns the entries that the caller has written.
pub(super) fn resolve_edits(
    change: &mut ChangeRepository,
    format: PackageFormat,
    old: &RepositoryTerms,
) -> Result<Vec<Typed>, Failure> {
    let mut typed = Vec::new();
    for list in RepositoryList::ALL {
        let given = texts(change, list).and_then(|it| it.clone()).unwrap_or_default();
        typed.extend(given.into_iter().map(|text| Typed { list, text }));
    }
    for edit in std::mem::take(&mut change.edits) {
        let list = edit.list;
        if let Some(slot) = texts(change, list) {
            let entries = slot.take().unwrap_or_else(|| stored(old, list));
            *slot = Some(apply(format, &edit, entries)?);
        } else {
            let members = change.sources.members.as_ref().unwrap_or(&old.sources.members);
            let names = apply(format, &edit, members.iter().map(ToString::to_string).collect())?;
            let members = names.iter().map(|name| {
                RepositoryName::parse(name).map_err(|error| {
                    Failure::invalid(format!("the member {} is not valid: {error}", quoted(name)))
                })
            });
            change.sources.members = Some(members.collect::<Result<_, _>>()?);
        }
        typed.extend(edit.add.into_iter().map(|text| Typed { list, text }));
    }
    Ok(typed)
}

fn apply(
    format: PackageFormat,
    ListEdit { list, add, remove }: &ListEdit,
    mut entries: Vec<String>,
) -> Result<Vec<String>, Failure> {
    if *list == RepositoryList::Architectures && entries.is_empty() {
        entries.extend(DEFAULT_ARCHITECTURES.map(str::to_owned));
    }
    let position = |entries: &[String], text: &str| {
        let spelled = spelled(format, *list, text);
        // An exception can be removed without naming its time.
        let subject = (*list == RepositoryList::AdvisoryExceptions)
            .then(|| patterns::exception_subject(format, text).ok())
            .flatten();
        let has_subject = |entry: &str| {
            subject
                .as_deref()
                .is_some_and(|it| Exception::parse(entry).is_some_and(|own| own.subject == it))
        };
        entries.iter().position(|it| it == text || Some(it) == spelled.as_ref() || has_subject(it))
    };
    if add.len().max(remove.len()) > super::source_settings::PATTERNS_MAX {
        return Err(super::source_settings::too_many_entries());
    }
    for text in remove {
        let missing = || Failure::invalid(format!("{} is not in {}", quoted(text), list.label()));
        let mut next = Some(position(&entries, text.trim()).ok_or_else(missing)?);
        // An earlier version stored duplicates.
        while let Some(at) = next {
            entries.remove(at);
            next = position(&entries, text.trim());
        }
    }
    for text in add.iter().map(|it| it.trim()).filter(|it| !it.is_empty()) {
        if position(&entries, text).is_none() {
            entries.push(text.to_owned());
        }
    }
    if *list == RepositoryList::Allow && entries.is_empty() && !remove.is_empty() {
        return Err(Failure::invalid(
            "an empty allow list allows everything: if you want that, replace the list with an \
             empty one (--allow \"\")",
        ));
    }
    Ok(entries)
}

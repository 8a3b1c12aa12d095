//! Finds new exceptions that match no advisory. They are valid, because an advisory may come later.

use std::sync::Arc;

use coffer_access::Repository;
use coffer_package_types::{Advisory, AdvisoryProfile, Sources, VersionOrder};

use crate::advisories::{Exception, Table};
use crate::cache::{is_like, split_pattern};
use crate::failure::{Failure, quoted};
use crate::ranges;
use crate::shared::Shared;
use crate::store::Reader;

/// How many advisories are parsed before other tasks get their turn.
const BATCH: usize = 256;

/// One warning for each such exception among the `new` settings.
pub(in crate::manage) async fn exception_warnings(
    shared: &Arc<Shared>,
    old: &Arc<Repository>,
    new: &Sources,
) -> Result<Vec<String>, Failure> {
    let stored = &old.terms.sources.advisory_exceptions;
    let mut unmatched: Vec<_> = new
        .advisory_exceptions
        .iter()
        .filter(|it| !stored.contains(it))
        .filter_map(|it| Exception::parse(it))
        .collect();
    if unmatched.is_empty() {
        return Ok(Vec::new());
    }
    let reader = Reader::new(shared, (*shared.store.maintain_repository(old)?).clone());
    let table = Table::of(shared, &reader).await?.unwrap_or_default();
    let order = AdvisoryProfile::of(old.format).order;
    for (number, line) in str::from_utf8(&table.0).unwrap_or_default().lines().enumerate() {
        if let Some((package, json)) = line.split_once('\t')
            && let Ok(advisory) = serde_json::from_str::<Advisory>(json)
        {
            unmatched.retain(|it| !may_apply(it, order, package, &advisory));
        }
        if unmatched.is_empty() {
            break;
        }
        if number.is_multiple_of(BATCH) {
            coffer_http_common::yield_now().await;
        }
    }
    let warning = |it: &Exception<'_>| {
        format!(
            "the exception {} matches no loaded advisory, and has no effect",
            quoted(it.subject)
        )
    };
    Ok(unmatched.iter().map(warning).collect())
}

/// A range or a wildcard is assumed to overlap with the affected versions.
fn may_apply(
    exception: &Exception<'_>,
    order: Option<VersionOrder>,
    package: &str,
    advisory: &Advisory,
) -> bool {
    let (name, version) = split_pattern(exception.subject);
    let exact = version.filter(|it| !ranges::is_range(it) && !it.contains('*'));
    let is_affected = |(order, version)| {
        advisory.range == ranges::ALL || ranges::contains(order, &advisory.range, version)
    };
    exception.names(advisory)
        || (is_like(name, package) && order.zip(exact).is_none_or(is_affected))
}

//! Validates the request for an import. Pure.

use std::collections::BTreeSet;

use coffer_mgmt_api::StartImport;

use super::error::{ImportError, Result};

/// Below this rate, the source would close the connections that wait for their turn.
const RATE_MIN: u64 = 64 << 10;

pub(super) fn check(request: &StartImport) -> Result<()> {
    let StartImport { options, buckets, .. } = request;
    if request.bytes_per_second.is_some_and(|rate| rate < RATE_MIN) {
        return Err(ImportError::TooSlow);
    }
    if request.fetch.is_some()
        && (buckets.len() != 1 || request.delete || request.verify || !options.is_default())
    {
        return Err(ImportError::InvalidFetch);
    }
    if let Some(packages) = &request.packages {
        let is_for_buckets = request.delete
            || request.apply_lifecycle
            || request.ignore_etags
            || request.fetch.is_some()
            || !(buckets.is_empty() && options.is_default());
        let mistake = is_for_buckets.then_some("an import of packages has no options for buckets");
        return mistake
            .or(packages.mistake())
            .map_or(Ok(()), |it| Err(ImportError::InvalidOptions(it)));
    }
    let names_users = options.root_user.is_some() || !options.skip_users.is_empty();
    let renamed: BTreeSet<_> = options.rename.iter().map(|it| &it.from).collect();
    let mistakes = [
        (
            !options.minio && (options.finish || names_users || !options.keep.is_empty()),
            "only an import from MinIO has users, or can be finished",
        ),
        (
            options.accept_differences && !options.finish,
            "differences can be accepted only when finishing",
        ),
        (
            !options.delete_buckets.is_empty() && !request.deletes(),
            "--delete-bucket requires --delete, --source-wins or --finish",
        ),
        (
            options.delete_buckets.iter().any(|it| options.keep_buckets.contains(it)),
            "a bucket cannot be both deleted and kept",
        ),
        (renamed.len() < options.rename.len(), "a bucket can have only one new name"),
    ];
    let mistake = mistakes.into_iter().find(|(is_made, _)| *is_made);
    mistake.map_or(Ok(()), |(_, message)| Err(ImportError::InvalidOptions(message)))
}

/// Sets the options that others imply. The preview of a finish spares itself the reading of all data.
pub(super) fn with_implied(mut request: StartImport) -> StartImport {
    request.options.source_wins |= request.options.finish;
    request.delete |= request.options.source_wins;
    if !request.buckets.is_empty() {
        let options = &request.options;
        request.buckets.extend(options.delete_buckets.iter().chain(&options.keep_buckets).cloned());
    }
    request.verify |= request.options.finish && !request.dry_run;
    request
}

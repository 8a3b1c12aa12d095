//! The order of an import: which buckets it takes, and what comes before and after them.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_mgmt_api::{ImportAmount, Setting};
use coffer_storage_engine::object::ObjectError;
use coffer_types::BucketName;
use futures::future::{self, FutureExt};

use super::context::{Run, Services};
use super::earlier::Earlier;
use super::error::{ImportError, Result};
use super::minio::{self, Minio};
use super::report::{self, Report, Severity};
use super::seen::Compared;
use super::{TargetUse, bucket};
use crate::sync::lock;

/// Counting takes a second listing, which a short import can do without.
const COUNT_AFTER: Duration = Duration::from_secs(5);

pub(super) async fn import_all(
    run: &Arc<Run>,
    current: &Mutex<Option<BucketName>>,
    target_use: &TargetUse,
) -> Result<()> {
    let usable = run.services.store.usable_space(&run.allowed).map_err(ObjectError::from)?;
    run.report.with(|report| report.usable_bytes = usable);
    let mut earlier = Earlier::read(run)?;
    if earlier.is_finished_by(run) {
        run.report.with(|report| report.finished = true);
        if run.request.options.accept_differences {
            let message = "an interruption has lost the list of differences: see the server's log";
            run.report.find(Severity::Missing, "", None, message);
        }
        return Ok(());
    }
    let listed = selected(run).await?;
    check_names(run, &listed, &earlier)?;
    let minio = if run.request.options.minio {
        Some(Minio::begin(run, &target_use.target, &mut earlier).boxed().await?)
    } else {
        earlier.check_source(run, None)?;
        None
    };
    let names = follow_deletions(run, &listed, &earlier).boxed().await?;
    let mut seen = Vec::new();
    let import = async {
        for name in &names {
            *lock(current) = Some(name.clone());
            run.report.begin_bucket(name);
            let imported = bucket::import(run, name, &earlier).boxed().await;
            target_use.record(run, imported.as_ref().err());
            match incomplete(run, name, imported)? {
                Some(compared) => seen.push((name, compared)),
                None => bucket::remove_staged_parts(run, name.clone()).await,
            }
        }
        Ok::<_, ImportError>(())
    };
    // The count only feeds the progress bar, so its failure does not matter.
    let count = count(run, &names).then(|_| future::pending());
    future::select(pin!(import), pin!(count)).await.factor_first().0?;
    check_space(run, usable);
    let is_verified = run.request.verify && !run.request.dry_run;
    let is_settled = is_verified && is_unchanged(run, &listed, &seen).boxed().await?;
    match minio {
        Some(minio) => {
            minio::check_listings(run, &seen).boxed().await?;
            let is_settled = is_settled && seen.len() == names.len() && !run.consent.is_exceeded();
            minio.end(run, &names, is_settled).boxed().await
        }
        None => Ok(()),
    }
}

/// Reports an error that ends only its bucket.
fn incomplete<T>(run: &Run, name: &BucketName, result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.ends_import() => Err(error),
        Err(error) => {
            let message = format!("the bucket is incomplete: {error}");
            run.report.find(Severity::Missing, name.as_str(), None, &message);
            Ok(None)
        }
        Ok(value) => Ok(Some(value)),
    }
}

async fn selected(run: &Run) -> Result<BTreeSet<String>> {
    Ok(match &run.request.buckets[..] {
        [] => run.source.buckets().await?.into_iter().collect(),
        named => named.iter().map(ToString::to_string).collect(),
    })
}

/// A mistyped name would import a bucket under its old one, or two buckets into one.
fn check_names(run: &Run, listed: &BTreeSet<String>, earlier: &Earlier) -> Result<()> {
    let is_known = |name: &BucketName| {
        listed.contains(name.as_str()) || earlier.imported.iter().any(|it| it.name == *name)
    };
    if !run.request.options.rename.iter().all(|it| is_known(&it.from)) {
        return Err(ImportError::InvalidOptions(
            "a bucket that is to be renamed is not among those to import",
        ));
    }
    let options = &run.request.options;
    let is_imported = |name: &BucketName| earlier.imported.iter().any(|it| it.name == *name);
    if !options.keep_buckets.iter().all(is_imported) {
        return Err(ImportError::InvalidOptions(
            "a bucket that is to be kept was not imported from this source",
        ));
    }
    let (mut names, mut taken) =
        (listed.iter().flat_map(|it| BucketName::parse(it)), BTreeSet::new());
    if !names.all(|name| taken.insert(run.local_name(&name))) {
        return Err(ImportError::InvalidOptions("two buckets would get the same name"));
    }
    Ok(())
}

/// Deals with the imported buckets that the source has deleted, and returns the buckets to import.
async fn follow_deletions(
    run: &Arc<Run>,
    listed: &BTreeSet<String>,
    earlier: &Earlier,
) -> Result<Vec<BucketName>> {
    let (mut listed, is_whole) = (listed.clone(), run.request.buckets.is_empty());
    for imported in &earlier.imported {
        let name = &imported.name;
        // Of all buckets, those that the source does not list; of named ones, each.
        if is_whole == listed.contains(name.as_str())
            || earlier.check_unfinished(&imported.local).is_err()
        {
            continue;
        }
        let probe = run.source.bucket(name.clone()).check_listing("").await;
        match probe.map_err(ImportError::from) {
            Err(error)
                if error.lacks_bucket()
                    && (is_whole || run.request.delete || run.keeps_bucket(name)) =>
            {
                listed.remove(name.as_str());
                run.report.begin_bucket(name);
                incomplete(run, name, bucket::follow_deletion(run, imported).await)?;
            }
            _ if is_whole => {
                let message =
                    "it was imported, but the source does not list it to the target's key";
                run.report.find(run.difference(), name.as_str(), None, message);
            }
            _ => {}
        }
    }
    let valid = listed.iter().flat_map(|name| {
        BucketName::parse(name)
            .inspect_err(|error| run.report.find(Severity::Missing, name, None, &error.to_string()))
    });
    Ok(valid.collect())
}

fn check_space(run: &Run, usable: u64) {
    let copied = run.report.with(|report| {
        report.expected = Some(report.totals.processed());
        report.totals.copied.bytes
    });
    if run.request.dry_run && copied > usable {
        report_lack_of_space(&run.services, &run.report, "buckets");
    }
}

/// For a dry run whose data is larger than the usable space. `units` are what an import can leave out.
pub(super) fn report_lack_of_space(services: &Services, report: &Report, units: &str) {
    let is_compressing = |it: &Setting| it.key == "compression.default" && it.value != "off";
    if services.settings.iter().any(is_compressing) {
        let message =
            "the data fits only if compression shrinks it enough, which a dry run cannot tell";
        report.find(Severity::Note, "", None, message);
    } else {
        let message =
            format!("the data does not fit into this store: add drives, or import fewer {units}");
        report.find(Severity::Missing, "", None, &message);
    }
}

/// Reports it if either side no longer has what was compared.
async fn is_unchanged(
    run: &Run,
    listed: &BTreeSet<String>,
    seen: &[(&BucketName, Compared)],
) -> Result<bool> {
    let mut changed: Vec<_> = selected(run).await?.symmetric_difference(listed).cloned().collect();
    let mut is_untouched = true;
    for (name, compared) in seen {
        if incomplete(run, name, compared.is_current_at_source().await)? != Some(true) {
            changed.push(name.to_string());
        }
        if incomplete(run, name, compared.is_current_here().await)? != Some(true) {
            let message = "it has changed here during the run: stop all writes, and run again";
            run.report.find(Severity::Missing, name.as_str(), None, message);
            is_untouched = false;
        }
    }
    for name in &changed {
        let message = "it has changed at the source during the run: stop all writes, and run again";
        run.report.find(Severity::Missing, name, None, message);
    }
    Ok(changed.is_empty() && is_untouched)
}

async fn count(run: &Run, names: &[BucketName]) -> Result<()> {
    run.services.world.runtime.sleep(COUNT_AFTER).await;
    let mut total = ImportAmount::default();
    for name in names {
        let bucket = run.source.bucket(name.clone());
        let prefix = run.request.fetch.as_ref().map_or("", |fetch| &fetch.prefix);
        let mut listing = bucket.list(bucket.is_versioned().await?, false).below(prefix);
        while let Some(history) = listing.next().await? {
            for version in history.versions {
                report::add(&mut total, version.size);
            }
        }
    }
    run.report.with(|report| report.expected = Some(total));
    Ok(())
}

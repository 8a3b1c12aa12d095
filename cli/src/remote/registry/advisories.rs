//! `coffer registry advisories`: the affected releases that caches hold, and loading advisories.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{count, date_time};
use coffer_mgmt_api::{ChangeAdvisories, GetAdvisories, LOAD_ADVISORIES, ListRepositories};
use coffer_package_types::{AdvisoryProfile, AdvisoryReport, AffectedRelease, RepositoryKind};
use coffer_types::RepositoryName;

use super::{RegistryArgs, repository};
use crate::output;
use crate::table::{details, optional, table, yes_or_no};

#[derive(Args)]
pub(super) struct AdvisoriesArgs {
    /// Cache [default: all that can have advisories]
    #[arg(value_parser = repository)]
    name: Option<RepositoryName>,
    /// Add or update the advisories of an OSV file, or of a zip archive of such files; others stay
    #[arg(long, value_name = "FILE", requires = "name", conflicts_with_all = ["refresh", "clear"])]
    load: Option<PathBuf>,
    /// Request the feed now
    #[arg(long, requires = "name", conflicts_with = "clear")]
    refresh: bool,
    /// Delete the advisories
    #[arg(long, requires = "name")]
    clear: bool,
    /// End the alert about the new advisories that are listed
    #[arg(long)]
    acknowledge: bool,
    #[command(flatten)]
    preview: PreviewOptions,
}

#[derive(Args)]
struct PreviewOptions {
    /// Preview blocking malware, without storing that
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    block_malware: Option<bool>,
    /// Preview blocking from this severity on, without storing that
    #[arg(long, value_name = "SEVERITY")]
    block_severity: Option<String>,
}

impl RegistryArgs {
    pub(super) fn advisories(&self, args: &AdvisoriesArgs) -> Result<(), Failure> {
        let names = match &args.name {
            Some(name) => vec![name.clone()],
            None => self.caches_with_advisories()?,
        };
        let PreviewOptions { block_malware, block_severity } = &args.preview;
        let request =
            GetAdvisories { block_malware: *block_malware, block_severity: block_severity.clone() };
        let mut reports = BTreeMap::new();
        for name in &names {
            if let Some(file) = &args.load {
                let path = LOAD_ADVISORIES.path.replace("{repository}", name.as_str());
                self.upload_file(file, |_| path)?;
            } else if args.refresh || args.clear {
                let (refresh, clear) = (args.refresh, args.clear);
                self.call_slow(
                    name,
                    &ChangeAdvisories { clear, refresh, acknowledge: Vec::new() },
                )?;
            }
            reports.insert(name.as_str(), self.call_slow(name, &request)?);
        }
        let text = || {
            reports.iter().map(|(name, it)| report_text(name, it)).collect::<Vec<_>>().join("\n")
        };
        self.print(&reports, text)?;
        for name in names.iter().filter(|_| args.acknowledge) {
            let acknowledge = reports[name.as_str()].unacknowledged.clone();
            self.call(name, &ChangeAdvisories { acknowledge, ..ChangeAdvisories::default() })?;
        }
        if request != GetAdvisories::default() {
            output::note(
                "This is a preview. Give the same flags to `coffer registry set` to store them.",
            );
        }
        // "No affected releases" must not pass for a result if nothing could be checked.
        let unchecked =
            reports.iter().filter(|(_, it)| it.loaded.is_none() || it.problem.is_some());
        match &unchecked.map(|it| *it.0).collect::<Vec<_>>()[..] {
            names if names.is_empty() || args.clear => Ok(()),
            names => Err(Failure::found(format!(
                "the advisories of {} are missing or stale",
                names.join(", ")
            ))),
        }
    }

    fn caches_with_advisories(&self) -> Result<Vec<RepositoryName>, Failure> {
        let mut all = self.call(&(), &ListRepositories {})?.repositories;
        all.retain(|it| {
            it.kind == RepositoryKind::Cache && AdvisoryProfile::of(it.format).ecosystem.is_some()
        });
        if all.is_empty() {
            return Err(Failure::usage("there is no cache that can have advisories"));
        }
        Ok(all.into_iter().map(|it| it.name).collect())
    }
}

fn report_text(name: &str, report: &AdvisoryReport) -> String {
    let mut facts = vec![("Cache", name.to_owned())];
    match &report.loaded {
        None => facts
            .push(("Advisories", "none yet; they come from --advisory-feed or --load".to_owned())),
        Some(loaded) => facts.extend([
            ("Advisories", loaded.count.to_string()),
            (
                "Unrated",
                optional(
                    (loaded.unrated > 0)
                        .then(|| format!("{}, which block nothing", loaded.unrated)),
                ),
            ),
            ("Current as of", date_time(loaded.time)),
            ("Newest", optional(loaded.newest.map(date_time))),
            (
                "Skipped",
                optional(
                    loaded
                        .first_skipped
                        .as_ref()
                        .map(|it| format!("{}, such as {it}", loaded.skipped)),
                ),
            ),
            ("Affected", count(report.affected.len() as u64, "release")),
        ]),
    }
    facts.push(("Problem", optional(report.problem.as_ref().or(report.feed_error.as_ref()))));
    facts.retain(|(_, value)| !value.is_empty());
    if report.affected.is_empty() {
        return details(facts);
    }
    let rows = report.affected.iter().flat_map(|release| {
        let AffectedRelease {
            package,
            version,
            last_download,
            blocked,
            excepted_until,
            advisories,
        } = release;
        advisories.iter().map(move |it| {
            let new = if report.unacknowledged.contains(&it.id) { " (new)" } else { "" };
            [
                package.clone(),
                version.clone(),
                last_download.clone(),
                excepted_until
                    .map_or_else(|| yes_or_no(*blocked), |it| format!("from {}", date_time(it))),
                format!("{}{new}", it.id),
                it.rating().to_owned(),
                it.summary.clone(),
            ]
        })
    });
    let header =
        ["PACKAGE", "VERSION", "LAST DOWNLOAD", "BLOCKED", "ADVISORY", "SEVERITY", "SUMMARY"];
    format!("{}\n{}", details(facts), table(header, rows))
}
